/* log/segments.c: see log/segments.h. */
#include "log/segments.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/inotify.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/file.h"
#include "base/search.h"
#include "log/log_internal.h"
#include "log/mount.h"

#define ATTEMPTS 16 /* a seal or a trim may remove a listed file */
#define TIDY_KEY SC_SPAN("tidy")

static void fix_times(const struct sc_log *log, struct sc_sealed *s)
{
	s->first_us = sc_log_time(log, s->first, s->first_us);
	s->last_us = sc_log_time(log, s->last, s->last_us);
}

int sc_segments_list(struct sc_log *log, struct sc_segments_range range,
		     struct sc_sealed **ret_items, size_t *ret_count, struct sc_err *err)
{
	struct sc_state state;
	int rc = SC_E_NOLOG;

	for (int i = 0; i < ATTEMPTS && rc == SC_E_NOLOG; i++) {
		rc = sc_index_now(log, &state, err); /* opens a new index if ours was replaced */
		if (rc == 0)
			rc = sc_tier_held(log, range, ret_items, ret_count, err);
	}
	for (size_t i = 0; rc == 0 && i < *ret_count; i++)
		fix_times(log, &(*ret_items)[i]);
	return rc == SC_E_NOLOG ? sc_mount_or_stale(log, rc, err) : rc;
}

/* 1 and a read transaction if the log is large; 0. */
static int read_large(struct sc_log *log, struct sc_kv_txn **ret_txn, struct sc_err *err)
{
	struct sc_state state;
	int rc = sc_index_now(log, &state, err);

	if (rc < 0 || !log->kv || state.segments <= SC_SEGMENTS_SHARE)
		return rc;
	rc = sc_kv_read(log->kv, ret_txn, err);
	return rc < 0 ? rc : 1;
}

static int nearest(struct sc_kv_txn *txn, enum sc_near side, uint64_t offset,
		   struct sc_sealed *ret_segment, struct sc_err *err)
{
	return sc_index_near(txn, SC_T_SEGMENTS, side, &offset, ret_segment, sizeof(*ret_segment),
			     err);
}

int sc_segments_recent(struct sc_log *log, uint64_t *ret_from, struct sc_err *err)
{
	struct sc_kv_txn *txn = NULL;
	uint64_t from = UINT64_MAX;
	int rc = read_large(log, &txn, err);

	for (int i = 0; rc == 1 && i < SC_SEGMENTS_SHARE; i++) {
		from--;
		rc = sc_index_near(txn, SC_T_SEGMENTS, SC_AT_OR_BELOW, &from, NULL, 0, err);
	}
	sc_kv_abort(&txn);
	if (rc < 0)
		return rc;
	*ret_from = rc == 1 ? from : 0;
	return 0;
}

static bool is_early(const struct sc_log *log, uint64_t last, int64_t last_us, int64_t when_us,
		     uint64_t low)
{
	return last < low || sc_log_time(log, last, last_us) < when_us;
}

/* A file that cannot be read sets *IN_DOUBT. */
static bool file_is_early(const struct sc_log *log, const struct sc_tier_name *name,
			  int64_t when_us, uint64_t low, bool *in_doubt)
{
	struct sc_tier *tier = NULL;
	bool early;

	*in_doubt |= sc_tier_open(log, name->first, name->last, &tier, NULL) < 0;
	early = tier &&
		is_early(log, name->last, sc_segment_info(tier->segment)->last_us, when_us, low);
	sc_tier_close(tier);
	return early;
}

static int around_in_files(struct sc_log *log, int64_t when_us, uint64_t low,
			   struct sc_segments_range *ret_range, struct sc_err *err)
{
	const struct sc_tier_names *names = &log->listed;
	bool in_doubt = false;
	size_t late;
	int rc = sc_tier_relist(log, err);

	if (rc < 0)
		return rc;
	*ret_range = SC_SEGMENTS_FROM(0, SIZE_MAX);
	if (names->count <= (sc_mount_is_foreign(log) ? SC_MOUNT_SEGMENTS_FEW : SC_SEGMENTS_SHARE))
		return 0;
	late = SC_SEARCH(i, names->count,
			 !file_is_early(log, &names->items[i], when_us, low, &in_doubt));
	if (!in_doubt)
		*ret_range = SC_SEGMENTS_FROM(late ? names->items[late - 1].last : 0, 2);
	return 0;
}

int sc_segments_around(struct sc_log *log, int64_t when_us, uint64_t low,
		       struct sc_segments_range *ret_range, struct sc_err *err)
{
	struct sc_kv_txn *txn = NULL;
	/* The segments that begin up to EARLY are too early, and those from LATE on are not. */
	uint64_t early = 0, late = UINT64_MAX;
	int rc = read_large(log, &txn, err);
	const bool is_large = rc == 1;

	if (rc == 0 && !log->kv)
		return around_in_files(log, when_us, low, ret_range, err);
	while (is_large && rc >= 0 && early + 1 < late) {
		const uint64_t middle = early + (late - early) / 2;
		struct sc_sealed s;

		rc = nearest(txn, SC_AT_OR_ABOVE, middle, &s, err);
		if (rc == 1 && is_early(log, s.last, s.last_us, when_us, low))
			early = MAX(s.first, middle);
		else
			late = middle;
	}
	sc_kv_abort(&txn);
	if (rc < 0)
		return rc;
	*ret_range = SC_SEGMENTS_FROM(early, is_large ? 2 : SIZE_MAX);
	return 0;
}

int sc_segments_total(struct sc_log *log, struct sc_segments_total *ret_total, struct sc_err *err)
{
	struct sc_kv_txn *txn = NULL;
	struct sc_sealed sum = { .first = 0 }, newest;
	struct sc_state state;
	int rc = read_large(log, &txn, err);

	if (rc != 1)
		return rc;
	rc = sc_index_get_state(txn, &state, err);
	if (rc == 0)
		rc = nearest(txn, SC_AT_OR_ABOVE, 0, &sum, err);
	if (rc == 1)
		rc = nearest(txn, SC_AT_OR_BELOW, UINT64_MAX, &newest, err);
	sc_kv_abort(&txn);
	if (rc != 1)
		return rc;
	sum.last = newest.last;
	sum.next = newest.next;
	sum.last_us = newest.last_us;
	sum.rows = state.sealed_rows;
	sum.bytes = state.sealed_bytes;
	sum.file_bytes = state.sealed_file_bytes;
	fix_times(log, &sum);
	*ret_total = (struct sc_segments_total){
		.sum = sum,
		.count = state.segments,
		.has_holes = MIN(sum.rows_before, state.floor_rows) + sum.rows !=
			     newest.rows_before + newest.rows,
	};
	return 1;
}

struct stamp {
	uint64_t inode, segments, floor;
	int64_t changed_s, changed_ns;
};

static bool read_stamp(const struct sc_log *log, const struct sc_state *state,
		       struct stamp *ret_stamp)
{
	char path[PATH_MAX];
	struct stat st;

	sc_log_file(log, path, SC_SEALED_DIR);
	if (stat(path, &st) < 0)
		return false;
	*ret_stamp = (struct stamp){ st.st_ino, state->segments, state->floor, st.st_ctim.tv_sec,
				     st.st_ctim.tv_nsec };
	return true;
}

bool sc_segments_are_tidy(struct sc_log *log)
{
	struct sc_kv_txn *txn = NULL;
	struct stamp marked, now;
	struct sc_state state;
	bool is_marked;

	if (read_large(log, &txn, NULL) != 1)
		return false;
	is_marked = sc_index_get_state(txn, &state, NULL) == 0 &&
		    sc_index_get(txn, SC_T_STATE, TIDY_KEY, &marked, sizeof(marked), NULL) == 1;
	sc_kv_abort(&txn);
	return is_marked && read_stamp(log, &state, &now) &&
	       memcmp(&marked, &now, sizeof(now)) == 0;
}

/* Whether the file NAME exists if, and only if, the index has it. */
static bool matches_index(const struct sc_log *log, struct sc_kv_txn *txn, const char *name)
{
	struct sc_sealed entry;
	char path[PATH_MAX];
	uint64_t first, last;
	int rc;

	if (!sc_segment_name_parse(name, &first, &last))
		return true;
	sc_tier_path(log, first, last, path);
	rc = sc_index_get(txn, SC_T_SEGMENTS, sc_u64_key(&first), &entry, sizeof(entry), NULL);
	return rc >= 0 && (rc == 1 && entry.last == last) == (access(path, F_OK) == 0);
}

static bool changes_match_index(const struct sc_log *log, struct sc_kv_txn *txn, int watch_fd)
{
	struct inotify_event event;
	char events[4096];
	ssize_t len;

	while ((len = read(watch_fd, events, sizeof(events))) > 0) {
		for (size_t at = 0; at < (size_t)len; at += sizeof(event) + event.len) {
			memcpy(&event, events + at, sizeof(event));
			/* Without a name, events were lost or the directory itself is gone. */
			if (!event.len || !matches_index(log, txn, events + at + sizeof(event)))
				return false;
		}
	}
	return errno == EAGAIN;
}

static bool is_unchanged(const struct stamp *now, const struct stat *listed)
{
	return now->changed_s == listed->st_ctim.tv_sec &&
	       now->changed_ns == listed->st_ctim.tv_nsec;
}

/* The stamp is read first, so that a change is either among those of WATCH_FD or after the stamp. */
static void mark_tidy(struct sc_log *log, const struct stat *listed, int watch_fd)
{
	struct sc_kv_txn *txn = NULL;
	struct sc_state state;
	struct stamp now;
	const bool is_large = read_large(log, &txn, NULL) == 1;

	sc_kv_abort(&txn);
	if (!is_large || sc_segments_are_tidy(log) || sc_index_begin(log, &txn, &state, NULL) < 0)
		return;
	if (read_stamp(log, &state, &now) &&
	    (listed ? is_unchanged(&now, listed) : changes_match_index(log, txn, watch_fd)) &&
	    sc_kv_put(txn, SC_T_STATE, TIDY_KEY, sc_span((char *)&now, sizeof(now)), NULL) == 0)
		(void)sc_index_end(log, &txn, &state, 0, NULL);
	else
		sc_index_abort(log, &txn);
}

void sc_segments_mark_tidy(struct sc_log *log, const struct stat *listed)
{
	mark_tidy(log, listed, -1);
}

int sc_segments_watch(struct sc_log *log)
{
	const uint32_t changes = IN_CREATE | IN_DELETE | IN_MOVE | IN_MOVE_SELF;
	int fd = sc_segments_are_tidy(log) ? inotify_init1(IN_NONBLOCK | IN_CLOEXEC) : -1;
	char path[PATH_MAX];

	sc_log_file(log, path, SC_SEALED_DIR);
	if (fd >= 0 && (inotify_add_watch(fd, path, changes) < 0 || !sc_segments_are_tidy(log)))
		sc_close(&fd);
	return fd;
}

void sc_segments_keep_tidy(struct sc_log *log, int *watch_fd)
{
	if (*watch_fd >= 0)
		mark_tidy(log, NULL, *watch_fd);
	sc_close(watch_fd);
}
