/* tests/fuzz/jsonl.c: any bytes give the same lines in one piece and in small ones. */
#include <stdint.h>
#include <stdlib.h>
#include <sys/param.h>

#include "net/http/jsonl.h"

#define LINE_MAX_BYTES 256

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void keep(struct sc_span line, struct sc_bytes *out)
{
	if (!line.len || line.len > LINE_MAX_BYTES || memchr(line.data, '\n', line.len))
		abort();
	if (SC_BYTES_JOIN(out, line, SC_SPAN("\n")) < 0)
		abort();
}

static int collect(struct sc_span body, size_t piece_bytes, struct sc_bytes *out)
{
	struct sc_jsonl reader;
	struct sc_span line;
	int rc = 0;

	sc_jsonl_init(&reader, LINE_MAX_BYTES);
	while (rc == 0 && body.len) {
		struct sc_span piece = sc_span(body.data, MIN(body.len, piece_bytes));

		body = sc_span_skip(body, piece.len);
		while ((rc = sc_jsonl_read(&reader, &piece, &line, NULL)) > 0)
			keep(line, out);
	}
	if (rc == 0 && sc_jsonl_finish(&reader, &line) == SC_JSONL_WHOLE)
		keep(line, out);
	sc_jsonl_done(&reader);
	return rc;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct sc_span body = sc_span((const char *)data, size);
	struct sc_bytes whole, pieces;

	sc_bytes_init(&whole, SIZE_MAX / 4);
	sc_bytes_init(&pieces, SIZE_MAX / 4);
	if (collect(body, size, &whole) != collect(body, 2, &pieces))
		abort();
	if (!sc_span_equal(sc_bytes_span(&whole), sc_bytes_span(&pieces)))
		abort();
	sc_bytes_done(&whole);
	sc_bytes_done(&pieces);
	return 0;
}
