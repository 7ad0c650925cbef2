/*
 * durable/node/embedded.h: a node inside an application. It owns every shard and serves no peers.
 *
 * It claims the leases once. When it loses one, or an engine fails, it wakes all waiters, gives up
 * the other shards and fails from then on.
 *
 * Owns      the node, and the repair of its forks. The options' texts are borrowed until close.
 * Errors    those of durable/node/node.h; SC_E_IO after a loss.
 * Safety    any thread, except for close. The calls block.
 */
#ifndef SC_DURABLE_NODE_EMBEDDED_H
#define SC_DURABLE_NODE_EMBEDDED_H

#include "durable/node/node.h"

struct sc_ds_embedded;

/* Waits for the leases of a dead owner. SC_E_BUSY, naming the owner, if one of them is renewed.
 * The caller holds the lock of the directory. `advertise`, `say` and `warn` are not used. */
int sc_ds_embedded_open(const struct sc_ds_node_options *options,
			struct sc_ds_embedded **ret_embedded, struct sc_err *err);
void sc_ds_embedded_close(struct sc_ds_embedded *e); /* accepts NULL */

/* 0 if no other process can have written since the open. Call it after reading, before any use. */
int sc_ds_embedded_check(struct sc_ds_embedded *e, struct sc_err *err);

/* A reference to the engine of PATH. NULL if the engines are gone, and with them their waiters. */
struct sc_ds *sc_ds_embedded_acquire(struct sc_ds_embedded *e, struct sc_span path);
void sc_ds_embedded_release(struct sc_ds_embedded *e);
/* sc_ds_call and sc_ds_list across the shards. The caller holds a reference. */
void sc_ds_embedded_call(struct sc_ds_embedded *e, struct sc_ds_call *call);
int sc_ds_embedded_list(struct sc_ds_embedded *e, struct sc_span prefix,
			int (*each)(void *arg, const struct sc_ds_stream *stream), void *arg,
			struct sc_err *err);

#endif
