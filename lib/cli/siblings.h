/* cli/siblings.h: which of the four readers has an option that another was given. */
#ifndef SC_CLI_SIBLINGS_H
#define SC_CLI_SIBLINGS_H

#include "base/err.h"

/* If ERR refuses a sibling's long option to the reader PROGRAM, names that sibling. VERB may be NULL. */
void sc_siblings_advise(const char *program, const char *verb, struct sc_err *err);

#endif
