/* store/web.c: objects below a URL of any web server: read only, by range requests. */
#include "store/store_internal.h"

static enum sc_verdict say(const struct sc_request *request, struct sc_answer *a, int code,
			   bool retry, const char *next, struct sc_err *err)
{
	sc_err_set(err, code, request->tried, "HTTP status %d", a->status);
	if (next)
		sc_err_next(err, "%s", next);
	sc_err_field_int(err, "http_status", a->status);
	return retry ? SC_VERDICT_RETRY : SC_VERDICT_FINAL;
}

static enum sc_verdict judge(const struct sc_request *request, struct sc_answer *a,
			     struct sc_err *err)
{
	if (a->status / 100 == 2) {
		if (!a->encoded)
			return SC_VERDICT_DONE;
		sc_err_set(err, SC_E_PROTOCOL, request->tried,
			   "the server sends it with a content encoding");
		sc_err_next(err, "switch compression off for it on the server");
		return SC_VERDICT_FINAL;
	}
	switch (a->status) {
	case 401:
	case 403:
		return say(request, a, SC_E_NOAUTH, false, "check the user and password in the URL",
			   err);
	case 404:
	case 410:
		return say(request, a, SC_E_NOLOG, false, NULL, err);
	case 408:
		return say(request, a, SC_E_TIMEOUT, true, NULL, err);
	case 425:
	case 429:
		return say(request, a, SC_E_UNAVAILABLE, true, "reduce the request rate", err);
	case 501:
	case 505:
		return say(request, a, SC_E_PROTOCOL, false, NULL, err);
	}
	if (a->status >= 500)
		return say(request, a, SC_E_UNAVAILABLE, true, NULL, err);
	return say(request, a, SC_E_PROTOCOL, false, NULL, err);
}

static int ask(struct sc_store *store, const char *key, struct sc_request *r,
	       struct sc_answer *ret_answer, struct sc_err *err)
{
	struct sc_bytes url;
	int rc;

	sc_bytes_init(&url, 16384);
	rc = sc_bytes_putf(&url, "%s/", store->place.base);
	if (rc == 0)
		rc = sc_place_encode(&url, sc_span_str(key), true);
	if (rc == 0)
		rc = sc_bytes_puts(&url, store->place.query);
	r->url = sc_bytes_str(&url);
	r->user = store->place.user;
	r->follow = true;
	if (rc < 0 || !r->url) {
		memset(ret_answer, 0, sizeof(*ret_answer));
		rc = sc_err_nomem(err, r->tried);
	} else {
		rc = sc_request_run(store->link, r, judge, ret_answer, err);
	}
	sc_bytes_wipe(&url);
	return rc < 0 ? sc_store_on(store, key, err) : 0;
}

static int web_head(struct sc_store *store, const char *key, struct sc_store_info *ret_info,
		    struct sc_err *err)
{
	struct sc_request r = { .method = "HEAD",
				.tried = "cannot look up",
				.headers = { "Accept-Encoding: identity" } };
	struct sc_answer a;
	int rc = ask(store, key, &r, &a, err);

	if (rc == 0)
		rc = sc_fetch_head_result(store, key, &a, ret_info, err);
	sc_request_answer_done(&a);
	return rc;
}

static struct sc_request range_request(const char *range, void *into, size_t size)
{
	return (struct sc_request){ .method = "GET",
				    .tried = "cannot read",
				    .into = into,
				    .into_size = size,
				    .headers = { "Accept-Encoding: identity", range } };
}

static int web_get(struct sc_store *store, const char *key, const char *range, void *into,
		   size_t size, struct sc_answer *ret_answer, struct sc_err *err)
{
	struct sc_request r = range_request(range, into, size);

	return ask(store, key, &r, ret_answer, err);
}

static struct sc_transfer *web_prepare(struct sc_store *store, const char *key, const char *range,
				       void *into, size_t size)
{
	struct sc_transfer *transfer = NULL;
	struct sc_request r = range_request(range, into, size);
	struct sc_answer none;
	struct sc_err ignored;

	r.prepare = &transfer;
	return ask(store, key, &r, &none, &ignored) == 0 ? transfer : NULL;
}

static int read_only(struct sc_store *store, const char *key, const char *tried, struct sc_err *err)
{
	sc_err_set(err, SC_E_USAGE, tried, "a web server is read-only");
	sc_store_on(store, key, err);
	return sc_err_next(err, "specify a directory or s3://BUCKET/PREFIX");
}

static int web_put(struct sc_store *store, const char *key, const struct sc_source *source,
		   const char *only_if, struct sc_store_info *ret_info, struct sc_err *err)
{
	(void)source;
	(void)only_if;
	(void)ret_info;
	return read_only(store, key, "cannot put", err);
}

static int web_drop(struct sc_store *store, const char *key, struct sc_err *err)
{
	return read_only(store, key, "cannot delete", err);
}

static int web_sweep(struct sc_store *store, const char *prefix, int64_t before_us,
		     uint64_t *ret_removed, struct sc_err *err)
{
	(void)before_us;
	(void)ret_removed;
	return read_only(store, prefix, "cannot sweep", err);
}

static int web_list(struct sc_store *store, const struct sc_store_listing *what,
		    sc_store_each *each, void *arg, struct sc_err *err)
{
	(void)each;
	(void)arg;
	sc_err_set(err, SC_E_USAGE, "cannot list", "a web server cannot list its objects");
	return sc_store_on(store, what->prefix ? what->prefix : "", err);
}

const struct sc_store_ops sc_web_ops = {
	.put = web_put,
	.read = sc_fetch_read,
	.get = web_get,
	.prepare = web_prepare,
	.head = web_head,
	.verify = sc_store_verify_by_reading,
	.list = web_list,
	.drop = web_drop,
	.sweep = web_sweep,
};
