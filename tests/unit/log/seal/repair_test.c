/*
 * Damaged and missing files. Readers name exactly the lost rows, whatever is done to the log later, and
 * a repair from a second copy brings them back.
 */
// run: tags asan:release
#include "repair_help.h"

enum index_state { KEPT, REBUILT, REINDEXED };

static void change_index(enum index_state how)
{
	if (how == REBUILT)
		unlink(in_log("index.mdb"));
	if (how == REINDEXED)
		CHECK_OK(sc_log_reindex(log_path, &err), &err);
}

static void check_same_file(uint64_t first)
{
	struct sc_bytes ours = { .max = 1U << 24 }, theirs = ours;

	CHECK_OK(sc_read_file(file_of(first), &ours, &err), &err);
	CHECK_OK(sc_read_file(file_in(twin_path, first), &theirs, &err), &err);
	CHECK(ours.len == theirs.len && !memcmp(ours.data, theirs.data, ours.len));
	sc_bytes_done(&ours);
	sc_bytes_done(&theirs);
}

static void check_source(uint64_t want)
{
	struct sc_log *log = open_log(SC_LOG_READ);
	uint64_t offset = 0;

	CHECK_OK(sc_log_source(log, SC_SPAN("src"), &offset, &err), &err);
	CHECK_INT(offset, want);
	sc_log_close(log);
}

static const char *range(uint64_t first, uint64_t last)
{
	static char text[50];

	snprintf(text, sizeof(text), "%" PRIu64 "-%" PRIu64, first, last);
	return text;
}

/* As lost_rows; an accepted hole has a "!". */
static void check_holes(const char *want)
{
	struct sc_log *log = open_log(SC_LOG_READ);
	struct sc_hole *holes = NULL;
	char got[200] = "";
	size_t count = 0;

	CHECK_OK(sc_hole_list(log, &holes, &count, &err), &err);
	for (size_t i = 0, len = 0; i < count; i++)
		len += (size_t)snprintf(got + len, sizeof(got) - len, "%s%s%s", i ? " " : "",
					range(holes[i].first, holes[i].next - 1),
					holes[i].accepted ? "!" : "");
	CHECK_STR(got, want);
	free(holes);
	sc_log_close(log);
}

static void trim(uint64_t before)
{
	struct sc_log *log = open_log(SC_LOG_APPEND);

	CHECK_OK(sc_log_trim(log, before, &err), &err);
	sc_log_close(log);
}

static int seal(const struct sc_seal_options *o)
{
	struct sc_log *log = open_log(SC_LOG_APPEND);
	int rc = seal_with(log, o);

	sc_log_close(log);
	return rc;
}

static void append(uint64_t first, uint64_t last)
{
	struct sc_log *log = open_log(SC_LOG_APPEND);
	struct sc_log_commit commit;

	CHECK_OK(append_n(log, first, last + 1 - first, &commit), &err);
	CHECK_INT(commit.first, first);
	sc_log_close(log);
}

TEST(a_segment_gets_its_original_bytes_back)
{
	make_log();
	for (int i = 0; i < 4 * 3 * 3; i++) {
		const uint64_t first = 1 + FILE_ROWS * (uint64_t)(i / 4 % 3);

		reset_log();
		if (i % 4 < 2)
			flip(file_of(first), i % 4 ? -200 : 40);
		else
			CHECK((i % 4 == 2 ? truncate(file_of(first), 100)
					  : unlink(file_of(first))) == 0);
		change_index((enum index_state)(i / 12));
		check_lost(1, LAST, range(first, first + FILE_ROWS - 1));
		append(LAST + 1, LAST + 1);
		CHECK_OK(scrub(), &err);
		check_same_file(first);
		check_whole(1, LAST + 1);
	}
	log_done();
}

TEST(adjacent_segments_are_repaired_even_if_one_has_no_copy)
{
	make_log();
	for (enum index_state how = KEPT; how <= REINDEXED; how++) {
		char away[300];

		snprintf(away, sizeof(away), "%s/away", log_dir);
		reset_log();
		for (uint64_t first = 1; first < SEALED; first += FILE_ROWS)
			CHECK(unlink(file_of(first)) == 0);
		change_index(how);
		check_holes(how == KEPT      ? "1-200 201-400 401-600"
			    : how == REBUILT ? "1-600"
					     : "1-600!");
		CHECK(rename(file_in(twin_path, 201), away) == 0);
		CHECK_INT(scrub(), SC_E_DATA);
		CHECK(err.first == 201 && err.last == 400);
		check_lost(1, LAST, "201-400");
		check_holes(how == REINDEXED ? "201-400!" : "201-400");
		CHECK(rename(away, file_in(twin_path, 201)) == 0);
		CHECK_OK(sc_log_rebuild_index(twin_path, &err), &err);
		CHECK_OK(scrub(), &err);
		check_whole(1, LAST);
	}
	log_done();
}

/* The twin becomes a replica: the same rows and times in other commits and segments. */
static void make_replica(uint64_t last, uint64_t segment_rows)
{
	struct sc_log *log = NULL;

	CHECK_OK(sc_log_open(twin_path, SC_LOG_APPEND, &log, &err), &err);
	for (uint64_t first = 1; first <= last; first += segment_rows) {
		add_rows(log, first, first + segment_rows - 1, 10);
		CHECK_OK(seal_with(log, &forced), &err);
	}
	sc_log_close(log);
}

TEST(a_copy_with_another_chain_and_other_boundaries_repairs_across_a_schema_change)
{
	const struct sc_log_migration migration = {
		.schema = SC_SPAN(
			"{\"properties\":{\"n\":{\"type\":\"integer\"}},\"required\":[\"n\"]}")
	};
	struct sc_log_migrated done;
	struct sc_sealed *items = NULL;
	struct sc_log *log;
	size_t count = 0;

	log_new(0);
	make_twin();
	make_replica(SEALED, 150);
	log = open_log(SC_LOG_APPEND);
	for (uint64_t first = 1; first < SEALED; first += FILE_ROWS) {
		add_rows(log, first, first + FILE_ROWS - 1, COMMIT_ROWS);
		CHECK_OK(seal_with(log, &forced), &err);
		if (first == 1)
			CHECK_OK(sc_log_migrate(log, &migration, &done, &err), &err);
	}
	sc_log_close(log);
	CHECK(unlink(file_of(1)) == 0 && unlink(file_of(201)) == 0);
	change_index(REBUILT);
	CHECK_OK(scrub(), &err);
	check_whole(1, SEALED);
	log = open_log(SC_LOG_READ);
	CHECK_OK(sc_log_list_segments(log, &items, &count, &err), &err);
	CHECK(count == 5 && items[1].last == FILE_ROWS && items[1].schema != items[2].schema);
	free(items);
	sc_log_close(log);
	log_done();
}

TEST(each_copy_gives_the_frames_that_the_other_lacks)
{
	const uint64_t last = 40000;
	char name[SC_SEGMENT_NAME], ours[400], theirs[400];
	uint64_t first_end, rows;
	struct sc_log *log;

	log_new(0);
	log = open_log(SC_LOG_APPEND);
	CHECK_OK(append_n(log, 1, last, NULL), &err);
	CHECK_OK(seal_with(log, &forced), &err);
	make_twin();
	sc_segment_name(1, last, name);
	snprintf(ours, sizeof(ours), "%s/sealed/%s", log_path, name);
	snprintf(theirs, sizeof(theirs), "%s/sealed/%s", twin_path, name);
	flip(ours, 40);
	first_end = sc_hole_end(log, 1);
	CHECK(first_end > 10000 && first_end < 20000);
	check_lost(1, last, range(1, first_end - 1));
	CHECK_OK(sc_log_count_from(log, 5000, &rows, &err), &err);
	CHECK_INT(rows, last - 4999);
	sc_log_close(log);
	flip(theirs, 40);
	CHECK_INT(scrub(), SC_E_DATA);
	CHECK(err.first == 1 && err.last == first_end - 1);
	flip(theirs, 40);
	flip(theirs, -2000); /* in the last frame */
	CHECK_OK(scrub(), &err);
	check_whole(1, last);
	log_done();
}

TEST(other_rows_replace_nothing)
{
	struct sc_log *log;

	log_new(0);
	make_twin();
	log = open_log(SC_LOG_APPEND);
	CHECK_OK(append_n(log, 1001, FILE_ROWS, NULL), &err);
	CHECK_OK(seal_with(log, &forced), &err);
	sc_log_close(log);
	CHECK_OK(sc_log_open(twin_path, SC_LOG_APPEND, &log, &err), &err);
	CHECK_OK(append_n(log, 2001, FILE_ROWS, NULL), &err); /* only the checksum differs */
	sc_log_close(log);
	flip(file_of(1), 40);
	CHECK_INT(scrub(), SC_E_DATA);
	flip(file_of(1), 40);
	CHECK_OK(scrub(), &err);
	log_done();

	log_new(0);
	make_twin();
	make_replica(FILE_ROWS, FILE_ROWS); /* shorter lines */
	log = open_log(SC_LOG_APPEND);
	CHECK_OK(append_n(log, 1001, FILE_ROWS, NULL), &err);
	CHECK_OK(seal_with(log, &forced), &err);
	sc_log_close(log);
	CHECK(unlink(file_of(1)) == 0);
	change_index(REBUILT);
	CHECK_INT(scrub(), SC_E_DATA);
	check_holes("1-200");
	log_done();
}

TEST(a_trim_before_or_into_lost_rows_leaves_them_lost)
{
	static const uint64_t floors[] = { 201, 250, 400, 801, 830 };

	make_log();
	for (size_t i = 0; i < SC_COUNT(floors) * 3; i++) {
		const uint64_t floor = floors[i / 3], first = floor < SEALED ? 201 : 801;
		struct sc_log_state state;
		struct sc_log *log;

		reset_log();
		CHECK(unlink(file_of(first)) == 0);
		change_index((enum index_state)(i % 3));
		trim(floor);
		for (int k = 0; k < 2; k++) {
			check_lost(floor, LAST, range(floor, first + FILE_ROWS - 1));
			log = open_log(SC_LOG_READ);
			CHECK_OK(sc_log_state(log, &state, &err), &err);
			CHECK_INT(state.rows_before, floor - 1);
			sc_log_close(log);
			change_index(REBUILT);
		}
		CHECK_OK(scrub(), &err);
		check_whole(floor, LAST);
	}
	log_done();
}

TEST(positions_are_found_beside_damage_and_refused_in_it)
{
	make_log();
	for (int i = 0; i < 6; i++) {
		const uint64_t first = i < 4 ? 201 : 851, last = i < 4 ? 400 : 875;
		struct sc_log_point point;
		struct sc_log *log;
		uint64_t got;

		reset_log();
		if (i < 2)
			CHECK(unlink(file_of(first)) == 0);
		else
			flip(file_of(i < 4 ? 201 : 801), i < 4 ? 40 : line_at(file_of(801), first));
		change_index(i % 2 ? REBUILT : KEPT);
		log = open_log(SC_LOG_READ);
		for (uint64_t at = 1; at <= LAST; at += COMMIT_ROWS) {
			const bool is_inside = at > first && at <= last;
			int rc = sc_log_locate(log, at, &point, &err);

			CHECK(is_inside ? rc == SC_E_DATA && err.first == first && err.last == last
					: rc == 1 && point.offset == at && point.rows == at - 1);
			CHECK_OK(sc_log_count_from(log, at + 1, &got, &err), &err);
			CHECK_INT(got, LAST - at);
			rc = sc_log_offset_at(log, (int64_t)at, &got, &err);
			/* Lost rows may have the time of the row after them. */
			CHECK(rc == 0 ? got == at
				      : err.first == first && at >= first && at <= last + 1);
		}
		sc_log_close(log);
	}
	log_done();
}

TEST(compaction_passes_a_damaged_segment)
{
	make_log();
	flip(file_of(1), 40);
	CHECK_INT(seal(&(struct sc_seal_options){ .every = true }), SC_E_DATA);
	CHECK(err.first == 1 && err.last == FILE_ROWS);
	CHECK(access(file_of(201), F_OK) < 0);
	CHECK_OK(scrub(), &err);
	check_whole(1, LAST);
	log_done();
}

/* A compaction was killed before it removed its inputs, and its output was then damaged. */
TEST(a_damaged_segment_does_not_replace_those_that_it_covers)
{
	const char *merged = "sealed/00000000000000000001-00000000000000000600.ndjson.zst";

	make_log();
	for (int i = 0; i < 2; i++) {
		reset_log();
		CHECK_OK(seal(&(struct sc_seal_options){ .every = true }), &err);
		for (uint64_t first = 1; first < SEALED; first += FILE_ROWS)
			copy_file(file_in(twin_path, first), file_of(first));
		flip(in_log(merged), i ? -200 : 40);
		CHECK_OK(seal(&forced), &err);
		change_index(REBUILT);
		CHECK_OK(seal(&forced), &err);
		for (uint64_t first = 1; first < SEALED; first += FILE_ROWS)
			check_same_file(first);
		check_lost(1, LAST, i ? "" : "1-600");
	}
	log_done();
}

TEST(an_unreadable_segment_stays_and_one_that_is_put_back_is_found)
{
	make_log();
	flip(file_of(401), -200);
	change_index(REINDEXED);
	CHECK_OK(seal(&forced), &err);
	change_index(REBUILT);
	CHECK_OK(seal(&forced), &err);
	check_holes("401-600!");
	flip(file_of(401), -200);
	CHECK_OK(seal(&forced), &err);
	check_whole(1, LAST);
	log_done();
}

enum harm { ANCHOR, HEADER, LINE, TWO_LINES, LAST_LINE, TRUNCATED, EMPTIED, REMOVED, HARMS };

/* Returns the lost rows of the journal FIRST. */
static const char *harm_journal(uint64_t first, enum harm harm)
{
	static char two[100];
	const uint64_t last = first + FILE_ROWS > LAST ? LAST : first + FILE_ROWS - 1;
	const char *path = file_of(first);

	switch (harm) {
	case ANCHOR:
		flip(path, 100);
		return "";
	case HEADER:
	case LINE: /* the number of rows is 35 bytes before the first line */
		flip(path, line_at(path, first + 25) - (harm == HEADER ? 35 : 0));
		return range(first + 25, first + 49);
	case TWO_LINES:
		flip(path, line_at(path, first));
		flip(path, line_at(path, first + 50));
		snprintf(two, sizeof(two), "%s %" PRIu64 "-%" PRIu64, range(first, first + 24),
			 first + 50, first + 74);
		return two;
	case LAST_LINE:
		flip(path, line_at(path, last));
		return range(last - 24, last);
	case TRUNCATED:
		CHECK(truncate(path, line_at(path, first + 60)) == 0);
		return range(first + 50, last);
	default:
		CHECK((harm == EMPTIED ? truncate(path, 0) : unlink(path)) == 0);
		return range(first, last);
	}
}

TEST(a_journal_is_repaired_by_sealing_it)
{
	make_log();
	for (int i = 0; i < HARMS * 3 * 3; i++) {
		const uint64_t first = SEALED + 1 + FILE_ROWS * (uint64_t)(i / HARMS % 3);
		const enum index_state how = (enum index_state)(i / HARMS / 3);
		const enum harm harm = (enum harm)(i % HARMS);
		const bool is_active = first + FILE_ROWS > LAST;
		const char *lost;

		reset_log();
		lost = harm_journal(first, harm);
		change_index(how);
		check_lost(1, LAST, lost);
		CHECK_OK(scrub(), &err);
		check_whole(1, LAST);
		if (!is_active || how == KEPT ||
		    harm < LAST_LINE) /* else its last position is lost */
			check_source(LAST);
	}
	log_done();
}

TEST(after_reindex_the_intact_rows_of_a_journal_are_sealed_and_the_others_stay_lost)
{
	make_log();
	for (int i = 0; i < HARMS * 2; i++) {
		const enum harm harm = (enum harm)(i % HARMS);
		struct sc_log_state state;
		struct sc_log *log;
		const char *lost;

		reset_log();
		lost = harm_journal(i < HARMS ? 801 : 1001, harm);
		CHECK_INT(seal(&forced), harm == ANCHOR ? 0 : SC_E_DATA);
		CHECK_INT(sc_log_reindex(log_path, &err), harm != ANCHOR);
		append(LAST + 1, LAST + 5);
		drop_index();
		CHECK_OK(seal(&forced), &err);
		log = open_log(SC_LOG_READ);
		CHECK_OK(sc_log_state(log, &state, &err), &err);
		CHECK(state.journals == 1 && state.sealed_next == LAST + 6);
		sc_log_close(log);
		drop_index();
		check_lost(1, LAST + 5, lost);
		CHECK_OK(scrub(), &err);
		check_whole(1, LAST + 5);
	}
	log_done();
}

TEST(sealing_around_accepted_losses_is_not_reported_as_a_repair)
{
	make_log();
	harm_journal(801, LINE);
	flip(file_in(twin_path, 801), line_at(file_in(twin_path, 801), 826));
	change_index(REINDEXED);
	CHECK_INT(scrub(), SC_E_DATA);
	CHECK(err.first == 826 && err.last == 850 && access(file_of(801), F_OK) < 0);
	check_holes("826-850!");
	log_done();
}

TEST(without_any_index_file_the_lost_rows_of_the_active_journal_are_counted)
{
	make_log();
	for (enum harm harm = HEADER; harm <= LINE; harm++) {
		const char *lost;

		reset_log();
		lost = harm_journal(1001, harm);
		drop_index();
		CHECK_INT(sc_log_reindex(log_path, &err), 1);
		check_lost(1, LAST, lost);
		CHECK_OK(scrub(), &err);
		check_whole(1, LAST);
		check_source(LAST);
	}
	log_done();
}

TEST(a_read_ends_where_the_last_two_journals_are_missing)
{
	make_log();
	CHECK(unlink(file_of(801)) == 0 && unlink(file_of(1001)) == 0);
	check_lost(1, LAST, range(801, LAST));
	log_done();
}

TEST(the_rows_stay_lost_if_only_index_state_counts_them)
{
	struct sc_log *log;

	log_new(0);
	log = open_log(SC_LOG_APPEND);
	add_rows(log, 1, FILE_ROWS, COMMIT_ROWS);
	CHECK_OK(seal_with(log, &forced), &err);
	sc_log_close(log);
	CHECK(unlink(file_of(1)) == 0);
	flip(last_journal(), 100);
	change_index(REINDEXED);
	check_lost(1, FILE_ROWS, "1-200");
	log_done();
}

TEST(an_active_journal_without_rows_is_recreated)
{
	make_log();
	CHECK_OK(seal(&forced), &err);
	make_twin();
	for (int i = 0; i < 6; i++) {
		static const enum harm harms[] = { ANCHOR, EMPTIED, REMOVED };

		reset_log();
		harm_journal(LAST + 1, harms[i % 3]);
		change_index(i < 3 ? KEPT : REBUILT);
		CHECK_OK(scrub(), &err);
		check_same_file(LAST + 1);
		check_whole(1, LAST);
		check_source(LAST);
	}
	CHECK(unlink(file_of(LAST + 1)) == 0);
	drop_index(); /* nothing shows that it was empty */
	CHECK_INT(sc_log_reindex(log_path, &err), SC_E_DATA);
	log_done();
}

/*
 * An appender is killed after it wrote KEPT bytes of a commit of three blocks. A handle that was open
 * then starts the next journal, which is lost.
 */
static void check_unacknowledged(off_t kept, bool has_record)
{
	struct sc_log *log, *twin = NULL;

	log_new(0);
	log = open_log(SC_LOG_APPEND);
	CHECK_OK(append_n(log, 1, 10, NULL), &err);
	make_twin();
	CHECK_OK(sc_log_open(twin_path, SC_LOG_APPEND, &twin, &err), &err);
	CHECK_OK(append_n(twin, 1011, 40000, NULL), &err);
	sc_log_close(twin);
	{
		char written[400], journal[400];
		struct sc_kv_txn *txn = NULL;
		struct sc_state state;

		snprintf(journal, sizeof(journal), "%s", last_journal());
		snprintf(written, sizeof(written), "%s%s", twin_path, journal + strlen(log_path));
		copy_file(written, journal);
		CHECK(!kept || truncate(journal, kept) == 0);
		CHECK_OK(sc_index_begin(log, &txn, &state, &err), &err);
		CHECK_OK(sc_journal_rotate(log, txn, &state, &err), &err);
		CHECK_OK(sc_index_end(log, &txn, &state, 0, &err), &err);
	}
	CHECK_OK(append_n(log, 11, 5, NULL), &err);
	CHECK_OK(append_n(log, 16, 2000, NULL), &err);
	sc_log_close(log);
	CHECK(unlink(last_journal()) == 0);
	if (!has_record)
		drop_index();
	CHECK_OK(sc_log_reindex(log_path, &err), &err);
	check_lost(1, has_record ? 2015 : 10, has_record ? "11-2015" : "");
	log_done();
}

TEST(reindex_keeps_no_row_of_an_unacknowledged_commit)
{
	for (int i = 0; i < 4; i++)
		check_unacknowledged(i % 2 ? 600000 : 0, i < 2);
}
