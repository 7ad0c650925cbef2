/* A SlateDB database on the local object store, below a test's own directory. */
#ifndef SC_TESTS_KV_SLATE_FIXTURE_H
#define SC_TESTS_KV_SLATE_FIXTURE_H

#include <ftw.h>
#include <stdio.h>

#include "kv/slate/slate.h"

static inline int slate_open(const char *directory, uint32_t counted,
			     struct sc_slate_settings settings, struct sc_kv **ret_kv,
			     struct sc_err *err)
{
	char url[320];

	(void)snprintf(url, sizeof(url), "file://%s/db", directory);
	settings.timeout_ms = 100000;
	return sc_kv_slate_open(url, counted, &settings, ret_kv, err);
}

static inline int slate_remove_entry(const char *path, const struct stat *st, int type,
				     struct FTW *at)
{
	(void)st;
	(void)type;
	return at->level ? remove(path) : 0;
}

static inline void slate_empty_directory(const char *directory)
{
	nftw(directory, slate_remove_entry, 8, FTW_DEPTH | FTW_PHYS);
}

#endif
