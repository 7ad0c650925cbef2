/* The loader's errors, the database's defaults, quoting and the spill directory. */
#include <glob.h>
#include <sys/wait.h>

#include "query.h"

static void check_child(pid_t pid)
{
	int status;

	CHECK(pid > 0 && waitpid(pid, &status, 0) == pid);
	CHECK_INT(status, 0);
}

/* This test comes first: a process loads the library once. */
TEST(a_missing_or_wrong_library_names_the_fix)
{
	const char *const files[] = { "/nonexistent/libduckdb.so", "libm.so.6" };

	for (size_t i = 0; i < SC_COUNT(files); i++) {
		pid_t pid = fork();

		if (pid == 0) {
			setenv("SC_DUCKDB", files[i], 1);
			_exit(sc_duckdb_load(&err) != SC_E_CONFIG ||
			      !strstr(err.reason, files[i]) || !strstr(err.next, "make duckdb"));
		}
		check_child(pid);
	}
}

static struct sc_db *open_db(const char *temp_dir)
{
	struct sc_db_options options = { .threads = 1, .temp_dir = temp_dir };
	struct sc_db *db;

	CHECK_OK(sc_db_open(&options, &db, &err), &err);
	return db;
}

TEST(defaults_errors_and_quoting)
{
	struct sc_db *db = open_db("/nonexistent");
	struct sc_db_text sql = SC_DB_TEXT;

	check_query(db, "current_setting('autoinstall_known_extensions')", "false");
	check_query(db, "current_setting('autoload_known_extensions')", "false");
	check_query(db, "current_setting('temp_directory')", "");
	CHECK_INT(sc_db_run(db, "SELECT absent", "query", NULL, &err), SC_E_DATA);
	CHECK(strstr(err.reason, "absent"));
	CHECK_INT(sc_db_run(db, "FROM '/nonexistent/a.parquet'", "query", NULL, &err), SC_E_IO);
	sc_db_putf(&sql, "CREATE TABLE t AS SELECT ");
	sc_db_put_string(&sql, "it's \\ \"");
	sc_db_putf(&sql, " AS ");
	sc_db_put_name(&sql, "a\" b");
	CHECK_OK(sc_db_run_text(db, &sql, "query", NULL, &err), &err);
	check_query(db, "SELECT \"a\"\" b\" FROM t", "it's \\ \"");
	sc_db_close(db);
}

static size_t spill_count(void)
{
	glob_t found = { 0 };
	size_t count = glob(in_log(".sc-spill-*"), 0, NULL, &found) == 0 ? found.gl_pathc : 0;

	globfree(&found);
	return count;
}

TEST(only_abandoned_spill_directories_are_removed)
{
	struct sc_db *first, *second;

	log_new(0);
	first = open_db(log_path);
	CHECK_INT(mkdir(in_log(".sc-spill-killed"), 0700), 0);
	copy_file(in_log("log.json"), in_log(".sc-spill-killed/block"));
	second = open_db(log_path);
	CHECK_INT(spill_count(), 2);
	sc_db_close(first);
	sc_db_close(second);
	CHECK_INT(spill_count(), 0);
	log_done();
}
