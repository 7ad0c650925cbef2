/* Placement is part of the stored format. The hashes are XXH64 with seed 0. */
#include "durable/node/placement.h"

#include "../../check.h"

TEST(a_stream_is_placed_by_the_hash_of_its_group)
{
	static const struct {
		const char *path;
		uint64_t hash;
	} cases[] = {
		{ "/v1/stream/doc", UINT64_C(0x734be2e799f904cc) },
		{ "/v1/stream/doc/.snapshots/1", UINT64_C(0x734be2e799f904cc) },
		{ "/v1/stream/doc/a.b", UINT64_C(0x75224f6f46ca2c85) },
		{ "/.hidden", UINT64_C(0xef46db3751d8e999) }, /* the empty key */
	};

	for (size_t i = 0; i < SC_COUNT(cases); i++)
		for (unsigned shards = 1; shards <= 256; shards++)
			CHECK_INT(sc_ds_place(sc_span_str(cases[i].path), shards),
				  cases[i].hash % shards);
}
