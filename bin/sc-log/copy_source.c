/* copy_source.c: the label under which TO keeps its position in FROM, and who may read FROM; see copy.h. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sys/param.h>
#include <unistd.h>

#include "archive/record.h"
#include "base/file.h"
#include "base/owner.h"
#include "copy.h"
#include "store/place.h"

/* The label of a server without stream ids, and of any server in a copy that release 12c91de8 began. */
#define SERVER_LABEL "server"

static bool is_same_directory(const char *a, const char *b)
{
	struct stat first, second;

	return stat(a, &first) == 0 && stat(b, &second) == 0 && first.st_dev == second.st_dev &&
	       first.st_ino == second.st_ino;
}

/* An earlier copy from a backup began with a row of TIME_US. If FROM has that row, this one continues it. */
static int continue_backup(struct copy *c, int64_t time_us, struct sc_err *err)
{
	const struct sc_range range = { .from_given = true,
					.since_given = true,
					.since_us = time_us };
	char label[sizeof(c->label)];
	struct sc_log_point first;
	uint64_t stored = 0;
	int rc;

	snprintf(label, sizeof(label), "%s-%" PRId64, c->id, time_us);
	rc = strcmp(label, c->label) ? sc_log_source(c->log, sc_span_str(label), &stored, err) : 0;
	if (rc < 0 || !stored)
		return MIN(rc, 0);
	rc = copy_locate(c, (struct sc_selection){ .range = range, .times = true }, &first, err);
	if (rc != 0 || first.time_us != time_us)
		return rc;
	memcpy(c->label, label, sizeof(label));
	if (c->o->rows.range.from > stored)
		return 0;
	/* FROM may also be a second backup, which has diverged from the first at this run's start. */
	sc_err_set(err, SC_E_REFUSED, "cannot copy to",
		   "it has offsets %" PRIu64 " to %" PRIu64 " of such a backup already",
		   first.offset, stored);
	sc_err_on(err, "log", c->to);
	return sc_err_next(err,
			   "if FROM is that backup, use --from %" PRIu64
			   "; otherwise copy it to a new log, and that to TO",
			   stored + 1);
}

/* Backups that have diverged share their log's id and offsets, but not the time of their first own row. */
static int label_backup(struct copy *c, struct sc_err *err)
{
	const struct sc_range range = { .from_given = true, .from = c->o->rows.range.from };
	char prefix[sizeof(c->id) + 16];
	struct sc_log_point first;
	DIR *directory;
	int rc;

	if (is_same_directory(c->from, c->to))
		return sc_opt_clash(err, COPY_TRIED, "FROM and TO are the same log",
				    "specify a new TO");
	if (!range.from || c->is_server)
		return sc_opt_clash(err, COPY_TRIED,
				    "FROM and TO are a log and its backup, or one log",
				    "specify a new TO; for the rows that only a backup has, give "
				    "its path and --from N");
	rc = copy_locate(c, (struct sc_selection){ .range = range, .times = true }, &first, err);
	if (rc != 0)
		return rc;
	snprintf(c->label, sizeof(c->label), "%s-%" PRId64, c->id, first.time_us);
	snprintf(prefix, sizeof(prefix), "derive-%s-", c->id);
	directory = opendir(c->to);
	if (!directory)
		return sc_err_sys(err, SC_E_IO, errno, COPY_TRIED);
	for (const struct dirent *entry; rc == 0 && (entry = readdir(directory));) {
		struct sc_span name = sc_span_str(entry->d_name);
		int64_t time_us;

		if (!sc_span_starts(name, sc_span_str(prefix)))
			continue;
		name = sc_span_skip(name, strlen(prefix));
		if (sc_i64_parse(sc_span_split(&name, '.'), &time_us) && sc_span_is(name, "cursor"))
			rc = continue_backup(c, time_us, err);
	}
	closedir(directory);
	return rc;
}

/* Whether the position under SERVER_LABEL is one in this stream. Without a recorded id, only a server's can be. */
static bool was_copied_as_server(const struct copy *c)
{
	struct sc_bytes id = { .max = SC_CURSOR_ID_MAX + 2 };
	char path[PATH_MAX];
	bool is_same = c->is_server;

	sc_log_file(c->log, path, "derive-" SERVER_LABEL ".cursor.stream-id");
	if (sc_read_file(path, &id, nullptr) == 0) {
		struct sc_span text = sc_bytes_span(&id);

		is_same = sc_span_is(sc_span_split(&text, '\n'), c->id);
	}
	sc_bytes_done(&id);
	return is_same;
}

/* 1 if the copy has begun under SERVER_LABEL, and has come further there than under its stream's id; 0. */
static int continues_as_server(const struct copy *c, struct sc_err *err)
{
	uint64_t by_id = 0, as_server = 0;
	char cursor[PATH_MAX];
	int rc = sc_log_source(c->log, sc_span_str(c->id), &by_id, err);

	if (rc >= 0)
		rc = sc_log_source(c->log, SC_SPAN(SERVER_LABEL), &as_server, err);
	if (rc < 0)
		return rc;
	sc_log_file(c->log, cursor, "derive-" SERVER_LABEL ".cursor");
	return as_server >= by_id && (as_server || access(cursor, F_OK) == 0) &&
	       was_copied_as_server(c);
}

/* An id comes from the network, and becomes a part of file names. */
static bool is_usable_id(const char *id)
{
	return id[0] && strlen(id) <= 64 && !strchr(id, '/');
}

int copy_choose_label(struct copy *c, struct sc_err *err)
{
	char name[sizeof(c->label) + 32];
	int rc;

	if (!strcmp(c->id, sc_log_stream_id(c->log))) {
		rc = label_backup(c, err);
	} else {
		const int is_server = is_usable_id(c->id) ? continues_as_server(c, err) : 1;

		snprintf(c->label, sizeof(c->label), "%s", is_server ? SERVER_LABEL : c->id);
		rc = is_server < 0 ? is_server : 0;
	}
	snprintf(name, sizeof(name), "derive-%s.cursor", c->label);
	sc_log_file(c->log, c->cursor, name);
	snprintf(name, sizeof(name), "derive-%s.selection", c->label);
	sc_log_file(c->log, c->selection, name);
	return rc;
}

/* A log's files have the permissions of its log.json, which can be narrower than its directory's. */
static bool restrict_to_directory(const struct copy *c, int to_fd, const char *directory)
{
	char settings[PATH_MAX + sizeof(SC_LOG_SETTINGS)];
	struct stat st;
	bool done = sc_owner_stat_directory(directory, c->to, &st) < 0 ||
		    sc_owner_restrict(to_fd, &st);
	int fd;

	snprintf(settings, sizeof(settings), "%s/" SC_LOG_SETTINGS, directory);
	fd = open(settings, O_RDONLY | O_CLOEXEC);
	if (fd >= 0 && sc_owner_stat_file(fd, &st) == 0) {
		st.st_mode = (st.st_mode & S_IRGRP ? S_IRWXG : 0) |
			     (st.st_mode & S_IROTH ? S_IRWXO : 0);
		done &= sc_owner_restrict(to_fd, &st);
	}
	sc_close(&fd);
	return done;
}

/* PLACE is a path or a URL. With NAME, it is a location of archives. A bucket has no mode. */
static bool restrict_to(const struct copy *c, int to_fd, const char *place, const char *name)
{
	struct sc_place parsed = {};
	char path[PATH_MAX];
	bool done = true;

	if (sc_store_is_url(place))
		place = sc_place_parse(place, &parsed, nullptr) == 0 ? parsed.path : nullptr;
	if (place) {
		snprintf(path, sizeof(path), "%s/%s", place, name);
		done = restrict_to_directory(c, to_fd, path);
	}
	sc_place_done(&parsed);
	return done;
}

/* A log's oldest rows can come from an archive that is more private than the log. */
static bool restrict_to_archive(const struct copy *c, int to_fd)
{
	const char *named = c->o->archive;
	struct sc_archive_record record = {};
	struct sc_log_state state;
	struct sc_log *log = nullptr;
	bool done = true;

	if (!sc_log_is_archive(c->from) && sc_log_open(c->from, SC_LOG_READ, &log, nullptr) == 0 &&
	    sc_log_state(log, &state, nullptr) == 0 && state.rows_before) {
		if (named && strcmp(named, "none") != 0)
			done = restrict_to(c, to_fd, named, "") &&
			       restrict_to(c, to_fd, named, sc_log_name(log));
		else if (!named && sc_archive_record_read(log, &record, nullptr) == 0 &&
			 record.url[0])
			done = restrict_to(c, to_fd, record.url, "");
	}
	sc_archive_record_done(&record);
	sc_log_close(log);
	return done;
}

int copy_restrict(const struct copy *c, struct sc_err *err)
{
	int fd = c->is_server ? -1 : open(c->to, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	const bool done = fd < 0 || (restrict_to(c, fd, c->from, "") && restrict_to_archive(c, fd));

	sc_close(&fd);
	if (done)
		return 0;
	sc_err_set(err, SC_E_NOAUTH, "cannot copy to",
		   "it is open to users who cannot read FROM, and you cannot close it");
	sc_err_on(err, "log", c->to);
	return sc_err_next(err,
			   "copy to a log of your own, or run the first copy as the owner of TO");
}
