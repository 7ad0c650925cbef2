/* json/jq/condition.h: a common mistake in a jq program that is used as a condition. */
#ifndef SC_JSON_JQ_CONDITION_H
#define SC_JSON_JQ_CONDITION_H

#include "base/err.h"

/* Warns if PROGRAM, which may be NULL, has an assignment whose result it does not pipe anywhere. */
void sc_jq_check_condition(const char *program, void (*warn)(const struct sc_err *warning));

#endif
