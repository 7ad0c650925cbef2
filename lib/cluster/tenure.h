/*
 * cluster/tenure.h: competing for a lease, and the life of the resource that it protects.
 *
 * A term lasts from the start of an open to the end of the close. One thread keeps the lease and
 * another runs the terms, so that neither delays the other. When a term fails, the lease is released
 * and claimed again later. A directed tenure instead makes no request until it is told to.
 *
 * Owns      two threads and the lease. What the options point to is borrowed until close.
 * Safety    open, start, stop and close belong to one thread. The other functions may be called
 *           from any thread and never wait for the bucket.
 */
#ifndef SC_CLUSTER_TENURE_H
#define SC_CLUSTER_TENURE_H

#include "cluster/lease.h"

#define SC_TENURE_START_MS 10000

struct sc_tenure;

struct sc_tenure_options {
	const char *store;
	const struct sc_descriptor *descriptor; /* of that store */
	unsigned shard;
	const struct sc_holder *holder;
	const char *url; /* what the lease says about its holder */
	int64_t ttl_ms;
	bool directed; /* by sc_tenure_claim and sc_tenure_yield */

	/* In the term's thread, in this order. Only `close` follows a failed `open`. */
	int (*open)(void *arg, struct sc_err *err);
	int (*check)(void *arg, bool draining, struct sc_err *err); /* often; an error ends the term */
	void (*end)(void *arg, bool failed); /* makes the holders of references return them */
	void (*close)(void *arg);            /* after the last reference */
	/* In the lease's thread, after each read that names another live holder. May be NULL. */
	void (*observed)(void *arg, const struct sc_lease_record *before,
			 const struct sc_lease_record *now);
	void (*warn)(void *arg, const struct sc_err *err); /* in either thread */
	void *arg;
};

enum sc_tenure_role {
	SC_TENURE_STANDBY,
	SC_TENURE_OPENING, /* holds the lease, but cannot serve yet */
	SC_TENURE_OWNER
};

struct sc_tenure_status {
	enum sc_tenure_role role;
	struct sc_lease_record record;
	char etag[SC_STORE_ETAG_SIZE]; /* of that record */
	bool unreachable; /* not the owner, and no lease request has succeeded for 0.8 TTL */
	bool open_failed; /* the last open did, although the lease was held */
	bool step_failed; /* the last lease request did */
	bool rolled_back, store_gone, abandoned; /* see cluster/lease.h */
	/* If directed: a claim or its term is under way; a term is ending; a claim would be ignored. */
	bool claiming, leaving, resting;
	uint64_t claims, losses, lease_errors;
};

/* Makes no request. */
int sc_tenure_open(const struct sc_tenure_options *options, struct sc_tenure **ret_tenure,
		   struct sc_err *err);
/* Starts competing. If the lease is free, waits up to 10 s for the term's open, and returns its
 * error if no retry would cure it. */
int sc_tenure_start(struct sc_tenure *tenure, struct sc_err *err);
/* A directed tenure starts without waiting. This returns such an error if it has had one since;
 * later ones are warnings. */
int sc_tenure_end_start(struct sc_tenure *tenure, struct sc_err *err);
/* Begins the shutdown without waiting: after the last reference, the term ends and the lease is
 * released. Existing references stay valid. */
void sc_tenure_drain(struct sc_tenure *tenure);
/* Drains and waits for the result. No hook runs afterwards. Accepts one that never started. */
void sc_tenure_stop(struct sc_tenure *tenure);
void sc_tenure_close(struct sc_tenure *tenure);

/* Makes one attempt to get the lease, and keeps it for one term. ETAG and SEEN_MS are as for
 * sc_lease_backdate. */
void sc_tenure_claim(struct sc_tenure *tenure, const char *etag, int64_t seen_ms);
/* Ends that claim or term as a drain does, but allows another claim. */
void sc_tenure_yield(struct sc_tenure *tenure);

/* True, with a reference that delays `close`, if this is the owner. */
bool sc_tenure_acquire(struct sc_tenure *tenure);
void sc_tenure_release(struct sc_tenure *tenure);
/* 0 if no other holder can have written since the term began, otherwise SC_E_BUSY for the rest of
 * the term. Check it after reading and before responding, and just before an open that fences. */
int sc_tenure_check(struct sc_tenure *tenure, struct sc_err *err);
/* 0, or the error of a tenure that has seen its store rolled back. Accepts NULL. */
int sc_tenure_rollback(struct sc_tenure *tenure, struct sc_err *err);
/* Whether an open should give up, in the form of a `stop` callback. */
bool sc_tenure_cancelled(void *tenure);

void sc_tenure_status(struct sc_tenure *tenure, struct sc_tenure_status *ret_status);
/* The holder is absent or unreachable: reads the lease again soon, at a limited rate. */
void sc_tenure_refresh(struct sc_tenure *tenure);

#endif
