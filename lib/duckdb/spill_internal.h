/*
 * duckdb/spill_internal.h: a private directory for the data that DuckDB moves out of memory.
 *
 * Its owner holds a lock on it, so the next process can remove one that a killed process left.
 */
#ifndef SC_DUCKDB_SPILL_INTERNAL_H
#define SC_DUCKDB_SPILL_INTERNAL_H

#include <dirent.h>
#include <limits.h>

struct sc_spill {
	DIR *dir;
	char path[PATH_MAX]; /* empty if none could be created: most queries need none */
};

void sc_spill_open(struct sc_spill *spill, const char *parent);
void sc_spill_close(struct sc_spill *spill);

#endif
