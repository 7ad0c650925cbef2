/* health/health.c: see health/health.h. */
#include "health/health.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/statvfs.h>

#include "base/jsonw.h"
#include "cli/opt.h"
#include "log/reader.h"
#include "log/replica/status.h"
#include "log/report/side.h"
#include "log/seal/damage.h"
#include "log/seal/jump.h"
#include "log/times.h"

#define FULL_BYTES (256U << 10) /* some file systems refuse writes before their last block */
#define LOW_BYTES (1U << 30)    /* and below a twentieth of the disk */
#define CONNECT_MS 60000        /* a longer wait is no routine reconnect */
#define START_MS 10000          /* that a service may take to report */
#define RESTART_MS 600000
#define RESTARTS_MAX 3
#define SLIP_US 600000000 /* wrong arguments that recur for longer are those of a cron job */

struct exam {
	struct sc_log *log;
	const char *path;
	const struct sc_health_options *o;
	struct sc_health *h;
	bool short_of_memory;
};

const char *sc_problem_word(enum sc_problem problem)
{
	static const char *const words[] = {
#define X(name, word) word,
		SC_PROBLEMS(X)
#undef X
	};

	return words[problem];
}

const char *sc_health_duration(int64_t ms, char ret_text[SC_DURATION_SIZE])
{
	const struct sc_opt_unit *unit = sc_opt_time_units;
	int len;

	ms = MAX(ms, 0);
	while (unit->size > 1 && ms < unit->size)
		unit++;
	len = snprintf(ret_text, SC_DURATION_SIZE, "%" PRId64 "%s", ms / unit->size, unit->name);
	ms %= unit->size;
	if (unit->size > 1000 && ms >= unit[1].size)
		snprintf(ret_text + len, SC_DURATION_SIZE - (size_t)len, "%" PRId64 "%s",
			 ms / unit[1].size, unit[1].name);
	return ret_text;
}

static int64_t ms_since(int64_t us)
{
	return MAX(sc_wall_us() - us, 0) / 1000;
}

/* A time in the future comes from a wrong clock, and must not keep a problem forever. */
static bool is_within(uint64_t us, int64_t ms)
{
	return us && llabs(sc_wall_us() - (int64_t)us) < ms * 1000;
}

/* 0 if the log's directory has no such file, or with NONEMPTY an empty one. */
static uint64_t modified_us(const struct exam *e, const char *name, bool nonempty)
{
	char path[PATH_MAX];
	struct stat st;

	sc_log_file(e->log, path, name);
	if (stat(path, &st) < 0 || (nonempty && !st.st_size))
		return 0;
	return (uint64_t)st.st_mtim.tv_sec * 1000000 + (uint64_t)st.st_mtim.tv_nsec / 1000;
}

/* The first of each kind counts. */
__attribute__((format(printf, 3, 4))) static void add(struct exam *e, enum sc_problem problem,
						      const char *format, ...)
{
	char text[2400];
	va_list args;

	if (e->h->problems[problem])
		return;
	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	e->h->problems[problem] = sc_span_dup(sc_span_str(text));
	e->short_of_memory |= !e->h->problems[problem];
}

static void add_error(struct exam *e, enum sc_problem problem, const struct sc_err *err)
{
	add(e, problem, "%s: %s; %s", err->object, err->reason, sc_err_advice(err));
}

static int examine_rows(struct exam *e, struct sc_err *err)
{
	struct sc_health *h = e->h;
	int64_t idle_us = 0;
	int rc = sc_log_idle_since(e->log, &idle_us, err);

	h->age_ms = ms_since(idle_us);
	if (rc == 0 && e->o->max_age_ms >= 0 && !h->retired && h->age_ms > e->o->max_age_ms)
		add(e, SC_PROBLEM_SILENT, "no row was appended for %s; check the log's writer",
		    SC_DURATION(h->age_ms));
	return rc;
}

static int examine_files(struct exam *e, struct sc_err *err)
{
	struct sc_err problem;
	int rc = e->o->look && sc_settings_audit(e->log, &problem) < 0
			 ? 1
			 : sc_damage_check(e->log, e->o->look, &problem, err);

	if (rc == 1)
		add_error(e, SC_PROBLEM_DAMAGE, &problem);
	return MIN(rc, 0);
}

static enum sc_problem kind_of(enum sc_cause cause)
{
	if (cause == SC_CAUSE_DAMAGED)
		return SC_PROBLEM_DAMAGE;
	return cause == SC_CAUSE_LOST ? SC_PROBLEM_LOST : SC_PROBLEM_ARCHIVE;
}

/* What the archive is like now overrides what sc-seal last found. */
static void audit_archive(struct exam *e)
{
	struct sc_archive_status *archive = &e->h->archive;
	struct sc_err fault;
	int rc = sc_holdings_audit(e->log, &fault);
	/* Only a leader's sc-seal can tell another log's rows from those that its replica has yet to get. */
	bool needs_seal = archive->problem == SC_CAUSE_LOST ||
			  archive->problem == SC_CAUSE_OUTDATED_LIMITS ||
			  (sc_log_store(e->log) && archive->problem == SC_CAUSE_AHEAD);

	if (rc == 1 && !needs_seal)
		archive->problem = SC_CAUSE_NONE;
	if (rc < 0)
		archive->problem = fault.cause ? fault.cause : SC_CAUSE_ARCHIVE_OTHER;
	if (rc < 0 && archive->problem != SC_CAUSE_LOST)
		add_error(e, kind_of(archive->problem), &fault);
}

static int examine_archive(struct exam *e, struct sc_err *err)
{
	struct sc_health *h = e->h;
	int rc = sc_archive_status(e->log, &h->archive, err);

	if (rc < 0)
		return rc;
	if (e->o->look)
		audit_archive(e);
	if (h->archive.never_worked)
		add(e, SC_PROBLEM_ARCHIVE,
		    SC_NEVER_ARCHIVED ", see the errors of sc-seal; if the log needs no archive, "
				      "remove %s/archive.state",
		    SC_WORD(e->path));
	if (h->archive.problem)
		add(e, kind_of(h->archive.problem), "%s, see the errors of sc-seal",
		    sc_archive_problem(&h->archive));
	if (!h->archive.has_archive) {
		h->archive.unarchived_rows = h->state.rows;
		h->archive.unarchived_us = h->state.first_us;
	}
	h->unarchived_ms = h->archive.unarchived_rows ? ms_since(h->archive.unarchived_us) : 0;
	if (e->o->max_unarchived_ms >= 0 && h->unarchived_ms > e->o->max_unarchived_ms)
		add(e, SC_PROBLEM_UNARCHIVED,
		    "a row has not been archived for %s; check that sc-seal runs with an archive",
		    SC_DURATION(h->unarchived_ms));
	return 0;
}

static void examine_disk(struct exam *e)
{
	struct sc_health *h = e->h;
	struct statvfs disk;

	if (statvfs(e->path, &disk) < 0 || !disk.f_blocks)
		return;
	h->disk_bytes = (uint64_t)disk.f_blocks * disk.f_frsize;
	h->disk_free_bytes = (uint64_t)disk.f_bavail * disk.f_frsize;
	if (h->retired || disk.f_flag & ST_RDONLY)
		return;
	if (h->disk_free_bytes < FULL_BYTES)
		add(e, SC_PROBLEM_DISK, "the disk is full, free some space");
	if (h->disk_free_bytes < MIN(h->disk_bytes / 20, LOW_BYTES))
		add(e, SC_PROBLEM_DISK, "the disk is nearly full, free some space");
}

static void examine_clock(struct exam *e)
{
	struct sc_err problem;

	if (sc_log_ahead_us(e->log, &problem))
		add(e, SC_PROBLEM_CLOCK, "%s; %s", problem.reason, sc_err_advice(&problem));
	e->h->clock_jumped = sc_jump_withholds(e->log, &problem);
	if (e->h->clock_jumped)
		add(e, SC_PROBLEM_CLOCK, "%s; %s", problem.reason, sc_err_advice(&problem));
}

static void examine_replica(struct exam *e)
{
	struct sc_replica_status status = sc_replica_status_read(e->log);

	if (sc_replica_is_stale(&status))
		add(e, SC_PROBLEM_LAG,
		    "the replica is not in sync with its store; check that sc-log replicate or "
		    "sc-serve --store runs, and reaches it");
}

/* The report of sc-seal repeats any of these, which say more. */
static void examine_maintenance(struct exam *e)
{
	const struct sc_status failure = sc_status_read(e->path, SC_STATUS_MAINTENANCE);
	char *const *known = e->h->problems;
	const bool counts = failure.updated_us > failure.started_us + SLIP_US;

	if (e->o->maintenance)
		add(e, SC_PROBLEM_MAINTENANCE, "%s", e->o->maintenance);
	else if (counts && !known[SC_PROBLEM_DAMAGE] && !known[SC_PROBLEM_LOST] &&
		 !known[SC_PROBLEM_ARCHIVE] && !known[SC_PROBLEM_DISK])
		add(e, SC_PROBLEM_MAINTENANCE, "%s; this lasts until sc-seal succeeds",
		    failure.text);
}

uint64_t sc_health_count_restart(const struct sc_status *previous)
{
	bool ended_badly = previous->end != SC_CAPTURE_STOPPED;

	return ended_badly && is_within(previous->started_us, RESTART_MS) ? previous->restarts + 1
									  : 0;
}

static void examine_capture(struct exam *e)
{
	const struct sc_status *c = &e->h->capture;
	const char *colon = c->text[0] ? ": " : "";
	uint64_t wanted_us = modified_us(e, SC_SERVICE_MARK, false);
	bool runs = sc_status_is_held(e->path, SC_STATUS_CAPTURE);
	/* Only the leader's capture connects, and a standby reports nothing. */
	bool is_down = !runs && wanted_us && !is_within(wanted_us, START_MS);
	bool never_connected = !runs && c->end == SC_CAPTURE_FAILED &&
			       c->waiting_us == c->started_us;

	if (sc_health_count_restart(c) > RESTARTS_MAX)
		add(e, SC_PROBLEM_CAPTURE,
		    "the capture keeps restarting%s%s; read its error output", colon, c->text);
	else if (is_down)
		add(e, SC_PROBLEM_CAPTURE,
		    "the capture's service is not running%s%s; start it and read its errors, or "
		    "remove %s/" SC_SERVICE_MARK,
		    colon, c->text, SC_WORD(e->path));
	else if (never_connected && is_within(c->updated_us, SC_HEALTH_RECENT_MS))
		add(e, SC_PROBLEM_CAPTURE, "the capture failed to start%s%s", colon, c->text);
	else if (runs && c->waiting_us && ms_since((int64_t)c->waiting_us) > CONNECT_MS)
		add(e, SC_PROBLEM_CAPTURE,
		    "the capture has had no connection for %s%s%s; check its URL and the network",
		    SC_DURATION(ms_since((int64_t)c->waiting_us)), colon, c->text);
}

static void examine_losses(struct exam *e)
{
	const struct sc_status *c = &e->h->capture;
	const struct sc_status consumer = sc_status_read(e->path, SC_STATUS_SET_ASIDE);
	uint64_t refused_us = MAX(modified_us(e, SC_REFUSED_FILE, true),
				  modified_us(e, SC_RECOVERING_FILE, true));
	const char *path = SC_WORD(e->path);

	if (is_within(refused_us, SC_HEALTH_RECENT_MS))
		add(e, SC_PROBLEM_REFUSED,
		    "the capture set data aside %s ago (so far %" PRIu64
		    " refused rows and %" PRIu64
		    " unmapped messages); correct the reasons in %s/" SC_REFUSED_FILE
		    ", then give that file to sc-capture in place of the URL",
		    SC_DURATION(ms_since((int64_t)refused_us)), c->refused, c->unmapped, path);
	if (is_within(c->gap_us, SC_HEALTH_RECENT_MS))
		add(e, SC_PROBLEM_GAP,
		    "the capture missed messages %s ago (%" PRIu64 " times so far); sc-log info %s "
		    "lists the outages",
		    SC_DURATION(ms_since((int64_t)c->gap_us)), c->gaps, path);
	if (is_within(c->unchecked_us, SC_HEALTH_RECENT_MS))
		add(e, SC_PROBLEM_GAP,
		    "gaps would go unnoticed, because --sequence fails and finds no number; "
		    "correct "
		    "its program");
	if (is_within(consumer.updated_us, SC_HEALTH_RECENT_MS))
		add(e, SC_PROBLEM_SET_ASIDE,
		    "consumer '%s' set rows aside %s ago (%" PRIu64 " in that run); correct its "
		    "command, and pass it the lines of its --exec-skip file",
		    consumer.text, SC_DURATION(ms_since((int64_t)consumer.updated_us)),
		    consumer.set_aside);
}

int sc_health_read(struct sc_log *log, const struct sc_health_options *options,
		   struct sc_health *health, struct sc_err *err)
{
	struct exam e = { .log = log, .path = sc_log_path(log), .o = options, .h = health };
	int rc;

	sc_health_done(health);
	health->retired = sc_log_retirement(log).end_offset != 0;
	health->capture = sc_status_read(e.path, SC_STATUS_CAPTURE);
	examine_disk(&e);
	rc = sc_log_state(log, &health->state, err);
	if (rc == 0)
		rc = examine_rows(&e, err);
	if (rc == 0)
		rc = examine_files(&e, err);
	if (rc == 0)
		rc = examine_archive(&e, err);
	examine_clock(&e);
	if (sc_log_store(log))
		examine_replica(&e);
	examine_maintenance(&e);
	if (!health->retired)
		examine_capture(&e);
	examine_losses(&e);
	return rc == 0 && e.short_of_memory ? sc_err_nomem(err, "cannot list the problems") : rc;
}

void sc_health_done(struct sc_health *health)
{
	for (int i = 0; i < SC_PROBLEM_COUNT; i++)
		free(health->problems[i]);
	*health = (struct sc_health){ .retired = false };
}

bool sc_health_is_good(const struct sc_health *health)
{
	for (int i = 0; i < SC_PROBLEM_COUNT; i++)
		if (health->problems[i])
			return false;
	return true;
}

void sc_health_put_problem(struct sc_jsonw *w, const char *kind, const char *reason)
{
	sc_jsonw_object(w, NULL);
	sc_jsonw_str(w, "kind", kind);
	sc_jsonw_str(w, "reason", reason);
	sc_jsonw_end(w);
}

void sc_health_put(const struct sc_health *health, struct sc_jsonw *w)
{
	sc_jsonw_array(w, "problems");
	/* /stats was released with one kind for both problems of an archive. */
	for (int i = 0; i < SC_PROBLEM_COUNT; i++)
		if (health->problems[i])
			sc_health_put_problem(
				w, sc_problem_word(i == SC_PROBLEM_LOST ? SC_PROBLEM_ARCHIVE : i),
				health->problems[i]);
}
