/*
 * durable/server/probe.h: opens a node in the background, and retries while its bucket is unreachable.
 *
 * Owns      a thread. What the options point to is borrowed, as by the node.
 * Errors    those of sc_ds_node_open.
 * Safety    the loop's thread.
 */
#ifndef SC_DURABLE_SERVER_PROBE_H
#define SC_DURABLE_SERVER_PROBE_H

#include "durable/node/node.h"
#include "net/loop/loop.h"

struct sc_ds_probe;

/* Wakes DONE when it has a result. RETRY_FOR_MS never shortens the first attempt; -1: no limit. */
int sc_ds_probe_start(const struct sc_ds_node_options *options, int64_t retry_for_ms,
		      struct sc_wake *done, struct sc_ds_probe **ret_probe, struct sc_err *err);
bool sc_ds_probe_is_done(const struct sc_ds_probe *probe);
/* Cancels it unless it is done, frees it, and returns its result. */
int sc_ds_probe_finish(struct sc_ds_probe *probe, struct sc_ds_node **ret_node, struct sc_err *err);

#endif
