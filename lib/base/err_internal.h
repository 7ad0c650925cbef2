/* base/err_internal.h: reading the fields of an error, for base/peer.c. */
#ifndef SC_BASE_ERR_INTERNAL_H
#define SC_BASE_ERR_INTERNAL_H

#include "base/err.h"

/* The JSON text from the value of the field NAME on, or NULL. */
const char *sc_err_field_find(const struct sc_err *err, const char *name);

#endif
