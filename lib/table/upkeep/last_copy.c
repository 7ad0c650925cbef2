/*
 * last_copy.c: the rule of archive/owner/gate.h for Parquet files, which may outlive the segments of their rows.
 *
 * Before a table is deleted, its rows are read from the log or the archive.
 */
#include <stdlib.h>
#include <sys/param.h>

#include "archive/record.h"
#include "base/advice.h"
#include "base/plural.h"
#include "log/hole.h"
#include "log/seal/damage.h"
#include "table/upkeep/upkeep_internal.h"

/* Reads the rows in [*AT, END), and advances *AT past those that were read. */
static int read_rows(struct sc_history *history, uint64_t *at, uint64_t end, struct sc_err *err)
{
	struct sc_run run;
	/* With END, it would refuse a later gap before it has read the rows up to there. */
	int rc = sc_history_begin(history, *at, *at + 1, err);

	while (rc >= 0 && *at < end && (rc = sc_history_next(history, 0, &run, err)) == 1)
		*at = run.last + 1;
	return MIN(rc, 0);
}

/* Whether ERR is about rows that the operator has given up, or that were dropped on request. */
static bool was_given_up(struct sc_log *log, struct sc_offsets rows, const struct sc_err *err)
{
	struct sc_archive_record record = { .epoch = 0 };
	struct sc_damage damage = { .hash = 0 };
	struct sc_hole *holes = NULL;
	size_t count = 0;
	bool accepted = sc_damage_read(log, &damage, NULL) == 0 &&
			sc_damage_is_accepted(&damage, rows.first, rows.next);

	(void)sc_hole_list(log, &holes, &count, NULL);
	for (size_t i = 0; i < count; i++)
		accepted |= holes[i].accepted && holes[i].first <= rows.first &&
			    rows.next <= holes[i].next;
	if (rows.next <= sc_settings_of(log)->floor.offset && sc_err_has_cause(err, SC_CAUSE_GAP))
		accepted |= sc_archive_record_read(log, &record, NULL) == 0 &&
			    !sc_ranges_overlap(&record.lost, rows.first, rows.next);
	sc_archive_record_done(&record);
	sc_damage_done(&damage);
	free(holes);
	return accepted;
}

static int refuse(const struct sc_upkeep *u, struct sc_offsets rows, struct sc_err *err)
{
	const char *path = SC_WORD(u->job->path);

	sc_err_set(err, SC_E_DATA, "cannot rebuild the table of",
		   "it has the only intact copy of %s",
		   SC_NUMBERED("row", rows.first, rows.next - 1));
	sc_log_err(u->log, err);
	sc_err_next(err,
		    "put back their segment, or save the Parquet files in data/ and run: " SC_CMD
		    "sc-seal %s --accept-loss --rebuild-table" SC_CMD_END,
		    path);
	sc_err_cause(err, SC_CAUSE_DAMAGED);
	sc_err_range(err, rows.first, rows.next - 1);
	return SC_E_DATA;
}

static void name_rows(const struct sc_upkeep *u, struct sc_offsets rows)
{
	struct sc_err warning;

	sc_err_set(&warning, SC_E_PARTIAL, "deleting the table of",
		   "no other copy could be read of %s",
		   SC_NUMBERED("row", rows.first, rows.next - 1));
	sc_log_err(u->log, &warning);
	sc_err_range(&warning, rows.first, rows.next - 1);
	if (u->job->announce)
		u->job->announce(&warning);
}

/* FILE has the ROWS. It is NULL if the table's metadata cannot be read. */
static int release_rows(const struct sc_upkeep *u, struct sc_upkeep_side *side,
			struct sc_history *history, const struct sc_iceberg_file *file,
			struct sc_offsets rows, struct sc_err *err)
{
	const bool drops = u->job->request.drop;
	uint64_t at = MAX(rows.first, side->summary.first);
	struct sc_err why, ignored;

	while (at < rows.next && read_rows(history, &at, rows.next, &why) < 0 &&
	       why.first < rows.next) {
		const bool is_loss = sc_damage_caused(&why) || sc_err_has_cause(&why, SC_CAUSE_GAP);
		const struct sc_offsets lost = { MAX(at, why.first),
						 why.last >= at ? MIN(why.last + 1, rows.next)
								: rows.next };

		if (!is_loss && !drops) {
			*err = why;
			return why.code;
		}
		if (file && sc_iceberg_verify_file(side->table, file, true, &ignored) == SC_E_DATA)
			return 0;
		if (!drops && !u->job->request.accept_loss && !was_given_up(u->log, lost, &why))
			return refuse(u, lost, err);
		name_rows(u, lost);
		at = lost.next;
	}
	return 0;
}

static int release_files(const struct sc_upkeep *u, struct sc_upkeep_side *side,
			 struct sc_history *history, struct sc_err *err)
{
	const struct sc_iceberg_view *view = sc_iceberg_view(side->table);
	const size_t current = sc_upkeep_current_files(u, side, view);
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < view->file_count; i++) {
		const struct sc_iceberg_file *file = &view->files[i];

		if (!sc_upkeep_is_obsolete(u, side, view, i, current))
			rc = release_rows(u, side, history, file,
					  (struct sc_offsets){ file->first, file->last + 1 }, err);
	}
	return rc;
}

int sc_upkeep_release(const struct sc_upkeep *u, struct sc_upkeep_side *side, struct sc_err *err)
{
	const struct sc_offsets all = { side->summary.first, side->summary.next };
	struct sc_history *history = NULL;
	struct sc_err ignored;
	int rc = sc_history_open(u->job->path, SC_HISTORY_NOTED, u->job->store, &history, err);

	if (rc < 0)
		return rc;
	if (sc_iceberg_open(side->store, &side->options, &side->table, &ignored) == 0)
		rc = release_files(u, side, history, err);
	else
		rc = release_rows(u, side, history, NULL, all, err);
	sc_iceberg_close(side->table);
	side->table = NULL;
	sc_history_close(history);
	return rc;
}

int sc_upkeep_keep_lost(struct sc_log *log, uint64_t floor, struct sc_tables_summary *goal,
			struct sc_err *err)
{
	struct sc_tables_record record;
	struct sc_offsets had = { floor, UINT64_MAX };
	struct sc_hole *holes = NULL;
	size_t count = 0;
	int rc;

	if (sc_tables_record_read(log, &record, NULL) == 1 && record.local.location[0])
		had = (struct sc_offsets){ MAX(record.local.first, floor), record.local.next };
	if (goal->first <= had.first && had.next <= goal->next)
		return 0;
	rc = sc_hole_list(log, &holes, &count, err);
	for (size_t i = 0; i < count; i++) {
		if (holes[i].accepted || holes[i].next <= had.first || holes[i].first >= had.next)
			continue;
		goal->first = MIN(goal->first, MAX(holes[i].first, had.first));
		goal->next = MAX(goal->next, MIN(holes[i].next, had.next));
	}
	free(holes);
	return rc;
}

static bool has_rows(struct sc_store *store, const char *prefix, uint64_t first, uint64_t last)
{
	const struct sc_iceberg_options options = { .prefix = prefix };
	struct sc_iceberg *table = NULL;
	bool found = false;

	if (sc_iceberg_open(store, &options, &table, NULL) == 0) {
		const struct sc_iceberg_view *view = sc_iceberg_view(table);

		for (size_t i = sc_upkeep_file_at(view, first);
		     !found && i < view->file_count && view->files[i].first <= first; i++) {
			first = view->files[i].last + 1;
			found = first > last;
		}
	}
	sc_iceberg_close(table);
	return found;
}

bool sc_upkeep_has_rows(const struct sc_log *log, const struct sc_archive *archive, uint64_t first,
			uint64_t last)
{
	struct sc_store *store = NULL;
	bool found;

	if (!sc_upkeep_has_file(log, SC_TABLES_RECORD))
		return false;
	found = sc_upkeep_open_store(sc_log_path(log), &store, NULL) == 0 &&
		has_rows(store, "", first, last);
	sc_store_close(store);
	if (!found && archive) {
		const struct sc_archive_host host = sc_archive_host(archive);

		found = has_rows(host.store, host.prefix, first, last);
	}
	return found;
}
