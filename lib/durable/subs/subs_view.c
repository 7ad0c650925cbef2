/* subs_view.c: subscriptions as JSON. */
#include "durable/subs/subs_internal.h"

#include "base/hex.h"

#define TEXT_MAX 16384 /* of a URL or a token */

static void put_text(struct sc_jsonw *w, const char *name, struct sc_span text)
{
	if (text.data)
		sc_jsonw_utf8(w, name, text);
}

static void put_position(struct sc_jsonw *w, const char *name, uint64_t position, bool fresh)
{
	char text[SC_DS_OFFSET_TEXT] = "-1";

	if (!fresh)
		sc_ds_offset_format(position, text);
	sc_jsonw_str(w, name, text);
}

void sc_ds_sub_put_url(struct sc_jsonw *w, const char *name, struct sc_span base,
		       struct sc_span prefix, struct sc_span id, const char *what)
{
	char text[TEXT_MAX];
	struct sc_bytes url = sc_bytes_fixed(text, sizeof(text));

	sc_jsonw_check(w, SC_BYTES_JOIN(&url, base, prefix,
					sc_span_str(id.data ? "__ds/subscriptions/" : "__ds/")));
	sc_jsonw_check(w, sc_percent_encode(&url, id, "-_.!~*'()")); /* as encodeURIComponent */
	sc_jsonw_check(w, sc_bytes_puts(&url, what));
	sc_jsonw_span(w, name, sc_bytes_span(&url));
}

int sc_ds_sub_put_token(struct sc_jsonw *w, const char *name, const struct sc_ds_keys *keys,
			const struct sc_ds_sub *sub, int64_t now_us, struct sc_err *err)
{
	char text[TEXT_MAX];
	struct sc_bytes token = sc_bytes_fixed(text, sizeof(text));
	int rc = sc_ds_token_put(keys, sub->id, sub->generation, now_us, &token, err);

	sc_jsonw_utf8(w, name, sc_bytes_span(&token));
	return rc;
}

/* Leaves its object open. */
static void put_link(struct sc_jsonw *w, const struct sc_ds_sub *sub, const struct sc_ds_link *link)
{
	sc_jsonw_object(w, NULL);
	put_text(w, "path", sc_span_skip(link->path, sub->prefix.len));
	sc_jsonw_str(w, "link_type", link->by_name ? "explicit" : "glob");
	put_position(w, "acked_offset", link->acked, link->fresh);
}

static void put_webhook(struct sc_jsonw *w, const struct sc_ds_keys *keys, struct sc_span base,
			const struct sc_ds_sub *sub)
{
	sc_jsonw_object(w, "webhook");
	put_text(w, "url", sub->url);
	sc_jsonw_object(w, "signing");
	sc_jsonw_str(w, "alg", "ed25519");
	sc_jsonw_str(w, "kid", sc_ds_keys_id(keys));
	sc_ds_sub_put_url(w, "jwks_url", base, sub->prefix, sc_span(NULL, 0), "jwks.json");
	sc_jsonw_end(w);
	sc_jsonw_end(w);
}

int sc_ds_sub_view(struct sc_kv_txn *txn, const struct sc_ds_keys *keys, struct sc_span base,
		   const struct sc_ds_sub *sub, int status, struct sc_ds_answer *answer,
		   struct sc_err *err)
{
	struct sc_jsonw w = sc_ds_sub_respond(answer, status);
	struct sc_ds_key key = { .len = 0 };
	struct sc_ds_link link;
	int rc;

	put_text(&w, "id", sub->id);
	put_text(&w, "subscription_id", sub->id);
	sc_jsonw_str(&w, "type", sub->type == SC_DS_WEBHOOK ? "webhook" : "pull-wake");
	put_text(&w, "pattern", sub->pattern);
	sc_jsonw_array(&w, "streams");
	while ((rc = sc_ds_link_next(txn, sub->number, false, &key, &link, err)) == 1) {
		put_link(&w, sub, &link);
		sc_jsonw_end(&w);
	}
	sc_jsonw_end(&w);
	if (sub->type == SC_DS_WEBHOOK)
		put_webhook(&w, keys, base, sub);
	put_text(&w, "wake_stream", sub->wake_stream);
	sc_jsonw_u64(&w, "lease_ttl_ms", sub->lease_ms);
	sc_jsonw_time(&w, "created_at", sub->created_us);
	sc_jsonw_str(&w, "status", sc_ds_sub_is_failing(sub) ? "failed" : "active");
	put_text(&w, "description", sub->description);
	return sc_jsonw_finish_line(&w) < 0 ? sc_err_nomem(err, "cannot describe a subscription")
					    : rc;
}

struct listing {
	struct sc_kv_txn *txn;
	struct sc_ds_work *work;
	const struct sc_ds_sub *sub;
	bool told;
	struct sc_jsonw *out;
	size_t count, pending;
};

/* The links with something pending, or (PENDING false) the others. What came behind a wake that
 * tells of what it told is left to the next one. */
static int list(struct listing *l, bool pending, struct sc_err *err)
{
	struct sc_ds_key key = { .len = 0 };
	struct sc_ds_link link;
	uint64_t tail;
	bool has;
	int rc = 1;

	while (rc == 1 && l->count < SC_DS_TOLD_MAX) {
		rc = sc_ds_link_next(l->txn, l->sub->number, pending, &key, &link, err);
		if (rc != 1)
			break;
		rc = sc_ds_tail_of(l->txn, l->work, link.path, &tail, err);
		if (rc < 0)
			break;
		rc = 1;
		has = sc_ds_link_pending(&link, tail);
		if (has != pending ||
		    (l->told && has && link.told_generation != l->sub->generation))
			continue;
		if (l->told && has)
			tail = link.told;
		put_link(l->out, l->sub, &link);
		put_position(l->out, "tail_offset", tail, false);
		sc_jsonw_bool(l->out, "has_pending", sc_ds_link_pending(&link, tail));
		sc_jsonw_end(l->out);
		l->count++;
		l->pending += sc_ds_link_pending(&link, tail);
	}
	return rc < 0 ? rc : 0;
}

int sc_ds_sub_view_streams(struct sc_kv_txn *txn, struct sc_ds_work *work,
			   const struct sc_ds_sub *sub, bool told, struct sc_jsonw *out,
			   size_t *ret_pending, struct sc_err *err)
{
	struct listing l = { .txn = txn, .work = work, .sub = sub, .told = told, .out = out };
	int rc;

	sc_jsonw_array(out, "streams");
	rc = list(&l, true, err);
	if (rc == 0)
		rc = list(&l, false, err);
	sc_jsonw_end(out);
	*ret_pending = l.pending;
	return rc;
}
