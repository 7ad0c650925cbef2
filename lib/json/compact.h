/*
 * json/compact.h: validates many lines faster than sc_json_scan, if they are in the usual form.
 *
 * Errors    none. A line that is not accepted may still be JSON, which sc_json_scan decides.
 * Safety    a pure function; any bytes are safe input.
 */
#ifndef SC_JSON_COMPACT_H
#define SC_JSON_COMPACT_H

#include "base/bytes.h"

/*
 * Removes the leading lines that are JSON without whitespace, nested at most 63 deep, and returns their
 * number. It removes none unless *LINES ends with a LF.
 */
size_t sc_json_skip_compact_lines(struct sc_span *lines);

#endif
