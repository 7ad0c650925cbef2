/* tests/fuzz/frame.c: libwebsockets takes any bytes, in any pieces, with the same result: as client
 * and as server, with and without compression. A second connection of the server is not affected. */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "../unit/net/ws/endpoint.h"
#include "base/utf8.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct sc_ws_pool *pool;
static struct endpoint other;

struct sum {
	uint64_t hash, frames;
	int end;
};

static void add(struct sum *s, const void *data, size_t len)
{
	const unsigned char *p = data;

	for (size_t i = 0; i < len; i++)
		s->hash = (s->hash ^ p[i]) * 1099511628211u;
}

/* Each message is summed; STEP 0 gives all bytes at once. */
static struct sum run(const uint8_t *data, size_t size, size_t step, enum role role, bool compress)
{
	struct sum s = { 14695981039346656037u, 0, 0 };
	struct sc_ws_event event;
	struct endpoint e;
	int rc = 0;

	endpoint_open(&e, pool, role, (struct sc_ws_options){ 3000, compress });
	for (size_t at = 0, n; at < size && rc == 0; at += n) {
		n = step && step < size - at ? step : size - at;
		sc_ws_feed(e.ws, sc_span((const char *)data + at, n));
		while ((rc = sc_ws_next(e.ws, &event, NULL)) > 0) {
			log_event(&e, &event);
			/* How many of these are reported depends on the pieces. */
			if (event.kind == SC_FRAME_PING ||
			    (event.kind == SC_FRAME_PONG && !event.data.len))
				continue;
			s.frames++;
			add(&s, &event.kind, sizeof(event.kind));
			add(&s, event.data.data, event.data.len);
			if (event.kind == SC_FRAME_CLOSE)
				s.end = event.code;
			must(event.kind != SC_FRAME_TEXT || sc_utf8_valid(event.data));
		}
	}
	if (rc < 0) {
		s.end = event.code;
		must(s.end == 1002 || s.end == 1007 || s.end == 1009);
	}
	must(e.sockets[0] >= 0);
	endpoint_close(&e);
	sc_bytes_clear(&other.log);
	must(!strcmp(endpoint_feed(&other, SC_SPAN("\x89\x81\0\0\0\0x"), 7), "p:x;"));
	return s;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	if (size < 1)
		return 0;
	if (!pool) {
		must(sc_ws_pool_new(&pool, NULL) == 0);
		endpoint_open(&other, pool, SERVER, (struct sc_ws_options){ 100, false });
	}
	for (int mode = 0; mode < (sc_ws_can_compress() ? 2 * ROLES : ROLES); mode++) {
		struct sum whole = run(data + 1, size - 1, 0, mode % ROLES, mode >= ROLES);
		struct sum parts = run(data + 1, size - 1, 1 + data[0] % 17, mode % ROLES,
				       mode >= ROLES);

		if (whole.hash != parts.hash || whole.frames != parts.frames ||
		    whole.end != parts.end)
			abort();
	}
	return 0;
}
