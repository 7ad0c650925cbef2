/*
 * store/s3.c: objects of S3 and its look-alikes.
 *
 * An upload carries only one checksum, MD5 or SHA-256, because Cloudflare R2 rejects two. The
 * server is then asked for the object's size and checksum. If it returns none that can be compared
 * (an encrypting server's ETag is not an MD5), the object is read back. Both checksums are also
 * stored as user metadata, so that the same comparison is possible later, without the local file.
 */
#include <stdio.h>
#include <stdlib.h>

#include "base/base64.h"
#include "base/file.h"
#include "base/hex.h"
#include "store/credentials.h"
#include "store/store_internal.h"

#define DENIED_RENEW_MS 60000
#define SHA256_OF_NOTHING "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"

/* --- requests
 * ------------------------------------------------------------------------------------------------ */

static int set_up(struct sc_store *store, struct sc_err *err)
{
	struct sc_bytes url;
	char *made = NULL;
	int rc = sc_aws_load(store->settings.anonymous, &store->aws, err);

	if (rc < 0)
		return rc;
	sc_bytes_init(&url, 8192);
	rc = sc_aws_bucket_url(&store->aws, store->place.bucket, &url, err);
	if (rc == 0 && sc_bytes_str(&url))
		made = strdup(url.data);
	if (rc == 0 && !made)
		rc = sc_err_nomem(err, "cannot open archive");
	if (rc == 0) {
		free(store->bucket_url);
		store->bucket_url = made;
	}
	sc_bytes_done(&url);
	return rc;
}

int sc_s3_open(struct sc_store *store, struct sc_err *err)
{
	int rc = set_up(store, err);

	return rc < 0 ? rc
		      : sc_request_link_new(&store->settings, store->aws.ca_file, &store->link,
					    err);
}

static int make_url(const struct sc_store *store, const struct sc_s3_call *call,
		    struct sc_bytes *out)
{
	const char *prefix = store->place.prefix;
	int rc = sc_bytes_puts(out, store->bucket_url);

	if (rc == 0 && call->key) {
		rc = sc_bytes_putc(out, '/');
		if (rc == 0 && *prefix)
			rc = sc_place_encode(out, sc_span_str(prefix), true);
		if (rc == 0 && *prefix)
			rc = sc_bytes_putc(out, '/');
		if (rc == 0)
			rc = sc_place_encode(out, sc_span_str(call->key), true);
	} else if (rc == 0 && store->aws.style == SC_AWS_VIRTUAL) {
		rc = sc_bytes_putc(out, '/');
	}
	if (rc == 0 && call->query)
		rc = sc_bytes_putf(out, "?%s", call->query);
	return rc == 0 && sc_bytes_str(out) ? 0 : -1;
}

int sc_s3_full_key(const struct sc_store *store, const char *key, struct sc_bytes *out)
{
	const char *prefix = store->place.prefix;

	return sc_bytes_putf(out, "%s%s%s", prefix, *prefix ? "/" : "", key);
}

int sc_s3_put_parameter(struct sc_bytes *query, const char *name, struct sc_span value)
{
	int rc = sc_bytes_putf(query, "%s%s=", query->len ? "&" : "", name);

	return rc < 0 ? rc : sc_place_encode(query, value, false);
}

bool sc_s3_copy_name(struct sc_bytes *into, struct sc_span text, bool url_encoded)
{
	sc_bytes_clear(into);
	return (url_encoded ? sc_percent_decode(into, text, SC_PERCENT_PLUS)
			    : sc_bytes_put(into, text.data, text.len)) == 0;
}

struct sc_span sc_s3_signable(const struct sc_store *store, const struct sc_bytes *value)
{
	const char *plus = value->len ? memchr(value->data, '+', value->len) : NULL;
	bool signs = store->aws.keys.id || store->aws.process;

	if (plus && signs && sc_request_plus_bug(store->link))
		return sc_span(value->data, (size_t)(plus - value->data));
	return sc_span(value->data, value->len);
}

/* The request was sent despite its '+', because a distribution may have patched its libcurl. */
static int explain_plus_bug(const struct sc_store *store, const struct sc_s3_call *call,
			    struct sc_err *err)
{
	sc_err_set(err, SC_E_CONFIG, call->tried,
		   "the server's page token or upload id contains '+', which libcurl %s signs "
		   "incorrectly",
		   sc_request_plus_bug(store->link));
	sc_store_on(store, call->key ? call->key : "", err);
	return sc_err_next(err, "use libcurl 8.19 or later; see sc-s3(7)");
}

/* HEADER, a zero-filled buffer of SIZE bytes, is large enough. */
static void put_sum(char *header, size_t size, const char *name, const void *sum, size_t len)
{
	struct sc_bytes text = sc_bytes_fixed(header, size - 1);

	(void)sc_bytes_puts(&text, name);
	(void)sc_base64_put(&text, sc_span(sum, len));
}

void sc_s3_sum_headers(const struct sc_sums *sums, struct sc_s3_sum_headers *ret_headers)
{
	memset(ret_headers, 0, sizeof(*ret_headers));
	put_sum(ret_headers->sha256, sizeof(ret_headers->sha256),
		"x-amz-checksum-sha256: ", sums->sha256, sizeof(sums->sha256));
	if (sums->has_md5)
		put_sum(ret_headers->md5, sizeof(ret_headers->md5), "Content-MD5: ", sums->md5,
			sizeof(sums->md5));
}

static int attempt_call(struct sc_store *store, const struct sc_s3_call *call,
			struct sc_answer *ret_answer, struct sc_err *err)
{
	char payload[22 + 65] = "x-amz-content-sha256: " SHA256_OF_NOTHING;
	struct sc_bytes url, token;
	struct sc_request r = { .method = call->method,
				.tried = call->tried,
				.sign = store->aws.keys.id ? &store->aws : NULL,
				.body = call->body,
				.into = call->into,
				.into_size = call->into_size,
				.slow = call->slow,
				.once = call->once,
				.prepare = call->prepare,
				.conflict_is_final = call->conflict_is_final };
	size_t n = 0;
	int rc;

	sc_bytes_init(&url, 16384);
	sc_bytes_init(&token, 65536);
	if (call->sums)
		sc_hex_encode(payload + 22, call->sums->sha256, sizeof(call->sums->sha256));
	rc = make_url(store, call, &url);
	if (rc == 0 && store->aws.keys.token)
		rc = sc_bytes_putf(&token, "x-amz-security-token: %s", store->aws.keys.token);
	for (; rc == 0 && n < 8 && call->headers[n]; n++)
		r.headers[n] = call->headers[n];
	if (store->aws.keys.id)
		r.headers[n++] = payload;
	if (rc == 0 && token.len)
		r.headers[n++] = sc_bytes_str(&token);
	r.url = url.data;
	if (rc < 0 || (token.len && !r.headers[n - 1])) {
		memset(ret_answer, 0, sizeof(*ret_answer));
		rc = sc_err_nomem(err, call->tried);
	} else {
		rc = sc_request_run(store->link, &r, sc_s3_judge, ret_answer, err);
	}
	if (rc < 0)
		sc_store_on(store, call->key ? call->key : "", err);
	sc_bytes_wipe(&token);
	sc_bytes_done(&url);
	return rc;
}

static int fetch_keys(struct sc_store *store, struct sc_err *err)
{
	return store->aws.process ? sc_credentials_get(&store->aws, &store->settings, err) : 0;
}

/* After the server's REJECTION: true if the files or credential_process now supply other keys. */
static bool renew(struct sc_store *store, const struct sc_answer *rejection)
{
	/* AccessDenied is usually the policy and only rarely a revoked session. */
	int64_t min_age_ms = strcmp(rejection->code, "AccessDenied") ? 0 : DENIED_RENEW_MS;
	struct sc_aws old = store->aws;
	bool other;

	if (old.process)
		sc_credentials_reject(&old.keys, min_age_ms, &store->settings);
	memset(&store->aws, 0, sizeof(store->aws));
	if (set_up(store, NULL) < 0) {
		sc_aws_done(&store->aws);
		store->aws = old;
		return false;
	}
	other = fetch_keys(store, NULL) == 0 && !sc_keys_equal(&old.keys, &store->aws.keys);
	sc_aws_done(&old);
	return other;
}

int sc_s3_call(struct sc_store *store, const struct sc_s3_call *call, struct sc_answer *ret_answer,
	       struct sc_err *err)
{
	int rc = call->prepare ? 0 : fetch_keys(store, err);

	if (rc < 0) {
		memset(ret_answer, 0, sizeof(*ret_answer));
		return rc;
	}
	rc = attempt_call(store, call, ret_answer, err);
	if (rc == SC_E_NOAUTH && renew(store, ret_answer)) {
		unsigned earlier = ret_answer->tries - 1; /* attempts that may have taken effect */

		sc_request_answer_done(ret_answer);
		rc = attempt_call(store, call, ret_answer, err);
		ret_answer->tries += earlier;
	}
	if (!strcmp(ret_answer->code, "SignatureDoesNotMatch") && call->query &&
	    strstr(call->query, "%2B") && sc_request_plus_bug(store->link))
		return explain_plus_bug(store, call, err);
	return rc;
}

/* --- what is there
 * ------------------------------------------------------------------------------------------- */

/* RET_SUMS, unless NULL, gets the response's headers, with the stored checksums. */
static int head(struct sc_store *store, const char *key, struct sc_store_info *ret_info,
		struct sc_answer *ret_sums, struct sc_err *err)
{
	struct sc_s3_call call = { .method = "HEAD",
				   .key = key,
				   .tried = "cannot look up",
				   .headers = { ret_sums ? "x-amz-checksum-mode: ENABLED"
							 : NULL } };
	struct sc_answer a;
	int rc = sc_s3_call(store, &call, &a, err);

	if (rc == 0) {
		rc = sc_fetch_head_result(store, key, &a, ret_info, err);
	} else if (rc == SC_E_NOLOG) {
		/* the answer to HEAD has no body to say which of them */
		sc_err_set(err, rc, call.tried, "no such object, or no such bucket");
		sc_store_on(store, key, err);
		sc_err_field_int(err, "http_status", 404);
	}
	sc_request_answer_done(&a);
	if (ret_sums)
		*ret_sums = a;
	return rc;
}

int sc_s3_head(struct sc_store *store, const char *key, struct sc_store_info *ret_info,
	       struct sc_err *err)
{
	return head(store, key, ret_info, NULL, err);
}

/* --- what goes up
 * -------------------------------------------------------------------------------------------- */

void sc_s3_uploaded_header(const struct sc_s3_want *want, char ret_header[SC_S3_UPLOADED_SIZE])
{
	char sha256[48] = "", md5[33] = "";

	put_sum(sha256, sizeof(sha256), "", want->sums->sha256, sizeof(want->sums->sha256));
	if (want->sums->has_md5)
		sc_hex_encode(md5, want->sums->md5, sizeof(want->sums->md5));
	snprintf(ret_header, SC_S3_UPLOADED_SIZE, SC_REQUEST_UPLOADED ": %s,%s", sha256,
		 want->multipart_etag ? want->multipart_etag : md5);
}

/* Whether the server reports one of the checksums in UPLOADED, a value of SC_REQUEST_UPLOADED. */
static bool reports_checksum(const struct sc_answer *a, const char *uploaded)
{
	struct sc_span etag = sc_span_str(uploaded), sha256 = sc_span_split(&etag, ',');
	char quoted[SC_STORE_ETAG_SIZE];

	snprintf(quoted, sizeof(quoted), "\"%.*s\"", (int)etag.len, etag.data);
	return (sha256.len && sc_span_is(sha256, a->sha256)) ||
	       (etag.len && !strcmp(quoted, a->etag));
}

/* A multipart object's checksum and ETag are digests of its parts' digests, and end in "-PARTS". */
static bool reports_whole_sha256(const struct sc_answer *a)
{
	return a->sha256[0] && !strchr(a->sha256, '-') && !strchr(a->etag, '-');
}

int sc_s3_is_unchanged(struct sc_store *store, const char *key, uint64_t size, struct sc_err *err)
{
	struct sc_store_info info;
	struct sc_answer a;
	int rc = head(store, key, &info, &a, err);

	if (rc == 0)
		rc = sc_store_check_size(store, key, &info, size, err);
	if (rc < 0 || !a.uploaded[0])
		return rc;
	if (reports_checksum(&a, a.uploaded))
		return 1;
	/* Another ETag proves nothing: encryption and copying in parts also change it. */
	return reports_whole_sha256(&a) ? sc_store_differs(store, key, err) : 0;
}

int sc_s3_holds(struct sc_store *store, const char *key, const struct sc_s3_want *want,
		struct sc_store_info *ret_info, struct sc_err *err)
{
	char header[SC_S3_UPLOADED_SIZE];
	struct sc_store_info info;
	struct sc_answer a;
	int rc = head(store, key, &info, &a, err);

	if (rc == 0)
		rc = sc_store_check_size(store, key, &info, want->size, err);
	sc_s3_uploaded_header(want, header);
	if (rc == 0 && !reports_checksum(&a, strchr(header, ' ') + 1))
		rc = sc_store_verify_by_reading(store, key, want->size, want->sums->sha256, err);
	if (rc == 0) {
		memcpy(info.sha256, want->sums->sha256, sizeof(info.sha256));
		info.hashed = true;
		*ret_info = info;
	}
	return rc;
}
