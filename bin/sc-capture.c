/* sc-capture: record or print the messages of a WebSocket or HTTP feed, one per line. */
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "cli/meter.h"
#include "cli/pipe_form.h"
#include "cli/program.h"
#include "cli/unused.h"
#include "cli/say.h"
#include "cli/words.h"
#include "capture/capture.h"
#include "capture/split.h"
#include "capture/template.h"
#include "log/report/side.h"
#include "net/ws/opts.h"
#include "text/textfile.h"

#define LASTING_ERRORS "SC_LASTING_ERRORS" /* only the unit sets it */
#define LASTING_BYTES_MAX (1U << 20)

struct opts {
	struct sc_common common;
	struct sc_net_opts net;
	struct sc_capture_options capture;
	struct sc_replication_options replication;
	const char *url, *separator;
	struct sc_opt_list close_codes, reset_codes;
	int binary, codec;
	int64_t count, exit_status;
	bool has_interval, has_exit_status, has_metrics_interval;
};

static const char *const binary_words[] = { "base64", "drop", "text", NULL };
static const char *const codec_words[] = { "none", "gzip", "deflate", "zstd", NULL };
static const char *const encoding_words[] = { "text", "escaped", "base64", NULL };
static const char *const gap_words[] = { "warn", "reconnect", "exit", NULL };

static const struct sc_opt options[] = {
	SC_OPT_GROUP("Source"),
	{ .name = "url",
	  .kind = SC_OPT_TEXT,
	  .arg = "URL",
	  .into = offsetof(struct opts, url),
	  .help = "connect to URL unless an operand is given; for options files" },
	{ .name = "url-cmd",
	  .kind = SC_OPT_TEXT,
	  .arg = "CMD",
	  .into = offsetof(struct opts, capture.url_command),
	  .help = "run CMD before each connection and connect to the URL that it prints" },
	{ .name = "cmd-timeout",
	  .kind = SC_OPT_DURATION,
	  .arg = "DUR",
	  .into = offsetof(struct opts, capture.command_ms),
	  .standard = "30s",
	  .special = "none",
	  .help = "time limit for --url-cmd and --send-cmd" },
	{ .name = "source-cmd",
	  .kind = SC_OPT_TEXT,
	  .arg = "CMD",
	  .into = offsetof(struct opts, capture.source_command),
	  .help = "instead of connecting to a URL, record the lines that CMD prints; restart CMD "
		  "when it ends (for a log file, use feeds/file.options)" },
	{ .name = "sse",
	  .kind = SC_OPT_FLAG,
	  .into = offsetof(struct opts, capture.sse),
	  .help = "request server-sent events or JSON Lines without trying a WebSocket first" },
	{ .name = "envelope",
	  .kind = SC_OPT_FLAG,
	  .into = offsetof(struct opts, capture.envelope),
	  .help = "wrap each event in an object with id, event and data; implies --sse" },
	{ .name = "data",
	  .kind = SC_OPT_TEXT,
	  .arg = "TEXT",
	  .into = offsetof(struct opts, capture.data),
	  .help = "open an HTTP feed with a POST of TEXT" },
	SC_OPT_GROUP("Sending"),
	{ .name = "send",
	  .kind = SC_OPT_LIST,
	  .arg = "TEXT",
	  .into = offsetof(struct opts, capture.sends),
	  .letter = 's',
	  .help = "send this message on each connection" },
	{ .name = "send-file",
	  .kind = SC_OPT_FILES,
	  .arg = "FILE",
	  .into = offsetof(struct opts, capture.send_files),
	  .help = "then send the messages in FILE (- is standard input)" },
	{ .name = "send-follow",
	  .kind = SC_OPT_FLAG,
	  .into = offsetof(struct opts, capture.send_follow),
	  .help = "also send the messages that are added to --send-file while connected" },
	{ .name = "send-cmd",
	  .kind = SC_OPT_TEXT,
	  .arg = "CMD",
	  .into = offsetof(struct opts, capture.send_command),
	  .help = "then send the messages that CMD prints; it runs before each connection" },
	{ .name = "send-delay",
	  .kind = SC_OPT_DURATION,
	  .arg = "DUR",
	  .into = offsetof(struct opts, capture.send_delay_ms),
	  .help = "wait this long between opening messages" },
	{ .name = "send-encoding",
	  .kind = SC_OPT_CHOICE,
	  .arg = "FORM",
	  .into = offsetof(struct opts, capture.send_encoding),
	  .standard = "text",
	  .choices = encoding_words,
	  .help = "how the opening messages and --heartbeat are written" },
	{ .name = "reply",
	  .kind = SC_OPT_LIST,
	  .arg = "JQ",
	  .into = offsetof(struct opts, capture.replies),
	  .help = "run JQ on each message and send its results; a string is sent as plain text" },
	{ .name = "reply-stored",
	  .kind = SC_OPT_LIST,
	  .arg = "JQ",
	  .into = offsetof(struct opts, capture.stored_replies),
	  .help = "like --reply, but send them once the message is durable in --log" },
	{ .name = "heartbeat",
	  .kind = SC_OPT_TEXT,
	  .arg = "TEXT",
	  .into = offsetof(struct opts, capture.heartbeat),
	  .help = "send this message periodically" },
	{ .name = "heartbeat-every",
	  .kind = SC_OPT_DURATION,
	  .arg = "DUR",
	  .into = offsetof(struct opts, capture.heartbeat_ms),
	  .standard = "20s",
	  .seen = offsetof(struct opts, has_interval),
	  .help = "interval of --heartbeat" },
	{ .name = "heartbeat-from",
	  .kind = SC_OPT_LIST,
	  .arg = "JQ",
	  .into = offsetof(struct opts, capture.heartbeat_from),
	  .help = "set the interval to the milliseconds that JQ finds in a message" },
	SC_OPT_GROUP("Output"),
	{ .name = "decode",
	  .kind = SC_OPT_CHOICE,
	  .arg = "CODEC",
	  .into = offsetof(struct opts, codec),
	  .standard = "none",
	  .choices = codec_words,
	  .help = "decompress binary messages" },
	{ .name = "dictionary",
	  .kind = SC_OPT_FILE,
	  .arg = "FILE",
	  .into = offsetof(struct opts, capture.dictionary),
	  .help = "dictionary for --decode zstd or deflate" },
	{ .name = "split",
	  .kind = SC_OPT_TEXT,
	  .arg = "SEPARATOR",
	  .into = offsetof(struct opts, separator),
	  .help = "divide each frame into messages at SEPARATOR" },
	{ .name = "binary",
	  .kind = SC_OPT_CHOICE,
	  .arg = "HOW",
	  .into = offsetof(struct opts, binary),
	  .standard = "base64",
	  .choices = binary_words,
	  .help = "wrap binary messages, drop them, or treat them as text" },
	{ .name = "text",
	  .kind = SC_OPT_FLAG,
	  .into = offsetof(struct opts, capture.rows.text),
	  .help = "pass text that is not JSON to the jq programs as a string" },
	{ .name = "map",
	  .kind = SC_OPT_TEXT,
	  .arg = "JQ",
	  .into = offsetof(struct opts, capture.rows.program),
	  .letter = 'm',
	  .help = "run JQ on each message and print its results" },
	{ .name = "raw",
	  .kind = SC_OPT_TEXT,
	  .arg = "COLUMN",
	  .into = offsetof(struct opts, capture.rows.raw),
	  .letter = 'r',
	  .help = "if --map produces no row, print one with the message text in COLUMN" },
	{ .name = "stamp",
	  .kind = SC_OPT_TEXT,
	  .arg = "COLUMN",
	  .into = offsetof(struct opts, capture.rows.stamp),
	  .help = "add the receive time (microseconds since 1970) to each row as COLUMN" },
	SC_EVENTS_OPTION(offsetof(struct opts, capture.events.fd),
			 "connection events and skipped messages"),
	SC_OPT_GROUP("Appending to a log"),
	{ .name = "log",
	  .kind = SC_OPT_FILE,
	  .arg = "LOG",
	  .into = offsetof(struct opts, replication.path),
	  .help = "append the rows to LOG instead of printing them; create it if need be" },
	{ .name = "schema",
	  .kind = SC_OPT_FILE,
	  .arg = "FILE",
	  .into = offsetof(struct opts, capture.log.schema),
	  .help = "JSON Schema of the rows, for a new log" },
	{ .name = "evolve",
	  .kind = SC_OPT_FLAG,
	  .into = offsetof(struct opts, capture.log.evolve),
	  .help = "derive a schema that accepts every row; this adds nulls and reorders keys" },
	{ .name = "skip-bad",
	  .kind = SC_OPT_FILE,
	  .arg = "FILE",
	  .into = offsetof(struct opts, capture.log.skip_bad),
	  .help = "also append refused rows to FILE, unchanged" },
	{ .name = "store",
	  .kind = SC_OPT_TEXT,
	  .arg = "URL",
	  .into = offsetof(struct opts, replication.store),
	  .help = "connect only as the leader of the replicated log in s3://BUCKET/PREFIX" },
	SC_LEADER_OPTIONS(struct opts),
	SC_FOLLOWER_OPTIONS(struct opts),
	SC_OPT_GROUP("Standby connection"),
	{ .name = "standby",
	  .kind = SC_OPT_FLAG,
	  .into = offsetof(struct opts, capture.standby),
	  .help = "keep a second connection, and continue from it when the first one fails" },
	{ .name = "standby-url",
	  .kind = SC_OPT_TEXT,
	  .arg = "URL",
	  .into = offsetof(struct opts, capture.standby_url),
	  .help = "open the second connection to URL; implies --standby" },
	{ .name = "standby-key",
	  .kind = SC_OPT_TEXT,
	  .arg = "JQ",
	  .into = offsetof(struct opts, capture.standby_key),
	  .help = "compare messages by the result of JQ instead of their bytes; implies "
		  "--standby" },
	SC_OPT_GROUP("Resuming"),
	{ .name = "resume",
	  .kind = SC_OPT_TEXT,
	  .arg = "JQ",
	  .into = offsetof(struct opts, capture.resume.program),
	  .help = "extract {cursor} from each printed row, and drop replayed rows" },
	{ .name = "resume-start",
	  .kind = SC_OPT_TEXT,
	  .arg = "VALUE",
	  .into = offsetof(struct opts, capture.resume.start),
	  .help = "the cursor before the first row" },
	{ .name = "resume-from",
	  .kind = SC_OPT_FILE,
	  .arg = "LOG",
	  .into = offsetof(struct opts, capture.resume.log),
	  .help = "start from the cursor of the last row in LOG" },
	{ .name = "resume-ordered",
	  .kind = SC_OPT_FLAG,
	  .into = offsetof(struct opts, capture.resume.ordered),
	  .help = "also drop replayed rows because their cursor is below the current one" },
	{ .name = "resume-reset-on",
	  .kind = SC_OPT_LIST,
	  .arg = "CODE",
	  .into = offsetof(struct opts, reset_codes),
	  .help = "forget the cursor after these close codes, such as 4007,4009" },
	{ .name = "resume-reset-after",
	  .kind = SC_OPT_NUMBER,
	  .arg = "N",
	  .into = offsetof(struct opts, capture.resume.reset_after),
	  .min = 1,
	  .help = "forget the cursor after N consecutive attempts without a new row" },
	{ .name = "sequence",
	  .kind = SC_OPT_LIST,
	  .arg = "JQ",
	  .into = offsetof(struct opts, capture.sequences),
	  .help = "report gaps in the sequence numbers that JQ finds in the messages" },
	{ .name = "on-gap",
	  .kind = SC_OPT_CHOICE,
	  .arg = "ACTION",
	  .into = offsetof(struct opts, capture.on_gap),
	  .standard = "warn",
	  .choices = gap_words,
	  .help = "what to do after such a gap" },
	{ .name = "reconnect-on",
	  .kind = SC_OPT_LIST,
	  .arg = "JQ",
	  .into = offsetof(struct opts, capture.reconnect_on),
	  .help = "reconnect after a message that matches JQ" },
	{ .name = "idle-rows",
	  .kind = SC_OPT_FLAG,
	  .into = offsetof(struct opts, capture.idle_rows),
	  .help = "count only printed rows as activity for --idle and --until-idle" },
	SC_OPT_GROUP("Stopping"),
	{ .name = "count",
	  .kind = SC_OPT_NUMBER,
	  .arg = "N",
	  .into = offsetof(struct opts, count),
	  .letter = 'n',
	  .min = 1,
	  .help = "stop after N messages" },
	{ .name = "for",
	  .kind = SC_OPT_DURATION,
	  .arg = "DUR",
	  .into = offsetof(struct opts, capture.for_ms),
	  .standard = "none",
	  .special = "none",
	  .help = "stop after this long" },
	{ .name = "until-idle",
	  .kind = SC_OPT_DURATION,
	  .arg = "DUR",
	  .into = offsetof(struct opts, capture.quiet_ms),
	  .standard = "none",
	  .special = "none",
	  .help = "stop when no message arrives for this long" },
	{ .name = "exit-on",
	  .kind = SC_OPT_LIST,
	  .arg = "JQ",
	  .into = offsetof(struct opts, capture.exit_on),
	  .help = "exit with status 76 after a message that matches JQ" },
	{ .name = "exit-on-close",
	  .kind = SC_OPT_LIST,
	  .arg = "CODE",
	  .into = offsetof(struct opts, close_codes),
	  .help = "exit on these close codes, such as 4004,4010-4014; the status is 76, or 0 for "
		  "code 1000" },
	{ .name = "exit-status",
	  .kind = SC_OPT_NUMBER,
	  .arg = "N",
	  .into = offsetof(struct opts, exit_status),
	  .max = 125,
	  .seen = offsetof(struct opts, has_exit_status),
	  .help = "use this status for --exit-on and --exit-on-close" },
	SC_OPT_GROUP("Monitoring"),
	{ .name = "metrics-file",
	  .kind = SC_OPT_FILE,
	  .arg = "FILE",
	  .into = offsetof(struct opts, capture.metrics_file),
	  .help = "write Prometheus metrics to FILE, such as trades.prom" },
	{ .name = "metrics-interval",
	  .kind = SC_OPT_DURATION,
	  .arg = "DUR",
	  .into = offsetof(struct opts, capture.metrics_ms),
	  .seen = offsetof(struct opts, has_metrics_interval),
	  .standard = "5s",
	  .min = 10,
	  .max = 86400000,
	  .help = "time between two updates of --metrics-file" },
	SC_OPT_GROUP("Connection"),
	SC_NET_OPTIONS(struct opts, net),
	SC_OPT_SHORT_HELP(
		"send log source-cmd count options-file; standby resume idle map header for"),
	{ .name = NULL },
};

static bool has_placeholder(const char *text)
{
	return text && sc_template_has_cursor(sc_span_str(text));
}

static bool mentions_cursor(const struct sc_capture_options *c)
{
	for (size_t i = 0; i < c->connection.header_count; i++)
		if (has_placeholder(c->connection.headers[i]))
			return true;
	return has_placeholder(c->connection.url) || has_placeholder(c->heartbeat) ||
	       has_placeholder(c->data);
}

/* "${cursor}" is a variable of the shell. */
static bool has_placeholder_in_command(const struct sc_capture_options *c)
{
	return has_placeholder(c->source_command) && !strstr(c->source_command, "${cursor}");
}

static int check_data(const struct sc_capture_options *c, struct sc_err *err)
{
	struct sc_span url = sc_span_str(c->connection.url ? c->connection.url : "");

	if (sc_capture_is_ws_url(url))
		return sc_opt_clash(err, "cannot start", "--data requires an HTTP URL",
				    "for a WebSocket, use --send");
	if (c->data[0] == '@') /* as for curl */
		return sc_opt_clash(err, "cannot start", "--data does not read @FILE",
				    "use --data \"$(cat FILE)\", or --options-file for a secret");
	return 0;
}

static int check_source(const struct sc_capture_options *c, struct sc_err *err)
{
	const struct sc_client_options *net = &c->connection;
	const char *url = net->url ? net->url : "";
	const bool has_request = c->sse || c->data || net->header_count || net->header_file_count ||
				 net->token_file || net->user_file;
	const bool is_other_protocol = sc_span_starts_nocase(sc_span_str(url), "tcp://") ||
				       sc_span_starts_nocase(sc_span_str(url), "udp://") ||
				       sc_span_starts_nocase(sc_span_str(url), "mqtt://") ||
				       sc_span_starts_nocase(sc_span_str(url), "mqtts://");

	if (is_other_protocol && !c->url_command)
		return sc_opt_clash(
			err, "cannot start",
			"the URL does not begin with ws://, wss://, http:// or https://",
			"for TCP, MQTT and others, see --source-cmd in sc-capture(1)");
	if (!c->source_command || sc_capture_is_side_file(url))
		return 0;
	if (!sc_span_trim(sc_span_str(c->source_command)).len)
		return sc_opt_clash(err, "cannot start", "--source-cmd is empty",
				    "give a command that prints one message on each line");
	if (net->url || c->url_command)
		return sc_opt_clash(err, "cannot start", "--source-cmd takes the place of a URL",
				    "remove the URL, and put the whole command in quotes");
	if (has_request || sc_capture_sends(c) || c->codec != SC_CODEC_NONE)
		return sc_opt_clash(err, "cannot start",
				    "--source-cmd has no requests, logins, sending or decoding",
				    "remove those options, and let the command do that");
	return 0;
}

static int check_standby(const struct sc_capture_options *c, struct sc_err *err)
{
	if (c->resume.program || c->resume.start)
		return sc_opt_clash(
			err, "cannot start", "--standby excludes --resume and --resume-start",
			"remove --standby: a feed that resumes replays what was missed");
	if (c->stored_replies.count)
		return sc_opt_clash(err, "cannot start", "--standby excludes --reply-stored",
				    "remove --standby: the feed resends what was not acknowledged");
	if (c->source_command)
		return sc_opt_clash(err, "cannot start", "--standby excludes --source-cmd",
				    "remove --standby");
	if (c->standby_url && c->url_command)
		return sc_opt_clash(err, "cannot start", "--standby-url excludes --url-cmd",
				    "use --standby, which runs the command for each connection");
	return 0;
}

static void warn_of_unused(const struct opts *o, const struct sc_capture_options *c)
{
	if (!c->store.store)
		sc_unused_warn(options, o, SC_STORE_ONLY_OPTIONS, "--store");
	if (!c->store.path)
		sc_unused_warn(options, o, "commit-interval", "--log");
	if (!c->url_command && !c->send_command)
		sc_unused_warn(options, o, "cmd-timeout", "--url-cmd or --send-cmd");
}

static int check(const struct opts *o, const struct sc_capture_options *c, struct sc_err *err)
{
	const struct {
		const char *option, *requirement;
		bool unmet;
	} needs[] = {
		{ "--raw", "--map", c->rows.raw && !c->rows.program },
		{ "--heartbeat-every", "--heartbeat", o->has_interval && !c->heartbeat },
		{ "--heartbeat-every", "a duration above 0", c->heartbeat_ms <= 0 },
		{ "--heartbeat-from", "--heartbeat", c->heartbeat_from.count && !c->heartbeat },
		{ "--dictionary", "--decode zstd or --decode deflate",
		  c->dictionary && c->codec != SC_CODEC_ZSTD && c->codec != SC_CODEC_DEFLATE },
		{ "--metrics-interval", "--metrics-file",
		  o->has_metrics_interval && !c->metrics_file },
		{ "--resume-from", "--resume", c->resume.log && !c->resume.program },
		{ "--resume-ordered", "--resume", c->resume.ordered && !c->resume.program },
		{ "--resume-reset-on", "--resume", o->reset_codes.count && !c->resume.program },
		{ "--resume-reset-after", "--resume", c->resume.reset_after && !c->resume.program },
		{ "--on-gap", "--sequence", c->on_gap != SC_ON_GAP_WARN && !c->sequences.count },
		{ "--schema", "--log", c->log.schema && !c->store.path },
		{ "--evolve", "--log", c->log.evolve && !c->store.path },
		{ "--skip-bad", "--log", c->log.skip_bad && !c->store.path },
		{ "--reply-stored", "--log", c->stored_replies.count && !c->store.path },
		{ "--store", "--log", c->store.store && !c->store.path },
		{ "--idle-rows", "--idle or --until-idle",
		  c->idle_rows && !o->net.has_idle && c->quiet_ms < 0 },
		{ "sending", "a WebSocket, not --sse, --envelope or --data",
		  (c->sse || c->envelope || c->data) && sc_capture_sends(c) },
	};

	if (!c->connection.url && !c->url_command && !c->source_command)
		return sc_opt_clash(err, "cannot start", "URL is missing", "see 'sc-capture -h'");
	for (size_t i = 0; i < SC_COUNT(needs); i++)
		if (needs[i].unmet) {
			sc_err_set(err, SC_E_USAGE, "cannot start", "%s requires %s",
				   needs[i].option, needs[i].requirement);
			return sc_err_next(err, "see 'sc-capture --help'");
		}
	if (o->separator && c->envelope)
		return sc_opt_clash(err, "cannot start", "--split excludes --envelope",
				    "remove one of them, or split .data in --map");
	if (!c->resume.program && !c->resume.start && mentions_cursor(c))
		sc_say(SC_WARNING, "{cursor} is sent unchanged; add --resume to replace it");
	if (has_placeholder_in_command(c))
		sc_say(SC_WARNING, "{cursor} is not replaced in --source-cmd; use \"$SC_CURSOR\", "
				   "which --resume sets");
	warn_of_unused(o, c);
	if (check_source(c, err) < 0 || (c->standby && check_standby(c, err) < 0))
		return err->code;
	return c->data ? check_data(c, err) : 0;
}

static int parse_close_codes(const char *option, const char *text, bool *codes, struct sc_err *err)
{
	struct sc_span rest = sc_span_str(text);

	do {
		struct sc_span high = sc_span_trim(sc_span_split(&rest, ',')), low = high;
		uint64_t first, last;

		if (memchr(high.data, '-', high.len))
			low = sc_span_split(&high, '-');
		if (!sc_u64_parse(low, &first) || !sc_u64_parse(high, &last) || first < 1000 ||
		    first > last || last >= SC_CAPTURE_CLOSE_CODES) {
			sc_err_set(err, SC_E_USAGE, "cannot start", "invalid %s '%s'", option,
				   text);
			return sc_err_next(err,
					   "use codes from 1000 to 4999, as in 4004,4010-4014");
		}
		while (first <= last)
			codes[first++] = true;
	} while (rest.len);
	return 0;
}

/* Whether the capture has a rule with exactly this TEXT, and it ended the run. */
static bool has_ended_by(const struct opts *o, const struct sc_capture_result *r, const char *text)
{
	bool codes[SC_CAPTURE_CLOSE_CODES] = { false };

	if (r->exit_rule)
		return !strcmp(r->exit_rule, text);
	for (size_t i = 0; i < o->close_codes.count; i++)
		if (!strcmp(o->close_codes.items[i], text))
			(void)parse_close_codes("--exit-on-close", text, codes, NULL);
	return codes[r->exit_close_code];
}

/* The unit lists the rules of the shipped recipes, since a user's copy has nothing else to mark them. */
static bool is_lasting_error(const struct opts *o, const struct sc_capture_result *r)
{
	const char *path = getenv(LASTING_ERRORS);
	struct sc_textfile file;
	struct sc_err err;
	char **words = NULL;
	size_t count = 0;
	bool listed = false;

	if (!path || !path[0])
		return false;
	if (sc_textfile_read(&file, path, "list of lasting errors", LASTING_BYTES_MAX, &err) < 0 ||
	    sc_words_split(sc_bytes_span(&file.text), &words, &count, &err) < 0)
		sc_say_err(SC_WARNING, &err);
	for (size_t i = 0; i < count && !listed; i++)
		listed = has_ended_by(o, r, words[i]);
	sc_words_free(words);
	sc_textfile_done(&file);
	return listed;
}

static void describe_skipped(const struct sc_capture_result *r, const char *log,
			     struct sc_err *loss)
{
	uint64_t skipped = r->skipped + r->rejected;

	sc_err_set(loss, SC_E_PARTIAL, "cannot convert all messages", "%llu of %llu were skipped",
		   (unsigned long long)skipped, (unsigned long long)r->messages + r->rejected);
	sc_err_field_u64(loss, "skipped", skipped);
	if (r->rejected)
		sc_err_next(loss,
			    "%llu were malformed or too large: check the feed and --max-message",
			    (unsigned long long)r->rejected);
	else if (r->undecoded)
		sc_err_next(loss,
			    "%llu could not be decompressed: check --decode, --dictionary and "
			    "--max-message",
			    (unsigned long long)r->undecoded);
	else if (log)
		sc_err_next(loss,
			    "correct --map, and run it with %s/" SC_REFUSED_FILE
			    " in place of the URL",
			    SC_WORD(log));
	else
		sc_err_next(loss,
			    "filter them out with select() in --map, or keep them with --raw");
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

static void describe_gaps(const struct sc_capture_result *r, const char *log, struct sc_err *loss)
{
	char gaps[64] = "", resets[64] = "";

	if (r->gaps)
		snprintf(gaps, sizeof(gaps), "it had %llu gap%s", (unsigned long long)r->gaps,
			 r->gaps == 1 ? "" : "s");
	if (r->resets)
		snprintf(resets, sizeof(resets), "the cursor was reset %llu time%s",
			 (unsigned long long)r->resets, r->resets == 1 ? "" : "s");
	sc_err_set(loss, SC_E_PARTIAL, "cannot capture the whole feed", "%s%s%s", gaps,
		   r->gaps && r->resets ? ", and " : "", resets);
	sc_err_field_u64(loss, "feed_gaps", r->gaps);
	sc_err_field_u64(loss, "resets", r->resets);
	if (log)
		sc_err_next(loss, "for the times, run: sc-log info %s", SC_WORD(log));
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

static int report_losses(const struct sc_capture_result *r, const char *log, int rc,
			 struct sc_err *err)
{
	struct sc_err loss;

	/* An output error, such as a full disk, is itself the report. */
	if ((r->unwritten || r->unprocessed) && log) {
		sc_err_set(
			&loss, SC_E_PARTIAL, "cannot store all received messages",
			"%llu rows may not be in the log and %llu more messages were not processed",
			(unsigned long long)r->unwritten, (unsigned long long)r->unprocessed);
		sc_err_field_u64(&loss, "unwritten", r->unwritten);
		sc_err_field_u64(&loss, "unprocessed", r->unprocessed);
		rc = add_loss(&loss, rc, err);
	} else if ((r->unwritten || r->unprocessed) && rc == SC_E_IO) {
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
		describe_skipped(r, log, &loss);
		rc = add_loss(&loss, rc, err);
	}
	if (r->refused) {
		sc_err_set(&loss, SC_E_PARTIAL, "cannot store all rows",
			   "the log refused %llu of %llu", (unsigned long long)r->refused,
			   (unsigned long long)r->lines);
		sc_err_field_u64(&loss, "refused", r->refused);
		sc_err_next(&loss, "they are in '%s/" SC_REFUSED_FILE "', with the reasons", log);
		rc = add_loss(&loss, rc, err);
	}
	if (r->unchecked) {
		sc_err_set(&loss, SC_E_PARTIAL, "cannot check the sequence",
			   "--sequence failed on %llu messages and found no number",
			   (unsigned long long)r->unchecked);
		sc_err_next(&loss, "correct its program");
		rc = add_loss(&loss, rc, err);
	}
	if (r->gaps || r->resets) {
		describe_gaps(r, log, &loss);
		rc = add_loss(&loss, rc, err);
	}
	return rc;
}

static int recover(const struct sc_capture_options *c, const char *path, struct sc_err *err)
{
	struct sc_capture_result r = { 0 };
	int rc = sc_capture_recover(c, path, &r, err);

	if (rc == 0)
		sc_say(SC_NOTICE, "recovered %llu rows from %llu records",
		       (unsigned long long)(r.lines - r.refused - r.replayed),
		       (unsigned long long)r.messages);
	return report_losses(&r, c->store.path, rc, err);
}

/* The command of feeds/file.options would fail, and be tried again for ever. */
static bool lacks_file(const struct sc_capture_options *c)
{
	const char *file = getenv("FILE");

	return c->source_command && strstr(c->source_command, "follow-file \"${FILE:?") &&
	       !(file && *file);
}

/* With --log nothing is printed, so a terminal gets a progress line and a total. */
static int capture(const struct sc_capture_options *c, const struct sc_common *common,
		   struct sc_capture_result *r, struct sc_err *err)
{
	uint64_t stored;
	int rc;

	if (lacks_file(c)) {
		sc_err_set(err, SC_E_CONFIG, "cannot follow a log file",
			   "the variable FILE is not set");
		return sc_err_next(
			err, "put its name before the command, as in FILE=app.log sc-capture ...");
	}
	if (c->store.path && !isatty(c->events.fd))
		sc_meter_begin("starting", common);
	rc = sc_capture_run(c, r, err);
	if (!sc_meter_runs())
		return rc;
	sc_meter_end();
	stored = r->lines - r->refused - r->unwritten;
	if (rc == 0 || stored)
		sc_say(SC_NOTICE, "recorded %llu row%s in '%s'", (unsigned long long)stored,
		       stored == 1 ? "" : "s", c->store.path);
	return rc;
}

static int record(const struct opts *o, struct sc_span separator, char *const *operands,
		  struct sc_err *err)
{
	struct sc_capture_options c = o->capture;
	struct sc_capture_result result = { 0 };
	int rc;

	c.rows.binary = (enum sc_binary)o->binary;
	c.codec = (enum sc_codec)o->codec;
	c.separator = separator;
	c.count = (uint64_t)o->count;
	c.exit_is_normal = o->has_exit_status && !o->exit_status;
	c.standby |= c.standby_url || c.standby_key;
	c.fd = STDOUT_FILENO;
	c.events.say = sc_say_fields;
	sc_net_opts_fill(&o->net, &c.connection);
	c.connection.url = operands[0] ? operands[0] : o->url;
	c.store = o->replication;
	c.store.leader_level = SC_NOTICE;
	c.store.say = sc_say_fields;
	c.log.create = true;
	c.log.message_max = MIN(MAX(c.connection.message_max, SC_MESSAGE_STANDARD), SC_MESSAGE_MAX);
	rc = check(o, &c, err);
	for (size_t i = 0; rc == 0 && i < o->close_codes.count; i++)
		rc = parse_close_codes("--exit-on-close", o->close_codes.items[i], c.exit_on_close,
				       err);
	for (size_t i = 0; rc == 0 && i < o->reset_codes.count; i++)
		rc = parse_close_codes("--resume-reset-on", o->reset_codes.items[i],
				       c.reset_on_close, err);
	if (rc < 0)
		return rc;
	if (operands[0] && sc_capture_is_side_file(operands[0]))
		return recover(&c, operands[0], err);
	rc = capture(&c, &o->common, &result, err);
	sc_say(SC_INFO, "%llu messages, %llu lines, %llu skipped",
	       (unsigned long long)result.messages, (unsigned long long)result.lines,
	       (unsigned long long)result.skipped);
	if (result.replayed)
		sc_say(SC_INFO, "%llu replayed rows were dropped",
		       (unsigned long long)result.replayed);
	if (result.exit_matched && o->has_exit_status && (rc == 0 || rc == SC_E_PROTOCOL)) {
		if (rc < 0)
			sc_say_err(o->exit_status ? SC_ERROR : SC_INFO, err);
		rc = (int)o->exit_status;
	} else if (result.exit_matched && rc == SC_E_PROTOCOL && is_lasting_error(o, &result)) {
		sc_say_err(SC_ERROR, err);
		rc = sc_code_status(SC_E_CONFIG);
	} else if (result.exit_matched && rc == SC_E_PROTOCOL && getenv(LASTING_ERRORS)) {
		sc_say(SC_WARNING, "the service will restart this capture; if that cannot help, as "
				   "after a failed login, add --exit-status 78");
	}
	return report_losses(&result, c.store.path,
			     rc == 0 && result.signo ? 128 + result.signo : rc, err);
}

static int run(const void *given, char *const *operands, struct sc_err *err)
{
	const struct opts *o = given;
	struct sc_bytes separator = { .max = SIZE_MAX / 4 };
	int rc = o->separator ? sc_split_parse(o->separator, &separator, err) : 0;

	sc_pipe_form_declare(SC_PIPE_FORM_MESSAGES);
	if (rc == 0)
		rc = record(o, sc_bytes_span(&separator), operands, err);
	sc_bytes_done(&separator);
	return rc;
}

static const struct sc_example examples[] = {
	{ "Print the first ten messages", "sc-capture wss://ws.example/feed --count 10" },
	{ "Record a feed into a log",
	  "sc-capture wss://ws.example/feed --send '{\"op\":\"subscribe\"}' --log data/trades" },
	{ "Append the messages on which an earlier --map failed",
	  "sc-capture --map .data --log data/trades data/trades/refused.jsonl" },
	{ "Resume after a disconnect or a restart",
	  "sc-capture 'wss://ws.example/feed?from={cursor}' --resume .seq --log data/feed" },
	{ NULL, NULL },
};

static const int statuses[] = { 1, 65, 66, 69, 70, 73, 74, 75, 76, 77, 78, 79, 80, 0 };

SC_PROGRAM("sc-capture", "record or print a WebSocket, server-sent events or JSON Lines feed",
	   "Connects to URL (ws://, wss://, http://, https://, ws+unix:) and prints each message "
	   "as one line: JSON byte for byte, anything else in a reversible wrapper. Reconnects "
	   "with backoff, and can log in, send heartbeats and resume from a cursor. URL may be "
	   "omitted with --url, --url-cmd or --source-cmd.",
	   "URL", 0, 1, struct opts, options, run, examples, statuses)
