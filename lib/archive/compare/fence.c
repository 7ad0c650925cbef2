/* fence.c: whether a log still owns its archive. The owner asks before it writes. */
#include <string.h>

#include "archive/compare/compare_internal.h"

#define TRIED "cannot archive"

int sc_archive_taken_over(struct sc_archive *archive, const struct sc_archive_epoch *now,
			  struct sc_err *err)
{
	char since[SC_TIME_TEXT];

	sc_time_text(now->since_us, since);
	if (now->epoch == archive->record.epoch)
		sc_err_set(err, SC_E_NOAUTH, TRIED,
			   "'%s' was taken over by %s at %s, which won a concurrent claim",
			   archive->url, now->host, since);
	else if (archive->record.epoch)
		sc_err_set(
			err, SC_E_NOAUTH, TRIED,
			"'%s' was taken over by %s at %s: its epoch is %llu, this log's was %llu",
			archive->url, now->host, since, (unsigned long long)now->epoch,
			(unsigned long long)archive->record.epoch);
	else
		sc_err_set(err, SC_E_NOAUTH, TRIED,
			   "'%s' is written by another copy of this log, or by this one before it "
			   "changed archives: on %s since %s",
			   archive->url, now->host, since);
	sc_holdings_advise_other_owner(archive, err);
	sc_err_field_u64(err, "epoch", now->epoch);
	if (sc_log_store(archive->log)) { /* replicas hand it over as a matter of course */
		sc_log_err(archive->log, err);
		return SC_E_NOAUTH;
	}
	return sc_holdings_refuse(archive, SC_E_NOAUTH, SC_CAUSE_TAKEN_OVER, err);
}

int sc_archive_fence(struct sc_archive *archive, struct sc_err *err)
{
	struct sc_archive_epoch now;
	int rc = sc_archive_read_epoch(archive, &now, err);

	if (rc < 0)
		return rc;
	/* list.json has stood in for this very object. */
	if (now.epoch < archive->epoch.epoch && archive->epoch.needs_rewrite &&
	    !strcmp(now.etag, archive->epoch.etag))
		now = archive->epoch;
	if (strcmp(now.stream_id, archive->stream_id) != 0) {
		sc_err_set(err, SC_E_CONFIG, TRIED,
			   "'%s' holds another stream of that name, %s; this one is %s",
			   archive->url, now.stream_id, archive->stream_id);
		return sc_holdings_refuse_stream(archive, err);
	}
	if (now.epoch != archive->record.epoch || strcmp(now.owner, archive->record.owner) != 0) {
		/* A backup or trial copy has seen the epoch of the owner, and has none of its own. */
		bool is_copy = !archive->record.epoch && !sc_log_store(archive->log);

		if (sc_archive_owns(archive))
			archive->role = SC_ROLE_DEPOSED;
		return now.epoch < archive->holdings->least_epoch ||
				       (now.epoch == archive->holdings->least_epoch && !is_copy)
			       ? sc_holdings_refuse_other(archive, &now, err)
			       : sc_archive_taken_over(archive, &now, err);
	}
	archive->epoch = now;
	return 0;
}

int sc_archive_explain(struct sc_archive *archive, int rc, struct sc_err *err)
{
	struct sc_err now;

	if (archive->dry || !archive->record.owner[0] ||
	    (rc != SC_E_NOLOG && rc != SC_E_BUSY && rc != SC_E_DATA))
		return rc;
	sc_err_clear(&now);
	if (sc_archive_fence(archive, &now) != SC_E_NOAUTH)
		return rc;
	return sc_archive_pass(SC_E_NOAUTH, &now, err);
}

int sc_holdings_recheck(struct sc_archive *archive, int result, struct sc_err *err)
{
	int rc;

	if (result < 0 || !archive->changed)
		return result;
	archive->changed = false;
	rc = sc_holdings_check_present(archive, err);
	if (rc == 0 && !sc_archive_observes(archive))
		rc = sc_archive_fence(archive, err);
	if (rc == 0)
		rc = sc_holdings_confirm(archive, false, err);
	return rc < 0 ? rc : result;
}
