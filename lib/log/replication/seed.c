/*
 * log/replication/seed.c: creating a replica.
 *
 * It is a restore that only reads the archive and skips no offsets. Without a usable archive, the
 * replica begins where the store does.
 */
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

#include "base/file.h"
#include "log/archive/restore_internal.h"
#include "log/replication/replication_internal.h"

#define BUSY_WAIT_MS 100

struct seed {
	struct sc_site *site;
	struct sc_restore restore;
	struct sc_revision revision;
	struct sc_base base; /* its facts are in the restore's checkpoint */
};

static int read_store(struct seed *s, struct sc_err *err)
{
	struct sc_slate_row row = { 0 };
	struct sc_slate_txn txn = { 0 };
	struct sc_slate *db = NULL;
	int rc = sc_site_open_database(s->site, true, &db, err);

	if (rc == 0)
		rc = sc_slate_read(db, &txn, err);
	if (rc == 0)
		rc = sc_site_read_base(&txn, &row, &s->base, err);
	if (rc == 0)
		rc = sc_site_read_revision(&txn, &s->revision, err);
	if (rc == 0 &&
	    sc_bytes_put(&s->restore.checkpoint, s->base.facts.data, s->base.facts.len) < 0)
		rc = sc_err_nomem(err, "cannot create a replica");
	sc_slate_row_done(&row);
	sc_slate_end(&txn);
	sc_slate_close(db);
	return rc;
}

static bool keep_going(void *site, uint64_t done, uint64_t total)
{
	(void)done;
	(void)total;
	return !sc_site_stopped(site, NULL);
}

/* 1 if the archive's segments reach the store's first commit, and are to be downloaded. */
static int find_archive(struct seed *s, struct sc_err *err)
{
	const struct sc_replication_options *o = s->site->o;
	struct sc_archived archived;
	int rc = sc_archived_read(s->site, &archived, err);

	if (rc < 0 || !archived.url[0] || archived.next < s->base.next)
		return rc;
	rc = sc_restore_plan_copy(&s->restore, archived.url, s->base.at.rows, err);
	if (rc == 1)
		o->say(SC_NOTICE, NULL, "downloading earlier rows from archive '%s'", archived.url);
	/* Only an archive that this machine will never be able to read is done without. */
	if (rc != SC_E_NOAUTH && (rc != SC_E_NOLOG || s->restore.archive.listed_next))
		return rc;
	err->next[0] = 0;
	sc_site_warn(o, err);
	return 0;
}

/* The settings at the replica's end. Its applier adopts the rest. */
static int init_settings(struct seed *s, struct sc_err *err)
{
	const struct sc_settings *from = &s->revision.settings;
	struct sc_settings *to = &s->restore.log.settings;
	int rc = 0;

	to->created_us = from->created_us;
	to->message_max = from->message_max;
	to->journal_bytes = from->journal_bytes;
	sc_site_mark(s->site, 0, &to->replica);
	for (size_t i = 0; rc == 0 && i < from->era_count; i++) {
		struct sc_schema_mark mark = sc_settings_era(from, i);

		if (i == 0 || mark.from <= s->restore.state.next)
			rc = sc_settings_add(to, &mark, err);
	}
	return rc;
}

static int build(struct seed *s, struct sc_err *err)
{
	struct sc_restore *r = &s->restore;
	const char *stream_id = s->revision.settings.stream_id;
	int rc;

	memcpy(r->log.settings.stream_id, stream_id, sizeof(r->log.settings.stream_id));
	r->log.settings.network_ok = s->site->o->force_network_fs;
	rc = sc_restore_begin_copy(r, s->site->o->store, err);
	if (rc == 0 && s->base.at.rows)
		rc = find_archive(s, err);
	if (rc == 0) {
		r->state = (struct sc_state){ .next = s->base.next,
					      .rows = s->base.at.rows,
					      .bytes = s->base.at.bytes,
					      .last_us = s->base.last_us,
					      .hash = sc_block_genesis(stream_id) };
		r->floor = (struct sc_floor){ s->base.next, s->base.at.rows, s->base.at.bytes };
	}
	if (rc >= 0)
		rc = init_settings(s, err);
	if (rc == 0)
		rc = sc_restore_finish_copy(r, err);
	if (rc == 0 && r->floor.rows)
		s->site->o->say(SC_NOTICE, NULL,
				"the new replica '%s' begins at offset %" PRIu64
				", without the %" PRIu64 " earlier rows",
				r->log.path, r->floor.offset, r->floor.rows);
	return rc;
}

static int seed_once(struct sc_site *site, struct sc_err *err)
{
	const struct sc_store_settings settings = { .stop = site->slate.stop,
						    .stop_arg = site->slate.stop_arg };
	const struct sc_restore_options options = {
		.keep_age_us = site->o->download.age_us,
		.keep_bytes = site->o->download.bytes,
		.partial = true,
		.settings = &settings,
		.arg = site,
		.progress = keep_going,
	};
	struct sc_restore_report report = { .rows = 0 };
	struct seed s = {
		.site = site,
		.restore = { .o = &options, .report = &report, .checkpoint.max = SC_BLOCK_EXT_MAX },
	};
	int rc = sc_log_init(&s.restore.log, site->o->path, err);

	if (rc == 0)
		rc = read_store(&s, err);
	if (rc == 0)
		rc = build(&s, err);
	sc_settings_done(&s.revision.settings);
	sc_restore_done(&s.restore);
	if (rc == SC_E_CANTCREAT && err && !strcmp(err->tried, "cannot restore"))
		snprintf(err->tried, sizeof(err->tried), "cannot create");
	return rc;
}

int sc_seed_replica(struct sc_site *site, struct sc_err *err)
{
	int rc = SC_E_BUSY;

	/* Another process may be creating it. */
	while (rc == SC_E_BUSY && !sc_log_exists(site->o->path)) {
		rc = seed_once(site, err);
		if (rc == SC_E_BUSY)
			poll(NULL, 0, BUSY_WAIT_MS);
	}
	return rc < 0 && !sc_log_exists(site->o->path) ? rc : 0;
}
