/*
 * cache.c: downloaded files.
 *
 * A file in use has a shared flock. A download reserves its whole size as NAME.part.sc-cache while
 * it holds the directory's lock, and is renamed when it is complete and synced.
 *
 * Verified files are remembered in a hash table of fixed size. It needs no lock: a lost or torn entry
 * only causes another verification.
 */
#include "sql/cache.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>

#include "base/file.h"
#include "crypto/digest.h"

#define TRIED "cannot use"
#define SUFFIX ".sc-cache"
#define PARTIAL_SUFFIX ".part" SUFFIX
#define SPARSE_SUFFIX ".fields" SUFFIX
#define REQUEST_BYTES (8U << 20)
#define READ_BYTES (256U << 10)
#define VERIFIED "sc-verified"
#define VERIFIED_BUCKETS 16384
#define VERIFIED_WAYS 8
#define REMEMBER_BYTES (32U << 10) /* a smaller file is cheaper to read */

struct entry {
	char name[NAME_MAX + 1];
	uint64_t size;
	int64_t used_us;
};

static int fail(const char *path, struct sc_err *err)
{
	sc_err_sys(err, SC_E_IO, errno, TRIED);
	sc_err_on(err, "cache", path);
	return SC_E_IO;
}

static bool locate(const struct sc_sql_cache *cache, const char *key, const char *suffix,
		   char ret_path[PATH_MAX])
{
	const char *base = cache->dir, *below = "", *slash = strrchr(key, '/');

	if (!base) {
		base = getenv("XDG_CACHE_HOME");
		below = "/sc/sql";
		if (!base || *base != '/') {
			base = getenv("HOME");
			below = "/.cache/sc/sql";
		}
	}
	return base && *base &&
	       snprintf(ret_path, PATH_MAX, "%s%s/%s%s", base, below, slash ? slash + 1 : key,
			suffix) < PATH_MAX;
}

bool sc_sql_cache_path(const struct sc_sql_cache *cache, const struct sc_sql_cache_object *object,
		       char ret_path[PATH_MAX])
{
	return locate(cache, object->key, SUFFIX, ret_path);
}

bool sc_sql_cache_sparse_path(const struct sc_sql_cache *cache,
			      const struct sc_sql_cache_object *object, char ret_path[PATH_MAX])
{
	return locate(cache, object->key, SPARSE_SUFFIX, ret_path);
}

static int open_entry(const char *path, int mode, uint64_t size)
{
	int fd = open(path, mode | O_CLOEXEC);
	struct stat st;

	if (fd < 0)
		return -1;
	if (flock(fd, LOCK_SH) < 0 || fstat(fd, &st) < 0 || (uint64_t)st.st_size != size)
		sc_close(&fd);
	else
		futimens(fd, (struct timespec[]){ { .tv_nsec = UTIME_NOW },
						  { .tv_nsec = UTIME_OMIT } });
	return fd;
}

int sc_sql_cache_find(const struct sc_sql_cache *cache, const struct sc_sql_cache_object *object)
{
	char path[PATH_MAX];

	if (!cache->max_bytes || !locate(cache, object->key, SUFFIX, path))
		return -1;
	return open_entry(path, O_RDONLY, object->size);
}

void sc_sql_cache_remove(const struct sc_sql_cache *cache, const struct sc_sql_cache_object *object)
{
	char path[PATH_MAX];

	if (locate(cache, object->key, SUFFIX, path))
		sc_sys_unlink(path);
}

/* Whether no process uses NAME. If so, and EVICT is set, it is deleted. */
static bool is_idle(DIR *dir, const char *name, bool evict)
{
	int fd = openat(dirfd(dir), name, O_RDONLY | O_CLOEXEC);
	bool idle = fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) == 0 &&
		    (!evict || unlinkat(dirfd(dir), name, 0) == 0);

	sc_close(&fd);
	return idle;
}

static int by_use(const void *a, const void *b)
{
	const struct entry *x = a, *y = b;

	return (x->used_us > y->used_us) - (x->used_us < y->used_us);
}

/* Evicts files until at most LIMIT bytes are left. False if the files in use exceed it. */
static bool shrink(DIR *dir, uint64_t limit)
{
	struct entry *idle = NULL;
	size_t count = 0, capacity = 0;
	uint64_t total = 0, busy = 0;
	struct dirent *item;
	struct stat st;

	while ((item = readdir(dir))) {
		struct sc_span name = sc_span_str(item->d_name);

		if (!sc_span_ends(name, SC_SPAN(SUFFIX)) ||
		    fstatat(dirfd(dir), name.data, &st, 0) < 0 ||
		    (sc_span_ends(name, SC_SPAN(PARTIAL_SUFFIX)) && is_idle(dir, name.data, true)))
			continue;
		total += (uint64_t)st.st_size;
		if (!is_idle(dir, name.data, false) ||
		    SC_ARRAY_RESERVE(idle, capacity, count + 1) < 0) {
			busy += (uint64_t)st.st_size;
			continue;
		}
		sc_span_copy(idle[count].name, sizeof(idle->name), name);
		idle[count].size = (uint64_t)st.st_size;
		idle[count++].used_us = st.st_atim.tv_sec * 1000000 + st.st_atim.tv_nsec / 1000;
	}
	if (count)
		qsort(idle, count, sizeof(*idle), by_use);
	for (size_t i = 0; i < count && busy <= limit && total > limit; i++)
		if (is_idle(dir, idle[i].name, true))
			total -= idle[i].size;
	free(idle);
	return total <= limit;
}

/* Sets *FD if it has created PATH, also when it fails afterwards. */
static int reserve(const struct sc_sql_cache *cache, const char *path, uint64_t size, int *fd,
		   struct sc_err *err)
{
	char parent[PATH_MAX];
	DIR *dir;
	int rc = sc_make_parents(path, false, err);

	if (rc < 0)
		return rc;
	sc_path_parent(path, parent);
	dir = opendir(parent);
	if (!dir)
		return fail(parent, err);
	if (flock(dirfd(dir), LOCK_EX) < 0) {
		rc = fail(parent, err);
	} else if (shrink(dir, cache->max_bytes - size)) {
		*fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
		if (*fd < 0 ? errno != EEXIST
			    : flock(*fd, LOCK_SH) < 0 || ftruncate(*fd, (off_t)size) < 0)
			rc = fail(parent, err);
	}
	closedir(dir);
	return rc;
}

int sc_sql_cache_open_sparse(const struct sc_sql_cache *cache,
			     const struct sc_sql_cache_object *object)
{
	char path[PATH_MAX];
	struct sc_err ignored;
	int fd;

	if (object->size > cache->max_bytes || !sc_sql_cache_sparse_path(cache, object, path))
		return -1;
	fd = open_entry(path, O_RDWR, object->size);
	if (fd < 0 && reserve(cache, path, object->size, &fd, &ignored) < 0 && fd >= 0) {
		sc_sys_unlink(path);
		sc_close(&fd);
	}
	return fd;
}

static int check_sum(const struct sc_sql_cache *cache, const struct sc_sql_cache_object *object,
		     int fd, struct sc_err *err)
{
	char *buffer = sc_malloc(READ_BYTES);
	struct sc_digest *digest = NULL;
	size_t len = READ_BYTES;
	struct sc_sums sums;
	int rc = buffer ? sc_digest_new_sha256(&digest, err) : sc_err_nomem(err, TRIED);

	for (off_t at = 0; rc == 0 && len == READ_BYTES; at += READ_BYTES) {
		if (cache->stop(cache->stop_arg))
			rc = sc_err_set(err, SC_E_TIMEOUT, TRIED, "interrupted");
		else
			rc = sc_pread_all(fd, buffer, READ_BYTES, at, &len, object->key, err);
		if (rc == 0)
			rc = sc_digest_put(digest, buffer, len, err);
	}
	if (rc == 0)
		rc = sc_digest_end(digest, &sums, err);
	sc_digest_free(digest);
	free(buffer);
	if (rc < 0 || memcmp(sums.sha256, object->sha256, sizeof(sums.sha256)) == 0)
		return rc;
	sc_err_set(err, SC_E_DATA, TRIED, "its checksum is not the recorded one");
	sc_err_on(err, "file", object->key);
	return SC_E_DATA;
}

/* Identifies a state of a file. Using a download sets its change time, so that cannot count. */
static uint64_t token_of(const struct sc_sql_cache_object *object, const struct stat *st)
{
	struct timespec changed = sc_store_folder(object->store) ? st->st_ctim : st->st_mtim;
	uint64_t state[] = { st->st_dev, st->st_ino, (uint64_t)changed.tv_sec,
			     (uint64_t)changed.tv_nsec };

	return XXH3_64bits_withSeed(state, sizeof(state),
				    XXH3_64bits(object->sha256, sizeof(object->sha256)));
}

/* A descriptor, or -1: every query then reads its files. */
static int open_verified(const struct sc_sql_cache *cache)
{
	char path[PATH_MAX];
	int fd;

	if (!cache->max_bytes || !locate(cache, VERIFIED, "", path))
		return -1;
	fd = open(path, O_RDWR | O_CLOEXEC);
	if (fd < 0 && errno == ENOENT && sc_make_parents(path, false, NULL) == 0)
		fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	return fd;
}

/* Returns whether the table had TOKEN. */
static bool look_up(const struct sc_sql_cache *cache, uint64_t token, bool add)
{
	uint64_t bucket[VERIFIED_WAYS] = { 0 };
	off_t at = (off_t)(token % VERIFIED_BUCKETS * sizeof(bucket));
	int verified = open_verified(cache);
	bool known = false;

	if (verified >= 0 && pread(verified, bucket, sizeof(bucket), at) > 0)
		for (size_t i = 0; i < VERIFIED_WAYS; i++)
			known |= bucket[i] == token;
	if (!known && add && verified >= 0) {
		memmove(bucket + 1, bucket, sizeof(bucket) - sizeof(*bucket));
		bucket[0] = token;
		(void)!pwrite(verified, bucket, sizeof(bucket), at);
	}
	sc_close(&verified);
	return known;
}

bool sc_sql_cache_is_verified(const struct sc_sql_cache *cache,
			      const struct sc_sql_cache_object *object, int fd)
{
	struct stat st;

	return fstat(fd, &st) == 0 && look_up(cache, token_of(object, &st), false);
}

int sc_sql_cache_verify(const struct sc_sql_cache *cache, const struct sc_sql_cache_object *object,
			int fd, struct sc_err *err)
{
	struct stat st;
	int rc;

	if (!object->hashed)
		return 0;
	if (object->size < REMEMBER_BYTES || fstat(fd, &st) < 0)
		return check_sum(cache, object, fd, err);
	if (look_up(cache, token_of(object, &st), false))
		return 0;
	rc = check_sum(cache, object, fd, err);
	if (rc == 0)
		look_up(cache, token_of(object, &st), true);
	return rc;
}

static int download(const struct sc_sql_cache *cache, const struct sc_sql_cache_object *object,
		    int fd, const char *path, struct sc_err *err)
{
	char *buffer = sc_malloc(REQUEST_BYTES);
	struct sc_store_info info;
	size_t len = 0;
	int rc = buffer ? 0 : sc_err_nomem(err, "cannot download");

	for (uint64_t at = 0; rc == 0 && at < object->size; at += len) {
		rc = sc_store_range(object->store, object->key, NULL, at, REQUEST_BYTES, buffer,
				    &len, &info, err);
		if (rc == 0 && (!len || info.size != object->size)) {
			rc = sc_err_set(err, SC_E_DATA, TRIED, "its size is not the recorded one");
			sc_err_on(err, "file", object->key);
		}
		if (rc == 0)
			rc = sc_write_all(fd, buffer, len, path, err);
		if (rc == 0 && cache->progress)
			cache->progress(cache->arg, len);
	}
	free(buffer);
	return rc < 0 ? rc : sc_sql_cache_verify(cache, object, fd, err);
}

int sc_sql_cache_fetch(const struct sc_sql_cache *cache, const struct sc_sql_cache_object *object,
		       int *ret_fd, struct sc_err *err)
{
	char path[PATH_MAX], partial[PATH_MAX];
	int rc, fd = sc_sql_cache_find(cache, object);

	if (fd >= 0 && sc_sql_cache_verify(cache, object, fd, NULL) < 0) {
		sc_sql_cache_remove(cache, object);
		sc_close(&fd);
	}
	if (fd >= 0 || object->size > cache->max_bytes) {
		*ret_fd = fd;
		return 0;
	}
	if (!locate(cache, object->key, SUFFIX, path) ||
	    !locate(cache, object->key, PARTIAL_SUFFIX, partial))
		return sc_err_set(err, SC_E_IO, "cannot use the cache",
				  "neither --cache-dir nor HOME names a usable directory");
	rc = reserve(cache, partial, object->size, &fd, err);
	if (rc == 0 && fd >= 0)
		rc = download(cache, object, fd, partial, err);
	if (rc == 0 && fd >= 0 && (sc_sys_fdatasync(fd) < 0 || sc_sys_rename(partial, path) < 0))
		rc = fail(path, err);
	if (rc == 0) {
		*ret_fd = fd;
	} else if (fd >= 0) {
		sc_sys_unlink(partial);
		sc_close(&fd);
	}
	return rc;
}
