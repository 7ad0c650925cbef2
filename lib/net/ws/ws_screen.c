/*
 * net/ws/ws_screen.c: follows the frame boundaries ahead of libwebsockets, to work around what the
 * library's API does not expose. It decodes no message; tests/unit/net/ws/ws_test.c has each case.
 *
 * - The library drops a Ping while it owes a Pong, so it must be interrupted after each Ping.
 * - It rewrites the close codes 1012 to 1014 to 1002 before it reports them.
 * - Its server does not report an empty Pong.
 * - It reports a frame's size only together with payload.
 * - It accepts wrong masking, padded lengths and, with an extension, misplaced reserved bits.
 */
#include <sys/param.h>

#include "net/ws/ws_internal.h"

static enum sc_frame_kind kind_of(const struct sc_ws *w)
{
	return w->frame[0] & 0x0f;
}

/* The first frame of a message. */
static bool is_first(const unsigned char *header)
{
	return (header[0] & 0x0f) == SC_FRAME_TEXT || (header[0] & 0x0f) == SC_FRAME_BINARY;
}

static inline const char *violation(const struct sc_ws *w, const unsigned char *header,
				    size_t header_len, uint64_t payload_len)
{
	bool masked = header[1] & SC_FRAME_MASKED;
	int allowed = is_first(header) && w->options.compress ? SC_FRAME_RSV1 : 0;

	if (masked == w->client)
		return masked ? "a server's frame is masked" : "a client's frame is not masked";
	if (header[0] & SC_FRAME_RSV & ~allowed)
		return "a reserved bit is set";
	if (header_len != sc_frame_header_len(payload_len) + (masked ? 4 : 0))
		return "its length is not written in the shortest form";
	return NULL;
}

static bool admit(struct sc_ws *w, size_t header_len, uint64_t payload_len, struct sc_ws_plan *plan)
{
	plan->fault_reason = violation(w, w->frame, header_len, payload_len);
	if (plan->fault_reason) {
		plan->fault_code = 1002;
	} else if (kind_of(w) < SC_FRAME_CLOSE) {
		w->message_len += payload_len;
		if (w->message_len > w->options.message_max_bytes)
			plan->fault_code = 1009;
		if (w->frame[0] & SC_FRAME_FIN)
			w->message_len = 0;
	}
	plan->empty_pong |= kind_of(w) == SC_FRAME_PONG && !payload_len && !plan->fault_code;
	return !plan->fault_code;
}

/* A Pong costs system calls. In a flood, the Pings before the last one share a piece. */
static void note_ping(struct sc_ws_plan *plan)
{
	if (plan->ping_count == SC_WS_PONGS_MAX) {
		plan->ping_count--;
		plan->ping_ends[plan->ping_count - 1] = plan->ping_ends[plan->ping_count];
	}
	plan->ping_ends[plan->ping_count++] = plan->len;
}

void sc_ws_expect_blocks(struct sc_ws *w, size_t min_bytes)
{
	w->block_min_bytes = min_bytes;
}

static bool is_block(const struct sc_ws *w, const unsigned char *header, uint64_t payload_len)
{
	return w->block_min_bytes && payload_len >= w->block_min_bytes &&
	       header[0] == (SC_FRAME_FIN | SC_FRAME_BINARY);
}

/*
 * Adds the valid, unfragmented messages that lie wholly in INPUT to PLAN, up to a block. They leave no
 * state. A block that begins in the last few bytes of INPUT is parsed like any other frame.
 */
static void skip_messages(const struct sc_ws *w, struct sc_span input, struct sc_ws_plan *plan)
{
	size_t at = plan->len;

	while (input.len - at >= sizeof(w->frame)) {
		const unsigned char *header = (const unsigned char *)input.data + at;
		size_t header_len;
		uint64_t payload_len = sc_frame_payload_len(header, &header_len);

		if (!(header[0] & SC_FRAME_FIN) || !is_first(header) ||
		    payload_len > w->options.message_max_bytes ||
		    violation(w, header, header_len, payload_len))
			break;
		plan->block = is_block(w, header, payload_len);
		if (plan->block || payload_len > input.len - at - header_len)
			break;
		at += header_len + payload_len;
	}
	plan->len = at;
}

void sc_ws_screen(struct sc_ws *w, struct sc_span input, struct sc_ws_plan *plan)
{
	*plan = (struct sc_ws_plan){ 0 };
	for (;;) {
		size_t left, header_len;
		uint64_t payload_len;

		if (!w->frame_at && !w->message_len)
			skip_messages(w, input, plan);
		left = input.len - plan->len;
		if (!left || plan->block)
			return;
		if (w->frame_at < sizeof(w->frame))
			memcpy(w->frame + w->frame_at, input.data + plan->len,
			       MIN(left, sizeof(w->frame) - w->frame_at));
		payload_len = sc_frame_payload_len(w->frame, &header_len);
		if (!w->frame_len && w->frame_at + left >= header_len) {
			if (!admit(w, header_len, payload_len, plan)) {
				/* A header that is also malformed gets 1002 from the library. Three
				 * bytes show that; given the whole length, 5.0 applies its own limit. */
				size_t shown = MIN(header_len - 1, 3);

				if (plan->fault_code == 1009 && shown > w->frame_at)
					plan->len += shown - w->frame_at;
				return;
			}
			w->frame_len = header_len + MIN(payload_len, INT64_MAX);
		}
		if (w->frame_len)
			left = MIN(left, w->frame_len - w->frame_at);
		plan->len += left;
		w->frame_at += left;
		if (w->frame_at != w->frame_len)
			return;
		w->frame_at = w->frame_len = 0;
		if (kind_of(w) == SC_FRAME_CLOSE)
			return;
		if (kind_of(w) == SC_FRAME_PING)
			note_ping(plan);
	}
}

bool sc_ws_in_binary_frame(const struct sc_ws *w)
{
	return w->block_left || (w->frame_at && kind_of(w) == SC_FRAME_BINARY);
}

uint16_t sc_ws_screen_close_code(const struct sc_ws *w)
{
	/* In a client's frame the first two bytes of the mask come where a server's has the code. */
	return sc_get_be(w->frame + 2, 2) ^ (w->client ? 0 : sc_get_be(w->frame + 6, 2));
}
