/* capture/standby.c: --standby. Opens and closes the second connection, and acts on capture/pairing.h. */
#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>
#include <xxhash.h>

#include "base/file.h"
#include "base/jsonw.h"
#include "base/peer.h"
#include "capture/capture_internal.h"
#include "capture/difference.h"

#define TICK_MS 50
#define STEP_MAX_US 200000 /* a longer step of the clock was a pause of this process */
#define LAG_US 1000000     /* an ordinary one between the connections */
#define NOTICE_US 10000000 /* that --reconnect-on waits for a standby */
#define UNREADY_US 15000000
#define UNREADY_ROWS 100
#define GREETING_ROWS 2 /* with the reply to a login */
#define AGES_APART_US 300000000
#define LONG_WAIT_MS 600000
#define FAILURES_MAX 5  /* in a row, before the long wait, if no standby was ever ready */
#define EVICTIONS_MAX 2 /* likewise; the first may be a coincidence */
#define NEVER INT64_MAX

static enum sc_side side_of(const struct sc_feed_connection *from)
{
	return sc_feed_is_active(from) ? SC_SIDE_ACTIVE : SC_SIDE_STANDBY;
}

/* While the output blocks, the active connection is not read, and that is no stall of the feed. */
static void advance(struct sc_capture *c)
{
	struct sc_feed_standby *s = &c->standby;
	const int64_t now_us = sc_mono_us();

	s->was_blocked |= sc_client_paused(c->active->client);
	if (!s->was_blocked)
		sc_pairing_advance(s->pairing, MIN(now_us - s->clock_us, STEP_MAX_US));
	s->clock_us = now_us;
}

/* WHY may be NULL, and RETRY_MS negative. */
static void report(struct sc_capture *c, enum sc_level level, const char *event, const char *text,
		   const struct sc_err *why, int64_t retry_ms)
{
	char fields[2600], reason[1200] = "", retry[64] = "";
	struct sc_jsonw w = sc_jsonw_fixed(fields, sizeof(fields));

	sc_jsonw_u64(&w, "switches", c->standby.switches);
	if (why && why->code) {
		sc_peer_strip_line(why, reason, sizeof(reason));
		sc_jsonw_str(&w, "reason", reason);
		sc_err_line(why, reason, sizeof(reason));
	}
	if (retry_ms >= 0) {
		sc_jsonw_i64(&w, "retry_ms", retry_ms);
		snprintf(retry, sizeof(retry), "; trying again in %.3f s", (double)retry_ms / 1000);
	}
	sc_events_loss(c->pipe.events, event, fields, NULL);
	if (c->o->events.say)
		c->o->events.say(level, NULL, "%s%s%s%s", text, reason[0] ? ": " : "", reason,
				 retry);
}

static void note_readiness(struct sc_capture *c)
{
	struct sc_feed_standby *s = &c->standby;

	if (s->is_ready == sc_pairing_is_ready(s->pairing))
		return;
	s->is_ready = !s->is_ready;
	if (s->is_ready)
		report(c, s->failures ? SC_NOTICE : SC_INFO, "standby_ready",
		       "the standby connection is ready", NULL, -1);
	s->was_ready |= s->is_ready;
	sc_feed_mark(c, sc_mark_standby(&c->marks, s->is_ready, s->switches));
	sc_feed_rows_flush(c);
}

/* An outage ends an order book, and only a new subscription brings a snapshot. */
static void resubscribe_if_asked(struct sc_capture *c)
{
	if (c->o->on_gap != SC_ON_GAP_RECONNECT)
		return;
	sc_feed_rules_reconnect(c->active, "it may have a gap", SC_SPAN(""));
	c->active->needs_fresh_start = true;
}

static void record_doubt(struct sc_capture *c, const char *reason)
{
	sc_feed_outage(c, "disconnect", c->standby.unproven_us, SC_SPAN(""), reason);
	sc_pipe_warning(c, reason);
	resubscribe_if_asked(c);
}

/* Since when a failure that the pairing finds now can have lasted. */
static int64_t unnoticed_us(void)
{
	return sc_wall_us() - SC_PAIRING_GRACE_US - LAG_US;
}

/* Without a FINDING, nothing is printed. */
static void report_discarded(struct sc_capture *c, const char *finding)
{
	const struct sc_feed_standby *s = &c->standby;
	const uint64_t discarded = sc_pairing_unpaired_rows(s->pairing);
	const int64_t age_us = sc_mono_us() - s->connection->opened_us +
			       s->connection->handshake_us;
	char fields[64], text[700];

	snprintf(fields, sizeof(fields), "\"discarded\":%" PRIu64, discarded);
	snprintf(text, sizeof(text),
		 "%s, and %" PRIu64 " of its messages were discarded; if the feed marks each "
		 "connection's messages, compare them with --standby-key; if it is a queue, remove "
		 "--standby",
		 finding ? finding : "", discarded);
	sc_events_loss(c->pipe.events, "standby_different", fields, finding ? text : NULL);
	/* A queue keeps sending to a consumer until it notices the close. */
	sc_feed_outage_between(c, sc_wall_us() - age_us, sc_wall_us() + SC_PAIRING_GRACE_US,
			       "the standby connection got other messages, which were discarded");
	resubscribe_if_asked(c);
}

/* For a standby that ends before the pairing has a verdict. */
static bool may_be_queue(const struct sc_capture *c)
{
	const struct sc_feed_standby *s = &c->standby;
	const uint64_t unpaired = sc_pairing_unpaired_rows(s->pairing);
	const int64_t opened_us = sc_wall_us() - (sc_mono_us() - s->connection->opened_us);

	if (s->was_ready || sc_pairing_has_pairs(s->pairing) || c->monitor.row_us < opened_us)
		return false;
	return unpaired > GREETING_ROWS && s->rows - unpaired <= GREETING_ROWS;
}

static void forget_standby(struct sc_capture *c)
{
	struct sc_feed_standby *s = &c->standby;
	const bool has_surplus = sc_pairing_has_surplus(s->pairing, LAG_US);
	const bool has_old_surplus = sc_pairing_has_surplus(s->pairing, SC_PAIRING_GRACE_US);
	const bool was_seamless = s->is_ready && sc_pairing_is_seamless(s->pairing);

	if (may_be_queue(c))
		report_discarded(c, "the standby connection ended before any data had reached both "
				    "connections");
	sc_pairing_leave(s->pairing);
	note_readiness(c);
	if (has_surplus && was_seamless && !s->is_in_doubt && !has_old_surplus)
		s->unproven_us = unnoticed_us();
	s->is_in_doubt |= has_surplus;
	if (has_surplus || (s->is_in_doubt && s->active_has_failed))
		record_doubt(c, "messages that only the standby connection got may be missing");
}

static void hold_off(struct sc_feed_standby *s, int64_t wait_ms)
{
	s->due_us = MAX(s->due_us, sc_mono_us() + wait_ms * 1000);
}

/* Without a REASON, it has not failed. */
static void close_standby(struct sc_capture *c, const char *reason)
{
	struct sc_err cause = { .code = SC_OK };

	if (reason)
		sc_err_set(&cause, SC_E_UNAVAILABLE, SC_CAPTURE_DROPPED, "%s", reason);
	c->standby.connection->is_ignored = true;
	sc_client_abort(c->standby.connection->client, &cause);
	forget_standby(c);
}

/* A queue divides its messages among its consumers, so another attempt would lose more of them. */
static void refuse_difference(struct sc_capture *c)
{
	struct sc_feed_standby *s = &c->standby;
	char paths[SC_DIFFERENCE_SIZE], finding[SC_DIFFERENCE_SIZE + 100];

	sc_difference_find(s->pairing, paths);
	snprintf(finding, sizeof(finding),
		 "the two connections get different messages%s%s, so the standby was closed",
		 paths[0] ? " at " : "", paths);
	report_discarded(c, s->has_warned ? NULL : finding);
	s->has_warned = true;
	if (s->was_ready)
		hold_off(s, LONG_WAIT_MS);
	else
		s->due_us = NEVER;
	sc_pairing_leave(s->pairing);
	close_standby(c, NULL);
}

static void drop_active(struct sc_capture *c)
{
	struct sc_err cause;

	sc_err_set(&cause, SC_E_UNAVAILABLE, SC_CAPTURE_DROPPED,
		   "it lacks messages that the standby connection got");
	if (c->o->standby_url) /* without a switch, the other host gets its turn */
		sc_client_hold_off(c->active->client,
				   c->standby.connection->handshake_us / 500 + 1000);
	sc_feed_connection_drop(c->active, SC_OUTCOME_FAILED, &cause);
}

static void judge(struct sc_capture *c)
{
	struct sc_feed_standby *s = &c->standby;

	switch (sc_pairing_judge(s->pairing)) {
	case SC_PAIRING_FINE:
		break;
	case SC_PAIRING_ACTIVE_FAILS:
		drop_active(c);
		break;
	case SC_PAIRING_STANDBY_FAILS:
		close_standby(c, "it lacks messages that the active connection got");
		break;
	case SC_PAIRING_DIFFERENT:
		refuse_difference(c);
		break;
	case SC_PAIRING_FULL:
		if (sc_pairing_is_ready(s->pairing) && !s->was_blocked)
			drop_active(c);
		else
			close_standby(
				c, "the connections are too far apart, or the output is blocked");
		break;
	case SC_PAIRING_GAP:
		record_doubt(c, "both connections failed at a switch, so messages may be missing");
	}
	note_readiness(c);
}

static void open_if_due(struct sc_capture *c)
{
	struct sc_feed_standby *s = &c->standby;
	const bool is_delivering = sc_outcome_ends_outage(c->listening.outcome);
	const bool may_take_over = c->o->standby_url && s->active_has_failed;

	if (s->started_us || !(is_delivering || may_take_over) || sc_mono_us() < s->due_us)
		return;
	s->started_us = sc_mono_us();
	s->rows = 0;
	sc_bytes_clear(&s->connection->stream.sse.id); /* a replay would not pair */
	sc_client_reconnect(s->connection->client);
}

/* Some feeds end each connection at a fixed age, which the two must not reach together. */
static void keep_ages_apart(struct sc_capture *c)
{
	const struct sc_feed_standby *s = &c->standby;
	const int64_t apart_us = c->active->opened_us + AGES_APART_US;

	if (s->is_ready && s->connection->opened_us < apart_us && sc_mono_us() > apart_us &&
	    !sc_pairing_has_surplus(s->pairing, LAG_US / 4))
		close_standby(c, NULL);
}

static void warn_if_unready(struct sc_capture *c)
{
	struct sc_feed_standby *s = &c->standby;

	if (s->was_ready || s->has_warned || s->rows < UNREADY_ROWS ||
	    sc_mono_us() - s->started_us < UNREADY_US || !sc_feed_sender_is_done(s->connection))
		return;
	s->has_warned = true;
	sc_pipe_warning(c, "the standby connection is not ready, because its messages do not pair "
			   "one to one; give --standby-key a value that identifies each message");
}

static void on_tick(void *arg)
{
	struct sc_capture *c = arg;
	struct sc_feed_standby *s = &c->standby;

	if (c->pipe.ending)
		return;
	sc_timer_start(s->timer, TICK_MS);
	advance(c);
	judge(c);
	s->was_blocked = sc_client_paused(c->active->client);
	sc_feed_connection_obey_rules(c->active);
	if (sc_client_is_open(c->active->client) && s->started_us) {
		keep_ages_apart(c);
		warn_if_unready(c);
	}
	open_if_due(c);
}

static int add_to_key(void *arg, struct sc_span result, struct sc_err *err)
{
	uint64_t *key = arg;

	(void)err;
	if (!sc_span_is(result, "null"))
		*key = XXH3_64bits_withSeed(result.data, result.len, *key);
	return 0;
}

/* 0 if it has none. */
static uint64_t key_of(struct sc_feed_standby *s, struct sc_span message)
{
	struct sc_err ignored;
	uint64_t key = 0;

	if (!s->key.jq)
		return XXH3_64bits(message.data, message.len);
	return sc_feed_program_run(&s->key, message, add_to_key, &key, &ignored) < 0 ? 0 : key;
}

void sc_feed_standby_take(struct sc_feed_connection *from, const struct sc_client_message *given)
{
	struct sc_capture *c = from->capture;
	struct sc_feed_standby *s = &c->standby;
	struct sc_client_message m = *given;
	struct sc_err ignored; /* rows.c reports it if the message is recorded */
	uint64_t key;
	bool is_row = false;

	if (from->is_ignored)
		return;
	if (c->decoder && m.binary)
		m.binary = sc_decoder_run(c->decoder, given->payload, &m.payload, &ignored) < 0;
	key = key_of(s, m.payload);
	if (!sc_feed_is_active(from)) {
		is_row = sc_mapper_gives_row(c->mapper, m.payload, m.binary);
		s->rows += is_row;
		sc_feed_rules_react(from, &m, is_row);
	} else if (key && sc_pairing_is_recorded(s->pairing, key)) {
		sc_feed_rules_react(from, &m, false);
		return;
	} else {
		sc_feed_rows_take(c, &m, true);
		is_row = c->line_count > 0;
	}
	advance(c);
	if (key && !from->is_ignored)
		sc_pairing_add(s->pairing, side_of(from),
			       &(struct sc_pairing_message){ key, m.payload, is_row, m.binary,
							     m.received_us });
}

void sc_feed_standby_sent(struct sc_feed_connection *from, enum sc_feed_sent what)
{
	struct sc_capture *c = from->capture;
	struct sc_feed_standby *s = &c->standby;

	if (!s->pairing)
		return;
	advance(c);
	if (what == SC_SENT_HEARTBEAT)
		sc_pairing_sent_heartbeat(s->pairing, side_of(from));
	/* A reply to the greeting or the login is a subscription. Later ones may never end. */
	else if (what == SC_SENT_OPENING ||
		 (!sc_feed_is_active(from) && s->rows <= GREETING_ROWS && !s->is_ready))
		sc_pairing_subscribed(s->pairing);
}

static void exchange_roles(struct sc_capture *c)
{
	struct sc_feed_connection *former = c->active;

	c->active = c->standby.connection;
	c->standby.connection = former;
	c->pipe.client = c->active->client;
	c->standby.notice_us = 0;
	sc_client_resume(former->client);
}

void sc_feed_standby_opened(struct sc_feed_connection *from)
{
	struct sc_capture *c = from->capture;
	struct sc_feed_standby *s = &c->standby;

	/* The first to connect is recorded, from its first message. The other is still trying. */
	if (!sc_feed_is_active(from) && s->active_has_failed)
		exchange_roles(c);
	if (!sc_feed_is_active(from))
		return;
	s->active_has_failed = false;
	s->notice_us = 0;
	s->unproven_us = sc_wall_us();
	s->is_in_doubt = false;
	sc_feed_mark(c, sc_mark_standby(&c->marks, false, s->switches));
}

bool sc_feed_standby_delays_drop(const struct sc_feed_connection *from)
{
	struct sc_capture *c = from->capture;
	struct sc_feed_standby *s = &c->standby;
	const int64_t now_us = sc_mono_us();

	/* One that was dropped for the same notice is closed, but its end is not yet reported. */
	if (!sc_feed_is_active(from))
		return s->is_ready && !sc_client_is_open(c->active->client);
	if (!s->pairing || c->active->needs_fresh_start || !c->active->refusal.has_acceptance)
		return false;
	if (!s->notice_us)
		s->notice_us = now_us;
	if (sc_pairing_is_ready(s->pairing) && sc_client_is_open(s->connection->client))
		return false;
	return MAX(now_us, s->due_us) < s->notice_us + NOTICE_US;
}

/* Some feeds allow one login, and end the older connection when another arrives. */
static bool may_be_eviction(const struct sc_capture *c)
{
	const struct sc_feed_standby *s = &c->standby;
	const struct sc_feed_connection *second = s->connection;

	if (s->was_ready || !s->started_us || s->active_has_failed ||
	    sc_pairing_has_pairs(s->pairing))
		return false;
	return sc_mono_us() - MAX(s->started_us, second->sender.subscribed_us) <
	       SC_PAIRING_GRACE_US;
}

bool sc_feed_standby_excuses_exit(struct sc_capture *c)
{
	if (!c->standby.pairing || c->o->exit_is_normal || !may_be_eviction(c))
		return false;
	c->standby.evictions = MAX(c->standby.evictions, EVICTIONS_MAX - 1);
	return true;
}

static void record(void *arg, const struct sc_pairing_message *m)
{
	sc_feed_rows_take(arg, &(struct sc_client_message){ m->payload, m->binary, m->received_us },
			  false);
}

bool sc_feed_standby_take_over(struct sc_capture *c, const struct sc_client_ended *ended)
{
	struct sc_feed_standby *s = &c->standby;

	if (!s->pairing || !sc_pairing_is_ready(s->pairing) || c->active->needs_fresh_start)
		return false;
	exchange_roles(c);
	if (s->is_in_doubt || !sc_pairing_is_seamless(s->pairing))
		record_doubt(
			c,
			"a channel may have been missing before the standby connection was ready");
	s->is_in_doubt = false;
	s->unproven_us = unnoticed_us();
	s->switches++;
	s->started_us = s->failures = 0;
	report(c, SC_NOTICE, "standby_switch", "switched to the standby connection", ended->err,
	       -1);
	sc_client_credit(c->active->client, SC_OUTCOME_LASTED);
	s->earliest_us = sc_wall_us() - (int64_t)SC_STANDBY_BACKDATE_MS * 1000;
	sc_pairing_switch(s->pairing, record, c);
	s->earliest_us = 0;
	sc_feed_refusal_mark(c);
	note_readiness(c);
	return true;
}

void sc_feed_standby_active_failed(struct sc_capture *c)
{
	struct sc_feed_standby *s = &c->standby;

	if (!s->pairing || s->active_has_failed)
		return;
	if (!c->pipe.ending && may_be_eviction(c) && ++s->evictions >= EVICTIONS_MAX) {
		const int64_t wait_ms = (int64_t)LONG_WAIT_MS
					<< MIN(s->evictions - EVICTIONS_MAX, 7);

		hold_off(s, wait_ms);
		report(c, SC_LOSS, "standby_lost",
		       "the feed ends the first connection when the standby connects; if it allows "
		       "only one login, remove --standby",
		       NULL, wait_ms);
	}
	s->active_has_failed = true;
	close_standby(c, NULL);
	s->is_in_doubt = false;
	sc_pairing_restart(s->pairing);
}

/* A channel may have stopped before the rest, with too little time for a standby to show that. */
int64_t sc_feed_standby_unproven_us(const struct sc_capture *c)
{
	if (!c->standby.pairing || c->pipe.ending || c->standby.due_us == NEVER)
		return INT64_MAX;
	return MAX(c->standby.unproven_us, sc_wall_us() - SC_PAIRING_RARE_US);
}

void sc_feed_standby_refused(struct sc_capture *c, const struct sc_err *why)
{
	struct sc_err cause = *why;

	snprintf(cause.tried, sizeof(cause.tried), SC_CAPTURE_DROPPED);
	c->standby.is_refused = true;
	c->standby.connection->is_ignored = true;
	sc_client_abort(c->standby.connection->client, &cause);
}

static bool is_refusal(const struct sc_capture *c, const struct sc_client_ended *ended)
{
	const struct sc_feed_standby *s = &c->standby;

	if (s->is_refused || ended->err->code == SC_E_NOAUTH || ended->status == 409)
		return true;
	if (ended->close_code < SC_CAPTURE_CLOSE_CODES && c->o->exit_on_close[ended->close_code])
		return true;
	return !s->was_ready && s->failures >= FAILURES_MAX &&
	       (ended->was_open || ended->status / 100 == 4);
}

void sc_feed_standby_ended(struct sc_capture *c, const struct sc_client_ended *ended)
{
	struct sc_feed_standby *s = &c->standby;
	uint64_t random;
	int64_t wait_ms;
	bool refused;

	s->started_us = 0;
	if (c->pipe.ending || !ended->err->code)
		return;
	s->failures = s->is_ready ? 1 : s->failures + 1;
	refused = is_refusal(c, ended);
	s->is_refused = false;
	sc_random(&random, sizeof(random));
	wait_ms = sc_client_backoff_ms(&c->o->connection.retry, s->failures, random);
	wait_ms = MAX(refused ? LONG_WAIT_MS : wait_ms,
		      ended->wait_ms); /* that has any Retry-After */
	hold_off(s, wait_ms);
	report(c, SC_WARNING, "standby_lost",
	       refused ? "the feed refuses the standby connection, and may allow only one login"
		       : "no standby connection",
	       ended->err, wait_ms);
	forget_standby(c);
}

int sc_feed_standby_init(struct sc_capture *c, struct sc_err *err)
{
	struct sc_feed_standby *s = &c->standby;
	const struct sc_capture_options *o = c->o;
	int rc;

	if (o->standby_key &&
	    sc_feed_program_init(&s->key, o->standby_key, NULL, o->rows.text, err) < 0)
		return sc_err_on(err, "of", "--standby-key");
	sc_capture_report_path(c, "--standby-key", &s->key);
	s->pairing = sc_pairing_new();
	if (!s->pairing)
		return sc_err_nomem(err, "cannot set up the standby connection");
	if (sc_feed_connection_init(s->connection, c,
				    o->standby_url ? o->standby_url : o->connection.url, err) < 0)
		return err->object[0] ? err->code : sc_err_on(err, "of", "--standby-url");
	rc = sc_timer_new(c->pipe.loop, on_tick, c, &s->timer, err);
	if (rc == 0)
		sc_timer_start(s->timer, TICK_MS);
	return rc;
}

void sc_feed_standby_done(struct sc_capture *c)
{
	sc_feed_connection_done(c->standby.connection);
	sc_feed_program_done(&c->standby.key);
	sc_pairing_free(c->standby.pairing);
}
