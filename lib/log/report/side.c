/* log/report/side.c: see log/report/side.h. */
#include "log/report/side.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>

#include "base/file.h"
#include "base/owner.h"
#include "base/parse.h"
#include "cli/append.h"
#include "log/meta.h"

/* 1: FD is locked, and is still the file at PATH. */
static int lock_named(int fd, const char *path)
{
	struct stat ours, named;

	if (flock(fd, LOCK_EX) < 0)
		return errno == EINTR ? 0 : -1;
	if (fstat(fd, &ours) < 0)
		return -1;
	return stat(path, &named) == 0 && named.st_ino == ours.st_ino;
}

int sc_side_open(const struct sc_log *log, const char *name, char ret_path[PATH_MAX], int *ret_fd,
		 struct sc_err *err)
{
	char model[PATH_MAX];
	int fd = -1, rc;

	sc_log_file(log, model, SC_LOG_SETTINGS);
	sc_log_file(log, ret_path, name);
	do {
		sc_close(&fd);
		fd = sc_owner_open(ret_path, O_RDWR | O_APPEND, 0666, model);
		rc = fd < 0 ? -1 : lock_named(fd, ret_path);
	} while (rc == 0);
	rc = rc < 0 ? sc_err_sys(err, errno == EACCES ? SC_E_NOAUTH : SC_E_IO, errno, "cannot open")
		    : sc_append_begin(fd, ret_path, err);
	if (rc == 0) {
		*ret_fd = fd;
		return 0;
	}
	sc_close(&fd);
	sc_err_on(err, "file", ret_path);
	return rc;
}

int sc_side_append(const struct sc_log *log, const char *name, struct sc_span lines,
		   uint64_t *ret_bytes, struct sc_err *err)
{
	struct stat before = { .st_size = 0 };
	char path[PATH_MAX];
	int fd = -1, rc = sc_side_open(log, name, path, &fd, err);

	if (rc < 0)
		return rc;
	(void)fstat(fd, &before);
	rc = sc_append_lines(fd, lines, path, err);
	if (rc == 0 && sc_sys_fdatasync(fd) < 0) {
		rc = sc_err_sys(err, SC_E_IO, errno, "cannot sync");
		sc_err_on(err, "file", path);
	}
	sc_close(&fd);
	if (rc == 0 && !before.st_size)
		rc = sc_sync_dir(sc_log_path(log), err);
	if (rc == 0 && ret_bytes)
		*ret_bytes = (uint64_t)before.st_size + lines.len;
	return rc;
}

static bool next_member(struct sc_json_walk *walk, const char *name, struct sc_json *ret_value)
{
	struct sc_span key;

	return sc_json_walk_next(walk, &key, ret_value) && sc_span_is(key, name) &&
	       ret_value->kind == SC_JSON_STRING;
}

bool sc_refused_parse(struct sc_span line, struct sc_refused *ret_record)
{
	struct sc_refused record = { .time_us = 0 };
	struct sc_json root, time, reason, value;
	struct sc_json_walk walk;
	struct sc_span key;

	if (!sc_span_starts(line, SC_SPAN("{\"time\":\"")) || sc_json_scan(line, &root, NULL) < 0)
		return false;
	sc_json_walk_init(&walk, &root);
	if (!next_member(&walk, "time", &time) || !next_member(&walk, "reason", &reason) ||
	    !sc_parse_rfc3339(sc_span(time.text.data + 1, time.text.len - 2), &record.time_us) ||
	    !sc_json_walk_next(&walk, &key, &value))
		return false;
	record.reason = reason.text;
	if (sc_span_is(key, "row"))
		record.row = value.text;
	else if (sc_span_is(key, "message"))
		record.message = value.text;
	record.is_text = sc_json_walk_next(&walk, &key, &value);
	if (!(record.row.len || record.message.len) || (record.is_text && !sc_span_is(key, "text")))
		return false;
	*ret_record = record;
	return true;
}
