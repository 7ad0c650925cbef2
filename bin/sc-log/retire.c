/* sc-log retire, sc-log revive. */
#include <inttypes.h>

#include "sc-log.h"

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

static int set_retired(const struct plain_opts *o, const char *path, bool retired,
		       struct sc_err *err)
{
	struct sc_log *log = NULL;
	struct sc_log_state state;
	bool changed;
	int rc = sc_log_open(path, SC_LOG_APPEND, &log, err);

	if (rc == 0)
		rc = sc_log_set_retired(log, retired, err);
	changed = rc == 1;
	if (rc >= 0)
		rc = sc_log_state(log, &state, err);
	if (rc == 0 && o->common.json)
		print_json(sc_log_retirement(log), state.next_offset, changed);
	else if (rc == 0 && !o->common.quiet)
		printf("%s; the next offset is %" PRIu64 "\n", outcome(retired, changed),
		       state.next_offset);
	sc_log_close(log);
	return rc;
}

int run_retire(const void *given, char *const *operands, struct sc_err *err)
{
	return set_retired(given, operands[0], true, err);
}

int run_revive(const void *given, char *const *operands, struct sc_err *err)
{
	return set_retired(given, operands[0], false, err);
}
