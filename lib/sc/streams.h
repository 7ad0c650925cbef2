/*
 * <sc/streams.h>: the Durable Streams engine of sc-streams(1), without HTTP. See libsc(3).
 *
 * Ownership  The caller closes each handle, readers before their store. Arguments other than the
 *            store are not used after a call returns.
 * Errors     A negative sc_error_code. ret_ parameters are written only on success.
 * Threads    Any number of threads may share a store; one thread at a time for each reader. Handles
 *            do not survive fork(2).
 *
 * Every change is on disk, or in the bucket, when its function returns.
 */
#ifndef SC_SC_STREAMS_H
#define SC_SC_STREAMS_H

#include <stddef.h>
#include <stdint.h>

#include <sc/error.h>

#ifdef __cplusplus
extern "C" {
#endif

struct sc_streams;
struct sc_streams_reader;

/* Offsets are the protocol's: opaque strings that sort in stream order. */
#define SC_STREAMS_OFFSET_SIZE 64 /* holds any offset and its NUL */
#define SC_STREAMS_START "-1"
#define SC_STREAMS_END "now"

/* Creates the store if necessary. SC_ERROR_BUSY if another handle or a server has it open. */
int sc_streams_open(const char *directory, struct sc_streams **ret_store, struct sc_error *error);

/* 0 selects a member's default. */
struct sc_streams_bucket_options {
	uint32_t shards;             /* the store's count, or 1 for a new store */
	uint32_t lease_ttl_ms;       /* 15 s */
	uint32_t commit_interval_ms; /* none */
	uint64_t cache_bytes;        /* 1 GiB */
};

/* Opens or creates the store at URL, s3://BUCKET/PREFIX, and takes the leases of all its shards.
 * SC_ERROR_BUSY if another process owns one. After a lost lease, calls fail with SC_ERROR_IO until
 * the store is closed and opened again. OPTIONS may be NULL. */
int sc_streams_open_bucket(const char *url, const char *cache_directory,
			   const struct sc_streams_bucket_options *options,
			   struct sc_streams **ret_store, struct sc_error *error);
void sc_streams_close(struct sc_streams *store); /* accepts NULL */

/* PATH is a URL path such as "/v1/stream/orders". A NULL CONTENT_TYPE is application/octet-stream.
 * Returns 0, or 1 if an open stream with the same settings exists. */
int sc_streams_create(struct sc_streams *store, const char *path, const char *content_type,
		      struct sc_error *error);

/* At most one member is not 0. */
struct sc_streams_expiry {
	uint64_t ttl_s;     /* after the last read or write */
	int64_t expires_us; /* microseconds since 1970 UTC */
};

/* As sc_streams_create, which it equals if EXPIRY is NULL. */
int sc_streams_create_expiring(struct sc_streams *store, const char *path,
			       const char *content_type, const struct sc_streams_expiry *expiry,
			       struct sc_error *error);
/* Creates PATH with the messages of SOURCE before OFFSET (NULL: all). A NULL EXPIRY is the source's.
 * Returns 0, or 1 if that fork exists. */
int sc_streams_fork(struct sc_streams *store, const char *path, const char *source,
		    const char *offset, const struct sc_streams_expiry *expiry,
		    struct sc_error *error);

/* Identifies an append, so that a retry is stored only once. SEQUENCE counts from 0 in each epoch. */
struct sc_streams_producer {
	const char *id;
	uint64_t epoch;
	uint64_t sequence;
};

/* Returns 0, or 1 if PRODUCER has made this append before. RET_OFFSET receives the end of the
 * stream. PRODUCER and RET_OFFSET may be NULL. */
int sc_streams_append(struct sc_streams *store, const char *path, const void *data, size_t size,
		      const struct sc_streams_producer *producer,
		      char ret_offset[SC_STREAMS_OFFSET_SIZE], struct sc_error *error);
/* Ends the stream permanently. It stays readable. */
int sc_streams_close_stream(struct sc_streams *store, const char *path, struct sc_error *error);
int sc_streams_delete(struct sc_streams *store, const char *path, struct sc_error *error);
/* Deletes the messages before OFFSET. */
int sc_streams_trim(struct sc_streams *store, const char *path, const char *offset,
		    struct sc_error *error);
/* Permanently forbids new streams in GROUP: a path up to its first segment that begins with a dot. */
int sc_streams_seal(struct sc_streams *store, const char *group, struct sc_error *error);

/* Members may be added. */
struct sc_streams_info {
	const char *content_type;
	const char *next_offset; /* the end */
	const char *id;          /* differs for a recreated stream */
	struct sc_streams_expiry expiry;
	int closed;
};

/* Does not renew a TTL. The caller frees the result. */
int sc_streams_head(struct sc_streams *store, const char *path, struct sc_streams_info **ret_info,
		    struct sc_error *error);
void sc_streams_info_free(struct sc_streams_info *info); /* accepts NULL */

/* Returns 0 to continue. It may use the store. PATH is valid during the call. */
typedef int (*sc_streams_visitor)(void *arg, const char *path);
/* Visits the streams whose path begins with PREFIX, in byte order. Returns 0, or 1 if VISIT stopped. */
int sc_streams_list(struct sc_streams *store, const char *prefix, sc_streams_visitor visit,
		    void *arg, struct sc_error *error);

/* Owned by the reader, and valid until it is read again or closed. Members may be added. */
struct sc_streams_chunk {
	const char *data; /* whole messages, concatenated or as a JSON array; followed by a NUL */
	size_t size;
	const char *content_type;
	const char *next_offset; /* where to resume after this chunk */
};

/* FROM is an offset of this stream, SC_STREAMS_START or SC_STREAMS_END. */
int sc_streams_reader_open(struct sc_streams *store, const char *path, const char *from,
			   struct sc_streams_reader **ret_reader, struct sc_error *error);
/* Returns 1 and a chunk, 0 if none arrived in TIMEOUT_MS (0: do not wait; -1: no limit), or
 * SC_ERROR_CLOSED after the last chunk of a closed stream. */
int sc_streams_reader_next(struct sc_streams_reader *reader, int timeout_ms,
			   const struct sc_streams_chunk **ret_chunk, struct sc_error *error);
/* Returns a descriptor that the reader owns. Whenever it is readable, call sc_streams_reader_next
 * with a timeout of 0 until that returns 0. */
int sc_streams_reader_fd(struct sc_streams_reader *reader, struct sc_error *error);
void sc_streams_reader_close(struct sc_streams_reader *reader); /* accepts NULL */

#ifdef __cplusplus
}
#endif

#endif
