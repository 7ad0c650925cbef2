/* archive_settings.c: reading the archive's log.json, or its second copy. */
#include "archive/archive_internal.h"

/* The member "replica" follows the checksum, and has a hash of its own. */
static bool has_damaged_mark(const struct sc_archive_stored *s)
{
	struct sc_settings settings;
	struct sc_json hash;
	int rc;

	if (!sc_json_get(&s->root, "replica_hash", &hash))
		return false;
	sc_settings_init(&settings);
	rc = sc_settings_parse(sc_bytes_span(&s->text), SC_ARCHIVE_LOG, &settings, NULL);
	sc_settings_done(&settings);
	return rc == SC_E_DATA;
}

int sc_archive_read_copy(struct sc_archive *archive, const char *name, struct sc_archive_stored *s,
			 struct sc_store_info *ret_info, struct sc_err *err)
{
	char id[sizeof(archive->stream_id)];
	int rc = sc_archive_read_json(archive, name, &s->text, &s->root, ret_info, err);

	if (rc == 0 && !sc_meta_text(&s->root, "stream_id", id, sizeof(id)))
		rc = sc_archive_invalid(archive, name, "it has no stream_id", err);
	if (rc == 0 && has_damaged_mark(s))
		rc = sc_archive_invalid(archive, name, "its checksum does not match", err);
	return rc;
}

int sc_archive_read_stored(struct sc_archive *archive, struct sc_archive_stored *s,
			   struct sc_err *err)
{
	struct sc_err why, ignored;
	int rc;

	*s = (struct sc_archive_stored){ .text.max = SC_ARCHIVE_JSON_MAX };
	rc = sc_archive_read_copy(archive, SC_ARCHIVE_LOG, s, &s->info, &why);
	if (rc == SC_E_DATA || (rc == SC_E_NOLOG && !sc_err_has_cause(&why, SC_CAUSE_NO_BUCKET)))
		s->is_copy = sc_archive_read_copy(archive, SC_LOG_SETTINGS_COPY, s, NULL,
						  &ignored) == 0;
	if (s->is_copy)
		sc_archive_note_bad(archive, SC_FILE_LOG, &why);
	return s->is_copy ? 0 : sc_archive_pass(rc, &why, err);
}

bool sc_archive_may_be_misnamed(int rc, const struct sc_err *err)
{
	return rc == SC_E_NOLOG && !sc_err_has_cause(err, SC_CAUSE_NO_BUCKET);
}

int sc_archive_read_id(struct sc_archive *archive, struct sc_err *err)
{
	struct sc_archive_stored s;
	int rc = sc_archive_read_stored(archive, &s, err);

	if (rc == SC_E_NOLOG && err && sc_store_check_endpoint(archive->store, err) < 0)
		rc = err->code;
	if (sc_archive_may_be_misnamed(rc, err))
		sc_err_next(err,
			    "specify the --archive of sc-seal, with the log's name at its end");
	if (rc == 0 && !archive->stream_id[0])
		sc_meta_text(&s.root, "stream_id", archive->stream_id, sizeof(archive->stream_id));
	if (rc == 0) {
		archive->sparse_from = 0;
		sc_json_get_u64(&s.root, "sparse_from", &archive->sparse_from);
		archive->time_fixes.count = 0;
		rc = sc_pair_list_read(&s.root, "time_fixes", archive->url, &archive->time_fixes,
				       err);
	}
	sc_bytes_done(&s.text);
	return rc;
}

int sc_archive_settings(struct sc_archive *archive, struct sc_settings *settings,
			struct sc_err *err)
{
	char name[SC_STORE_URL_SIZE + SC_ARCHIVE_KEY];
	struct sc_archive_stored s;
	int rc = sc_archive_read_stored(archive, &s, err);

	snprintf(name, sizeof(name), "%s/" SC_ARCHIVE_LOG, archive->url);
	if (rc == 0)
		rc = sc_settings_parse(sc_bytes_span(&s.text), name, settings, err);
	sc_bytes_done(&s.text);
	return rc;
}
