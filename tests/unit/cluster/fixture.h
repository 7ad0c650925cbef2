/* A store in a temporary directory, whose writes can fail or be interleaved with other work. */
#ifndef SC_TESTS_CLUSTER_FIXTURE_H
#define SC_TESTS_CLUSTER_FIXTURE_H

#include <ftw.h>

#include "../check.h"
#include "store/store_internal.h"

static char root[32];
static struct sc_store *store;
static struct sc_err err;
static struct faults {
	bool lose_request, lose_response, ignore_conditions;
	const char *key;      /* the next write of this key... */
	void (*before)(void); /* ...calls this first */
	unsigned writes;
} faults;

static int faulty_put(struct sc_store *s, const char *key, const struct sc_source *source,
		      const char *only_if, struct sc_store_info *ret_info, struct sc_err *e)
{
	int rc = 0;

	faults.writes++;
	if (faults.key && !strcmp(faults.key, key)) {
		faults.key = NULL;
		faults.before();
	}
	if (!faults.lose_request)
		rc = sc_folder_ops.put(s, key, source, faults.ignore_conditions ? NULL : only_if,
				       ret_info, e);
	if (faults.lose_request || faults.lose_response)
		return sc_err_set(e, SC_E_TIMEOUT, "cannot put", "timed out");
	return rc;
}

static int remove_entry(const char *path, const struct stat *st, int type, struct FTW *ftw)
{
	(void)st;
	(void)type;
	(void)ftw;
	return remove(path);
}

__attribute__((destructor)) static void remove_store(void)
{
	sc_store_close(store);
	store = NULL;
	if (root[0])
		nftw(root, remove_entry, 8, FTW_DEPTH | FTW_PHYS);
}

static void new_store(void)
{
	static struct sc_store_ops ops;
	char url[64];

	remove_store();
	snprintf(root, sizeof(root), "/tmp/sc-cluster.XXXXXX");
	CHECK(mkdtemp(root));
	snprintf(url, sizeof(url), "file://%s", root);
	CHECK_OK(sc_store_open(url, NULL, &store, &err), &err);
	ops = sc_folder_ops;
	ops.put = faulty_put;
	store->ops = &ops;
	faults = (struct faults){ 0 };
}

static inline void put(const char *key, const char *text)
{
	CHECK_OK(sc_store_put(store, key, text, strlen(text), SC_STORE_ALWAYS, NULL, &err), &err);
}

#endif
