/*
 * Each change is synced before the step that relies on it. The power-cut tests show that for a healthy
 * log. These check the order of calls, also after a kill or a failure, and for the files without rows.
 */
#include "../calls.h"
#include "seal/repair_help.h"

#include "log/intake/intake.h"
#include "log/report/outages.h"
#include "log/report/side.h"
#include "log/seal/damage.h"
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

TEST(a_new_log_and_its_parents)
{
	char path[PATH_MAX];

	log_new(0);
	snprintf(path, sizeof(path), "%s/parent/new", log_dir);
	RECORD(sc_log_create(path, &(struct sc_log_settings){ 0 }, &err), &err);
	CHECK_CALLS("mkdir */parent", "sync */sc-log-test.??????");
	CHECK_CALLS("mkdir */new", "sync */parent");
	CHECK_CALLS("sync *.journal", "sync */journal", "sync */new", REPLACED("new", "log.json"));
	log_done();
}

TEST(a_commit_before_it_is_published)
{
	begin();
	RECORD(append_next(subject), &err);
	CHECK_CALLS("write *.journal", "sync *.journal", "write */index.state");
	end();
}

TEST(the_erasure_of_a_failed_commit)
{
	begin();
	calls.count = 0;
	calls.failing = "sync *.journal";
	CHECK_INT(append_next(subject), SC_E_IO);
	CHECK_CALLS("sync *1001.journal", "write *1001.journal", "sync *1001.journal");
	end();
}

/* As an appender leaves it that is killed while it writes. */
static void leave_unacknowledged_commit(void)
{
	struct sc_state state;

	CHECK_OK(sc_index_now(subject, &state, &err), &err);
	CHECK_OK(sc_journal_use(subject, &state, &err), &err);
	CHECK_OK(sc_journal_write(subject, sc_block_magic, SC_BLOCK_MAGIC_LEN, state.end, &err),
		 &err);
}

TEST(the_erasure_of_a_killed_commit_before_a_new_journal)
{
	begin();
	leave_unacknowledged_commit();
	RECORD(seal_with(subject, &forced), &err);
	CHECK_CALLS("write *1001.journal", "sync *1001.journal", "write *1101.journal");
	end();
}

TEST(the_erasure_of_a_killed_commit_before_offsets_are_skipped)
{
	uint64_t first, next;

	begin();
	leave_unacknowledged_commit();
	copy_file("/dev/null", file_of(LAST + 1));
	RECORD(sc_log_skip(subject, 10, 0, &first, &next, &err), &err);
	CHECK_CALLS("write *1001.journal", "sync *1001.journal", "rename */log.json");
	CHECK_CALLS("unlink *1101.journal", "sync */journal", "rename */log.json");
	end();
}

/* A killed process may have left any of it only in the page cache. */
TEST(what_a_rebuilt_index_names)
{
	make_log();
	RECORD(sc_log_rebuild_index(log_path, &err), &err);
	CHECK_CALLS("write *1001.journal", "sync *1001.journal", "rename */index.mdb");
	CHECK_CALLS("sync */journal", "rename */index.mdb");
	CHECK_CALLS("sync */sealed", "rename */index.mdb");
	log_done();
}

TEST(a_damaged_journal_before_its_successor)
{
	make_log();
	flip(file_of(1001), line_at(file_of(1001), 1001));
	RECORD(sc_log_reindex(log_path, &err), &err);
	CHECK_CALLS("sync *1001.journal", "write *1101.journal");
	log_done();
}

TEST(a_first_segment_before_its_journal_is_deleted)
{
	log_new(0);
	subject = open_log(SC_LOG_APPEND);
	CHECK_OK(append_n(subject, 1, 1, NULL), &err);
	RECORD(seal_with(subject, &forced), &err);
	CHECK_CALLS("mkdir */sealed", "sync */trades", "unlink *.journal");
	CHECK_CALLS("sync */.seal.tmp", "rename *.zst", "sync */sealed", "unlink *.journal",
		    "sync */journal");
	end();
}

/* A seal that was killed after its mkdir has left the name only in the page cache. */
TEST(the_directory_of_a_killed_seal_before_a_journal_is_deleted)
{
	log_new(0);
	subject = open_log(SC_LOG_APPEND);
	CHECK_OK(append_n(subject, 1, 1, NULL), &err);
	CHECK_INT(mkdir(in_log("sealed"), 0777), 0);
	RECORD(seal_with(subject, &forced), &err);
	CHECK_CALLS("sync */trades", "rename *.zst", "unlink *.journal");
	end();
}

TEST(a_compaction)
{
	begin();
	RECORD(seal_with(subject, &(struct sc_seal_options){ .every = true }), &err);
	CHECK_CALLS("rename *.zst", "sync */sealed", "unlink *.zst", "sync */sealed");
	end();
}

TEST(a_repair)
{
	make_log();
	flip(file_of(601), line_at(file_of(601), 626));
	RECORD(scrub(), &err);
	CHECK_CALLS("rename *.zst", "sync */sealed", "unlink *601.journal", "sync */journal");
	log_done();
}

TEST(deleted_rows_stay_deleted)
{
	struct sc_seal *seal = NULL;

	begin();
	CHECK_OK(sc_log_trim(subject, 50, &err), &err);
	CHECK_OK(sc_seal_open(subject, false, &seal, &err), &err);
	RECORD(sc_repair_cut_trimmed(seal, &forced, &err), &err);
	sc_seal_close(seal);
	CHECK_CALLS("unlink *.zst", "sync */sealed");
	RECORD(sc_log_trim(subject, 900, &err), &err);
	CHECK_CALLS(REPLACED("trades", "log.json"), "unlink *601.journal", "sync */journal");
	CHECK_CALLS("unlink *600.ndjson.zst", "sync */sealed");
	end();
}

TEST(the_settings_and_their_copy)
{
	begin();
	RECORD(sc_log_set_retired(subject, true, &err), &err);
	CHECK_CALLS("unlink */log.json.0.tmp", "sync */trades", REPLACED("trades", "log.json"),
		    REPLACED("trades", "log.copy.json"));
	sc_log_close(subject);
	flip(in_log("log.json"), 0);
	RECORD(sc_log_open(log_path, SC_LOG_APPEND, &subject, &err), &err);
	CHECK_OK(sc_log_set_retired(subject, false, &err), &err);
	CHECK_CALLS("rename */log.json", "sync */trades", "unlink */log.json.0.tmp");
	end();
}

TEST(a_replacement_on_a_full_disk)
{
	begin();
	calls.failing = "write */damage.json.*.tmp";
	RECORD(sc_log_replace_file(subject, in_log("damage.json"), SC_SPAN("{}"), &err), &err);
	CHECK_CALLS("sync */trades", "write */.spare.*", "sync */.spare.*", "rename */damage.json",
		    "sync */trades");
	end();
}

TEST(the_records_of_damage_tables_and_outages)
{
	const struct sc_outage outage = { .kind = "gap", .began_us = 1, .ended_us = 2 };
	struct sc_bytes line = SC_OUTAGES_TEXT;
	struct sc_damage damage = { .hash = 0 };

	begin();
	CHECK_OK(sc_ranges_add(&damage.accepted, 1, 2, &err), &err);
	RECORD(sc_damage_write(subject, &damage, &err), &err);
	CHECK_CALLS(REPLACED("trades", "damage.json"));
	RECORD(sc_tables_record_write(subject, &(struct sc_tables_record){ 0 }, &err), &err);
	CHECK_CALLS(REPLACED("trades", "table.json"));
	CHECK_INT(sc_outage_put(&outage, &line), 0);
	RECORD(sc_outages_merge(subject, &line, &err), &err);
	CHECK_CALLS(REPLACED("trades", SC_OUTAGES_FILE));
	sc_bytes_done(&line);
	sc_damage_done(&damage);
	end();
}

static void write_clock(void)
{
	calls.count = 0;
	sc_stored_write_numbers(subject, "clock.state", "", &(uint64_t){ 1 }, 1);
}

TEST(a_missing_present_or_empty_clock_record)
{
	begin();
	write_clock();
	CHECK_CALLS(REPLACED("trades", "clock.state"));
	write_clock();
	CHECK_CALLS("write */clock.state", "sync */clock.state");
	CHECK_INT(truncate(in_log("clock.state"), 0), 0);
	write_clock();
	CHECK_CALLS(REPLACED("trades", "clock.state"));
	end();
}

TEST(a_side_file)
{
	begin();
	RECORD(sc_side_append(subject, SC_REFUSED_FILE, SC_SPAN("1\n"), NULL, &err), &err);
	CHECK_CALLS("write */" SC_REFUSED_FILE, "sync */" SC_REFUSED_FILE, "sync */trades");
	end();
}

static void ignore(const struct sc_err *warning)
{
	(void)warning;
}

static int append_lines(const char *text, struct sc_intake_options options)
{
	struct sc_intake_progress progress = { 0 };
	struct sc_intake_result result;
	int rc;

	CHECK_OK(sc_replace_file(in_log("input"), text, strlen(text), 0600, false, &err), &err);
	options.in_fd = open(in_log("input"), O_RDONLY);
	options.bad_name = in_log("bad");
	options.bad_fd = open(options.bad_name, O_WRONLY | O_CREAT | O_APPEND, 0600);
	options.out_fd = options.stop_fd = -1;
	options.warn = options.refused = ignore;
	options.progress = &progress;
	calls.count = 0;
	rc = sc_intake_run(&subject, &options, &result, &err);
	close(options.in_fd);
	close(options.bad_fd);
	return rc;
}

/* The refused line "stop" ends the run, and "delete" deletes the file of refused lines. */
static int obey(void *arg, const struct sc_err *refusal, struct sc_span text, bool ends,
		struct sc_err *e)
{
	(void)arg, (void)refusal, (void)ends;
	if (sc_span_starts(text, SC_SPAN("stop")))
		return sc_err_set(e, SC_E_IO, "cannot keep", "the test refuses it");
	return sc_span_starts(text, SC_SPAN("delete")) ? unlink(in_log("bad")) : 0;
}

TEST(refused_lines)
{
	const struct sc_intake_options options = { .keep = obey, .batch_rows = 1 };

	begin();
	CHECK_OK(append_lines("x\n1\n", options), &err);
	CHECK_CALLS("write */bad", "sync */bad", "sync */trades", "write *.journal");
	CHECK_OK(append_lines("x\n", options), &err);
	CHECK_CALLS("write */bad", "sync */bad");
	CHECK_INT(append_lines("x\nstop\n", options), SC_E_IO);
	CHECK_CALLS("write */bad", "sync */bad");
	CHECK_OK(append_lines("delete\n", options), &err);
	CHECK_CALLS("unlink */bad", "sync */trades", "write */bad");
	end();
}
