/*
 * settings.c: writing the archive's log.json, its second copy, and the settings of its table.
 *
 * Both copies have the log's settings, except that recorded limits are never replaced by older ones.
 */
#include <string.h>
#include <sys/param.h>

#include "archive/owner/owner_internal.h"
#include "log/seal/table_record.h"

#define TRIED "cannot archive"
#define ATTEMPTS 3

static int refuse_stream(const struct sc_archive *archive, struct sc_err *err)
{
	sc_err_set(err, SC_E_CONFIG, TRIED, "'%s' has another stream's log.json, or an invalid one",
		   archive->url);
	return sc_holdings_refuse_stream(archive, err);
}

/* A damaged log.json without a copy is replaced only if epoch.json shows whose it was. */
static int admit_damaged(struct sc_archive *archive, const struct sc_err *why, struct sc_err *err)
{
	struct sc_archive_epoch epoch;

	if (sc_archive_read_epoch(archive, &epoch, NULL) < 0 ||
	    strcmp(epoch.stream_id, archive->stream_id) != 0)
		return refuse_stream(archive, err);
	sc_archive_note_bad(archive, SC_FILE_LOG, why);
	return 0;
}

/* Reads the archive's settings, which must be this stream's, and notes their limits. There may be none. */
static int compare(struct sc_archive *archive, struct sc_archive_stored *s, struct sc_err *err)
{
	struct sc_archive_record *record = &archive->record;
	char id[sizeof(archive->stream_id)];
	struct sc_err why;
	int rc = sc_archive_read_stored(archive, s, &why);

	if (rc < 0)
		sc_bytes_clear(&s->text);
	if (rc == SC_E_NOLOG)
		return 0;
	if (rc == SC_E_DATA)
		return admit_damaged(archive, &why, err);
	if (rc < 0)
		return sc_archive_pass(rc, &why, err);
	sc_meta_text(&s->root, "stream_id", id, sizeof(id));
	if (strcmp(id, archive->stream_id) != 0 ||
	    !sc_retention_read(&s->root, &archive->holdings->retention))
		return refuse_stream(archive, err);
	archive->holdings->retention_us = 0;
	sc_json_get_i64(&s->root, "retention_us", &archive->holdings->retention_us);
	if (sc_archive_has_newer_limits(archive) &&
	    archive->holdings->retention_us > record->retention_us) {
		record->retention_us = archive->holdings->retention_us;
		archive->holdings->unsaved = true;
	}
	return 0;
}

/* A new owner writes another log.json than the one before, even if the settings are the same. A write
 * that the former owner has in progress is then refused. */
static int add_epoch(const struct sc_archive *archive, struct sc_bytes *text)
{
	if (archive->record.epoch <= 1)
		return 0;
	while (text->data[text->len - 1] != '}')
		text->len--;
	text->len--;
	return sc_bytes_putf(text, ",\n\"epoch\":%llu}\n",
			     (unsigned long long)archive->record.epoch);
}

/* What the archive's log.json should be, after compare. */
static int make_text(const struct sc_archive *archive, struct sc_bytes *text, struct sc_err *err)
{
	struct sc_settings settings = *sc_settings_of(archive->log); /* borrows its lists */
	int rc;

	if (sc_archive_has_newer_limits(archive))
		settings.retention = archive->holdings->retention;
	settings.retention_us = MAX(settings.retention_us, archive->holdings->retention_us);
	rc = sc_settings_text(&settings, true, text, err);
	return rc == 0 && add_epoch(archive, text) < 0 ? sc_err_nomem(err, TRIED) : rc;
}

static int put_file(struct sc_archiver *archiver, enum sc_archive_file file, struct sc_span text,
		    const char *only_if, struct sc_err *err)
{
	int rc = sc_store_put(sc_archive_writable(archiver),
			      SC_NAME_KEY(&archiver->archive, sc_archive_file_name(file)),
			      text.data, text.len, only_if, NULL, err);

	if (rc == 0)
		sc_archive_note_written(&archiver->archive, file);
	return rc;
}

/* log.json comes first, because a copy without it would look like damage. */
static int create_both(struct sc_archiver *archiver, struct sc_span text, struct sc_err *err)
{
	const int rc = put_file(archiver, SC_FILE_LOG, text, SC_STORE_ABSENT, err);

	return rc < 0 ? rc : put_file(archiver, SC_FILE_LOG_COPY, text, SC_STORE_ALWAYS, err);
}

int sc_archive_create_settings(struct sc_archiver *archiver, struct sc_err *err)
{
	struct sc_bytes text = { .max = SC_ARCHIVE_JSON_MAX };
	int rc = make_text(&archiver->archive, &text, err);

	if (rc == 0)
		rc = create_both(archiver, sc_bytes_span(&text), err);
	/* A copy that has claimed the archive meanwhile deletes unfinished uploads. */
	if (rc == SC_E_NOLOG)
		rc = create_both(archiver, sc_bytes_span(&text), err);
	sc_bytes_done(&text);
	return rc == SC_E_BUSY ? 0 : rc;
}

static int put_both(struct sc_archiver *archiver, const struct sc_archive_stored *s,
		    struct sc_span text, struct sc_err *err)
{
	int rc = sc_archive_fence(&archiver->archive, err);

	if (rc < 0)
		return rc;
	if (!s->info.etag[0])
		return create_both(archiver, text, err);
	/* The copy comes first, so that an interrupted change is made again. */
	rc = put_file(archiver, SC_FILE_LOG_COPY, text, SC_STORE_ALWAYS, err);
	return rc < 0 ? rc : put_file(archiver, SC_FILE_LOG, text, s->info.etag, err);
}

/* A change of one tier on a copy makes its limits for the other tier the newest too. */
static void warn_of_stricter(const struct sc_archive *archive, const struct sc_archive_stored *s)
{
	const struct sc_settings *ours = sc_settings_of(archive->log);
	struct sc_err warning;
	uint64_t epoch = 1;

	if (!s->text.len || sc_log_store(archive->log))
		return;
	sc_json_get_u64(&s->root, "epoch", &epoch);
	if (epoch == archive->record.epoch || sc_archive_has_newer_limits(archive) ||
	    sc_retention_keeps_all_of(&ours->retention, &archive->holdings->retention))
		return;
	sc_err_set(&warning, SC_E_PARTIAL, "replacing the retention limits of",
		   "those of this log are later, and may keep fewer rows than its former owner's");
	sc_err_on(&warning, "archive", archive->url);
	sc_err_next(&warning, "check them with: sc-log info %s",
		    SC_WORD(sc_log_path(archive->log)));
	archive->warn(&warning);
}

/* SC_E_BUSY: somebody replaced it between the comparison and the write. */
static int put_once(struct sc_archiver *archiver, bool write, struct sc_err *err)
{
	struct sc_bytes ours = { .max = SC_ARCHIVE_JSON_MAX };
	struct sc_archive_stored s;
	int rc = compare(&archiver->archive, &s, err);

	if (rc == 0 && write)
		rc = sc_log_reload(archiver->archive.log, err);
	if (rc >= 0 && write) {
		warn_of_stricter(&archiver->archive, &s);
		rc = make_text(&archiver->archive, &ours, err);
	}
	if (rc == 0 && write &&
	    (s.is_copy || !sc_span_equal(sc_bytes_span(&s.text), sc_bytes_span(&ours))))
		rc = put_both(archiver, &s, sc_bytes_span(&ours), err);
	sc_bytes_done(&s.text);
	sc_bytes_done(&ours);
	return rc;
}

int sc_archive_put_log(struct sc_archiver *archiver, bool write, struct sc_err *err)
{
	uint64_t version = sc_archive_log_version(archiver->archive.log);
	uint64_t sparse_from = sc_settings_of(archiver->archive.log)->sparse_from;
	int rc = SC_E_BUSY;

	/* Whoever replaced it has usually taken the archive over, which the next attempt reports. */
	for (int i = 0; i < ATTEMPTS && rc == SC_E_BUSY; i++)
		rc = put_once(archiver, write, err);
	if (rc == 0 && write) {
		archiver->log_version = version;
		archiver->sparse_from = sparse_from;
	}
	return rc;
}

int sc_archive_verify_settings(struct sc_archiver *archiver, struct sc_err *err)
{
	struct sc_archive *archive = &archiver->archive;
	struct sc_archive_stored main, copy = { .text.max = SC_ARCHIVE_JSON_MAX };
	struct sc_err why;
	bool differs = false;
	int rc, copied = 0;

	sc_store_uncache(archive->store, SC_NAME_KEY(archive, SC_ARCHIVE_LOG));
	sc_store_uncache(archive->store, SC_NAME_KEY(archive, SC_LOG_SETTINGS_COPY));
	rc = sc_archive_read_stored(archive, &main, err);
	if (rc == 0 && !main.is_copy) {
		copied = sc_archive_read_copy(archive, SC_LOG_SETTINGS_COPY, &copy, NULL, &why);
		differs = copied < 0 ||
			  !sc_span_equal(sc_bytes_span(&main.text), sc_bytes_span(&copy.text));
	}
	/* An intact copy can differ, and log.json then decides. */
	if (copied == SC_E_DATA || copied == SC_E_NOLOG)
		sc_archive_note_bad(archive, SC_FILE_LOG_COPY, &why);
	differs &= !archive->dry;
	if (differs)
		rc = sc_archive_fence(archive, err);
	if (differs && rc == 0)
		rc = put_file(archiver, SC_FILE_LOG_COPY, sc_bytes_span(&main.text),
			      SC_STORE_ALWAYS, err);
	sc_bytes_done(&main.text);
	sc_bytes_done(&copy.text);
	return rc;
}

int sc_archive_put_table_settings(struct sc_archiver *archiver,
				  const struct sc_tables_settings *settings, struct sc_err *err)
{
	const char *key = SC_NAME_KEY(&archiver->archive, SC_TABLES_RECORD);
	struct sc_bytes text = { .max = SC_TABLES_RECORD_MAX };
	int rc = sc_archive_fence(&archiver->archive, err);

	if (rc < 0)
		return rc;
	if (!settings)
		return sc_store_delete(archiver->writable, key, err);
	if (sc_tables_record_format(archiver->archive.log,
				    &(struct sc_tables_record){ .settings = *settings }, &text) < 0)
		rc = sc_err_nomem(err, "cannot archive");
	else
		rc = sc_store_put(archiver->writable, key, text.data, text.len, SC_STORE_ALWAYS,
				  NULL, err);
	sc_bytes_done(&text);
	return rc;
}

int sc_archive_inherit_table(struct sc_archive *archive, struct sc_err *err)
{
	struct sc_tables_settings theirs;
	struct sc_tables_record record;
	int has_own = sc_tables_record_read(archive->log, &record, NULL), rc;

	if (has_own < 0 || (has_own && !sc_log_store(archive->log)))
		return 0;
	rc = sc_archive_get_table_settings(archive, &theirs, err);
	if (rc != 1 || (has_own && !sc_tables_same_columns(&theirs, &record.settings)))
		return rc < 0 ? rc : 0;
	/* Each replica configures its own table, but another build would rewrite the archive's. */
	if (has_own)
		memcpy(record.settings.build, theirs.build, sizeof(theirs.build));
	else
		record.settings = theirs;
	return sc_tables_record_write(archive->log, &record, err);
}
