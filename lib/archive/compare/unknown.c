/* archive/compare/unknown.c: see archive/compare/unknown.h. */
#include "archive/compare/unknown.h"

#include "archive/compare/compare_internal.h"

bool sc_archive_is_unknown(struct sc_log *log)
{
	struct sc_archive_record record = { .epoch = 0 };
	const int rc = sc_archive_record_read(log, &record, NULL);
	const bool is_absent = rc == 0 && !record.url[0];

	sc_archive_record_done(&record);
	return rc == SC_E_DATA || (is_absent && sc_archive_status_had_archive(log));
}
