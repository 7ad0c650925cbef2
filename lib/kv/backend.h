/*
 * kv/backend.h: what a back end other than LMDB implements. See kv/kv.h for each operation.
 *
 * Every handle, transaction and cursor begins with a pointer to these operations. It is NULL for
 * LMDB, which is called directly.
 */
#ifndef SC_KV_BACKEND_H
#define SC_KV_BACKEND_H

#include "kv/kv.h"

typedef int sc_kv_find_op(void *handle, struct sc_span key, struct sc_span *ret_key,
			  struct sc_span *ret_value, struct sc_err *err);

struct sc_kv_ops {
	void (*close)(void *kv);
	uint64_t (*commits)(void *kv);
	int64_t (*commit_delay_ms)(void *kv);
	int (*begin)(void *kv, bool writes, struct sc_kv_txn **ret_txn, struct sc_err *err);

	int (*commit)(void *txn, struct sc_err *err);
	void (*abort)(void *txn);
	int (*get)(void *txn, int table, struct sc_span key, struct sc_span *ret_value,
		   struct sc_err *err);
	int (*put)(void *txn, int table, struct sc_span key, struct sc_span value,
		   struct sc_err *err);
	int (*reserve)(void *txn, int table, struct sc_span key, size_t len, char **ret_data,
		       struct sc_err *err);
	int (*del)(void *txn, int table, struct sc_span key, struct sc_err *err);
	uint64_t (*count)(void *txn, int table);

	int (*cursor_open)(void *txn, int table, struct sc_kv_cursor **ret_cursor,
			   struct sc_err *err);
	void (*cursor_close)(void *cursor);
	int (*cursor_move)(void *cursor, enum sc_kv_move move, struct sc_span *ret_key,
			   struct sc_span *ret_value, struct sc_err *err);
	sc_kv_find_op *cursor_seek, *cursor_floor;
};

#endif
