/* archive/compare/forfeit.c: see archive/compare/forfeit.h. */
#include "archive/compare/forfeit.h"

#include <stdio.h>

#include "archive/record.h"
#include "base/plural.h"

struct sc_offsets sc_forfeit_rows(const struct sc_log *log)
{
	const struct sc_floor floor = sc_settings_of(log)->floor;
	const uint64_t first = floor.rows ? sc_archive_origin(log, floor.offset) : floor.offset;

	return (struct sc_offsets){ first, floor.offset };
}

const char *sc_forfeit_advice(const struct sc_log *log, char ret_text[SC_FORFEIT_SIZE])
{
	const struct sc_offsets rows = sc_forfeit_rows(log);

	ret_text[0] = '\0';
	if (rows.first < rows.next)
		snprintf(ret_text, SC_FORFEIT_SIZE, "give up %s and ",
			 SC_NUMBERED("row", rows.first, rows.next - 1));
	return ret_text;
}
