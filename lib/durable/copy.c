/* durable/copy.c: copy a local store to another back end, row by row. */
#include "durable/engine_internal.h"

#define COMMIT_BYTES (8U << 20)
#define ROW_OVERHEAD 128U

static int copy_table(struct sc_kv_txn *from, int table, struct sc_kv *to, struct sc_err *err)
{
	struct sc_kv_cursor *cursor = NULL;
	struct sc_kv_txn *txn = NULL;
	struct sc_span key, value;
	uint64_t bytes = 0;
	int rc = sc_kv_cursor_open(from, table, &cursor, err);

	for (enum sc_kv_move move = SC_KV_FIRST; rc == 0; move = SC_KV_NEXT) {
		rc = sc_kv_cursor_move(cursor, move, &key, &value, err);
		if (rc != 1)
			break;
		sc_kv_fetch(value);
		rc = txn ? 0 : sc_kv_write(to, &txn, err);
		if (rc == 0)
			rc = sc_kv_put(txn, table, key, value, err);
		bytes += key.len + value.len + ROW_OVERHEAD;
		if (rc == 0 && bytes >= COMMIT_BYTES) {
			rc = sc_kv_commit(&txn, err);
			bytes = 0;
		}
	}
	if (rc == 0 && txn)
		rc = sc_kv_commit(&txn, err);
	sc_kv_abort(&txn);
	sc_kv_cursor_close(cursor);
	return rc;
}

int sc_ds_copy(const char *directory, struct sc_kv *to, struct sc_err *err)
{
	const struct sc_ds_settings settings = { .read_only = true };
	struct sc_kv_txn *snapshot = NULL;
	struct sc_kv *from = NULL;
	int rc = sc_ds_store_open(directory, &settings, &from, err);

	if (rc == 0)
		rc = sc_kv_read(from, &snapshot, err);
	for (int table = 0; rc == 0 && table < SC_DS_TABLES; table++)
		rc = copy_table(snapshot, table, to, err);
	sc_kv_abort(&snapshot);
	sc_kv_close(from);
	return rc;
}
