/*
 * replication/attach.c: creating a store, for a new log or an existing one, and leaving it.
 *
 * The database is complete before the descriptor makes it a store. An existing log is marked as a
 * replica before its last rows are copied, so no local writer can add any that the store lacks.
 */
#include <inttypes.h>
#include <stdio.h>

#include "archive/owner/owner.h"
#include "base/file.h"
#include "cli/meter.h"
#include "log/reader.h"
#include "log/replica/mark.h"
#include "replication/replication_internal.h"

#define ENTRY_BYTES (1u << 20)
#define UPLOAD_TIMEOUT_MS 120000 /* no client waits for these commits */

struct upload {
	struct sc_site site;
	struct sc_slate *db;
	struct sc_base base;
	struct sc_position at; /* the end of what is uploaded */
	uint64_t next;
	struct sc_bytes value, runs, facts;
};

static int explain_existing(const struct upload *u, int rc, struct sc_err *err)
{
	if (rc != SC_E_CANTCREAT)
		return rc;
	sc_err_set(err, rc, "cannot create", "it already exists");
	sc_err_on(err, "store", u->site.o->store);
	return sc_err_next(err, "use an empty prefix, or run sc-log replicate for a replica of it");
}

static int open_upload(struct upload *u, const struct sc_replication_options *options,
		       struct sc_err *err)
{
	int rc;

	*u = (struct upload){ .base.next = 1,
			      .value.max = SC_ENTRY_MAX,
			      .runs.max = SC_ENTRY_MAX,
			      .facts.max = SC_BLOCK_EXT_MAX };
	rc = sc_site_open(&u->site, options, options->stop, NULL, err);
	u->site.slate.timeout_ms = UPLOAD_TIMEOUT_MS;
	u->site.slate.commit_interval_ms = 0;
	return rc;
}

static int begin_store(struct upload *u, struct sc_err *err)
{
	struct sc_bucket *b = &u->site.bucket;
	int rc = sc_descriptor_begin_import(b->store, &b->descriptor, err);

	sc_path_base(u->site.o->path, b->descriptor.name, sizeof(b->descriptor.name));
	if (rc < 0)
		return explain_existing(u, rc, err);
	rc = sc_bucket_conceal(b, u->site.o->path, err);
	return rc < 0 ? rc : sc_site_open_database(&u->site, false, &u->db, err);
}

/* SETTINGS has the replica's mark. */
static int finish_store(struct upload *u, const struct sc_settings *settings,
			const struct sc_log_point *end, struct sc_err *err)
{
	struct sc_bucket *b = &u->site.bucket;
	struct sc_err cleanup;
	int rc = sc_revision_put(&u->value, settings, end, err);

	if (rc == 0)
		rc = sc_site_put(u->db, SC_REVISION_KEY, sc_bytes_span(&u->value), err);
	if (rc == 0 && sc_base_put(&u->value, &u->base) < 0)
		rc = sc_err_nomem(err, "cannot create a store");
	if (rc == 0)
		rc = sc_site_put(u->db, SC_BASE_KEY, sc_bytes_span(&u->value), err);
	if (rc < 0)
		return rc;
	sc_slate_close(u->db);
	u->db = NULL;
	rc = sc_descriptor_commit_import(b->store, &b->descriptor, err);
	if (rc == 0 && sc_descriptor_clean_imports(b->store, &b->descriptor, &cleanup) < 0)
		sc_site_warn(u->site.o, &cleanup);
	return explain_existing(u, rc, err);
}

static void close_upload(struct upload *u)
{
	sc_slate_close(u->db);
	sc_site_close(&u->site);
	sc_bytes_done(&u->value);
	sc_bytes_done(&u->runs);
	sc_bytes_done(&u->facts);
}

int sc_replication_create(const struct sc_replication_options *options,
			  const struct sc_log_settings *settings, struct sc_err *err)
{
	struct upload u = { .db = NULL };
	struct sc_settings created;
	int rc;

	sc_settings_init(&created);
	rc = sc_settings_create(settings, &created, err);
	if (rc == 0)
		rc = open_upload(&u, options, err);
	if (rc == 0)
		rc = sc_log_check_vacant(options->path, err);
	if (rc == SC_E_CANTCREAT && sc_log_exists(options->path))
		sc_err_next(err, "choose another name, or copy it to the store with sc-log attach");
	if (rc == 0)
		rc = begin_store(&u, err);
	if (rc == 0) {
		sc_site_mark(&u.site, 1, &created.replica);
		rc = finish_store(&u, &created, &(struct sc_log_point){ .offset = 1 }, err);
	}
	close_upload(&u);
	sc_settings_done(&created);
	return rc;
}

/* The store begins with the log's first row or, if the archive has that, after the archived ones. */
static int choose_base(struct upload *u, struct sc_log *log, struct sc_err *err)
{
	struct sc_log_point point;
	struct sc_log_state state;
	int rc = sc_log_state(log, &state, err);

	if (rc < 0)
		return rc;
	rc = sc_log_locate(log, sc_holdings_verified_reach(log, state.floor, state.next_offset),
			   &point, err);
	if (rc < 0)
		return rc;
	u->next = point.rows == state.rows_before ? state.floor : point.offset;
	u->at = (struct sc_position){ point.rows, point.bytes };
	u->base = (struct sc_base){ u->at, u->next, rc == 1 ? 0 : point.time_us, SC_SPAN("") };
	return 0;
}

/* Puts about ENTRY_BYTES of rows into u->runs. */
static int gather_runs(struct upload *u, struct sc_reader *reader, struct sc_err *err)
{
	struct sc_run run;
	int rc = 0;

	sc_bytes_clear(&u->runs);
	while (u->runs.len < ENTRY_BYTES && (rc = sc_reader_next(reader, 0, &run, err)) == 1) {
		if (sc_entry_put_run(&u->runs, &run) < 0)
			return sc_err_nomem(err, "cannot attach");
		sc_meter_add(run.rows, run.lines.len);
		u->at.rows += run.rows;
		u->at.bytes += run.lines.len;
		u->next = run.last + 1;
	}
	return rc < 0 ? rc : 0;
}

static int read_facts(struct upload *u, struct sc_log *log, struct sc_log_point *ret_end,
		      struct sc_err *err)
{
	sc_bytes_clear(&u->facts);
	return sc_log_facts(log, &u->facts, ret_end, err);
}

/* 0: the reader is at the end. */
static int upload_entry(struct upload *u, struct sc_log *log, struct sc_reader *reader,
			struct sc_err *err)
{
	struct sc_entry entry = { .before = u->at, .revision = 1, .stored_us = sc_wall_us() };
	char key[SC_ENTRY_KEY_LEN];
	struct sc_log_point state;
	int rc = gather_runs(u, reader, err);

	if (rc < 0 || !u->runs.len)
		return rc;
	rc = read_facts(u, log, &state, err);
	if (rc < 0)
		return rc;
	if (state.rows == u->at.rows) /* the last commit stands in for the sources of them all */
		entry.facts = sc_bytes_span(&u->facts);
	if (sc_entry_begin(&u->value, &entry) < 0 ||
	    sc_bytes_put(&u->value, u->runs.data, u->runs.len) < 0)
		return sc_err_nomem(err, "cannot attach");
	rc = sc_site_put(u->db, sc_entry_key(u->next - 1, key), sc_bytes_span(&u->value), err);
	return rc < 0 ? rc : 1;
}

/* Rows that a repair cannot get from the log's archive need this option of a trim. */
static const char *drop_option(struct sc_log *log)
{
	struct sc_archive_status status;

	return sc_archive_status(log, &status, NULL) == 0 && status.has_archive
		       ? " --drop-unarchived"
		       : "";
}

/* At least the rows that the log has now. */
static int upload_rows(struct upload *u, struct sc_log *log, struct sc_err *err)
{
	struct sc_reader *reader = NULL;
	struct sc_log_point state;
	int rc = sc_log_locate(log, UINT64_MAX, &state, err);

	if (rc == 0)
		rc = sc_reader_open(log, u->next, &reader, err);
	for (rc = rc < 0 ? rc : 1; rc == 1 && u->at.rows < state.rows;)
		rc = sc_site_stopped(&u->site, err) ? SC_E_TIMEOUT
						    : upload_entry(u, log, reader, err);
	sc_reader_close(reader);
	if (rc == SC_E_DATA && err && err->last) /* unlike a reader, a store cannot skip rows */
		sc_err_next(err,
			    "repair it from the archive: sc-seal %1$s --scrub 0; if that cannot, "
			    "save the earlier rows with sc-catchup, then delete them: "
			    "sc-log trim %1$s --before %2$" PRIu64 "%3$s",
			    SC_WORD(sc_log_path(log)), err->last + 1, drop_option(log));
	return rc < 0 ? rc : 0;
}

static int attach(struct upload *u, struct sc_log *log, struct sc_err *err)
{
	struct sc_archive_record record = { .epoch = 0 };
	struct sc_replica_mark mark;
	struct sc_log_point state;
	int rc = sc_archive_record_read(log, &record, err);

	if (rc == 0)
		rc = choose_base(u, log, err);
	if (rc == 0)
		rc = begin_store(u, err);
	if (rc == 0)
		rc = sc_archived_exchange(&u->site, log, &record, err);
	if (rc == 0)
		sc_archived_warn_local(&u->site, &record);
	if (rc == 0)
		rc = upload_rows(u, log, err);
	sc_site_mark(&u->site, 1, &mark);
	if (rc == 0)
		rc = sc_replica_set_mark(log, &mark, 0, err);
	if (rc == 0)
		rc = upload_rows(u, log, err);
	if (rc == 0)
		rc = read_facts(u, log, &state, err);
	if (rc == 0 && (u->at.rows != state.rows || u->at.bytes != state.bytes)) {
		sc_err_set(err, SC_E_DATA, "cannot attach", "some of its rows are missing");
		sc_log_err(log, err);
		rc = sc_err_next(err, "run sc-log verify, and trim the log to after the loss");
	}
	u->base.facts = sc_bytes_span(&u->facts);
	if (rc == 0)
		rc = finish_store(u, sc_settings_of(log), &state, err);
	sc_archive_record_done(&record);
	return rc;
}

/* For a log that has a mark. 1: an earlier call has finished, and the store now has the
 * log's name; 0: it was interrupted. */
static int check_earlier(struct upload *u, struct sc_log *log, struct sc_err *err)
{
	struct sc_bucket *b = &u->site.bucket;
	int rc = sc_descriptor_read(b->store, &b->descriptor, err);

	if (rc == 0 && sc_applier_check_store(log, b->descriptor.id, NULL) == 0) {
		sc_span_copy(b->descriptor.name, sizeof(b->descriptor.name),
			     sc_span_str(sc_log_name(log)));
		rc = sc_descriptor_put(b->store, &b->descriptor, SC_STORE_ALWAYS, err);
		return rc < 0 ? rc : 1;
	}
	if (rc == SC_E_BUSY && !strcmp(sc_log_store(log), b->url))
		return 0;
	if (rc < 0 && rc != SC_E_BUSY && rc != SC_E_NOLOG)
		return rc;
	sc_err_set(err, SC_E_CONFIG, "cannot attach", "it is a replica of another store, at '%s'",
		   sc_log_store(log));
	sc_log_err(log, err);
	return sc_err_next(err, "run sc-log detach first");
}

int sc_replication_attach(const struct sc_replication_options *options, struct sc_err *err)
{
	struct sc_log *log = NULL;
	struct upload u;
	int rc = open_upload(&u, options, err);

	if (rc == 0)
		rc = sc_log_open(options->path, SC_LOG_APPEND, &log, err);
	if (rc == 0 && sc_log_store(log))
		rc = check_earlier(&u, log, err);
	if (rc == 0) {
		rc = attach(&u, log, err);
		if (rc < 0 && rc != SC_E_DATA && sc_log_store(log))
			sc_err_next(err,
				    "the log refuses writes now; run this again, or undo it with "
				    "sc-log detach --jump 0");
	}
	sc_log_close(log);
	close_upload(&u);
	return rc < 0 ? rc : 0;
}

int sc_replication_detach(const char *path, uint64_t jump, uint64_t *ret_next, struct sc_err *err)
{
	struct sc_log *log = NULL;
	struct sc_log_point state;
	int rc = sc_log_open(path, SC_LOG_APPEND, &log, err);

	if (rc == 0 && !sc_log_store(log)) {
		rc = sc_err_set(err, SC_E_CONFIG, "cannot detach", "it is not a replica");
		sc_log_err(log, err);
	}
	if (rc == 0)
		rc = sc_replica_set_mark(log, &(struct sc_replica_mark){ .revision = 0 }, jump,
					 err);
	if (rc == 0)
		rc = sc_log_locate(log, UINT64_MAX, &state, err);
	if (rc == 0)
		*ret_next = state.offset;
	sc_log_close(log);
	return rc;
}
