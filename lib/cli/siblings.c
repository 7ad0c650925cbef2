/* cli/siblings.c: see cli/siblings.h. */
#include "cli/siblings.h"

#include <stdio.h>
#include <string.h>

#include "base/bytes.h"
#include "cli/opt_internal.h"

static const char *const readers[] = { "sc-log read", "sc-log tail", "sc-catchup", "sc-sub", NULL };
enum { READ = 1, TAIL = 2, CATCHUP = 4, SUB = 8 };

/* No program links another's option table. tests/cli/sibling-options.bats compares this with them. */
static const struct {
	unsigned readers;
	const char *options;
} groups[] = {
	{ READ | CATCHUP | SUB,
	  "--from --to -S --since -U --until --count --unique --unique-within --latest -c --cursor "
	  "--start -e --exec --exec-rows --exec-retries --exec-skip --exec-timeout --ack-fd "
	  "--name" },
	{ READ | TAIL, "-f --follow" },
	{ TAIL, "--lines" },
	{ CATCHUP, "--fill --fill-key --reverse --names --time-from --verify" },
	{ CATCHUP | SUB, "--speed --retry --retry-for --ca" },
	{ SUB,
	  "--until-end --until-idle -o --offset -a --after --at -C --catch-up --catch-up-rounds "
	  "--archive-ca -F --filter --events --cursor-uri --upload-every --protocol --live -H "
	  "--header --header-file -T --token-file --user-file --origin --subprotocol --user-agent "
	  "--cert --key --server-name -k --insecure --proxy --connect-timeout -z --compress "
	  "--no-compress --upgrade-timeout --ping --pong-timeout -i --idle --max-message "
	  "--read-ahead --retry-wait --retry-refused" },
};

static unsigned readers_with(const char *option)
{
	for (size_t i = 0; i < sizeof(groups) / sizeof(groups[0]); i++)
		for (struct sc_span rest = sc_span_str(groups[i].options); rest.len;)
			if (sc_span_is(sc_span_split(&rest, ' '), option))
				return groups[i].readers;
	return 0;
}

static unsigned find_reader(const char *program, const char *verb)
{
	char name[80];

	snprintf(name, sizeof(name), "%s%s%s", program, verb ? " " : "", verb ? verb : "");
	for (size_t i = 0; readers[i]; i++)
		if (strcmp(readers[i], name) == 0)
			return 1U << i;
	return 0;
}

void sc_siblings_advise(const char *program, const char *verb, struct sc_err *err)
{
	const unsigned self = find_reader(program, verb);
	const char *option = err->reason + strlen(SC_OPT_UNKNOWN);
	char text[sizeof(err->next)];
	struct sc_bytes advice = sc_bytes_fixed(text, sizeof(text));
	unsigned owners;

	if (!self || !sc_span_starts(sc_span_str(err->reason), SC_SPAN(SC_OPT_UNKNOWN)))
		return;
	owners = readers_with(option);
	if (!owners || (option[1] != '-' && err->next[0])) /* a long option with one dash */
		return;
	for (size_t i = 0; readers[i]; i++) {
		const char *separator = owners >> (i + 1) ? ", " : " and ";

		if (owners & 1U << i)
			sc_bytes_putf(&advice, "%s%s", advice.len ? separator : "", readers[i]);
	}
	if (self == SUB && (strcmp(option, "--follow") == 0 || strcmp(option, "-f") == 0))
		sc_bytes_puts(&advice, "; sc-sub follows by default");
	else if (err->next[0])
		sc_bytes_putf(&advice, "; %s", err->next);
	sc_err_next(err, "it is an option of %.*s", (int)advice.len, text);
}
