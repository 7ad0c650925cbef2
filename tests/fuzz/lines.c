/* tests/fuzz/lines.c: any bytes as a block, and as the body of one with a valid checksum. */
#include <stdint.h>
#include <stdlib.h>

#include "cast/wire/lines.h"
#include "json/line.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_run(struct sc_run run)
{
	uint64_t next = run.first;

	while (run.lines.len) {
		struct sc_span line = sc_span_split(&run.lines, '\n');

		if (sc_line_offset(line) != next++ || !sc_span_ends(line, SC_SPAN("]")))
			abort();
	}
	if (next != run.last + 1 || next - run.first != run.rows)
		abort();
}

static void decode(struct sc_span message)
{
	struct sc_lines_decoder decoder = { 0 };
	struct sc_span lines;

	if (sc_lines_decode(&decoder, message, &lines, NULL) == 0) {
		uint64_t first = sc_line_offset(lines);

		if (lines.len > (sc_lines_are_timed(message) ? 5 : 1) * SC_LINES_MAX ||
		    lines.data[lines.len - 1] != '\n')
			abort();
		check_run(sc_lines_consecutive(lines, first, UINT64_MAX - first));
	}
	sc_lines_done(&decoder);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	size_t len = SC_ENVELOPE_BYTES + size;
	char *message = malloc(len);

	if (!message)
		return 0;
	decode(sc_span((const char *)data, size));
	memcpy(message + SC_ENVELOPE_BYTES, data, size);
	for (int kind = SC_ENVELOPE_LINES; kind <= SC_ENVELOPE_TIMED_ZSTD; kind++) {
		sc_envelope_finish(message, len, kind);
		decode(sc_span(message, len));
	}
	free(message);
	return 0;
}
