/*
 * durable/condition.h: whether an engine accepts writes, for health checks.
 *
 * Safety    any thread, except in the engine's callbacks.
 */
#ifndef SC_DURABLE_CONDITION_H
#define SC_DURABLE_CONDITION_H

#include "durable/engine.h"

struct sc_ds_condition {
	bool is_broken;     /* it rejects writes until it is opened again */
	bool is_full;       /* a write found no space, and no probe has found enough since */
	bool has_set_aside; /* maintenance skips a corrupt record */
};

/* Reads nothing from the store, and so never waits for it. */
struct sc_ds_condition sc_ds_condition_of(struct sc_ds *ds);
/* If a local store may be full: tries whether a write fits, and updates the condition. Blocks. */
void sc_ds_condition_probe(struct sc_ds *ds);

#endif
