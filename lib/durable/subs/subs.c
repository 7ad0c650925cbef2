/* subs.c: subscriptions from outside of the writer's thread. */
#include "durable/subs/subs.h"

#include "durable/subs/subs_internal.h"

#define URL_ROOM 65536
#define BODY_ROOM (16u << 20)

int sc_ds_subs_enable(struct sc_ds *ds, struct sc_err *err)
{
	return ds->keys ? 0 : sc_ds_keys_open(ds->folder, &ds->keys, err);
}

const struct sc_ds_keys *sc_ds_subs_keys(const struct sc_ds *ds)
{
	return ds->keys;
}

int sc_ds_subs_get(struct sc_ds *ds, const struct sc_ds_sub_request *request,
		   struct sc_ds_answer *answer, struct sc_err *err)
{
	struct sc_kv_txn *txn = NULL;
	struct sc_ds_sub_row row;
	int rc = sc_kv_read(ds->kv, &txn, err);

	if (rc < 0)
		return rc;
	sc_ds_sub_row_init(&row);
	sc_ds_answer_clear(answer);
	rc = sc_ds_sub_find(txn, request->id, &row, err);
	if (rc == 0)
		sc_ds_sub_refuse(answer, SC_DS_SUB_NOT_FOUND, "there is no such subscription");
	if (rc == 1)
		rc = sc_ds_sub_check_scope(txn, request, answer, err);
	if (rc == 1)
		rc = sc_ds_sub_view(txn, ds->keys, request->base, &row.sub, 200, answer, err);
	sc_ds_sub_row_done(&row);
	sc_kv_abort(&txn);
	return rc < 0 ? rc : 0;
}

void sc_ds_subs_listen(struct sc_ds *ds, void (*due)(void *arg), void *arg)
{
	pthread_mutex_lock(&ds->lock);
	ds->hooks_due = due;
	ds->hooks_arg = arg;
	pthread_mutex_unlock(&ds->lock);
}

int sc_ds_subs_due(struct sc_ds *ds, int64_t until_us,
		   int (*each)(void *arg, uint64_t number, int64_t due_us), void *arg,
		   int64_t *ret_next_us, struct sc_err *err)
{
	struct sc_kv_scan scan = { .table = SC_DS_DUE, .from = SC_SPAN("A") };
	int rc = sc_kv_read(ds->kv, &scan.txn, err);

	*ret_next_us = INT64_MAX;
	while (rc >= 0 && (rc = sc_kv_scan_next(&scan, err)) == 1 && scan.key.len == 17 &&
	       scan.key.data[0] == 'A') {
		int64_t at_us = sc_ds_key_time(scan.key.data + 1);

		if (at_us > until_us) {
			*ret_next_us = at_us;
			break;
		}
		if (each(arg, sc_get_be64(scan.key.data + 9), at_us) != 0)
			break;
	}
	sc_kv_scan_done(&scan);
	sc_kv_abort(&scan.txn);
	return rc < 0 ? rc : 0;
}

void sc_ds_delivery_init(struct sc_ds_delivery *d)
{
	*d = (struct sc_ds_delivery){ .due_us = INT64_MAX };
	sc_bytes_init(&d->url, URL_ROOM);
	sc_bytes_init(&d->body, BODY_ROOM);
}

void sc_ds_delivery_done(struct sc_ds_delivery *d)
{
	sc_bytes_done(&d->url);
	sc_bytes_done(&d->body);
}

static int put_body(struct sc_kv_txn *txn, const struct sc_ds_keys *keys,
		    const struct sc_ds_sub *sub, int64_t now_us, struct sc_bytes *out,
		    size_t *ret_pending, struct sc_err *err)
{
	struct sc_jsonw w = sc_jsonw_bytes(out);
	int rc;

	sc_jsonw_object(&w, NULL);
	sc_jsonw_utf8(&w, "subscription_id", sub->id);
	sc_jsonw_str(&w, "wake_id", sub->wake_id);
	sc_jsonw_u64(&w, "generation", sub->generation);
	rc = sc_ds_sub_view_streams(txn, NULL, sub, true, &w, ret_pending, err);
	sc_ds_sub_put_url(&w, "callback_url", sub->base, sub->prefix, sub->id, "/callback");
	if (rc == 0)
		rc = sc_ds_sub_put_token(&w, "callback_token", keys, sub, now_us, err);
	return rc < 0 ? rc : sc_jsonw_finish(&w);
}

static int fill(struct sc_kv_txn *txn, const struct sc_ds_keys *keys, const struct sc_ds_sub *sub,
		int64_t now_us, struct sc_ds_delivery *d, struct sc_err *err)
{
	size_t pending = 0;
	int rc = sc_bytes_put(&d->url, sub->url.data, sub->url.len);

	d->number = sub->number;
	d->generation = sub->generation;
	d->due_us = sub->attempt_us;
	d->attempts = sub->attempts;
	memcpy(d->wake_id, sub->wake_id, sizeof(d->wake_id));
	if (rc == 0)
		rc = put_body(txn, keys, sub, now_us, &d->body, &pending, err);
	if (rc < 0)
		return rc == SC_E_NOMEM ? sc_err_nomem(err, "cannot prepare a delivery") : rc;
	if (!pending)
		sc_bytes_clear(&d->body);
	return 1;
}

int sc_ds_subs_delivery(struct sc_ds *ds, uint64_t number, int64_t now_us, struct sc_ds_delivery *d,
			struct sc_err *err)
{
	struct sc_kv_txn *txn = NULL;
	struct sc_ds_sub_row row;
	int rc = sc_kv_read(ds->kv, &txn, err);

	if (rc < 0)
		return rc;
	sc_ds_sub_row_init(&row);
	sc_bytes_clear(&d->url);
	sc_bytes_clear(&d->body);
	rc = sc_ds_sub_load(txn, number, &row, err);
	if (rc == 1)
		rc = row.sub.attempt_us <= now_us ? fill(txn, ds->keys, &row.sub, now_us, d, err)
						  : 0;
	sc_ds_sub_row_done(&row);
	sc_kv_abort(&txn);
	return rc;
}
