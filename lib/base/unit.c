/* base/unit.c: see base/unit.h. */
#include "base/unit.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* The unit names its program, so that another one that inherits the variable keeps its statuses. */
bool sc_unit_is_service(void)
{
	const char *program = getenv("SC_SERVICE");

	return program && strcmp(program, program_invocation_short_name) == 0;
}
