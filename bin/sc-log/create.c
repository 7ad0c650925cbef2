/* create.c: the create subcommand. */
#include "sc-log.h"

const struct sc_opt create_options[] = {
	SC_OPT_GROUP("Log settings"),
	NEW_LOG_OPTIONS(struct create_opts, "JSON Schema of the rows (- is standard input); "
					    "without one, any JSON value is accepted"),
	STORE_OPTION(
		struct create_opts,
		"create a replicated log in s3://BUCKET/PREFIX, with LOG as its first replica"),
	RETENTION_OPTIONS(struct create_opts),
	SC_OPT_SHORT_HELP("schema max-message journal-size store keep-local"),
	{ .name = NULL },
};

int run_create(const void *given, char *const *operands, struct sc_err *err)
{
	const struct create_opts *o = given;
	struct sc_replication_options store = replication_options(&o->replication, operands[0]);
	struct sc_replication *replication = NULL;
	struct sc_schema *schema = NULL;
	struct sc_appender_options log = o->log;
	int rc = retention_parse(&o->keep, &log.retention, err);

	if (rc == 0 && o->log.schema)
		rc = sc_schema_file_load(o->log.schema, true, &schema, err);
	store.force_network_fs = o->log.force_network_fs;
	if (rc == 0)
		rc = sc_appender_create(&log, schema, &store, err);
	if (rc == 0 && store.store)
		rc = sc_replication_open(&store, &replication, err);
	if (rc == 0)
		retention_confirm(&log.retention);
	sc_replication_close(replication);
	sc_schema_free(schema);
	return rc;
}
