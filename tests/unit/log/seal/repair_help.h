/*
 * tests/unit/log/seal/repair_help.h: a log with files of every kind, a second copy of it as the source
 * of repairs, and ways to damage it.
 */
#ifndef SC_TESTS_LOG_SEAL_REPAIR_HELP_H
#define SC_TESTS_LOG_SEAL_REPAIR_HELP_H

#include "../help.h"
#include "log/hole.h"
#include "log/log_internal.h"
#include "log/seal/repair.h"

#define FILE_ROWS UINT64_C(200) /* of a full journal of 4 KiB */
#define COMMIT_ROWS UINT64_C(25)
#define SEALED (3 * FILE_ROWS) /* then two finished journals, and the active one */
#define LAST (5 * FILE_ROWS + 4 * COMMIT_ROWS)

static const struct sc_seal_options forced = { .force = true };
static char twin_path[260];

/* The rows [n,{"n":n}] from FIRST to LAST, from the source "src", in commits of ROWS. */
static inline void add_rows(struct sc_log *log, uint64_t first, uint64_t last, uint64_t rows)
{
	for (; first <= last; first += rows) {
		uint64_t *offsets = calloc(rows, sizeof(*offsets));
		int64_t *times_us = calloc(rows, sizeof(*times_us));
		uint32_t *lens = calloc(rows, sizeof(*lens));
		struct sc_bytes text = { .max = 1U << 24 };
		struct sc_log_commit commit;
		struct sc_log_rows all = { .lens = lens, .offsets = offsets, .times_us = times_us,
					   .source = SC_SPAN("src"), .source_offsets = offsets };

		for (; all.count < rows && first + all.count <= last; all.count++) {
			const uint64_t n = offsets[all.count] = first + all.count;
			const size_t before = text.len;

			sc_bytes_putf(&text, "{\"n\":%" PRIu64 "}", n);
			lens[all.count] = (uint32_t)(text.len - before);
			times_us[all.count] = (int64_t)((n - 1) / COMMIT_ROWS * COMMIT_ROWS + 1);
		}
		all.text = sc_bytes_span(&text);
		CHECK_OK(sc_log_append(log, &all, &commit, &err), &err);
		sc_bytes_done(&text);
		free(lens);
		free(times_us);
		free(offsets);
	}
}

/* Row LAST + 1, with a time of the same period. With the clock's, it would begin a new journal. */
static inline int append_next(struct sc_log *log)
{
	static const char text[] = "{\"n\":1101}";
	const uint32_t len = sizeof(text) - 1;
	const int64_t time_us = LAST + 1;
	const struct sc_log_rows rows = { .text = { text, len }, .lens = &len, .times_us = &time_us, .count = 1 };
	struct sc_log_commit commit;

	return sc_log_append(log, &rows, &commit, &err);
}

static inline int seal_with(struct sc_log *log, const struct sc_seal_options *o)
{
	struct sc_seal *seal = NULL;
	int rc = sc_seal_open(log, false, &seal, &err);

	if (rc == 0)
		rc = o->every ? sc_seal_compact(seal, o, &err) : sc_seal_run(seal, o, &err);
	sc_seal_close(seal);
	return rc;
}

static inline void make_twin(void)
{
	snprintf(twin_path, sizeof(twin_path), "%s/twin", log_dir);
	copy_tree(log_path, twin_path);
}

/* Into a new log with journals of 4 KiB. */
static inline void fill_log(void)
{
	struct sc_log *log = open_log(SC_LOG_APPEND);

	for (uint64_t first = 1; first < SEALED; first += FILE_ROWS) {
		add_rows(log, first, first + FILE_ROWS - 1, COMMIT_ROWS);
		CHECK_OK(seal_with(log, &forced), &err);
	}
	add_rows(log, SEALED + 1, LAST, COMMIT_ROWS);
	sc_log_close(log);
	CHECK(strstr(last_journal(), "01001.journal"));
	make_twin();
}

static inline void make_log(void)
{
	log_new(4096);
	fill_log();
}

/* The log is like its twin again, with an index of its own. */
static inline void reset_log(void)
{
	copy_tree(twin_path, log_path);
	CHECK_OK(sc_log_rebuild_index(log_path, &err), &err);
}

/* The file of make_log that begins at FIRST, in the log at DIRECTORY. */
static inline const char *file_in(const char *directory, uint64_t first)
{
	static char paths[2][400];
	static int turn;
	char *path = paths[turn++ & 1], name[SC_SEGMENT_NAME];

	sc_segment_name(first, first + FILE_ROWS - 1, name);
	if (first < SEALED)
		snprintf(path, sizeof(paths[0]), "%s/sealed/%s", directory, name);
	else
		snprintf(path, sizeof(paths[0]), "%s/journal/%020" PRIu64 ".journal", directory, first);
	return path;
}

static inline const char *file_of(uint64_t first)
{
	return file_in(log_path, first);
}

/* A negative AT counts from the end. */
static inline void flip(const char *path, off_t at)
{
	int fd = open(path, O_RDWR);
	char byte = 0;

	at = at < 0 ? lseek(fd, at, SEEK_END) : at;
	CHECK(pread(fd, &byte, 1, at) == 1);
	byte = (char)(byte ^ 0x10);
	CHECK(pwrite(fd, &byte, 1, at) == 1 && fsync(fd) == 0);
	close(fd);
}

/* The position of a row's line in a journal. */
static inline off_t line_at(const char *path, uint64_t offset)
{
	struct sc_bytes text = { .max = 1U << 24 };
	char line[40];
	const char *hit;
	off_t at;

	snprintf(line, sizeof(line), "[%" PRIu64 ",{", offset);
	CHECK_OK(sc_read_file(path, &text, &err), &err);
	hit = memmem(text.data, text.len, line, strlen(line));
	CHECK(hit != NULL);
	at = hit - text.data;
	sc_bytes_done(&text);
	return at;
}

struct twin {
	struct sc_log *log;
	struct sc_reader *reader;
	struct sc_tier *tier;
};

static inline int twin_read(void *arg, uint64_t from, struct sc_run *ret_run, struct sc_err *e)
{
	struct twin *t = arg;
	int rc;

	sc_reader_close(t->reader);
	t->reader = NULL;
	rc = sc_reader_open(t->log, from, &t->reader, e);
	return rc < 0 ? rc : sc_reader_next(t->reader, 0, ret_run, e);
}

static inline int twin_ending(void *arg, uint64_t last, const struct sc_segment_info **ret_info,
			      struct sc_err *e)
{
	struct twin *t = arg;
	struct sc_sealed s;
	int rc = sc_find_before(t->log, last + 1, &s, e);

	sc_tier_close(t->tier);
	t->tier = NULL;
	if (rc != 1 || s.last != last || sc_tier_open(t->log, s.first, s.last, &t->tier, e) < 0)
		return 0;
	*ret_info = sc_segment_info(t->tier->segment);
	return 1;
}

/* Verifies every file, and repairs the damaged ones from the twin. Returns the first error. */
static inline int scrub(void)
{
	struct twin twin = { .log = NULL };
	const struct sc_repair_source source = { &twin, twin_read, twin_ending };
	struct sc_seal *seal = NULL;
	struct sc_log *log = NULL;
	struct sc_err first = { .code = 0 };
	int rc = sc_log_open(log_path, SC_LOG_APPEND, &log, &err);

	if (rc == 0)
		rc = sc_log_open(twin_path, SC_LOG_READ, &twin.log, &err);
	if (rc == 0)
		rc = sc_seal_open(log, false, &seal, &err);
	for (uint64_t at = 1, next = 0, bytes; rc == 0 && at < UINT64_MAX; at = next) {
		rc = sc_repair_verify(log, at, &next, &bytes, &err);
		if (rc == 0)
			break;
		if (rc == SC_E_DATA)
			rc = sc_repair_file(seal, at, &source, &forced, &err);
		if (rc == SC_E_DATA && !first.code)
			first = err;
		rc = rc == SC_E_DATA || rc == 1 ? 0 : rc;
	}
	sc_seal_close(seal);
	sc_log_close(log);
	sc_tier_close(twin.tier);
	sc_reader_close(twin.reader);
	sc_log_close(twin.log);
	if (rc == 0)
		err = first;
	return rc < 0 ? rc : first.code;
}

/* The rows from FROM to LAST that LOG cannot read, such as "201-400 626-650". All others are right. */
static inline const char *lost_rows(struct sc_log *log, uint64_t from, uint64_t last)
{
	static char text[200];
	struct sc_bytes got = { .max = 1U << 24 }, want = got;
	size_t len = 0;
	int rc = SC_E_DATA;

	text[0] = 0;
	for (uint64_t end = 0; rc == SC_E_DATA; from = end) {
		rc = read_all(log, from, 0, &got);
		if (rc != SC_E_DATA || err.last < from)
			CHECK_OK(rc, &err);
		err.first = err.first < from ? from : err.first;
		want_lines(from, rc == 0 ? last : err.first - 1, &want);
		CHECK_INT(got.len, want.len);
		CHECK(!got.len || !memcmp(got.data, want.data, got.len));
		if (rc == 0)
			break;
		if (end == err.first) /* it continues the previous range */
			len = (size_t)(strrchr(text, '-') - text);
		else
			len += (size_t)sprintf(text + len, "%s%" PRIu64, len ? " " : "", err.first);
		len += (size_t)sprintf(text + len, "-%" PRIu64, err.last);
		end = err.last + 1;
		CHECK_INT(sc_hole_end(log, err.first), end);
	}
	sc_bytes_done(&got);
	sc_bytes_done(&want);
	return text;
}

/* A reader with the index, and one that may not use it, lack just the rows in WANT. */
static inline void check_lost(uint64_t from, uint64_t last, const char *want)
{
	struct sc_log *log = open_log(SC_LOG_READ);

	for (int i = 0; i < 2; i++) {
		const char *got = lost_rows(log, from, last);

		CHECK_STR(got, want);
		sc_kv_close(log->kv);
		log->kv = NULL;
	}
	sc_log_close(log);
}

/* The log has every row, no hole and no spare file, with its index and with a new one. */
static inline void check_whole(uint64_t from, uint64_t last)
{
	for (int i = 0; i < 2; i++) {
		struct sc_log *log = open_log(SC_LOG_APPEND);
		struct sc_log_state state;
		struct sc_log_proof proof;
		struct sc_hole *holes = NULL;
		size_t count = 1;

		check_holds(log, from, last);
		CHECK_OK(sc_log_state(log, &state, &err), &err);
		CHECK(state.first_offset == from && state.last_offset == last);
		CHECK(state.next_offset == last + 1 && state.rows == last + 1 - from);
		CHECK_OK(sc_hole_list(log, &holes, &count, &err), &err);
		CHECK_INT(count, 0);
		CHECK_INT(sc_settings_of(log)->holes.count, 0);
		sc_log_close(log);
		CHECK_OK(sc_log_verify(log_path, 0, 0, &proof, &err), &err);
		CHECK_INT(proof.orphans, 0);
		drop_index();
	}
}

/* Durably: a frame, a whole segment, and two blocks each of a finished and the active journal. */
static inline void damage_each_kind(void)
{
	flip(file_of(201), 40);
	CHECK(unlink(file_of(401)) == 0);
	CHECK_OK(sc_sync_dir(in_log("sealed"), &err), &err);
	flip(file_of(801), line_at(file_of(801), 826));
	flip(file_of(801), line_at(file_of(801), 876));
	flip(file_of(1001), line_at(file_of(1001), 1001));
	flip(file_of(1001), line_at(file_of(1001), 1051));
}

/* The worst way back: the rows are given up and sealed around, and only then fetched. */
static inline int give_up_and_scrub(void)
{
	struct sc_log *log = NULL;
	int rc = sc_log_reindex(log_path, &err);

	if (rc >= 0)
		rc = sc_log_open(log_path, SC_LOG_APPEND, &log, &err);
	if (rc == 0)
		rc = seal_with(log, &forced);
	sc_log_close(log);
	return rc < 0 ? rc : scrub();
}

/* After damage_each_kind and an interrupted repair, no other row is lost, and the repair can finish. */
static inline void check_repairable(void)
{
	static const uint64_t intact[][2] = { { 1, 200 },    { 601, 825 },   { 851, 875 },
					      { 901, 1000 }, { 1026, 1050 }, { 1076, LAST } };
	struct sc_log *log = NULL;
	const char *lost;

	if (sc_log_open(log_path, SC_LOG_APPEND, &log, &err) < 0) { /* the active journal is as it was */
		CHECK_INT(err.first, 1001);
		CHECK_INT(sc_log_reindex(log_path, &err), 1);
		log = open_log(SC_LOG_READ);
	}
	lost = lost_rows(log, 1, LAST);
	for (char *end; *lost; lost = end) {
		const uint64_t first = strtoull(lost, &end, 10), last = strtoull(end + 1, &end, 10);

		for (size_t i = 0; i < SC_COUNT(intact); i++)
			CHECK(last < intact[i][0] || first > intact[i][1]);
	}
	sc_log_close(log);
	CHECK_OK(scrub(), &err);
	CHECK_OK(scrub(), &err); /* its sweep removes the journals that only the first made spare */
	CHECK_OK(sc_log_rebuild_index(log_path, &err), &err);
	check_whole(1, LAST);
}

#endif
