/* json/infer_internal.h: the rules of schema_infer.c that shapes.c depends on. */
#ifndef SC_JSON_INFER_INTERNAL_H
#define SC_JSON_INFER_INTERNAL_H

#include "json/scan.h"

/* A value below 32. An inference treats the numbers of one class alike. */
unsigned sc_infer_number_class(const struct sc_json *number);
/* Whether this key of a row gets no ordinary column, so that its effect varies between rows. */
bool sc_infer_is_special_key(struct sc_span name);

#endif
