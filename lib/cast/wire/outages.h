/*
 * cast/wire/outages.h: how a subscriber asks for a log's outages.
 *
 * Each is a text message (log/report/outage_line.h) whose value is a line of the log's record, or one
 * of the strings below.
 *
 * Source    man/sc-wire.7, "OUTAGES".
 */
#ifndef SC_CAST_WIRE_OUTAGES_H
#define SC_CAST_WIRE_OUTAGES_H

#include "log/report/outage_line.h"

#define SC_OUTAGES_HEADER "Sc-Outages"
#define SC_OUTAGES_FIELD SC_OUTAGES_HEADER ": 1\r\n"
#define SC_OUTAGES_NONE "\"none\""       /* the stream has no record of outages */
#define SC_OUTAGES_DAMAGED "\"damaged\"" /* a part of it is damaged */
#define SC_OUTAGES_UNREADABLE "\"unreadable\""

#endif
