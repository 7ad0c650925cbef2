/*
 * intake_history.c: lets an import find rows that have left the log for its archive.
 *
 * The archive is read only for an input that may repeat such rows. Any other works without it.
 */
#include <sys/param.h>

#include "history/history.h"
#include "log/intake/intake_internal.h"

int sc_intake_open_history(struct sc_intake *in, struct sc_err *err)
{
	static const struct sc_store_settings settings = { .patience = SC_PATIENCE_UNDER_WAY };
	struct sc_log_state log;
	const int rc = sc_log_state(*in->log, &log, err);

	if (rc < 0 || !log.rows_before || in->import.history)
		return rc;
	return sc_history_open(sc_log_path(*in->log), SC_HISTORY_NOTED, &settings,
			       &in->import.history, err);
}

bool sc_intake_can_open_archive(const struct sc_intake *in)
{
	struct sc_archive *archive;
	struct sc_err ignored;

	return !in->import.history ||
	       sc_history_archive(in->import.history, &archive, &ignored) == 0;
}

bool sc_intake_needs_archive(const struct sc_intake *in, int rc)
{
	return in->import.history && rc < 0 && rc != SC_E_DATA && rc != SC_E_REFUSED;
}

int sc_intake_explain_archive(const struct sc_intake *in, int rc, struct sc_err *err)
{
	bool has_remedy;

	/* Append has none of the options that a reader's advice names. */
	if (rc == SC_E_DATA && sc_err_has_cause(err, SC_CAUSE_GAP))
		return sc_err_next(err, "put back the missing files, or import only the new lines");
	if (!sc_intake_needs_archive(in, rc))
		return rc;
	has_remedy = err->next[0] && (rc == SC_E_NOAUTH || sc_err_has_cause(err, SC_CAUSE_OFFLINE));
	return sc_err_next(err,
			   "%s%sthe input may repeat archived rows, so run it again when the "
			   "archive can be read, or import it into a new log",
			   has_remedy ? err->next : "", has_remedy ? "; " : "");
}

/* As for a follower, which needs no archive to explain an empty range. */
static int find_start(struct sc_history *history, struct sc_range range, uint64_t *ret_offset,
		      struct sc_err *err)
{
	uint64_t end;

	return sc_history_range(history, &range, true, ret_offset, &end, err);
}

int sc_intake_offset_at(const struct sc_intake *in, int64_t time_us, uint64_t *ret_offset,
			struct sc_err *err)
{
	const struct sc_range since = { .since_given = true, .since_us = time_us };

	return in->import.history ? find_start(in->import.history, since, ret_offset, err)
				  : sc_log_offset_at(*in->log, time_us, ret_offset, err);
}

int sc_intake_skip_deleted(const struct sc_intake *in, const struct sc_log_state *log,
			   uint64_t *offset, struct sc_err *err)
{
	const struct sc_range all = { .from_given = true };
	uint64_t first = log->first_offset;
	int rc = 0;

	if (in->import.history && *offset < first)
		rc = find_start(in->import.history, all, &first, err);
	*offset = MAX(*offset, first);
	return rc;
}

uint64_t sc_intake_count_deleted(const struct sc_intake *in, int64_t time_us)
{
	struct sc_history *history = in->import.history;
	struct sc_err ignored;
	uint64_t from, rows = 0;

	if (history && sc_intake_offset_at(in, time_us, &from, &ignored) == 0)
		(void)sc_history_count_removed(history, from, &rows, &ignored);
	return rows == SC_UNCOUNTED ? 0 : rows;
}
