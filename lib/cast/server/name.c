/* cast/server/name.c: see cast/server/name.h. */
#include "cast/server/name.h"

#include "base/hex.h"

/* Browsers also encode '#', '?', spaces and control characters, but no name has those. */
#define ENCODED_ASCII "\"<>^`{|}"

/* Whether TEXT begins with an escape that a browser would write. */
static bool read_escape(struct sc_span text, char *ret_byte)
{
	unsigned char byte;

	if (text.len < 3 || text.data[0] != '%' ||
	    !sc_hex_decode(&byte, 1, sc_span(text.data + 1, 2)))
		return false;
	if (byte < 0x80 && (byte == 0 || !strchr(ENCODED_ASCII, byte)))
		return false;
	*ret_byte = (char)byte;
	return true;
}

struct sc_span sc_name_resolve(const struct sc_app *app, struct sc_span sent,
			       char buffer[SC_HOST_NAME_MAX])
{
	struct sc_span rest = sent;
	size_t len = 0;

	for (; rest.len && len < SC_HOST_NAME_MAX; len++) {
		buffer[len] = rest.data[0];
		rest = sc_span_skip(rest, read_escape(rest, &buffer[len]) ? 3 : 1);
	}
	if (rest.len || len == sent.len)
		return sent;
	/* A log that is unavailable has no host, but keeps its name. */
	if (sc_directory_check(app->directory, sent) || sc_app_host(app, sent))
		return sent;
	return sc_span(buffer, len);
}
