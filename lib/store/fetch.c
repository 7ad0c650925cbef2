/* store/fetch.c: HEAD and ranged GET, which are the same for S3 and a web server. */
#include <stdio.h>

#include "store/store_internal.h"

#define RANGE_SIZE 64

static void info_of(const struct sc_answer *a, uint64_t size, struct sc_store_info *ret_info)
{
	memset(ret_info, 0, sizeof(*ret_info));
	ret_info->size = size;
	ret_info->modified_us = a->modified_us;
	memcpy(ret_info->etag, a->etag, sizeof(ret_info->etag));
}

int sc_fetch_head_result(struct sc_store *store, const char *key, const struct sc_answer *a,
			 struct sc_store_info *ret_info, struct sc_err *err)
{
	if (a->length < 0) {
		sc_err_set(err, SC_E_PROTOCOL, "cannot look up",
			   "the server does not report its size");
		return sc_store_on(store, key, err);
	}
	info_of(a, (uint64_t)a->length, ret_info);
	return 0;
}

static void range_header(const struct sc_window *w, char range[RANGE_SIZE])
{
	if (w->tail)
		snprintf(range, RANGE_SIZE, "Range: bytes=-%zu", w->len);
	else
		snprintf(range, RANGE_SIZE, "Range: bytes=%llu-%llu", (unsigned long long)w->at,
			 (unsigned long long)(w->at + w->len - 1));
}

struct sc_transfer *sc_fetch_prepare(struct sc_store *store, const char *key, uint64_t at,
				     size_t len, void *into)
{
	char range[RANGE_SIZE];

	range_header(&(struct sc_window){ .at = at, .len = len }, range);
	return store->ops->prepare(store, key, range, into, len);
}

bool sc_fetch_is_window(const struct sc_answer *a, const struct sc_window *w,
			struct sc_store_info *ret_info)
{
	if (a->status == 200 && (w->tail || w->at == 0) && a->length == (int64_t)a->into_len) {
		/* the whole object, which is not longer than the range */
		info_of(a, a->into_len, ret_info);
	} else if (a->status == 206 && a->ranged && a->last - a->first + 1 == a->into_len &&
		   (w->tail ? a->last + 1 == a->total : a->first == w->at)) {
		info_of(a, a->total, ret_info);
	} else {
		return false;
	}
	return true;
}

int sc_fetch_read(struct sc_store *store, const char *key, const struct sc_window *w,
		  void *ret_data, size_t *ret_len, struct sc_store_info *ret_info,
		  struct sc_err *err)
{
	char range[RANGE_SIZE];
	struct sc_answer a;
	bool no_ranges = false;
	int rc;

	range_header(w, range);
	rc = store->ops->get(store, key, range, ret_data, w->len, &a, err);
	if (rc < 0 && a.status == 416) {
		/* the range starts after the end, or the object is empty */
		sc_err_clear(err);
		rc = store->ops->head(store, key, ret_info, err);
	} else if (rc == SC_E_UNAVAILABLE) {
		rc = sc_decay_judge(store, key, &a, ret_info, err);
	} else if (rc < 0) {
		no_ranges = rc == SC_E_PROTOCOL && a.status == 0 && !a.ranged;
	} else if (!sc_fetch_is_window(&a, w, ret_info)) {
		sc_err_set(err, SC_E_PROTOCOL, "cannot read",
			   "the server returned the wrong byte range");
		rc = sc_store_on(store, key, err);
		no_ranges = true;
	}
	if (no_ranges && store->place.kind == SC_PLACE_WEB)
		sc_err_next(err, "use a server that supports range requests");
	if (rc == 0)
		*ret_len = a.into_len;
	sc_request_answer_done(&a);
	return rc;
}
