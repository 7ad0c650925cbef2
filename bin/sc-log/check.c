/* sc-log check: one line and an exit status, in the form of a Nagios plugin. */
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/statvfs.h>

#include "base/clock.h"
#include "archive/holdings.h"
#include "log/reader.h"
#include "log/replica/status.h"
#include "log/seal/damage.h"
#include "log/seal/jump.h"
#include "log/times.h"
#include "sc-log.h"

#define FULL_BYTES (256 << 10) /* some file systems refuse writes before their last block */

enum { CHECK_OK = 0, CHECK_CRITICAL = 2, CHECK_UNKNOWN = 3 };

const struct sc_opt check_options[] = {
	SC_OPT_GROUP("Limits"),
	{ .name = "max-age",
	  .kind = SC_OPT_DURATION,
	  .arg = "DUR",
	  .into = offsetof(struct check_opts, max_age_ms),
	  .standard = "none",
	  .special = "none",
	  .help = "fail if no row was appended for this long" },
	{ .name = "max-unarchived",
	  .kind = SC_OPT_DURATION,
	  .arg = "DUR",
	  .into = offsetof(struct check_opts, max_unarchived_ms),
	  .standard = "none",
	  .special = "none",
	  .help = "fail if a row this old is neither uploaded nor shipped" },
	SC_OPT_GROUP("Output"),
	{ .name = "quiet",
	  .letter = 'q',
	  .kind = SC_OPT_FLAG,
	  .into = offsetof(struct check_opts, common.quiet),
	  .help = "print nothing if the log is healthy" },
	SC_OPT_SHORT_HELP("max-age max-unarchived quiet json"),
	{ .name = NULL },
};

struct health {
	struct sc_log_state state;
	struct sc_archive_status archive;
	struct sc_err audit; /* code 0: no fault found */
	int64_t age_ms, unarchived_ms;
	bool retired, silent, stale, full;
	bool ahead; /* of the clock, or the clock has jumped, as CLOCK explains */
	struct sc_err clock;
	struct sc_err damage; /* code 0: none is known */
	bool lags;            /* it is a replica that is not in sync */
};

static int64_t ms_since(int64_t us)
{
	int64_t now_us = sc_wall_us();

	return now_us > us ? (now_us - us) / 1000 : 0;
}

/* What the archive is like now overrides what sc-seal last found. */
static void audit(struct sc_log *log, struct health *h)
{
	int rc = sc_holdings_audit(log, &h->audit);

	if (rc >= 0)
		sc_err_clear(&h->audit);
	/* Only a leader's sc-seal can tell another log's rows from those that its replica has yet to get. */
	if (rc == 1 && h->archive.problem != SC_CAUSE_LOST &&
	    h->archive.problem != SC_CAUSE_OUTDATED_LIMITS &&
	    !(sc_log_store(log) && h->archive.problem == SC_CAUSE_AHEAD))
		h->archive.problem = SC_CAUSE_NONE;
	if (rc < 0)
		h->archive.problem = h->audit.cause ? h->audit.cause : SC_CAUSE_ARCHIVE_OTHER;
}

static int measure(const struct check_opts *o, const char *path, struct health *h,
		   struct sc_err *err)
{
	struct sc_log *log = NULL;
	struct statvfs disk;
	int64_t idle_us = 0;
	int rc = explain_operand(path, sc_log_open(path, SC_LOG_READ, &log, err), err);

	if (rc == 0)
		rc = sc_log_state(log, &h->state, err);
	if (rc == 0)
		rc = sc_log_idle_since(log, &idle_us, err);
	if (rc == 0)
		rc = sc_archive_status(log, &h->archive, err);
	h->ahead = rc == 0 &&
		   (sc_log_ahead_us(log, &h->clock) || sc_jump_withholds(log, &h->clock));
	if (rc == 0 && sc_settings_audit(log, &h->damage) == 0) {
		sc_err_clear(&h->damage);
		rc = MIN(sc_damage_check(log, true, &h->damage, err), 0);
	}
	if (rc == 0)
		audit(log, h);
	if (rc == 0)
		h->retired = sc_log_retirement(log).end_offset != 0;
	if (rc == 0 && sc_log_store(log)) {
		struct sc_replica_status status = sc_replica_status_read(log);

		h->lags = sc_replica_is_stale(&status);
	}
	sc_log_close(log);
	if (rc < 0)
		return rc;
	if (!h->archive.has_archive) {
		h->archive.unarchived_rows = h->state.rows;
		h->archive.unarchived_us = h->state.first_us;
	}
	h->full = !h->retired && statvfs(path, &disk) == 0 && disk.f_blocks &&
		  !(disk.f_flag & ST_RDONLY) &&
		  (uint64_t)disk.f_bavail * disk.f_frsize < FULL_BYTES;
	h->age_ms = ms_since(idle_us);
	h->unarchived_ms = h->archive.unarchived_rows ? ms_since(h->archive.unarchived_us) : 0;
	h->silent = o->max_age_ms >= 0 && !h->retired && h->age_ms > o->max_age_ms;
	h->stale = o->max_unarchived_ms >= 0 && h->unarchived_ms > o->max_unarchived_ms;
	return 0;
}

void put_duration(struct sc_bytes *out, const char *before, int64_t ms, const char *after)
{
	const struct sc_opt_unit *unit = sc_opt_time_units;

	ms = MAX(ms, 0);
	while (unit->size > 1 && ms < unit->size)
		unit++;
	sc_bytes_putf(out, "%s%" PRId64 "%s", before, ms / unit->size, unit->name);
	ms %= unit->size;
	if (unit->size > 1000 && ms >= unit[1].size)
		sc_bytes_putf(out, "%" PRId64 "%s", ms / unit[1].size, unit[1].name);
	sc_bytes_puts(out, after);
}

static void describe_problem(const struct health *h, struct sc_bytes *out)
{
	if (h->audit.code && h->archive.problem != SC_CAUSE_LOST)
		sc_bytes_putf(out, "; %s: %s; %s", h->audit.object, h->audit.reason,
			      sc_err_advice(&h->audit));
	else
		sc_bytes_putf(out, "; %s, see the errors of sc-seal",
			      sc_archive_problem(&h->archive));
}

static void describe(const struct check_opts *o, const char *path, const struct health *h,
		     struct sc_bytes *out)
{
	uint64_t rows = h->archive.unarchived_rows;

	if (h->full)
		sc_bytes_puts(out, "the disk is full, free some space; ");
	if (h->lags)
		sc_bytes_puts(out, "the replica is not in sync with its store; ");
	if (h->ahead)
		sc_bytes_putf(out, "%s; %s; ", h->clock.reason, h->clock.next);
	if (h->damage.code)
		sc_bytes_putf(out, "%s: %s; %s; ", h->damage.object, h->damage.reason,
			      sc_err_advice(&h->damage));
	if (h->retired)
		sc_bytes_puts(out, "retired; ");
	if (h->state.rows || h->state.rows_before)
		put_duration(out, "last row is ", h->age_ms, " old");
	else
		put_duration(out, "no rows since its creation ", h->age_ms, " ago");
	if (h->silent)
		put_duration(out, " (limit ", o->max_age_ms, ")");
	if (!h->archive.has_archive && !h->archive.never_worked && o->max_unarchived_ms < 0)
		return;
	if (rows) {
		sc_bytes_putf(out, "; %" PRIu64 " row%s", rows, rows == 1 ? "" : "s");
		put_duration(out, " unarchived for up to ", h->unarchived_ms, "");
	}
	if (h->stale)
		put_duration(out, " (limit ", o->max_unarchived_ms, ")");
	if (h->archive.never_worked)
		sc_bytes_putf(out,
			      "; " NEVER_ARCHIVED
			      ", see the errors of sc-seal; if the log needs no "
			      "archive, remove %s/archive.state",
			      SC_WORD(path));
	else if (!h->archive.has_archive)
		sc_bytes_puts(out,
			      "; no archive yet, add --archive to sc-seal or sc-serve --maintain");
	else if (h->archive.problem)
		describe_problem(h, out);
	else if (!rows)
		sc_bytes_puts(out, "; all rows are archived");
}

void print_inline(FILE *out, const char *text, char special)
{
	for (; *text; text++)
		putc((unsigned char)*text < ' ' || *text == special ? '?' : *text, out);
}

/* A newline would end the status line, and a bar would begin the performance data. */
static void print_status(FILE *out, int status, const char *path, const char *message)
{
	fputs(status == CHECK_OK         ? "OK: "
	      : status == CHECK_CRITICAL ? "CRITICAL: "
					 : "UNKNOWN: ",
	      out);
	print_inline(out, path, '|');
	fputs(": ", out);
	print_inline(out, message, '|');
}

static void print_performance(const char *label, int64_t ms, int64_t limit_ms)
{
	printf(" %s=%.3fs", label, (double)ms / 1000);
	if (limit_ms >= 0)
		printf(";;%.3f", (double)limit_ms / 1000);
}

static void print_line(const struct check_opts *o, const char *path, int status,
		       const char *message, const struct health *h)
{
	print_status(stdout, status, path, message);
	if (status != CHECK_UNKNOWN) {
		fputs(" |", stdout);
		print_performance("age", h->age_ms, h->retired ? -1 : o->max_age_ms);
		if (h->archive.has_archive || o->max_unarchived_ms >= 0)
			print_performance("unarchived", h->unarchived_ms, o->max_unarchived_ms);
	}
	putchar('\n');
}

static void print_json(const char *path, int status, const char *message, const struct health *h)
{
	struct sc_jsonw w = sc_jsonw_file(stdout);

	sc_jsonw_object(&w, NULL);
	sc_jsonw_str(&w, "status",
		     status == CHECK_OK         ? "ok"
		     : status == CHECK_CRITICAL ? "critical"
						: "unknown");
	sc_jsonw_str(&w, "log", path);
	sc_jsonw_str(&w, "message", message);
	if (status != CHECK_UNKNOWN) {
		sc_jsonw_u64(&w, "rows", h->state.rows);
		sc_jsonw_bool(&w, "retired", h->retired);
		sc_jsonw_i64(&w, "age_ms", h->age_ms);
		sc_jsonw_bool(&w, "has_archive", h->archive.has_archive);
		sc_jsonw_u64(&w, "unarchived_rows", h->archive.unarchived_rows);
		sc_jsonw_i64(&w, "unarchived_ms", h->unarchived_ms);
		sc_jsonw_array(&w, "failed");
		if (h->silent)
			sc_jsonw_str(&w, NULL, "max-age");
		if (h->stale)
			sc_jsonw_str(&w, NULL, "max-unarchived");
		if (h->damage.code || h->archive.problem == SC_CAUSE_DAMAGED)
			sc_jsonw_str(&w, NULL, "damage");
		if ((h->archive.problem && h->archive.problem != SC_CAUSE_DAMAGED) ||
		    h->archive.never_worked)
			sc_jsonw_str(&w, NULL,
				     h->archive.problem == SC_CAUSE_LOST ? "lost" : "archive");
		if (h->lags)
			sc_jsonw_str(&w, NULL, "max-lag");
		if (h->ahead)
			sc_jsonw_str(&w, NULL, "clock");
		if (h->full)
			sc_jsonw_str(&w, NULL, "disk");
	}
	sc_jsonw_finish_line(&w);
}

/* The line of a log in a directory goes to DETAILS, without performance data. Else that is NULL. */
static int check_log(const struct check_opts *o, const char *path, FILE *details)
{
	struct health h = { .retired = false };
	char message[2400] = "";
	struct sc_bytes text = sc_bytes_fixed(message, sizeof(message) - 1);
	struct sc_err err;
	int status = CHECK_UNKNOWN;

	if (measure(o, path, &h, &err) < 0) {
		sc_err_line(&err, message, sizeof(message));
	} else {
		status = h.silent || h.stale || h.archive.problem || h.archive.never_worked ||
					 h.lags || h.ahead || h.full || h.damage.code
				 ? CHECK_CRITICAL
				 : CHECK_OK;
		describe(o, path, &h, &text);
	}
	if (status == CHECK_OK && o->common.quiet)
		return status;
	if (o->common.json) {
		print_json(path, status, message, &h);
	} else if (details) {
		print_status(details, status, path, message);
		putc('\n', details);
	} else {
		print_line(o, path, status, message, &h);
	}
	return status;
}

/* Monitors show only the first line, so it is a summary that names the worst log. */
static int check_logs(const struct check_opts *o, const char *dir, const struct sc_log_list *list)
{
	size_t counts[CHECK_UNKNOWN + 1] = { 0 }, len = 0;
	char *lines = NULL, summary[NAME_MAX + 100];
	const char *name = NULL;
	FILE *details = open_memstream(&lines, &len);
	int worst = CHECK_OK;

	for (size_t i = 0; i < list->count; i++) {
		int status = check_log(o, list->paths[i], details ? details : stdout);

		if (!counts[status]++ && status != CHECK_OK && worst != CHECK_CRITICAL) {
			worst = status;
			name = strrchr(list->paths[i], '/') + 1;
		}
	}
	if (!o->common.json && (name || !o->common.quiet)) {
		snprintf(summary, sizeof(summary), "%zu of %zu logs healthy%s%s", counts[CHECK_OK],
			 list->count, name ? "; the worst is " : "", name ? name : "");
		print_status(stdout, worst, dir, summary);
		printf(" | ok=%zu critical=%zu unknown=%zu\n", counts[CHECK_OK],
		       counts[CHECK_CRITICAL], counts[CHECK_UNKNOWN]);
	}
	if (details && fclose(details) == 0 && lines)
		fputs(lines, stdout);
	free(lines);
	return worst;
}

int run_check(const void *given, char *const *operands, struct sc_err *err)
{
	struct sc_log_list list;
	int status;

	sc_log_list(operands[0], SC_LOG_INCOMPLETE, &list, err); /* check_log reports a failure */
	status = list.count ? check_logs(given, operands[0], &list)
			    : check_log(given, operands[0], NULL);
	sc_log_list_done(&list);
	return status;
}
