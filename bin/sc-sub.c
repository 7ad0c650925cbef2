/* sc-sub: subscribe to a stream and print its rows, resuming where the consumer stopped. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/jsonw.h"
#include "cast/client/subscription.h"
#include "cli/program.h"
#include "cli/say.h"
#include "durable/client/dssub.h"
#include "net/ws/opts.h"
#include "pipe/protocol.h"

struct opts {
	struct sc_common common;
	struct sc_net_opts net;
	uint64_t offset, after, to;
	bool has_offset, has_after, has_to, has_exec_rows, has_rounds;
	const char *cursor, *filter, *exec;
	const char *archive, *archive_ca;
	bool payload, until_end, contiguous, catch_up;
	int64_t exec_rows, count, idle_ms, rounds;
	int ack_fd, events;
	int live, protocol;
	const char *at, *start;
};

static const char *const lives[] = { [SC_DS_LONG_POLL] = "long-poll", [SC_DS_SSE] = "sse", NULL };

static const struct sc_opt options[] = {
	SC_OPT_GROUP("Where to begin"),
	{ .name = "offset",
	  .letter = 'o',
	  .kind = SC_OPT_OFFSET,
	  .arg = "N",
	  .into = offsetof(struct opts, offset),
	  .special = "earliest",
	  .seen = offsetof(struct opts, has_offset),
	  .help = "begin with offset N, even if there is a cursor" },
	{ .name = "after",
	  .letter = 'a',
	  .kind = SC_OPT_OFFSET,
	  .arg = "N",
	  .into = offsetof(struct opts, after),
	  .seen = offsetof(struct opts, has_after),
	  .help = "begin with the offset after N" },
	{ .name = "at",
	  .kind = SC_OPT_TEXT,
	  .arg = "OFFSET",
	  .into = offsetof(struct opts, at),
	  .help = "begin at this offset of a Durable Streams server, as it was told" },
	{ .name = "cursor",
	  .letter = 'c',
	  .kind = SC_OPT_FILE,
	  .arg = "FILE",
	  .into = offsetof(struct opts, cursor),
	  .help = "begin after the offset in FILE, and keep in it what the consumer has finished" },
	{ .name = "start",
	  .kind = SC_OPT_TEXT,
	  .arg = "earliest|latest|N",
	  .into = offsetof(struct opts, start),
	  .help = "where to begin while there is no cursor; latest, the default, is the next new "
		  "row" },
	SC_OPT_GROUP("Rows that the server has no more"),
	{ .name = "catch-up",
	  .letter = 'C',
	  .kind = SC_OPT_FLAG,
	  .into = offsetof(struct opts, catch_up),
	  .help = "when the server does not go back so far, read them from the stream's archive "
		  "first" },
	{ .name = "archive",
	  .letter = 'A',
	  .kind = SC_OPT_TEXT,
	  .arg = "URL",
	  .into = offsetof(struct opts, archive),
	  .help = "where the archive is, file://, s3:// or https://; else where the server says" },
	{ .name = "catch-up-rounds",
	  .kind = SC_OPT_NUMBER,
	  .arg = "N",
	  .into = offsetof(struct opts, rounds),
	  .seen = offsetof(struct opts, has_rounds),
	  .standard = "3",
	  .min = 1,
	  .max = 1000000,
	  .help = "read the archive at most N times in a row before a connection is accepted" },
	{ .name = "archive-ca",
	  .kind = SC_OPT_FILE,
	  .arg = "FILE",
	  .into = offsetof(struct opts, archive_ca),
	  .help = "for the archive, trust only the certificate authorities in this PEM file" },
	SC_OPT_GROUP("What to print"),
	{ .name = "filter",
	  .letter = 'F',
	  .kind = SC_OPT_TEXT,
	  .arg = "JQ",
	  .into = offsetof(struct opts, filter),
	  .help = "print only rows for which this jq program gives true, or what it makes of "
		  "them" },
	{ .name = "payload",
	  .letter = 'p',
	  .kind = SC_OPT_FLAG,
	  .into = offsetof(struct opts, payload),
	  .help = "print rows without their offsets" },
	{ .name = "contiguous",
	  .kind = SC_OPT_FLAG,
	  .into = offsetof(struct opts, contiguous),
	  .help = "fail when an offset is left out, instead of a warning" },
	SC_EVENTS_OPTION(offsetof(struct opts, events), "lost and regained connections and gaps"),
	SC_OPT_GROUP("When a row is finished"),
	{ .name = "exec",
	  .letter = 'e',
	  .kind = SC_OPT_TEXT,
	  .arg = "CMD",
	  .into = offsetof(struct opts, exec),
	  .help = "run the shell command CMD with each line as its input; a row is finished when "
		  "it succeeds" },
	{ .name = "exec-rows",
	  .kind = SC_OPT_NUMBER,
	  .arg = "N",
	  .into = offsetof(struct opts, exec_rows),
	  .seen = offsetof(struct opts, has_exec_rows),
	  .standard = "1",
	  .min = 1,
	  .max = 100000,
	  .help = "give --exec up to N lines at a time" },
	{ .name = "ack-fd",
	  .kind = SC_OPT_FD,
	  .arg = "FD",
	  .into = offsetof(struct opts, ack_fd),
	  .help = "a row is finished when its offset is read from this descriptor, one a line" },
	SC_OPT_GROUP("When to stop"),
	{ .name = "count",
	  .letter = 'n',
	  .kind = SC_OPT_NUMBER,
	  .arg = "N",
	  .into = offsetof(struct opts, count),
	  .min = 1,
	  .max = 0,
	  .help = "stop after N lines" },
	{ .name = "to",
	  .kind = SC_OPT_OFFSET,
	  .arg = "N",
	  .into = offsetof(struct opts, to),
	  .seen = offsetof(struct opts, has_to),
	  .help = "stop after offset N" },
	{ .name = "until-end",
	  .kind = SC_OPT_FLAG,
	  .into = offsetof(struct opts, until_end),
	  .help = "stop after the last row that was there at the start" },
	{ .name = "until-idle",
	  .kind = SC_OPT_DURATION,
	  .arg = "DUR",
	  .into = offsetof(struct opts, idle_ms),
	  .standard = "none",
	  .special = "none",
	  .help = "stop when no row came for this long" },
	SC_OPT_GROUP("The connection"),
	SC_PROTOCOL_OPTION(offsetof(struct opts, protocol)),
	{ .name = "live",
	  .kind = SC_OPT_CHOICE,
	  .into = offsetof(struct opts, live),
	  .choices = lives,
	  .standard = "long-poll",
	  .help = "how a Durable Streams server is asked for what comes next" },
	SC_NET_OPTIONS_MAX(struct opts, net, "65MiB"), /* the largest row of a log, framed */
	{ .name = NULL },
};

static int check(const struct opts *o, struct sc_err *err)
{
	if (o->start && (o->has_offset || o->has_after || o->at))
		return sc_opt_clash(err, "cannot use --start",
				    "--offset, --after and --at always override it",
				    "remove one of them");
	if (o->has_offset && o->has_after)
		return sc_opt_clash(err, "cannot use --after",
				    "--offset says where to begin already",
				    "leave one of them out");
	if (o->has_after && o->after == UINT64_MAX)
		return sc_opt_clash(err, "cannot use --after", "no offset comes after it",
				    "give a smaller one");
	if (o->has_to && o->to == 0)
		return sc_opt_clash(err, "cannot use --to", "offsets begin at 1",
				    "give the last offset that is wanted");
	if (o->has_to &&
	    ((o->has_offset && o->offset > o->to) || (o->has_after && o->after >= o->to)))
		return sc_opt_clash(err, "cannot use --to", "it is before the offset to begin with",
				    "give the last offset that is wanted");
	if (o->exec && o->ack_fd >= 0)
		return sc_opt_clash(err, "cannot use --ack-fd",
				    "with --exec the command's success finishes a row",
				    "leave one of them out");
	if (!o->catch_up && (o->archive || o->archive_ca))
		return sc_opt_clash(err,
				    o->archive ? "cannot use --archive" : "cannot use --archive-ca",
				    "nothing is read there without --catch-up", "add --catch-up");
	if (o->archive && !sc_store_is_url(o->archive))
		return sc_opt_clash(
			err, "cannot use --archive", "it is no URL",
			"give file:///FOLDER/NAME, s3://BUCKET/PREFIX/NAME or https://...");
	return 0;
}

static void warn_unused(const struct opts *o, bool durable)
{
	if (o->has_exec_rows && !o->exec)
		sc_say(SC_WARNING, "--exec-rows has no effect without --exec");
	if (o->has_rounds && !o->catch_up)
		sc_say(SC_WARNING, "--catch-up-rounds has no effect without --catch-up");
	if (o->live != SC_DS_LONG_POLL && !durable)
		sc_say(SC_WARNING, "--live has no effect without a Durable Streams server");
}

static bool starts_latest(const struct opts *o)
{
	return !o->start || !strcmp(o->start, "latest");
}

static bool starts_earliest(const struct opts *o)
{
	return !strcmp(o->start, "earliest") || !strcmp(o->start, "0");
}

static int invalid_start(const struct opts *o, struct sc_err *err)
{
	sc_err_set(err, SC_E_USAGE, "cannot use --start", "'%.60s' is not a position", o->start);
	return sc_err_next(err, "specify earliest, latest or an offset");
}

static void fill(const struct opts *o, const char *url, const struct sc_store_settings *store,
		 struct sc_subscription_options *s)
{
	*s = (struct sc_subscription_options){
		.session = {
			.has_offset = o->has_offset || o->has_after,
			.offset = o->has_after ? o->after + 1 : o->offset,
			.count = (uint64_t)o->count, .to = o->to, .until_end = o->until_end,
			.contiguous = o->contiguous,
			.rounds = o->catch_up ? (unsigned)o->rounds : 0,
		},
		.has_start = o->start != NULL,
		.archive = o->archive, .store = store,
		.delivery = {
			.cursor = o->cursor, .filter = o->filter, .payload = o->payload,
			.exec = o->exec, .exec_rows = (unsigned)o->exec_rows, .ack_fd = o->ack_fd,
			.fd = STDOUT_FILENO, .idle_ms = o->idle_ms,
		},
		.events = { .fd = o->events, .say = sc_say_fields },
	};
	sc_net_opts_fill(&o->net, &s->connection);
	s->connection.url = url;
}

/* What has no meaning for a server that does not number rows. */
static int check_ds(const struct opts *o, struct sc_err *err)
{
	static const char next[] = "leave it out";

	if (o->has_to)
		return sc_opt_clash(err, "cannot use --to",
				    "a Durable Streams server numbers no rows",
				    "use --count or --until-end");
	if (o->contiguous || o->catch_up)
		return sc_opt_clash(
			err, o->contiguous ? "cannot use --contiguous" : "cannot use --catch-up",
			"a Durable Streams server numbers no rows and has no archive", next);
	if (o->has_offset && o->offset)
		return sc_opt_clash(
			err, "cannot use --offset",
			"a Durable Streams server begins behind a message, not with one",
			"use --after with the offset of a line, or --at with one of the server's");
	if (o->at && (o->has_offset || o->has_after))
		return sc_opt_clash(err, "cannot use --at",
				    "another option says where to begin already",
				    "leave one of them out");
	if (o->at && !sc_ds_offset_valid(sc_span_str(o->at)))
		return sc_opt_clash(err, "cannot use --at",
				    "that is no offset of a Durable Streams server",
				    "give it as the server told it");
	return 0;
}

static int run_ds(const struct opts *o, const struct sc_subscription_options *s,
		  struct sc_subscription_result *result, struct sc_err *err)
{
	char after[SC_DS_OFFSET_TEXT];
	struct sc_dssub_options d = {
		.connection = s->connection,
		.delivery = s->delivery,
		.events = s->events,
		.count = s->session.count,
		.until_end = o->until_end,
		.live = (enum sc_ds_live)o->live,
	};
	int rc = check_ds(o, err);

	if (rc < 0)
		return rc;
	if (!starts_latest(o))
		d.start = starts_earliest(o) ? "-1" : o->start;
	if (d.start && !sc_ds_offset_valid(sc_span_str(d.start)))
		return invalid_start(o, err);
	d.offset = o->at ? o->at : o->has_offset ? "-1" : NULL;
	if (o->has_after) {
		sc_ds_position_text(o->after, after);
		d.offset = after;
	}
	return sc_dssub_run(&d, result, err);
}

static int run_streamcast(const struct opts *o, struct sc_subscription_options *s,
			  struct sc_subscription_result *result, struct sc_err *err)
{
	s->session.has_fallback = !starts_latest(o);
	if (s->session.has_fallback && !starts_earliest(o) &&
	    !sc_u64_parse(sc_span_str(o->start), &s->session.fallback))
		return invalid_start(o, err);
	if (o->has_to && s->session.fallback > o->to)
		return sc_opt_clash(err, "cannot use --to", "it is before the offset of --start",
				    "specify the last offset to read");
	return sc_subscription_run(s, result, err);
}

/* ERR is why the program ends, or NULL. It stays the one line of a failure, with the count added. */
static void report_undelivered(const struct opts *o, const struct sc_subscription_result *r,
			       struct sc_err *err)
{
	bool resumes = o->cursor && r->last;
	enum sc_level level = !resumes ? SC_ERROR : o->exec ? SC_INFO : SC_WARNING;
	char text[160], fields[80], advice[60] = "";
	struct sc_jsonw w = sc_jsonw_fixed(fields, sizeof(fields));

	if (r->unfinished)
		snprintf(advice, sizeof(advice), "; the first unfinished offset is %llu",
			 (unsigned long long)r->unfinished);
	snprintf(text, sizeof(text), "at least %llu received %s not delivered%s",
		 (unsigned long long)r->undelivered, r->undelivered == 1 ? "row was" : "rows were",
		 advice);
	sc_jsonw_u64(&w, "undelivered", r->undelivered);
	if (err && err->errnum == EPIPE) { /* the reader wants no more, as in `| head` */
		sc_say_fields(SC_INFO, fields, "%s", text);
	} else if (!err || err->errnum == ECANCELED) {
		sc_say_fields(level, fields, "%s", text);
	} else {
		struct sc_err cause = *err;

		sc_err_field_u64(err, "undelivered", r->undelivered);
		if (err->code != SC_E_PARTIAL) /* a failed command names its offsets itself */
			sc_err_next(err, "%s%s%s", cause.next, cause.next[0] ? "; " : "", text);
	}
}

static int run(const void *given, char *const *operands, struct sc_err *err)
{
	const struct opts *o = given;
	const struct sc_store_settings store = { .ca_file = o->archive_ca };
	struct sc_subscription_options s;
	struct sc_subscription_result result = { 0 };
	bool durable = false;
	int rc = check(o, err);

	if (rc == 0)
		rc = sc_protocol_choose(operands[0], (enum sc_protocol)o->protocol,
					o->at ? "--at" : NULL, &durable, err);
	if (rc < 0)
		return rc;
	warn_unused(o, durable);
	fill(o, operands[0], &store, &s);
	rc = durable ? run_ds(o, &s, &result, err) : run_streamcast(o, &s, &result, err);
	sc_say(SC_INFO, "%llu rows, %llu lines, last offset %llu, next %llu",
	       (unsigned long long)result.rows, (unsigned long long)result.lines,
	       (unsigned long long)result.last, (unsigned long long)result.resume);
	if (result.undelivered)
		report_undelivered(o, &result, rc < 0 ? err : NULL);
	if (rc < 0)
		return rc;
	return result.signo ? 128 + result.signo : 0;
}

static const struct sc_example examples[] = {
	{ "read a stream from its beginning, resuming after each restart",
	  "sc-sub ws://127.0.0.1:8765/trades --cursor .trades.offset --start earliest | "
	  "while read -r line; do echo \"$line\"; done" },
	{ "everything that is there now, then stop",
	  "sc-sub ws://127.0.0.1:8765/trades --offset earliest --until-end >trades.ndjson" },
	{ "run a command for each row; one that fails stops, and the row comes again",
	  "sc-sub ws://127.0.0.1:8765/trades --cursor c --start earliest --exec ./work.sh" },
	{ "go on after a week, with the rows that the server has no more out of its archive",
	  "sc-sub ws://host:8765/trades --cursor c --catch-up --archive s3://bucket/prod" },
	{ "follow a stream of a Durable Streams server, resuming after a restart",
	  "sc-sub http://127.0.0.1:4437/v1/stream/chat/1 --cursor .chat" },
	{ "keep an exact copy of a stream in a log of one's own, resuming from that log",
	  "sc-sub --after \"$(sc-log source copy trades)\" ws://host:8765/trades | "
	  "sc-log append --source trades --mirror --quiet copy" },
	{ NULL, NULL },
};

static const int statuses[] = { 1, 65, 66, 69, 70, 73, 74, 75, 76, 77, 78, 79, 80, 0 };

SC_PROGRAM("sc-sub", "subscribe to a stream and print its rows",
	   "Connects to URL (ws://HOST:PORT/STREAM) and prints each row as a line [offset,row], "
	   "byte for byte as the server has "
	   "it. A lost connection is made again and the stream resumed, so that no row is missing "
	   "and none comes twice. With "
	   "--cursor that holds across runs: the file follows what the consumer has finished and "
	   "never leads it.",
	   "URL", 1, 1, struct opts, options, run, examples, statuses)
