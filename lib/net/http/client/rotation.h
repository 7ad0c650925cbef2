/*
 * net/http/client/rotation.h: which of several equivalent servers a client tries next.
 *
 * A round gives each server one attempt, in list order. The caller backs off between rounds, never
 * within one. A server that sent Retry-After is skipped until that time. An all-zero rotation stands
 * for a single server, each of whose failures ends a round.
 *
 * Owns      copies of the URLs.
 * Units     ms on a monotonic clock, which the caller reads.
 * Errors    those of sc_url_parse.
 * Safety    one thread; no I/O.
 * Source    man/sc.7, "Several URLs".
 */
#ifndef SC_NET_HTTP_CLIENT_ROTATION_H
#define SC_NET_HTTP_CLIENT_ROTATION_H

#include "net/dial.h"
#include "net/url.h"

struct sc_rotation_server {
	char *url;
	char where[300];       /* "host:port", for messages */
	int64_t held_until_ms; /* from Retry-After */
	bool failed;           /* in this round */
	bool refused;          /* its last failure was one that a retry would repeat */
	bool reached;          /* the caller's: a connection has been open */
	char broken_address[SC_DIAL_ADDRESS_TEXT]; /* the caller's; see sc_dial_new */
};

struct sc_rotation {
	struct sc_rotation_server *servers;
	size_t count, current;
};

/* sc_rotation_done is required after a failure too. */
int sc_rotation_init(struct sc_rotation *r, const char *const *urls, size_t count, struct sc_err *err);
void sc_rotation_done(struct sc_rotation *r);
struct sc_rotation_server *sc_rotation_current(const struct sc_rotation *r); /* NULL if all-zero */

/* What a failure of the current server would lead to. These change nothing. */

/* The server to try at once, or NULL if the round is over. */
const struct sc_rotation_server *sc_rotation_next(const struct sc_rotation *r, int64_t now_ms);
/* How long until any server may be tried, if the current one asks for HOLD_MS. */
int64_t sc_rotation_hold_ms(const struct sc_rotation *r, int64_t hold_ms, int64_t now_ms);
bool sc_rotation_others_refused(const struct sc_rotation *r);

struct sc_rotation_failure {
	bool refused;
	int64_t hold_ms;    /* Retry-After; 0 or less for none */
	int64_t backoff_ms; /* applies if this ends the round */
};

/* Records a failure of the current server and selects another. Returns the wait before trying it. */
int64_t sc_rotation_fail(struct sc_rotation *r, const struct sc_rotation_failure *failure, int64_t now_ms);
/* The current server has worked for a while: a new round begins with it. */
void sc_rotation_restart(struct sc_rotation *r);
/* The client made progress, so earlier refusals are out of date. */
void sc_rotation_forget_refusals(struct sc_rotation *r);

#endif
