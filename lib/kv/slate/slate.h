/*
 * kv/slate/slate.h: kv/kv.h on a SlateDB database in object storage.
 *
 * A commit that succeeds is stored in the bucket, and read transactions see only such commits. One
 * that changes nothing makes no request. A commit that fails, is fenced or times out may have been
 * stored: it poisons the handle, so that every later call fails. Any call may wait for the network.
 *
 * Opening for writing creates the database and fences its previous writer.
 *
 * Unlike with LMDB, a cursor's key and value last only until it moves. Its last value, and the
 * results of sc_kv_get, last until the transaction ends. A cursor may miss writes made ahead of it
 * since it was positioned.
 *
 * Format: a key is the table's number in one byte, then the table's own key. Key 0xff holds the
 * row counts of the tables in order, each in 8 bytes, big-endian; a missing one is 0.
 */
#ifndef SC_KV_SLATE_SLATE_H
#define SC_KV_SLATE_SLATE_H

#include "kv/kv.h"
#include "slatedb/settings.h"

/*
 * URL is s3://BUCKET/PREFIX or file:///DIRECTORY. Bit i of COUNTED says that sc_kv_count works on
 * table i, which costs a read per write; it must be the same at every open.
 */
int sc_kv_slate_open(const char *url, uint32_t counted, const struct sc_slate_settings *settings,
		     struct sc_kv **ret_kv, struct sc_err *err);
/* 0, or why the handle is unusable: SC_E_STALE if it was fenced. Any thread; makes no request. */
int sc_kv_slate_check(struct sc_kv *kv, struct sc_err *err);
/* Poisons the handle: calls in progress fail, and closing does not wait. Any thread. */
void sc_kv_slate_abandon(struct sc_kv *kv);

#endif
