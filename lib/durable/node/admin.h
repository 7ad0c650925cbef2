/*
 * durable/node/admin.h: the operations that change a store in a bucket from outside its nodes.
 *
 * Errors    those of durable/node/bucket.h, and as noted.
 * Safety    the calls block. None of them fences a running owner.
 */
#ifndef SC_DURABLE_NODE_ADMIN_H
#define SC_DURABLE_NODE_ADMIN_H

#include "cli/say.h"
#include "durable/engine.h"

struct sc_ds_admin_options {
	const char *store;
	const char *token_file, *ca, *cert, *key; /* for the request to the owner; may be NULL */
	void (*say)(enum sc_level level, const char *fields, const char *format, ...);
};

/*
 * Runs CALL, a trim or a seal, at its shard's owner. Without one, takes the lease and runs it here.
 * Returns 0 if call->answer holds the result. SC_E_UNAVAILABLE if an owner that keeps its lease
 * cannot be reached, SC_E_NOAUTH if it rejects the token.
 */
int sc_ds_admin_call(const struct sc_ds_admin_options *options, struct sc_ds_call *call,
		     struct sc_err *err);

/*
 * Copies the local store in DIRECTORY to a new store at URL with SHARDS shards, and compares the
 * copy with it. The new store exists only after success. SC_E_CANTCREAT if there is one already.
 */
int sc_ds_import(const char *directory, const char *url, unsigned shards,
		 void (*warn)(const struct sc_err *err), struct sc_err *err);

#endif
