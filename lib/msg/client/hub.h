/*
 * msg/client/hub.h: complete runs of a node. A hub joins a broker connection to standard input,
 * standard output or a command.
 *
 * Owns      nothing after a run returns; options are borrowed until then.
 * Units     ms, bytes.
 * Errors    those of msg/client/node_link.h, and SC_E_IO, SC_E_TIMEOUT, SC_E_NOBODY. A run returns
 *           its first error and fills *RESULT in every case. ERR must not be NULL.
 * Safety    runs its own loop in the caller's thread; blocks INT, TERM and HUP for the process.
 * Source    man/sc-node.1.
 */
#ifndef SC_MSG_CLIENT_HUB_H
#define SC_MSG_CLIENT_HUB_H

#include "cli/say.h"
#include "msg/client/node_link.h"
#include "msg/wire/line.h"

#define SC_HUB_JSON_FACTOR 6 /* of JSON to msgpack: "\u0000" is a byte */

/* A message is acknowledged once it is passed on, after its command, by an input line, or never. */
enum sc_hub_ack { SC_HUB_ACK_AUTO, SC_HUB_ACK_EXEC, SC_HUB_ACK_MANUAL, SC_HUB_ACK_NONE };

struct sc_hub_topic {
	const char *channel, *subject;
};

struct sc_hub_options {
	struct sc_node_link_options link; /* a NULL endpoint is generated for this run */
	uint64_t message_max;             /* of messages that are sent */
	int64_t timeout_ms;               /* of the whole run; -1 = none */
	enum sc_msg_form format;
	bool keep;   /* do not cancel temporary subscriptions at the end */
	bool strict; /* stop at the first input line that cannot be sent */

	/* For sc_hub_listen and sc_hub_reply. */
	const struct sc_hub_topic *topics; /* patterns to subscribe to */
	size_t topic_count;
	enum sc_hub_ack ack;
	int64_t count;   /* stop after this many messages; 0 = never */
	int64_t idle_ms; /* stop after this long without one; -1 = never */

	void (*say)(enum sc_level level, const char *fields, const char *format, ...)
		__attribute__((format(printf, 3, 4)));
	void (*say_err)(enum sc_level level, const struct sc_err *err); /* the run continues */
	/* Called once, when every subscription is confirmed; a failure ends the run. May be NULL. */
	int (*ready)(void *arg, const char *endpoint, struct sc_err *err);
	void *arg;
};

struct sc_hub_result {
	char endpoint[SC_MSG_NAME_MAX + 1];
	int signo;    /* the signal that ended the run, or 0 */
	bool partial; /* a failure was reported through a hook */
	uint64_t sent, acked, unrouted;
	uint64_t unpublished, first_line; /* read and not acknowledged, from this line on (0 = none) */
	int64_t finished;                 /* messages that were received and processed */
	uint64_t lost;                    /* received and not processed */
	uint64_t discarded;               /* their command failed, without --on-fail */
};

/* SC_E_DATA if MSG exceeds message_max. */
int sc_hub_check_size(const struct sc_hub_options *options, const struct sc_msg *msg, struct sc_err *err);

/* Sends MSG, or each input line if it is NULL, and waits for the acknowledgements. */
int sc_hub_publish(const struct sc_hub_options *options, const struct sc_msg *msg,
		   struct sc_hub_result *result, struct sc_err *err);
/* The same for a broker command. The response to `stats` is written to standard output. */
int sc_hub_control(const struct sc_hub_options *options, const struct sc_msg *msg,
		   struct sc_hub_result *result, struct sc_err *err);

struct sc_hub_listener {
	const char *exec;            /* the shell command of SC_HUB_ACK_EXEC */
	struct sc_hub_topic on_fail; /* gets the data if that fails; NULL channel: nothing does */
	bool publishes, exit_on_eof; /* publish input lines too; stop after the last one */
};
/* Writes each message to standard output, or runs a command for it. */
int sc_hub_listen(const struct sc_hub_options *options, const struct sc_hub_listener *listener,
		  struct sc_hub_result *result, struct sc_err *err);

/* Replies to each request with the output of ARGV, which is JSON unless RAW. The acknowledgement
 * mode is AUTO or EXEC. */
int sc_hub_reply(const struct sc_hub_options *options, char *const *argv, bool raw,
		 struct sc_hub_result *result, struct sc_err *err);

struct sc_hub_request {
	struct sc_msg msg; /* its uid is generated */
	int64_t replies;   /* to wait for, exceptions included */
	int (*exception)(struct sc_span line, struct sc_err *err);
};
/* Sends a request and writes the replies to standard output. Requires a timeout_ms. */
int sc_hub_request(const struct sc_hub_options *options, const struct sc_hub_request *request,
		   struct sc_hub_result *result, struct sc_err *err);

#endif
