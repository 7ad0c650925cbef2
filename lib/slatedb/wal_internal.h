/* slatedb/wal_internal.h: what wal.c and wal_check.c share. */
#ifndef SC_SLATEDB_WAL_INTERNAL_H
#define SC_SLATEDB_WAL_INTERNAL_H

#include "slatedb/db_internal.h"
#include "slatedb/wal.h"
#include "store/store.h"

#define SC_SLATE_WAL_PREFIX "wal/"
#define SC_SLATE_WAL_KEY_SIZE sizeof("wal/00000000000000000000.sst")

struct sc_slate_wal {
	struct sc_slate_settings settings;
	struct sc_place place;
	struct sc_store *names;
	uint64_t store;
	int64_t listed_us;             /* on the wall clock, which also runs during a suspend */
	uint64_t listed, known;        /* the last file of this listing, and of the previous one */
	char etag[SC_STORE_ETAG_SIZE]; /* of the last file listed */
	bool replaced;
	uint64_t sequence; /* of the last row read */
};

const char *sc_slate_wal_key(uint64_t number, char ret_key[SC_SLATE_WAL_KEY_SIZE]);
/* 0 if KEY names no WAL file. */
uint64_t sc_slate_wal_number(const char *key);

#endif
