/* read.c: rows of a log to standard output. */
#include <unistd.h>

#include "json/jq/jq.h"
#include "log/history/replay.h"
#include "sc-log.h"

#define INTO(member) offsetof(struct read_opts, member)

const struct sc_opt read_options[] = {
	SC_RANGE_OPTIONS(struct read_opts, range),
	{ .name = "last",
	  .kind = SC_OPT_NUMBER,
	  .arg = "N",
	  .into = INTO(last),
	  .min = 1,
	  .help = "begin N rows before the end" },
	{ .name = "count",
	  .letter = 'n',
	  .kind = SC_OPT_NUMBER,
	  .arg = "N",
	  .into = INTO(count),
	  .min = 1,
	  .help = "end after N rows were printed" },
	{ .name = "follow",
	  .letter = 'f',
	  .kind = SC_OPT_FLAG,
	  .into = INTO(follow),
	  .help = "at the end wait for more rows" },
	{ .name = "contiguous",
	  .kind = SC_OPT_FLAG,
	  .into = INTO(contiguous),
	  .help = "exit with status 79 at an offset gap instead of warning" },
	{ .name = "where",
	  .kind = SC_OPT_TEXT,
	  .arg = "JQ",
	  .into = INTO(where),
	  .help = "print only rows for whose message this jq program gives something else than "
		  "false or null" },
	{ .name = "archive",
	  .letter = 'A',
	  .kind = SC_OPT_TEXT,
	  .arg = "URL",
	  .into = INTO(archive),
	  .help = "read rows that LOG has no longer from its archive, file://, s3:// or https://" },
	SC_OPT_GROUP("How they are printed"),
	{ .name = "payload",
	  .kind = SC_OPT_FLAG,
	  .into = INTO(payload),
	  .help = "print the message alone" },
	{ .name = "times",
	  .kind = SC_OPT_FLAG,
	  .into = INTO(times),
	  .help = "print [offset,time,msg], the time in microseconds since 1970" },
	{ .name = NULL },
};

static int check(const struct read_opts *o, struct sc_err *err)
{
	if (o->archive && !sc_store_is_url(o->archive))
		return sc_err_set(err, SC_E_USAGE, "cannot read", "--archive '%s' is no URL",
				  o->archive);
	if (o->payload && o->times)
		return sc_err_set(err, SC_E_USAGE, "cannot read",
				  "--payload and --times exclude each other");
	if (o->last && (o->range.from_given || o->range.since_given))
		return sc_err_set(err, SC_E_USAGE, "cannot read",
				  "--last and --%s exclude each other",
				  o->range.from_given ? "from" : "since");
	return sc_range_check(&o->range, "cannot read", err);
}

static int filter(void *jq, const struct sc_line *row, struct sc_err *err)
{
	char offset[24];
	bool keep = true;
	int rc = sc_jq_filter(jq, row->msg, &keep, err);

	if (rc >= 0)
		return keep;
	offset[sc_u64_digits(offset, row->offset)] = 0;
	sc_err_on(err, "on row", offset);
	return rc;
}

/*
 * A read that starts at the log's first row may have missed rows whose files are lost, or trimmed
 * rows that --since would have matched.
 */
static int check_start(const struct read_opts *o, struct sc_log *log, uint64_t from,
		       struct sc_err *err)
{
	const struct sc_range *range = &o->range;
	struct sc_log_state state;
	int rc = sc_log_state(log, &state, err);

	if (rc < 0 || range->from || o->last || o->archive || from != state.first_offset)
		return rc;
	if (range->since_given && state.rows_before && range->since_us < state.first_us)
		sc_say(SC_WARNING,
		       "rows before offset %llu were removed and may match --since; use --archive "
		       "to include archived rows",
		       (unsigned long long)from);
	return sc_range_check_earliest(log, err);
}

/* The follower is opened before the range is taken: no commit falls between. */
static int open_all(const struct read_opts *o, struct sc_history *history, struct sc_replay *p,
		    struct sc_err *err)
{
	struct sc_err warning;
	int rc = o->follow ? sc_follow_open(sc_history_log(history), &p->follow, err) : 0;

	if (p->follow && sc_follow_polling(p->follow, &warning))
		sc_say_err(SC_WARNING, &warning);
	if (rc == 0)
		rc = sc_history_range(history, &o->range, o->follow, &p->from, &p->end, err);
	if (rc == 0 && o->last)
		rc = sc_history_last(history, (uint64_t)o->last, &p->from, err);
	if (rc == 0)
		rc = sc_history_begin(history, p->from, p->end, err);
	if (rc == 0)
		rc = check_start(o, sc_history_log(history), p->from, err);
	return rc;
}

int run_read(const void *given, char *const *operands, struct sc_err *err)
{
	const struct read_opts *o = given;
	const struct sc_store_settings settings = { .stop = sc_stop_requested };
	struct sc_replay p = { .range = &o->range,
			       .count = (uint64_t)o->count,
			       .payload = o->payload,
			       .times = o->times,
			       .contiguous = o->contiguous,
			       .out_fd = STDOUT_FILENO,
			       .stop = sc_stop_requested,
			       .filter = o->where ? filter : NULL,
			       .warn = sc_say_loss };
	struct sc_history *history = NULL;
	struct sc_jq *jq = NULL;
	int rc = check(o, err);

	if (rc == 0)
		rc = p.stop_fd = sc_stop_begin(STOP_GRACE_MS, 0, err);
	if (rc >= 0)
		rc = sc_history_open(operands[0], o->archive ? o->archive : SC_HISTORY_NONE,
				     &settings, &history, err);
	if (rc == 0)
		rc = open_all(o, history, &p, err);
	if (rc == 0 && o->where)
		rc = sc_jq_compile(o->where, &jq, err);
	p.arg = jq;
	if (rc == 0)
		rc = sc_replay_run(history, &p, err);
	if (sc_stop_signal() && (rc == 0 || rc == SC_E_TIMEOUT))
		rc = 128 + sc_stop_signal();
	sc_jq_free(jq);
	sc_follow_close(p.follow);
	sc_history_close(history);
	return rc;
}
