/* cast/server/survey.c: see cast/server/survey.h. */
#include <sys/param.h>
#include <sys/statvfs.h>

#include "base/clock.h"
#include "base/jsonw.h"
#include "cast/server/app.h"
#include "log/reader.h"
#include "log/seal/damage.h"
#include "log/seal/jump.h"
#include "log/seal/scrub.h"
#include "log/times.h"

#define STEP_LOGS 5U
#define STEP_US 500 /* a step begins no further log after this time */
#define PASS_MS 1000U
#define LOG_MS 10U                /* the shortest pause for each log read */
#define DISK_LOW_BYTES (1U << 30) /* and below a twentieth, as in examples/alerts.yml */

/* A log records its archive only after the first upload. Until then, no row is archived. */
static int read_archive(struct sc_host *host, struct sc_err *err)
{
	struct sc_archive_status *status = &host->storage.archive;
	struct sc_log_point first = { .rows = 0 };
	int rc = sc_archive_status(host->log, status, err);

	/* On a replica without maintenance, --archive only names what another node writes. */
	if (rc < 0 || status->has_archive || !host->app->o->archive ||
	    (sc_log_store(host->log) && !host->app->o->maintain))
		return rc;
	status->has_archive = true;
	rc = sc_log_locate(host->log, 0, &first, err);
	status->unarchived_us = first.time_us;
	return rc == 1 ? sc_log_count_from(host->log, 0, &status->unarchived_rows, err) : rc;
}

static int read_integrity(struct sc_host *host, struct sc_err *err)
{
	struct sc_storage *storage = &host->storage;
	struct sc_err problem;
	int rc = sc_damage_check(host->log, false, &problem, err);

	if (rc == 1)
		sc_err_line(&problem, storage->damage, sizeof(storage->damage));
	if (sc_jump_withholds(host->log, &problem))
		sc_err_line(&problem, storage->jump, sizeof(storage->jump));
	for (int tier = 0; tier < SC_RETAIN_TIERS; tier++)
		storage->verified_age_us[tier] = MAX(
			sc_wall_us() - sc_scrub_verified_us(host->log, tier), 0);
	return rc;
}

static void read_storage(struct sc_host *host)
{
	struct sc_storage *storage = &host->storage;
	struct sc_log_usage usage;
	struct sc_log_state state;
	struct statvfs disk;
	struct sc_err err;

	*storage = (struct sc_storage){ 0 };
	if (!host->log)
		return;
	if (statvfs(sc_log_path(host->log), &disk) == 0) {
		storage->disk_bytes = (uint64_t)disk.f_blocks * disk.f_frsize;
		storage->disk_free_bytes = (uint64_t)disk.f_bavail * disk.f_frsize;
	}
	if (sc_log_reload(host->log, &err) >= 0 && sc_log_state(host->log, &state, &err) == 0 &&
	    sc_log_usage(host->log, &usage, &err) == 0) {
		storage->known = true;
		storage->retired = sc_log_retirement(host->log).end_offset != 0;
		storage->ahead_us = sc_log_ahead_us(host->log, NULL);
		storage->last_row_us = state.last_us;
		if (storage->ahead_us)
			sc_log_idle_since(host->log, &storage->last_row_us, NULL);
		if (sc_time_is_ahead(storage->last_row_us, sc_wall_us()))
			storage->last_row_us = 0;
		storage->journal_bytes = usage.journal_bytes;
		storage->segment_bytes = usage.segment_bytes;
	}
	if (!storage->known || read_archive(host, &err) < 0 || read_integrity(host, &err) < 0)
		sc_err_line(&err, storage->error, sizeof(storage->error));
	else if (storage->archive.unarchived_rows)
		storage->unarchived_age_us = MAX(sc_wall_us() - storage->archive.unarchived_us, 0);
}

static void step(void *arg)
{
	struct sc_app *app = arg;
	struct sc_survey *survey = &app->survey;
	int64_t deadline_us = sc_mono_us() + STEP_US;
	size_t count = 0, pause_ms = PASS_MS;

	while (survey->next < app->host_count) {
		read_storage(app->hosts[survey->next++]);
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

	if (rc == 0)
		step(app);
	return rc;
}

void sc_survey_stop(struct sc_app *app)
{
	sc_timer_free(app->survey.timer);
}

static void put_problem(struct sc_jsonw *w, const char *kind, const char *reason)
{
	if (!reason || !reason[0])
		return;
	sc_jsonw_object(w, NULL);
	sc_jsonw_str(w, "kind", kind);
	sc_jsonw_str(w, "reason", reason);
	sc_jsonw_end(w);
}

void sc_survey_problems(const struct sc_host *host, struct sc_jsonw *w)
{
	const struct sc_storage *s = &host->storage;

	sc_jsonw_array(w, "problems");
	put_problem(w, "log", s->error);
	if (s->disk_free_bytes < MIN(s->disk_bytes / 20, DISK_LOW_BYTES))
		put_problem(w, "disk", "the disk is full or nearly full; free some space");
	if (s->ahead_us)
		put_problem(w, "clock",
			    "rows are dated in the future; set the clock if it is wrong, otherwise "
			    "run sc-log migrate LOG --fix-times");
	put_problem(w, "clock", s->jump);
	put_problem(w, "damage", s->damage);
	put_problem(w, "archive", sc_archive_problem(&s->archive));
	put_problem(w, "maintenance", sc_maintain_failure(host));
	sc_jsonw_end(w);
}
