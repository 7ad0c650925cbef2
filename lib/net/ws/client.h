/*
 * net/ws/client.h: one WebSocket connection that comes back: connects, keeps alive, reconnects.
 *
 * Owns      the client until sc_client_free; texts and lists in the options are copied; what a hook
 *           gets is borrowed until it returns.
 * Units     ms, bytes. A time of 0 or less switches that limit off.
 * Errors    SC_E_USAGE, SC_E_CONFIG from sc_client_new; later ones come through the hooks.
 * Safety    the loop's thread. Every function may be called from every hook, sc_client_free too.
 * Source    RFC 6455, RFC 7692 (receiving), RFC 8305, RFC 9110, RFC 1928.
 *
 * Order of hooks: connecting, then opened or ended; after opened messages, pongs, then ended; after
 * ended connecting again, or finished, once, as the last. Nothing is told from within
 * sc_client_new.
 *
 * Backpressure. After sc_client_pause no message is told; the client goes on reading, so that pings
 * are answered, until it holds ahead_max bytes of messages (and what one read brought); then it
 * stops reading. While it reads no more, the limits on silence and pongs rest. What is held when
 * the connection ends is still told, before `ended`.
 *
 * Failover. With several `servers`, a failure leads to the next one at once, and the retry policy
 * counts and delays rounds instead of attempts (net/http/client/rotation.h). A failure that would end
 * the client does so only when every server has refused.
 */
#ifndef SC_NET_WS_CLIENT_H
#define SC_NET_WS_CLIENT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "net/loop/loop.h"
#include "net/ws/outcome.h"

struct sc_client;

/* Which ends of a connection are followed by another try. */
struct sc_client_retry {
	int64_t tries;      /* how many failures in a row may be followed by a try; 0 none, -1 any number */
	int64_t for_ms;     /* give up when this long without a connection; -1 never */
	int64_t start_ms;   /* the first wait is random below this; each failure doubles it */
	int64_t ceiling_ms; /* until this */
	int64_t stable_ms;  /* a connection that lasted this long starts again small (or see sc_client_proved) */
	bool refused;       /* try again after 401, 403, 404 and such too */
	int64_t refused_ms; /* or after 403 and 404 only, for this long in a row, if the server was down before */
	bool at_once;       /* no wait after a connection that lasted stable_ms */
};

struct sc_client_options {
	const char *url;
	const char *const *servers;      /* URLs; if there are several, `url` supplies only the target */
	size_t server_count;
	const char *const *headers;      /* "Name: value" */
	size_t header_count;
	const char *const *header_files; /* files of such lines, read again for each connection */
	size_t header_file_count;
	const char *origin, *subprotocol, *user_agent; /* NULL: none, none, "sc/VERSION" */
	const char *product;             /* offers blocks: static text after the default User-Agent; or NULL */
	const char *token_file;          /* a bearer token, read again for each connection */
	const char *user_file;           /* "USER:PASSWORD", the same; before what the URL says */
	const char *ca, *cert, *key;     /* PEM; NULL: the system's authorities, no certificate */
	const char *server_name;         /* the name in the certificate, and the one asked for, instead of the URL's host */
	bool insecure;                   /* take any certificate (a warning tells) */
	const char *proxy;               /* NULL: as the environment says; "": none */
	bool compress;                   /* offer permessage-deflate */
	bool raw;                        /* no WebSocket, see sc_client_head */
	bool deferred;                   /* the first attempt waits for sc_client_reconnect */
	int64_t connect_ms;              /* look-up, connect, proxy, TLS, together */
	int64_t upgrade_ms;              /* request to answer */
	int64_t ping_ms, pong_ms;        /* send one this often; give up when nothing at all came this long after one */
	int64_t silence_ms;              /* restart when no message came for this long */
	int64_t close_ms;                /* wait for the peer's part of a close */
	uint64_t message_max;            /* larger: 1009 */
	uint64_t ahead_max;              /* see backpressure */
	uint64_t send_max;               /* bytes waiting to be sent */
	struct sc_client_retry retry;
};
#define SC_CLIENT_OPTIONS_STANDARD \
	(struct sc_client_options){ \
		.compress = true, .connect_ms = 10000, .upgrade_ms = 10000, .ping_ms = 20000, .pong_ms = 20000, \
		.close_ms = 1500, .message_max = 16 << 20, .ahead_max = 4 << 20, .send_max = 4 << 20, \
		.retry = { .tries = -1, .for_ms = -1, .start_ms = 1000, .ceiling_ms = 30000, .stable_ms = 5000 }, \
	}

struct sc_client_message {
	struct sc_span payload;
	bool binary;          /* else it is UTF-8 */
	int64_t received_us;  /* wall time of the read that brought its end */
};

/* What the headers of a successful response say about its body. */
enum sc_client_format {
	SC_CLIENT_NO_STREAM,
	SC_CLIENT_SSE,
	SC_CLIENT_JSONL,
	SC_CLIENT_UNDECLARED, /* only the body can show whether it is JSON Lines */
};

struct sc_client_opened {
	const char *where;       /* "host:port" or "unix:/path", with " through proxy host:port" */
	const char *place;       /* with the path, for messages: "host:port/trades"; no query, which may be secret */
	const char *address;     /* what was connected to in the end: "127.0.0.1:8765" */
	const char *subprotocol; /* "" when none was chosen */
	bool compressed;
	struct sc_span headers;  /* the answer's header lines, as they came */
	enum sc_client_format format;
	struct sc_span media_type; /* of an event stream, without parameters */
	int64_t took_ms;         /* from the start of this try */
	int64_t down_ms;         /* since the last connection was lost, -1 for the first one */
	uint64_t number;         /* of this connection, from 1 */
	bool new_server;         /* of several: no earlier connection was to this one */
};

struct sc_client_ended {
	bool was_open;
	enum sc_outcome outcome;
	bool complete;               /* the response of an event stream was not cut off */
	const struct sc_err *err;    /* why: one line, with the place; code 0 when we closed and the peer agreed */
	int status;                  /* HTTP status of a refusal, or 0 */
	struct sc_span headers;      /* the refusal's header lines, as they came */
	enum sc_client_format format;
	bool own_accept;             /* the Accept header was the user's */
	uint16_t close_code;         /* the peer's: 1005 no code, 1006 no close frame; 0 when it was not open */
	struct sc_span close_reason; /* the peer's */
	bool clean;                  /* both sent a close frame */
	const char *where, *address; /* address "" when none was reached */
	int64_t lasted_ms;           /* open, or trying */
	uint64_t messages, bytes;    /* received on this connection */
	int64_t failures;            /* in a row, with this one */
	int64_t wait_ms;             /* what the policy does next: try after this; -1 ends */
	const char *next_where;      /* the server that is tried next in this round, or NULL */
};

enum sc_client_next {
	SC_CLIENT_STANDARD, /* what wait_ms says */
	SC_CLIENT_AT_ONCE,  /* connect now; does not count as a failure */
	SC_CLIENT_AGAIN,    /* try again with the usual waits and limits, also where the policy would end */
	SC_CLIENT_REST,     /* no connection until sc_client_reconnect; that one is as the first */
	SC_CLIENT_END,
};

/* Each may be NULL. */
struct sc_client_hooks {
	/* Before each attempt, which then waits for sc_client_begin or sc_client_abort. With this
	 * hook, the options need no URL. */
	void (*prepare)(void *arg);
	/* For each of the user's header lines. Returns 1 if the line is for the feed's cursor, and
	 * has been replaced; an empty one is omitted. */
	int (*header)(void *arg, struct sc_span *line, struct sc_err *err);
	void (*connecting)(void *arg, const char *where);
	void (*opened)(void *arg, const struct sc_client_opened *opened);
	void (*message)(void *arg, const struct sc_client_message *message);
	void (*batch)(void *arg);     /* after the messages of one read: flush what they wrote */
	void (*pong)(void *arg, int64_t round_trip_us);
	void (*busy)(void *arg);      /* SC_FRAME_BUSY followed that pong */
	void (*drained)(void *arg);   /* after sc_client_send said SC_E_BUSY: half of it is free again */
	enum sc_client_next (*ended)(void *arg, const struct sc_client_ended *ended);
	void (*finished)(void *arg, const struct sc_err *err); /* code 0 after sc_client_close */
	void (*warning)(void *arg, const char *text);
};

/* Starts to connect in the loop's next turn. */
int sc_client_new(struct sc_loop *loop, const struct sc_client_options *options, const struct sc_client_hooks *hooks,
		  void *arg, struct sc_client **ret_client, struct sc_err *err);
/* At once, without a close frame; no hook is told any more. */
void sc_client_free(struct sc_client *client);

/* Where one attempt goes. */
struct sc_client_target {
	const char *url;
	/* Request an event stream instead of an upgrade. Messages are then pieces of the response
	 * body; there are no pings, and the caller must not send. */
	bool events;
	bool or_events;               /* request an upgrade, but read an event stream if one arrives */
	bool jsonl;                   /* a response of JSON Lines is an event stream too */
	bool undeclared;              /* and so is one that might be JSON Lines */
	const char *accept;           /* with `events`, the default of that header */
	const char *content_type;     /* the same; if it is not NULL, `body` is sent with POST */
	struct sc_span body;          /* must stay valid until `opened` or `ended` */
	struct sc_span last_event_id; /* or empty; must stay valid until `opened` or `ended` */
	bool id_is_cursor;            /* omit that if a header has the cursor */
	bool anonymous; /* another origin: no custom headers, credentials, certificate or server name */
	bool secret;    /* errors do not quote the response, which may repeat the URL */
};
/* Continues the attempt after `prepare`. A failure goes to `ended`. */
void sc_client_begin(struct sc_client *client, const struct sc_client_target *target);
/* The same with a pipe that does not block, which it closes. Its bytes count as a response of JSON
 * Lines. NAME is that of its writer, for messages. */
void sc_client_read_pipe(struct sc_client *client, int fd, const char *name);

bool sc_client_is_open(const struct sc_client *client); /* messages can be sent */
/* It is open, and no hang-up or failed write has shown that the peer is gone. A paused client stays
 * open after that, until its messages are delivered. */
bool sc_client_reaches_peer(const struct sc_client *client);
/* In order, as one message. SC_E_BUSY when send_max would be passed (see drained), SC_E_UNAVAILABLE
 * when not open. */
int sc_client_send(struct sc_client *client, struct sc_span payload, bool binary,
		struct sc_err *err);
uint64_t sc_client_unsent(const struct sc_client *client); /* bytes that the kernel has not taken */

void sc_client_pause(struct sc_client *client);
void sc_client_resume(struct sc_client *client);
bool sc_client_paused(const struct sc_client *client);

/* Send what waits, then a close frame, wait for the peer's (close_ms), throw away what comes; then
 * finished. */
void sc_client_close(struct sc_client *client, uint16_t code, const char *reason);
/* The same, but then connect again at once (told as ended with wait 0). Waiting for a try, it is
 * made now. */
void sc_client_reconnect(struct sc_client *client);
/* Like sc_client_close, but the held messages and those that precede the peer's close frame are
 * still delivered. Ends a pause; the caller must not pause again. */
void sc_client_finish(struct sc_client *client, uint16_t code, const char *reason);
/* For the next connection. */
int sc_client_set_url(struct sc_client *client, const char *url, struct sc_err *err);
/* What the current attempt has achieved so far. Valid until `ended` returns. */
enum sc_outcome sc_client_outcome(const struct sc_client *client);
/* Raises that to OUTCOME, for what only the caller can know. */
void sc_client_credit(struct sc_client *client, enum sc_outcome outcome);
/* This connection made progress, so the backoff restarts when it ends. Progress is a delivered or
 * stored row, never a handshake or greeting: a server may fail after each of those. */
void sc_client_proved(struct sc_client *client);
/* The peer may have nothing to send: reaching silence_ms restarts the backoff, as progress does. */
void sc_client_expect_silence(struct sc_client *client);
/* Later connections do without `product`. */
void sc_client_offer_no_blocks(struct sc_client *client);
/* The peer has sent a block. If `product` offered them, this connection gets sc_ws_expect_blocks. */
void sc_client_expect_blocks(struct sc_client *client);
/* Drop the connection with the outcome that it was credited, however long it lasted. */
void sc_client_abort(struct sc_client *client, const struct sc_err *cause);

bool sc_client_has_failover(const struct sc_client *client); /* there are several servers */
size_t sc_client_server(const struct sc_client *client);     /* the index of the current one */
/*
 * Leave the current server because of CAUSE, discarding its undelivered messages. In the `ended` hook
 * this replaces the cause. REFUSED: a retry would fail in the same way. False, with nothing changed,
 * if there is no other server, or if REFUSED and all others have refused too.
 */
bool sc_client_fail_over(struct sc_client *client, const struct sc_err *cause, bool refused);
/* That call succeeded for the current connection. Valid until `ended` returns. */
bool sc_client_failing_over(const struct sc_client *client);
/* With several servers, adds the current one to ERR unless ERR names it. */
void sc_client_name_server(const struct sc_client *client, struct sc_err *err);
/* The time to allow for finding a server that responds. */
int64_t sc_client_first_response_ms(const struct sc_client_options *options);

/* Send a ping now, if the WebSocket is open. */
void sc_client_ping(struct sc_client *client);
/* 0 if a connection was ever made; otherwise SC_E_UNAVAILABLE with the last attempt's cause. */
int sc_client_check_reached(const struct sc_client *client, struct sc_err *err);
/* Messages that were read ahead and not passed to the hook: still held, or dropped by a close. */
uint64_t sc_client_undelivered(const struct sc_client *client);

/* When the connection at hand ends, the next try comes no sooner than this. */
void sc_client_hold_off(struct sc_client *client, int64_t least_ms);
/*
 * With `raw` a connection is opened when it is connected, through proxy and TLS; a message is the
 * bytes of one read, in order, sc_client_send sends bytes as they are, a close just ends it, and
 * there are no pings. So HTTP is spoken, with net/http/client/httpanswer.h.
 *
 * This appends the head of a request, without the empty line: the user's headers, the token or
 * password, and LINES, each with its CR LF.
 */
int sc_client_head(struct sc_client *client, const char *method, struct sc_span target, struct sc_span lines,
		   struct sc_bytes *out, struct sc_err *err);

/* The policy, by itself: the wait after that many failures in a row (1, 2, ...), with RANDOM any
 * 64-bit number. */
int64_t sc_client_backoff_ms(const struct sc_client_retry *retry, int64_t failures,
		uint64_t random);

#endif
