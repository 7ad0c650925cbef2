/* The contract of <sc/log.h>. An internal handle stands in for sc-log's administrative commands. */
#include "sc/log.h"

#include <signal.h>
#include <sys/time.h>

#include "fixture.h"
#include "log/log.h"

#define SCHEMA(MORE) \
	"{\"type\":\"object\",\"required\":[\"n\"],\"properties\":{\"n\":{\"type\":" \
	"\"integer\"}" MORE "}}"

static struct sc_log_writer *writer;
static struct sc_log_reader *reader;
static const struct sc_log_row *row;
static struct sc_log *admin;

static void begin(const char *path, const char *schema)
{
	RETURNS(sc_log_writer_create(path, schema, &writer, &error), 0);
	RETURNS(sc_log_reader_open(path, SC_LOG_START, &reader, &error), 0);
	CHECK_INT(sc_log_open(path, SC_LOG_APPEND, &admin, NULL), 0);
}

static void end(void)
{
	sc_log_close(admin);
	sc_log_reader_close(reader);
	sc_log_writer_close(writer);
}

static int append(const char *json)
{
	return sc_log_writer_append(writer, json, strlen(json), NULL, &error);
}

static void expect_row(uint64_t offset, const char *json)
{
	RETURNS(sc_log_reader_next(reader, 0, &row, &error), 1);
	CHECK_INT(row->offset, offset);
	CHECK_STR(row->json, json);
	CHECK(row->size == strlen(json) && row->appended_us > 0);
}

TEST(any_json_value_is_one_row)
{
	const char *rows[] = { "[7,1.0]", "18446744073709551615", "[1,\n2]\n" };
	uint64_t offset = 0;

	begin("values", NULL);
	RETURNS(sc_log_writer_append_batch(writer, rows, NULL, 3, &offset, &error), 0);
	CHECK_INT(offset, 1);
	RETURNS(append(""), SC_ERROR_INVALID);
	RETURNS(append("1\n2"), SC_ERROR_INVALID);
	RETURNS(sc_log_writer_append(writer, "123", 2, &offset, NULL), 0);
	CHECK_INT(offset, 4);
	expect_row(1, rows[0]);
	expect_row(2, rows[1]);
	expect_row(3, "[1,2]");
	expect_row(4, "12");
	RETURNS(sc_log_reader_next(reader, 0, &row, &error), 0);
	end();
}

TEST(a_batch_is_validated_as_a_whole_against_the_current_schema)
{
	const char *rows[] = { "{\"n\":1}", "{\"n\":2,\"s\":\"x\"}" };
	struct sc_log_migration migration = { 0 };
	struct sc_log_migrated migrated;

	begin("typed", SCHEMA(""));
	RETURNS(sc_log_writer_append_batch(writer, rows, NULL, 2, NULL, &error), SC_ERROR_INVALID);
	CHECK(error.code == SC_ERROR_INVALID && strstr(error.message, "row 2 to log 'typed'"));
	migration.schema = SC_SPAN(SCHEMA(",\"s\":{\"type\":[\"string\",\"null\"]}"));
	CHECK_INT(sc_log_migrate(admin, &migration, &migrated, NULL), 0);
	RETURNS(append(rows[1]), 0);
	expect_row(1, rows[1]);
	CHECK_INT(sc_log_set_retired(admin, true, NULL), 1);
	RETURNS(append(rows[0]), SC_ERROR_CLOSED);
	end();
}

TEST(a_row_may_be_as_long_as_the_limit)
{
	CHECK_INT(sc_log_create("small", &(struct sc_log_settings){ .message_max = 4 }, NULL), 0);
	RETURNS(sc_log_writer_open("small", &writer, &error), 0);
	RETURNS(append("12345"), SC_ERROR_INVALID);
	RETURNS(append("1234"), 0);
	sc_log_writer_close(writer);
}

TEST(mistakes_have_their_own_codes_and_leave_handles_untouched)
{
	begin("codes", NULL);
	RETURNS(sc_log_writer_create("codes", NULL, &writer, &error), SC_ERROR_EXISTS);
	RETURNS(sc_log_writer_create("none", "schema.json", &writer, &error), SC_ERROR_INVALID);
	RETURNS(sc_log_writer_open("none", &writer, NULL), SC_ERROR_NOT_FOUND);
	RETURNS(sc_log_writer_open(NULL, &writer, &error), SC_ERROR_INVALID);
	RETURNS(sc_log_reader_open("none", 1, &reader, &error), SC_ERROR_NOT_FOUND);
	RETURNS(sc_log_reader_open("codes", 2, &reader, &error), SC_ERROR_OFFSET);
	RETURNS(append("1"), 0);
	RETURNS(append("2"), 0);
	CHECK_INT(sc_log_trim(admin, 2, NULL), 0);
	RETURNS(sc_log_reader_next(reader, 0, &row, &error), SC_ERROR_OFFSET);
	end();
}

TEST(the_descriptor_reports_rows_from_before_and_after_it_was_opened)
{
	int fd;

	begin("poll", NULL);
	RETURNS(append("1"), 0);
	sc_log_reader_close(reader);
	RETURNS(sc_log_reader_open("poll", SC_LOG_END, &reader, &error), 0);
	RETURNS(append("2"), 0);
	fd = sc_log_reader_fd(reader, &error);
	CHECK(readable(fd, WAIT_MS));
	expect_row(2, "2");
	RETURNS(sc_log_reader_next(reader, 5, &row, &error), 0);
	RETURNS(append("3"), 0);
	CHECK(readable(fd, WAIT_MS));
	expect_row(3, "3");
	end();
}

TEST(a_replaced_log_is_an_error)
{
	struct sc_log_writer *other = NULL;

	begin("replaced", NULL);
	RETURNS(append("1"), 0);
	expect_row(1, "1");
	remove_tree("replaced");
	RETURNS(sc_log_writer_create("replaced", NULL, &other, &error), 0);
	sc_log_writer_close(other);
	RETURNS(sc_log_reader_next(reader, WAIT_MS, &row, &error), SC_ERROR_NOT_FOUND);
	RETURNS(append("2"), SC_ERROR_NOT_FOUND);
	end();
}

static void on_alarm(int signum)
{
	(void)signum;
}

TEST(a_signal_interrupts_a_wait)
{
	struct itimerval often = { .it_interval.tv_usec = 5000, .it_value.tv_usec = 5000 };
	int rc;

	begin("signal", NULL);
	signal(SIGALRM, on_alarm);
	setitimer(ITIMER_REAL, &often, NULL);
	rc = sc_log_reader_next(reader, -1, &row, &error);
	alarm(0);
	CHECK_INT(rc, SC_ERROR_INTERRUPTED);
	RETURNS(append("1"), 0);
	expect_row(1, "1");
	end();
}
