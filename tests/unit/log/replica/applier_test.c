/* Encoded commits are applied to a replica once and in order; malformed and foreign ones are not. */
#include "../help.h"
#include "log/log_internal.h"
#include "log/replica/applier.h"

#define STORE_ID "5f0c2f4e-8a4b-4c57-9a43-0d7e3c1b2a90"
#define TIME_US 1700000000000000

static struct sc_bytes value = { .max = SC_ENTRY_MAX };

static void new_replica(void)
{
	struct sc_log *log;

	log_new(0);
	log = open_log(SC_LOG_APPEND);
	log->settings.replica = (struct sc_replica_mark){ "file:///bucket", STORE_ID, 1, "" };
	CHECK_OK(sc_settings_put(log, &err), &err);
	sc_log_close(log);
}

static void open_applier(struct sc_applier *a)
{
	struct sc_bytes revision = { .max = SC_ENTRY_MAX };

	CHECK_OK(sc_applier_open(a, log_path, STORE_ID, &err), &err);
	CHECK_OK(sc_revision_put(&revision, &a->log->settings,
				 &(struct sc_log_point){ .offset = 1 }, &err),
		 &err);
	CHECK_OK(sc_revision_update(&a->revision, sc_bytes_span(&revision), &err), &err);
	sc_bytes_done(&revision);
}

/* Encodes into `value` the commit of the rows FIRST to LAST, which came from the source "up". */
static struct sc_entry commit(uint64_t first, uint64_t last)
{
	struct sc_bytes lines = { .max = 1 << 20 }, facts = { .max = 256 };
	struct sc_entry entry = { .before.rows = first - 1, .revision = 1 };

	want_lines(1, first - 1, &lines);
	entry.before.bytes = lines.len;
	CHECK_INT(sc_ext_put_source(&facts, SC_SPAN("up"), 100 + last), 0);
	entry.facts = sc_bytes_span(&facts);
	CHECK_INT(sc_entry_begin(&value, &entry), 0);
	want_lines(first, last, &lines);
	CHECK_INT(sc_entry_put_run(&value,
				   &(struct sc_run){ .lines = sc_bytes_span(&lines),
						     .first = first,
						     .last = last,
						     .rows = last - first + 1,
						     .appended_us = TIME_US + (int64_t)first }),
		  0);
	sc_bytes_done(&lines);
	sc_bytes_done(&facts);
	CHECK_OK(sc_entry_parse(sc_bytes_span(&value), &entry, &err), &err);
	return entry;
}

static void add(struct sc_applier *a, uint64_t first, uint64_t last)
{
	struct sc_entry entry = commit(first, last);

	CHECK_OK(sc_applier_add_entry(a, &entry, &err), &err);
}

static void finish(struct sc_applier *a, uint64_t last)
{
	struct sc_log *log = open_log(SC_LOG_READ);
	uint64_t source = 0;

	check_holds(log, 1, last);
	CHECK_OK(sc_log_source(log, SC_SPAN("up"), &source, &err), &err);
	CHECK_INT(source, 100 + last);
	sc_log_close(log);
	sc_applier_close(a);
	log_done();
}

TEST(appliers_with_overlapping_batches_store_each_row_once)
{
	struct sc_applier slow, fast;

	new_replica();
	open_applier(&slow);
	open_applier(&fast);
	add(&slow, 1, 3);
	add(&slow, 4, 12);
	add(&fast, 1, 3);
	CHECK_OK(sc_applier_settle(&fast, &err), &err);
	CHECK_OK(sc_applier_settle(&slow, &err), &err);
	add(&fast, 13, 14); /* it has not seen 4 to 12 */
	add(&fast, 1, 3);
	CHECK_OK(sc_applier_settle(&fast, &err), &err);
	sc_applier_close(&slow);
	finish(&fast, 14);
}

static void check_refused(struct sc_entry entry, int code)
{
	struct sc_applier a;
	int rc;

	open_applier(&a);
	rc = sc_applier_add_entry(&a, &entry, &err);
	CHECK_INT(rc < 0 ? rc : sc_applier_settle(&a, &err), code);
	sc_applier_close(&a);
}

TEST(a_commit_that_does_not_continue_the_replica_changes_nothing)
{
	struct sc_applier a;
	struct sc_entry entry;

	new_replica();
	open_applier(&a);
	add(&a, 1, 3);
	CHECK_OK(sc_applier_settle(&a, &err), &err);

	check_refused(commit(5, 6), SC_E_STALE);
	entry = commit(4, 6);
	entry.revision = 2;
	check_refused(entry, SC_E_STALE);
	entry = commit(4, 6);
	entry.before.bytes++;
	check_refused(entry, SC_E_CONFIG);
	entry = commit(4, 6);
	value.data[value.len - 2] = ' '; /* the last line's bracket */
	check_refused(entry, SC_E_DATA);
	finish(&a, 3);
}

TEST(only_a_replica_of_the_store_is_opened)
{
	struct sc_applier a;

	log_new(0);
	CHECK_INT(sc_applier_open(&a, log_path, STORE_ID, &err), SC_E_CONFIG);
	sc_applier_close(&a);
	log_done();
	new_replica();
	CHECK_INT(sc_applier_open(&a, log_path, "another", &err), SC_E_CONFIG);
	sc_applier_close(&a);
	log_done();
}

TEST(a_malformed_commit_is_refused)
{
	struct sc_entry entry = commit(4, 6);

	CHECK_INT(entry.first, 4);
	CHECK_INT(entry.last, 6);
	CHECK_INT(entry.after.rows, 6);
	CHECK_INT(entry.last_us, TIME_US + 4);
	for (size_t len = 0; len < value.len; len++)
		CHECK_INT(sc_entry_parse(sc_span(value.data, len), &entry, &err), SC_E_DATA);
	CHECK_INT(sc_bytes_puts(&value, "x"), 0);
	CHECK_INT(sc_entry_parse(sc_bytes_span(&value), &entry, &err), SC_E_DATA);
	(void)commit(4, 6);
	value.data[16] = 0; /* no settings have revision 0 */
	CHECK_INT(sc_entry_parse(sc_bytes_span(&value), &entry, &err), SC_E_DATA);
}
