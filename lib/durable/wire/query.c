/* query.c: the query of a GET, form-decoded. */
#include "base/hex.h"
#include "durable/wire/text.h"

/* RAW decoded to the end of SCRATCH, which has the room: its span there. */
static struct sc_span decode(struct sc_bytes *scratch, struct sc_span raw)
{
	size_t start = scratch->len;

	(void)sc_percent_decode(scratch, raw, SC_PERCENT_PLUS | SC_PERCENT_LENIENT);
	return sc_span_skip(sc_bytes_span(scratch), start);
}

int sc_ds_query_parse(struct sc_span raw, struct sc_bytes *scratch, struct sc_ds_query *ret_query)
{
	struct sc_ds_query query = { .live = { NULL, 0 } };
	int rc;

	sc_bytes_clear(scratch);
	/* decoded is never longer; one more, so that an empty value has an address */
	rc = sc_bytes_reserve(scratch, raw.len + 1);
	if (rc < 0)
		return rc;
	while (raw.len) {
		struct sc_span value = sc_span_split(&raw, '&');
		struct sc_span name = decode(scratch, sc_span_split(&value, '='));

		value = decode(scratch, value);
		if (sc_span_is(name, "offset")) {
			query.offset_repeated = query.offset.data != NULL;
			if (!query.offset.data)
				query.offset = value;
		} else if (sc_span_is(name, "live") && !query.live.data) {
			query.live = value;
		} else if (sc_span_is(name, "cursor") && !query.cursor.data) {
			query.cursor = value;
		} else if (sc_span_is(name, "lastEventId") && !query.last_event_id.data) {
			query.last_event_id = value;
		}
	}
	*ret_query = query;
	return 0;
}
