/* Which connections restart the count of failed attempts. */
#include "client_run.h"

static int connections;

static void script_quiet(struct peer *p)
{
	for (int i = 0; i < connections; i++) {
		PEER_CHECK(p, peer_accept_upgrade(p));
		while (!peer_at_end(p))
			;
	}
}

static void expect_silence_twice(struct watcher *on, const char *word)
{
	static int opened;

	if (!strcmp(word, "open") && ++opened <= 2)
		sc_client_expect_silence(on->client);
}

TEST(expected_silence_is_not_a_repeated_failure)
{
	connections = 3;
	begin(script_quiet);
	w.o.retry.tries = 1;
	w.o.retry.stable_ms = 3600000;
	w.o.silence_ms = 10;
	w.act = expect_silence_twice;
	watcher_run(&w, url);
	finish("open lost:1006 open lost:1006 open lost:1006 end:unavailable");
}

static void abort_when_open(struct watcher *on, const char *word)
{
	struct sc_err cause;

	sc_err_set(&cause, SC_E_TIMEOUT, "cannot read from", "no response");
	if (!strcmp(word, "open"))
		sc_client_abort(on->client, &cause);
}

TEST(an_aborted_connection_is_a_failure_however_long_it_lasted)
{
	connections = 2;
	begin(script_quiet);
	w.o.retry.tries = 1;
	w.o.retry.stable_ms = 0;
	w.act = abort_when_open;
	watcher_run(&w, url);
	finish("open lost:1006 open lost:1006 end:unavailable");
}
