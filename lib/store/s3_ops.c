/* store/s3_ops.c: the S3 back end, built from the requests of s3.c, multipart.c and listing.c. */
#include "store/decay.h"
#include "store/store_internal.h"

static struct sc_s3_call range_request(const char *key, const char *range, void *into, size_t size)
{
	return (struct sc_s3_call){ .method = "GET",
				    .key = key,
				    .tried = "cannot read",
				    .headers = { range },
				    .into = into,
				    .into_size = size };
}

static int s3_get(struct sc_store *store, const char *key, const char *range, void *into,
		  size_t size, struct sc_answer *ret_answer, struct sc_err *err)
{
	struct sc_s3_call call = range_request(key, range, into, size);

	return sc_s3_call(store, &call, ret_answer, err);
}

static struct sc_transfer *s3_prepare(struct sc_store *store, const char *key, const char *range,
				      void *into, size_t size)
{
	struct sc_transfer *transfer = NULL;
	struct sc_s3_call call = range_request(key, range, into, size);
	struct sc_answer none;
	struct sc_err ignored;

	call.prepare = &transfer;
	return sc_s3_call(store, &call, &none, &ignored) == 0 ? transfer : NULL;
}

static int s3_verify(struct sc_store *store, const char *key, uint64_t size,
		     const unsigned char *sha256, struct sc_err *err)
{
	struct sc_sums sums = { .has_md5 = false };
	struct sc_s3_want want = { .size = size, .sums = &sums };
	struct sc_store_info info;

	if (!sc_store_repairs_decay(store)) {
		int rc = sc_store_verify_by_reading(store, key, size, sha256, err);

		if (rc == 0 || !sc_err_has_cause(err, SC_CAUSE_OFFLINE))
			return rc;
		sc_err_clear(err);
	}
	memcpy(sums.sha256, sha256, sizeof(sums.sha256));
	return sc_s3_holds(store, key, &want, &info, err);
}

static int s3_put(struct sc_store *store, const char *key, const struct sc_source *source,
		  const char *only_if, struct sc_store_info *ret_info, struct sc_err *err)
{
	struct sc_sums sums;
	struct sc_s3_want want = { .size = source->len, .sums = &sums };
	struct sc_s3_sum_headers sum;
	char uploaded[SC_S3_UPLOADED_SIZE];
	struct sc_s3_call call = {
		.method = "PUT", .key = key, .tried = "cannot put", .body = source, .sums = &sums
	};
	struct sc_answer a;
	int rc;

	if (source->len > store->settings.multipart_bytes)
		return sc_multipart_put(store, key, source, only_if, ret_info, err);
	if (sc_digest_source(source, NULL, NULL, &sums, err) < 0)
		return sc_store_on(store, key, err);
	sc_s3_sum_headers(&sums, &sum);
	sc_s3_uploaded_header(&want, uploaded);
	call.headers[0] = "Content-Type: application/octet-stream";
	call.headers[1] = store->aws.send_md5 && sums.has_md5 ? sum.md5 : sum.sha256;
	call.headers[2] = uploaded;
	rc = sc_s3_call_if(store, &call, only_if, &a, err);
	if (rc == 0) {
		rc = sc_s3_holds(store, key, &want, ret_info, err);
	} else if (rc == SC_E_BUSY && a.tries > 1) {
		/* an earlier try, of which no answer came, may have done it */
		struct sc_err other;
		int held = sc_s3_holds(store, key, &want, ret_info, &other);

		rc = held == 0 ? 0 : held == SC_E_DATA || held == SC_E_NOLOG ? rc : held;
		if (rc < 0 && rc == held && err)
			*err = other;
	}
	sc_request_answer_done(&a);
	return rc;
}

static int s3_drop(struct sc_store *store, const char *key, struct sc_err *err)
{
	struct sc_s3_call call = { .method = "DELETE", .key = key, .tried = "cannot delete" };
	struct sc_answer a;
	int rc = sc_s3_call(store, &call, &a, err);

	if (rc == SC_E_NOLOG && strcmp(a.code, "NoSuchBucket")) {
		sc_err_clear(err);
		rc = 0;
	}
	sc_request_answer_done(&a);
	return rc;
}

const struct sc_store_ops sc_s3_ops = {
	.put = s3_put,
	.read = sc_fetch_read,
	.get = s3_get,
	.prepare = s3_prepare,
	.head = sc_s3_head,
	.verify = s3_verify,
	.is_unchanged = sc_s3_is_unchanged,
	.list = sc_listing_run,
	.drop = s3_drop,
	.sweep = sc_multipart_sweep,
};
