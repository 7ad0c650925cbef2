/* sc-log retire, sc-log revive. */
#include <inttypes.h>

#include "sc-log.h"

const struct sc_opt retire_options[] = {
	SC_OPT_GROUP("Replication"),
	STORE_OPTION(struct retire_opts,
		     "have the leader of the replicated log in s3://BUCKET/PREFIX make the change"),
	{ .name = NULL },
};

static void print_json(struct sc_retirement retirement, uint64_t next, bool changed)
{
	char text[160];
	struct sc_jsonw w = sc_jsonw_fixed(text, sizeof(text));

	sc_jsonw_object(&w, NULL);
	if (retirement.end_offset)
		sc_jsonw_time(&w, "retired", retirement.at_us);
	else
		sc_jsonw_null(&w, "retired");
	sc_jsonw_u64(&w, "next", next);
	sc_jsonw_bool(&w, "changed", changed);
	sc_jsonw_end(&w);
	puts(text);
}

static const char *outcome(bool retired, bool changed)
{
	if (retired)
		return changed ? "retired" : "already retired";
	return changed ? "revived" : "not retired";
}

/* 1 if the log was changed. */
static int ask_leader(const struct retire_opts *o, const char *path, bool retired,
		      struct sc_err *err)
{
	const struct sc_change change = { .kind = retired ? SC_CHANGE_RETIRE : SC_CHANGE_REVIVE };
	struct sc_replication *replication = NULL;
	int rc = open_for_change(&o->replication, path, false, &replication, err);

	if (rc == 0)
		rc = sc_replication_change(replication, &change, err);
	sc_replication_close(replication);
	return rc;
}

static int set_retired(const struct retire_opts *o, const char *path, bool retired,
		       struct sc_err *err)
{
	struct sc_log *log = NULL;
	struct sc_log_state state;
	int rc = o->replication.store ? ask_leader(o, path, retired, err) : 0;
	bool changed = rc == 1;

	if (rc >= 0)
		rc = sc_log_open(path, SC_LOG_APPEND, &log, err);
	if (rc == 0 && !o->replication.store)
		rc = sc_log_set_retired(log, retired, err);
	changed |= rc == 1;
	if (rc >= 0)
		rc = sc_log_state(log, &state, err);
	if (rc == 0 && o->common.json)
		print_json(sc_log_retirement(log), state.next_offset, changed);
	else if (rc == 0 && !o->common.quiet)
		printf("%s; the next offset is %" PRIu64 "\n", outcome(retired, changed),
		       state.next_offset);
	sc_log_close(log);
	return status_after_stop(rc);
}

int run_retire(const void *given, char *const *operands, struct sc_err *err)
{
	return set_retired(given, operands[0], true, err);
}

int run_revive(const void *given, char *const *operands, struct sc_err *err)
{
	return set_retired(given, operands[0], false, err);
}
