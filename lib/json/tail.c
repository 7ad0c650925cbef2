/* json/tail.c: the last line of an input that ends without a newline. */
#include "json/tail.h"

#include <ctype.h>

#include "json/scan.h"

bool sc_tail_may_be_truncated(struct sc_span line)
{
	struct sc_json value;

	/* only a number ends in a digit */
	return line.len > 0 && isdigit((unsigned char)line.data[line.len - 1]) &&
	       sc_json_scan(line, &value, NULL) == 0;
}
