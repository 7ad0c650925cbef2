/* The exact bytes of the server-sent events that the servers write. */
#include "../../check.h"
#include "net/http/sse.h"

/* Also checks that every buffer that is too small stays unchanged. */
static void check_event(struct sc_sse_message event, const char *want)
{
	char text[256];
	struct sc_bytes out;

	for (size_t max = 1; max < strlen(want); max++) {
		out = sc_bytes_fixed(text, max);
		CHECK_INT(sc_sse_put(&out, &event), SC_E_NOMEM);
		CHECK_INT(out.len, 0);
	}
	out = sc_bytes_fixed(text, sizeof(text));
	CHECK_INT(sc_sse_put(&out, &event), 0);
	CHECK_SPAN(out, want);
}

TEST(one_line_with_an_id)
{
	uint64_t id = 0;
	struct sc_sse_message event = { .id = &id, .data = SC_SPAN("[1]") };

	check_event(event, "id: 0\ndata: [1]\n\n");
	event.name = "greeting";
	check_event(event, "event: greeting\ndata: [1]\nid: 0\n\n");
}

TEST(text_cannot_inject_a_field)
{
	struct sc_sse_message event = { .form = SC_SSE_TEXT };

	check_event(event, "data:\n\n");
	event.data = SC_SPAN("a\r\n\nid: 9\r b");
	check_event(event, "data:a\ndata:\ndata:id: 9\ndata:  b\n\n");
}

TEST(binary_data)
{
	struct sc_sse_message event = { .form = SC_SSE_BASE64, .data = SC_SPAN("\0\n") };

	check_event(event, "data:AAo=\n\n");
}
