/*
 * archive_owner.c: whose an archive is, and the list that its owner publishes.
 *
 * epoch.json in the archive names the one log that may write there; it changes by compare-and-swap
 * only. archive.json in the log says that it is this one, and which offsets it saw there. The name
 * is noted in the log before it goes to the archive, so a log that died between the two knows its
 * own claim again.
 */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "archive/home.h"
#include "archive/owner/owner_internal.h"
#include "log/report/losses.h"

#define TRIED "cannot archive"

static int epoch_text(const struct sc_archive *archive, const struct sc_archive_epoch *now,
		      struct sc_bytes *text)
{
	struct sc_jsonw w = sc_meta_begin(text, now->paged ? SC_PAGES_FORMAT : SC_ARCHIVE_FORMAT,
					  archive->stream_id);

	sc_archive_epoch_put(&w, now);
	sc_meta_put_checksum(&w, text);
	return sc_jsonw_finish_line(&w);
}

int sc_archive_write_epoch(struct sc_archiver *archiver, const struct sc_archive_epoch *now,
			   struct sc_err *err)
{
	struct sc_archive *archive = &archiver->archive;
	const char *condition = archive->epoch.etag[0] ? archive->epoch.etag : SC_STORE_ABSENT;
	struct sc_store_info info;
	struct sc_bytes text = { .max = 64u << 10 };
	int rc;

	rc = epoch_text(archive, now, &text)
		     ? sc_err_nomem(err, TRIED)
		     : sc_store_put(sc_archive_writable(archiver),
				    SC_NAME_KEY(archive, SC_ARCHIVE_EPOCH), text.data, text.len,
				    condition, &info, err);
	sc_bytes_done(&text);
	if (rc < 0)
		return rc;
	archive->epoch = *now;
	archive->epoch.needs_rewrite = false;
	sc_archive_note_written(archive, SC_FILE_EPOCH);
	memcpy(archive->epoch.etag, info.etag, sizeof(info.etag));
	return 0;
}

/* Characters that need no escape, whatever the machine is called. */
static void own_host(char ret_host[SC_ARCHIVE_HOST])
{
	if (gethostname(ret_host, SC_ARCHIVE_HOST - 1) < 0 || !ret_host[0])
		snprintf(ret_host, SC_ARCHIVE_HOST, "unknown");
	ret_host[SC_ARCHIVE_HOST - 1] = 0;
	for (char *p = ret_host; *p; p++)
		if (*p <= ' ' || *p >= 127 || *p == '"' || *p == '\\')
			*p = '-';
}

void sc_archive_next_epoch(const struct sc_archive *archive, struct sc_archive_epoch *now)
{
	memcpy(now->stream_id, archive->stream_id, sizeof(now->stream_id));
	sc_uuid(now->owner);
	own_host(now->host);
	now->epoch = MAX(now->epoch, archive->holdings->least_epoch) + 1;
	now->since_us = sc_wall_us();
	if (now->floor == 0)
		now->floor = 1;
	if (now->named == 0 && now->epoch > 1)
		now->named = now->epoch;
}

static bool is_given_up(const struct sc_log *log, uint64_t offset)
{
	return sc_losses_reach(log, SC_LOSS_ACCEPTED, offset) > offset ||
	       sc_losses_reach(log, SC_LOSS_DROPPED, offset) > offset;
}

/* The start is always the offset of a row, so an offset gap before that cannot look like a loss. */
static uint64_t due_start(struct sc_archive *archive)
{
	struct sc_archive_item first = { .first = UINT64_MAX };
	const bool had_rows = sc_archive_object_at(archive, 0, &first) || archive->unseen.count ||
			      archive->record.end || sc_archive_status_shipped(archive);
	uint64_t start = archive->epoch.start;
	struct sc_log_point row;
	struct sc_err ignored;

	if (!had_rows)
		start = sc_log_locate(archive->log, 0, &row, &ignored) == 1 ? row.offset : 0;
	if (!start || start < archive->epoch.floor || first.first <= start ||
	    !is_given_up(archive->log, start))
		return start;
	return sc_archive_find_row(archive, 0, &start, NULL, &ignored) == 1 ? start : 0;
}

int sc_archive_record_start(struct sc_archiver *archiver, struct sc_err *err)
{
	struct sc_archive *archive = &archiver->archive;
	const uint64_t start = sc_archive_owns(archive) ? due_start(archive) : archive->epoch.start;
	struct sc_archive_epoch now;
	int rc;

	if (start == archive->epoch.start)
		return 0;
	rc = sc_archive_fence(archive, err);
	now = archive->epoch;
	now.start = start;
	archive->listed_anew = true;
	return rc < 0 ? rc : sc_archive_write_epoch(archiver, &now, err);
}

int sc_archive_take_over(struct sc_archiver *archiver, struct sc_err *err)
{
	struct sc_archive *archive = &archiver->archive;
	struct sc_archive_record *r = &archive->record;
	struct sc_archive_epoch now = archive->epoch;
	int rc;

	sc_archive_next_epoch(archive, &now);
	memcpy(r->owner, now.owner, sizeof(r->owner));
	r->epoch = now.epoch;
	r->pending = true;
	sc_home_adopt(r, archive->log);
	if (!archive->epoch.epoch && !sc_archive_restores(archive))
		now.start = due_start(archive);
	rc = sc_holdings_write(archive, err);
	if (rc == 0 && !archive->epoch.epoch)
		rc = sc_store_conceal(sc_archive_writable(archiver),
				      SC_NAME_KEY(archive, SC_ARCHIVE_EPOCH),
				      sc_log_path(archive->log), err);
	if (rc == 0)
		rc = sc_archive_write_epoch(archiver, &now, err);
	if (rc < 0)
		return rc;
	r->pending = false;
	archiver->holdings.unsaved = true;
	(void)sc_holdings_write(archive, NULL); /* or the next run does it */
	return 0;
}

int sc_archive_wrest(struct sc_archiver *archiver, struct sc_err *err)
{
	int rc = sc_archive_take_over(archiver, err);

	/* not there: who has it began a run, and swept away what we were writing */
	for (int i = 0; i < 8 && (rc == SC_E_BUSY || rc == SC_E_NOLOG); i++) {
		struct sc_archive_epoch now;

		rc = sc_archive_read_epoch(&archiver->archive, &now, err);
		if (rc < 0)
			return rc;
		if (now.epoch >= archiver->archive.record.epoch)
			return sc_archive_fence(&archiver->archive,
						err); /* another one was faster: says who */
		archiver->archive.epoch = now;        /* who has it had something to say */
		rc = sc_archive_take_over(archiver, err);
	}
	return rc;
}

/* The segments and the lost rows, in offset order. */
static int list_entries(struct sc_archive *archive, struct sc_archive_items *entries,
			struct sc_err *err)
{
	const struct sc_archive_items *lost = &archive->unseen;
	int rc = sc_archive_update_unseen(archive, err);

	for (size_t i = 0, k = 0; rc == 0 && (i < archive->count || k < lost->count);) {
		bool is_lost = k < lost->count && (i == archive->count ||
						   lost->items[k].first < archive->items[i].first);

		rc = sc_archive_append(entries, is_lost ? &lost->items[k++] : &archive->items[i++],
				       err);
	}
	return rc;
}

static int list_text(const struct sc_archive *archive, const struct sc_pages *head,
		     const struct sc_archive_items *entries, struct sc_bytes *text)
{
	struct sc_jsonw w = sc_meta_begin(text, head->present ? SC_PAGES_FORMAT : SC_ARCHIVE_FORMAT,
					  archive->stream_id);

	sc_jsonw_u64(sc_jsonw_newline(&w), "epoch", archive->epoch.epoch);
	sc_jsonw_u64(sc_jsonw_newline(&w), "floor", archive->epoch.floor);
	if (head->present)
		sc_pages_put(head, &w);
	else if (entries->count)
		sc_jsonw_u64(sc_jsonw_newline(&w), "first", entries->items[0].first);
	sc_jsonw_array(sc_jsonw_newline(&w), "segments");
	for (size_t i = 0; i < entries->count; i++)
		sc_archive_list_put(sc_jsonw_newline(&w), &entries->items[i]);
	sc_jsonw_end(&w);
	sc_jsonw_object(sc_jsonw_newline(&w), "claim");
	sc_jsonw_str(&w, "stream_id", archive->stream_id);
	sc_archive_epoch_put(&w, &archive->epoch);
	sc_jsonw_end(&w);
	sc_meta_put_checksum(&w, text);
	return sc_jsonw_finish_line(&w);
}

/* Learns the ETag and hash of list.json, and the epoch of its writer. */
static int fetch_list(struct sc_archive *archive, const char *key, uint64_t *ret_epoch,
		      struct sc_err *err)
{
	struct sc_store_info info = { .size = 0 };
	struct sc_json root;
	struct sc_bytes there = { .max = SC_ARCHIVE_JSON_MAX };
	int rc;

	rc = sc_store_get(archive->store, key, &there, &info, err);
	if (rc == 0 && sc_json_scan(sc_span(there.data, there.len), &root, NULL) == 0 &&
	    sc_meta_is_intact(sc_bytes_span(&there), &root))
		sc_json_get_u64(&root, "epoch", ret_epoch);
	memcpy(archive->list_etag, info.etag, sizeof(info.etag));
	archive->list_hash = XXH3_64bits(there.data, there.len);
	sc_bytes_done(&there);
	if (rc == SC_E_DATA && info.etag[0]) /* it has decayed, and can be replaced */
		return 0;
	return rc == SC_E_NOLOG ? 0 : rc;
}

/* Once: SC_E_BUSY when somebody else replaced it meanwhile. */
static int publish_once(struct sc_archiver *archiver, const struct sc_bytes *text,
			struct sc_err *err)
{
	struct sc_archive *archive = &archiver->archive;
	uint64_t epoch = 0, hash = XXH3_64bits(text->data, text->len);
	bool cached = archive->list_etag[0] != 0;
	struct sc_store_info info;
	const char *key = SC_NAME_KEY(archive, SC_ARCHIVE_LIST);
	int rc;

	rc = cached ? 0 : fetch_list(archive, key, &epoch, err);
	/* the question after the look: who takes over replaces the list, so what was read is then
	 * either his, or the condition fails */
	if (rc == 0)
		rc = sc_archive_fence(archive, err);
	if (rc == 0 && epoch > archive->epoch.epoch)
		rc = SC_E_BUSY;
	if (rc == 0 && hash != archive->list_hash) {
		rc = sc_store_put(sc_archive_writable(archiver), key, text->data, text->len,
				  archive->list_etag[0] ? archive->list_etag : SC_STORE_ABSENT,
				  &info, err);
		if (rc == 0)
			memcpy(archive->list_etag, info.etag, sizeof(info.etag));
		archive->list_hash = hash;
		cached = false;
	}
	if (rc < 0)
		archive->list_etag[0] = 0;
	else if (!cached)
		sc_archive_cache_write(archive, sc_span(text->data, text->len));
	return rc;
}

static int publish_list(struct sc_archiver *archiver, const struct sc_pages *head,
			const struct sc_archive_items *entries, struct sc_err *err)
{
	struct sc_bytes text = { .max = SC_ARCHIVE_JSON_MAX };
	int rc = SC_E_BUSY;

	if (list_text(&archiver->archive, head, entries, &text))
		rc = sc_err_nomem(err, TRIED);
	for (int i = 0; i < 3 && rc == SC_E_BUSY; i++)
		rc = publish_once(archiver, &text, err);
	if (rc == SC_E_BUSY) {
		sc_err_set(err, SC_E_DATA, TRIED, "another writer keeps replacing its list.json");
		sc_err_on(err, "archive", archiver->archive.url);
		sc_err_next(err, "stop that writer");
		rc = SC_E_DATA;
	}
	sc_bytes_done(&text);
	if (rc < 0)
		return rc;
	archiver->archive.listed_anew = false;
	sc_archive_note_written(&archiver->archive, SC_FILE_LIST);
	return 0;
}

int sc_archive_publish(struct sc_archiver *archiver, struct sc_err *err)
{
	struct sc_archive *archive = &archiver->archive;
	struct sc_archive_items entries = { .items = NULL };
	struct sc_pages head = { .items = NULL };
	int rc;

	if (archive->dry || !archive->listed_anew)
		return 0;
	rc = list_entries(archive, &entries, err);
	if (rc == 0 && (archive->epoch.paged || archive->pages.present ||
			entries.count > sc_page_sizes().flat_max))
		rc = sc_pages_write(archiver, &entries, &head, err);
	if (rc == 0)
		rc = publish_list(archiver, &head, &entries, err);
	if (rc == 0 && head.present)
		rc = sc_pages_commit(archiver, &head, err);
	free(entries.items);
	free(head.items);
	return rc;
}
