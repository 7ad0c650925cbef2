/*
 * log.json and its copy. Goal: after damage to either file, a log opens with its latest settings or
 * not at all, and a repair restores both files. Method: damage every byte, and kill a change at
 * every call.
 */
#include "die.h"

#include "log/meta.h"
#include "log/replica/mark.h"

#define OLD_ROWS 5
#define NEW_ROWS 9

static void write_file(const char *name, struct sc_span text)
{
	int fd = open(in_log(name), O_WRONLY | O_TRUNC | O_CLOEXEC);

	CHECK_OK(sc_write_all(fd, text.data, text.len, name, &err), &err);
	sc_close(&fd);
}

static void check_file(const char *name, struct sc_span expected)
{
	struct sc_bytes text = { .max = 4096 };

	CHECK_OK(sc_read_file(in_log(name), &text, &err), &err);
	CHECK(sc_span_equal(sc_bytes_span(&text), expected));
	sc_bytes_done(&text);
}

static void check_settings(struct sc_span expected)
{
	struct sc_log *log = open_log(SC_LOG_READ);
	struct sc_bytes text = { .max = 4096 };

	CHECK_OK(sc_settings_text(sc_settings_of(log), false, &text, &err), &err);
	CHECK(sc_span_equal(sc_bytes_span(&text), expected));
	sc_bytes_done(&text);
	sc_log_close(log);
}

static int limit_rows(struct sc_log *log, uint64_t rows)
{
	struct sc_log_migration m = { .retention.tiers = { { true, false, { .rows = rows } } } };
	struct sc_log_migrated done;

	return sc_log_migrate(log, &m, &done, &err);
}

static uint64_t limit_of(struct sc_log *log)
{
	return sc_settings_of(log)->retention.tiers[SC_RETAIN_LOCAL].keep.rows;
}

TEST(no_flipped_byte_outside_the_store_url_changes_the_settings)
{
	const struct sc_replica_mark mark = { "URL", "id", 3, "name" };
	struct sc_bytes intact = { .max = 4096 };
	struct sc_log *log;
	const char *url;

	log_new(0);
	log = open_log(SC_LOG_APPEND);
	CHECK_OK(limit_rows(log, OLD_ROWS), &err); /* the format then does not show the replica */
	CHECK_OK(sc_replica_set_mark(log, &mark, 7, &err), &err);
	sc_log_close(log);
	CHECK_OK(sc_read_file(in_log(SC_LOG_SETTINGS), &intact, &err), &err);
	url = memmem(intact.data, intact.len, mark.store, strlen(mark.store));
	for (char *at = intact.data; at < intact.data + intact.len; at++) {
		if (at >= url && at < url + strlen(mark.store))
			continue;
		*at ^= 1;
		write_file(SC_LOG_SETTINGS, sc_bytes_span(&intact));
		*at ^= 1;
		check_settings(sc_bytes_span(&intact));
	}
	sc_bytes_done(&intact);
	log_done();
}

TEST(a_repair_restores_either_file_from_the_other)
{
	static const char *const names[] = { SC_LOG_SETTINGS, SC_LOG_SETTINGS_COPY };
	struct sc_bytes intact = { .max = 4096 };
	struct sc_log *log;

	log_new(0);
	log = open_log(SC_LOG_APPEND);
	CHECK_OK(sc_read_file(in_log(SC_LOG_SETTINGS), &intact, &err), &err);
	for (size_t i = 0; i < SC_COUNT(names); i++) {
		write_file(names[i], sc_span(intact.data, intact.len / 2));
		CHECK_OK(append_n(log, 1 + i, 1, NULL), &err);
		CHECK_INT(sc_settings_audit(log, &err), SC_E_DATA);
		CHECK_INT(sc_settings_repair(log, &err), 1);
		CHECK(strstr(err.object, names[i]));
		CHECK_INT(sc_settings_audit(log, &err), 0);
		CHECK_INT(sc_settings_repair(log, &err), 0);

		CHECK(unlink(in_log(names[i])) == 0);
		CHECK_INT(sc_settings_recover(log_path, &err), i == 0);
		CHECK_INT(sc_settings_repair(log, &err), i == 1);
		check_file(SC_LOG_SETTINGS, sc_bytes_span(&intact));
		check_file(SC_LOG_SETTINGS_COPY, sc_bytes_span(&intact));
	}
	sc_bytes_done(&intact);
	sc_log_close(log);
	log_done();
}

TEST(the_copy_is_not_used_after_an_older_release_has_written)
{
	struct sc_log *log = NULL;
	const char text[] = "{\"format\":1,\"stream_id\":\"%s\",\"next\":1000}";
	char released[200];

	log_new(0);
	log = open_log(SC_LOG_APPEND);
	snprintf(released, sizeof(released), text, sc_log_stream_id(log));
	sc_log_close(log);
	/* What every release does to change log.json. */
	write_file(SC_LOG_SETTINGS, sc_span_str(released));
	sc_replace_sweep(in_log(SC_LOG_SETTINGS));

	write_file(SC_LOG_SETTINGS, SC_SPAN(""));
	CHECK_INT(sc_log_open(log_path, SC_LOG_APPEND, &log, &err), SC_E_DATA);
	CHECK(unlink(in_log(SC_LOG_SETTINGS)) == 0);
	CHECK_INT(sc_settings_recover(log_path, &err), 0);

	CHECK_OK(sc_replace_file(in_log(SC_LOG_SETTINGS), released, strlen(released), 0644, false,
				 &err),
		 &err);
	log = open_log(SC_LOG_APPEND);
	CHECK_INT(sc_settings_repair(log, &err), 0);
	sc_log_close(log);
	write_file(SC_LOG_SETTINGS, SC_SPAN(""));
	log = open_log(SC_LOG_APPEND);
	CHECK_INT(sc_settings_of(log)->next, 1000);
	sc_log_close(log);
	log_done();
}

static bool begins_damaged;

static void prepare_change(void)
{
	struct sc_log *log;

	log_new(0);
	log = open_log(SC_LOG_APPEND);
	CHECK_OK(limit_rows(log, OLD_ROWS), &err);
	sc_log_close(log);
	if (begins_damaged)
		write_file(SC_LOG_SETTINGS, SC_SPAN("{"));
}

static int run_change(void)
{
	struct sc_log *log = open_log(SC_LOG_APPEND);

	counting = true;
	return limit_rows(log, NEW_ROWS);
}

static void check_change(bool through)
{
	struct sc_log *log = open_log(SC_LOG_READ);
	uint64_t limit = limit_of(log);
	int rc;

	CHECK(limit == NEW_ROWS || (limit == OLD_ROWS && !through));
	sc_log_close(log);
	write_file(SC_LOG_SETTINGS, SC_SPAN(""));
	rc = sc_log_open(log_path, SC_LOG_READ, &log, &err);
	CHECK(rc == 0 || (rc == SC_E_DATA && !through));
	if (rc == 0) {
		CHECK_INT(limit_of(log), limit);
		sc_log_close(log);
	}
	log_done();
}

TEST(an_interrupted_change_leaves_no_other_settings_in_the_copy)
{
	each_call(DIE, 8, prepare_change, run_change, check_change);
	each_call(FAIL_ONCE, 8, prepare_change, run_change, check_change);
	begins_damaged = true;
	each_call(DIE, 8, prepare_change, run_change, check_change);
}
