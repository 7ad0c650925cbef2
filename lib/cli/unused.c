/* cli/unused.c: see cli/unused.h. */
#include "cli/unused.h"

#include "base/bytes.h"
#include "cli/say.h"

static bool has_default(const struct sc_opt *option, const void *given)
{
	struct sc_opt alone[] = { *option, { .name = NULL } };
	union {
		int64_t number;
		bool flag;
	} standard = { 0 };
	const size_t size = option->kind == SC_OPT_FLAG ? sizeof(standard.flag)
							: sizeof(standard.number);

	alone[0].into = 0;
	(void)sc_opt_defaults(alone, &standard, NULL); /* the parser has accepted them */
	return memcmp((const char *)given + option->into, (const char *)&standard, size) == 0;
}

void sc_unused_warn(const struct sc_opt *table, const void *given, const char *names,
		    const char *missing)
{
	for (struct sc_span rest = sc_span_str(names); rest.len;) {
		const struct sc_span name = sc_span_split(&rest, ' ');

		for (const struct sc_opt *o = table; o->name; o++)
			if (sc_span_is(name, o->name) && !has_default(o, given))
				sc_say(SC_WARNING, "--%s has no effect without %s", o->name,
				       missing);
	}
}
