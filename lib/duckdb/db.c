/* duckdb/db.c: open a database, run statements and quote SQL. */
#include "duckdb/db.h"

#include <inttypes.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/sys.h"
#include "duckdb/spill_internal.h"

#define TRIED "cannot start DuckDB"
#define REGEX_SETTING "regex_match_operator_semantics"
#define THREAD_BYTES \
	(64u << 20) /* with less for each thread, large queries fail instead of spilling */

struct sc_db {
	duckdb_database database;
	duckdb_connection connection;
	struct sc_spill spill;
	pthread_mutex_t lock; /* guards the failure */
	struct sc_err failure;
};

static unsigned default_threads(uint64_t memory_bytes)
{
	uint64_t most = memory_bytes / THREAD_BYTES;
	cpu_set_t set;
	unsigned cpus = sched_getaffinity(0, sizeof(set), &set) == 0 ? (unsigned)CPU_COUNT(&set)
								     : 1;

	return cpus <= most ? cpus : most ? (unsigned)most : 1;
}

/* set_config accepts any name, and an unknown one fails only when the database is opened. */
static bool has_setting(const char *wanted)
{
	const char *name;

	for (size_t i = 0, count = sc_duckdb.config_count(); i < count; i++)
		if (sc_duckdb.get_config_flag(i, &name, NULL) == DuckDBSuccess &&
		    strcmp(name, wanted) == 0)
			return true;
	return false;
}

/* Without these, users' queries could not be confined, or ~ would silently match other rows. */
static int require_settings(struct sc_err *err)
{
	const char *name = sc_duckdb_is_version_1() ? "allowed_configs" : REGEX_SETTING;

	if (has_setting(name))
		return 0;
	sc_err_set(err, SC_E_CONFIG, TRIED, "DuckDB %s lacks the setting %s",
		   sc_duckdb.library_version(), name);
	return sc_err_next(err, "set SC_DUCKDB to the library of DuckDB " SC_DUCKDB_VERSIONS
				", or unset it and run `make duckdb`");
}

static int configure(const struct sc_db *db, const struct sc_db_options *o, duckdb_config config,
		     struct sc_err *err)
{
	uint64_t memory_bytes = o->memory_bytes ? o->memory_bytes : SC_DB_MEMORY_BYTES;
	char memory[24], threads[12];
	const struct {
		const char *name, *value;
		bool optional; /* restores the behaviour of DuckDB 1, in the versions that have it */
	} settings[] = {
		{ "autoinstall_known_extensions", "false", false },
		{ "autoload_known_extensions", "false", false },
		{ "enable_external_file_cache", "false", false }, /* it duplicates the kernel's */
		{ "memory_limit", memory, false },
		{ "temp_directory", db->spill.path, false },
		{ "threads", threads, false },
		/* With 0, a recursive query on Parquet can hang. */
		{ "async_threads", o->for_users ? "1" : "0", true },
		{ "error_on_division_by_zero", "false", true },
		{ "lambda_syntax", "ENABLE_SINGLE_ARROW", true },
		{ "legacy_disable_null_type", "true", true },
		{ REGEX_SETTING, "full", true },
		{ "show_behavior", "table", true },
	};

	snprintf(memory, sizeof(memory), "%" PRIu64 "B", memory_bytes);
	snprintf(threads, sizeof(threads), "%u",
		 o->threads ? o->threads : default_threads(memory_bytes));
	for (size_t i = 0; i < SC_COUNT(settings); i++)
		if ((!settings[i].optional || has_setting(settings[i].name)) &&
		    sc_duckdb.set_config(config, settings[i].name, settings[i].value) !=
			    DuckDBSuccess)
			return sc_err_set(err, SC_E_CONFIG, TRIED, "DuckDB %s rejects %s='%s'",
					  sc_duckdb.library_version(), settings[i].name,
					  settings[i].value);
	return 0;
}

static int start(struct sc_db *db, duckdb_config config, struct sc_err *err)
{
	sigset_t all, old;
	char *why = NULL;
	int rc = 0;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &old); /* the worker threads inherit it */
	if (sc_duckdb.open_ext(NULL, &db->database, config, &why) != DuckDBSuccess ||
	    sc_duckdb.connect(db->database, &db->connection) != DuckDBSuccess)
		rc = sc_err_set(err, SC_E_INTERNAL, TRIED, "%s",
				why ? why : "it refuses a connection");
	pthread_sigmask(SIG_SETMASK, &old, NULL);
	sc_duckdb.free(why);
	return rc;
}

int sc_db_open(const struct sc_db_options *options, struct sc_db **ret_db, struct sc_err *err)
{
	duckdb_config config = NULL;
	struct sc_db *db;
	int rc = sc_duckdb_load(err);

	if (rc == 0 && options->for_users)
		rc = require_settings(err);
	if (rc < 0)
		return rc;
	db = sc_calloc(1, sizeof(*db));
	if (!db)
		return sc_err_nomem(err, TRIED);
	pthread_mutex_init(&db->lock, NULL);
	sc_spill_open(&db->spill, options->temp_dir);
	rc = sc_duckdb.create_config(&config) == DuckDBSuccess ? configure(db, options, config, err)
							       : sc_err_nomem(err, TRIED);
	if (rc == 0)
		rc = start(db, config, err);
	sc_duckdb.destroy_config(&config);
	if (rc < 0)
		sc_db_close(db);
	else
		*ret_db = db;
	return rc;
}

void sc_db_close(struct sc_db *db)
{
	if (!db)
		return;
	sc_duckdb.disconnect(&db->connection);
	sc_duckdb.close(&db->database);
	sc_spill_close(&db->spill);
	pthread_mutex_destroy(&db->lock);
	free(db);
}

void sc_db_abandon(struct sc_db *db)
{
	static volatile duckdb_database reachable; /* for leak checkers */

	reachable = db->database;
	(void)reachable;
	db->database = NULL;
	sc_db_close(db);
}

duckdb_database sc_db_database(const struct sc_db *db)
{
	return db->database;
}

duckdb_connection sc_db_connection(const struct sc_db *db)
{
	return db->connection;
}

const char *sc_db_temp_dir(const struct sc_db *db)
{
	return db->spill.path;
}

void sc_db_interrupt(struct sc_db *db)
{
	sc_duckdb.interrupt(db->connection);
}

void sc_db_set_failure(struct sc_db *db, const struct sc_err *failure)
{
	pthread_mutex_lock(&db->lock);
	if (!db->failure.code)
		db->failure = *failure;
	pthread_mutex_unlock(&db->lock);
}

int sc_db_take_failure(struct sc_db *db, struct sc_err *err)
{
	int rc;

	pthread_mutex_lock(&db->lock);
	rc = db->failure.code;
	if (rc && err)
		*err = db->failure;
	db->failure.code = 0;
	pthread_mutex_unlock(&db->lock);
	return rc;
}

static int error_code(duckdb_error_type type)
{
	switch (type) {
	case DUCKDB_ERROR_IO:
		return SC_E_IO;
	case DUCKDB_ERROR_OUT_OF_MEMORY:
		return SC_E_NOMEM;
	case DUCKDB_ERROR_FATAL:
	case DUCKDB_ERROR_INTERNAL:
		return SC_E_INTERNAL;
	default:
		return SC_E_DATA;
	}
}

static int report(int code, const char *why, const char *tried, struct sc_err *err)
{
	why = why ? why : "DuckDB reports no reason";
	return sc_err_set(err, code, tried, "%.*s", (int)strcspn(why, "\n"), why);
}

static int report_result(duckdb_result *result, const char *tried, struct sc_err *err)
{
	return report(error_code(sc_duckdb.result_error_type(result)),
		      sc_duckdb.result_error(result), tried, err);
}

int sc_db_run(struct sc_db *db, const char *sql, const char *tried, duckdb_result *ret_result,
	      struct sc_err *err)
{
	duckdb_result result = { 0 };
	bool failed = sc_duckdb.query(db->connection, sql, &result) != DuckDBSuccess;
	int rc = sc_db_take_failure(db, err);

	if (failed && rc == 0)
		rc = report_result(&result, tried, err);
	if (rc == 0 && ret_result)
		*ret_result = result;
	else
		sc_duckdb.destroy_result(&result);
	return rc;
}

int sc_db_run_text(struct sc_db *db, struct sc_db_text *sql, const char *tried,
		   duckdb_result *ret_result, struct sc_err *err)
{
	const char *text = sql->failed ? NULL : sc_bytes_str(&sql->bytes);
	int rc = text ? sc_db_run(db, text, tried, ret_result, err) : sc_err_nomem(err, tried);

	sc_bytes_done(&sql->bytes);
	return rc;
}

struct sc_span sc_db_string_at(duckdb_data_chunk chunk, idx_t column, idx_t row)
{
	duckdb_vector vector = sc_duckdb.data_chunk_get_vector(chunk, column);

	if (sc_db_is_null(sc_duckdb.vector_get_validity(vector), row))
		return sc_span(NULL, 0);
	return sc_db_string(sc_duckdb.vector_get_data(vector), row);
}

char *sc_db_query_string(struct sc_db *db, struct sc_db_text *sql)
{
	struct sc_span value = { 0 };
	duckdb_data_chunk chunk;
	duckdb_result result = { 0 };
	char *string;

	if (sc_db_run_text(db, sql, "", &result, NULL) < 0)
		return NULL;
	chunk = sc_duckdb.fetch_chunk(result);
	if (chunk)
		value = sc_db_string_at(chunk, sc_duckdb.column_count(&result) - 1, 0);
	string = value.data ? sc_span_dup(value) : NULL;
	sc_duckdb.destroy_data_chunk(&chunk);
	sc_duckdb.destroy_result(&result);
	return string;
}

duckdb_prepared_statement sc_db_prepare_text(duckdb_connection connection, struct sc_db_text *sql)
{
	duckdb_prepared_statement statement = NULL;

	if (!sql->failed && sc_bytes_str(&sql->bytes) &&
	    sc_duckdb.prepare(connection, sql->bytes.data, &statement))
		sc_duckdb.destroy_prepare(&statement);
	sc_bytes_done(&sql->bytes);
	return statement;
}

int sc_db_stream_text(struct sc_db *db, struct sc_db_text *sql, const char *tried,
		      int (*each)(void *arg, duckdb_data_chunk chunk), void *arg,
		      struct sc_err *err)
{
	duckdb_prepared_statement statement = NULL;
	duckdb_pending_result pending = NULL;
	duckdb_result result = { 0 };
	duckdb_data_chunk chunk;
	int rc = 0;

	if (sql->failed || !sc_bytes_str(&sql->bytes))
		rc = sc_err_nomem(err, tried);
	else if (sc_duckdb.prepare(db->connection, sql->bytes.data, &statement))
		rc = report(SC_E_DATA, sc_duckdb.prepare_error(statement), tried, err);
	else if (sc_duckdb.pending_prepared_streaming(statement, &pending))
		rc = report(SC_E_DATA, sc_duckdb.pending_error(pending), tried, err);
	else if (sc_duckdb.execute_pending(pending, &result))
		rc = report_result(&result, tried, err);
	while (rc == 0 && (chunk = sc_duckdb.fetch_chunk(result))) {
		if (each(arg, chunk) < 0)
			rc = sc_err_nomem(err, tried);
		sc_duckdb.destroy_data_chunk(&chunk);
	}
	if (rc == 0 && sc_duckdb.result_error(&result))
		rc = report_result(&result, tried, err);
	sc_duckdb.destroy_result(&result);
	sc_duckdb.destroy_pending(&pending);
	sc_duckdb.destroy_prepare(&statement);
	sc_bytes_done(&sql->bytes);
	return rc;
}

void sc_db_putf(struct sc_db_text *sql, const char *format, ...)
{
	va_list args;
	char *text;

	va_start(args, format);
	if (vasprintf(&text, format, args) < 0)
		text = NULL;
	va_end(args);
	sql->failed |= !text || sc_bytes_puts(&sql->bytes, text) < 0;
	free(text);
}

/* Appends TEXT and the closing QUOTE. */
static void put_quoted(struct sc_db_text *sql, const char *text, char quote, const char *wildcards)
{
	for (; *text; text++) {
		if (*text == quote)
			sc_db_putf(sql, "%c%c", quote, quote);
		else if (strchr(wildcards, *text))
			sc_db_putf(sql, "[%c]", *text);
		else
			sql->failed |= sc_bytes_putc(&sql->bytes, *text) < 0;
	}
	sc_db_putf(sql, "%c", quote);
}

void sc_db_put_name(struct sc_db_text *sql, const char *name)
{
	sc_db_putf(sql, "\"");
	put_quoted(sql, name, '"', "");
}

void sc_db_put_string(struct sc_db_text *sql, const char *text)
{
	sc_db_putf(sql, "'");
	put_quoted(sql, text, '\'', "");
}

static void put_file(struct sc_db_text *sql, const char *path, const char *wildcards)
{
	sc_db_putf(sql, "'%s", *path == '/' ? "" : "./"); /* DuckDB interprets "~" and "file:" */
	put_quoted(sql, path, '\'', wildcards);
}

void sc_db_put_path(struct sc_db_text *sql, const char *path)
{
	put_file(sql, path, "*?[");
}

void sc_db_put_target(struct sc_db_text *sql, const char *path)
{
	put_file(sql, path, "");
}

void sc_db_put_dictionary_limit(struct sc_db_text *sql, size_t values)
{
	if (sc_duckdb_is_version_1()) /* its dictionaries store 0.0 and -0.0 as one value */
		values = 0;
	if (values != SIZE_MAX)
		sc_db_putf(sql, "DICTIONARY_SIZE_LIMIT %zu, ", values);
}
