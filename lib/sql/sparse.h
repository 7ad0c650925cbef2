/*
 * sql/sparse.h: a copy of a remote Parquet file that has only some fields, and holes for the others.
 *
 * Errors    none. The caller then downloads the whole file, which reports what is wrong.
 * Safety    one thread for each store. Processes share a copy without locks or syncs, because they
 *           write only verified bytes, and verify at each use what they need.
 */
#ifndef SC_SQL_SPARSE_H
#define SC_SQL_SPARSE_H

#include "iceberg/schema.h"
#include "sql/cache.h"

/* Columns, each with all that is nested in it. */
struct sc_sparse_fields {
	struct sc_iceberg_field *items;
	size_t count;
};

/*
 * A descriptor of a copy of FILE, whose range begins at the offset FIRST, with at least FIELDS. -1 if
 * the file has no extents (table/extents.h), if most of it is needed, or after a failure.
 */
int sc_sparse_open(const struct sc_sql_cache *cache, const struct sc_sql_cache_object *file, uint64_t first,
		   struct sc_sparse_fields fields);
/* Lets the cache evict it, and sets *FD to -1. Accepts -1. */
void sc_sparse_close(int *fd);

#endif
