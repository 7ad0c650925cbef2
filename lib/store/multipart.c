/*
 * store/multipart.c: large objects of S3, in parts.
 *
 * Each part goes up with its own checksums and is tried again by itself. The object appears when
 * the upload is completed, whole, and only then is a condition looked at; an upload that fails is
 * aborted, so that nobody pays for its parts. All parts are hashed first, because the request that
 * begins an upload carries the object's metadata.
 */
#include <stdio.h>
#include <stdlib.h>

#include "base/file.h"
#include "base/hex.h"
#include "base/parse.h"
#include "store/store_internal.h"
#include "store/xml.h"

#define TRIED "cannot put"
#define PARTS_MAX 10000
#define UPLOADS_MAX 3
#define ID_MAX 2048
#define ID_TEXT (3 * ID_MAX + 1) /* percent-encoded, with a NUL */
#define QUERY_TEXT (ID_TEXT + 64)

struct upload {
	struct sc_store *store;
	const char *key;
	const struct sc_source *source;
	uint64_t part_bytes;
	unsigned parts;
	struct sc_sums whole, *part_sums;
	char etag[48];          /* the MD5 of the parts' MD5s, and their number */
	struct sc_s3_want want; /* refers to `whole` and `etag` */
	char id[ID_TEXT];
	struct sc_bytes done; /* the XML that completes it */
	unsigned completions; /* requests so far, of all uploads */
	bool conflicted;      /* the last one got 409, after which S3 requires a new upload */
};

static bool encode_id(char ret_text[ID_TEXT], struct sc_span id)
{
	struct sc_bytes text = sc_bytes_fixed(ret_text, ID_TEXT);

	return id.len > 0 && id.len <= ID_MAX && sc_place_encode(&text, id, false) == 0 &&
	       sc_bytes_putc(&text, 0) == 0;
}

static int read_id(void *arg, const struct sc_xml *xml, struct sc_err *err)
{
	struct upload *u = arg;

	if (sc_xml_ends(xml, "UploadId") && !encode_id(u->id, xml->text))
		return sc_err_set(err, SC_E_PROTOCOL, TRIED,
				  "the server returned an invalid upload id");
	if (sc_xml_ends(xml, "") && !u->id[0])
		return sc_err_set(err, SC_E_PROTOCOL, TRIED, "the server returned no upload id");
	return 0;
}

static int begin(struct upload *u, struct sc_err *err)
{
	static const struct sc_source nothing = { .data = "", .fd = -1 };
	char uploaded[SC_S3_UPLOADED_SIZE];
	struct sc_s3_call call = { .method = "POST",
				   .key = u->key,
				   .query = "uploads=",
				   .tried = TRIED,
				   .body = &nothing,
				   .headers = { "Content-Type: application/octet-stream",
						uploaded } };
	struct sc_answer a;
	int rc;

	sc_s3_uploaded_header(&u->want, uploaded);
	u->id[0] = 0;
	rc = sc_s3_call(u->store, &call, &a, err);
	if (rc == 0 && sc_xml_read(sc_bytes_span(&a.body), read_id, u, err) < 0)
		rc = sc_store_on(u->store, u->key, err);
	sc_request_answer_done(&a);
	return rc;
}

static int abort_upload(struct sc_store *store, const char *key, const char *id, bool once,
			struct sc_err *err)
{
	struct sc_s3_call call = {
		.method = "DELETE", .key = key, .tried = "cannot abort the upload of", .once = once
	};
	char query[QUERY_TEXT];
	struct sc_answer a;
	int rc;

	snprintf(query, sizeof(query), "uploadId=%s", id);
	call.query = query;
	rc = sc_s3_call(store, &call, &a, err);
	sc_request_answer_done(&a);
	return rc == SC_E_NOLOG ? 0 : rc;
}

/* Each part is also hashed into the whole object's digest. */
static int add_to_whole(void *whole, struct sc_span chunk, uint64_t at, struct sc_err *err)
{
	(void)at;
	return sc_digest_put(whole, chunk.data, chunk.len, err);
}

static struct sc_source part_of(const struct upload *u, unsigned index)
{
	struct sc_source part = *u->source;
	uint64_t at = index * u->part_bytes;

	part.len = part.len - at < u->part_bytes ? part.len - at : u->part_bytes;
	part.at += at;
	if (part.fd < 0)
		part.data += at;
	return part;
}

static int hash_parts(struct upload *u, struct sc_err *err)
{
	struct sc_digest *whole = NULL, *md5s = NULL;
	struct sc_sums of_md5s = { .has_md5 = false };
	int rc = sc_digest_new(&whole, err);

	if (rc == 0)
		rc = sc_digest_new(&md5s, err);
	for (unsigned i = 0; rc == 0 && i < u->parts; i++) {
		struct sc_source part = part_of(u, i);

		rc = sc_digest_source(&part, add_to_whole, whole, &u->part_sums[i], err);
		if (rc == 0)
			rc = sc_digest_put(md5s, u->part_sums[i].md5, sizeof(of_md5s.md5), err);
	}
	if (rc == 0)
		rc = sc_digest_end(whole, &u->whole, err);
	if (rc == 0)
		rc = sc_digest_end(md5s, &of_md5s, err);
	u->want = (struct sc_s3_want){ .size = u->source->len, .sums = &u->whole };
	if (of_md5s.has_md5) {
		sc_hex_encode(u->etag, of_md5s.md5, sizeof(of_md5s.md5));
		snprintf(u->etag + 32, sizeof(u->etag) - 32, "-%u", u->parts);
		u->want.multipart_etag = u->etag;
	}
	sc_digest_free(md5s);
	sc_digest_free(whole);
	return rc < 0 ? sc_store_on(u->store, u->key, err) : 0;
}

static int put_escaped(struct sc_bytes *xml, const char *text)
{
	int rc = 0;

	for (; rc == 0 && *text; text++)
		rc = *text == '"'   ? sc_bytes_puts(xml, "&quot;")
		     : *text == '&' ? sc_bytes_puts(xml, "&amp;")
		     : *text == '<' ? sc_bytes_puts(xml, "&lt;")
		     : *text == '>' ? sc_bytes_puts(xml, "&gt;")
				    : sc_bytes_putc(xml, *text);
	return rc;
}

static int put_part(struct upload *u, unsigned index, struct sc_err *err)
{
	struct sc_source part = part_of(u, index);
	struct sc_s3_call call = { .method = "PUT", .key = u->key, .tried = TRIED, .body = &part };
	struct sc_s3_sum_headers headers;
	char query[QUERY_TEXT];
	struct sc_answer a;
	int rc;

	snprintf(query, sizeof(query), "partNumber=%u&uploadId=%s", index + 1, u->id);
	call.query = query;
	call.sums = &u->part_sums[index];
	sc_s3_sum_headers(call.sums, &headers);
	call.headers[0] = headers.md5[0] ? headers.md5 : NULL;
	rc = sc_s3_call(u->store, &call, &a, err);
	if (rc == 0 && !a.etag[0]) {
		rc = sc_err_set(err, SC_E_PROTOCOL, TRIED,
				"the server returned no ETag for part %u", index + 1);
		sc_store_on(u->store, u->key, err);
	}
	if (rc == 0 &&
	    (sc_bytes_putf(&u->done, "<Part><PartNumber>%u</PartNumber><ETag>", index + 1) < 0 ||
	     put_escaped(&u->done, a.etag) < 0 || sc_bytes_puts(&u->done, "</ETag></Part>") < 0))
		rc = sc_err_nomem(err, TRIED);
	sc_request_answer_done(&a);
	return rc;
}

/* *RET_OVER: the upload is no more, so there is nothing to abort. */
static int complete(struct upload *u, const char *only_if, bool *ret_over,
		    struct sc_store_info *ret_info, struct sc_err *err)
{
	struct sc_source body = { .data = u->done.data, .fd = -1, .len = u->done.len };
	struct sc_s3_call call = { .method = "POST",
				   .key = u->key,
				   .tried = TRIED,
				   .body = &body,
				   .slow = true,
				   .conflict_is_final = true,
				   .headers = { "Content-Type: application/xml" } };
	char query[QUERY_TEXT];
	struct sc_sums sums;
	struct sc_answer a;
	int rc = sc_digest_data(u->done.data, u->done.len, &sums, err);

	if (rc < 0)
		return rc;
	snprintf(query, sizeof(query), "uploadId=%s", u->id);
	call.query = query;
	call.sums = &sums;
	rc = sc_s3_call_if(u->store, &call, only_if, &a, err);
	*ret_over = rc == 0;
	u->completions += a.tries;
	u->conflicted = a.status == 409;
	if (rc == 0) {
		rc = sc_s3_holds(u->store, u->key, &u->want, ret_info, err);
	} else if ((rc == SC_E_BUSY || rc == SC_E_NOLOG) && u->completions > 1) {
		/* an earlier try, of which no answer came, may have completed it */
		struct sc_err other;

		if (sc_s3_holds(u->store, u->key, &u->want, ret_info, &other) == 0) {
			*ret_over = true;
			rc = 0;
		}
	}
	sc_request_answer_done(&a);
	return rc;
}

static int put_parts(struct upload *u, struct sc_err *err)
{
	int rc = 0;

	sc_bytes_clear(&u->done);
	if (sc_bytes_puts(
		    &u->done,
		    "<CompleteMultipartUpload xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">") <
	    0)
		return sc_err_nomem(err, TRIED);
	for (unsigned i = 0; rc == 0 && i < u->parts; i++)
		rc = put_part(u, i, err);
	if (rc == 0 && sc_bytes_puts(&u->done, "</CompleteMultipartUpload>") < 0)
		rc = sc_err_nomem(err, TRIED);
	return rc;
}

/* No need to send gigabytes to learn that they are not wanted. */
static int look_first(struct sc_store *store, const char *key, struct sc_err *err)
{
	struct sc_store_info info;
	int rc = store->ops->head(store, key, &info, err);

	if (rc == SC_E_NOLOG) {
		sc_err_clear(err);
		return 0;
	}
	if (rc == 0) {
		rc = sc_err_set(err, SC_E_BUSY, TRIED, "it already exists");
		sc_store_on(store, key, err);
	}
	return rc;
}

static int upload_once(struct upload *u, const char *only_if, struct sc_store_info *ret_info,
		       struct sc_err *err)
{
	bool over = false;
	int rc = begin(u, err);

	u->conflicted = false;
	if (rc < 0)
		return rc;
	rc = put_parts(u, err);
	if (rc == 0)
		rc = complete(u, only_if, &over, ret_info, err);
	if (!over && abort_upload(u->store, u->key, u->id, true, NULL) < 0)
		sc_err_field_str(err, "unfinished_upload", u->id);
	return rc;
}

int sc_multipart_put(struct sc_store *store, const char *key, const struct sc_source *source,
		     const char *only_if, struct sc_store_info *ret_info, struct sc_err *err)
{
	struct upload u = { .store = store, .key = key, .source = source };
	int rc = only_if && !strcmp(only_if, "*") ? look_first(store, key, err) : 0;

	if (rc < 0)
		return rc;
	u.part_bytes = store->settings.part_bytes;
	if (source->len / PARTS_MAX >= u.part_bytes)
		u.part_bytes = source->len / PARTS_MAX + 1;
	u.parts = (unsigned)((source->len + u.part_bytes - 1) / u.part_bytes);
	u.part_sums = sc_calloc(u.parts, sizeof(*u.part_sums));
	sc_bytes_init(&u.done, PARTS_MAX * (SC_STORE_ETAG_SIZE * 6 + 80));
	rc = u.part_sums ? hash_parts(&u, err) : sc_err_nomem(err, TRIED);
	if (rc == 0)
		rc = upload_once(&u, only_if, ret_info, err);
	for (int uploads = 1; u.conflicted && uploads < UPLOADS_MAX; uploads++)
		rc = upload_once(&u, only_if, ret_info, err);
	sc_bytes_done(&u.done);
	free(u.part_sums);
	return rc;
}

/* --- uploads that were left
 * ----------------------------------------------------------------------------------- */

struct sweep {
	struct sc_store *store;
	int64_t before_us;
	uint64_t removed;
	struct sc_bytes prefix; /* as the bucket names it; the query may have only its start */
	struct sc_bytes key, key_marker, id_marker;
	char id[ID_TEXT];
	struct sc_bytes query, asked; /* of this page, and of the one before */
	int64_t begun_us;
	bool truncated, url_encoded;
};

static int sweep_one(struct sweep *s, struct sc_err *err)
{
	size_t skip = *s->store->place.prefix ? strlen(s->store->place.prefix) + 1 : 0;
	const char *key = sc_bytes_str(&s->key), *id = s->id;
	int rc;

	if (!key)
		return sc_err_nomem(err, "cannot sweep");
	if (s->key.len <= skip || !*id || s->begun_us == 0 || s->begun_us >= s->before_us ||
	    strncmp(key, s->prefix.data, s->prefix.len) != 0 ||
	    sc_place_check_key(key + skip, NULL) < 0)
		return 0;
	rc = abort_upload(s->store, key + skip, id, false, err);
	if (rc == 0)
		s->removed++;
	return rc;
}

/* false: what the element holds cannot be used. */
static bool sweep_take(struct sweep *s, const struct sc_xml *xml)
{
	if (sc_xml_ends(xml, "IsTruncated"))
		s->truncated = sc_span_is(xml->text, "true");
	else if (sc_xml_ends(xml, "NextKeyMarker"))
		return sc_s3_copy_name(&s->key_marker, xml->text, s->url_encoded);
	else if (sc_xml_ends(xml, "NextUploadIdMarker"))
		return sc_s3_copy_name(&s->id_marker, xml->text, false);
	else if (sc_xml_ends(xml, "Upload/Key"))
		return sc_s3_copy_name(&s->key, xml->text, s->url_encoded);
	else if (sc_xml_ends(xml, "Upload/UploadId"))
		return encode_id(s->id, xml->text);
	else if (sc_xml_ends(xml, "Upload/Initiated"))
		return sc_parse_timestamp(xml->text.data, &s->begun_us);
	return true;
}

/* The first pass, because EncodingType may follow the keys that it applies to. */
static int sweep_prepare(void *arg, const struct sc_xml *xml, struct sc_err *err)
{
	struct sweep *s = arg;

	(void)err;
	if (!xml->end && xml->depth == 1) {
		s->truncated = s->url_encoded = false;
		sc_bytes_clear(&s->key_marker);
		sc_bytes_clear(&s->id_marker);
	} else if (sc_xml_ends(xml, "EncodingType")) {
		s->url_encoded = sc_span_is(xml->text, "url");
	}
	return 0;
}

static int sweep_read(void *arg, const struct sc_xml *xml, struct sc_err *err)
{
	struct sweep *s = arg;

	if (!xml->end && xml->depth == 2) {
		s->begun_us = 0;
		sc_bytes_clear(&s->key);
		s->id[0] = 0;
	} else if (!sweep_take(s, xml)) {
		sc_err_set(err, SC_E_PROTOCOL, "cannot sweep",
			   "the list of uploads cannot be read");
		return sc_store_on(s->store, "", err);
	}
	return sc_xml_ends(xml, "Upload") ? sweep_one(s, err) : 0;
}

/* The same query again would have the same answer, without end. */
static bool moves_on(const struct sweep *s)
{
	return s->key_marker.len && (s->query.len != s->asked.len ||
				     memcmp(s->query.data, s->asked.data, s->query.len) != 0);
}

static int sweep_query(struct sweep *s)
{
	struct sc_bytes *query = &s->query;
	int rc;

	sc_bytes_clear(query);
	rc = sc_bytes_puts(query, "encoding-type=url");
	if (rc == 0 && s->key_marker.len)
		rc = sc_s3_put_parameter(query, "key-marker", sc_bytes_span(&s->key_marker));
	if (rc == 0)
		rc = sc_s3_put_parameter(query, "prefix", sc_s3_signable(s->store, &s->prefix));
	if (rc == 0 && s->id_marker.len)
		rc = sc_s3_put_parameter(query, "upload-id-marker", sc_bytes_span(&s->id_marker));
	if (rc == 0)
		rc = sc_bytes_puts(query, "&uploads=");
	return rc == 0 && sc_bytes_str(query) ? 0 : -1;
}

static int sweep_page(struct sweep *s, struct sc_err *err)
{
	struct sc_s3_call call = { .method = "GET", .tried = "cannot sweep" };
	bool first = s->query.len == 0;
	struct sc_answer a;
	int rc;

	sc_bytes_clear(&s->asked);
	if (sc_bytes_put(&s->asked, s->query.data, s->query.len) < 0 || sweep_query(s) < 0)
		return sc_err_nomem(err, call.tried);
	if (!first && !moves_on(s)) {
		sc_err_set(err, SC_E_PROTOCOL, call.tried, "the list of uploads does not end");
		return sc_store_on(s->store, "", err);
	}
	call.query = s->query.data;
	rc = sc_s3_call(s->store, &call, &a, err);
	if (rc == 0)
		rc = sc_xml_read(sc_bytes_span(&a.body), sweep_prepare, s, err);
	if (rc == 0)
		rc = sc_xml_read(sc_bytes_span(&a.body), sweep_read, s, err);
	sc_request_answer_done(&a);
	return rc;
}

int sc_multipart_sweep(struct sc_store *store, const char *prefix, int64_t before_us,
		       uint64_t *ret_removed, struct sc_err *err)
{
	struct sweep s = { .store = store, .before_us = before_us, .truncated = true };
	int rc = 0;

	sc_bytes_init(&s.key, 4096);
	sc_bytes_init(&s.key_marker, 4096);
	sc_bytes_init(&s.id_marker, ID_MAX);
	sc_bytes_init(&s.query, 32768);
	sc_bytes_init(&s.asked, 32768);
	sc_bytes_init(&s.prefix, 4096);
	if (sc_s3_full_key(store, prefix, &s.prefix) < 0 || !sc_bytes_str(&s.prefix))
		rc = sc_err_nomem(err, "cannot sweep");
	while (rc == 0 && s.truncated)
		rc = sweep_page(&s, err);
	sc_bytes_done(&s.prefix);
	sc_bytes_done(&s.key);
	sc_bytes_done(&s.key_marker);
	sc_bytes_done(&s.id_marker);
	sc_bytes_done(&s.query);
	sc_bytes_done(&s.asked);
	if (rc == 0)
		*ret_removed = s.removed;
	return rc;
}
