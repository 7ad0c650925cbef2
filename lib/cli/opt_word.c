/* opt_word.c: turns a parsed option back into a word; see cli/opt.h. */
#include <inttypes.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "cli/opt.h"

/* The numeric kinds have members of one size. A table of one option gives its default. */
static bool has_default_number(const struct sc_opt *o, int64_t number)
{
	struct sc_opt alone[] = { *o, {} };
	int64_t standard = 0;

	alone[0].into = alone[0].seen = 0;
	(void)sc_opt_defaults(alone, &standard, nullptr);
	return number == standard;
}

static int put_number(const struct sc_opt *o, const void *value, struct sc_bytes *out)
{
	const int64_t number = *(const int64_t *)value;
	char text[SC_TIME_TEXT + 32];

	if (o->special && number == (o->kind == SC_OPT_OFFSET ? 0 : -1))
		return sc_bytes_puts(out, o->special);
	if (o->kind == SC_OPT_OFFSET)
		return sc_bytes_putf(out, "%" PRIu64, (uint64_t)number);
	if (o->kind == SC_OPT_TIME)
		sc_time_text(number, text);
	else
		sc_opt_value_text(o->kind, number, text);
	return sc_bytes_puts(out, text);
}

static int put_flag(const struct sc_opt *o, bool is_set, bool is_seen, struct sc_bytes *out)
{
	if (!is_seen && is_set == (o->standard && !strcmp(o->standard, "true")))
		return 0;
	return sc_bytes_putf(out, "--%s%s", is_set ? "" : "no-", o->name) < 0 ? SC_E_NOMEM : 1;
}

int sc_opt_word(const struct sc_opt *o, const void *from, size_t i, struct sc_bytes *out)
{
	const void *value = (const char *)from + o->into;
	const bool is_seen = o->seen && ((const bool *)from)[o->seen];
	const struct sc_opt_list *list = value;
	int rc;

	sc_bytes_clear(out);
	if (o->kind == SC_OPT_TITLE || i >= (sc_opt_is_list(o) ? list->count : 1))
		return 0;
	if (o->kind == SC_OPT_FLAG)
		return put_flag(o, *(const bool *)value, is_seen, out);
	if (sc_bytes_putf(out, "--%s=", o->name) < 0)
		return SC_E_NOMEM;
	if (sc_opt_is_list(o)) {
		rc = sc_bytes_puts(out, list->items[i]);
	} else if (o->kind == SC_OPT_TEXT || o->kind == SC_OPT_FILE) {
		if (!*(const char *const *)value)
			return 0;
		rc = sc_bytes_puts(out, *(const char *const *)value);
	} else if (o->kind == SC_OPT_FACTOR) {
		if (*(const double *)value <= 0)
			return 0;
		rc = sc_bytes_putf(out, "%.9f", *(const double *)value);
	} else if (o->seen ? !is_seen : has_default_number(o, *(const int64_t *)value)) {
		return 0;
	} else {
		rc = put_number(o, value, out);
	}
	return rc < 0 ? SC_E_NOMEM : 1;
}
