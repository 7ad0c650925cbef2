/* tests/fuzz/iceberg.c: table metadata and file lists. An accepted list can be written again. */
#include <stdlib.h>

#include "iceberg/iceberg_internal.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void write_all(const struct sc_iceberg_state *state)
{
	struct sc_iceberg_state again = { .text.max = SC_ICEBERG_OBJECT_MAX };
	struct sc_bytes out = { .max = SC_ICEBERG_OBJECT_MAX };
	struct sc_iceberg_delta delta = { 0 };

	if (sc_iceberg_state_write(state, &again.text) < 0 || sc_iceberg_state_parse(&again) < 0 ||
	    again.file_count != state->file_count)
		abort();
	if (sc_iceberg_metadata_write(state, &out) < 0 ||
	    sc_iceberg_manifest_list_write(state, &delta, &out) < 0)
		abort();
	sc_iceberg_manifest_write(state, &delta, &out); /* may refuse the statistics */
	sc_bytes_done(&out);
	sc_iceberg_state_done(&again);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct sc_iceberg_state state = { .text.max = size };
	struct sc_iceberg_name list;
	uint64_t format;

	sc_iceberg_metadata_parse(sc_span((const char *)data, size), &format, &list);
	if (size && sc_bytes_put(&state.text, data, size) == 0 &&
	    sc_iceberg_state_parse(&state) == 0)
		write_all(&state);
	sc_iceberg_state_done(&state);
	return 0;
}
