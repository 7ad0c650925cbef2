/* Batches: groups are whole or absent, and are checked again when the schema changes. */
#include "migrate_help.h"

#include "log/batch.h"

static struct sc_batch batch;
static struct sc_log *writer, *admin;
static uint64_t refused; /* the number of the last group that a new schema refused */

/* A group's raw input is its rows, separated by semicolons. */
static int add_group(struct sc_batch *b, const struct sc_batch_group *group)
{
	struct sc_span rest = group->raw;
	int rc = 0;

	for (; rc == 0 && rest.len; group = NULL) {
		struct sc_batch_row row = { .json = sc_span_split(&rest, ';') };

		rc = sc_batch_add(b, group, &row, &err);
	}
	return rc;
}

/* ARG points to the result for a refused group. */
static int readd(void *arg, struct sc_batch *b, const struct sc_batch_group *group,
		 struct sc_err *unused)
{
	(void)unused;
	if (add_group(b, group) == 0)
		return 0;
	refused = group->number;
	return *(int *)arg;
}

static int add(uint64_t number, const char *rows)
{
	char *copy = strdup(rows); /* freed before the batch is rebuilt */
	int rc;

	CHECK(copy != NULL);
	rc = add_group(&batch,
		       &(struct sc_batch_group){ .number = number, .raw = sc_span_str(copy) });
	free(copy);
	return rc;
}

static int commit(struct sc_log_commit *ret_commit)
{
	return sc_batch_commit(&batch, writer, (struct sc_log_rows){ 0 }, SC_BATCH_MESSAGES,
			       ret_commit, &err);
}

static void begin(int on_refusal)
{
	static int result;

	result = on_refusal;
	refused = 0;
	log_new_with(&(struct sc_log_settings){ .schema = SC_SPAN(OLD), .message_max = 30 });
	writer = open_log(SC_LOG_APPEND);
	admin = open_log(SC_LOG_APPEND);
	sc_batch_init(&batch, 1000, readd, &result);
	CHECK_INT(sc_batch_reload(&batch, writer, &err), 1);
}

static void end(void)
{
	sc_batch_done(&batch);
	sc_log_close(writer);
	sc_log_close(admin);
	log_done();
}

/* Three groups, of which the new schema refuses the last row of the second. */
static void fill_and_migrate(void)
{
	struct sc_log_migrated migrated;
	struct sc_log_commit done;

	CHECK_OK(add(1, "{\"n\":1};{\"n\":2}"), &err);
	CHECK_OK(add(2, "{\"n\":3};{\"n\":4,\"old\":\"x\"}"), &err);
	CHECK_OK(add(3, "{\"n\":5}"), &err);
	CHECK_OK(migrate(admin, NEW, &migrated), &err);
	CHECK_INT(commit(&done), SC_E_STALE);
}

TEST(a_refused_row_removes_its_group)
{
	struct sc_log_commit done;

	begin(0);
	CHECK_OK(add(1, "{\"n\":1}"), &err);
	CHECK_INT(add(2, "{\"n\":2};{\"n\":3};{}"), SC_E_DATA);
	CHECK_INT(add(3, "{}"), SC_E_DATA);
	CHECK_OK(add(4, "{\"n\":4}"), &err);
	CHECK_INT(sc_batch_reload(&batch, writer, &err), 0);
	CHECK_OK(sc_batch_rebuild(&batch, &err), &err);
	CHECK_INT(refused, 0);
	CHECK_OK(commit(&done), &err);
	CHECK_SPAN(done.lines, "[1,{\"n\":1,\"old\":null}]\n[2,{\"n\":4,\"old\":null}]\n");
	end();
}

TEST(a_new_schema_projects_the_groups_again)
{
	struct sc_log_commit done;

	begin(0);
	fill_and_migrate();
	CHECK_INT(sc_batch_reload(&batch, writer, &err), 1);
	CHECK_INT(refused, 2);
	CHECK_OK(commit(&done), &err);
	CHECK_SPAN(done.lines, "[1,{\"n\":1,\"new\":null}]\n[2,{\"n\":2,\"new\":null}]\n"
			       "[3,{\"n\":5,\"new\":null}]\n");
	end();
}

TEST(a_failure_of_readd_keeps_only_the_earlier_groups)
{
	struct sc_log_commit done;

	begin(SC_E_DATA);
	fill_and_migrate();
	CHECK_INT(sc_batch_reload(&batch, writer, &err), SC_E_DATA);
	CHECK_OK(commit(&done), &err);
	CHECK_SPAN(done.lines, "[1,{\"n\":1,\"new\":null}]\n[2,{\"n\":2,\"new\":null}]\n");
	end();
}

TEST(the_limit_applies_to_the_stored_form_and_can_be_raised)
{
	static const char row[] = "{\"n\":123456789012345}";
	struct sc_log_migrated migrated;

	begin(0);
	CHECK_INT(add(1, row), SC_E_DATA);
	CHECK_INT(batch.oversize, 32);
	CHECK_OK(sc_log_migrate(admin, &(struct sc_log_migration){ .message_max = 32 }, &migrated,
				&err),
		 &err);
	CHECK_INT(sc_batch_reload(&batch, writer, &err), 1);
	CHECK_OK(add(1, row), &err);
	end();
}

TEST(lines_are_added_whole_or_not_at_all)
{
	const struct sc_batch_group group = { .number = 1 };
	struct sc_log_commit done;

	log_new_with(&(struct sc_log_settings){ .message_max = 30 });
	writer = open_log(SC_LOG_APPEND);
	admin = NULL;
	sc_batch_init(&batch, 1000, NULL, NULL);
	CHECK_INT(sc_batch_reload(&batch, writer, &err), 1);
	CHECK_OK(sc_batch_add_lines(&batch, &group, SC_SPAN("1\n{}\n"), &err), &err);
	CHECK_INT(sc_batch_add_lines(&batch, &group,
				     SC_SPAN("2\n1234567890123456789012345678901\n"), &err),
		  SC_E_DATA);
	CHECK_INT(batch.oversize, 31);
	CHECK_OK(sc_batch_add_lines(&batch, &group, SC_SPAN("[3]\n"), &err), &err);
	CHECK_INT(batch.group_count, 2);
	CHECK_OK(commit(&done), &err);
	CHECK_SPAN(done.lines, "[1,1]\n[2,{}]\n[3,[3]]\n");
	end();
}
