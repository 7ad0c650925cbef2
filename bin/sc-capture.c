/* sc-capture: keep one connection to a WebSocket feed and print what it sends, one line a
 * message. */
#include <unistd.h>

#include "cli/program.h"
#include "cli/say.h"
#include "capture/capture.h"
#include "net/ws/opts.h"

struct opts {
	struct sc_common common;
	struct sc_net_opts net;
	struct sc_opt_list sends, send_files;
	const char *map, *raw, *stamp;
	int binary;
	int64_t count, for_ms, quiet_ms;
	int events;
};

static const char *const binary_words[] = { "base64", "drop", "text", NULL };

static const struct sc_opt options[] = {
	SC_OPT_GROUP("What to say to the feed"),
	{ .name = "send",
	  .letter = 's',
	  .kind = SC_OPT_LIST,
	  .arg = "TEXT",
	  .into = offsetof(struct opts, sends),
	  .help = "send this message on each connection, in the order given" },
	{ .name = "send-file",
	  .kind = SC_OPT_FILES,
	  .arg = "FILE",
	  .into = offsetof(struct opts, send_files),
	  .help = "send each line of FILE (- is standard input) as a message, after those of "
		  "--send" },
	SC_OPT_GROUP("What to print"),
	{ .name = "map",
	  .letter = 'm',
	  .kind = SC_OPT_TEXT,
	  .arg = "JQ",
	  .into = offsetof(struct opts, map),
	  .help = "print what this jq program makes of each message" },
	{ .name = "raw",
	  .letter = 'r',
	  .kind = SC_OPT_TEXT,
	  .arg = "COLUMN",
	  .into = offsetof(struct opts, raw),
	  .help = "where --map makes no row of a message, print a row with its text in COLUMN" },
	{ .name = "stamp",
	  .kind = SC_OPT_TEXT,
	  .arg = "COLUMN",
	  .into = offsetof(struct opts, stamp),
	  .help = "put the time of receipt (microseconds since 1970) into COLUMN of each line" },
	{ .name = "binary",
	  .kind = SC_OPT_CHOICE,
	  .arg = "HOW",
	  .into = offsetof(struct opts, binary),
	  .standard = "base64",
	  .choices = binary_words,
	  .help = "print binary messages wrapped, drop them, or take them as text" },
	SC_EVENTS_OPTION(offsetof(struct opts, events),
			 "lost and regained connections and skipped messages"),
	SC_OPT_GROUP("When to stop"),
	{ .name = "count",
	  .letter = 'n',
	  .kind = SC_OPT_NUMBER,
	  .arg = "N",
	  .into = offsetof(struct opts, count),
	  .min = 1,
	  .max = 0,
	  .help = "stop after N messages" },
	{ .name = "for",
	  .kind = SC_OPT_DURATION,
	  .arg = "DUR",
	  .into = offsetof(struct opts, for_ms),
	  .standard = "none",
	  .special = "none",
	  .help = "stop after this long" },
	{ .name = "until-idle",
	  .kind = SC_OPT_DURATION,
	  .arg = "DUR",
	  .into = offsetof(struct opts, quiet_ms),
	  .standard = "none",
	  .special = "none",
	  .help = "stop when no message came for this long" },
	SC_OPT_GROUP("The connection"),
	SC_NET_OPTIONS(struct opts, net),
	{ .name = NULL },
};

static int check(const struct opts *o, struct sc_err *err)
{
	if (o->raw && !o->map) {
		sc_err_set(err, SC_E_USAGE, "cannot use --raw",
			   "it says what to do where --map makes no row");
		return sc_err_next(err, "give a program with --map, or leave out --raw: messages "
					"are printed as they are");
	}
	return 0;
}

static void describe_skipped(const struct sc_capture_result *r, struct sc_err *loss)
{
	uint64_t skipped = r->skipped + r->rejected;

	sc_err_set(loss, SC_E_PARTIAL, "cannot make rows of all messages",
		   "%llu of %llu were skipped", (unsigned long long)skipped,
		   (unsigned long long)r->messages + r->rejected);
	sc_err_field_u64(loss, "skipped", skipped);
	if (r->rejected)
		sc_err_next(loss,
			    "%llu were malformed or too large: check the feed and --max-message",
			    (unsigned long long)r->rejected);
	else
		sc_err_next(loss, "let the program select the messages that it is for, or keep the "
				  "others with --raw");
}

static void describe_unprinted(const struct sc_capture_result *r, struct sc_err *loss)
{
	sc_err_set(loss, SC_E_PARTIAL, "cannot print all received messages",
		   "%llu lines were not written and %llu more messages were not processed",
		   (unsigned long long)r->unwritten, (unsigned long long)r->unprocessed);
	sc_err_field_u64(loss, "unwritten", r->unwritten);
	sc_err_field_u64(loss, "unprocessed", r->unprocessed);
	if (r->backlogged)
		sc_err_next(loss, "check the program that reads the output");
}

/* LOSS becomes the result; if RC is an error or a signal's status already, it is printed. */
static int add_loss(const struct sc_err *loss, int rc, struct sc_err *err)
{
	if (rc != 0) {
		sc_say_err(SC_ERROR, loss);
		return rc;
	}
	*err = *loss;
	return loss->code;
}

static int report_losses(const struct sc_capture_result *r, int rc, struct sc_err *err)
{
	struct sc_err loss;

	/* An output error, such as a full disk, is itself the report. */
	if ((r->unwritten || r->unprocessed) && rc == SC_E_IO) {
		sc_err_field_u64(err, "unwritten", r->unwritten);
		sc_err_field_u64(err, "unprocessed", r->unprocessed);
		sc_err_next(
			err,
			"%llu lines and %llu more messages are lost; fix the output and restart",
			(unsigned long long)r->unwritten, (unsigned long long)r->unprocessed);
	} else if (r->unwritten || r->unprocessed) {
		describe_unprinted(r, &loss);
		/* sc(7) promises status 0 when a reader such as head leaves. */
		if (r->reader_left)
			sc_say_err(r->backlogged ? SC_LOSS : SC_INFO, &loss);
		else
			rc = add_loss(&loss, rc, err);
	}
	if (r->skipped || r->rejected) {
		describe_skipped(r, &loss);
		rc = add_loss(&loss, rc, err);
	}
	return rc;
}

static int run(const void *given, char *const *operands, struct sc_err *err)
{
	const struct opts *o = given;
	struct sc_capture_options c = {
		.rows = { .program = o->map,
			  .raw = o->raw,
			  .stamp = o->stamp,
			  .binary = (enum sc_binary)o->binary },
		.sends = o->sends,
		.send_files = o->send_files,
		.count = (uint64_t)o->count,
		.for_ms = o->for_ms,
		.quiet_ms = o->quiet_ms,
		.fd = STDOUT_FILENO,
		.events = { .fd = o->events, .say = sc_say_fields },
	};
	struct sc_capture_result result = { 0 };
	int rc = check(o, err);

	if (rc < 0)
		return rc;
	sc_net_opts_fill(&o->net, &c.connection);
	c.connection.url = operands[0];
	rc = sc_capture_run(&c, &result, err);
	sc_say(SC_INFO, "%llu messages, %llu lines, %llu skipped",
	       (unsigned long long)result.messages, (unsigned long long)result.lines,
	       (unsigned long long)result.skipped);
	return report_losses(&result, rc == 0 && result.signo ? 128 + result.signo : rc, err);
}

static const struct sc_example examples[] = {
	{ "fill a log with the trades of a feed",
	  "sc-capture wss://ws.example/feed --send '{\"op\":\"subscribe\"}' --map "
	  "'select(.event==\"trade\") | .data' | "
	  "sc-log append --quiet data/trades" },
	{ "see what a feed sends, for ten messages",
	  "sc-capture wss://ws.example/feed --count 10" },
	{ "keep every message, also those that the program does not understand",
	  "sc-capture wss://ws.example/feed --map '.data | {price,amount}' --raw raw" },
	{ "keep a record of lost and regained connections",
	  "sc-capture wss://ws.example/feed --events 3 3>>events.ndjson | sc-log append --quiet "
	  "data/feed" },
	{ NULL, NULL },
};

static const int statuses[] = { 1, 66, 69, 70, 74, 76, 77, 78, 0 };

SC_PROGRAM("sc-capture", "keep one connection to a WebSocket feed and print its messages",
	   "Connects to URL (ws://, wss://, ws+unix:), sends what --send says, and prints each "
	   "message as one line: JSON as "
	   "it came, byte for byte, anything else wrapped so that it can be turned back. A lost "
	   "connection is made again, with "
	   "growing waits, until a limit is given and reached. When standard output is full the "
	   "feed is read no further.",
	   "URL", 1, 1, struct opts, options, run, examples, statuses)
