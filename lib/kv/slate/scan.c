/*
 * kv/slate/scan.c: cursors. Most are used for one row, so positioning reads as little as it can,
 * and the first step from there starts a scan that reads ahead.
 */
#include <stdlib.h>

#include "base/file.h"
#include "kv/slate/slate_internal.h"

struct cursor {
	const struct sc_kv_ops *ops;
	struct slate_txn *txn;
	int table;
	struct sc_slate_row *row; /* held by the transaction */
	struct slate_key at;      /* empty until a row is found */
	uint64_t scan;
	bool descending;
};

int sc_kv_slate_cursor_open(void *handle, int table, struct sc_kv_cursor **ret_cursor,
			    struct sc_err *err)
{
	struct slate_txn *txn = handle;
	struct sc_slate_row *row = sc_kv_slate_hold(txn);
	struct cursor *c = row ? sc_malloc(sizeof(*c)) : NULL;

	if (!c)
		return sc_err_nomem(err, "cannot read the store");
	*c = (struct cursor){ .ops = txn->ops, .txn = txn, .table = table, .row = row };
	*ret_cursor = (struct sc_kv_cursor *)c;
	return 0;
}

void sc_kv_slate_cursor_close(void *handle)
{
	struct cursor *c = handle;

	sc_slate_scan_done(&c->scan);
	free(c);
}

static struct slate_key table_end(const struct cursor *c)
{
	return (struct slate_key){ 1, { (char)(c->table + 1) } };
}

/* Starts a scan from FROM to the end of the table that RANGE's direction leads to. */
static int start(struct cursor *c, const struct slate_key *from, struct sc_slate_range range,
		 struct sc_err *err)
{
	const char edge = (char)(c->table + !range.descending);

	range.low = range.descending ? sc_span(&edge, 1) : slate_key_span(from);
	range.high = range.descending ? slate_key_span(from) : sc_span(&edge, 1);
	c->descending = range.descending;
	sc_slate_scan_done(&c->scan);
	if (sc_span_equal(range.low, range.high))
		return 0;
	return sc_slate_scan(&c->txn->inner, &range, &c->scan, err);
}

static int step(struct cursor *c, struct sc_err *err)
{
	struct sc_slate_row row;
	int rc = c->scan ? sc_slate_next(&c->txn->inner, c->scan, &row, err) : 0;

	if (rc != 1)
		return rc;
	sc_slate_row_done(c->row);
	*c->row = row;
	/* One byte stays free, so that a caller can always seek just past a key. */
	if (row.key.len >= sizeof(c->at.data))
		return sc_err_set(err, SC_E_DATA, "cannot read the store", "a key is too long");
	memcpy(c->at.data, row.key.data, row.key.len);
	c->at.len = row.key.len;
	return 1;
}

/* Moves to the first row at or after FROM, or if DESCENDING to the last one before it. */
static int position(struct cursor *c, const struct slate_key *from, bool descending,
		    struct sc_err *err)
{
	int rc = start(c, from,
		       (struct sc_slate_range){ .with_low = !descending, .descending = descending },
		       err);

	if (rc == 0)
		rc = step(c, err);
	sc_slate_scan_done(&c->scan);
	return rc;
}

static int deliver(const struct cursor *c, int rc, struct sc_span *ret_key,
		   struct sc_span *ret_value)
{
	if (rc == 1) {
		*ret_key = sc_span_skip(slate_key_span(&c->at), 1);
		*ret_value = c->row->value;
	}
	return rc;
}

static int seek_past_gap(struct cursor *c, const struct slate_key *from, struct sc_err *err)
{
	struct slate_gap *gap = &c->txn->kv->gaps[c->table];
	int rc;

	if (!slate_gap_has(gap, from))
		gap->low = gap->high = *from;
	rc = position(c, &gap->high, false, err);
	if (rc >= 0)
		gap->high = rc == 1 ? c->at : table_end(c);
	return rc;
}

int sc_kv_slate_seek(void *handle, struct sc_span key, struct sc_span *ret_key,
		     struct sc_span *ret_value, struct sc_err *err)
{
	struct cursor *c = handle;
	struct slate_key from;
	int rc = sc_kv_slate_prepare(c->txn, c->table, key, &from, err);

	if (rc == 0)
		rc = c->txn->inner.kind == SC_SLATE_WRITE ? seek_past_gap(c, &from, err)
							  : position(c, &from, false, err);
	return deliver(c, rc, ret_key, ret_value);
}

int sc_kv_slate_floor(void *handle, struct sc_span key, struct sc_span *ret_key,
		      struct sc_span *ret_value, struct sc_err *err)
{
	struct cursor *c = handle;
	struct slate_key from;
	int rc = sc_kv_slate_prepare(c->txn, c->table, key, &from, err);

	if (rc < 0)
		return rc;
	sc_slate_scan_done(&c->scan);
	sc_slate_row_done(c->row);
	/* An exact match is common, and Bloom filters make it far cheaper than a scan. */
	rc = sc_slate_get(&c->txn->inner, slate_key_span(&from), c->row, err);
	if (rc == 1)
		c->at = from;
	else if (rc == 0)
		rc = position(c, &from, true, err);
	return deliver(c, rc, ret_key, ret_value);
}

int sc_kv_slate_move(void *handle, enum sc_kv_move move, struct sc_span *ret_key,
		     struct sc_span *ret_value, struct sc_err *err)
{
	struct cursor *c = handle;
	bool descending = move == SC_KV_LAST || move == SC_KV_PREV;
	bool from_edge = move == SC_KV_FIRST || move == SC_KV_LAST || !c->at.len;
	int rc = sc_kv_slate_settle(c->txn, err);

	if (rc < 0)
		return rc;
	if (from_edge && !descending)
		return sc_kv_slate_seek(c, sc_span(NULL, 0), ret_key, ret_value, err);
	if (from_edge) {
		struct slate_key end = table_end(c);

		return deliver(c, position(c, &end, true, err), ret_key, ret_value);
	}
	if (!c->scan || c->descending != descending)
		rc = start(c, &c->at,
			   (struct sc_slate_range){ .descending = descending, .read_ahead = true },
			   err);
	return rc < 0 ? rc : deliver(c, step(c, err), ret_key, ret_value);
}
