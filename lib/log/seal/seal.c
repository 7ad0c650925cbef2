/*
 * seal.c: the right to seal, what an earlier seal left, journals into segments.
 *
 * A segment is written under another name, synced, read back, renamed, and its folder synced; then
 * one transaction puts it into the index and takes its journals out; then these are removed. So
 * whatever a crash leaves, the files hold each row, and what holds it twice is told by its name.
 * Only that transaction makes appenders wait.
 */
#include "log/seal/seal.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "log/seal/seal_internal.h"

#define LOCK_FILE "seal.lock"
#define BRIEF_MS 5000 /* how long a sealer waits for a brief holder of the lock */

static int busy(int fd, const char *path, struct sc_err *err)
{
	char text[32] = "";
	ssize_t n = pread(fd, text, sizeof(text) - 1, 0);
	long pid = n > 0 ? strtol(text, NULL, 10) : 0;

	if (pid > 0) {
		sc_err_set(err, SC_E_BUSY, "cannot seal", "another seal runs as process %ld", pid);
		sc_err_field_int(err, "pid", pid);
	} else {
		sc_err_set(err, SC_E_BUSY, "cannot seal", "another seal runs");
	}
	sc_err_on(err, "log", path);
	sc_err_next(err, "wait for it to end; sc-seal --watch and sc-serve --maintain yield only "
			 "to a single run of sc-seal, so stop them for any other command");
	return SC_E_BUSY;
}

/* A brief holder also has a record lock, from before it gets the lock until it closes the file. */
static bool has_brief_holder(int fd)
{
	struct flock whole = { .l_type = F_WRLCK };

	return fcntl(fd, F_OFD_GETLK, &whole) == 0 && whole.l_type == F_RDLCK;
}

static int lock_file(struct sc_seal *seal, bool is_brief, struct sc_err *err)
{
	char path[PATH_MAX];
	int fd;

	sc_log_file(seal->log, path, LOCK_FILE);
	fd = seal->lock_fd = sc_log_open_file(seal->log, path, O_RDWR);
	if (fd < 0)
		return sc_log_sys_err(err, sc_log_denied_or(SC_E_IO), "cannot open", "file", path);
	if (is_brief)
		(void)fcntl(fd, F_OFD_SETLK, &(struct flock){ .l_type = F_RDLCK });
	for (int ms = 0;; ms++) {
		const bool had_brief_holder = has_brief_holder(fd);

		if (flock(fd, LOCK_EX | LOCK_NB) == 0)
			return 0;
		if (errno == EINTR)
			continue;
		if (errno != EWOULDBLOCK)
			return sc_log_sys_err(err, SC_E_IO, "cannot lock", "file", path);
		if (is_brief || ms >= BRIEF_MS || !(had_brief_holder || has_brief_holder(fd)))
			return busy(fd, seal->log->path, err);
		usleep(1000);
	}
}

static int take_lock(struct sc_seal *seal, struct sc_err *err)
{
	char text[32];
	struct stat st;
	int n;
	const int rc = lock_file(seal, false, err);

	if (rc < 0)
		return rc;
	if (fstat(seal->lock_fd, &st) == 0 && st.st_size)
		seal->report.previous_us = (int64_t)st.st_mtime * 1000000;
	/* Only for the message of a refused seal. Truncating first would free the block: a slow call. */
	n = snprintf(text, sizeof(text), "%ld\n", (long)getpid());
	if (pwrite(seal->lock_fd, text, (size_t)n, 0) != n || ftruncate(seal->lock_fd, n) < 0)
		errno = 0;
	return 0;
}

static int make_folder(const struct sc_log *log, struct sc_err *err)
{
	char path[PATH_MAX];

	sc_log_file(log, path, SC_SEALED_DIR);
	if (sc_log_mkdir(log, path) == 0)
		return sc_sync_dir(log->path, err);
	if (errno == EEXIST)
		return 0;
	return sc_log_sys_err(err, sc_log_denied_or(SC_E_IO), "cannot create", "directory", path);
}

/* A file that is not in the index, but has rows that cannot be read from the others. */
static bool was_put_back(struct sc_log *log, const struct sc_state *state,
			 const struct sc_tier_name *n)
{
	struct sc_tier *tier = NULL;
	struct sc_spot spot;
	bool is_readable;

	if (n->last >= state->journal || sc_find_spot(log, n->first, &spot, NULL) != 1 ||
	    (spot.sealed && spot.begin <= n->first && spot.segment.last >= n->last))
		return false; /* a rebuild would prefer the damaged segment that covers it */
	is_readable = sc_tier_open(log, n->first, n->last, &tier, NULL) == 0;
	sc_tier_close(tier);
	return is_readable;
}

/* Under the index's lock, so that nobody rebuilds it from the files that go. 1: a file was put back. */
static int sweep_segments(struct sc_seal *seal, const struct sc_tier_names *names,
			  struct sc_kv_txn *txn, const struct sc_state *state, struct sc_err *err)
{
	bool put_back = false;
	int rc = 0;

	for (size_t i = 0; rc >= 0 && i < names->count; i++) {
		const struct sc_tier_name *n = &names->items[i];

		rc = sc_seal_file_known(
			txn, &(struct sc_sealed){ .first = n->first, .last = n->last }, err);
		if (rc == 0 && sc_hole_spares_segment(seal->log, state, n->first, n->last)) {
			rc = seal->dry ? 0 : sc_tier_remove(seal->log, n->first, n->last, err);
			seal->report.leftovers += rc == 0;
		} else if (rc == 0 && !seal->dry) {
			put_back |= was_put_back(seal->log, state, n);
		}
	}
	return rc < 0 ? rc : put_back;
}

/* The same of journals. */
static int sweep_journals(struct sc_seal *seal, const struct sc_names *names, struct sc_kv_txn *txn,
			  const struct sc_state *state, struct sc_err *err)
{
	bool put_back = false;
	char path[PATH_MAX];
	int rc = 0;

	for (size_t i = 0; rc >= 0 && i < names->count && names->items[i] < state->journal; i++) {
		const uint64_t name = names->items[i];
		const bool may_be_left = name < state->sealed_next || name < state->floor;
		struct sc_span value;

		rc = sc_kv_get(txn, SC_T_JOURNALS, sc_u64_key(&name), &value, err);
		sc_journal_path(seal->log, name, path);
		if (rc == 0 && may_be_left && sc_hole_spares_journal(seal->log, state, name))
			seal->report.leftovers += seal->dry || sc_sys_unlink(path) == 0;
		else if (rc == 0 && name >= state->sealed_next)
			put_back = true;
	}
	return rc < 0 ? rc : put_back;
}

static int sweep_locked(struct sc_seal *seal, const struct sc_tier_names *names,
			const struct sc_names *journals, struct sc_err *err)
{
	struct sc_kv_txn *txn = NULL;
	struct sc_state state;
	int segments, rc = sc_index_begin(seal->log, &txn, &state, err);

	if (rc < 0)
		return rc;
	rc = segments = sweep_segments(seal, names, txn, &state, err);
	if (rc >= 0)
		rc = sweep_journals(seal, journals, txn, &state, err);
	sc_index_abort(seal->log, &txn);
	/* If the file does not fit, the old index stays, and a repair replaces the file. */
	if (rc >= 0 && (rc || segments) && sc_index_redo(seal->log, NULL) < 0)
		rc = sc_index_now(seal->log, &state, err);
	return rc < 0 ? rc : 0;
}

/* Without the lock, so the files of a running seal count too. */
static void count_leftovers(struct sc_seal *seal, const struct sc_tier_names *names,
			    const struct sc_names *journals, const struct sc_state *state)
{
	struct sc_kv_txn *txn = NULL;
	struct sc_err ignored;

	if (sc_kv_read(seal->log->kv, &txn, &ignored) < 0)
		return;
	(void)sweep_segments(seal, names, txn, state, &ignored);
	(void)sweep_journals(seal, journals, txn, state, &ignored);
	sc_kv_abort(&txn);
}

/* Marks a swept log as tidy if it has all its segments. The sweep's own list may be out of date. */
static void mark_if_complete(struct sc_log *log)
{
	struct sc_tier_names names = { .items = NULL };
	struct sc_kv_txn *txn = NULL;
	struct stat listed;
	uint64_t missing;

	if (!log->kv || fstatat(log->dir_fd, SC_SEALED_DIR, &listed, 0) < 0 ||
	    sc_kv_read(log->kv, &txn, NULL) < 0)
		return;
	missing = sc_kv_count(txn, SC_T_SEGMENTS);
	(void)sc_tier_list(log, &names, NULL);
	for (size_t i = 0; i < names.count; i++) {
		const struct sc_sealed segment = { .first = names.items[i].first,
						   .last = names.items[i].last };

		missing -= sc_seal_file_known(txn, &segment, NULL) == 1;
	}
	sc_kv_abort(&txn);
	sc_tier_list_done(&names);
	if (!missing)
		sc_segments_mark_tidy(log, &listed);
}

/* It looks without the lock first: most often there is nothing. */
int sc_seal_sweep(struct sc_seal *seal, struct sc_err *err)
{
	struct sc_tier_names names = { .items = NULL };
	struct sc_names journals = { NULL, 0 };
	struct sc_state state;
	char path[PATH_MAX];
	bool lists;
	int rc;

	sc_log_file(seal->log, path, SC_SEAL_TEMPORARY);
	if ((seal->dry ? access(path, F_OK) : sc_sys_unlink(path)) == 0)
		seal->report.leftovers++;
	rc = sc_index_now(seal->log, &state, err);
	lists = rc == 0 && !sc_segments_are_tidy(seal->log);
	if (lists)
		rc = sc_tier_list(seal->log, &names, err);
	if (rc == 0)
		rc = sc_journal_list(seal->log, &journals, NULL, err);
	/* Without an index the disk is full: retention must run, and the rebuild will sweep. */
	if (rc == 0 && seal->log->kv &&
	    ((lists && names.count != state.segments) || journals.count != state.journals)) {
		if (seal->dry)
			count_leftovers(seal, &names, &journals, &state);
		else
			rc = sweep_locked(seal, &names, &journals, err);
	}
	if (rc == 0 && !seal->dry && names.count > SC_SEGMENTS_SHARE)
		mark_if_complete(seal->log);
	sc_tier_list_done(&names);
	sc_journal_list_done(&journals);
	return rc;
}

int sc_seal_open(struct sc_log *log, bool dry, struct sc_seal **ret_seal, struct sc_err *err)
{
	struct sc_seal *seal;
	int rc = 0;

	if (!dry && log->mode != SC_LOG_APPEND)
		return sc_err_set(err, SC_E_INTERNAL, "cannot seal",
				  "the handle was opened for reading");
	seal = sc_calloc(1, sizeof(*seal));
	if (!seal)
		return sc_err_nomem(err, "cannot seal");
	seal->log = log;
	seal->dry = dry;
	seal->lock_fd = -1;
	if (!dry)
		rc = take_lock(seal, err);
	if (rc == 0 && !dry)
		rc = make_folder(log, err);
	if (rc == 0 && !dry) /* retention relies on the times and sizes in the index */
		rc = sc_index_verify(log, err);
	if (rc == 0)
		rc = sc_seal_sweep(seal, err);
	if (rc < 0) {
		sc_seal_close(seal);
		return sc_log_or_gone(log, rc, err);
	}
	*ret_seal = seal;
	return 0;
}

struct sc_seal *sc_seal_hold_briefly(struct sc_log *log)
{
	struct sc_seal *seal = sc_calloc(1, sizeof(*seal));

	if (!seal)
		return NULL;
	seal->log = log;
	if (lock_file(seal, true, NULL) == 0)
		return seal;
	sc_seal_close(seal);
	return NULL;
}

void sc_seal_close(struct sc_seal *seal)
{
	if (!seal)
		return;
	sc_close(&seal->lock_fd);
	free(seal);
}

void sc_seal_report(const struct sc_seal *seal, struct sc_seal_report *ret_report)
{
	*ret_report = seal->report;
}

void sc_seal_step_done(const struct sc_seal_options *o, enum sc_seal_act act,
		       const struct sc_sealed *segment, uint64_t from)
{
	if (o->step)
		o->step(o->arg, &(struct sc_seal_step){ act, segment, from });
}

int sc_seal_begin(struct sc_seal *seal, struct sc_kv_txn **ret_txn, struct sc_state *ret_state,
		  struct sc_err *err)
{
	int rc = sc_index_begin(seal->log, ret_txn, ret_state, err);

	seal->begun_us = sc_mono_us();
	return rc;
}

int sc_seal_replace(struct sc_seal *seal, sc_seal_sources_exist *exist, const void *sources,
		    size_t count, const struct sc_sealed *sealed, struct sc_err *err)
{
	struct sc_kv_txn *txn = NULL;
	struct sc_state state;
	int rc = sc_seal_begin(seal, &txn, &state, err), there;

	if (rc < 0)
		return rc;
	there = exist(txn, sources, count, err);
	if (there != 1) {
		/* a rebuild may have found the new one, and taken it */
		rc = there < 0 ? there : sc_seal_file_known(txn, sealed, err);
		if (rc == 0)
			rc = sc_tier_remove(seal->log, sealed->first, sealed->last, err);
		sc_index_abort(seal->log, &txn);
		return rc;
	}
	rc = sc_seal_file_record(txn, &state, sealed, err);
	rc = sc_seal_end(seal, &txn, &state, rc, err);
	return rc < 0 ? rc : 1;
}

int sc_seal_end(struct sc_seal *seal, struct sc_kv_txn **txn, const struct sc_state *state, int rc,
		struct sc_err *err)
{
	int64_t held;

	if (rc == 0)
		rc = sc_index_end(seal->log, txn, state, 0, err);
	else
		sc_index_abort(seal->log, txn);
	held = sc_mono_us() - seal->begun_us;
	if (held > seal->report.held_us)
		seal->report.held_us = held;
	return rc;
}

int sc_seal_remove(struct sc_seal *seal, uint64_t before, const struct sc_seal_options *o,
		   struct sc_err *err)
{
	struct sc_sealed *items = NULL;
	size_t count = 0, go = 0;
	int rc = sc_segments_list(seal->log, SC_SEGMENTS_BELOW(before), &items, &count, err);

	if (rc < 0)
		return rc;
	while (go < count && items[go].last < before)
		go++;
	if (go && !seal->dry) {
		int64_t held_us = 0;

		/* Not past an offset gap that follows, or a cursor at that row would seem to lag. */
		rc = sc_trim_held(seal->log, items[go - 1].last + 1, &held_us, err);
		if (held_us > seal->report.held_us)
			seal->report.held_us = held_us;
	}
	for (size_t i = 0; rc == 0 && i < go; i++)
		sc_seal_step_done(o, SC_SEAL_REMOVED, &items[i], 1);
	free(items);
	return rc;
}
