/*
 * store/listing.c: the objects of a bucket, a page at a time (ListObjectsV2).
 *
 * Where libcurl cannot sign a '+', the query avoids it: the prefix is cut before it and the result
 * filtered here, and a page is requested by the last key instead of by its token.
 */
#include <stdio.h>

#include "base/parse.h"
#include "base/file.h"
#include "store/store_internal.h"
#include "store/xml.h"

#define TRIED "cannot list"
#define KEY_ROOM 1400 /* a key of S3 and more */

/* A listing under way; texts without NUL bytes. */
struct walk {
	struct sc_store *store;
	const struct sc_store_listing *what;
	sc_store_each *each;
	void *arg;
	size_t prefix_len; /* of the store's own prefix with its '/', which keys do not show */
	struct sc_bytes key, etag, token, last;
	struct sc_bytes asked;         /* the token of this page */
	struct sc_bytes prefix, after; /* as the bucket names them */
	struct sc_bytes page_end;      /* the last name on this page, wanted or not */
	bool widened;                  /* the server is asked for a shorter prefix */
	struct sc_store_item item;
	bool truncated, url_encoded;
	struct sc_bytes folders; /* of this page, each with its NUL */
	size_t folders_given;    /* bytes of them */
};

static const struct sc_store_item directory = { .etag = "", .folder = true };

static bool signable(const struct walk *w, const struct sc_bytes *value)
{
	return sc_s3_signable(w->store, value).len == value->len;
}

static int assign(struct sc_bytes *into, const struct sc_bytes *from)
{
	sc_bytes_clear(into);
	return sc_bytes_put(into, from->data, from->len);
}

/* Replaces a token that cannot be signed by the last name of its page, if that is progress. */
static int avoid_token(struct walk *w)
{
	if (signable(w, &w->token) || !signable(w, &w->page_end))
		return 0;
	if (!sc_bytes_str(&w->page_end) || !sc_bytes_str(&w->after))
		return SC_E_NOMEM;
	if (strcmp(w->page_end.data, w->after.data) <= 0)
		return 0;
	sc_bytes_clear(&w->token);
	return assign(&w->after, &w->page_end);
}

/* In the order of the names, as signing wants it. */
static int make_query(const struct walk *w, struct sc_bytes *query)
{
	int rc = 0;

	if (w->token.len)
		rc = sc_s3_put_parameter(query, "continuation-token",
					 sc_span(w->token.data, w->token.len));
	if (rc == 0 && w->what->folders && !w->widened)
		rc = sc_s3_put_parameter(query, "delimiter", SC_SPAN("/"));
	if (rc == 0)
		rc = sc_s3_put_parameter(query, "encoding-type", SC_SPAN("url"));
	if (rc == 0)
		rc = sc_s3_put_parameter(query, "list-type", SC_SPAN("2"));
	if (rc == 0 && w->prefix.len)
		rc = sc_s3_put_parameter(query, "prefix", sc_s3_signable(w->store, &w->prefix));
	if (rc == 0 && w->after.len && signable(w, &w->after))
		rc = sc_s3_put_parameter(query, "start-after",
					 sc_span(w->after.data, w->after.len));
	return rc;
}

static int strange(const struct walk *w, const char *why, struct sc_err *err)
{
	sc_err_set(err, SC_E_PROTOCOL, TRIED, "%s", why);
	sc_store_on(w->store, "", err);
	return sc_err_next(err, "check that the endpoint is an S3 server");
}

static int copy_text(struct sc_bytes *into, const struct sc_xml *xml, bool encoded,
		     struct sc_err *err)
{
	if (!sc_s3_copy_name(into, xml->text, encoded))
		return sc_err_set(err, SC_E_PROTOCOL, TRIED,
				  "a key in the listing is too long or invalid");
	return 0;
}

/* Not the "folder" itself, which some tools create as an empty object, nor a name that no call here
 * would take. */
static bool could_be_ours(const char *key, bool folder)
{
	char copy[SC_STORE_KEY_MAX + 2];
	size_t len = strlen(key);

	if (len == 0 || len >= sizeof(copy))
		return false;
	memcpy(copy, key, len + 1);
	if (folder && copy[len - 1] == '/')
		copy[len - 1] = 0;
	return sc_place_check_key(copy, NULL) == 0;
}

/* A key or folder was read whole: hand it on. Returns what each() does. */
static int give(struct walk *w, char *key, size_t len, struct sc_store_item item,
		struct sc_err *err)
{
	size_t skip = w->prefix_len;
	const char *last = sc_bytes_str(&w->last);
	char *slash;

	sc_bytes_clear(&w->page_end);
	if (!last || sc_bytes_put(&w->page_end, key, len) < 0)
		return sc_err_nomem(err, TRIED);
	if (w->widened && !sc_span_starts(sc_span(key, len), sc_bytes_span(&w->prefix)))
		return 0;
	/* what the delimiter would have done */
	if (w->widened && w->what->folders && (slash = strchr(key + w->prefix.len, '/'))) {
		slash[1] = 0;
		len = strlen(key);
		item = directory;
	}
	if (len < skip || strlen(key) != len ||
	    (*w->store->place.prefix &&
	     (memcmp(key, w->store->place.prefix, skip - 1) || key[skip - 1] != '/')))
		return strange(w, "the server lists a key that was not requested", err);
	key += skip;
	if (!could_be_ours(key, item.folder) || (item.folder && !strcmp(key, last)))
		return 0;
	/* a server may not know start-after together with a delimiter */
	if (w->what->after && strcmp(key, w->what->after) <= 0)
		return 0;
	if (strcmp(key, last) <= 0 && *last) {
		sc_err_set(err, SC_E_PROTOCOL, TRIED,
			   "the server lists '%s' after '%s', out of order", key, last);
		return sc_store_on(w->store, "", err);
	}
	sc_bytes_clear(&w->last);
	if (sc_bytes_puts(&w->last, key) < 0)
		return sc_err_nomem(err, TRIED);
	item.key = key;
	return w->each(w->arg, &item, err);
}

/*
 * Keys and folders come as two runs, each in order, so a page is read twice when it has both:
 * merged by key. Folders are rare: they are kept, keys are streamed.
 */
static int give_folders(struct walk *w, const char *before, struct sc_err *err)
{
	int rc = 0;

	while (rc == 0 && w->folders_given < w->folders.len) {
		char *name = w->folders.data + w->folders_given;

		if (before && strcmp(name, before) > 0)
			break;
		w->folders_given += strlen(name) + 1;
		rc = give(w, name, strlen(name), directory, err);
	}
	return rc;
}

/* The first pass, because EncodingType may follow the names that it applies to. */
static int read_page_head(void *arg, const struct sc_xml *xml, struct sc_err *err)
{
	struct walk *w = arg;

	if (sc_xml_ends(xml, "") && strcmp(xml->name, "ListBucketResult") != 0)
		return strange(w, "the response is not a listing", err);
	if (sc_xml_ends(xml, "IsTruncated"))
		w->truncated = sc_span_is(xml->text, "true");
	else if (sc_xml_ends(xml, "EncodingType"))
		w->url_encoded = sc_span_is(xml->text, "url");
	else if (sc_xml_ends(xml, "NextContinuationToken"))
		return copy_text(&w->token, xml, false, err);
	return 0;
}

static int read_folders(void *arg, const struct sc_xml *xml, struct sc_err *err)
{
	struct walk *w = arg;
	int rc;

	if (!sc_xml_ends(xml, "CommonPrefixes/Prefix") || !xml->text.len)
		return 0;
	rc = copy_text(&w->key, xml, w->url_encoded, err);
	if (rc == 0 && SC_BYTES_JOIN(&w->folders, sc_bytes_span(&w->key), SC_SPAN("\0")) < 0)
		rc = sc_err_nomem(err, TRIED);
	return rc;
}

static int read_contents(void *arg, const struct sc_xml *xml, struct sc_err *err)
{
	struct walk *w = arg;
	int rc;

	if (!xml->end && xml->depth == 2) {
		memset(&w->item, 0, sizeof(w->item));
		sc_bytes_clear(&w->key);
		sc_bytes_clear(&w->etag);
	}
	if (sc_xml_ends(xml, "Contents/Key"))
		return copy_text(&w->key, xml, w->url_encoded, err);
	if (sc_xml_ends(xml, "Contents/ETag"))
		return copy_text(&w->etag, xml, false, err);
	if (sc_xml_ends(xml, "Contents/Size") && !sc_u64_parse(xml->text, &w->item.size))
		return strange(w, "a size in the listing is not a number", err);
	if (sc_xml_ends(xml, "Contents/LastModified") &&
	    !sc_parse_timestamp(xml->text.data, &w->item.modified_us))
		w->item.modified_us = 0;
	if (!sc_xml_ends(xml, "Contents"))
		return 0;
	w->item.etag = sc_bytes_str(&w->etag);
	if (!w->item.etag || !sc_bytes_str(&w->key))
		return sc_err_nomem(err, TRIED);
	rc = give_folders(w, w->key.data, err);
	return rc ? rc : give(w, w->key.data, w->key.len, w->item, err);
}

static int read_page(struct walk *w, struct sc_span page, struct sc_err *err)
{
	int rc;

	w->truncated = w->url_encoded = false;
	if (assign(&w->asked, &w->token) < 0)
		return sc_err_nomem(err, TRIED);
	sc_bytes_clear(&w->token);
	sc_bytes_clear(&w->folders);
	w->folders_given = 0;
	rc = sc_xml_read(page, read_page_head, w, err);
	if (rc == 0 && w->truncated && !w->token.len)
		rc = strange(w, "the listing is truncated but has no continuation token", err);
	if (rc == 0 && w->truncated &&
	    sc_span_equal(sc_bytes_span(&w->token), sc_bytes_span(&w->asked)))
		rc = strange(w, "the listing does not end: the server repeats a page", err);
	if (rc == 0)
		rc = sc_xml_read(page, read_folders, w, err);
	if (rc == 0)
		rc = sc_xml_read(page, read_contents, w, err);
	return rc ? rc : give_folders(w, NULL, err);
}

static int next_page(struct walk *w, struct sc_err *err)
{
	struct sc_s3_call call = { .method = "GET", .tried = TRIED };
	struct sc_bytes query;
	struct sc_answer a;
	int rc;

	sc_bytes_init(&query, 16384);
	if (avoid_token(w) < 0 || make_query(w, &query) < 0 || !sc_bytes_str(&query)) {
		sc_bytes_done(&query);
		return sc_err_nomem(err, TRIED);
	}
	call.query = query.data;
	rc = sc_s3_call(w->store, &call, &a, err);
	if (rc == 0)
		rc = read_page(w, sc_bytes_span(&a.body), err);
	if (rc == SC_E_PROTOCOL && err && !err->object[0])
		sc_store_on(w->store, "", err);
	sc_request_answer_done(&a);
	sc_bytes_done(&query);
	return rc;
}

int sc_listing_run(struct sc_store *store, const struct sc_store_listing *what, sc_store_each *each,
		   void *arg, struct sc_err *err)
{
	struct walk w = {
		.store = store, .what = what, .each = each, .arg = arg, .truncated = true
	};
	int rc = 0;

	w.prefix_len = *store->place.prefix ? strlen(store->place.prefix) + 1 : 0;
	sc_bytes_init(&w.key, KEY_ROOM);
	sc_bytes_init(&w.etag, KEY_ROOM);
	sc_bytes_init(&w.last, KEY_ROOM);
	sc_bytes_init(&w.token, 8192);
	sc_bytes_init(&w.asked, 8192);
	sc_bytes_init(&w.folders, 4u << 20);
	sc_bytes_init(&w.prefix, KEY_ROOM);
	sc_bytes_init(&w.after, KEY_ROOM);
	sc_bytes_init(&w.page_end, KEY_ROOM);
	if (sc_s3_full_key(store, what->prefix ? what->prefix : "", &w.prefix) < 0 ||
	    (what->after && *what->after && sc_s3_full_key(store, what->after, &w.after) < 0))
		rc = sc_err_nomem(err, TRIED);
	w.widened = !signable(&w, &w.prefix);
	while (rc == 0 && w.truncated)
		rc = next_page(&w, err);
	sc_bytes_done(&w.prefix);
	sc_bytes_done(&w.after);
	sc_bytes_done(&w.page_end);
	sc_bytes_done(&w.key);
	sc_bytes_done(&w.etag);
	sc_bytes_done(&w.last);
	sc_bytes_done(&w.token);
	sc_bytes_done(&w.asked);
	sc_bytes_done(&w.folders);
	return rc < 0 ? rc : 0;
}
