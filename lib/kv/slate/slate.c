/* kv/slate/slate.c: handles and transactions. */
#include "kv/slate/slate.h"

#include <stdlib.h>

#include "base/endian.h"
#include "base/file.h"
#include "kv/slate/slate_internal.h"

#define COUNTS_KEY SC_SPAN("\xff")

static int load_counts(struct sc_slate_txn *txn, struct slate_counts *counts, struct sc_err *err)
{
	struct sc_slate_row row = { 0 };
	int rc = sc_slate_get(txn, COUNTS_KEY, &row, err);

	for (size_t i = 0; i < SC_KV_TABLES_MAX && i < row.value.len / 8; i++)
		counts->rows[i] = sc_get_be64(row.value.data + 8 * i);
	sc_slate_row_done(&row);
	return rc < 0 ? rc : 0;
}

static int store_counts(struct slate_txn *txn, struct sc_err *err)
{
	char value[8 * SC_KV_TABLES_MAX];

	if (memcmp(&txn->counts, &txn->kv->counts, sizeof(txn->counts)) == 0)
		return 0;
	for (size_t i = 0; i < SC_KV_TABLES_MAX; i++)
		sc_put_be64(value + 8 * i, txn->counts.rows[i]);
	return sc_slate_put(&txn->inner, COUNTS_KEY, sc_span(value, sizeof(value)), err);
}

static void end(struct slate_txn *txn)
{
	while (txn->held) {
		struct slate_held *held = txn->held;

		txn->held = held->next;
		sc_slate_row_done(&held->row);
		free(held);
	}
	sc_slate_end(&txn->inner);
	if (txn->inner.kind == SC_SLATE_WRITE)
		pthread_mutex_unlock(&txn->kv->writer_lock);
	free(txn->reserved);
	free(txn);
}

static int begin_read(struct slate_kv *kv, struct slate_txn *txn, struct sc_err *err)
{
	int rc = sc_slate_check(kv->db, err);

	if (rc < 0)
		return rc;
	pthread_mutex_lock(&kv->durable_lock);
	txn->inner = sc_slate_share(&kv->durable);
	txn->counts = kv->counts;
	pthread_mutex_unlock(&kv->durable_lock);
	return txn->inner.kind == SC_SLATE_READER ? load_counts(&txn->inner, &txn->counts, err) : 0;
}

static int begin_write(struct slate_kv *kv, struct slate_txn *txn, struct sc_err *err)
{
	pthread_mutex_lock(&kv->writer_lock);
	txn->counts = kv->counts;
	return sc_slate_write(kv->db, &txn->inner, err);
}

static int begin(void *handle, bool writes, struct sc_kv_txn **ret_txn, struct sc_err *err)
{
	struct slate_txn *txn = sc_calloc(1, sizeof(*txn));
	struct slate_kv *kv = handle;
	int rc;

	if (!txn)
		return sc_err_nomem(err, "cannot begin a transaction");
	txn->ops = kv->ops;
	txn->kv = kv;
	rc = writes ? begin_write(kv, txn, err) : begin_read(kv, txn, err);
	if (rc < 0)
		end(txn);
	else
		*ret_txn = (struct sc_kv_txn *)txn;
	return rc;
}

/* Makes the writes durable, and only then visible. */
static int publish(struct slate_txn *txn, struct sc_err *err)
{
	struct slate_kv *kv = txn->kv;
	struct sc_slate_txn snapshot, previous = kv->durable;
	int rc = store_counts(txn, err);

	if (rc == 0)
		rc = sc_slate_commit(&txn->inner, &snapshot, err);
	if (rc != 0)
		return rc;
	pthread_mutex_lock(&kv->durable_lock);
	kv->durable = snapshot;
	kv->counts = txn->counts;
	pthread_mutex_unlock(&kv->durable_lock);
	kv->commits++;
	sc_slate_end(&previous);
	return 0;
}

static int commit(void *handle, struct sc_err *err)
{
	struct slate_txn *txn = handle;
	int rc = sc_kv_slate_settle(txn, err);

	if (rc == 0)
		rc = txn->inner.bytes ? publish(txn, err) : sc_slate_check(txn->kv->db, err);
	end(txn);
	return rc;
}

static void roll_back(void *handle)
{
	struct slate_txn *txn = handle;

	if (txn->inner.bytes) /* deleted rows return */
		memset(txn->kv->gaps, 0, sizeof(txn->kv->gaps));
	end(txn);
}

static uint64_t count(void *handle, int table)
{
	return ((struct slate_txn *)handle)->counts.rows[table];
}

static uint64_t commits(void *handle)
{
	return ((struct slate_kv *)handle)->commits;
}

static int64_t commit_delay_ms(void *handle)
{
	return sc_slate_commit_delay_ms(((struct slate_kv *)handle)->db);
}

static void close_kv(void *handle)
{
	struct slate_kv *kv = handle;

	sc_slate_end(&kv->durable);
	sc_slate_close(kv->db);
	pthread_mutex_destroy(&kv->writer_lock);
	pthread_mutex_destroy(&kv->durable_lock);
	free(kv);
}

static const struct sc_kv_ops ops = {
	.close = close_kv,
	.commits = commits,
	.commit_delay_ms = commit_delay_ms,
	.begin = begin,
	.commit = commit,
	.abort = roll_back,
	.get = sc_kv_slate_get,
	.put = sc_kv_slate_put,
	.reserve = sc_kv_slate_reserve,
	.del = sc_kv_slate_del,
	.count = count,
	.cursor_open = sc_kv_slate_cursor_open,
	.cursor_close = sc_kv_slate_cursor_close,
	.cursor_move = sc_kv_slate_move,
	.cursor_seek = sc_kv_slate_seek,
	.cursor_floor = sc_kv_slate_floor,
};

int sc_kv_slate_open(const char *url, uint32_t counted, const struct sc_slate_settings *settings,
		     struct sc_kv **ret_kv, struct sc_err *err)
{
	struct slate_kv *kv = sc_calloc(1, sizeof(*kv));
	int rc;

	if (!kv)
		return sc_err_nomem(err, "cannot open the store");
	kv->ops = &ops;
	kv->counted = counted;
	pthread_mutex_init(&kv->writer_lock, NULL);
	pthread_mutex_init(&kv->durable_lock, NULL);
	rc = sc_slate_open(url, settings, &kv->db, err);
	if (rc == 0)
		rc = sc_slate_read(kv->db, &kv->durable, err);
	if (rc == 0)
		rc = load_counts(&kv->durable, &kv->counts, err);
	if (rc < 0)
		close_kv(kv);
	else
		*ret_kv = (struct sc_kv *)kv;
	return rc;
}

int sc_kv_slate_check(struct sc_kv *kv, struct sc_err *err)
{
	return sc_slate_check(((struct slate_kv *)kv)->db, err);
}

void sc_kv_slate_abandon(struct sc_kv *kv)
{
	sc_slate_abandon(((struct slate_kv *)kv)->db);
}
