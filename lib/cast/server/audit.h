/*
 * cast/server/audit.h: the slow part of `sc-log check`, and each log's timeline, read outside the loop.
 *
 * An audit examines a log's files and an archive in a directory, which takes longer as the log grows and
 * can hang on a network file system. It therefore runs in a thread with its own handle, and its result
 * corrects the survey's quick readings until the next one. Audits are spaced so that together they use
 * at most a hundredth of a core.
 *
 * Owns      a timer, until sc_audit_stop. A thread shares nothing with its host, and may outlive it.
 * Errors    those of an audit are returned by sc_audit_apply.
 * Safety    the loop's thread.
 * Source    man/sc-serve.1, "PROBLEMS".
 */
#ifndef SC_CAST_SERVER_AUDIT_H
#define SC_CAST_SERVER_AUDIT_H

#include "health/health.h"

struct sc_app;
struct sc_host;

/* Of one host; zero at first. */
struct sc_audits {
	struct sc_audit *running, *last;
	enum sc_health_level levels[SC_PROBLEM_COUNT]; /* of the latest quick reading */
	bool has_changed; /* the state of the log, since an audit began */
	bool cannot_begin;
};

/* Waits up to a second for the first audits, so call it before clients are served. */
int sc_audit_start(struct sc_app *app, struct sc_err *err);
void sc_audit_stop(struct sc_app *app); /* before the hosts are closed */
void sc_audit_forget(struct sc_host *host);

/* Corrects HEALTH, a reading without `look`, by what the last audit found. */
int sc_audit_apply(struct sc_host *host, struct sc_health *health, struct sc_err *err);
/* False before the first audit has ended, and while one hangs. */
bool sc_audit_is_current(const struct sc_host *host);
/* Whether its timeline ends in an outage that is still open. */
bool sc_audit_is_in_outage(const struct sc_host *host);
/* The JSON of health/timeline.h, until the loop's next turn; empty if it is not known. */
struct sc_span sc_audit_timeline(const struct sc_host *host);

#endif
