/* store/probe.c: checking that a store enforces the conditional writes that fence other writers. */
#include <stdio.h>

#include "base/clock.h"
#include "store/store_internal.h"

/* A write whose condition is false must be refused. HEADER names the condition in the error. */
static int expect_refusal(struct sc_store *store, const char *key, const char *only_if,
			  const char *header, struct sc_err *err)
{
	int rc = sc_store_put(store, key, "x", 1, only_if, NULL, err);

	if (rc == SC_E_BUSY) {
		sc_err_clear(err);
		return 0;
	}
	if (rc < 0)
		return rc;
	sc_err_set(err, SC_E_CONFIG, "cannot write to",
		   "the server ignores %s, so two writers could overwrite each other", header);
	sc_store_on(store, "", err);
	sc_err_next(err, SC_S3_NEEDS_CONDITIONS);
	return SC_E_CONFIG;
}

/* The first write settles which form of ETag the server accepts, and makes ETAG stale. */
static int check_if_match(struct sc_store *store, const char *key, const char *etag,
			  struct sc_err *err)
{
	int rc = sc_store_put(store, key, "2", 1, etag, NULL, err);

	return rc < 0 ? rc : expect_refusal(store, key, etag, "If-Match", err);
}

int sc_store_check_conditions(struct sc_store *store, const char *prefix, struct sc_err *err)
{
	char key[SC_STORE_KEY_MAX + 2]; /* a truncated key is refused as too long */
	char id[SC_UUID_TEXT];
	struct sc_store_info info;
	struct sc_err cleanup;
	int rc;

	sc_uuid(id);
	snprintf(key, sizeof(key), "%scondition-check-%s", prefix, id);
	rc = sc_store_put(store, key, "1", 1, SC_STORE_ABSENT, &info, err);
	if (rc < 0)
		return rc;
	rc = expect_refusal(store, key, SC_STORE_ABSENT, "If-None-Match", err);
	/* In a directory, ETags are compared by folder.c itself. */
	if (rc == 0 && !sc_store_folder(store))
		rc = check_if_match(store, key, info.etag, err);
	if (sc_store_delete(store, key, &cleanup) < 0 && store->settings.warn)
		store->settings.warn(&cleanup);
	return rc;
}

bool sc_store_needs_unquoted_etags(const struct sc_store *store)
{
	return store->etag_form == SC_ETAG_UNQUOTED;
}
