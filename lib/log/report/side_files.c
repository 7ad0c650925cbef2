/* log/report/side_files.c: reading and merging a log's set-aside messages; see log/report/side.h. */
#include <errno.h>
#include <stdlib.h>
#include <xxhash.h>

#include "base/file.h"
#include "log/layout.h"
#include "log/log_internal.h"
#include "log/report/side.h"

#define TRIED "cannot read the set-aside messages"
#define READ_BYTES (1U << 20)

uint64_t sc_side_files_stamp(const struct sc_log *log)
{
	char path[PATH_MAX];
	uint64_t stamp = 0;
	struct stat st;

	for (const struct sc_layout_file *f = sc_layout_files; f->name; f++) {
		if (f->form != SC_FORM_MESSAGES)
			continue;
		sc_log_file(log, path, f->name);
		if (stat(path, &st) == 0)
			stamp = XXH3_64bits_withSeed(&st.st_ctim, sizeof(st.st_ctim),
						     stamp + st.st_ino + (uint64_t)st.st_size);
	}
	return stamp;
}

/* The table has them in the order of a recovery's rename, so a file may be met twice, but not missed. */
int sc_side_files_open(const struct sc_log *log, struct sc_side_files *files, struct sc_err *err)
{
	struct stat st = { .st_ino = 0 };

	for (const struct sc_layout_file *f = sc_layout_files; f->name; f++) {
		struct sc_side_file *file = &files->items[files->count];
		const ino_t previous = st.st_ino;

		if (f->form != SC_FORM_MESSAGES || files->count == SC_COUNT(files->items))
			continue;
		file->name = f->name;
		sc_log_file(log, file->path, f->name);
		file->stream = fopen(file->path, "re");
		if (!file->stream && errno == ENOENT)
			continue;
		files->count += file->stream != NULL;
		if (!file->stream || fstat(fileno(file->stream), &st) < 0)
			return sc_log_sys_err(err, sc_log_denied_or(SC_E_IO), "cannot read", "file",
					      file->path);
		file->bytes = st.st_ino == previous ? 0 : (uint64_t)st.st_size;
	}
	return 0;
}

void sc_side_files_close(struct sc_side_files *files)
{
	while (files->count)
		fclose(files->items[--files->count].stream);
}

int sc_side_read(struct sc_side_file *file, uint64_t at, uint64_t bytes, struct sc_bytes *text,
		 struct sc_err *err)
{
	bool failed = fseeko(file->stream, (off_t)at, SEEK_SET) < 0;
	char *line = NULL;
	size_t cap = 0;
	int rc = 0;

	sc_bytes_clear(text);
	while (rc == 0 && !failed && text->len < bytes && at + text->len < file->bytes) {
		ssize_t len = getline(&line, &cap, file->stream);
		struct sc_refused record;

		failed = ferror(file->stream) || (len < 0 && !feof(file->stream));
		if (failed || len <= 0)
			break;
		if (line[len - 1] == '\n')
			len--;
		else if (!sc_refused_parse(sc_span(line, (size_t)len), &record))
			break; /* it is being written, or was never acknowledged */
		if (SC_BYTES_JOIN(text, sc_span(line, (size_t)len), SC_SPAN("\n")) < 0)
			rc = sc_err_nomem(err, TRIED);
	}
	if (failed)
		rc = sc_log_sys_err(err, SC_E_IO, "cannot read", "file", file->path);
	free(line);
	return rc < 0 ? rc : text->len != 0;
}

uint64_t sc_refused_hash(uint64_t hash, struct sc_span line, uint64_t number)
{
	return XXH3_64bits_withSeed(line.data, line.len, hash + number);
}

static int by_value(const void *a, const void *b)
{
	const uint64_t *x = a, *y = b;

	return (*x > *y) - (*x < *y);
}

static int hash_lines(struct sc_side_merger *m, struct sc_span text, struct sc_err *err)
{
	while (text.len) {
		const struct sc_span line = sc_span_split(&text, '\n');

		if (SC_ARRAY_RESERVE(m->hashes, m->cap, m->count + 1) < 0)
			return sc_err_nomem(err, TRIED);
		m->hashes[m->count++] = XXH3_64bits(line.data, line.len);
	}
	return 0;
}

static int hash_files(struct sc_side_merger *m, struct sc_err *err)
{
	struct sc_bytes text = { .max = SIZE_MAX / 4 };
	struct sc_side_files files = { .count = 0 };
	int rc = sc_side_files_open(m->log, &files, err);

	for (size_t i = 0; i < files.count; i++)
		for (uint64_t at = 0; rc == 0 && (rc = sc_side_read(&files.items[i], at, READ_BYTES,
								    &text, err)) == 1;
		     at += text.len)
			rc = hash_lines(m, sc_bytes_span(&text), err);
	sc_side_files_close(&files);
	sc_bytes_done(&text);
	if (m->count)
		qsort(m->hashes, m->count, sizeof(*m->hashes), by_value);
	m->has_begun = true;
	return rc;
}

int sc_side_merge(struct sc_side_merger *m, const char *name, struct sc_span lines,
		  struct sc_err *err)
{
	struct sc_bytes missing = { .max = SIZE_MAX / 4 };
	int rc = m->has_begun ? 0 : hash_files(m, err);

	while (rc == 0 && lines.len) {
		const struct sc_span line = sc_span_split(&lines, '\n');
		const uint64_t hash = XXH3_64bits(line.data, line.len);

		if (m->count && bsearch(&hash, m->hashes, m->count, sizeof(hash), by_value))
			continue;
		if (SC_BYTES_JOIN(&missing, line, SC_SPAN("\n")) < 0)
			rc = sc_err_nomem(err, TRIED);
	}
	if (rc == 0 && missing.len)
		rc = sc_side_append(m->log, name, sc_bytes_span(&missing), NULL, err);
	sc_bytes_done(&missing);
	return rc;
}

void sc_side_merger_done(struct sc_side_merger *m)
{
	free(m->hashes);
	*m = (struct sc_side_merger){ .log = m->log };
}
