/*
 * Each reader of a file checks its hashes itself, and no copy is deleted in favour of a damaged one.
 * A random flip usually breaks the syntax too, or several checksums, so these changes break only one.
 */
#include "../calls.h"
#include "forge.h"
#include "seal/repair_help.h"

#include "log/record.h"
#include "log/report/outages.h"
#include "log/seal/table_record.h"
#include "log/stored.h"

static struct sc_log *subject;

static void begin(void)
{
	make_log();
	subject = open_log(SC_LOG_APPEND);
}

static void end(void)
{
	sc_log_close(subject);
	log_done();
}

static int verify_log(void)
{
	return sc_log_verify(log_path, 0, 0, &(struct sc_log_proof){ 0 }, &err);
}

static int verify_file(uint64_t first)
{
	uint64_t next, bytes;

	return sc_repair_verify(subject, first, &next, &bytes, &err);
}

static struct sc_state state_now(void)
{
	struct sc_state state;

	CHECK_OK(sc_index_now(subject, &state, &err), &err);
	return state;
}

static void check_first_journal_is_refused(void)
{
	CHECK_INT(verify_log(), SC_E_DATA);
	CHECK_INT(verify_file(601), SC_E_DATA);
	CHECK_INT(sc_blocks_next(subject, 601, &(struct sc_piece){ 0 }, &err), SC_E_DATA);
}

TEST(a_changed_row_is_not_verified_shipped_or_sealed)
{
	begin();
	forge_digit(file_of(601), "[626,");
	check_lost(1, LAST, "626-650");
	CHECK_INT(sc_hole_end(subject, 630), 651);
	check_first_journal_is_refused();
	CHECK_INT(seal_with(subject, &forced), SC_E_DATA);
	end();
}

TEST(a_block_of_another_chain_is_not_verified_or_shipped)
{
	begin();
	forge_block(file_of(601), "[626,", true);
	check_first_journal_is_refused();
	CHECK_INT(sc_log_reindex(log_path, &err), 1);
	check_first_journal_is_refused(); /* so that a repair seals it */
	end();
}

TEST(a_journal_must_end_as_its_successor_or_the_index_records)
{
	make_log();
	forge_block(file_of(601), "[800,", true);
	CHECK_INT(verify_log(), SC_E_DATA);
	reset_log();
	forge_block(file_of(1001), "[1100,", true);
	CHECK_INT(verify_log(), SC_E_DATA);
	log_done();
}

/* The journal at FIRST stays, and so does the break, until reindex accepts it. */
static void check_sealing_waits(uint64_t first)
{
	const struct sc_seal_options passing = { .force = true, .passes_damage = true };

	CHECK_INT(seal_with(subject, &forced), SC_E_DATA);
	CHECK(err.cause == SC_CAUSE_DIVERGED && err.first == first);
	CHECK_INT(seal_with(subject, &passing), SC_E_DATA);
	CHECK_INT(state_now().sealed_next, first);
	CHECK_INT(verify_file(first), SC_E_DATA);
	CHECK_INT(verify_log(), SC_E_DATA);
	CHECK_INT(sc_log_reindex(log_path, &err), 1);
	CHECK_OK(sc_log_rebuild_index(log_path, &err), &err);
	CHECK_OK(seal_with(subject, &forced), &err);
	CHECK_INT(state_now().sealed_next, LAST + 1);
	CHECK_OK(sc_log_rebuild_index(log_path, &err), &err);
}

TEST(a_break_inside_a_journal_is_sealed_only_once_accepted)
{
	begin();
	forge_block(file_of(801), "[826,", true);
	CHECK_OK(sc_log_rebuild_index(log_path, &err), &err);
	check_sealing_waits(801);
	CHECK_OK(verify_log(), &err);
	end();
	begin();
	forge_block(file_of(1001), "[1026,", true);
	check_sealing_waits(1001);
	end();
}

TEST(a_break_between_files_is_sealed_only_once_accepted)
{
	begin();
	forge_index(file_of(401), "\"after\":{\"hash\":");
	check_sealing_waits(601);
	end();
	begin();
	forge_block(file_of(601), "[800,", true);
	check_sealing_waits(601);
	end();
	begin();
	forge_block(file_of(1001), "[1100,", true);
	check_sealing_waits(1001);
	end();
}

static void restart_chain(const char *empty_journal)
{
	struct sc_bytes file;
	struct sc_block anchor;

	forge_find(empty_journal, sc_log_stream_id(subject), &file);
	CHECK(sc_block_parse(file.data, &anchor));
	anchor.prev = sc_block_genesis(sc_log_stream_id(subject));
	sc_block_seal(file.data, &anchor);
	forge_save(empty_journal, &file);
}

TEST(a_restart_of_the_chain_is_no_break)
{
	begin();
	CHECK_OK(seal_with(subject, &forced), &err);
	restart_chain(file_of(LAST + 1));
	sc_log_close(subject);
	drop_index();
	subject = open_log(SC_LOG_APPEND);
	add_rows(subject, LAST + 1, LAST + 1, 1);
	CHECK_OK(seal_with(subject, &forced), &err);
	CHECK_OK(seal_with(subject, &(struct sc_seal_options){ .every = true }), &err);
	CHECK_INT(state_now().segments, 1);
	end();
}

TEST(damage_does_not_hide_a_later_break)
{
	begin();
	forge_digit(file_of(601), "[626,");
	forge_block(file_of(601), "[701,", true);
	check_sealing_waits(601);
	end();
}

TEST(a_break_is_compacted_only_once_accepted)
{
	const struct sc_seal_options compacting = { .every = true };

	begin();
	forge_index(file_of(201), "\"after\":{\"hash\":");
	CHECK_INT(seal_with(subject, &compacting), SC_E_DATA);
	CHECK_INT(verify_log(), SC_E_DATA);
	CHECK_INT(state_now().segments, 3);
	CHECK_INT(sc_log_reindex(log_path, &err), 1);
	CHECK_OK(verify_log(), &err);
	CHECK_OK(seal_with(subject, &compacting), &err);
	CHECK_INT(state_now().segments, 1);
	end();
}

TEST(the_last_segment_before_a_break_stays_replaceable)
{
	begin();
	forge_index(file_of(401), "\"after\":{\"hash\":");
	CHECK_INT(seal_with(subject, &(struct sc_seal_options){ .every = true }), SC_E_DATA);
	CHECK_INT(state_now().segments, 2);
	CHECK_INT(sc_log_reindex(log_path, &err), 1);
	CHECK_OK(verify_log(), &err);
	end();
}

TEST(a_damaged_hash_is_no_break)
{
	struct sc_bytes file;
	struct sc_block anchor;
	char *hash;

	begin();
	forge_find(file_of(601), "[601,", &file);
	CHECK(sc_block_parse(file.data, &anchor));
	hash = memmem(file.data + sc_block_size(&anchor), SC_BLOCK_HEAD, anchor.hash.bytes,
		      SC_HASH_LEN);
	CHECK(hash);
	*hash ^= 1;
	forge_save(file_of(601), &file);
	CHECK_INT(verify_file(601), SC_E_DATA);
	CHECK(err.cause != SC_CAUSE_DIVERGED);
	end();
}

static void check_last_commit_is_ignored(void)
{
	struct sc_state found = { .next = 1001 };

	CHECK_OK(sc_walk_end(subject, 1001, UINT64_MAX, &found, NULL, &err), &err);
	CHECK_INT(found.next, LAST + 1 - COMMIT_ROWS);
	sc_log_close(subject);
	drop_index();
	subject = open_log(SC_LOG_APPEND);
	CHECK_INT(state_now().last, LAST - COMMIT_ROWS);
}

TEST(a_torn_or_foreign_last_commit_is_not_recovered)
{
	begin();
	forge_digit(file_of(1001), "[1100,");
	check_last_commit_is_ignored();
	end();
	begin();
	forge_block(file_of(1001), "[1100,", false);
	check_last_commit_is_ignored();
	end();
}

static void check_append_needs_no_rebuild(void)
{
	RECORD(sc_log_open(log_path, SC_LOG_APPEND, &subject, &err), &err);
	for (size_t i = 0; i < calls.count; i++)
		CHECK(fnmatch("rename */index.mdb", calls.texts[i], 0) != 0);
	sc_log_close(subject);
}

TEST(nor_does_it_outdate_the_index)
{
	make_log();
	CHECK_OK(sc_log_open(twin_path, SC_LOG_APPEND, &subject, &err), &err);
	CHECK_OK(append_next(subject), &err);
	sc_log_close(subject);
	copy_file(file_in(twin_path, 1001), file_of(1001));
	forge_digit(file_of(1001), "[1101,");
	check_append_needs_no_rebuild();
	forge_block(file_of(1001), "[1101,", false);
	check_append_needs_no_rebuild();
	log_done();
}

TEST(a_source_is_not_read_from_a_damaged_block)
{
	uint64_t offset;

	begin();
	forge_digit(file_of(1001), "[1026,");
	sc_kv_close(subject->kv);
	subject->kv = NULL;
	CHECK_INT(sc_log_source(subject, SC_SPAN("src"), &offset, &err), SC_E_DATA);
	end();
}

TEST(no_file_matches_another_chain)
{
	const struct sc_block other = { .first = 7 };

	begin();
	CHECK_INT(sc_blocks_compare(subject, 200, &other.hash, &err), SC_CHAIN_OTHER);
	CHECK_INT(sc_blocks_compare(subject, 625, &other.hash, &err), SC_CHAIN_OTHER);
	CHECK_INT(sc_blocks_compare_after(subject, 200, &other.hash), SC_CHAIN_BROKEN);
	CHECK(!sc_blocks_restarts_at(sc_log_stream_id(subject), &other, other.first));
	end();
}

TEST(segments_must_join)
{
	make_log();
	forge_index(file_of(201), "\"after\":{\"hash\":");
	CHECK_INT(verify_log(), SC_E_DATA);
	drop_index();
	CHECK_INT(sc_log_open(log_path, SC_LOG_APPEND, &subject, &err), SC_E_DATA);
	log_done();
}

TEST(intact_frames_must_have_the_hash_of_their_segment)
{
	begin();
	forge_index(file_of(201), "\"hash\":");
	CHECK_INT(verify_log(), SC_E_DATA);
	CHECK_INT(verify_file(201), SC_E_DATA);
	end();
}

static int read_compressed(uint64_t first)
{
	struct sc_tier *tier = NULL;
	struct sc_run run;
	int rc;

	CHECK_OK(sc_tier_open(subject, first, first + FILE_ROWS - 1, &tier, &err), &err);
	rc = sc_segment_next_compressed(tier->segment, &run, &err);
	sc_tier_close(tier);
	return rc;
}

TEST(a_damaged_frame_is_not_passed_on_compressed)
{
	begin();
	CHECK_INT(read_compressed(1), 1);
	flip(file_of(1), 40);
	CHECK_INT(read_compressed(1), SC_E_DATA);
	end();
}

TEST(a_segment_that_was_written_wrongly_replaces_no_journal)
{
	begin();
	calls.garbled = "write */.seal.tmp";
	CHECK_INT(seal_with(subject, &forced), SC_E_DATA);
	check_holds(subject, 1, LAST);
	end();
}

/* A killed seal or compaction has left its input at FIRST, and its RESULT has decayed since. */
static void check_input_stays(uint64_t first, const struct sc_sealed *result)
{
	struct sc_seal *seal = NULL;
	char path[PATH_MAX];

	sc_log_segment_path(subject, result, path);
	flip(path, 40);
	copy_file(file_in(twin_path, first), file_of(first));
	CHECK_OK(sc_seal_open(subject, false, &seal, &err), &err);
	sc_seal_close(seal);
	CHECK_OK(sc_log_rebuild_index(log_path, &err), &err);
	CHECK_INT(access(file_of(first), F_OK), 0);
}

TEST(the_inputs_of_a_damaged_segment_stay)
{
	begin();
	CHECK_OK(seal_with(subject, &(struct sc_seal_options){ .every = true }), &err);
	CHECK_OK(seal_with(subject, &forced), &err);
	check_input_stays(1, &(struct sc_sealed){ .first = 1, .last = SEALED });
	check_input_stays(SEALED + 1, &(struct sc_sealed){ .first = SEALED + 1, .last = LAST });
	end();
}

TEST(changed_records_are_refused)
{
	struct sc_tables_record table = { .settings = { .build = "1", .sort_by = "a1" } };
	struct sc_bytes text;
	struct sc_record record;
	uint64_t number = 1;
	char *value;

	begin();
	CHECK_OK(sc_tables_record_write(subject, &table, &err), &err);
	value = forge_find(in_log("table.json"), "sort_by", &text);
	CHECK_INT(sc_tables_record_parse(sc_bytes_span(&text), sc_log_stream_id(subject), &table),
		  1);
	forge_next_digit(value);
	CHECK(sc_tables_record_parse(sc_bytes_span(&text), sc_log_stream_id(subject), &table) != 1);
	sc_bytes_done(&text);
	sc_bytes_init(&text, SC_TABLES_RECORD_MAX);
	forge_digit(in_log("table.json"), "sort_by");
	CHECK_INT(sc_stored_read(log_path, "table.json", NULL, &text, &err), SC_STORED_DAMAGED);
	sc_bytes_done(&text);
	sc_stored_write_numbers(subject, "clock.state", "", &number, 1);
	flip(in_log("clock.state"), 0);
	CHECK_INT(sc_stored_read_numbers(subject, "clock.state", "", &number, 1),
		  SC_STORED_DAMAGED);
	flip(in_log("index.state"), offsetof(struct sc_record, state.next));
	CHECK(!sc_record_read(subject->state_fd, &record));
	end();
}

TEST(a_changed_outage_is_refused)
{
	struct sc_outage outage = {
		.kind = "gap", .began_us = 1, .ended_us = 2, .reason = "code 1"
	};
	struct sc_bytes text = SC_OUTAGES_TEXT;
	struct sc_span line;

	CHECK_INT(sc_outage_put(&outage, &text), 0);
	line = sc_span(sc_bytes_str(&text), text.len - 1);
	CHECK(sc_outage_parse(line, &outage));
	forge_next_digit(strstr(text.data, "code"));
	CHECK(!sc_outage_parse(line, &outage));
	CHECK(sc_outage_is_damaged(line));
	sc_bytes_done(&text);
}

TEST(a_look_up_trusts_no_damaged_block)
{
	struct sc_found found;
	struct sc_state state;

	begin();
	state = state_now();
	forge_digit(file_of(601), "[626,");
	forge_digit(file_of(601), "[651,");
	CHECK_INT(sc_find_row(subject, &state, 630, &found, &err), 1);
	CHECK_INT(found.lost.from.offset, 626);
	CHECK_INT(found.lost.to.offset, 676);
	flip(file_of(801), SC_BLOCK_MAGIC_LEN);
	CHECK_INT(sc_find_anchor(subject, 801, &found.block, NULL, &err), SC_E_DATA);
	end();
}

TEST(a_changed_index_of_a_segment_is_refused)
{
	begin();
	forge_digit(file_of(1), "\"commit\":");
	CHECK_INT(verify_file(1), SC_E_DATA);
	end();
}

TEST(a_repair_takes_no_changed_row_from_a_leftover_journal)
{
	begin();
	forge_digit(file_of(601), "[626,");
	forge_digit(file_in(twin_path, 601), "[626,");
	CHECK_OK(seal_with(subject,
			   &(struct sc_seal_options){ .force = true, .passes_damage = true }),
		 &err);
	CHECK_INT(access(file_of(601), F_OK), 0);
	CHECK_INT(scrub(), SC_E_DATA);
	check_lost(1, LAST, "626-650");
	end();
}

TEST(a_look_up_in_a_large_index_checks_its_entry)
{
	struct sc_sealed entry = { .rows = 1 };
	struct sc_kv_txn *txn = NULL;
	struct sc_state state;
	uint64_t key = 1;

	begin();
	CHECK_OK(sc_index_begin(subject, &txn, &state, &err), &err);
	for (uint64_t first = 1; first <= SC_SEGMENTS_SHARE + 1; first++)
		CHECK_OK(sc_index_put(txn, SC_T_SEGMENTS, first, &entry, sizeof(entry), &err),
			 &err);
	CHECK_INT(sc_index_near(txn, SC_T_SEGMENTS, SC_AT_OR_BELOW, &key, &entry, sizeof(entry),
				&err),
		  1);
	entry.rows++;
	CHECK_OK(sc_kv_put(txn, SC_T_SEGMENTS, sc_u64_key(&key),
			   sc_span((char *)&entry, sizeof(entry)), &err),
		 &err);
	CHECK_INT(sc_index_near(txn, SC_T_SEGMENTS, SC_AT_OR_BELOW, &key, &entry, sizeof(entry),
				&err),
		  SC_E_IO);
	sc_index_abort(subject, &txn);
	end();
}

static off_t bad_byte; /* of any file; 0 for none */

ssize_t pread(int fd, void *data, size_t len, off_t at)
{
	if (!bad_byte || bad_byte < at || bad_byte >= at + (off_t)len)
		return syscall(SYS_pread64, fd, data, len, at);
	errno = EIO;
	return -1;
}

static bool ends_unreadable(void)
{
	bool result;

	bad_byte = line_at(file_of(1001), LAST);
	result = sc_walk_ends_unreadable(subject, 1001, 0);
	bad_byte = 0;
	return result;
}

TEST(a_bad_sector_after_a_torn_block_is_not_the_end_of_a_journal)
{
	begin();
	CHECK(ends_unreadable());
	forge_digit(file_of(1001), "[1001,");
	CHECK(!ends_unreadable());
	end();
}
