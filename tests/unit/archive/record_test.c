/* Where a history begins, by the log's record of its archive. */
#include "archive/record.h"

#include "archive_help.h"

static struct sc_log *opened;

static void open_new_log(void)
{
	begin(0);
	CHECK_OK(sc_log_open(log_path, SC_LOG_READ, &opened, &err), &err);
}

static void end(void)
{
	sc_log_close(opened);
	log_done();
}

static void record_start(uint64_t start)
{
	struct sc_archive_record record = {};

	CHECK_OK(sc_archive_record_read(opened, &record, &err), &err);
	record.start = start;
	CHECK_OK(sc_archive_record_write(opened, &record, &err), &err);
	sc_archive_record_done(&record);
}

TEST(without_an_archive_the_history_begins_at_the_floor)
{
	open_new_log();
	CHECK_INT(sc_archive_origin(opened, 1), 1);
	CHECK_INT(sc_archive_origin(opened, 51), 51);
	end();
}

TEST(the_history_begins_in_the_copy_that_has_the_older_rows)
{
	open_new_log();
	grow_archived(1, 10, 5, 2048);
	CHECK_INT(sc_archive_origin(opened, 8), 1);
	record_start(6);
	CHECK_INT(sc_archive_origin(opened, 8), 6);
	CHECK_INT(sc_archive_origin(opened, 6), 6);
	CHECK_INT(sc_archive_origin(opened, 3), 3);
	end();
}

TEST(an_archive_whose_start_is_unknown_may_have_every_row)
{
	open_new_log();
	grow_archived(1, 10, 5, 2048);
	record_start(0);
	CHECK_INT(sc_archive_origin(opened, 8), 1);
	end();
}

TEST(a_damaged_record_is_not_taken_for_a_log_without_an_archive)
{
	open_new_log();
	grow_archived(1, 10, 5, 2048);
	record_start(6);
	CHECK_INT(truncate(in_log(SC_ARCHIVE_RECORD), 10), 0);
	CHECK_INT(sc_archive_origin(opened, 8), 1);
	end();
}
