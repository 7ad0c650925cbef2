/*
 * durable/wire/fork_query.h: what one shard asks another about a fork that spans them.
 *
 * Owns      nothing; a decoded value borrows from its input.
 * Errors    SC_E_NOMEM; false for bytes that are not such a message.
 * Safety    pure functions, any thread; any bytes are safe input.
 * Source    lib/formats.md, "Forks across shards".
 */
#ifndef SC_DURABLE_WIRE_FORK_QUERY_H
#define SC_DURABLE_WIRE_FORK_QUERY_H

#include "durable/wire/protocol.h"

#define SC_DS_FORK_QUERY_MAX 4096 /* encoded */

/* All are idempotent. The first three go to the source's shard, the last to the fork's. */
enum sc_ds_fork_op {
	SC_DS_FORK_REGISTER = 1, /* the response is a grant */
	SC_DS_FORK_READ,         /* whole frames, starting at `from` and ending by `to` */
	SC_DS_FORK_RELEASE,      /* SC_DS_FORK_ABSENT */
	SC_DS_FORK_CHECK,        /* SC_DS_FORK_ABSENT or SC_DS_FORK_PRESENT */
};

#define SC_DS_FORK_ABSENT "absent"
#define SC_DS_FORK_PRESENT "present"

struct sc_ds_fork_query {
	enum sc_ds_fork_op op;
	unsigned shard; /* these two identify the fork for ever */
	uint64_t sid;
	struct sc_ds_asked asked; /* forked_from is the source; `life` is not sent */
	uint64_t copy_max;        /* REGISTER */
	uint64_t from, to;        /* READ */
};

struct sc_ds_fork_grant {
	struct sc_ds_stream source;
	uint64_t at;           /* these two as from sc_ds_create_point */
	struct sc_span prefix;
};

/* Both encoders append to OUT. */
int sc_ds_fork_query_encode(const struct sc_ds_fork_query *query, struct sc_bytes *out);
bool sc_ds_fork_query_decode(struct sc_span bytes, struct sc_ds_fork_query *ret_query);
int sc_ds_fork_grant_encode(const struct sc_ds_fork_grant *grant, struct sc_bytes *out);
bool sc_ds_fork_grant_decode(struct sc_span bytes, struct sc_ds_fork_grant *ret_grant);

#endif
