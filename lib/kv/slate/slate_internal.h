/* kv/slate/slate_internal.h: what the files of lib/kv/slate share. */
#ifndef SC_KV_SLATE_SLATE_INTERNAL_H
#define SC_KV_SLATE_SLATE_INTERNAL_H

#include <pthread.h>
#include <stdatomic.h>

#include "kv/backend.h"
#include "slatedb/db.h"

/* A stored key: the table's number, then up to 512 bytes. */
struct slate_key {
	size_t len;
	char data[513];
};

/*
 * The writer's last seek in a table found no row in [low, high). The next one starts after that
 * range, so that a loop that deletes the first row does not read all its tombstones every time.
 */
struct slate_gap {
	struct slate_key low, high;
};

struct slate_counts {
	uint64_t rows[SC_KV_TABLES_MAX];
};

struct slate_kv {
	const struct sc_kv_ops *ops;
	struct sc_slate *db;
	uint32_t counted;
	atomic_uint_fast64_t commits;

	pthread_mutex_t writer_lock; /* held by the write transaction */
	struct slate_gap gaps[SC_KV_TABLES_MAX];

	pthread_mutex_t durable_lock; /* the state after the last commit, which readers share */
	struct sc_slate_txn durable;
	struct slate_counts counts;
};

/* A row that lasts until its transaction ends. */
struct slate_held {
	struct slate_held *next;
	struct sc_slate_row row;
};

struct slate_txn {
	const struct sc_kv_ops *ops;
	struct slate_kv *kv;
	struct sc_slate_txn inner;
	struct slate_counts counts;
	struct slate_held *held;
	/* From sc_kv_reserve: the next call stores it. */
	struct slate_key reserved_key;
	char *reserved;
	size_t reserved_len;
};

static inline struct sc_span slate_key_span(const struct slate_key *key)
{
	return sc_span(key->data, key->len);
}

static inline bool slate_gap_has(const struct slate_gap *gap, const struct slate_key *key)
{
	struct sc_span low = slate_key_span(&gap->low), high = slate_key_span(&gap->high);
	struct sc_span at = slate_key_span(key);

	return sc_span_compare(&low, &at) <= 0 && sc_span_compare(&at, &high) < 0;
}

/* rows.c. Stores the reserved value, if there is one. */
int sc_kv_slate_settle(struct slate_txn *txn, struct sc_err *err);
/* The same, and builds the stored form of KEY. */
int sc_kv_slate_prepare(struct slate_txn *txn, int table, struct sc_span key,
			struct slate_key *ret_key, struct sc_err *err);
/* An empty row that the transaction will free; NULL without memory. */
struct sc_slate_row *sc_kv_slate_hold(struct slate_txn *txn);
int sc_kv_slate_get(void *handle, int table, struct sc_span key, struct sc_span *ret_value,
		    struct sc_err *err);
int sc_kv_slate_put(void *handle, int table, struct sc_span key, struct sc_span value,
		    struct sc_err *err);
int sc_kv_slate_reserve(void *handle, int table, struct sc_span key, size_t len, char **ret_data,
			struct sc_err *err);
int sc_kv_slate_del(void *handle, int table, struct sc_span key, struct sc_err *err);

/* scan.c */
int sc_kv_slate_cursor_open(void *handle, int table, struct sc_kv_cursor **ret_cursor,
			    struct sc_err *err);
void sc_kv_slate_cursor_close(void *handle);
int sc_kv_slate_move(void *handle, enum sc_kv_move move, struct sc_span *ret_key,
		     struct sc_span *ret_value, struct sc_err *err);
sc_kv_find_op sc_kv_slate_seek, sc_kv_slate_floor;

#endif
