/* archive_writer.c: the archive's log.json, leftovers, and comparing an object with a file. */
#include <stdio.h>
#include <string.h>

#include "base/file.h"
#include "crypto/digest.h"
#include "archive/archive_internal.h"
#include "archive/archive_url.h"

#define TRIED "cannot archive"

/* The archive's log.json is of this stream, or there is none yet. *RET_SAME: it is ours, byte for
 * byte. */
static int check_log(struct sc_archive *archive, const struct sc_bytes *ours, bool *ret_same,
		     char ret_etag[SC_STORE_ETAG_SIZE], struct sc_err *err)
{
	struct sc_store_info info;
	struct sc_json root;
	char id[40], key[SC_ARCHIVE_KEY];
	struct sc_bytes text;
	int rc;

	sc_archive_name(archive, SC_ARCHIVE_LOG, key);
	*ret_same = false;
	ret_etag[0] = 0;
	sc_bytes_init(&text, SC_ARCHIVE_JSON_MAX);
	rc = sc_store_get(archive->store, key, &text, &info, err);
	if (rc == SC_E_NOLOG) {
		sc_bytes_done(&text);
		return 0;
	}
	if (rc == 0 && (sc_json_scan(sc_span(text.data, text.len), &root, NULL) < 0 ||
			!sc_meta_text(&root, "stream_id", id, sizeof(id)) ||
			strcmp(id, archive->stream_id) != 0)) {
		rc = sc_err_set(err, SC_E_CONFIG, TRIED,
				"'%s' has another stream's log.json, or an invalid one",
				archive->url);
		sc_holdings_refuse_stream(archive, err);
	}
	if (rc == 0) {
		*ret_same = text.len == ours->len && !memcmp(text.data, ours->data, text.len);
		memcpy(ret_etag, info.etag, SC_STORE_ETAG_SIZE);
	}
	sc_bytes_done(&text);
	return rc;
}

/* Who took the archive over writes another log.json than the one before, also where the log says
 * the same: what that one still has on its way is then refused. */
static int add_epoch(const struct sc_archive *archive, struct sc_bytes *text)
{
	size_t end = text->len;

	if (archive->record.epoch <= 1)
		return 0;
	while (end && text->data[end - 1] != '}')
		end--;
	if (!end)
		return 0; /* no log.json of ours */
	text->len = end - 1;
	return sc_bytes_putf(text, ",\n\"epoch\":%llu}\n",
			     (unsigned long long)archive->record.epoch);
}

/* Once: SC_E_BUSY when somebody replaced it between our look and our write. */
static int put_log_once(struct sc_archive *archive, const struct sc_bytes *ours, bool write,
			struct sc_err *err)
{
	char etag[SC_STORE_ETAG_SIZE], key[SC_ARCHIVE_KEY];
	bool same = false;
	int rc = check_log(archive, ours, &same, etag, err);

	if (rc < 0 || !write || same)
		return rc;
	sc_archive_name(archive, SC_ARCHIVE_LOG, key);
	rc = sc_archive_fence(archive, err);
	return rc < 0 ? rc
		      : sc_store_put(sc_archive_writable(archive), key, ours->data, ours->len,
				     etag[0] ? etag : SC_STORE_ABSENT, NULL, err);
}

/* Readers of an archive need not know about replicas. */
static int make_portable(const char *path, struct sc_bytes *text, struct sc_err *err)
{
	struct sc_settings settings;
	int rc;

	sc_settings_init(&settings);
	rc = sc_settings_parse(sc_bytes_span(text), path, &settings, err);
	sc_bytes_clear(text);
	if (rc == 0)
		rc = sc_settings_text(&settings, true, text, err);
	sc_settings_done(&settings);
	return rc;
}

int sc_archive_put_log(struct sc_archive *archive, bool write, struct sc_err *err)
{
	char path[PATH_MAX];
	struct sc_bytes ours;
	int rc;

	sc_log_file(archive->log, path, SC_ARCHIVE_LOG);
	sc_bytes_init(&ours, SC_ARCHIVE_JSON_MAX);
	rc = sc_read_file(path, &ours, err);
	if (rc == 0 && sc_log_store(archive->log))
		rc = make_portable(path, &ours, err);
	if (rc == 0 && add_epoch(archive, &ours) < 0)
		rc = sc_err_nomem(err, TRIED);
	if (rc == 0)
		rc = put_log_once(archive, &ours, write, err);
	/* who replaced it took the archive over, as a rule: then the question before the next try
	 * says so */
	for (int i = 0; i < 2 && rc == SC_E_BUSY; i++)
		rc = put_log_once(archive, &ours, write, err);
	sc_bytes_done(&ours);
	if (rc == 0 && write)
		archive->log_version = sc_archive_log_version(archive->log);
	return rc;
}

void sc_archive_sweep_store(struct sc_archive *archive)
{
	char prefix[SC_ARCHIVE_KEY];
	uint64_t removed;

	sc_archive_name(archive, "", prefix);
	sc_store_sweep(sc_archive_writable(archive), prefix, sc_wall_us(), &removed, NULL);
	archive->unswept = false;
}

void sc_archive_sweep(struct sc_archive *archive)
{
	char path[PATH_MAX];

	sc_log_file(archive->log, path, SC_ARCHIVE_RECORD);
	sc_replace_sweep(path);
	sc_log_file(archive->log, path, SC_ARCHIVE_CACHE);
	sc_replace_sweep(path);
	/* A sweep reads every name in a directory, which a run that uses the cache avoids. */
	if (archive->list_etag[0])
		archive->unswept = true;
	else
		sc_archive_sweep_store(archive);
}

const struct sc_archive_item *sc_archive_listed(const struct sc_archive *archive,
						const struct sc_sealed *segment)
{
	size_t i = sc_archive_item_of(archive, segment->last);

	return i < archive->count && archive->items[i].first == segment->first &&
			       archive->items[i].last == segment->last
		       ? &archive->items[i]
		       : NULL;
}

static int differs(const struct sc_archive *archive, const char *path, const char *key,
		   struct sc_err *err)
{
	sc_err_set(err, SC_E_DATA, TRIED, "'%s/%s' has the name of '%s' but different contents",
		   sc_store_url(archive->store), key, path);
	sc_log_err(archive->log, err);
	sc_err_next(err, "determine which is correct, and remove the other");
	sc_err_field_str(err, "file", path);
	return SC_E_DATA;
}

int sc_archive_compare(struct sc_archive *archive, int fd, uint64_t at, uint64_t len,
		       const char *path, const char *key, struct sc_err *err)
{
	struct sc_sums sums;
	int rc = sc_digest_fd(fd, at, len, &sums, err);

	if (rc == 0)
		rc = sc_store_verify(archive->store, key, len, sums.sha256, err);
	return rc == SC_E_DATA ? differs(archive, path, key, err) : rc;
}
