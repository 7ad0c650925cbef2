/* tests/fuzz/publish.c: any bytes as a publisher's block, and as the body of one with a valid checksum.
 * The rows of an accepted block are exactly its lines, and those marked as scanned are JSON. */
#include <stdint.h>
#include <stdlib.h>

#include "cast/wire/publish.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check(struct sc_span message, bool producer)
{
	struct sc_publish p;
	struct sc_span row;
	struct sc_json value;
	size_t count = 0, at = SC_PUBLISH_BLOCK_HEAD;
	int rc = sc_publish_parse_block(message, producer, true, &p, NULL);

	if (rc == SC_E_PROTOCOL)
		return;
	if (rc != 0)
		abort();
	for (; sc_publish_next(&p, &row); count++) {
		if (row.data != message.data + at || row.data[row.len] != '\n')
			abort();
		if (!p.unscanned && (sc_json_scan(row, &value, NULL) < 0 || value.newlines))
			abort();
		at += row.len + 1;
	}
	if (!count || count != p.count || at != message.len)
		abort();
	if (producer && (p.last > INT64_MAX || p.last + 1 < p.seq + count))
		abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct sc_publish_reply reply;
	char *block = malloc(SC_ENVELOPE_BYTES + size);

	if (!block)
		return 0;
	if (size)
		memcpy(block + SC_ENVELOPE_BYTES, data, size);
	sc_envelope_finish(block, SC_ENVELOPE_BYTES + size, SC_ENVELOPE_PUBLISH);
	for (int producer = 0; producer < 2; producer++) {
		check(sc_span((const char *)data, size), producer);
		check(sc_span(block, SC_ENVELOPE_BYTES + size), producer);
	}
	(void)sc_publish_reply_parse(sc_span((const char *)data, size), &reply, NULL);
	free(block);
	return 0;
}
