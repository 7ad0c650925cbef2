/*
 * store/store_internal.h: what a place does, behind the face; shared by the files of this room.
 *
 * Owns      as store.h; the state of a place belongs to its kind.
 * Errors    as store.h. Keys were checked.
 * Safety    as store.h.
 */
#ifndef SC_STORE_STORE_INTERNAL_H
#define SC_STORE_STORE_INTERNAL_H

#include "crypto/digest.h"
#include "store/place.h"
#include "store/request.h"
#include "store/store.h"

/* The face takes NULL for an error; behind it there is always one, whose code is looked at. */
#define NEED_ERR(err) \
	struct sc_err own_; \
	if (!(err)) \
	(err) = &own_

/* Which bytes: LEN from AT on, or the last LEN. */
struct sc_window {
	uint64_t at;
	size_t len;
	bool tail;
};

struct sc_store_ops {
	int (*put)(struct sc_store *store, const char *key, const struct sc_source *source, const char *only_if,
		   struct sc_store_info *ret_info, struct sc_err *err);
	int (*read)(struct sc_store *store, const char *key, const struct sc_window *window, void *ret_data,
		    size_t *ret_len, struct sc_store_info *ret_info, struct sc_err *err);
	/* For sc_fetch_read: a GET with the header RANGE, whose body goes to INTO. */
	int (*get)(struct sc_store *store, const char *key, const char *range, void *into, size_t size,
		   struct sc_answer *ret_answer, struct sc_err *err);
	/* The same GET, not yet sent; returns NULL without memory. A directory has none. */
	struct sc_transfer *(*prepare)(struct sc_store *store, const char *key, const char *range, void *into,
				       size_t size);
	int (*head)(struct sc_store *store, const char *key, struct sc_store_info *ret_info, struct sc_err *err);
	int (*verify)(struct sc_store *store, const char *key, uint64_t size, const unsigned char *sha256,
		      struct sc_err *err);
	/* NULL without stored checksums */
	int (*is_unchanged)(struct sc_store *store, const char *key, uint64_t size, struct sc_err *err);
	int (*list)(struct sc_store *store, const struct sc_store_listing *what, sc_store_each *each, void *arg,
		    struct sc_err *err);
	int (*drop)(struct sc_store *store, const char *key, struct sc_err *err);
	int (*sweep)(struct sc_store *store, const char *prefix, int64_t before_us, uint64_t *ret_removed,
		     struct sc_err *err);
};

/* How the server wants an ETag in If-Match. */
enum sc_etag_form { SC_ETAG_UNKNOWN, SC_ETAG_QUOTED, SC_ETAG_UNQUOTED };

struct sc_store {
	const struct sc_store_ops *ops;
	struct sc_place place;
	struct sc_store_settings settings; /* defaults filled in; ca_file is NULL */
	struct sc_link *link;              /* s3, web */
	struct sc_aws aws;                 /* s3 */
	char *bucket_url;                  /* s3 */
	enum sc_etag_form etag_form;       /* s3 */
	bool reports_decay, counts_500;    /* s3: see store/decay.h */
	char controls[2][SC_STORE_KEY_MAX + 1];
	const struct stat *original;       /* folder: during sc_store_put_private */
	char *synced;                      /* folder: the one last written to, whose folders above are on disk */
};

extern const struct sc_store_ops sc_folder_ops, sc_s3_ops, sc_web_ops;

/* Sets the object of an error that was set: the URL of KEY. Returns err->code. */
int sc_store_on(const struct sc_store *store, const char *key, struct sc_err *err);
/* SC_E_DATA unless the object that INFO describes has SIZE bytes. */
int sc_store_check_size(const struct sc_store *store, const char *key, const struct sc_store_info *info, uint64_t size,
			struct sc_err *err);
/* Sets SC_E_DATA for an object with other bytes than were uploaded. */
int sc_store_differs(const struct sc_store *store, const char *key, struct sc_err *err);
/* SC_E_DATA unless reading the object gives these bytes. */
int sc_store_verify_by_reading(struct sc_store *store, const char *key, uint64_t size, const unsigned char *sha256,
			       struct sc_err *err);

/* s3 and web */
int sc_fetch_read(struct sc_store *store, const char *key, const struct sc_window *w, void *ret_data,
		  size_t *ret_len, struct sc_store_info *ret_info, struct sc_err *err);
struct sc_transfer *sc_fetch_prepare(struct sc_store *store, const char *key, uint64_t at, size_t len, void *into);
/* Whether a successful response holds the bytes that W requested. */
bool sc_fetch_is_window(const struct sc_answer *a, const struct sc_window *w, struct sc_store_info *ret_info);
int sc_fetch_head_result(struct sc_store *store, const char *key, const struct sc_answer *a,
			 struct sc_store_info *ret_info, struct sc_err *err);

/* After a GET has FAILED with SC_E_UNAVAILABLE: that code, or SC_E_DATA if the object is at fault. */
int sc_decay_judge(struct sc_store *store, const char *key, const struct sc_answer *failed,
		   struct sc_store_info *ret_info, struct sc_err *err);

/* s3 */
int sc_s3_open(struct sc_store *store, struct sc_err *err);
/* One signed request for an object (KEY) or the bucket (NULL), QUERY in canonical form or NULL;
 * HEADERS end with NULL. */
struct sc_s3_call {
	const char *method, *key, *query, *tried;
	const char *headers[8];
	const struct sc_source *body;
	const struct sc_sums *sums; /* of the body; NULL: none */
	char *into;
	size_t into_size;
	bool slow, once, conflict_is_final;
	struct sc_transfer **prepare; /* as in struct sc_request; credentials are not renewed */
};
int sc_s3_call(struct sc_store *store, const struct sc_s3_call *call, struct sc_answer *ret_answer,
		struct sc_err *err);
/* Appends NAME=VALUE in canonical form; the caller adds names in sorted order. */
int sc_s3_put_parameter(struct sc_bytes *query, const char *name, struct sc_span value);
/* Replaces INTO with a name from a listing. false: it is malformed or too long. */
bool sc_s3_copy_name(struct sc_bytes *into, struct sc_span text, bool url_encoded);
/* The longest start of VALUE that can be signed in a query; see sc_request_plus_bug. */
struct sc_span sc_s3_signable(const struct sc_store *store, const struct sc_bytes *value);
/* Appends KEY as the bucket names it, that is after the store's prefix. */
int sc_s3_full_key(const struct sc_store *store, const char *key, struct sc_bytes *out);
/* "Content-MD5: ..." and the like; empty where the sum is not known. */
struct sc_s3_sum_headers {
	char sha256[96], md5[64];
};
void sc_s3_sum_headers(const struct sc_sums *sums, struct sc_s3_sum_headers *ret_headers);
int sc_s3_head(struct sc_store *store, const char *key, struct sc_store_info *ret_info, struct sc_err *err);
/* The object holds these bytes: by size and checksums, or by reading it; SC_E_DATA if not. */
struct sc_s3_want {
	uint64_t size;
	const struct sc_sums *sums;
	const char *multipart_etag; /* "...-N" without quotes, or NULL */
};
/* The header SC_REQUEST_UPLOADED for an upload of these bytes. */
#define SC_S3_UPLOADED_SIZE 160
void sc_s3_uploaded_header(const struct sc_s3_want *want, char ret_header[SC_S3_UPLOADED_SIZE]);
int sc_s3_is_unchanged(struct sc_store *store, const char *key, uint64_t size, struct sc_err *err);
int sc_s3_holds(struct sc_store *store, const char *key, const struct sc_s3_want *want, struct sc_store_info *ret_info,
		struct sc_err *err);
/* sc_s3_call under the condition ONLY_IF, which takes one more header; SC_E_BUSY if it is false. */
int sc_s3_call_if(struct sc_store *store, const struct sc_s3_call *call, const char *only_if,
		  struct sc_answer *ret_answer, struct sc_err *err);
#define SC_S3_NEEDS_CONDITIONS "use a provider that supports conditional writes; see sc-s3(7)"
enum sc_verdict sc_s3_judge(const struct sc_request *request, struct sc_answer *answer,
		struct sc_err *err);

/* large objects */
int sc_multipart_put(struct sc_store *store, const char *key, const struct sc_source *source, const char *only_if,
		     struct sc_store_info *ret_info, struct sc_err *err);
int sc_multipart_sweep(struct sc_store *store, const char *prefix, int64_t before_us, uint64_t *ret_removed,
		       struct sc_err *err);

int sc_listing_run(struct sc_store *store, const struct sc_store_listing *what, sc_store_each *each, void *arg,
		   struct sc_err *err);

#endif
