/* kv/slate/rows.c: reading and writing single rows. */
#include <stdlib.h>

#include "base/file.h"
#include "kv/slate/slate_internal.h"

static bool is_counted(const struct slate_txn *txn, int table)
{
	return txn->kv->counted >> table & 1;
}

static int exists(struct slate_txn *txn, const struct slate_key *key, struct sc_err *err)
{
	struct sc_slate_row row = { 0 };
	int rc = sc_slate_get(&txn->inner, slate_key_span(key), &row, err);

	sc_slate_row_done(&row);
	return rc;
}

/* Updates the count and the gap for a row that is about to be stored. */
static int prepare_put(struct slate_txn *txn, int table, struct sc_span key,
		       struct slate_key *ret_key, struct sc_err *err)
{
	struct slate_gap *gap = &txn->kv->gaps[table];
	int rc = sc_kv_slate_prepare(txn, table, key, ret_key, err);

	if (rc == 0 && is_counted(txn, table)) {
		rc = exists(txn, ret_key, err);
		txn->counts.rows[table] += rc == 0;
	}
	if (rc < 0)
		return rc;
	if (slate_gap_has(gap, ret_key))
		gap->high = *ret_key;
	return 0;
}

int sc_kv_slate_settle(struct slate_txn *txn, struct sc_err *err)
{
	int rc;

	if (!txn->reserved)
		return 0;
	rc = sc_slate_put(&txn->inner, slate_key_span(&txn->reserved_key),
			  sc_span(txn->reserved, txn->reserved_len), err);
	free(txn->reserved);
	txn->reserved = NULL;
	return rc;
}

int sc_kv_slate_prepare(struct slate_txn *txn, int table, struct sc_span key,
			struct slate_key *ret_key, struct sc_err *err)
{
	int rc = sc_kv_slate_settle(txn, err);

	if (key.len >= sizeof(ret_key->data)) {
		sc_err_set(err, SC_E_INTERNAL, "cannot use the store", "a key is too long");
		return SC_E_INTERNAL;
	}
	ret_key->data[0] = (char)table;
	if (key.len)
		memcpy(ret_key->data + 1, key.data, key.len);
	ret_key->len = 1 + key.len;
	return rc;
}

struct sc_slate_row *sc_kv_slate_hold(struct slate_txn *txn)
{
	struct slate_held *held = sc_calloc(1, sizeof(*held));

	if (!held)
		return NULL;
	held->next = txn->held;
	txn->held = held;
	return &held->row;
}

int sc_kv_slate_get(void *handle, int table, struct sc_span key, struct sc_span *ret_value,
		    struct sc_err *err)
{
	struct slate_txn *txn = handle;
	struct sc_slate_row *row = sc_kv_slate_hold(txn);
	struct slate_key stored;
	int rc;

	if (!row)
		return sc_err_nomem(err, "cannot read the store");
	rc = sc_kv_slate_prepare(txn, table, key, &stored, err);
	if (rc == 0)
		rc = sc_slate_get(&txn->inner, slate_key_span(&stored), row, err);
	if (rc == 1)
		*ret_value = row->value;
	return rc;
}

int sc_kv_slate_put(void *handle, int table, struct sc_span key, struct sc_span value,
		    struct sc_err *err)
{
	struct slate_txn *txn = handle;
	struct slate_key stored;
	int rc = prepare_put(txn, table, key, &stored, err);

	return rc < 0 ? rc : sc_slate_put(&txn->inner, slate_key_span(&stored), value, err);
}

int sc_kv_slate_reserve(void *handle, int table, struct sc_span key, size_t len, char **ret_data,
			struct sc_err *err)
{
	struct slate_txn *txn = handle;
	char *data = sc_malloc(len + 1);
	int rc;

	if (!data)
		return sc_err_nomem(err, "cannot write to the store");
	rc = prepare_put(txn, table, key, &txn->reserved_key, err);
	if (rc < 0) {
		free(data);
		return rc;
	}
	*ret_data = txn->reserved = data;
	txn->reserved_len = len;
	return 0;
}

int sc_kv_slate_del(void *handle, int table, struct sc_span key, struct sc_err *err)
{
	struct slate_txn *txn = handle;
	struct slate_key stored;
	int rc = sc_kv_slate_prepare(txn, table, key, &stored, err);

	if (rc == 0)
		rc = exists(txn, &stored, err);
	if (rc != 1)
		return rc;
	txn->counts.rows[table] -= is_counted(txn, table);
	rc = sc_slate_delete(&txn->inner, slate_key_span(&stored), err);
	return rc < 0 ? rc : 1;
}
