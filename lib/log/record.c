/* record.c: index.state, the record that each commit overwrites last. */
#include "log/record.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>

#include "base/file.h"

#define TRIES 100

static const char magic[8] = { 'S', 'C', 'S', 'T', 'A', 'T', 'E', 2 };

static uint64_t record_check(const struct sc_record *r)
{
	return XXH3_64bits(r, offsetof(struct sc_record, check));
}

/* A writer may be overwriting it under us: look again, the write takes no time. */
bool sc_record_read(int fd, struct sc_record *ret_record)
{
	for (int i = 0; i < TRIES; i++) {
		struct sc_record r;
		ssize_t n = pread(fd, &r, sizeof(r), 0);

		if (n == (ssize_t)sizeof(r) && !memcmp(r.magic, magic, sizeof(magic)) &&
		    r.check == record_check(&r)) {
			*ret_record = r;
			return true;
		}
		if (n >= 0 && n < (ssize_t)sizeof(r))
			return false;
	}
	return false;
}

int sc_record_write(struct sc_log *log, const struct sc_state *state, struct sc_err *err)
{
	struct sc_record r;
	char path[PATH_MAX];

	SC_EXPECT(sc_log_may_repair(log));
	memset(&r, 0, sizeof(r));
	memcpy(r.magic, magic, sizeof(magic));
	memcpy(r.boot, log->boot, sizeof(log->boot));
	snprintf(r.stream_id, sizeof(r.stream_id), "%s", log->settings.stream_id);
	sc_kv_identity(log->kv, &r.dev, &r.ino);
	r.state = *state;
	r.check = record_check(&r);
	sc_log_file(log, path, SC_STATE_FILE);
	return sc_pwrite_all(log->state_fd, &r, sizeof(r), 0, path, err);
}

static bool names_log(const struct sc_log *log, const struct sc_record *r)
{
	return !strncmp(r->stream_id, log->settings.stream_id, sizeof(r->stream_id));
}

bool sc_record_fetch(const struct sc_log *log, struct sc_record *ret_record, time_t *ret_written)
{
	const bool knows_stream = log->settings.stream_id[0] != 0;
	struct sc_record r;
	char path[PATH_MAX];
	struct stat st;
	bool is_found;
	int fd;

	sc_log_file(log, path, SC_STATE_FILE);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return false;
	sc_file_renew(fd);
	if (ret_written && fstat(fd, &st) == 0)
		*ret_written = st.st_mtime;
	is_found = sc_record_read(fd, &r) && (!knows_stream || names_log(log, &r));
	sc_close(&fd);
	if (is_found)
		*ret_record = r;
	return is_found;
}

static bool stat_index(const struct sc_log *log, struct stat *ret_stat)
{
	char path[PATH_MAX];

	sc_log_file(log, path, SC_INDEX_FILE);
	return stat(path, ret_stat) == 0;
}

static bool names_index(const struct sc_log *log, const struct sc_record *r)
{
	struct stat st;

	return stat_index(log, &st) && (uint64_t)st.st_dev == r->dev &&
	       (uint64_t)st.st_ino == r->ino;
}

bool sc_record_names_open_index(const struct sc_log *log, const struct sc_record *r)
{
	uint64_t dev, ino;

	if (!log->kv)
		return false;
	sc_kv_identity(log->kv, &dev, &ino);
	return r->dev == dev && r->ino == ino;
}

static bool has_our_boot(const struct sc_log *log, const struct sc_record *r)
{
	return !strncmp(r->boot, log->boot, sizeof(r->boot));
}

bool sc_record_is_of_this_mount(const struct sc_log *log, const struct sc_record *r)
{
	return r->check && has_our_boot(log, r) && names_index(log, r);
}

/* The device is not compared, because a disk can get another number when it is mounted again. */
bool sc_record_is_original(const struct sc_log *log, const struct sc_record *r)
{
	struct stat st;

	if (stat_index(log, &st))
		return (uint64_t)st.st_ino == r->ino;
	/* An index that was deleted leaves its lock file, unlike one that was never copied. */
	return faccessat(log->dir_fd, SC_INDEX_FILE "-lock", F_OK, 0) == 0;
}

bool sc_record_ours(const struct sc_log *log, const struct sc_record *r)
{
	return has_our_boot(log, r) && names_log(log, r);
}

bool sc_record_is_current(const struct sc_log *log, const struct sc_record *r)
{
	const bool is_written_since = log->has_looked && r->check != log->distrusted;
	const bool has_gone_back = r->state.next < log->seen_next;

	return is_written_since && !has_gone_back ? names_log(log, r) : sc_record_ours(log, r);
}

int sc_record_open(struct sc_log *log, struct sc_record *ret_record, struct sc_err *err)
{
	char path[PATH_MAX];

	sc_log_file(log, path, SC_STATE_FILE);
	log->state_fd = open(path, O_RDWR | O_CLOEXEC);
	log->state_writable = log->state_fd >= 0;
	if (log->state_fd < 0 && (errno == EACCES || errno == EPERM || errno == EROFS))
		log->state_fd = open(path, O_RDONLY | O_CLOEXEC);
	if (log->state_fd < 0) {
		if (errno == ENOENT)
			return 0;
		return sc_log_sys_err(err, errno == EACCES ? SC_E_NOAUTH : SC_E_IO, "cannot open",
				      "file", path);
	}
	return sc_record_read(log->state_fd, ret_record) && sc_record_is_current(log, ret_record) &&
	       names_index(log, ret_record);
}

void sc_record_remember(struct sc_log *log, const struct sc_state *state)
{
	if (log->mode == SC_LOG_APPEND && state->next >= log->acknowledged.next)
		log->acknowledged = *state;
}

/* A replica needs no such memory: it fetches the rows again from its store. */
bool sc_record_has_gone_back(const struct sc_log *log, const struct sc_state *state)
{
	return state->next < log->acknowledged.next && !sc_log_store(log);
}
