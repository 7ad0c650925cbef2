/* pipe/cursor.c: the cursor file. */
#include "pipe/cursor.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/owner.h"
#include "text/textfile.h"

#define FILE_MAX 4096
#define ID_MAX SC_CURSOR_ID_MAX
#define PROCESS_SIZE 96
#define COMMAND_WAIT_MS 5000 /* for the command of a consumer that was stopped */
#define LOCK_WAIT_MS 2000    /* a run that was signalled may take that long to end */
#define POLL_MS 10

struct sc_cursor {
	char *path, *lock_path, *id_path;
	int lock_fd;
	bool is_mount_point; /* which a rename cannot replace */
	bool exists, bound, refused, is_prepared;
	struct stat stored;  /* the file as this process last synced it, or zero */
	const char *flaw;    /* why the content cannot be quoted; NULL if it can */
	char id[ID_MAX + 1]; /* empty if unknown */
	bool has_value;
	uint64_t value;            /* in the file */
	char text[SC_CURSOR_TEXT]; /* what the file held, or was moved to, as a text */
};

/* As the original reads it: a sign, leading zeros and single underscores between digits are
 * tolerated. */
static bool parse(const char *text, size_t len, uint64_t *ret_value)
{
	uint64_t value = 0;
	bool digit = false;

	if (len > 0 && text[0] == '+')
		text++, len--;
	for (size_t i = 0; i < len; i++) {
		if (text[i] == '_' && digit && i + 1 < len && text[i + 1] != '_') {
			digit = false;
			continue;
		}
		if (text[i] < '0' || text[i] > '9' || __builtin_mul_overflow(value, 10, &value) ||
		    __builtin_add_overflow(value, (uint64_t)(text[i] - '0'), &value))
			return false;
		digit = true;
	}
	*ret_value = value;
	return digit && value < UINT64_MAX; /* nothing could come after the last one */
}

/* Without the whitespace that an editor adds. */
static struct sc_span trimmed(struct sc_span s)
{
	if (!s.len)
		return SC_SPAN("");
	while (s.len && isspace((unsigned char)s.data[0]))
		s = sc_span(s.data + 1, s.len - 1);
	while (s.len && isspace((unsigned char)s.data[s.len - 1]))
		s.len--;
	return sc_textfile_trim(s);
}

static void take_content(struct sc_cursor *c, struct sc_span s)
{
	c->has_value = parse(s.data, s.len, &c->value);
	if (!s.len)
		c->flaw = "it is empty";
	else if (memchr(s.data, 0, s.len))
		c->flaw = "it contains NUL bytes (a corrupt file)";
	else if (s.len >= sizeof(c->text))
		c->flaw = "it is too long for an offset";
	else
		memcpy(c->text, s.data, s.len);
}

/* A file that is there and cannot be read says nothing of where to begin: not the same as none. */
static int read_value(struct sc_cursor *c, struct sc_err *err)
{
	struct sc_textfile file = { 0 };
	struct sc_err why;
	struct stat st;
	int rc;

	rc = sc_textfile_read(&file, c->path, "cursor file", FILE_MAX, &why);
	c->exists = rc != SC_E_NOLOG || lstat(c->path, &st) == 0;
	if (rc == 0)
		take_content(c, trimmed(sc_bytes_span(&file.text)));
	else if (rc == SC_E_DATA)
		c->flaw = "it is too long for an offset";
	else if (rc == SC_E_CONFIG)
		c->flaw = "it is not a short text file";
	else if (rc == SC_E_NOLOG && c->exists)
		c->flaw = "it is a symbolic link to a missing file";
	sc_textfile_done(&file);
	if (rc == 0 || rc == SC_E_NOLOG || c->flaw)
		return 0;
	if (err)
		*err = why;
	sc_err_on(err, "cursor file", c->path);
	return sc_err_next(err, "check its permissions, or specify another file");
}

static int named(struct sc_err *err, int code, int errnum, const char *tried, const char *path)
{
	sc_err_sys(err, code, errnum, tried);
	return sc_err_on(err, "cursor file", path);
}

/* A line that no other process ever has: the id, the start time and the boot. False if PID has ended. */
static bool identify(pid_t pid, char text[PROCESS_SIZE])
{
	char path[40], stat[1024], boot[SC_UUID_TEXT], state = 'Z';
	unsigned long long start = 0;
	struct sc_span fields;
	ssize_t len;
	int fd;

	snprintf(path, sizeof(path), "/proc/%d/stat", (int)pid);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	len = fd < 0 ? 0 : read(fd, stat, sizeof(stat));
	sc_close(&fd);
	fields.data = len > 0 ? memrchr(stat, ')', (size_t)len) : NULL;
	fields.len = fields.data ? (size_t)(stat + len - fields.data) : 0;
	for (int field = 2; fields.len && field <= 22; field++) { /* see proc(5) */
		struct sc_span value = sc_span_split(&fields, ' ');
		uint64_t number;

		if (field == 3 && value.len)
			state = value.data[0];
		if (field == 22 && sc_u64_parse(value, &number))
			start = number;
	}
	sc_boot_id(boot);
	snprintf(text, PROCESS_SIZE, "%-10d %20llu %s\n", (int)pid, start, boot);
	return state != 'Z';
}

/* An inherited lock would also be held by every daemon that the command starts. */
void sc_cursor_lend(struct sc_cursor *c, pid_t command)
{
	char text[PROCESS_SIZE];

	if (identify(command, text))
		(void)!pwrite(c->lock_fd, text, strlen(text), 0);
}

static int await_command(const struct sc_cursor *c, struct sc_err *err)
{
	char lent[PROCESS_SIZE] = "", now[PROCESS_SIZE];
	pid_t pid = pread(c->lock_fd, lent, sizeof(lent) - 1, 0) > 0 ? (pid_t)strtol(lent, NULL, 10)
								     : 0;

	for (int ms = 0; pid > 0 && identify(pid, now) && !strcmp(now, lent); ms += POLL_MS) {
		if (ms >= COMMAND_WAIT_MS) {
			sc_err_set(err, SC_E_BUSY, "cannot use",
				   "the command of an earlier run is still running, as process %d",
				   (int)pid);
			sc_err_on(err, "cursor file", c->path);
			sc_err_next(err, "try again when it has ended, or stop it");
			return SC_E_BUSY;
		}
		poll(NULL, 0, POLL_MS);
	}
	return 0;
}

/* The lock is a file of its own: the cursor file itself is replaced at each save. */
static int lock(struct sc_cursor *c, struct sc_err *err)
{
	/* folders on the way are made, as the original does */
	int rc = sc_make_parents(c->path, true, err);

	if (rc < 0)
		return err ? sc_err_on(err, "cursor file", c->path) : rc;
	c->lock_fd = sc_owner_open(c->lock_path, O_RDWR, 0666, NULL);
	if (c->lock_fd < 0)
		return named(err, errno == EACCES ? SC_E_NOAUTH : SC_E_CANTCREAT, errno,
			     "cannot open", c->lock_path);
	for (int ms = 0; ms < LOCK_WAIT_MS; ms += POLL_MS) {
		if (flock(c->lock_fd, LOCK_EX | LOCK_NB) == 0)
			return await_command(c, err);
		if (errno != EWOULDBLOCK)
			return named(err, SC_E_IO, errno, "cannot lock", c->lock_path);
		poll(NULL, 0, POLL_MS);
	}
	sc_err_set(err, SC_E_BUSY, "cannot use", "another process is using it");
	sc_err_on(err, "cursor file", c->path);
	return sc_err_next(err,
			   "if that is an earlier run of this job, try again when it has ended; "
			   "another job needs a separate cursor file");
}

/* It will be replaced by a rename: what is there must be a file, or nothing. */
static int check_path(const char *path, struct sc_err *err)
{
	const char *reason = NULL;
	struct stat st;

	if (!path[0] || path[strlen(path) - 1] == '/')
		reason = "it is not a file name";
	else if (stat(path, &st) == 0 && !S_ISREG(st.st_mode))
		reason = S_ISDIR(st.st_mode) ? "it is a directory" : "it is not a regular file";
	if (!reason)
		return 0;
	sc_err_set(err, SC_E_CANTCREAT, "cannot use", "%s", reason);
	sc_err_on(err, "cursor file", path);
	return sc_err_next(err, "specify a file to store the offset in");
}

static bool is_mount_point(const char *path)
{
	struct statx st;

	return statx(AT_FDCWD, path, 0, 0, &st) == 0 && (st.stx_attributes & STATX_ATTR_MOUNT_ROOT);
}

int sc_cursor_check_movable(const struct sc_cursor *c, struct sc_err *err)
{
	if (!c->is_mount_point)
		return 0;
	sc_err_set(err, SC_E_IO, "cannot use",
		   "it is mounted as a single file, so it cannot be replaced");
	sc_err_on(err, "cursor file", c->path);
	return sc_err_next(err, "mount its directory instead");
}

static int name_write_error(const struct sc_cursor *c, int rc, struct sc_err *err)
{
	sc_err_on(err, "cursor file", c->path);
	if (err && (err->errnum == ENOSPC || err->errnum == EDQUOT))
		sc_err_next(err, "free disk space, then run again");
	return rc;
}

int sc_cursor_prepare(struct sc_cursor *c, struct sc_err *err)
{
	int rc;

	if (!c || c->is_prepared)
		return 0;
	rc = sc_cursor_check_movable(c, err);
	if (rc == 0)
		rc = sc_replace_probe(c->path, err);
	c->is_prepared = rc == 0;
	return rc < 0 ? name_write_error(c, rc, err) : 0;
}

static char *with_suffix(const char *path, const char *suffix)
{
	size_t size = strlen(path) + strlen(suffix) + 1;
	char *joined = sc_malloc(size);

	if (joined)
		snprintf(joined, size, "%s%s", path, suffix);
	return joined;
}

int sc_cursor_open(const char *path, struct sc_cursor **ret_cursor, struct sc_err *err)
{
	struct sc_cursor *c = sc_calloc(1, sizeof(*c));
	char target[PATH_MAX];
	int rc;

	if (!c)
		return sc_err_nomem(err, "cannot open cursor file");
	c->lock_fd = -1;
	rc = check_path(path, err);
	if (rc < 0) {
		sc_cursor_close(c);
		return rc;
	}
	c->is_mount_point = is_mount_point(path);
	path = sc_path_follow(path, target);
	c->path = with_suffix(path, "");
	c->lock_path = with_suffix(path, ".lock");
	c->id_path = with_suffix(path, ".stream-id");
	if (!c->path || !c->lock_path || !c->id_path) {
		sc_cursor_close(c);
		return sc_err_nomem(err, "cannot open cursor file");
	}
	rc = lock(c, err);
	if (rc == 0) {
		sc_replace_sweep(c->path);
		rc = read_value(c, err);
	}
	if (rc < 0) {
		sc_cursor_close(c);
		return rc;
	}
	*ret_cursor = c;
	return 0;
}

void sc_cursor_close(struct sc_cursor *c)
{
	if (!c)
		return;
	sc_close(&c->lock_fd);
	free(c->path);
	free(c->lock_path);
	free(c->id_path);
	free(c);
}

bool sc_cursor_value(const struct sc_cursor *c, uint64_t *ret_offset)
{
	if (c->has_value)
		*ret_offset = c->value;
	return c->has_value;
}

const char *sc_cursor_path(const struct sc_cursor *c)
{
	return c->path;
}

bool sc_cursor_exists(const struct sc_cursor *c)
{
	return c->exists;
}

int sc_cursor_reject(const struct sc_cursor *c, struct sc_err *err)
{
	if (c->flaw)
		sc_err_set(err, SC_E_DATA, "cannot use", "%s", c->flaw);
	else
		sc_err_set(err, SC_E_DATA, "cannot use", "'%.60s' is not an offset", c->text);
	sc_err_on(err, "cursor file", c->path);
	sc_err_next(err, "write the offset of the last finished row to it, or remove it and choose "
			 "a position with --start");
	return SC_E_DATA;
}

static bool is_id(struct sc_span text)
{
	for (size_t i = 0; i < text.len; i++)
		if (text.data[i] <= ' ' || text.data[i] > '~')
			return false;
	return text.len > 0 && text.len <= ID_MAX;
}

static int read_id(struct sc_cursor *c, struct sc_err *err)
{
	struct sc_textfile file = { 0 };
	struct sc_span id;
	int rc;

	rc = sc_textfile_read(&file, c->id_path, "file", FILE_MAX, err);
	id = trimmed(sc_bytes_span(&file.text));
	if (rc == 0 && is_id(id))
		memcpy(c->id, id.data, id.len);
	else if (rc == 0 || rc == SC_E_CONFIG)
		rc = sc_err_set(err, SC_E_DATA, "cannot use", "it does not hold a stream id");
	sc_textfile_done(&file);
	if (rc == 0 || rc == SC_E_NOLOG)
		return 0;
	sc_err_on(err, "file", c->id_path);
	sc_err_next(err, "remove it if the cursor belongs to this stream");
	return rc;
}

static int write_id(const struct sc_cursor *c, struct sc_err *err)
{
	char line[ID_MAX + 2];
	int len = snprintf(line, sizeof(line), "%s\n", c->id);

	sc_replace_sweep(c->id_path);
	return sc_replace_file_like(c->id_path, sc_span(line, (size_t)len), c->path, err);
}

/* The id of a deleted cursor must be gone for good before a new cursor appears. */
static int remove_id(const struct sc_cursor *c, struct sc_err *err)
{
	char path[PATH_MAX];

	if (sc_sys_unlink(c->id_path) < 0)
		return errno == ENOENT ? 0
				       : named(err, SC_E_IO, errno, "cannot remove", c->id_path);
	snprintf(path, sizeof(path), "%s", c->id_path);
	return sc_sync_dir(dirname(path), err);
}

static int other_stream(const struct sc_cursor *c, struct sc_span id, struct sc_err *err)
{
	sc_err_set(err, SC_E_REFUSED, "cannot resume from",
		   "it belongs to another stream (its stream id is %s, this one's is %.*s)", c->id,
		   (int)id.len, id.data);
	sc_err_on(err, "cursor file", c->path);
	sc_err_field_str(err, "why", "other_log");
	sc_err_cause(err, SC_CAUSE_STALE_CURSOR);
	sc_err_next(err,
		    "check the URL or path; if the stream was recreated, remove the cursor and use "
		    "--start earliest; to keep the offset, remove only '%s'",
		    c->id_path);
	return SC_E_REFUSED;
}

int sc_cursor_check_end(const struct sc_cursor *c, uint64_t end, struct sc_err *err)
{
	if (!c->has_value || c->value < end)
		return 0;
	sc_err_set(err, SC_E_REFUSED, "cannot resume",
		   "the cursor holds offset %llu, which the log has not reached (ahead)",
		   (unsigned long long)c->value);
	sc_err_field_str(err, "why", "ahead");
	sc_err_field_u64(err, "end_offset", end);
	sc_err_cause(err, SC_CAUSE_STALE_CURSOR);
	return sc_err_next(
		err, "if the log was recreated, remove cursor file '%s' and use --start earliest",
		c->path);
}

int sc_cursor_bind(struct sc_cursor *c, struct sc_span stream_id, struct sc_err *err)
{
	int rc = 0;

	if (!c->bound)
		rc = c->exists ? read_id(c, err) : remove_id(c, err);
	if (rc < 0)
		return rc;
	c->bound = true;
	c->refused = false; /* by another server of the list */
	if (!is_id(stream_id) || sc_span_is(stream_id, c->id))
		return 0;
	c->refused = c->id[0] != 0;
	if (c->refused)
		return other_stream(c, stream_id, err);
	memcpy(c->id, stream_id.data, stream_id.len);
	return write_id(c, err);
}

/*
 * Opens the file if overwriting its last byte gives TEXT, or returns -1. That takes one sync instead
 * of two, and neither a reader nor a power cut can see half a byte. Another link may be a backup,
 * which must keep its value.
 */
static int open_in_place(const struct sc_cursor *c, struct sc_span text)
{
	char present[SC_CURSOR_TEXT];
	struct stat st;
	int fd = c->stored.st_size ? open(c->path, O_RDWR | O_NOFOLLOW | O_CLOEXEC) : -1;
	const bool is_own = fd >= 0 && fstat(fd, &st) == 0 && st.st_nlink == 1 &&
			    sc_stat_same(&st, &c->stored);

	if (!is_own || read(fd, present, sizeof(present)) != (ssize_t)text.len ||
	    memcmp(present, text.data, text.len - 1) != 0)
		sc_close(&fd);
	return fd;
}

static int write_text(const struct sc_cursor *c, struct sc_span text, struct sc_err *err)
{
	const size_t last = text.len - 1;
	int fd = open_in_place(c, text), rc;

	if (fd < 0)
		return sc_replace_file(c->path, text.data, text.len, 0666, true, err);
	rc = sc_pwrite_all(fd, text.data + last, 1, (off_t)last, c->path, err);
	if (rc == 0 && sc_sys_fdatasync(fd) < 0)
		rc = sc_err_sys(err, SC_E_IO, errno, "cannot sync");
	sc_close(&fd);
	return rc;
}

/* Synced: a cursor that a power cut emptied would stop the consumer. An id file that was deleted
 * while we run comes back with the cursor. */
static int store(struct sc_cursor *c, const char *text, size_t len, struct sc_err *err)
{
	int rc = c->id[0] && access(c->id_path, F_OK) < 0 ? write_id(c, err) : 0;

	if (rc == 0)
		rc = sc_cursor_check_movable(c, err);
	if (rc == 0)
		rc = write_text(c, sc_span(text, len), err);
	if (rc < 0 || stat(c->path, &c->stored) < 0)
		c->stored = (struct stat){ 0 };
	if (rc < 0)
		return name_write_error(c, rc, err);
	c->exists = c->is_prepared = true;
	return 0;
}

int sc_cursor_create(struct sc_cursor *c, uint64_t offset, struct sc_err *err)
{
	return c->exists ? 0 : sc_cursor_move(c, offset, err);
}

const char *sc_cursor_text(const struct sc_cursor *c)
{
	return c->text;
}

int sc_cursor_move_text(struct sc_cursor *c, const char *text, struct sc_err *err)
{
	size_t len = strlen(text);
	int rc;

	if (len >= sizeof(c->text) || !strcmp(c->text, text))
		return 0;
	rc = store(c, text, len, err);
	if (rc == 0)
		memcpy(c->text, text, len + 1);
	return rc;
}

int sc_cursor_move(struct sc_cursor *c, uint64_t offset, struct sc_err *err)
{
	char digits[21] = "";
	int rc;

	if (c->has_value && offset <= c->value)
		return 0;
	rc = store(c, digits, sc_u64_digits(digits, offset), err);
	if (rc < 0)
		return rc;
	c->has_value = true;
	c->value = offset;
	memcpy(c->text, digits, sizeof(digits));
	return 0;
}

bool sc_cursor_export(const struct sc_cursor *c, struct sc_cursor_state *ret_state)
{
	if (!c->exists || !c->bound || c->refused || !c->text[0])
		return false;
	memcpy(ret_state->offset, c->text, sizeof(c->text));
	memcpy(ret_state->id, c->id, sizeof(c->id));
	return true;
}

int sc_cursor_import(struct sc_cursor *c, struct sc_span offset, struct sc_span id, bool numeric,
		     struct sc_err *err)
{
	int rc;

	offset = trimmed(offset);
	id = trimmed(id);
	take_content(c, offset);
	if (c->flaw || !is_id(offset) || (numeric && !c->has_value))
		return sc_cursor_reject(c, err);
	if (id.len && !is_id(id)) {
		sc_err_set(err, SC_E_DATA, "cannot use",
			   "its .stream-id does not hold a stream id");
		sc_err_next(err, "remove that if the cursor belongs to this stream");
		return SC_E_DATA;
	}
	memcpy(c->id, id.data, id.len);
	rc = remove_id(c, err);
	return rc < 0 ? rc : store(c, offset.data, offset.len, err);
}
