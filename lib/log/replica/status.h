/*
 * log/replica/status.h: how current a replica is, for the other processes on its machine.
 *
 * The process that follows or leads the store keeps this in the log's replica.state.
 *
 * Units     times in us since 1970 UTC, by this machine's clock.
 * Errors    none: a replica without a valid file has never been in sync.
 * Safety    any number of readers and writers; a handle of the log stays in its thread.
 */
#ifndef SC_LOG_REPLICA_STATUS_H
#define SC_LOG_REPLICA_STATUS_H

#include "log/log.h"

struct sc_replica_status {
	int64_t synced_us;  /* the replica has every row that was acknowledged before this time */
	int64_t leads_us;   /* it counts as the leader until this time */
	int64_t lag_max_us; /* it is stale when `synced_us` is older than this */
	uint64_t wal_file;  /* one that the store has had: where to begin a listing */
};

struct sc_replica_status sc_replica_status_read(const struct sc_log *log);
void sc_replica_status_write(const struct sc_log *log, const struct sc_replica_status *status);
/* The age of `synced_us`. */
int64_t sc_replica_lag_us(const struct sc_replica_status *status);
bool sc_replica_is_stale(const struct sc_replica_status *status);
/* A hint for choosing who does shared work; it excludes no one. */
bool sc_replica_seems_leader(const struct sc_replica_status *status);

#endif
