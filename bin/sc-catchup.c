/* sc-catchup: history of a log by offset or time, from the log itself or from its archive, with no
 * server. */
#include <stdio.h>
#include <unistd.h>

#include "cli/program.h"
#include "cli/stop.h"
#include "log/history/replay.h"

#define STOP_GRACE_MS 2000
#define TRIED "cannot catch up"

struct opts {
	struct sc_common common;
	struct sc_range range;
	double speed;
	bool verify, payload, times, speed_given;
	int64_t retries, retry_for_ms;
	const char *archive, *ca;
};

static const struct sc_opt options[] = {
	SC_RANGE_OPTIONS(struct opts, range),
	SC_OPT_GROUP("How they are printed"),
	{ .name = "payload",
	  .letter = 'p',
	  .kind = SC_OPT_FLAG,
	  .into = offsetof(struct opts, payload),
	  .help = "print the message alone" },
	{ .name = "times",
	  .letter = 't',
	  .kind = SC_OPT_FLAG,
	  .into = offsetof(struct opts, times),
	  .help = "print [offset,time,msg], the time in microseconds since 1970" },
	{ .name = "speed",
	  .kind = SC_OPT_FACTOR,
	  .arg = "FACTOR",
	  .into = offsetof(struct opts, speed),
	  .seen = offsetof(struct opts, speed_given),
	  .help = "print them when they were appended, so many times faster: 1x is as it was" },
	{ .name = "verify",
	  .kind = SC_OPT_FLAG,
	  .into = offsetof(struct opts, verify),
	  .help = "print no rows: check every byte of them, and print one hash over the lines" },
	SC_OPT_GROUP("The archive"),
	{ .name = "archive",
	  .letter = 'A',
	  .kind = SC_OPT_TEXT,
	  .arg = "URL",
	  .into = offsetof(struct opts, archive),
	  .help = "where LOG's rows are that it has no longer, instead of where sc-seal put them; "
		  "none: nowhere" },
	{ .name = "retry",
	  .kind = SC_OPT_NUMBER,
	  .arg = "N",
	  .into = offsetof(struct opts, retries),
	  .standard = "5",
	  .min = 0,
	  .max = 1000,
	  .help = "try again after at most N failures in a row" },
	{ .name = "retry-for",
	  .kind = SC_OPT_DURATION,
	  .arg = "DUR",
	  .into = offsetof(struct opts, retry_for_ms),
	  .standard = "2m",
	  .min = 1,
	  .help = "give up when one request fails for this long" },
	{ .name = "ca",
	  .kind = SC_OPT_FILE,
	  .arg = "FILE",
	  .into = offsetof(struct opts, ca),
	  .help = "trust only the certificate authorities in this PEM file" },
	{ .name = NULL },
};

/* The rows: of a log and its archive, or of an archive alone. */
struct origin {
	const char *name;
	struct sc_store_settings settings;
	struct sc_history *history;
	uint64_t from, end; /* the rows that are wanted */
};

/* Starting at the log's first row must not hide that the files before it are lost. */
static int check_start(const struct origin *at, struct sc_err *err)
{
	struct sc_log *log = sc_history_log(at->history);
	struct sc_log_state state;
	int rc;

	if (!log)
		return 0;
	rc = sc_log_state(log, &state, err);
	return rc < 0 || at->from != state.first_offset ? rc : sc_range_check_earliest(log, err);
}

static int origin_open(struct origin *at, const struct opts *o, const char *place,
		       struct sc_err *err)
{
	const char *archive = !o->archive                   ? SC_HISTORY_NOTED
			      : !strcmp(o->archive, "none") ? SC_HISTORY_NONE
							    : o->archive;
	int rc;

	at->settings = (struct sc_store_settings){
		.tries = (unsigned)o->retries + 1,
		.retry_for_ms = o->retry_for_ms,
		.ca_file = o->ca,
		.stop = sc_stop_requested,
		.warn = sc_say_warning,
	};
	rc = sc_history_open(place, archive, &at->settings, &at->history, err);
	if (rc < 0)
		return rc;
	at->name = sc_history_name(at->history);
	rc = sc_history_range(at->history, &o->range, false, &at->from, &at->end, err);
	return rc < 0 || o->range.from ? rc : check_start(at, err);
}

static int verify(const struct opts *o, struct origin *from, struct sc_err *err)
{
	struct sc_log_proof p;
	int rc = sc_history_verify(from->history, from->from, from->end, &p, err);

	if (rc < 0)
		return rc;
	sc_log_proof_write(stdout, &p, o->common.json, false);
	return 0;
}

static int check(const struct opts *o, const char *place, struct sc_err *err)
{
	if (o->payload && o->times)
		return sc_err_set(err, SC_E_USAGE, TRIED,
				  "--payload and --times exclude each other");
	if (o->verify && (o->payload || o->times || o->speed_given))
		return sc_err_set(err, SC_E_USAGE, TRIED, "--verify and --%s exclude each other",
				  o->payload ? "payload"
				  : o->times ? "times"
					     : "speed");
	if (o->archive && sc_store_is_url(place))
		return sc_err_set(err, SC_E_USAGE, TRIED,
				  "--archive is for a log: '%s' is an archive itself", place);
	if (o->archive && !sc_store_is_url(o->archive) && strcmp(o->archive, "none") != 0)
		return sc_err_set(err, SC_E_USAGE, TRIED, "--archive '%s' is no URL", o->archive);
	return sc_range_check(&o->range, TRIED, err);
}

/* A range that reaches beyond what there is. */
static int say_end(const struct opts *o, const struct origin *from, struct sc_err *err)
{
	uint64_t first, next;
	int rc = sc_history_bounds(from->history, &first, &next, err);

	if (rc < 0)
		return rc;
	if (o->range.to_given && o->range.to >= next)
		sc_say(SC_NOTICE, "'%s' ends before offset %llu", from->name,
		       (unsigned long long)next);
	else if (from->from >= from->end && first < next)
		sc_say(SC_NOTICE, "'%s' has no rows in that range; it holds %llu to %llu",
		       from->name, (unsigned long long)first, (unsigned long long)next - 1);
	return 0;
}

static int run(const void *given, char *const *operands, struct sc_err *err)
{
	const struct opts *o = given;
	struct sc_replay p = { .range = &o->range,
			       .payload = o->payload,
			       .times = o->times,
			       .speed = o->speed_given ? o->speed : 0,
			       .out_fd = STDOUT_FILENO,
			       .stop = sc_stop_requested,
			       .warn = sc_say_loss };
	struct origin from = { .history = NULL };
	int rc = check(o, operands[0], err);

	if (rc == 0)
		rc = p.stop_fd = sc_stop_begin(STOP_GRACE_MS, 0, err);
	if (rc >= 0)
		rc = origin_open(&from, o, operands[0], err);
	if (rc == 0) /* refuses offsets that are not there */
		rc = sc_history_begin(from.history, from.from, from.end, err);
	if (rc == 0)
		rc = say_end(o, &from, err);
	p.end = from.end;
	p.from = from.from;
	if (rc == 0 && o->verify)
		rc = verify(o, &from, err); /* also of no row there is a hash */
	else if (rc == 0 && from.from < from.end)
		rc = sc_replay_run(from.history, &p, err);
	if (sc_stop_signal() && (rc == 0 || rc == SC_E_TIMEOUT))
		rc = 128 + sc_stop_signal();
	sc_history_close(from.history);
	return rc;
}

static const struct sc_example examples[] = {
	{ "A morning, from the archive",
	  "sc-catchup s3://bucket/prod/trades --since 2026-11-01T09:30:00Z --until "
	  "2026-11-01T12:00:00Z" },
	{ "The same again into a pipe, ten times as fast as it was",
	  "sc-catchup s3://bucket/prod/trades --since 2026-11-01T09:30:00Z --speed 10x --payload" },
	{ "Check that an archive holds what the log holds",
	  "sc-catchup file:///backup/trades --verify && sc-log verify data/trades" },
	{ NULL, NULL },
};

static const int statuses[] = { 65, 66, 69, 70, 74, 75, 76, 77, 78, 79, 80, 0 };

SC_PROGRAM("sc-catchup", "print the history of a log, from the log or its archive",
	   "Prints rows as [offset,msg], the very bytes that a live subscriber got. No server and "
	   "no index "
	   "is needed for an archive: file:///FOLDER/NAME, s3://BUCKET/PREFIX/NAME, or https:// "
	   "(by range "
	   "requests). Of a range, only the segments that hold it are read.",
	   "LOG|ARCHIVE", 1, 1, struct opts, options, run, examples, statuses)
