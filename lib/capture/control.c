/* capture/control.c: see capture/control.h. */
#include "capture/control.h"

#include <strings.h>

#include "capture/kind.h"

#define BYTES_MAX 320
#define STRINGS_MAX 4 /* a message names its type early, and later strings may be anyone's text */

static bool is_control_word(struct sc_span word)
{
	static const char *const words[] = {
		"heartbeat",  "heartbeats",    "hb",      "keepalive", "ping",
		"pong",       "welcome",       "hello",   "connected", "subscribe",
		"subscribed", "subscriptions", "success", "result",
	};

	for (size_t i = 0; word.len > 1 && i < SC_COUNT(words); i++)
		if ((word.data[0] | ' ') == words[i][0] && strlen(words[i]) == word.len &&
		    strncasecmp(word.data, words[i], word.len) == 0)
			return true;
	return false;
}

bool sc_control_is_likely(struct sc_span message)
{
	if (!sc_kind_has_digit(message))
		return true;
	if (message.len > BYTES_MAX)
		return false;
	for (int i = 0; i < STRINGS_MAX; i++) {
		sc_span_split(&message, '"');
		if (is_control_word(sc_span_split(&message, '"')))
			return true;
	}
	return false;
}
