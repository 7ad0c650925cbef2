/* cli/time_zone.c: make TZ work on a system without time zone files. */
#include "cli/time_zone.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "dl/dl.h"

static bool has_zone(const char *directory, const char *zone)
{
	char file[PATH_MAX];

	return snprintf(file, sizeof(file), "%s/%s", directory, zone) < PATH_MAX &&
	       access(file, R_OK) == 0;
}

void sc_time_zone_setup(void)
{
	const char *zone = getenv("TZ");
	char bin[PATH_MAX], bundled[PATH_MAX];

	if (!zone || getenv("TZDIR"))
		return;
	zone += *zone == ':';
	if (!*zone || has_zone("/usr/share/zoneinfo", zone) || !sc_dl_program_directory(bin))
		return;
	if (snprintf(bundled, sizeof(bundled), "%s/../share/sc/zoneinfo", bin) < PATH_MAX &&
	    has_zone(bundled, zone))
		setenv("TZDIR", bundled, 0);
}
