/* log/stored.c: see log/stored.h. */
#include "log/stored.h"

#include <assert.h>
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "base/file.h"
#include "log/format/meta.h"
#include "log/layout.h"
#include "log/log_internal.h"

#define READ_ATTEMPTS 5 /* a read can overlap a write in place */
#define RETRY_US 200

static uint64_t hash_numbers(const void *numbers, size_t len, const char *key)
{
	return htole64(XXH3_64bits_withSeed(numbers, len, XXH3_64bits(key, strlen(key))));
}

static bool numbers_are_intact(struct sc_span text, const char *key)
{
	uint64_t hash;

	if (text.len <= sizeof(hash))
		return false;
	text.len -= sizeof(hash);
	memcpy(&hash, text.data + text.len, sizeof(hash));
	return hash == hash_numbers(text.data, text.len, key);
}

static bool is_intact(enum sc_layout_form form, struct sc_span text, const char *key)
{
	struct sc_json root;

	if (form == SC_FORM_NUMBERS)
		return numbers_are_intact(text, key);
	if (form != SC_FORM_JSON && form != SC_FORM_REPORT)
		return true;
	if (sc_json_scan(text, &root, NULL) < 0 || root.kind != SC_JSON_OBJECT)
		return false;
	return sc_meta_has_checksum(&root) ? sc_meta_is_intact(text, &root) : form == SC_FORM_JSON;
}

/* What a power cut, a kill or a full disk leaves of a new file that is not synced. */
static bool is_blank(struct sc_span text)
{
	for (size_t i = 0; i < text.len; i++)
		if (text.data[i])
			return false;
	return true;
}

static int read_once(const struct sc_layout_file *file, const char *path, const char *key,
		     struct sc_bytes *text, struct sc_err *err)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK), rc;
	struct sc_err why;

	sc_bytes_clear(text);
	if (fd < 0 && (errno == ENOENT || errno == ENOTDIR))
		return SC_STORED_ABSENT;
	if (fd >= 0)
		sc_file_renew(fd);
	rc = fd < 0 ? sc_log_sys_err(&why, sc_log_denied_or(SC_E_IO), "cannot read", "file", path)
		    : sc_read_fd(fd, path, text, &why);
	sc_close(&fd);
	if (rc < 0 && err)
		*err = why;
	if (rc < 0)
		return rc == SC_E_DATA || sc_err_is_bad_sector(&why) ? SC_STORED_DAMAGED : rc;
	if (!(file->flags & SC_LAYOUT_SYNCED) && is_blank(sc_bytes_span(text)))
		return SC_STORED_ABSENT;
	return is_intact(file->form, sc_bytes_span(text), key) ? SC_STORED_VALID
							       : SC_STORED_DAMAGED;
}

int sc_stored_read(const char *log, const char *name, const char *key, struct sc_bytes *text,
		   struct sc_err *err)
{
	const struct sc_layout_file *file = sc_layout_find(name);
	char path[2 * PATH_MAX];
	bool is_overwritten;

	assert(file && file->form != SC_FORM_ENGINE);
	is_overwritten = file->form == SC_FORM_REPORT || file->form == SC_FORM_NUMBERS;
	snprintf(path, sizeof(path), "%s/%s", log, name);
	for (int attempt = 1;; attempt++) {
		int rc = read_once(file, path, key, text, err);

		if (rc != SC_STORED_DAMAGED || !is_overwritten || attempt == READ_ATTEMPTS)
			return rc;
		usleep(RETRY_US);
	}
}

int sc_stored_read_numbers(const struct sc_log *log, const char *name, const char *key,
			   uint64_t *ret_numbers, size_t count)
{
	uint64_t stored[SC_STORED_NUMBERS_MAX + 2] = { 0 };
	struct sc_bytes text = sc_bytes_fixed((char *)stored, sizeof(stored));
	int rc = sc_stored_read(log->path, name, key, &text, NULL);

	if (rc == SC_STORED_VALID && text.len != 8 * (count + 1))
		rc = SC_STORED_DAMAGED;
	for (size_t i = 0; i < count; i++)
		ret_numbers[i] = rc == SC_STORED_VALID ? le64toh(stored[i]) : 0;
	return rc;
}

void sc_stored_write_numbers(const struct sc_log *log, const char *name, const char *key,
			     const uint64_t *numbers, size_t count)
{
	const bool synced = sc_layout_find(name)->flags & SC_LAYOUT_SYNCED;
	uint64_t stored[SC_STORED_NUMBERS_MAX + 1];
	const size_t len = 8 * (count + 1);
	char path[PATH_MAX], model[PATH_MAX];
	int fd;

	for (size_t i = 0; i < count; i++)
		stored[i] = htole64(numbers[i]);
	stored[count] = hash_numbers(stored, 8 * count, key);
	sc_log_file(log, path, name);
	fd = open(path, O_WRONLY | O_CLOEXEC | O_NOFOLLOW);
	if (fd >= 0 && synced && lseek(fd, 0, SEEK_END) == 0) {
		/* It has no block, and must not stay damaged for as long as the disk is full. */
		sc_close(&fd);
		(void)sc_log_replace_file(log, path, sc_span((char *)stored, len), NULL);
		return;
	}
	if (fd < 0 && synced) { /* it must never be seen empty */
		sc_log_model(log, model);
		sc_replace_sweep(path);
		(void)sc_replace_file_like(path, sc_span((char *)stored, len), model, NULL);
		return;
	}
	if (fd < 0)
		fd = sc_log_open_file(log, path, O_WRONLY);
	if (fd < 0)
		return;
	if (lseek(fd, 0, SEEK_END) > (off_t)len)
		(void)!ftruncate(fd, (off_t)len);
	if (pwrite(fd, stored, len, 0) == (ssize_t)len && synced)
		(void)sc_sys_fdatasync(fd);
	sc_close(&fd);
}
