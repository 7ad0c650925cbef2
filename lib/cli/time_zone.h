/* cli/time_zone.h: make TZ work on a system without time zone files. */
#ifndef SC_CLI_TIME_ZONE_H
#define SC_CLI_TIME_ZONE_H

/*
 * Sets TZDIR to the files that `make dist` bundles, if only they have the zone that TZ names. The C
 * library would silently use UTC. Call it before any thread starts.
 */
void sc_time_zone_setup(void);

#endif
