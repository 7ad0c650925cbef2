/*
 * slatedb/location.h: where SlateDB really keeps the objects of a URL.
 *
 * It percent-encodes some characters of the path: once for manifests, and twice for commits and
 * tables. Existing stores have their objects there, so sc follows it.
 */
#ifndef SC_SLATEDB_LOCATION_H
#define SC_SLATEDB_LOCATION_H

#include "store/store.h"

struct sc_slate_location {
	char manifests[SC_STORE_URL_SIZE], data[SC_STORE_URL_SIZE]; /* URLs */
};

/* 1 if they differ from URL, 0 if not, or SC_E_USAGE. */
int sc_slate_locate(const char *url, struct sc_slate_location *ret_location, struct sc_err *err);

#endif
