/*
 * durable/node/placement.h: which shard holds a stream. Part of the stored format.
 *
 * Source    slap_streams, "Placement key"; the streams of one group share a shard.
 */
#ifndef SC_DURABLE_NODE_PLACEMENT_H
#define SC_DURABLE_NODE_PLACEMENT_H

#include "base/bytes.h"

unsigned sc_ds_place(struct sc_span path, unsigned shards);

#endif
