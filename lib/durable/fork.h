/*
 * durable/fork.h: forks whose source is in another shard, and so in another engine.
 *
 * Such a fork is a copy. The source only records that the fork exists, so that a deleted source
 * keeps its path as it does for any fork. Each of these steps is a commit:
 *
 *   1. The fork's shard stores a placeholder, to which requests get 503, and notes it as unsettled.
 *   2. The source's shard decides the fork point and registers the fork.
 *   3. The fork's shard stores the source's messages, a page at a time.
 *   4. With the last page, the placeholder becomes the stream and the note is deleted.
 *
 * Removing a placeholder or a finished fork leaves the note, until the source has released the fork.
 * Repair removes the placeholders that no thread is filling, and repeats releases. A registration
 * that was delayed beyond its release is found by asking the fork's shard.
 *
 * Errors    results for a client are answers; negative codes are those of the engine's reads.
 * Safety    any thread but the engine's writer. The calls block. The engine must be on SlateDB.
 * Source    durable-streams 16; lib/formats.md, "Forks across shards".
 */
#ifndef SC_DURABLE_FORK_H
#define SC_DURABLE_FORK_H

#include "durable/engine.h"
#include "durable/wire/fork_query.h"

/* One shard, and how it reaches the others. */
struct sc_ds_fork_shard {
	struct sc_ds *ds;
	unsigned number;
	uint64_t copy_max; /* a fork that would copy more bytes gets 413 */
	/* Has sc_ds_fork_serve answer QUERY in the shard that it is for. Any failure is a 503. */
	void (*ask)(void *arg, const struct sc_ds_fork_query *query, struct sc_ds_answer *answer);
	void *arg;
};

/* 200 and the response as the body, a refusal of the fork (400, 404, 409, 413), or 503. */
void sc_ds_fork_serve(struct sc_ds *ds, const struct sc_ds_fork_query *query,
		      struct sc_ds_answer *answer);

/* REQUEST is a PUT whose source is a valid path in another shard. */
void sc_ds_fork_create(const struct sc_ds_fork_shard *shard, const struct sc_ds_request *request,
		       struct sc_ds_answer *answer);

/* Prepares CALL, a DELETE, for submission. After success, a call->position other than 0 is the sid
 * of a fork for sc_ds_fork_settle. */
void sc_ds_fork_watch_delete(struct sc_ds_call *call);
/* Does for one fork what repair would. False if that is left to repair. */
bool sc_ds_fork_settle(const struct sc_ds_fork_shard *shard, uint64_t sid);

/* Whether a fork has become unsettled since the last call. Does not block. */
bool sc_ds_fork_take_due(struct sc_ds *ds);
/* Settles every fork of this shard. Returns 1 if some are left for another attempt, otherwise 0. */
int sc_ds_fork_repair(const struct sc_ds_fork_shard *shard, struct sc_err *err);
/* Releases the forks of deleted sources that their own shards do not have. */
int sc_ds_fork_audit(const struct sc_ds_fork_shard *shard, struct sc_err *err);

#endif
