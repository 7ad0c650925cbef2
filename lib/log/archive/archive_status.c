/*
 * archive_status.c: how far a log's archive lags, from local files.
 *
 * archive.json records the archived segments. archive.state adds what changes with every shipment.
 * It is only for monitoring, so it is overwritten in place, never synced, and ignored if invalid.
 */
#include <endian.h>
#include <fcntl.h>
#include <unistd.h>

#include "base/file.h"
#include "base/owner.h"
#include "log/archive/archive_internal.h"
#include "log/archive/archive_url.h"
#include "log/log_internal.h"

#define STATE_FILE "archive.state"
#define READ_ATTEMPTS 3 /* a read can overlap a write */

struct saved {
	uint64_t shipped_next, bytes, lost_ranges, checksum; /* little-endian */
};

/* The seed ties the file to one claim of one archive. */
static uint64_t checksum(const struct saved *s, const char *owner)
{
	return htole64(XXH3_64bits_withSeed(s, offsetof(struct saved, checksum),
					    XXH3_64bits(owner, strlen(owner))));
}

static struct saved load(const struct sc_log *log, const char *owner)
{
	char path[PATH_MAX];
	struct saved s = { 0 };
	bool valid = false;
	int fd;

	sc_log_file(log, path, STATE_FILE);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	for (int i = 0; fd >= 0 && i < READ_ATTEMPTS && !valid; i++)
		valid = pread(fd, &s, sizeof(s), 0) == (ssize_t)sizeof(s) &&
			s.checksum == checksum(&s, owner);
	sc_close(&fd);
	return valid ? s : (struct saved){ 0 };
}

void sc_archive_status_save(const struct sc_archive *archive)
{
	const struct sc_archive_items *ships = &archive->ships;
	char path[PATH_MAX], model[PATH_MAX];
	struct sc_archive_state state;
	struct saved s;
	int fd;

	if (archive->dry || archive->lost)
		return;
	sc_archive_state(archive, &state);
	s = (struct saved){
		.shipped_next = htole64(ships->count ? ships->items[ships->count - 1].last + 1 : 0),
		.bytes = htole64(state.file_bytes + state.shipped_bytes),
		.lost_ranges = htole64(archive->unseen.count),
	};
	s.checksum = checksum(&s, archive->record.owner);
	if (s.checksum == load(archive->log, archive->record.owner).checksum)
		return;
	sc_log_file(archive->log, path, STATE_FILE);
	sc_log_model(archive->log, model);
	fd = open(path, O_WRONLY | O_CLOEXEC | O_NOFOLLOW);
	if (fd < 0)
		fd = sc_owner_open(path, O_WRONLY, 0666, model);
	if (fd >= 0)
		(void)!pwrite(fd, &s, sizeof(s), 0);
	sc_close(&fd);
}

static int read_records(struct sc_log *log, struct sc_archive_status *status, struct sc_err *err)
{
	char path[PATH_MAX], id[40], owner[SC_UUID_TEXT] = "";
	struct sc_bytes text;
	struct sc_json root;
	int rc;

	sc_log_file(log, path, "archive.json");
	sc_bytes_init(&text, SC_ARCHIVE_JSON_MAX);
	rc = sc_read_file(path, &text, err);
	if (rc == 0 &&
	    (sc_json_scan(sc_bytes_span(&text), &root, NULL) < 0 || root.kind != SC_JSON_OBJECT ||
	     !sc_meta_text(&root, "stream_id", id, sizeof(id)))) {
		rc = SC_E_DATA;
		sc_err_set(err, rc, "cannot read", "it is not a valid archive record");
		sc_err_on(err, "file", path);
		sc_err_next(err, "replace it with an intact copy");
	} else if (rc == 0 && !strcmp(id, sc_log_stream_id(log))) {
		struct saved s;

		sc_meta_text(&root, "owner", owner, sizeof(owner));
		s = load(log, owner);
		status->has_archive = true;
		status->next = sc_archive_held_next(&root);
		if (le64toh(s.shipped_next) > status->next)
			status->next = le64toh(s.shipped_next);
		status->bytes = le64toh(s.bytes);
		status->lost = s.lost_ranges != 0;
	}
	sc_bytes_done(&text);
	return rc == SC_E_NOLOG ? 0 : rc;
}

int sc_archive_status(struct sc_log *log, struct sc_archive_status *ret_status, struct sc_err *err)
{
	struct sc_archive_status status = { .has_archive = false };
	struct sc_state state;
	struct sc_found found;
	int rc = sc_index_now(log, &state, err);

	if (rc == 0)
		rc = read_records(log, &status, err);
	if (rc < 0)
		return rc;
	if (status.has_archive) {
		rc = sc_find_row(log, &state, status.next > state.floor ? status.next : state.floor,
				 &found, err);
		if (rc < 0)
			return rc;
		if (rc == 1) {
			status.unarchived_rows = state.rows - found.rows;
			status.unarchived_us = found.block.appended_us;
		}
	}
	*ret_status = status;
	return 0;
}
