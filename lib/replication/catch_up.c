/* replication/catch_up.c: bringing a replica up to date from the database and the archive. */
#include <sys/param.h>

#include "base/plural.h"
#include "history/history.h"
#include "log/report/outages.h"
#include "replication/replication_internal.h"

#define ATTEMPTS 3 /* a read-only database may advance between two reads */
#define SEAL_BYTES (64U << 20)

static int refuse_gap(const struct sc_applier *a, uint64_t next, const struct sc_base *base,
		      const char *where, struct sc_err *err)
{
	sc_err_set(err, SC_E_REFUSED, "cannot replicate",
		   "it lacks %s, which the store no longer has, and %s",
		   SC_NUMBERED("offset", next, base->next - 1), where);
	sc_log_err(a->log, err);
	sc_err_next(err, "move the directory away to get a new replica without these rows, or copy "
			 "another replica here");
	sc_err_field_str(err, "why", "evicted");
	sc_err_field_u64(err, "offset", next);
	sc_err_field_u64(err, "earliest", base->next);
	return SC_E_REFUSED;
}

/* An archive can be far larger than the disk has space for uncompressed. */
static int seal_journals(struct sc_applier *a, struct sc_err *err)
{
	const struct sc_seal_options options = {
		.level = SC_SEGMENT_LEVEL_FAST
	}; /* it is behind */
	struct sc_seal *seal = NULL;
	int rc = sc_seal_open(a->log, false, &seal, err);

	if (rc == 0)
		rc = sc_seal_run(seal, &options, err);
	sc_seal_close(seal);
	return rc == SC_E_BUSY ? 0 : rc; /* sc-seal is at work */
}

/* An archive that begins above the replica's next offset may still begin with its next row. */
static int open_reader(struct sc_archive *archive, const struct sc_log_point *state,
		       const struct sc_base *base, struct sc_archive_reader **ret_reader,
		       struct sc_err *err)
{
	struct sc_boundary b;
	struct sc_extent extent;
	int rc = sc_history_survey(archive, state->offset, &extent, err);

	if (rc < 0)
		return rc;
	b = sc_boundary_find(&SC_BOUNDARY_LOG_FROM(base->next), &extent, state->offset,
			     state->rows);
	return sc_archive_reader_open(archive, b.place == SC_BOUNDARY_GAP ? b.next : state->offset,
				      ret_reader, err);
}

/* The store has deleted the replica's last commit, so the archive has to confirm it. */
static int check_join(struct sc_applier *a, struct sc_archive *archive,
		      const struct sc_log_point *end, struct sc_err *err)
{
	const uint64_t last = end->offset - 1;
	struct sc_archive_reader *reader = NULL;
	struct sc_run run;
	int rc = 0;

	if (last && sc_archive_reader_open(archive, last, &reader, NULL) == 0 &&
	    sc_archive_reader_next(reader, 0, &run, NULL) == 1) {
		/* The time of the last row is known even after that row was deleted. */
		if (run.first == last &&
		    sc_applier_times_differ(a, last, end->time_us, run.appended_us))
			rc = sc_applier_diverged(a, SC_ROWS_DIFFER, err);
		else
			rc = sc_applier_compare_run(a, run, end->offset, err);
	}
	sc_archive_reader_close(reader);
	return rc;
}

/* 1 if the rows from STATE on led exactly to BASE. */
static int copy_rows(struct sc_site *site, struct sc_applier *a, struct sc_archive *archive,
		     const struct sc_log_point *state, const struct sc_base *base,
		     struct sc_err *err)
{
	struct sc_position at = { state->rows, state->bytes };
	struct sc_archive_reader *reader = NULL;
	struct sc_span facts = base->facts;
	struct sc_run run;
	int rc = sc_archived_advise(open_reader(archive, state, base, &reader, err), err);

	while (rc == 0 && at.rows < base->at.rows) {
		rc = sc_site_stopped(site, err) ? SC_E_TIMEOUT
						: sc_archive_reader_next(reader, 0, &run, err);
		if (rc != 1) {
			rc = sc_archived_advise(rc, err);
			break;
		}
		sc_run_truncate(&run, base->next);
		if (!run.rows)
			break;
		rc = sc_applier_add_run(a, &run, at, facts, err);
		if (rc == 0 && at.bytes % SEAL_BYTES + run.lines.len >= SEAL_BYTES)
			rc = seal_journals(a, err);
		facts.len = 0;
		at.rows += run.rows;
		at.bytes += run.lines.len;
	}
	sc_archive_reader_close(reader);
	return rc < 0 ? rc : at.rows == base->at.rows && at.bytes == base->at.bytes;
}

/* The deleted commits carried the outages below END. The archive's losses are not the replica's. */
static int copy_outages(struct sc_site *site, struct sc_applier *a, struct sc_archive *archive,
			uint64_t end, struct sc_err *err)
{
	struct sc_bytes all = SC_OUTAGES_TEXT, wanted = all;
	struct sc_outage o;
	int rc = sc_archive_outages_get(archive, &all, err);

	for (struct sc_span rest = sc_bytes_span(&all); rc == 0 && sc_outages_next(&rest, &o);)
		if (o.next_offset < end && sc_outage_put(&o, &wanted) < 0)
			rc = sc_err_nomem(err, "cannot replicate");
	if (rc == 0 && wanted.len)
		rc = sc_outages_merge(a->log, &wanted, err);
	sc_bytes_done(&wanted);
	sc_bytes_done(&all);
	if (rc == 0 || rc == SC_E_TIMEOUT || rc == SC_E_UNAVAILABLE || rc == SC_E_NOMEM)
		return rc;
	/* No retry would help, and a fault of this file must not keep the rows from a replica. */
	sc_err_next(err, "the replica will lack the outages of these rows");
	sc_site_warn(site->o, err);
	sc_err_clear(err);
	return 0;
}

/* Fetches from the archive what lies between the replica's end and the store's beginning. */
static int fill_gap(struct sc_site *site, struct sc_applier *a, const struct sc_log_point *state,
		    const struct sc_base *base, struct sc_err *err)
{
	const struct sc_store_settings settings = { .stop = site->slate.stop,
						    .stop_arg = site->slate.stop_arg };
	struct sc_archive *archive = NULL;
	char url[SC_ARCHIVE_URL_SIZE];
	int rc = sc_archived_url(site, a->log, url, err);

	if (rc < 0)
		return rc;
	if (!url[0])
		return refuse_gap(a, state->offset, base, "there is no archive", err);
	site->o->say(SC_NOTICE, NULL, "reading %s from archive '%s'",
		     SC_NUMBERED("offset", state->offset, base->next - 1), url);
	rc = sc_archive_open_noted(a->log, url, &settings, &archive, err);
	if (rc == SC_E_NOLOG && sc_store_is_directory(url))
		return refuse_gap(a, state->offset, base, "its archive is not on this machine",
				  err);
	if (rc == SC_E_NOLOG)
		return sc_err_next(err,
				   "put the archive back; if it is lost, move the directory away "
				   "to get a new replica without these rows");
	if (rc == 0)
		rc = check_join(a, archive, state, err);
	if (rc == 0)
		rc = copy_outages(site, a, archive, base->next, err);
	if (rc == 0)
		rc = copy_rows(site, a, archive, state, base, err);
	sc_archive_close(archive);
	if (rc == 0 || rc == SC_E_REFUSED)
		return refuse_gap(a, state->offset, base, "its archive does not have them all",
				  err);
	return rc < 0 ? rc : 0;
}

struct scan {
	struct sc_applier *applier;
	const struct sc_log_point *earlier;
	uint64_t rows; /* in the store */
	bool begun;
};

static int add_entry(void *arg, const struct sc_entry *entry, struct sc_err *err)
{
	struct scan *scan = arg;
	int rc = sc_applier_compare(scan->applier, entry, scan->earlier, err);

	scan->rows = MAX(scan->rows, entry->after.rows);
	return rc < 0 ? rc : sc_applier_add_entry(scan->applier, entry, err);
}

/* A scan that ran after the base had moved from NEXT may have missed the deleted commits. */
static int check_base(struct sc_slate_txn *txn, uint64_t next, struct sc_err *err)
{
	struct sc_slate_row row = { 0 };
	struct sc_base base;
	int rc = sc_site_read_base(txn, &row, &base, err);

	if (rc == 0 && base.next != next)
		rc = sc_err_set(err, SC_E_STALE, "cannot read the store",
				"its commits were deleted meanwhile");
	sc_slate_row_done(&row);
	return rc;
}

/* The replica's settings must have been read before the store's. */
static int check_settings(const struct sc_applier *a, struct sc_err *err)
{
	const struct sc_settings *own = sc_settings_of(a->log);
	struct sc_schema_mark ours = sc_settings_schema(own);
	struct sc_schema_mark stored = sc_settings_schema_at(&a->revision.settings, ours.from);

	if (own->replica.revision > a->revision.number || ours.version > stored.version ||
	    (ours.version == stored.version && !sc_span_equal(ours.text, stored.text)))
		return sc_applier_diverged(
			a, "it has a schema or setting that the store does not have", err);
	return 0;
}

static int attempt(struct sc_site *site, struct scan *scan, struct sc_slate_txn *txn,
		   struct sc_err *err)
{
	uint64_t from = scan->earlier->offset - 1;
	struct sc_applier *a = scan->applier;
	struct sc_slate_row row = { 0 };
	struct sc_base base = { .next = 0 };
	struct sc_log_point state;
	int rc = sc_site_read_base(txn, &row, &base, err);

	if (rc == 0)
		rc = sc_site_read_revision(txn, &a->revision, err);
	if (rc == 0 && !scan->begun)
		rc = check_settings(a, err);
	scan->begun = true;
	if (rc == 0)
		rc = sc_applier_end(a, &state, err);
	/* Of a deleted commit, the store keeps only the position and the time. */
	if (rc == 0 && state.rows == base.at.rows &&
	    (state.bytes != base.at.bytes ||
	     sc_applier_times_differ(a, base.next - 1, state.time_us, base.last_us)))
		rc = sc_applier_diverged(a, SC_ROWS_DIFFER, err);
	if (rc == 0 && state.rows < base.at.rows)
		rc = fill_gap(site, a, &state, &base, err);
	sc_slate_row_done(&row);
	scan->rows = MAX(base.at.rows, a->revision.rows);
	if (rc == 0)
		rc = sc_site_each_entry(site, txn, MAX(from, base.next), add_entry, scan, err);
	if (rc == 0)
		rc = sc_applier_settle(a, err);
	return rc < 0 ? rc : check_base(txn, base.next, err);
}

int sc_catch_up(struct sc_site *site, struct sc_applier *a, struct sc_slate_txn *txn,
		const struct sc_log_point *earlier, struct sc_err *err)
{
	struct scan scan = { .applier = a, .earlier = earlier };
	int rc = SC_E_STALE;

	/* The scan includes the replica's last commit, to find out that the store has it. */
	for (int i = 0; i < ATTEMPTS && rc == SC_E_STALE; i++)
		rc = attempt(site, &scan, txn, err);
	if (rc == 0 && scan.rows < earlier->rows)
		return sc_applier_diverged(a, "it has rows that the store does not have", err);
	if (rc == 0 && a->end.rows < scan.rows)
		return sc_applier_diverged(a, "its offsets differ from those of the store", err);
	return rc;
}
