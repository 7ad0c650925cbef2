/* log/report/outage_line.c: see log/report/outage_line.h. */
#include "log/report/outage_line.h"

#include "base/jsonw.h"

int sc_outage_line_put(const struct sc_outage *outage, struct sc_bytes *out)
{
	struct sc_jsonw w = sc_jsonw_bytes(out);
	struct sc_outage shown = *outage;

	shown.connected_us = 0;
	shown.revised_offset = 0;
	shown.copied = false;
	if (sc_outage_is_revisable(outage))
		shown.last_offset = 0;
	sc_jsonw_object(&w, NULL);
	sc_jsonw_object(&w, SC_OUTAGE_KEY);
	sc_outage_put_members(&shown, &w);
	return sc_jsonw_finish_line(&w);
}
