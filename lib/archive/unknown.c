/* archive/unknown.c: see archive/unknown.h. */
#include "archive/unknown.h"

#include <limits.h>
#include <unistd.h>

#include "log/meta.h"

bool sc_archive_is_unknown(struct sc_log *log)
{
	struct sc_archive_record record = { .epoch = 0 };
	const int rc = sc_archive_record_read(log, &record, NULL);
	const bool is_absent = rc == 0 && !record.url[0];
	char path[PATH_MAX];

	sc_archive_record_done(&record);
	/* Its contents prove nothing: without the record, sc-seal overwrites them as for a new archive. */
	sc_log_file(log, path, "archive.state");
	return rc == SC_E_DATA || (is_absent && access(path, F_OK) == 0);
}
