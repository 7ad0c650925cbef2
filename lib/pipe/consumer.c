/* pipe/consumer.c: see pipe/consumer.h. */
#include "pipe/consumer.h"

#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "cli/meter.h"
#include "cli/opt.h"
#include "cli/say.h"
#include "log/report/jobs.h"

/* Whether two paths name one file, which need not exist yet. */
static bool same_file(const char *path_a, const char *path_b)
{
	char text_a[PATH_MAX], text_b[PATH_MAX], *a = text_a, *b = text_b;
	struct stat st_a, st_b;

	snprintf(a, PATH_MAX, "%s", path_a);
	snprintf(b, PATH_MAX, "%s", path_b);
	for (; strcmp(a, b) != 0; a = dirname(a), b = dirname(b)) {
		if (stat(a, &st_a) == 0)
			return stat(b, &st_b) == 0 && st_a.st_dev == st_b.st_dev &&
			       st_a.st_ino == st_b.st_ino;
		if (strcmp(basename(a), basename(b)) != 0)
			return false;
	}
	return true;
}

static void warn_of_surprises(const struct sc_consumer_options *o)
{
	const char *command = o->exec.command;

	if (!command && (o->rows_given || o->exec.timeout_ms > 0))
		sc_say(SC_WARNING, "--exec-%s has no effect without --exec",
		       o->rows_given ? "rows" : "timeout");
	if (command &&
	    (strstr(command, " {} ") || sc_span_ends(sc_span_str(command), SC_SPAN(" {}"))))
		sc_say(SC_WARNING, "{} is not replaced in --exec; the row is the command's input");
	if (o->name && !o->cursor)
		sc_say(SC_WARNING, "--name does not make the next run resume, and its lag will not "
				   "count the rows that it skips; add --cursor FILE");
}

int sc_consumer_check(const struct sc_consumer_options *o, struct sc_err *err)
{
	const char *skip = o->exec.skip;

	if (!o->exec.command && (skip || o->exec.retries))
		return sc_opt_clash(err,
				    skip ? "cannot use --exec-skip" : "cannot use --exec-retries",
				    "only a command can report that a row failed",
				    "add --exec CMD");
	if (o->exec.command && !o->exec.command[0]) /* as from an unset variable */
		return sc_opt_clash(err, "cannot use --exec", "the command is empty",
				    "specify one; 'true' discards the rows");
	if (skip && (!strcmp(skip, "-") || (o->cursor && same_file(skip, o->cursor)) ||
		     same_file(skip, "/proc/self/fd/1") || same_file(skip, "/proc/self/fd/2")))
		return sc_opt_clash(err, "cannot use --exec-skip",
				    "the cursor or the output would overwrite its rows",
				    "specify a file of its own");
	if (o->exec.command && o->ack_given)
		return sc_opt_clash(err, "cannot use --ack-fd",
				    "with --exec the command's success finishes a row",
				    "remove one of them");
	if (o->name && !sc_consumer_name_valid(sc_span_str(o->name)))
		return sc_opt_clash(err, "cannot use --name", "the name is invalid",
				    "use " SC_CONSUMER_NAME_RULE);
	warn_of_surprises(o);
	return 0;
}

static bool has_content(const char *path)
{
	struct stat st;

	return path && stat(path, &st) == 0 && st.st_size;
}

static void warn_of_takeover(const struct sc_consumer_options *o, const struct sc_status *last,
			     uint64_t finished)
{
	enum sc_run_cursor cursor = SC_RUN_NO_CURSOR;
	char text[SC_JOBS_TAKEOVER_SIZE];

	if (o->cursor)
		cursor = has_content(o->cursor) ? SC_RUN_SAVED_CURSOR : SC_RUN_NEW_CURSOR;
	if (sc_jobs_is_takeover(sc_jobs_last_run(last), finished, cursor))
		sc_say(SC_WARNING, "%s",
		       sc_jobs_describe_takeover(o->name, last->finished, finished, cursor, text));
}

/* Reports are not synced, and follow the cursor by up to a second. */
static void restore_alarm(const struct sc_consumer_options *o, const char *log,
			  struct sc_status *last)
{
	char path[PATH_MAX];

	if (has_content(last->skip_file) || !has_content(o->exec.skip) ||
	    !realpath(o->exec.skip, path))
		return;
	sc_span_copy(last->skip_file, sizeof(last->skip_file), sc_span_str(path));
	last->set_aside = 0;
	(void)sc_status_write_consumer(log, o->name, last, !o->name, NULL);
}

void sc_consumer_begin(const struct sc_consumer_options *o, const char *log, uint64_t finished)
{
	char name[SC_STATUS_NAME_SIZE];
	struct sc_status last;

	if (!o->name && !o->cursor)
		return;
	last = sc_status_read(log,
			      o->name ? sc_status_of_consumer(o->name, name) : SC_STATUS_SET_ASIDE);
	if (o->name)
		warn_of_takeover(o, &last, finished);
	restore_alarm(o, log, &last);
}

bool sc_consumer_allows_earliest(const struct sc_consumer_options *o)
{
	return !o->start || !strcmp(o->start, "earliest");
}

#define POSITIONS "specify earliest, latest or an offset"

int sc_consumer_start(const char *start, uint64_t *ret_offset, struct sc_err *err)
{
	uint64_t count;

	if (!strcmp(start, "latest"))
		return 1;
	if (sc_u64_parse(sc_span_str(strcmp(start, "earliest") ? start : "0"), ret_offset))
		return 0;
	sc_err_set(err, SC_E_USAGE, "cannot use --start", "'%.60s' is not a position", start);
	/* Only advice: -1 is the earliest row in Durable Streams, and the end in Kafka. */
	if (start[0] == '-' && sc_u64_parse(sc_span_str(start + 1), &count))
		return sc_err_next(err, POSITIONS "; to count from the end, use --last %s",
				   start + 1);
	return sc_err_next(err, POSITIONS);
}

const char *const sc_copy_roles[] = { [SC_COPY_NONE] = "none",
				      [SC_COPY_IDENTIFY] = "identify",
				      [SC_COPY_ROWS] = "rows",
				      [SC_COPY_ARRAYS] = "arrays",
				      NULL };

void sc_consumer_show_copy(const struct sc_consumer_options *o, const struct sc_common *common)
{
	if (o->for_copy != SC_COPY_IDENTIFY)
		sc_meter_begin("copy", common);
}

void sc_consumer_advise_copy(const struct sc_consumer_options *o, const char *archive_option,
			     struct sc_err *err)
{
	if (!o->for_copy)
		return;
	if (sc_err_is_why(err, "evicted") || sc_err_is_why(err, "too_old"))
		sc_err_next(err,
			    "if an archive has those rows, add %s; to accept their loss, run the "
			    "copy once with --from earliest",
			    archive_option);
	else
		sc_err_next(err, "if the stream was recreated, run the copy again to add its rows");
}
