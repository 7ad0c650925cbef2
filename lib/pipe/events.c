/* pipe/events.c: the life of a connection, in words and as JSON lines. */
#include "pipe/events.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/jsonw.h"
#include "base/peer.h"
#include "base/plural.h"
#include "pipe/output.h"

#define EVENT_MAX 8192
#define SHOWN_MESSAGE_MAX 200
#define SAY(e, level, ...) ((e)->o.say ? (e)->o.say(level, NULL, __VA_ARGS__) : (void)0)

struct sc_events {
	struct sc_events_options o;
	struct sc_output *output; /* NULL: nobody asked, or its reader has left */
	char line[EVENT_MAX + 1];
	struct sc_jsonw w;
	uint64_t lost;   /* events that did not fit */
	bool ended_well; /* the last connection, so reconnecting is no news */
};

int sc_events_open(const struct sc_events_options *options, struct sc_events **ret_events,
		   struct sc_err *err)
{
	struct sc_events *e = sc_calloc(1, sizeof(*e));
	int rc = 0;

	if (!e)
		return sc_err_nomem(err, "cannot set up events");
	e->o = *options;
	if (options->fd >= 0)
		rc = sc_output_open(options->fd, "events", &e->output, err);
	if (rc < 0) {
		sc_events_close(e);
		return rc;
	}
	*ret_events = e;
	return 0;
}

void sc_events_close(struct sc_events *e)
{
	if (!e)
		return;
	if (e->output)
		sc_output_drain(e->output, 1000, NULL);
	sc_output_close(e->output);
	free(e);
}

static void begin(struct sc_events *e, const char *event)
{
	e->w = sc_jsonw_fixed(e->line, sizeof(e->line));
	sc_jsonw_object(&e->w, NULL);
	sc_jsonw_time(&e->w, "time", sc_wall_us());
	sc_jsonw_str(&e->w, "event", event);
}

static void put_err(struct sc_events *e, const struct sc_err *err)
{
	char reason[1200];

	if (!err || !err->code)
		return;
	sc_peer_strip_line(err, reason, sizeof(reason));
	sc_jsonw_str(&e->w, "reason", reason);
}

static void end(struct sc_events *e)
{
	struct sc_err err;

	if (!e->output)
		return;
	if (e->lost)
		sc_jsonw_u64(&e->w, "events_lost", e->lost);
	if (sc_jsonw_finish_line(&e->w) < 0 || sc_output_full(e->output) ||
	    sc_output_put(e->output, sc_bytes_span(&e->w.fixed), 0, &err) < 0) {
		e->lost++;
		return;
	}
	e->lost = 0;
	if (sc_output_flush(e->output, &err) < 0) {
		sc_output_close(e->output);
		e->output = NULL;
		SAY(e, SC_WARNING, "events are no longer reported: %s", err.reason);
	}
}

void sc_events_connected(struct sc_events *e, const struct sc_client_opened *opened)
{
	begin(e, "connected");
	sc_jsonw_str(&e->w, "where", opened->where);
	sc_jsonw_str(&e->w, "address", opened->address);
	sc_jsonw_u64(&e->w, "connection", opened->number);
	sc_jsonw_i64(&e->w, "took_ms", opened->took_ms);
	if (opened->down_ms >= 0)
		sc_jsonw_i64(&e->w, "down_ms", opened->down_ms);
	end(e);
	if (opened->down_ms >= 0)
		SAY(e, e->ended_well ? SC_INFO : SC_NOTICE, "connected to %s%s after %lld.%03lld s",
		    opened->where, opened->new_server ? "" : " again",
		    (long long)(opened->down_ms / 1000), (long long)(opened->down_ms % 1000));
	else
		SAY(e, SC_INFO, "connected to %s", opened->where);
}

void sc_events_ended(struct sc_events *e, const struct sc_client_ended *ended, uint64_t resume)
{
	bool fails_over = ended->next_where && ended->wait_ms >= 0;
	/* That is how a standby responds, so it is no news until a whole round has failed. */
	bool routine = ended->status == 503 && ended->failures == 0;
	char reason[1200] = "";

	e->ended_well = ended->outcome == SC_OUTCOME_FINISHED ||
			(ended->outcome == SC_OUTCOME_PROGRESSED && ended->complete);
	begin(e, ended->was_open ? "lost" : "failed");
	sc_jsonw_str(&e->w, "where", ended->where);
	if (ended->address[0])
		sc_jsonw_str(&e->w, "address", ended->address);
	if (ended->was_open) {
		sc_jsonw_i64(&e->w, "code", ended->close_code);
		sc_jsonw_span(&e->w, "close_reason", ended->close_reason);
		sc_jsonw_i64(&e->w, "lasted_ms", ended->lasted_ms);
		sc_jsonw_u64(&e->w, "messages", ended->messages);
	} else if (ended->status) {
		sc_jsonw_i64(&e->w, "http_status", ended->status);
	}
	put_err(e, ended->err);
	if (resume)
		sc_jsonw_u64(&e->w, "resume", resume);
	if (ended->wait_ms >= 0)
		sc_jsonw_i64(&e->w, "retry_ms", ended->wait_ms);
	if (fails_over)
		sc_jsonw_str(&e->w, "next", ended->next_where);
	end(e);
	if (ended->err && ended->err->code)
		sc_err_line(ended->err, reason, sizeof(reason));
	if (fails_over)
		SAY(e, routine ? SC_INFO : SC_WARNING, "%s; trying '%s' next",
		    reason[0] ? reason : "the connection was closed", ended->next_where);
	else if (ended->wait_ms >= 0) /* a failure that ends the program is told by its last line */
		SAY(e, e->ended_well ? SC_INFO : SC_WARNING, "%s; trying again in %lld.%03lld s",
		    reason[0] ? reason : "the connection was closed",
		    (long long)(ended->wait_ms / 1000), (long long)(ended->wait_ms % 1000));
	else
		SAY(e, SC_INFO, "%s", reason[0] ? reason : "the connection was closed");
}

void sc_events_gap(struct sc_events *e, bool known, uint64_t first, uint64_t last)
{
	begin(e, "gap");
	if (known) {
		sc_jsonw_u64(&e->w, "first", first);
		sc_jsonw_u64(&e->w, "last", last);
	}
	end(e);
	if (known)
		SAY(e, SC_LOSS, "%s skipped: the log does not have %s",
		    SC_NUMBERED_ARE("offset", first, last), first == last ? "it" : "them");
	else
		SAY(e, SC_LOSS,
		    "rows sent while the connection was down are lost: the stream has no log");
}

void sc_events_slow(struct sc_events *e, const struct sc_err *err, uint64_t resume)
{
	begin(e, "slow");
	put_err(e, err);
	if (resume)
		sc_jsonw_u64(&e->w, "resume", resume);
	end(e);
}

void sc_events_skipped(struct sc_events *e, struct sc_span message, const struct sc_err *err,
		       uint64_t total)
{
	if (message.len > SHOWN_MESSAGE_MAX)
		message.len = SHOWN_MESSAGE_MAX;
	begin(e, "skipped");
	put_err(e, err);
	sc_jsonw_span(&e->w, "message", message);
	sc_jsonw_u64(&e->w, "skipped", total);
	end(e);
	SAY(e, total == 1 ? SC_LOSS : SC_WARNING, "a message was skipped: %s%s%s", err->reason,
	    err->next[0] ? "; " : "", err->next);
}

void sc_events_catch_up(struct sc_events *e, const char *url, uint64_t first, uint64_t next)
{
	begin(e, "catch_up");
	sc_jsonw_str(&e->w, "archive", url);
	sc_jsonw_u64(&e->w, "first", first);
	sc_jsonw_u64(&e->w, "next", next);
	end(e);
	SAY(e, SC_NOTICE, "reading %s from the archive '%s'",
	    SC_NUMBERED("offset", first, next - 1), url);
}

void sc_events_caught_up(struct sc_events *e, uint64_t rows, uint64_t resume)
{
	begin(e, "caught_up");
	sc_jsonw_u64(&e->w, "rows", rows);
	sc_jsonw_u64(&e->w, "resume", resume);
	end(e);
	SAY(e, SC_INFO, "%llu rows were read from the archive; connecting at offset %llu",
	    (unsigned long long)rows, (unsigned long long)resume);
}

void sc_events_cursor(struct sc_events *e, bool restored, const char *uri, const char *offset)
{
	begin(e, restored ? "cursor_restored" : "cursor_uploaded");
	sc_jsonw_str(&e->w, "uri", uri);
	sc_jsonw_str(&e->w, "cursor", offset);
	end(e);
	SAY(e, SC_NOTICE, "%s cursor %s %s '%s'", restored ? "restored" : "uploaded", offset,
	    restored ? "from" : "to", uri);
}

static void warn(struct sc_events *e, enum sc_level level, const char *text)
{
	begin(e, "warning");
	sc_jsonw_str(&e->w, "text", text);
	end(e);
	SAY(e, level, "%s", text);
}

void sc_events_warning(struct sc_events *e, const char *text)
{
	warn(e, SC_WARNING, text);
}

void sc_events_incomplete(struct sc_events *e, const char *text)
{
	warn(e, SC_LOSS, text);
}

void sc_events_loss(struct sc_events *e, const char *event, const char *fields, const char *text)
{
	begin(e, event);
	sc_jsonw_members(&e->w, fields);
	end(e);
	if (text && e->o.say)
		e->o.say(SC_LOSS, fields, "%s", text);
}

void sc_events_in_doubt(struct sc_events *e, uint64_t first, uint64_t last)
{
	char text[200];

	snprintf(text, sizeof(text), "%s %s sent and not acknowledged: %s may or may not be stored",
		 SC_NUMBERED("line", first, last), first == last ? "was" : "were",
		 first == last ? "it" : "they");
	sc_events_warning(e, text);
}
