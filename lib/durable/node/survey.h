/*
 * durable/node/survey.h: listing and verifying all shards of a store in a bucket.
 *
 * Neither disturbs the owners. Each shard is read as it is when it is opened, so the result is no
 * snapshot of the whole store. A shard that no node has opened yet is skipped, with a warning.
 *
 * Errors    those of durable/node/bucket.h and durable/engine.h.
 * Safety    the calls block.
 */
#ifndef SC_DURABLE_NODE_SURVEY_H
#define SC_DURABLE_NODE_SURVEY_H

#include "durable/engine.h"

/* As sc_ds_list. */
int sc_ds_survey_list(const char *url, struct sc_span prefix,
		      int (*each)(void *arg, const struct sc_ds_stream *stream), void *arg,
		      void (*warn)(const struct sc_err *err), struct sc_err *err);
/* As sc_ds_verify. Also checks that each stream is in its shard. */
int sc_ds_survey_verify(const char *url, void (*fault)(void *arg, const char *what), void *arg,
			void (*warn)(const struct sc_err *err), struct sc_ds_verified *ret_verified,
			struct sc_err *err);

#endif
