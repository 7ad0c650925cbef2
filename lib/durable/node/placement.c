/* durable/node/placement.c: see durable/node/placement.h. */
#include "durable/node/placement.h"

#include <xxhash.h>

#include "durable/wire/text.h"

unsigned sc_ds_place(struct sc_span path, unsigned shards)
{
	struct sc_span key;

	if (shards == 1)
		return 0;
	key = sc_ds_path_group(path);
	return (unsigned)(XXH64(key.data, key.len, 0) % shards);
}
