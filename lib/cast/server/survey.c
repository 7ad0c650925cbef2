/* cast/server/survey.c: see cast/server/survey.h. */
#include <sys/param.h>

#include "base/clock.h"
#include "base/jsonw.h"
#include "base/peer.h"
#include "cast/server/app.h"
#include "log/reader.h"
#include "log/seal/scrub.h"
#include "log/times.h"

#define STEP_LOGS 5U
#define STEP_US 500 /* a step begins no further log after this time */
#define PASS_MS 1000U
#define LOG_MS 10U /* the shortest pause for each log read */

/* A log records its archive only after the first upload. Until then, no row is archived. */
static void read_archive(struct sc_host *host)
{
	const struct sc_serve_options *o = host->app->o;
	struct sc_storage *storage = &host->storage;
	/* On a replica without maintenance, --archive only names what another node writes. */
	bool is_expected = o->archive && (o->maintain || !sc_log_store(host->log));

	storage->archive = storage->health.archive;
	storage->archive.has_archive |= is_expected;
	if (storage->archive.problem == SC_CAUSE_ARCHIVE_MISSING)
		storage->archive.bytes = 0; /* the log still records its last size */
	if (storage->archive.has_archive && storage->archive.unarchived_rows)
		storage->unarchived_age_us = MAX(sc_wall_us() - storage->archive.unarchived_us, 0);
}

static void read_times(struct sc_host *host)
{
	struct sc_storage *storage = &host->storage;

	storage->ahead_us = sc_log_ahead_us(host->log, NULL);
	storage->last_row_us = storage->health.state.rows ? storage->health.state.last_us
							  : sc_settings_of(host->log)->floor_us;
	if (storage->ahead_us)
		sc_log_idle_since(host->log, &storage->last_row_us, NULL);
	if (sc_time_is_ahead(storage->last_row_us, sc_wall_us()))
		storage->last_row_us = 0;
	for (int tier = 0; tier < SC_RETAIN_TIERS; tier++)
		storage->verified_age_us[tier] = MAX(
			sc_wall_us() - sc_scrub_verified_us(host->log, tier), 0);
}

struct sc_verdict sc_survey_verdict(const struct sc_host *host)
{
	const struct sc_health *health = &host->storage.health;
	struct sc_verdict verdict = { .is_incomplete = host->log && !sc_audit_is_current(host) };

	for (int kind = 0; kind < SC_PROBLEM_COUNT; kind++)
		sc_verdict_add(&verdict, sc_problem_word(kind), health->levels[kind],
			       health->problems[kind]);
	if (host->storage.error[0])
		sc_verdict_add(&verdict, "log", SC_HEALTH_CRITICAL, host->storage.error);
	return verdict;
}

static void log_change(struct sc_host *host)
{
	const struct sc_verdict verdict = sc_survey_verdict(host);
	char text[1200];

	if (host->audits.last &&
	    sc_verdict_changed(&verdict, &host->logged_status, text, sizeof(text)))
		sc_app_say(host->app, SC_INFO, "health of stream '%s': %s", host->name, text);
}

void sc_survey_read(struct sc_host *host)
{
	const struct sc_health_options options = { -1, -1,
						   .maintenance = sc_maintain_failure(host) };
	struct sc_storage *storage = &host->storage;
	struct sc_log_usage usage;
	struct sc_err err;
	int rc;

	sc_health_done(&storage->health);
	*storage = (struct sc_storage){ 0 };
	if (!host->log)
		return;
	sc_consumers_exchange(host);
	rc = sc_log_reload(host->log, &err);
	if (rc >= 0)
		rc = sc_log_usage(host->log, &usage, &err);
	if (rc == 0) {
		storage->known = true;
		storage->journal_bytes = usage.journal_bytes;
		storage->segment_bytes = usage.segment_bytes;
		rc = sc_health_read(host->log, &options, &storage->health, &err);
		read_times(host);
	}
	if (rc >= 0) {
		rc = sc_audit_apply(host, &storage->health, &err);
		read_archive(host);
	}
	if (rc < 0)
		sc_peer_strip_line(&err, storage->error, sizeof(storage->error));
	log_change(host);
}

static void step(void *arg)
{
	struct sc_app *app = arg;
	struct sc_survey *survey = &app->survey;
	int64_t deadline_us = sc_mono_us() + STEP_US;
	size_t count = 0, pause_ms = PASS_MS;

	while (survey->next < app->host_count) {
		sc_survey_read(app->hosts[survey->next++]);
		pause_ms = ++count * MAX(PASS_MS / app->host_count, LOG_MS);
		if (count == STEP_LOGS || sc_mono_us() >= deadline_us)
			break;
	}
	if (survey->next >= app->host_count) {
		survey->next = 0;
		survey->primed = true;
	}
	sc_timer_start(survey->timer, survey->primed ? (int64_t)pause_ms : 1);
}

int sc_survey_start(struct sc_app *app, struct sc_err *err)
{
	int rc = sc_timer_new(app->service.loop, step, app, &app->survey.timer, err);

	if (rc < 0)
		return rc;
	step(app);
	return sc_audit_start(app, err);
}

void sc_survey_stop(struct sc_app *app)
{
	sc_timer_free(app->survey.timer);
	sc_audit_stop(app);
}

void sc_survey_problems(const struct sc_host *host, const struct sc_health *shown,
			struct sc_jsonw *w)
{
	const struct sc_verdict verdict = sc_survey_verdict(host);

	sc_jsonw_str(w, "health", sc_verdict_word(&verdict));
	sc_health_put(shown, w);
	if (host->storage.error[0])
		sc_health_put_problem(w, "log", host->storage.error);
	sc_jsonw_end(w);
}
