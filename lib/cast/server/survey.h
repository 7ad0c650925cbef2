/*
 * cast/server/survey.h: a cache of each log's sizes, archive state and problems.
 *
 * Reading them takes several file operations per log, too many to do for all logs in a request.
 * A timer reads a few logs per turn of the loop instead: each log every second, or 100 logs a
 * second if there are more. cast/server/audit.h adds what takes too long for the loop.
 *
 * Owns      a timer, until sc_survey_stop. No host is referenced between turns.
 * Errors    a log that cannot be read has its error in the cache.
 * Safety    the loop's thread.
 */
#ifndef SC_CAST_SERVER_SURVEY_H
#define SC_CAST_SERVER_SURVEY_H

#include "health/verdict.h"
#include "net/loop/loop.h"

struct sc_app;
struct sc_host;
struct sc_jsonw;

/* All zero for a stream without a log, and until the first reading. */
struct sc_storage {
	bool known;
	struct sc_health health;
	uint64_t journal_bytes, segment_bytes;
	int64_t last_row_us; /* append time; 0 if the log holds no row, or if it is unknown */
	int64_t ahead_us;    /* see sc_log_ahead_us */
	struct sc_archive_status archive;     /* with --archive, every log has one */
	int64_t unarchived_age_us; /* of the oldest unarchived row; 0 if there is none */
	int64_t verified_age_us[SC_RETAIN_TIERS]; /* of the oldest verification, at most */
	char error[400];           /* empty if the last reading succeeded */
};

struct sc_survey {
	struct sc_timer *timer, *audit_timer;
	size_t next; /* index of a host */
	bool primed; /* the first pass, which is faster, is complete */
};

int sc_survey_start(struct sc_app *app, struct sc_err *err);
void sc_survey_stop(struct sc_app *app);
/* Reads the host's log ahead of its turn. */
void sc_survey_read(struct sc_host *host);
/* Valid until the next reading. */
struct sc_verdict sc_survey_verdict(const struct sc_host *host);
/* Writes the member "health", and the array "problems" of SHOWN, a result of sc_permit_health. */
void sc_survey_problems(const struct sc_host *host, const struct sc_health *shown,
			struct sc_jsonw *w);

#endif
