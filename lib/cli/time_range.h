/* cli/time_range.h: notices a range whose end was probably meant to count from its start. */
#ifndef SC_CLI_TIME_RANGE_H
#define SC_CLI_TIME_RANGE_H

/*
 * SINCE and UNTIL are the values of those options, or NULL. If the start is on an earlier day and the
 * end counts from the present, prints the range at a terminal.
 */
void sc_time_range_explain(const char *since, const char *until);

#endif
