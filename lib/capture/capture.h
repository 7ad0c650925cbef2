/*
 * capture/capture.h: one feed, held on to, as lines.
 *
 * Owns      everything it opens, until sc_capture_run returns.
 * Units     ms.
 * Errors    those of the connection (UNAVAILABLE, NOAUTH, PROTOCOL, TIMEOUT), SC_E_IO, SC_E_CONFIG.
 * Safety    runs a loop of its own in the caller's thread; blocks INT and TERM for the process.
 * Source    man/sc-capture.1.
 */
#ifndef SC_CAPTURE_CAPTURE_H
#define SC_CAPTURE_CAPTURE_H

#include "capture/decoder.h"
#include "capture/mapper.h"
#include "capture/resume.h"
#include "capture/writer.h"
#include "cli/opt.h"
#include "net/ws/client.h"
#include "pipe/events.h"

#define SC_CAPTURE_CLOSE_CODES 5000

enum { SC_SEND_TEXT, SC_SEND_ESCAPED, SC_SEND_BASE64 };
enum { SC_ON_GAP_WARN, SC_ON_GAP_RECONNECT, SC_ON_GAP_EXIT };

/* Texts that are not needed are NULL. */
struct sc_capture_options {
	struct sc_client_options connection;
	struct sc_mapper_options rows;    /* without its hooks and cursor */
	struct sc_opt_list sends;         /* texts, sent on each connection in this order */
	struct sc_opt_list send_files;    /* then the messages in these; "-" is standard input */
	bool send_follow;                 /* and those that the files gain later */
	const char *url_command, *send_command; /* for sh, before each connection */
	int64_t command_ms;               /* their time limit; -1 = none */
	const char *source_command;       /* for sh, in place of a connection */
	bool standby;                     /* keep a second connection */
	const char *standby_url, *standby_key;
	int64_t send_delay_ms;
	int send_encoding;
	const char *heartbeat;
	int64_t heartbeat_ms;
	struct sc_opt_list heartbeat_from, replies, stored_replies, reconnect_on, exit_on, sequences; /* jq programs */
	int on_gap;
	bool exit_on_close[SC_CAPTURE_CLOSE_CODES], reset_on_close[SC_CAPTURE_CLOSE_CODES];
	bool exit_is_normal;              /* a match of exit_on or exit_on_close is no failure */
	struct sc_resume_options resume;
	enum sc_codec codec;
	const char *dictionary;
	struct sc_span separator;         /* of the messages in one frame; or empty */
	bool sse, envelope;
	const char *data;                 /* the body of a POST that opens the feed */
	bool idle_rows;                   /* only printed rows count as activity */
	uint64_t count;                   /* stop after so many messages; 0 = no bound */
	int64_t for_ms;                   /* stop after so long; -1 = no bound */
	int64_t quiet_ms;                 /* stop when no message came for so long; -1 = no bound */
	const char *metrics_file;
	int64_t metrics_ms;               /* between two updates of it */
	int fd;                           /* the lines, unless store.path names a log */
	struct sc_appender_options log;
	struct sc_replication_options store;
	struct sc_events_options events;
};

struct sc_capture_result {
	uint64_t messages, lines;
	uint64_t skipped;                 /* messages that could not be decoded or mapped */
	uint64_t undecoded;               /* the former */
	uint64_t replayed;                /* rows dropped as duplicates */
	uint64_t rejected;                /* too large or malformed; each ended a connection */
	uint64_t unprocessed;             /* messages received but not turned into lines */
	uint64_t unwritten;               /* lines */
	uint64_t refused;                 /* rows that the log did not accept */
	uint64_t gaps, resets;            /* found by --sequence; of the cursor */
	uint64_t unchecked;               /* failures of a --sequence that never found a number */
	bool reader_left;                 /* the output was closed by its reader; not an error */
	bool backlogged;                  /* the reader was behind at the end */
	bool exit_matched;                /* the return value comes from exit_on or exit_on_close */
	const char *exit_rule;            /* the program of the former, or NULL */
	unsigned exit_close_code;         /* the code of the latter, or 0 */
	int signo;                        /* ended by this signal; 0 = not */
};

static inline bool sc_capture_sends(const struct sc_capture_options *o)
{
	return o->sends.count || o->send_files.count || o->send_command || o->replies.count ||
	       o->stored_replies.count || o->heartbeat;
}

static inline bool sc_capture_is_ws_url(struct sc_span url)
{
	return sc_span_starts_nocase(url, "ws://") || sc_span_starts_nocase(url, "wss://");
}

/* ERR is not NULL. */
int sc_capture_run(const struct sc_capture_options *options, struct sc_capture_result *ret_result,
		   struct sc_err *err);
/* Whether the operand is a file for sc_capture_recover, and no URL. */
bool sc_capture_is_side_file(const char *operand);
/* Turns the records of a side file (log/report/side.h) into rows. RET_RESULT is zero; ERR is not NULL. */
int sc_capture_recover(const struct sc_capture_options *options, const char *path,
		       struct sc_capture_result *ret_result, struct sc_err *err);

#endif
