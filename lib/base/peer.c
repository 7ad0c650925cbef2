/* base/peer.c: see base/peer.h. */
#include "base/peer.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/err_internal.h"

#define REASON_MARK "peer_text_at" /* a byte position in the reason */
#define ADVICE_MARK "peer_advice"

void sc_peer_quote(struct sc_err *err, const char *format, ...)
{
	char text[2 * sizeof(err->reason)]; /* sc_err_set escapes it, and marks where it cuts */
	struct sc_err joined;
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	if (!err || !text[0])
		return;
	if (!sc_err_field_find(err, REASON_MARK))
		sc_err_field_u64(err, REASON_MARK, strlen(err->reason));
	if (!sc_err_field_find(err, REASON_MARK))
		return;
	sc_err_set(&joined, err->code, "", "%s%s", err->reason, text);
	snprintf(err->reason, sizeof(err->reason), "%s", joined.reason);
}

void sc_peer_mark_advice(struct sc_err *err)
{
	sc_err_field_u64(err, ADVICE_MARK, 1);
	if (err && !sc_err_field_find(err, ADVICE_MARK))
		err->next[0] = '\0';
}

struct sc_err sc_peer_strip(const struct sc_err *err)
{
	const char *position = sc_err_field_find(err, REASON_MARK);
	struct sc_err own = *err;

	if (position) {
		own.reason[strnlen(own.reason, strtoul(position, NULL, 10))] = '\0';
		own.fields[0] = '\0'; /* they may repeat the quotation */
		if (!own.reason[0])
			snprintf(own.reason, sizeof(own.reason), "see the program's error output");
	}
	if (sc_err_field_find(err, ADVICE_MARK))
		sc_err_next(&own, "the program's error output has the remedy");
	return own;
}

size_t sc_peer_strip_line(const struct sc_err *err, char *ret_text, size_t size)
{
	const struct sc_err own = sc_peer_strip(err);

	return sc_err_line(&own, ret_text, size);
}
