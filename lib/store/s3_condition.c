/*
 * store/s3_condition.c: conditional writes to S3.
 *
 * RFC 9110 requires quotes around the ETag in If-Match, and so does Cloudflare R2, but some
 * versions of Ceph match only an unquoted one. Each handle learns the form from its first
 * replacement: it drops the quotes only if the server refuses an ETag that is still current.
 */
#include <stdio.h>

#include "store/store_internal.h"

static bool is_create(const char *only_if)
{
	return strcmp(only_if, SC_STORE_ABSENT) == 0;
}

static int send_as(struct sc_store *store, const struct sc_s3_call *call, const char *only_if,
		   enum sc_etag_form form, struct sc_answer *ret_answer, struct sc_err *err)
{
	struct sc_s3_call conditional = *call;
	struct sc_span value = sc_span_str(only_if);
	char header[SC_STORE_ETAG_SIZE + 32];
	size_t n = 0;
	int rc;

	if (form == SC_ETAG_UNQUOTED && value.len > 2 && value.data[0] == '"')
		value = sc_span(value.data + 1, value.len - 2);
	snprintf(header, sizeof(header), "%s: %.*s",
		 is_create(only_if) ? "If-None-Match" : "If-Match", (int)value.len, value.data);
	while (conditional.headers[n])
		n++;
	conditional.headers[n] = header;
	rc = sc_s3_call(store, &conditional, ret_answer, err);
	if (rc == 0 && !is_create(only_if))
		store->etag_form = form;
	return rc;
}

/* 0 if the object still has ETAG, SC_E_BUSY if not. */
static int check_current(struct sc_store *store, const char *key, const char *etag,
			 struct sc_err *err)
{
	struct sc_store_info info;
	int rc = store->ops->head(store, key, &info, err);

	return rc == SC_E_NOLOG || (rc == 0 && strcmp(info.etag, etag) != 0) ? SC_E_BUSY : rc;
}

static int send_in_either_form(struct sc_store *store, const struct sc_s3_call *call,
			       const char *etag, struct sc_answer *answer, struct sc_err *err)
{
	static const enum sc_etag_form forms[] = { SC_ETAG_QUOTED, SC_ETAG_UNQUOTED };

	for (size_t i = 0; i < sizeof(forms) / sizeof(forms[0]); i++) {
		int rc = send_as(store, call, etag, forms[i], answer, err);

		if (rc != SC_E_BUSY)
			return rc;
		rc = check_current(store, call->key, etag, err);
		if (rc < 0)
			return rc;
		sc_request_answer_done(answer);
	}
	sc_err_set(err, SC_E_CONFIG, call->tried,
		   "the server rejects If-Match with the current ETag, both quoted and unquoted");
	sc_store_on(store, call->key, err);
	return sc_err_next(err, SC_S3_NEEDS_CONDITIONS);
}

int sc_s3_call_if(struct sc_store *store, const struct sc_s3_call *call, const char *only_if,
		  struct sc_answer *ret_answer, struct sc_err *err)
{
	const char *reason;
	int rc;

	if (!only_if)
		return sc_s3_call(store, call, ret_answer, err);
	if (is_create(only_if) || store->etag_form != SC_ETAG_UNKNOWN)
		rc = send_as(store, call, only_if, store->etag_form, ret_answer, err);
	else
		rc = send_in_either_form(store, call, only_if, ret_answer, err);
	if (ret_answer->status == 501)
		return sc_err_next(err, SC_S3_NEEDS_CONDITIONS);
	if (rc == SC_E_BUSY)
		reason = is_create(only_if) ? "it already exists" : "it was replaced concurrently";
	else if (rc == SC_E_NOLOG && strcmp(ret_answer->code, "NoSuchKey") == 0)
		reason = "it no longer exists";
	else
		return rc;
	sc_err_set(err, SC_E_BUSY, call->tried, "%s", reason);
	sc_store_on(store, call->key, err);
	sc_err_field_int(err, "http_status", ret_answer->status);
	return SC_E_BUSY;
}
