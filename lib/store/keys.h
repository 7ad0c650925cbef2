/*
 * store/keys.h: one set of AWS credentials.
 *
 * Owns      its strings until sc_keys_done, which wipes them.
 * Errors    SC_E_CONFIG: incomplete, or unfit for a header; SC_E_NOMEM. No secret is in an error.
 * Safety    no shared state.
 */
#ifndef SC_STORE_KEYS_H
#define SC_STORE_KEYS_H

#include "base/bytes.h"
#include "base/err.h"

struct sc_keys {
	char *id, *secret; /* NULL: no credentials */
	char *token;       /* NULL for permanent credentials */
};

/* Replaces KEYS and returns 1, or returns 0 if ID and SECRET are both empty. ORIGIN is for errors. */
int sc_keys_set(struct sc_keys *keys, struct sc_span id, struct sc_span secret, struct sc_span token,
		const char *origin, struct sc_err *err);
/* Replaces KEYS with a copy of FROM, which must hold credentials. */
int sc_keys_copy(struct sc_keys *keys, const struct sc_keys *from, struct sc_err *err);
bool sc_keys_equal(const struct sc_keys *a, const struct sc_keys *b);
void sc_keys_done(struct sc_keys *keys);

#endif
