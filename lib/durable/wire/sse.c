/* sse.c: a batch as server-sent events. */
#include "durable/wire/sse.h"

#include "base/jsonw.h"
#include "durable/wire/text.h"
#include "net/http/sse.h"

static int put_control(struct sc_bytes *out, const struct sc_ds_batch *batch, const char *offset)
{
	char json[256];
	struct sc_sse_message event = { .name = "control", .id_text = offset, .form = SC_SSE_TEXT };
	struct sc_jsonw w = sc_jsonw_fixed(json, sizeof(json));

	sc_jsonw_object(&w, NULL);
	sc_jsonw_str(&w, "streamNextOffset", offset);
	if (!batch->ended)
		sc_jsonw_str(&w, "streamCursor", batch->cursor);
	if (batch->up_to_date || batch->ended)
		sc_jsonw_bool(&w, "upToDate", true);
	if (batch->ended)
		sc_jsonw_bool(&w, "streamClosed", true);
	if (sc_jsonw_finish(&w) < 0)
		return SC_E_NOMEM;
	event.data = sc_span_str(json);
	return sc_sse_put(out, &event);
}

/* Both events have the ID: a connection can end between them, and a control event can be alone. */
int sc_ds_sse_put(struct sc_bytes *out, const struct sc_ds_batch *batch)
{
	char offset[SC_DS_OFFSET_TEXT];
	struct sc_sse_message event = { .name = "data",
					.id_text = offset,
					.data = batch->payload,
					.form = batch->base64 ? SC_SSE_BASE64 : SC_SSE_TEXT };
	size_t before = out->len;
	int rc;

	sc_ds_offset_format(batch->next, offset);
	rc = batch->has_data ? sc_sse_put(out, &event) : 0;
	if (rc == 0)
		rc = put_control(out, batch, offset);
	if (rc < 0)
		out->len = before;
	return rc;
}
