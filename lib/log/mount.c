/* log/mount.c: see log/mount.h. */
#include "log/mount.h"

#include <unistd.h>

#include "base/file.h"
#include "log/record.h"

#define CACHED_S 90         /* NFS caches a directory for up to 60 seconds, and sshfs for 20 */
#define PUBLICATION_MS 1000 /* how long a reader waits for a commit that is being synced */
#define PAUSE_MS 5

/* index.state at one moment. */
struct look {
	struct sc_record record; /* zeros unless it is whole, and of this log */
	bool is_recent;          /* the mount may still show files from before it was written */
};

static bool is_recent(time_t written)
{
	return written + CACHED_S > sc_wall_us() / 1000000;
}

static struct look take_look(const struct sc_log *log)
{
	struct look look = { .is_recent = false };
	time_t written = 0;

	sc_record_fetch(log, &look.record, &written);
	look.is_recent = is_recent(written);
	return look;
}

/* Where appends are refused, a stored record of this mount can only be a reader's. */
static bool is_of_writers_here(const struct sc_log *log, const struct sc_record *record)
{
	return log->settings.network_ok && sc_record_is_of_this_mount(log, record);
}

bool sc_mount_has_writers(const struct sc_log *log)
{
	const struct look look = take_look(log);

	return is_of_writers_here(log, &look.record);
}

/* A record that ends earlier is an old one, which a power cut of the log's machine has left. */
static bool is_news(const struct sc_log *log, const struct sc_record *record)
{
	return record->check && record->check != log->mount.check &&
	       record->state.next >= log->scanned.next;
}

/* A record names only synced rows, and one that was written during this read names all of them. */
static int take_news(struct sc_log *log, const struct sc_record *record, struct sc_err *err)
{
	const struct sc_state *now = &record->state, *before = &log->scanned;
	/* A trim raises the floor and a new schema starts a journal, before a cached stat shows it. */
	const bool may_have_settings = now->floor != before->floor ||
				       now->journal != before->journal;

	if (now->sealed_file_bytes != before->sealed_file_bytes || may_have_settings)
		log->is_listing_kept = false;
	log->mount = (struct sc_mount){ .check = record->check };
	log->scanned = *now;
	return may_have_settings ? sc_settings_refresh(log, err) : 0;
}

/* The byte at POS of the active journal, or -1 if there is none. */
static int journal_byte(const struct sc_log *log, const struct sc_state *state, uint64_t pos)
{
	unsigned char byte = 0;
	int fd = -1;
	const bool exists = sc_journal_open(log, state->journal, false, &fd, NULL) == 0 &&
			    pread(fd, &byte, 1, (off_t)pos) == 1;

	sc_close(&fd);
	return exists ? byte : -1;
}

/* The last line ends with LF, where a journal that is not up to date has its preallocated zeros. */
static bool journal_reaches(const struct sc_log *log, const struct sc_state *state)
{
	const int last = journal_byte(log, state, state->end - 1);

	return state->last >= state->journal ? last == '\n' : last >= 0;
}

/* Every seal, compaction, trim and new journal changes the active journal or one of the counts. */
static bool files_match(struct sc_log *log, const struct sc_state *state)
{
	struct sc_names journals = { NULL, 0 };
	const bool has_journals = sc_journal_list(log, &journals, NULL, NULL) == 0 &&
				  journals.count && journals.count == state->journals &&
				  journals.items[journals.count - 1] == state->journal;

	sc_journal_list_done(&journals);
	return has_journals && state->floor == log->settings.floor.offset &&
	       journal_reaches(log, state) && sc_tier_relist(log, NULL) == 0 &&
	       log->listed.count == state->segments;
}

/*
 * Either a writer is about to publish more, or this is a copy whose record was copied first. The next
 * commit of a copy may be damaged, so anything but zeros after the end counts.
 */
static bool is_passed(struct sc_log *log, const struct sc_state *state)
{
	return state->floor < log->settings.floor.offset || state->next < log->settings.next ||
	       journal_byte(log, state, state->end) > 0 || sc_journal_passes(log, state, NULL) != 0;
}

/* On a slow feed, the record is old although a commit is in progress. */
static bool has_recent_journal(const struct sc_log *log)
{
	struct sc_names names = { NULL, 0 };
	struct stat st = { .st_mtime = 0 };
	int fd = -1;

	if (sc_journal_list(log, &names, NULL, NULL) == 0 && names.count &&
	    sc_journal_open(log, names.items[names.count - 1], false, &fd, NULL) == 0)
		(void)fstat(fd, &st);
	sc_close(&fd);
	sc_journal_list_done(&names);
	return is_recent(st.st_mtime);
}

/* True and *RET_RECORD if a writer publishes within LIMIT_MS. */
static bool await_news(const struct sc_log *log, int limit_ms, struct sc_record *ret_record)
{
	const int64_t end_us = sc_mono_us() + limit_ms * 1000L;

	for (int waited_ms = 0;; waited_ms += PAUSE_MS) {
		const struct look look = take_look(log);

		if (is_news(log, &look.record)) {
			*ret_record = look.record;
			return true;
		}
		if (waited_ms >= limit_ms || sc_mono_us() > end_us)
			return false;
		usleep(PAUSE_MS * 1000);
	}
}

/* Nothing keeps the files still, so the result counts only if no writer has published meanwhile. */
static int scan(struct sc_log *log, struct sc_err *err)
{
	struct sc_recovery r = { .txn = NULL };
	struct sc_record record;
	const int rc = sc_recover(log, &r, err);

	if (await_news(log, 0, &record))
		return take_news(log, &record, err);
	if (rc == 0)
		log->scanned = r.state;
	return rc;
}

int sc_mount_open(struct sc_log *log, struct sc_err *err)
{
	const struct look look = take_look(log);
	const struct sc_state *state = &look.record.state;
	const bool has_all_rows = look.record.check && !is_passed(log, state);
	struct sc_record newer;
	bool may_publish;

	log->mount.check = look.record.check;
	log->mount.is_settled = has_all_rows && files_match(log, state);
	/* Only a scan finds a file of another copy at once, so it is skipped only if it is slow. */
	if (has_all_rows && (look.is_recent ||
			     (log->mount.is_settled && state->segments > SC_MOUNT_SEGMENTS_FEW))) {
		log->scanned = *state;
		return state->floor > log->settings.floor.offset ? sc_settings_refresh(log, err)
								 : 0;
	}
	may_publish = look.is_recent ||
		      (look.record.check && !has_all_rows && has_recent_journal(log));
	if (may_publish && await_news(log, PUBLICATION_MS, &newer))
		return take_news(log, &newer, err);
	return scan(log, err);
}

/* The handle uses the writers' index. Writers in containers share it without sharing a boot id. */
static bool has_lost_writers(const struct sc_log *log, const struct sc_record *record)
{
	return record->check && !sc_record_names_open_index(log, record) &&
	       !sc_record_is_of_this_mount(log, record);
}

int sc_mount_poll(struct sc_log *log, struct sc_err *err)
{
	const struct look look = take_look(log);
	const struct sc_record *record = &look.record;

	if (sc_log_shares_index(log))
		return has_lost_writers(log, record);
	if (sc_log_moved(log))
		return 1;
	if (is_news(log, record))
		return is_of_writers_here(log, record) ? 1 : take_news(log, record, err);
	/* A log that has lost its record may be gone or replaced, which a cached stat would hide. */
	if (!record->check && log->mount.check)
		return sc_settings_refresh(log, err);
	return sc_settings_check(log, err);
}

/*
 * Caches only get newer. If the files matched the record at the start, and no writer has published
 * since, the reader has therefore seen them as they are.
 */
static bool may_be_stale(const struct sc_log *log)
{
	const struct look look = take_look(log);
	const bool has_caches = !log->is_local;

	if (sc_record_is_of_this_mount(log, &look.record))
		return false;
	if (log->scanned.next && is_news(log, &look.record))
		return true;
	return has_caches && look.is_recent && !log->mount.is_settled;
}

int sc_mount_or_stale(const struct sc_log *log, int rc, struct sc_err *err)
{
	const bool is_about_a_file = rc == SC_E_DATA || rc == SC_E_IO || rc == SC_E_NOLOG;

	if (!is_about_a_file || !sc_mount_is_foreign(log) || !may_be_stale(log))
		return rc;
	sc_err_set(err, SC_E_BUSY, "cannot read",
		   "it has changed recently, and its files do not fit together on this mount");
	sc_log_err(log, err);
	sc_err_next(err,
		    "try again, mount sshfs with -o dir_cache=no, or read it through sc-serve; "
		    "if this lasts, run sc-log verify on the log's machine");
	return SC_E_BUSY;
}
