/* archive/owner/pages_notice.c: the notices that an archive's list gets pages, which cannot be undone. */
#include "archive/owner/owner_internal.h"

#define NEAR_PERCENT 80
#define CONSEQUENCE "a paged list, which release 0.2.20261228013823 and earlier cannot read"
#define ADVICE "upgrade any such program that uses the archive; the change cannot be undone"

void sc_pages_notice_near(const struct sc_log *log, void (*warn)(const struct sc_err *warning))
{
	const size_t used = sc_archive_cache_count(log), max = sc_page_sizes().flat_max;
	struct sc_err warning;

	if (100 * used < NEAR_PERCENT * max)
		return;
	sc_err_set(&warning, SC_E_CONFIG, "a limit is near in",
		   "its archive has %zu segments, and above %zu gets " CONSEQUENCE, used, max);
	sc_log_err(log, &warning);
	sc_err_next(&warning, ADVICE);
	sc_err_field_u64(&warning, "used", used);
	sc_err_field_u64(&warning, "limit", max);
	warn(&warning);
}

static void notify(const struct sc_archive *archive, const char *action)
{
	struct sc_err warning;

	sc_err_set(&warning, SC_E_CONFIG, action, "more than %zu segments need " CONSEQUENCE,
		   sc_page_sizes().flat_max);
	sc_err_on(&warning, "archive", archive->url);
	sc_err_next(&warning, ADVICE);
	archive->warn(&warning);
}

void sc_pages_notice_foreseen(const struct sc_archive *archive)
{
	const bool overflows = archive->count + archive->unseen.count > sc_page_sizes().flat_max;

	if (overflows && !archive->epoch.paged && sc_archive_is_writer(archive))
		notify(archive, "would convert");
}

void sc_pages_notice_converted(const struct sc_archive *archive)
{
	notify(archive, "converted");
}
