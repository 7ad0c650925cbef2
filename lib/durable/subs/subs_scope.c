/* subs_scope.c: whether a subscription involves only streams that a request may use. */
#include "durable/subs/subs_internal.h"

static bool allows(const struct sc_ds_sub_request *r, struct sc_span name)
{
	return r->allows(r->allows_arg, name);
}

static bool allows_settings(const struct sc_ds_sub_request *r, const struct sc_ds_sub *sub)
{
	if (sub->pattern.data && !allows(r, sc_ds_glob_stem(sub->pattern)))
		return false;
	return !sub->wake_stream.data || allows(r, sub->wake_stream);
}

static bool allows_request(const struct sc_ds_sub_request *r)
{
	for (size_t i = 0; i < r->stream_count; i++)
		if (!allows(r, r->streams[i]))
			return false;
	return allows_settings(r, &r->asked);
}

/* 1, 0, or a negative code. */
static int allows_stored(struct sc_kv_txn *txn, const struct sc_ds_sub_request *r,
			 const struct sc_ds_sub *sub, struct sc_err *err)
{
	struct sc_ds_key key = { .len = 0 };
	struct sc_ds_link link;
	int rc;

	/* If it was created under another --prefix, its names mean other streams. */
	if (!sc_span_equal(sub->prefix, r->prefix) || !allows_settings(r, sub))
		return 0;
	while ((rc = sc_ds_link_next(txn, sub->number, false, &key, &link, err)) == 1)
		if (!allows(r, sc_span_skip(link.path, sub->prefix.len)))
			return 0;
	return rc < 0 ? rc : 1;
}

static int refuse(struct sc_ds_answer *answer, const char *message)
{
	sc_ds_sub_refuse(answer, SC_DS_SUB_TOKEN_INVALID, message);
	answer->status = 403;
	return 0;
}

int sc_ds_sub_check_scope(struct sc_kv_txn *txn, const struct sc_ds_sub_request *request,
			  struct sc_ds_answer *answer, struct sc_err *err)
{
	struct sc_ds_sub_row row;
	int rc;

	if (!request->allows)
		return 1;
	if (!allows_request(request))
		return refuse(answer, "the streams, the wake stream and all matches of the pattern "
				      "must have this token's prefix; a/** also matches a, so use "
				      "a/*/**");
	sc_ds_sub_row_init(&row);
	rc = sc_ds_sub_find(txn, request->id, &row, err);
	if (rc == 1)
		rc = allows_stored(txn, request, &row.sub, err);
	else if (rc == 0)
		rc = 1;
	sc_ds_sub_row_done(&row);
	if (rc == 0)
		return refuse(answer, "this subscription has streams outside this token's prefix; "
				      "use another id or token");
	return rc;
}
