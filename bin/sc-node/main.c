/* sc-node: the command line of the wsmsg broker: publish, subscribe, ask, answer, control. */
#include "sc-node.h"

static const char *const orders[] = { "document", "reference", "auto", NULL };
static const char *const forms[] = { "object", "array", "data", NULL };
static const char *const acks[] = { "auto", "exec", "manual", "none", NULL };
static const char *const reply_acks[] = { "auto", "exec", NULL };

#define OPT(MEMBER) .into = offsetof(struct node_opts, MEMBER)

#define CONNECTION_OPTIONS \
	SC_OPT_GROUP("Connection"), \
		{ .name = "url", \
		  .kind = SC_OPT_TEXT, \
		  .arg = "URL", \
		  OPT(url), \
		  .help = "root URL of the broker (default $SC_BROKER_URL, or " \
			  "ws://127.0.0.1:1234)" }, \
		{ .name = "endpoint", \
		  .kind = SC_OPT_TEXT, \
		  .arg = "NAME", \
		  OPT(hub.link.endpoint), \
		  .help = "use this endpoint (a named queue) instead of a temporary one" }, \
		{ .name = "token-file", \
		  .letter = 'T', \
		  .kind = SC_OPT_FILE, \
		  .arg = "FILE", \
		  OPT(token_file), \
		  .help = "send the bearer token in FILE, reread for each connection; overrides " \
			  "SC_TOKEN" }, \
		SC_NET_WAY_OPTIONS(struct node_opts, way), \
		{ .name = "order", \
		  .kind = SC_OPT_CHOICE, \
		  .arg = "ORDER", \
		  OPT(hub.link.order), \
		  .standard = "document", \
		  .choices = orders, \
		  .help = "order of message elements; the Python wsmsg server needs reference" }, \
		{ .name = "retry", \
		  .kind = SC_OPT_FLAG, \
		  OPT(hub.link.retry), \
		  .help = "reconnect, and resend unacknowledged messages" }, \
	{ \
		.name = "max-message", .kind = SC_OPT_SIZE, .arg = "SIZE", OPT(hub.message_max), \
		.standard = "1MiB", .min = 64, .max = 256 << 20, \
		.help = "maximum size of a sent message; match the broker's limit" \
	}
#define TIMEOUT_OPTION(STANDARD, HELP) \
	{ \
		.name = "timeout", .kind = SC_OPT_DURATION, .arg = "DUR", OPT(hub.timeout_ms), \
		.standard = STANDARD, .special = "none", .help = HELP \
	}
#define WINDOW_OPTION \
	{ \
		.name = "window", .kind = SC_OPT_NUMBER, .arg = "N", OPT(window), \
		.standard = "64", .min = 1, .max = 100000, \
		.help = "maximum number of unacknowledged messages" \
	}
#define STRICT_OPTION \
	{ \
		.name = "strict", .kind = SC_OPT_FLAG, OPT(hub.strict), \
		.help = "stop at the first invalid line instead of skipping it" \
	}
#define KEEP_OPTION \
	{ \
		.name = "keep", .kind = SC_OPT_FLAG, OPT(hub.keep), \
		.help = "keep the temporary endpoint's subscriptions at exit" \
	}
#define READY_OPTION \
	{ \
		.name = "ready-fd", .kind = SC_OPT_FD, .arg = "FD", OPT(ready_fd), \
		.help = "once subscribed, write a JSON line to this descriptor and close it" \
	}
#define COUNT_OPTION(WHAT) \
	{ \
		.name = "count", .letter = 'n', .kind = SC_OPT_NUMBER, .arg = "N", OPT(hub.count), \
		.min = 1, .max = 0, .help = "stop after N " WHAT \
	}
#define IDLE_OPTION \
	{ \
		.name = "idle", .letter = 'i', .kind = SC_OPT_DURATION, .arg = "DUR", \
		OPT(hub.idle_ms), .standard = "none", .special = "none", \
		.help = "stop after this long without a message" \
	}
#define REFERENCE_OPTION \
	{ \
		.name = "reference", .kind = SC_OPT_TEXT, .arg = "UID", OPT(reference), \
		.help = "refer to the message with this uid (a ULID or hex:DIGITS)" \
	}
#define ALSO_OPTION \
	{ \
		.name = "also", .kind = SC_OPT_LIST, .arg = "'CHANNELPAT [SUBJECTPAT]'", \
		OPT(also), .help = "add another subscription" \
	}
#define FORMAT_OPTION \
	{ \
		.name = "format", .kind = SC_OPT_CHOICE, .arg = "FORM", OPT(hub.format), \
		.standard = "object", .choices = forms, \
		.help = "print each message as a whole object, as the array " \
			"[channel,subject,data], or as only its data" \
	}
#define MESSAGE_OPTIONS \
	SC_OPT_GROUP("Messages"), ALSO_OPTION, FORMAT_OPTION, \
		{ .name = "ack", \
		  .kind = SC_OPT_CHOICE, \
		  .arg = "MODE", \
		  OPT(hub.ack), \
		  .standard = "auto", \
		  .choices = acks, \
		  .seen = offsetof(struct node_opts, ack_given), \
		  .help = "acknowledge after printing, after --exec exits, on an input line " \
			  "{\"ack\":UID}, or never" }, \
		{ .name = "exec", \
		  .letter = 'e', \
		  .kind = SC_OPT_TEXT, \
		  .arg = "CMD", \
		  OPT(listener.exec), \
		  .help = "pipe each message to a new run of the shell command CMD" }, \
	{ \
		.name = "on-fail", .kind = SC_OPT_TEXT, .arg = "'CHANNEL SUBJECT'", OPT(on_fail), \
		.help = "if --exec fails, publish the data here, with the message's uid as the " \
			"reference" \
	}

static const struct sc_opt pub_options[] = {
	SC_OPT_GROUP("Messages"),
	REFERENCE_OPTION,
	{ .name = "uid",
	  .kind = SC_OPT_TEXT,
	  .arg = "UID",
	  OPT(uid),
	  .help = "use this ULID as the uid instead of generating one" },
	WINDOW_OPTION,
	STRICT_OPTION,
	TIMEOUT_OPTION("none", "fail if publishing takes longer than this"),
	CONNECTION_OPTIONS,
	SC_OPT_SHORT_HELP("url token-file retry strict timeout"),
	{ .name = NULL },
};

static const struct sc_opt sub_options[] = {
	MESSAGE_OPTIONS,
	STRICT_OPTION,
	SC_OPT_GROUP("When to stop"),
	COUNT_OPTION("messages"),
	IDLE_OPTION,
	TIMEOUT_OPTION("none", "stop after this long; fail if --count was not reached"),
	KEEP_OPTION,
	READY_OPTION,
	CONNECTION_OPTIONS,
	SC_OPT_SHORT_HELP("url endpoint format exec count retry; ack on-fail"),
	{ .name = NULL },
};

static const struct sc_opt node_options[] = {
	MESSAGE_OPTIONS,
	WINDOW_OPTION,
	STRICT_OPTION,
	SC_OPT_GROUP("When to stop"),
	{ .name = "exit-on-eof",
	  .kind = SC_OPT_FLAG,
	  OPT(listener.exit_on_eof),
	  .help = "stop once all input is published and acknowledged" },
	COUNT_OPTION("messages"),
	IDLE_OPTION,
	TIMEOUT_OPTION("none",
		       "stop after this long; fail if --count or --exit-on-eof was not reached"),
	KEEP_OPTION,
	READY_OPTION,
	CONNECTION_OPTIONS,
	SC_OPT_SHORT_HELP("url endpoint format exit-on-eof count retry"),
	{ .name = NULL },
};

static const struct sc_opt request_options[] = {
	SC_OPT_GROUP("Request"),
	REFERENCE_OPTION,
	{ .name = "replies",
	  .kind = SC_OPT_NUMBER,
	  .arg = "N",
	  OPT(replies),
	  .standard = "1",
	  .min = 1,
	  .max = 0,
	  .help = "wait for N replies" },
	{ .name = "full",
	  .kind = SC_OPT_FLAG,
	  OPT(full),
	  .help = "print the whole reply instead of only its data" },
	TIMEOUT_OPTION("10s", "time limit for the replies, at most one day"),
	KEEP_OPTION,
	CONNECTION_OPTIONS,
	SC_OPT_SHORT_HELP("url token-file timeout replies full"),
	{ .name = NULL },
};

static const struct sc_opt reply_options[] = {
	SC_OPT_GROUP("Requests"),
	{ .name = "raw",
	  .letter = 'r',
	  .kind = SC_OPT_FLAG,
	  OPT(raw),
	  .help = "send the command's output as a string instead of parsing it as JSON" },
	{ .name = "ack",
	  .kind = SC_OPT_CHOICE,
	  .arg = "MODE",
	  OPT(hub.ack),
	  .standard = "exec",
	  .choices = reply_acks,
	  .help = "acknowledge a request when the command starts, or when it exits" },
	SC_OPT_GROUP("When to stop"),
	COUNT_OPTION("requests"),
	IDLE_OPTION,
	TIMEOUT_OPTION("none", "stop after this long; fail if --count was not reached"),
	KEEP_OPTION,
	READY_OPTION,
	CONNECTION_OPTIONS,
	SC_OPT_SHORT_HELP("url endpoint raw count retry"),
	{ .name = NULL },
};

static const struct sc_opt ctl_options[] = {
	SC_OPT_GROUP("Command"), TIMEOUT_OPTION("10s", "time limit for the broker's response"),
	CONNECTION_OPTIONS,      SC_OPT_SHORT_HELP("url token-file timeout"),
	{ .name = NULL },
};

static const struct sc_verb verbs[] = {
	{ "pub", "[CHANNEL SUBJECT JSON|-]", 0, 3,
	  "publish one message, or one per line of standard input", pub_options,
	  sizeof(struct node_opts), run_pub },
	{ "sub", "CHANNELPAT [SUBJECTPAT]", 1, 2,
	  "print matching messages, or run a command for each", sub_options,
	  sizeof(struct node_opts), run_sub },
	{ "node", "[CHANNELPAT [SUBJECTPAT]]", 0, 2,
	  "publish input lines and print received messages", node_options, sizeof(struct node_opts),
	  run_node },
	{ "request", "CHANNEL SUBJECT JSON|-", 2, 3, "publish a request and print the reply",
	  request_options, sizeof(struct node_opts), run_request },
	{ "reply", "CHANNEL SUBJECTPAT -- CMD [ARG]...", 3, -1,
	  "reply to requests with the output of a command", reply_options, sizeof(struct node_opts),
	  run_reply },
	{ "ctl", "COMMAND [ARG]...", 1, 4,
	  "pause, resume, stop or configure the broker, or print its stats", ctl_options,
	  sizeof(struct node_opts), run_ctl },
};

static const struct sc_example examples[] = {
	{ "Print the messages of a channel", "sc-node sub orders" },
	{ "Publish one message", "sc-node pub orders submitted '{\"id\":42}'" },
	{ "Publish standard input as one JSON value",
	  "sc-node pub orders submitted - <order.json" },
	{ "Share a channel's messages among workers",
	  "sc-node sub orders submitted --endpoint workers --exec ./work.sh" },
	{ "Publish the lines of a file",
	  "jq -c '[\"orders\",\"submitted\",.]' orders.ndjson | sc-node pub" },
	{ "Print a channel while publishing typed [CHANNEL,SUBJECT,DATA] lines",
	  "sc-node node chat" },
	{ "Publish a file, and print results until none arrives for 5 seconds",
	  "sc-node node results --idle 5s <jobs.ndjson" },
	{ "Reply with plain text", "sc-node reply rpc time.request --raw -- date" },
	{ "Reply to requests with a script",
	  "sc-node reply rpc 'order.*.request' --endpoint api -- ./serve.sh" },
	{ "Send a request without data", "sc-node request rpc time.request null" },
	{ "Send a request and wait up to two seconds",
	  "sc-node request rpc order.get.request 42 --timeout 2s" },
	{ "Count the queued messages", "sc-node ctl stats | jq .queued" },
	{ "Queue a channel for workers that will connect later",
	  "sc-node ctl subscribe workers orders" },
	{ NULL, NULL },
};

static const int statuses[] = { 1, 65, 66, 69, 70, 74, 76, 77, 78, 80, 81, 0 };

static const struct sc_program program = {
	.name = "sc-node",
	.purpose = "a wsmsg client: publish, subscribe, request, reply and administer",
	.description = "A client for sc-broker or any other wsmsg broker. It reads and prints "
		       "messages as JSON lines, and converts them to and from MessagePack without "
		       "loss. The ctl commands are: pause, resume, stop, stats, channel "
		       "create|size|priority NAME [N], endpoint create|size NAME [N], subscribe "
		       "ENDPOINT CHANNELPAT [SUBJECTPAT], unsubscribe ENDPOINT CHANNELPAT.",
	.verbs = verbs,
	.verb_count = sizeof(verbs) / sizeof(verbs[0]),
	.examples = examples,
	.statuses = statuses,
};

int main(int argc, char **argv)
{
	return sc_program_main(&program, argc, argv);
}
