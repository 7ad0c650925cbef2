/*
 * cluster/descriptor.h: store.json, which marks a prefix in a bucket as a store that nodes share.
 *
 * Only the name in a descriptor ever changes. All data is below data/ID/, so an import can prepare a
 * store under a new ID and publish it with one write. lib/formats.md describes the layout.
 *
 * Errors    those of store/store.h; SC_E_CONFIG for a store or a prefix that cannot be used.
 * Safety    any number of machines may create or import at once; one of them wins.
 */
#ifndef SC_CLUSTER_DESCRIPTOR_H
#define SC_CLUSTER_DESCRIPTOR_H

#include <limits.h>

#include "base/clock.h"
#include "store/store.h"

#define SC_DESCRIPTOR_FORMAT 1
#define SC_DESCRIPTOR_KEY_SIZE 128
#define SC_DESCRIPTOR_SHARDS_MAX 256

struct sc_descriptor {
	const char *kind; /* the caller sets these two, and the store must match */
	unsigned shards;  /* 0 accepts any count, and creates one shard; becomes the store's count */
	char id[SC_UUID_TEXT];
	char secret[SC_UUID_TEXT]; /* by which nodes recognize each other; never shown */
	char name[NAME_MAX + 1];   /* of a log; "": none was recorded */
};

/* Writes nothing. SC_E_NOLOG if there is no store. */
int sc_descriptor_read(struct sc_store *store, struct sc_descriptor *d, struct sc_err *err);
/* Fails if the store was deleted or replaced since D was read. */
int sc_descriptor_check(struct sc_store *store, const struct sc_descriptor *d, struct sc_err *err);
/* For writers: fails unless the server has the conditional writes that leases and SlateDB need. */
int sc_descriptor_check_server(struct sc_store *store, struct sc_err *err);
/* For writers: also checks the server, and creates the store if the prefix is empty.
 * Returns 1 if it did, otherwise 0. */
int sc_descriptor_ensure(struct sc_store *store, struct sc_descriptor *d, struct sc_err *err);
/* For changing the name in D, which has been read from the store. ONLY_IF is as for sc_store_put. */
int sc_descriptor_put(struct sc_store *store, const struct sc_descriptor *d, const char *only_if,
		      struct sc_err *err);
/* "data/ID/NAME" */
void sc_descriptor_key(const struct sc_descriptor *d, const char *name,
		       char ret_key[SC_DESCRIPTOR_KEY_SIZE]);

/* Chooses the ID under which the caller then writes. Nodes refuse the prefix until the commit.
 * Both fail with SC_E_CANTCREAT if a store exists. */
int sc_descriptor_begin_import(struct sc_store *store, struct sc_descriptor *d, struct sc_err *err);
int sc_descriptor_commit_import(struct sc_store *store, const struct sc_descriptor *d,
				struct sc_err *err);
/* After the commit: deletes the import's marker and the data of unfinished imports. */
int sc_descriptor_clean_imports(struct sc_store *store, const struct sc_descriptor *d,
				struct sc_err *err);

#endif
