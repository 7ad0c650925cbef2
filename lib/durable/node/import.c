/* durable/node/import.c: copying a local store to a bucket. */
#include "durable/backend.h"
#include "durable/engine_internal.h"
#include "durable/node/admin.h"
#include "durable/node/bucket.h"

static int differs(struct sc_err *err)
{
	sc_err_set(err, SC_E_DATA, "cannot import", "the copy differs from the local store");
	return sc_err_next(err,
			   "make sure that nothing changes the directory, and import it again");
}

static int compare_table(struct sc_kv_txn *const txn[2], int table, struct sc_err *err)
{
	struct sc_kv_cursor *cursor[2] = { NULL, NULL };
	struct sc_span key[2], value[2];
	int found[2] = { 1, 1 }, rc = 0;

	for (int i = 0; rc == 0 && i < 2; i++)
		rc = sc_kv_cursor_open(txn[i], table, &cursor[i], err);
	for (enum sc_kv_move move = SC_KV_FIRST; rc >= 0 && found[0]; move = SC_KV_NEXT) {
		for (int i = 0; rc >= 0 && i < 2; i++)
			rc = found[i] = sc_kv_cursor_move(cursor[i], move, &key[i], &value[i], err);
		if (rc >= 0 && found[0] != found[1])
			rc = differs(err);
		if (rc == 1 &&
		    !(sc_span_equal(key[0], key[1]) && sc_span_equal(value[0], value[1])))
			rc = differs(err);
	}
	sc_kv_cursor_close(cursor[0]);
	sc_kv_cursor_close(cursor[1]);
	return rc;
}

/* Opens the copy again, so that every row is read from the bucket. */
static int compare(const char *directory, const struct sc_bucket *b, struct sc_err *err)
{
	const struct sc_ds_settings local = { .read_only = true };
	const struct sc_slate_settings remote = { .read_only = true };
	struct sc_kv_txn *txn[2] = { NULL, NULL };
	struct sc_kv *kv[2] = { NULL, NULL };
	int rc = sc_ds_store_open(directory, &local, &kv[0], err);

	if (rc == 0)
		rc = sc_ds_bucket_open_kv(b, &remote, &kv[1], err);
	for (int i = 0; rc == 0 && i < 2; i++)
		rc = sc_kv_read(kv[i], &txn[i], err);
	for (int table = 0; rc == 0 && table < SC_DS_TABLES; table++)
		rc = compare_table(txn, table, err);
	for (int i = 0; i < 2; i++) {
		sc_kv_abort(&txn[i]);
		sc_kv_close(kv[i]);
	}
	return rc;
}

static int copy(const char *directory, struct sc_bucket *b, struct sc_err *err)
{
	/* No client waits for these commits, and the uplink may be slow. */
	const struct sc_slate_settings settings = { .timeout_ms = 120000 };
	struct sc_kv *kv = NULL;
	int rc = sc_ds_bucket_offer_keys(b, directory, err);

	if (rc == 0)
		rc = sc_ds_bucket_open_kv(b, &settings, &kv, err);
	if (rc == 0)
		rc = sc_ds_copy(directory, kv, err);
	sc_kv_close(kv);
	return rc;
}

int sc_ds_import(const char *directory, const char *url, void (*warn)(const struct sc_err *err),
		 struct sc_err *err)
{
	struct sc_err cleanup;
	struct sc_bucket b;
	int rc = sc_ds_bucket_open(&b, url, err);

	if (rc == 0)
		rc = sc_descriptor_begin_import(b.store, &b.descriptor, err);
	if (rc == 0)
		rc = copy(directory, &b, err);
	if (rc == 0)
		rc = compare(directory, &b, err);
	if (rc == 0)
		rc = sc_descriptor_commit_import(b.store, &b.descriptor, err);
	if (rc == 0 && sc_descriptor_clean_imports(b.store, &b.descriptor, &cleanup) < 0)
		warn(&cleanup);
	sc_bucket_close(&b);
	return rc;
}
