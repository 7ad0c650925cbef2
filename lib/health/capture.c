/* health/capture.c: whether a log's capture works, and whether it has missed messages. */
#include <inttypes.h>

#include "health/exam_internal.h"
#include "log/report/side.h"

#define CONNECT_MS 60000 /* a longer wait is no routine reconnect */
#define START_MS 10000   /* that a service may take to report */
#define RESTART_MS 600000
#define RESTARTS_MAX 3

uint64_t sc_health_count_restart(const struct sc_status *previous)
{
	bool ended_badly = previous->end != SC_CAPTURE_STOPPED;

	return ended_badly && sc_exam_is_within(previous->started_us, RESTART_MS)
		       ? previous->restarts + 1
		       : 0;
}

static void examine_process(struct sc_exam *e)
{
	const struct sc_status *c = &e->h->capture;
	const char *colon = c->text[0] ? ": " : "";
	uint64_t wanted_us = sc_exam_modified_us(e, SC_SERVICE_MARK, false);
	bool runs = sc_status_is_held(e->path, SC_STATUS_CAPTURE);
	/* Only the leader's capture connects, and a standby reports nothing. */
	bool is_down = !runs && wanted_us && !sc_exam_is_within(wanted_us, START_MS);
	bool never_connected = !runs && c->end == SC_CAPTURE_FAILED &&
			       c->waiting_us == c->started_us;

	if (sc_health_count_restart(c) > RESTARTS_MAX)
		sc_exam_add(e, SC_FOUND_CAPTURE,
			    "the capture keeps restarting%s%s; read its error output", colon,
			    c->text);
	else if (is_down)
		sc_exam_add(e, SC_FOUND_CAPTURE,
			    "the capture's service is not running%s%s; start it and read its "
			    "errors, or "
			    "remove %s/" SC_SERVICE_MARK,
			    colon, c->text, SC_WORD(e->path));
	else if (never_connected && sc_exam_is_within(c->updated_us, SC_HEALTH_RECENT_MS))
		sc_exam_add(e, SC_FOUND_CAPTURE, "the capture failed to start%s%s", colon, c->text);
	else if (runs && c->waiting_us && sc_exam_ms_since((int64_t)c->waiting_us) > CONNECT_MS)
		sc_exam_add(e, SC_FOUND_CAPTURE,
			    "the capture has had no connection for %s%s%s; check its URL and the "
			    "network",
			    SC_DURATION(sc_exam_ms_since((int64_t)c->waiting_us)), colon, c->text);
}

static void examine_gaps(struct sc_exam *e)
{
	const struct sc_status *c = &e->h->capture;

	if (sc_exam_is_within(c->gap_us, SC_HEALTH_RECENT_MS))
		sc_exam_add(e, SC_FOUND_GAP,
			    "the capture missed messages %s ago (%" PRIu64
			    " times so far); sc-log info %s "
			    "lists the outages",
			    SC_DURATION(sc_exam_ms_since((int64_t)c->gap_us)), c->gaps,
			    SC_WORD(e->path));
	if (sc_exam_is_within(c->unchecked_us, SC_HEALTH_RECENT_MS))
		sc_exam_add(
			e, SC_FOUND_GAPS_UNCHECKED,
			"gaps would go unnoticed, because --sequence fails and finds no number; "
			"correct "
			"its program");
}

void sc_exam_capture(struct sc_exam *e)
{
	e->h->capture = sc_status_read(e->path, SC_STATUS_CAPTURE);
	if (!e->h->retired)
		examine_process(e);
	examine_gaps(e);
}
