/*
 * health/look.c: every access of an examination to the log's archive.
 *
 * A call to a hung mount cannot be interrupted. A caller that may give up therefore leaves the calls to
 * a thread, which has its own handle of the log so that it can be abandoned.
 */
#include <poll.h>
#include <stdlib.h>

#include "archive/owner/owner.h"
#include "base/clock.h"
#include "base/sys.h"
#include "base/thread.h"
#include "health/exam_internal.h"
#include "store/place.h"

#define RESPONSE_US 20000000 /* long enough for a sleeping disk or an automount */

struct look {
	char log[PATH_MAX];
	char url[SC_ARCHIVE_URL_SIZE];
	char base[SC_ARCHIVE_URL_SIZE]; /* the URL without the log's name */
	bool has_result;
	struct sc_exam_archive result;
	struct look *next;
};

static struct look *abandoned; /* never freed, because their threads may still return */

static void look_at(struct sc_log *log, const char *url, struct sc_exam_archive *archive)
{
	struct sc_place place = { 0 };
	struct statvfs disk;

	if (sc_place_parse(url, &place, NULL) == 0 && statvfs(place.path, &disk) == 0)
		archive->disk = disk;
	sc_place_done(&place);
	archive->audit = sc_holdings_audit(log, &archive->next, &archive->fault);
}

static void *run(void *arg)
{
	struct look *look = arg;
	struct sc_log *log = NULL;
	struct sc_err ignored;

	look->has_result = sc_log_open(look->log, SC_LOG_READ, &log, &ignored) == 0;
	if (look->has_result)
		look_at(log, look->url, &look->result);
	sc_log_close(log);
	return NULL;
}

/* The logs that share an archive wait for it only once. */
static bool has_hung(const struct sc_archive_record *record)
{
	char base[SC_ARCHIVE_URL_SIZE];

	sc_archive_record_directory(record, base);
	for (const struct look *look = abandoned; look; look = look->next)
		if (strcmp(look->base, base) == 0)
			return true;
	return false;
}

static bool join_in_time(pthread_t thread)
{
	const int64_t end_us = sc_mono_us() + RESPONSE_US;

	while (pthread_tryjoin_np(thread, NULL) != 0) {
		if (sc_mono_us() > end_us)
			return false;
		poll(NULL, 0, 1);
	}
	return true;
}

/* False if there is no memory, thread or second handle for it. */
static bool look_in_thread(struct sc_exam *e, const struct sc_archive_record *record)
{
	struct look *look = sc_calloc(1, sizeof(*look));
	pthread_t thread;
	bool has_result;

	if (!look)
		return false;
	sc_span_copy(look->log, sizeof(look->log), sc_span_str(e->path));
	sc_span_copy(look->url, sizeof(look->url), sc_span_str(record->url));
	sc_archive_record_directory(record, look->base);
	if (sc_thread_start(&thread, run, look) == 0 && !join_in_time(thread)) {
		pthread_detach(thread);
		look->next = abandoned;
		abandoned = look;
		e->h->archive_hangs = true;
		return true;
	}
	e->archive = look->result;
	has_result = look->has_result;
	free(look);
	return has_result;
}

void sc_exam_look(struct sc_exam *e)
{
	struct sc_archive_record record = { .epoch = 0 };
	const int rc = sc_archive_record_read(e->log, &record, &e->archive.fault);

	if (rc < 0) {
		e->archive.audit = rc;
	} else if (sc_store_is_directory(record.url)) {
		if (e->o->may_give_up && has_hung(&record))
			e->h->archive_hangs = true;
		else if (!e->o->may_give_up || !look_in_thread(e, &record))
			look_at(e->log, record.url, &e->archive);
	}
	sc_archive_record_done(&record);
}
