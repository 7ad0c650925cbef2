/* replication/latest.c: whether a replica has its store's limits, for a process that is no node. */
#include "log/replica/status.h"
#include "replication/replication_internal.h"

#define TRIED "cannot confirm the limits with"

static int read_revision(struct sc_site *site, struct sc_revision *revision, struct sc_err *err)
{
	struct sc_slate_txn txn = { 0 };
	struct sc_slate *db = NULL;
	int rc = sc_site_open_database(site, true, &db, err);

	if (rc == 0)
		rc = sc_slate_read(db, &txn, err);
	if (rc == 0)
		rc = sc_site_read_revision(&txn, revision, err);
	sc_slate_end(&txn);
	sc_slate_close(db);
	return rc;
}

static int read_store(const struct sc_replica_mark *mark, const struct sc_store_settings *settings,
		      struct sc_revision *revision, struct sc_err *err)
{
	const struct sc_replication_options options = { .store = mark->store };
	struct sc_site site;
	int rc = sc_site_open(&site, &options, settings->stop, settings->stop_arg, err);

	if (rc == SC_E_USAGE) { /* the URL is from log.json, where no checksum covers it */
		rc = SC_E_CONFIG;
		if (err)
			err->code = rc;
	}
	if (rc == 0)
		rc = sc_descriptor_read(site.bucket.store, &site.bucket.descriptor, err);
	if (rc == 0 && strcmp(site.bucket.descriptor.id, mark->store_id) != 0)
		rc = sc_err_set(err, SC_E_CONFIG, TRIED, "it is not the store of this replica");
	if (rc == 0)
		rc = read_revision(&site, revision, err);
	sc_site_close(&site);
	return rc;
}

int sc_replication_has_latest_settings(struct sc_log *log, const struct sc_store_settings *settings,
				       struct sc_err *err)
{
	/* A copy, because others may use the handle while the watch is paused. */
	const struct sc_replica_mark mark = sc_settings_of(log)->replica;
	struct sc_revision revision = { .number = 0 };
	struct sc_replica_status status;
	int rc = SC_STORE_WATCHED(settings->watch, mark.store,
				  read_store(&mark, settings, &revision, err));

	if (rc == 0)
		rc = sc_retention_same(&sc_settings_of(log)->retention,
				       &revision.settings.retention);
	sc_settings_done(&revision.settings);
	if (rc >= 0 || (settings->stop && settings->stop(settings->stop_arg)))
		return rc;
	status = sc_replica_status_read(log);
	if (!sc_replica_is_stale(&status))
		return 1;
	if (err)
		snprintf(err->tried, sizeof(err->tried), TRIED);
	sc_err_on(err, "store", mark.store);
	sc_err_next(
		err,
		"no last copy of a row expires until this program can read the store, or runs "
		"while sc-log replicate keeps the replica in sync; if the store has another URL, "
		"run: sc-log replicate %s --once --store URL",
		SC_WORD(sc_log_path(log)));
	return rc;
}
