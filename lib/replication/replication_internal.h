/* replication/replication_internal.h: what the files of this module share. */
#ifndef SC_REPLICATION_REPLICATION_INTERNAL_H
#define SC_REPLICATION_REPLICATION_INTERNAL_H

#include <pthread.h>
#include <stdatomic.h>

#include "cluster/bucket.h"
#include "cluster/tenure.h"
#include "archive/archive_url.h"
#include "archive/compare/holdings.h"
#include "log/replica/applier.h"
#include "replication/replication.h"
#include "slatedb/db.h"
#include "slatedb/wal.h"

/* site.c: one thread's connection to the store. */
struct sc_site {
	const struct sc_replication_options *o;
	struct sc_bucket bucket;
	struct sc_slate_settings slate; /* with the `stop` callback of all its waits */
};

/* Makes no request. Close SITE after a failure too. */
int sc_site_open(struct sc_site *site, const struct sc_replication_options *options,
		 bool (*stop)(void *arg), void *stop_arg, struct sc_err *err);
void sc_site_close(struct sc_site *site);
bool sc_site_stopped(const struct sc_site *site, struct sc_err *err); /* true sets SC_E_TIMEOUT */
void sc_site_warn(const struct sc_replication_options *options, const struct sc_err *err);
/* The mark of a replica of this store. */
void sc_site_mark(const struct sc_site *site, uint64_t revision, struct sc_replica_mark *ret_mark);
/* Unless READ_ONLY, this fences the leader. */
int sc_site_open_database(struct sc_site *site, bool read_only, struct sc_slate **ret_db,
			  struct sc_err *err);
/* The base borrows from *ROW, which the caller zeroes before and releases afterwards. */
int sc_site_read_base(struct sc_slate_txn *txn, struct sc_slate_row *row, struct sc_base *ret_base,
		      struct sc_err *err);
int sc_site_read_revision(struct sc_slate_txn *txn, struct sc_revision *revision,
			  struct sc_err *err);
/* Passes each commit that ends at or above OFFSET. A result other than 0 ends it and is returned. */
int sc_site_each_entry(const struct sc_site *site, struct sc_slate_txn *txn, uint64_t offset,
		       int (*each)(void *arg, const struct sc_entry *entry, struct sc_err *err),
		       void *arg, struct sc_err *err);
/* Stores KEY and VALUE, with the changes that TXN already has, and ends TXN. */
int sc_site_commit(struct sc_slate_txn *txn, struct sc_span key, struct sc_span value,
		   struct sc_err *err);
/* The same in a transaction of its own. */
int sc_site_put(struct sc_slate *db, struct sc_span key, struct sc_span value, struct sc_err *err);

/* archived.c: the store's record of what the log's archive holds. */
/* Empty if there is no archive. LOG only has to know the stream id. */
int sc_archived_url(struct sc_site *site, const struct sc_log *log,
		    char ret_url[SC_ARCHIVE_URL_SIZE], struct sc_err *err);
/* Returns RC, of a read from the archive. Unlike a reader, a replica cannot start after damage. */
int sc_archived_advise(int rc, struct sc_err *err);
/* Publishes LOG's record if it owns the archive, and gives it a copy of the store's, which is also
 * left in *SHARED. */
int sc_archived_exchange(struct sc_site *site, const struct sc_log *log,
			 struct sc_archive_record *shared, struct sc_err *err);
/* Warns if the archive is a directory, and the store, which relies on it, is not. */
void sc_archived_warn_local(const struct sc_site *site, const struct sc_archive_record *record);

/* seed.c: creates the replica, without rows, unless it exists. */
int sc_seed_replica(struct sc_site *site, struct sc_err *err);

/* catch_up.c: brings A's replica to the end of TXN, which began after the replica's state was
 * EARLIER. */
int sc_catch_up(struct sc_site *site, struct sc_applier *a, struct sc_slate_txn *txn,
		const struct sc_log_point *earlier, struct sc_err *err);

/* follower.c. Zero it, then set the site. */
struct sc_follower {
	struct sc_site *site;
	struct sc_applier applier;
	struct sc_slate_wal *wal;
	uint64_t wal_file; /* the last one seen */
	bool tailing;      /* the replica has the commits up to that file */
};

/* After 0, the replica has every commit that was acknowledged before the call. */
int sc_follower_poll(struct sc_follower *f, struct sc_err *err);
/* Releases everything. It may be polled again. */
void sc_follower_reset(struct sc_follower *f);

/* leader.c: the terms of a candidate. */
struct sc_leader {
	const struct sc_replication_options *o;
	struct sc_holder holder;
	struct sc_tenure *tenure;
	struct sc_log_remote remote;
	char name[SC_LEASE_URL_SIZE]; /* in the lease */
	void (*wake)(void *arg);      /* asks for a round of maintenance */
	void *arg;

	/* The term thread's. A reference to the tenure keeps `db` open. */
	struct sc_site site;
	struct sc_applier applier;
	struct sc_slate *db;
	int64_t reported_us;

	pthread_mutex_t write_lock; /* for the write transaction, and all that follows */
	uint64_t rows, revision;    /* in the store */
	struct sc_bytes value;
	atomic_bool failed;   /* the replica may lack a stored change */
	atomic_bool conflict; /* the append in progress was refused by the bucket */
};

/* Set `wake` and `arg` first, in a zeroed struct. Close L after a failure too. */
int sc_leader_open(struct sc_leader *l, const struct sc_site *like, struct sc_err *err);
void sc_leader_close(struct sc_leader *l);
bool sc_leader_leads(struct sc_leader *l); /* accepts a zeroed one */
/* Records in the replica's status that it was in sync at SYNCED_US. LEADS_US: -1 leaves it. */
void sc_report_status(const struct sc_replication_options *options, const struct sc_log *log,
		      int64_t synced_us, int64_t leads_us, uint64_t wal_file);

/* These two need a reference to the tenure. LOG writes for the leader. */
/* prune.c: deletes some commits that the store need not keep. 1: there may be more. */
int sc_prune_store(struct sc_site *site, struct sc_leader *l, struct sc_log *log,
		   const struct sc_archive_record *shared, struct sc_err *err);
/* request.c: makes the change that is waiting, if any. */
int sc_request_serve(struct sc_site *site, struct sc_leader *l, struct sc_log *log,
		     struct sc_err *err);
/* Submits CHANGE and waits for the leader's response, as sc_replication_change. */
int sc_request_submit(struct sc_site *site, struct sc_leader *l, const struct sc_change *change,
		      struct sc_err *err);

#endif
