/*
 * msg/server/daemon_internal.h: what the files of the daemon share.
 *
 * Owns      daemon.c: the whole, signals, the end; daemon_guest.c: connections; daemon_door.c: who
 *           may come, and where to; daemon_page.c: numbers as pages and lines.
 * Units     as daemon.h.
 * Errors    as daemon.h.
 * Safety    the loop's thread.
 * Source    wsmsg 2 to 4.
 */
#ifndef SC_MSG_SERVER_DAEMON_INTERNAL_H
#define SC_MSG_SERVER_DAEMON_INTERNAL_H

#include "base/clock.h"
#include "msg/server/daemon.h"

enum { SC_DAEMON_NODE = 1, SC_DAEMON_ADMIN = 2 };

struct sc_daemon {
	const struct sc_daemon_options *o;
	struct sc_service service;
	struct sc_broker *broker;
	const char *state;            /* the file, NULL: nothing is kept */
	int state_lock;
	struct sc_timer *tick, *work, *end, *stats;
	struct sc_bytes frame;        /* a part of a large message, while it is written */
	bool stopping;                /* the notice is out */
	uint64_t refused_path, refused_full;
};

/* One WebSocket. */
struct sc_daemon_guest {
	struct sc_daemon *daemon;
	struct sc_conn *conn;
	struct sc_broker_node *node;  /* from open to closed */
	struct sc_ulid uid;
	bool admin;
	bool blocked;                 /* the broker knows that it takes nothing now */
	bool paused;                  /* not read, until it has taken what waits for it */
	struct sc_parcel *large;      /* on its way in parts */
	size_t large_sent;
	enum sc_msg_order large_order;
	struct sc_bytes after;        /* whole frames that come after that */
	char field[64];               /* x-wsmsg-node, for the answer */
	unsigned char endpoint_len;
	char endpoint[SC_MSG_NAME_MAX];
};

/* Sets the broker's clocks. */
static inline void sc_daemon_now(struct sc_daemon *d)
{
	sc_broker_time(d->broker, sc_wall_us(), sc_mono_us());
}

/* daemon_door.c */
int sc_daemon_service_open(struct sc_daemon *d, struct sc_err *err); /* with all its tokens */
bool sc_daemon_is_admin(struct sc_daemon *d, const struct sc_request *request); /* once authorised */
void sc_daemon_authorise(void *arg, const struct sc_request *request, struct sc_reply *reply);
/* The endpoint that a target names; false: none. */
bool sc_daemon_endpoint(const struct sc_daemon *d, struct sc_span target, char ret_name[SC_MSG_NAME_MAX],
			unsigned char *ret_len);
/* Not only this machine can connect. */
bool sc_daemon_is_open(const struct sc_daemon *d);

/* daemon_guest.c */
void sc_daemon_look(struct sc_daemon *d); /* after the broker did something: is there more to do? */
extern const struct sc_server_hooks sc_daemon_server_hooks;
extern const struct sc_broker_hooks sc_daemon_broker_hooks;

/* daemon_page.c */
void sc_daemon_http(void *arg, struct sc_conn *conn, const struct sc_request *request,
		struct sc_reply *reply);
int sc_daemon_stats_line(void *daemon, struct sc_bytes *out);

#endif
