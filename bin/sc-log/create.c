/* create.c: the create subcommand, and append --create. */
#include <inttypes.h>
#include <stdio.h>

#include "sc-log.h"

const struct sc_opt create_options[] = {
	SC_OPT_GROUP("Log settings"),
	NEW_LOG_OPTIONS(struct create_opts, "JSON Schema of the rows (- is standard input); "
					    "without one, any JSON value is accepted"),
	STORE_OPTION(
		struct create_opts,
		"create a replicated log in s3://BUCKET/PREFIX, with LOG as its first replica"),
	SC_OPT_SHORT_HELP("schema max-message journal-size store"),
	{ .name = NULL },
};

static int create(const char *path, const struct new_log_opts *o, const struct sc_schema *schema,
		  const struct sc_replication_options *replication, struct sc_err *err)
{
	struct sc_log_settings settings = {
		.schema = schema ? sc_schema_text(schema) : SC_SPAN(""),
		.message_max = o->message_max,
		.journal_bytes = o->journal_bytes,
		.force_network_fs = o->force_network_fs,
	};

	return replication->store ? sc_replication_create(replication, &settings, err)
				  : sc_log_create(path, &settings, err);
}

int run_create(const void *given, char *const *operands, struct sc_err *err)
{
	const struct create_opts *o = given;
	struct sc_replication_options store = replication_options(&o->replication, operands[0]);
	struct sc_replication *replication = NULL;
	struct sc_schema *schema = NULL;
	int rc = o->log.schema ? load_schema(o->log.schema, true, &schema, err) : 0;

	store.force_network_fs = o->log.force_network_fs;
	if (rc == 0)
		rc = create(operands[0], &o->log, schema, &store, err);
	if (rc == 0 && store.store)
		rc = sc_replication_open(&store, &replication, err);
	sc_replication_close(replication);
	sc_schema_free(schema);
	return rc;
}

int create_if_missing(const char *path, const struct new_log_opts *o,
		      const struct sc_schema *schema,
		      const struct sc_replication_options *replication, struct sc_err *err)
{
	int rc = sc_log_exists(path) ? 0 : create(path, o, schema, replication, err);

	/* Creation locks the directory, so the loser of a race finds a complete log. If the store
	 * exists, opening it creates the replica. */
	return rc == SC_E_CANTCREAT && !err->errnum && (replication->store || sc_log_exists(path))
		       ? 0
		       : rc;
}

/* Names the first difference between two schemas that are not the same. */
static void describe_difference(const struct sc_schema *stored, const struct sc_schema *given,
				char *ret_text, size_t size)
{
	for (size_t i = 0; i < sc_schema_count(given); i++) {
		const struct sc_column *column = sc_schema_column(given, i);
		int at = sc_schema_find(stored, column->name);
		const struct sc_column *old = at < 0 ? NULL : sc_schema_column(stored, (size_t)at);

		if (old && sc_column_same_type(old, column) && old->nullable == column->nullable)
			continue;
		snprintf(ret_text, size, "column '%.*s' is %s%s in the log and %s%s in the file",
			 (int)column->name.len, column->name.data,
			 old ? sc_column_describe(old).text : "absent",
			 old && old->nullable ? " or null" : "", sc_column_describe(column).text,
			 column->nullable ? " or null" : "");
		return;
	}
	for (size_t i = 0; i < sc_schema_count(stored); i++) {
		struct sc_span name = sc_schema_column(stored, i)->name;

		if (sc_schema_find(given, name) < 0) {
			snprintf(ret_text, size, "column '%.*s' is only in the log", (int)name.len,
				 name.data);
			return;
		}
	}
	snprintf(ret_text, size, "the columns are in a different order");
}

static int check_schema(const struct sc_log *log, const struct new_log_opts *o,
			const struct sc_schema *schema, struct sc_err *err)
{
	const struct sc_schema *stored = sc_log_schema(log);
	char difference[400] = "the log has no schema";

	if (stored && sc_schema_same(stored, schema, NULL) == 0)
		return 0;
	if (stored)
		describe_difference(stored, schema, difference, sizeof(difference));
	sc_err_set(err, SC_E_CONFIG, "cannot append to", "it exists and does not match '%s': %s",
		   o->schema, difference);
	sc_err_on(err, "log", sc_log_path(log));
	if (sc_schema_may_follow(&stored, 1, schema, NULL) < 0)
		return sc_err_next(err,
				   "omit --schema to use the log's schema, or append to a new log");
	return sc_err_next(err, "omit --schema, or run: sc-log migrate %s --schema %s",
			   sc_log_path(log), o->schema);
}

int check_settings(const struct sc_log *log, const struct new_log_opts *o,
		   const struct sc_schema *schema, struct sc_err *err)
{
	struct sc_schema *copy = NULL;
	int rc;

	if (o->message_max_given && o->message_max != sc_log_message_max(log))
		sc_say(SC_WARNING,
		       "log '%s' exists and keeps its message limit of %" PRIu64
		       " bytes; sc-log migrate --max-message raises it",
		       sc_log_path(log), sc_log_message_max(log));
	if (!schema)
		return 0;
	rc = sc_schema_parse(sc_schema_text(schema), &copy, err);
	if (rc == 0 && sc_log_schema(log))
		rc = sc_schema_keep_strings(&copy, sc_schema_text(sc_log_schema(log)), err);
	if (rc == 0)
		rc = check_schema(log, o, copy, err);
	sc_schema_free(copy);
	return rc;
}
