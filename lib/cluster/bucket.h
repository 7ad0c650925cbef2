/*
 * cluster/bucket.h: the connection to a store that nodes share, and where its databases are.
 *
 * Errors    those of cluster/descriptor.h and slatedb/settings.h.
 * Safety    a handle stays in one thread.
 */
#ifndef SC_CLUSTER_BUCKET_H
#define SC_CLUSTER_BUCKET_H

#include "cluster/descriptor.h"

struct sc_bucket {
	const char *url; /* borrowed */
	struct sc_store *store;
	struct sc_descriptor descriptor; /* the caller reads or creates it */
	bool (*stop)(void *arg);         /* as given to open */
	void *stop_arg;
};

/* Checks the URL's scheme and loads SlateDB. */
int sc_bucket_check(const char *url, struct sc_err *err);
/* Includes that check, and makes no request. STOP may be NULL. Close B after a failure too. */
int sc_bucket_open(struct sc_bucket *b, const char *url, const char *kind, bool (*stop)(void *arg),
		   void *stop_arg, struct sc_err *err);
void sc_bucket_close(struct sc_bucket *b);
/* Whether the store has objects outside URL, which a backup would miss. WARNING then names the places. */
bool sc_bucket_is_scattered(const char *url, struct sc_err *warning);
/* The URL of a shard's database. */
int sc_bucket_database(const struct sc_bucket *b, unsigned shard, char ret_url[SC_STORE_URL_SIZE],
		       struct sc_err *err);
/* Makes the data of a new store in a directory no more open than the directory ORIGINAL. */
int sc_bucket_conceal(const struct sc_bucket *b, const char *original, struct sc_err *err);

#endif
