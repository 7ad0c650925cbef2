/* base/plural.c: see base/plural.h. */
#include "base/plural.h"

#include <inttypes.h>
#include <stdio.h>

const char *sc_plural_range(const char *one, const char *many, uint64_t first, uint64_t last,
			    bool with_verb, char ret_text[SC_PLURAL_SIZE])
{
	if (first == last)
		snprintf(ret_text, SC_PLURAL_SIZE, "%s %" PRIu64 "%s", one, first,
			 with_verb ? " is" : "");
	else
		snprintf(ret_text, SC_PLURAL_SIZE, "%s %" PRIu64 " to %" PRIu64 "%s", many, first,
			 last, with_verb ? " are" : "");
	return ret_text;
}
