/*
 * durable/checksum.h: the stored forms of runs and stream records, with and without checksums.
 *
 * Each row shows which form it has, so one store can hold both. A checksum is part of its row: a
 * table of them would add pages to every commit.
 *
 * Source    lib/formats.md, "The store of sc-streams".
 */
#ifndef SC_DURABLE_CHECKSUM_H
#define SC_DURABLE_CHECKSUM_H

#include "durable/engine_internal.h"

#define SC_DS_RUN_KEY 16 /* sid and position */
#define SC_DS_CHECKED_RUN_KEY 24

static inline bool sc_ds_is_run_of(struct sc_span key, uint64_t sid)
{
	return (key.len == SC_DS_RUN_KEY || key.len == SC_DS_CHECKED_RUN_KEY) &&
	       sc_get_be64(key.data) == sid;
}

/* The key of a run that is about to be stored. REST is the run without its first frame header. */
void sc_ds_run_key(const struct sc_ds *ds, uint64_t sid, uint64_t at, uint64_t first_len,
		   struct sc_span rest, struct sc_ds_key *ret_key);
/* Loads RUN into memory. False if KEY has a checksum that it does not match. */
bool sc_ds_run_fetch(struct sc_span key, struct sc_span run);

/* Stores the record of STREAM, using SCRATCH. */
int sc_ds_record_put(struct sc_kv_txn *txn, const struct sc_ds_stream *stream, bool with_checksum,
		     struct sc_bytes *scratch, struct sc_err *err);
/* ROW is the value of SID in the table of streams. The stream borrows from it. */
int sc_ds_record_read(uint64_t sid, struct sc_span row, struct sc_ds_stream *ret_stream,
		      struct sc_err *err);

#endif
