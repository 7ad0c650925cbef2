/* crash.c: LMDB trusts its pages, so one that a writer reuses during a read can end the process. */
#include <signal.h>
#include <unistd.h>

#include "cli/say.h"
#include "kv/kv.h"
#include "sc-streams.h"

static struct sigaction previous[NSIG];

/* The reading thread raises these signals itself, and the process ends, so printing is safe enough. */
static void on_crash(int number)
{
	struct sc_err err;

	sigaction(number, &previous[number], NULL);
	if (sc_kv_explain_crash(&err) < 0) {
		sc_say_err(SC_ERROR, &err);
		_exit(sc_code_status(err.code));
	}
	(void)raise(number);
}

void explain_crashes(void)
{
	static const int numbers[] = { SIGSEGV, SIGBUS, SIGABRT };
	const struct sigaction action = { .sa_handler = on_crash };

	for (size_t i = 0; i < SC_COUNT(numbers); i++)
		sigaction(numbers[i], &action, &previous[numbers[i]]);
}
