/* Any bytes as a query between shards or as a grant: what is accepted can be encoded again. */
#include <stdlib.h>

#include "durable/wire/fork_query.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct sc_span bytes = sc_span((const char *)data, size);
	struct sc_bytes out = { .max = 2 * size + 1024 };
	struct sc_ds_fork_query query;
	struct sc_ds_fork_grant grant;

	if (sc_ds_fork_query_decode(bytes, &query) && (sc_ds_fork_query_encode(&query, &out) < 0 ||
						       !sc_span_equal(sc_bytes_span(&out), bytes)))
		abort();
	sc_bytes_clear(&out);
	if (sc_ds_fork_grant_decode(bytes, &grant) &&
	    (sc_ds_fork_grant_encode(&grant, &out) < 0 || out.len > size))
		abort();
	sc_bytes_done(&out);
	return 0;
}
