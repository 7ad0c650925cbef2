/* list.c: streams by the beginning of their paths, in short transactions. */
#include <stdlib.h>
#include <string.h>

#include "base/sys.h"
#include "durable/engine_internal.h"

#define PAGE 1000
#define PAGE_BYTES (1u << 20) /* or so much of them */
#define PAGE_MAX (64u << 20)

struct listing {
	struct sc_ds *ds;
	struct sc_span prefix;
	struct sc_ds_key at;  /* the key to go on with */
	struct sc_bytes page; /* records, each with its length in front */
	size_t taken;         /* of the page */
	int more;             /* as the last page returned */
	struct sc_err err;
	bool has_next;
	struct sc_ds_stream next;
};

/* One row: 1 = it belongs to the list (or is passed over), 0 = the end. */
static int row(struct listing *l, struct sc_kv_txn *txn, struct sc_span key, struct sc_span value,
	       struct sc_err *err)
{
	struct sc_span below = l->prefix.len ? sc_span(l->prefix.data + 1, l->prefix.len - 1)
					     : SC_SPAN("");
	struct sc_ds_stream stream;
	size_t start = l->page.len, len = 0;
	int rc;

	if (key.len < below.len || memcmp(key.data, below.data, below.len))
		return 0;
	rc = sc_ds_load_named(txn, value, &stream, err);
	if (rc < 0 || stream.gone || stream.copying)
		return rc;
	if (sc_bytes_put(&l->page, &len, sizeof(len)) < 0 ||
	    sc_ds_stream_encode(&stream, &l->page) < 0)
		return sc_err_nomem(err, "cannot list the streams");
	len = l->page.len - start - sizeof(len);
	memcpy(l->page.data + start, &len, sizeof(len));
	return 1;
}

/* A page of them into l->page: 1 = there is more. */
static int page(struct listing *l, struct sc_err *err)
{
	struct sc_kv_scan scan = { .table = SC_DS_PATHS, .from = sc_ds_key_span(&l->at) };
	int rc = sc_kv_read(l->ds->kv, &scan.txn, err);

	sc_bytes_clear(&l->page);
	if (rc == 0)
		rc = sc_kv_scan_next(&scan, err);
	for (int left = PAGE; rc == 1 && left > 0 && l->page.len < PAGE_BYTES; left--) {
		rc = row(l, scan.txn, scan.key, scan.value, err);
		if (rc == 1)
			rc = sc_kv_scan_next(&scan, err);
	}
	if (rc == 1) {
		memcpy(l->at.data, scan.key.data, scan.key.len);
		l->at.len = scan.key.len;
	}
	sc_kv_scan_done(&scan);
	sc_kv_abort(&scan.txn);
	if (sc_kv_confirm(l->ds->kv, 0, err) < 0) {
		sc_bytes_clear(&l->page);
		return SC_E_BUSY;
	}
	return rc;
}

/* Moves l->next on. An error is returned after the streams that came before it. */
static int advance(struct listing *l, struct sc_err *err)
{
	size_t len;

	while (l->taken == l->page.len && l->more == 1) {
		l->more = page(l, &l->err);
		l->taken = 0;
	}
	l->has_next = l->taken < l->page.len;
	if (!l->has_next) {
		if (l->more < 0 && err)
			*err = l->err;
		return l->more;
	}
	memcpy(&len, l->page.data + l->taken, sizeof(len));
	l->taken += sizeof(len) + len;
	return sc_ds_stream_decode(sc_span(l->page.data + l->taken - len, len), &l->next, err);
}

static struct listing *least(struct listing *all, size_t count)
{
	struct listing *found = NULL;

	for (struct listing *l = all; l < all + count; l++)
		if (l->has_next &&
		    (!found || sc_span_compare(&l->next.path, &found->next.path) < 0))
			found = l;
	return found;
}

/* EACH may take its time: a transaction that is open meanwhile would keep what others delete. */
int sc_ds_list_merged(struct sc_ds *const *engines, size_t count, struct sc_span prefix,
		      int (*each)(void *arg, const struct sc_ds_stream *stream), void *arg,
		      struct sc_err *err)
{
	struct listing *all, *l;
	int rc = 0;

	if (prefix.len > SC_DS_PATH_MAX || (prefix.len && prefix.data[0] != '/'))
		return 0;
	all = sc_calloc(count, sizeof(*all));
	if (!all)
		return sc_err_nomem(err, "cannot list the streams");
	for (size_t i = 0; rc == 0 && i < count; i++) {
		l = &all[i];
		*l = (struct listing){ .ds = engines[i],
				       .prefix = prefix,
				       .more = engines[i] != NULL };
		if (prefix.len > 1) {
			memcpy(l->at.data, prefix.data + 1, prefix.len - 1);
			l->at.len = prefix.len - 1;
		}
		sc_bytes_init(&l->page, PAGE_MAX);
		rc = advance(l, err);
	}
	while (rc == 0 && (l = least(all, count))) {
		rc = each(arg, &l->next);
		if (rc == 0)
			rc = advance(l, err);
	}
	for (size_t i = 0; i < count; i++)
		sc_bytes_done(&all[i].page);
	free(all);
	return rc;
}

int sc_ds_list(struct sc_ds *ds, struct sc_span prefix,
	       int (*each)(void *arg, const struct sc_ds_stream *stream), void *arg,
	       struct sc_err *err)
{
	return sc_ds_list_merged(&ds, 1, prefix, each, arg, err);
}
