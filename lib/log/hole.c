/* log/hole.c: see log/hole.h. */
#include "log/hole.h"

#include "log/log_internal.h"
#include "log/reader.h"

static int probe(struct sc_log *log, uint64_t offset)
{
	struct sc_reader *reader = NULL;
	struct sc_err err;
	int rc = sc_reader_open(log, offset, &reader, &err);

	sc_reader_close(reader);
	return rc;
}

uint64_t sc_hole_end(struct sc_log *log, uint64_t offset)
{
	struct sc_tier *tier = NULL;
	struct sc_spot spot;
	struct sc_err err;
	int rc;

	if (probe(log, offset) != SC_E_DATA || sc_find_spot(log, offset, &spot, &err) != 1)
		return 0;
	if (spot.begin > offset && probe(log, spot.begin) == 0)
		return spot.begin; /* the index was rebuilt without the files */
	if (!spot.sealed)
		return 0;
	rc = sc_tier_open(log, spot.segment.first, spot.segment.last, &tier, &err);
	sc_tier_close(tier);
	return rc == SC_E_NOLOG ? spot.segment.last + 1 : 0;
}
