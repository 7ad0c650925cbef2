/*
 * files.c: making the data files of one table match its segments, with one commit for each file.
 *
 * The exception is a change of a column's type. Engines would read that column as null from an
 * older file, so one commit changes the type and replaces all files that have values in it.
 * A file in which the field is always null stays, unless the field is the element of a list, the value
 * of a map or the only member of a struct. Engines would then lose the value around it, so a new file
 * is written from the old one, without the segments.
 *
 * A file's range includes the unassigned offsets before its first row. Two files are therefore
 * contiguous unless rows are missing between them, and only contiguous files are merged.
 */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/search.h"
#include "log/times.h"
#include "table/upkeep/upkeep_internal.h"

#define BATCH_BYTES (256u << 20) /* of lines in a new file */
#define RETYPED "a column's type has changed, so the table needs these rows again"
#define CUT_INTERVAL_US INT64_C(3600000000)

static uint64_t max_of(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

static int commit(const struct sc_upkeep *u, struct sc_upkeep_side *side,
		  struct sc_iceberg_change change, struct sc_err *err)
{
	change.fields = u->columns->fields;
	change.field_count = u->columns->count;
	change.inferred = sc_bytes_span(&u->columns->inference);
	change.sort = u->sort;
	return sc_iceberg_commit(side->table, &change, err);
}

size_t sc_upkeep_file_at(const struct sc_iceberg_view *view, uint64_t offset)
{
	return SC_SEARCH(i, view->file_count, view->files[i].last >= offset);
}

/* DuckDB's Parquet has no checksums, so a changed value would be copied unnoticed. */
static int check_contents(struct sc_store *store, const char *key,
			  const struct sc_iceberg_file *file, struct sc_err *err)
{
	return file->hashed ? sc_store_verify(store, key, file->size, file->sha256, err) : 0;
}

static bool find_local(const struct sc_upkeep *u, const struct sc_iceberg_file *file,
		       char ret_path[PATH_MAX])
{
	struct stat st;

	sc_upkeep_path(u->log, ret_path, file->name);
	return stat(ret_path, &st) == 0 && (uint64_t)st.st_size == file->size &&
	       check_contents(u->local.store, file->name, file, NULL) == 0;
}

static void make_key(const struct sc_upkeep_side *side, const struct sc_iceberg_file *file,
		     char ret_key[SC_STORE_KEY_MAX])
{
	snprintf(ret_key, SC_STORE_KEY_MAX, "%s%s", side->options.prefix, file->name);
}

/* Stores the contents of PATH as FILE, which replaces the files that it overlaps. */
static int publish(struct sc_upkeep *u, struct sc_upkeep_side *side, const char *path,
		   struct sc_iceberg_file *file, struct sc_err *err)
{
	char key[SC_STORE_KEY_MAX];
	struct sc_store_info info;
	int rc, fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return sc_upkeep_file_error(err, "cannot open", "file", path);
	make_key(side, file, key);
	rc = sc_store_put_fd(side->store, key, fd, 0, file->size, SC_STORE_ALWAYS, &info, err);
	sc_close(&fd);
	if (rc < 0)
		return rc;
	file->hashed = info.hashed;
	memcpy(file->sha256, info.sha256, sizeof(file->sha256));
	if (!side->staged)
		return commit(u, side, (struct sc_iceberg_change){ .add = file, .add_count = 1 },
			      err);
	file->stats.data = sc_span_dup(file->stats);
	file->all_null.data = sc_span_dup(file->all_null);
	side->staged[side->staged_count++] = *file;
	if (!file->stats.data || !file->all_null.data)
		return sc_err_nomem(err, "cannot convert Parquet files");
	return 0;
}

/* A local path with the contents of FILE, downloaded as input number N if necessary. */
static int fetch(struct sc_upkeep *u, struct sc_upkeep_side *side,
		 const struct sc_iceberg_file *file, size_t n, char ret_path[PATH_MAX],
		 struct sc_err *err)
{
	char key[SC_STORE_KEY_MAX], name[64];
	int rc, fd;

	if (find_local(u, file, ret_path))
		return 0;
	snprintf(name, sizeof(name), SC_UPKEEP_TEMP "/%zu.parquet", n);
	sc_upkeep_path(u->log, ret_path, name);
	fd = sc_upkeep_create(u->log, ret_path, O_WRONLY | O_TRUNC);
	if (fd < 0)
		return sc_upkeep_file_error(err, "cannot create", "file", ret_path);
	make_key(side, file, key);
	rc = sc_store_copy(side->store, key, fd, ret_path, NULL, err);
	sc_close(&fd);
	if (rc == 0)
		rc = check_contents(u->local.store, name, file, err);
	if (rc == SC_E_DATA) {
		sc_err_set(err, rc, "cannot use", "%s is damaged", file->name);
		sc_err_on(err, "table", sc_iceberg_view(side->table)->location);
	}
	return rc;
}

static int write_from_files(struct sc_upkeep *u, struct sc_upkeep_side *side,
			    struct sc_parquet_job job, const struct sc_iceberg_file *inputs,
			    size_t count, struct sc_iceberg_file *file, struct sc_err *err)
{
	char *buffer = sc_calloc(count, PATH_MAX);
	const char *paths[SC_UPKEEP_MERGE_MAX];
	uint64_t rows = 0;
	int rc = 0;

	if (!buffer)
		return sc_err_nomem(err, "cannot merge Parquet files");
	file->complete = true;
	for (size_t i = 0; rc == 0 && i < count; i++) {
		rows += inputs[i].rows;
		file->complete &= inputs[i].complete;
		paths[i] = buffer + i * PATH_MAX;
		rc = fetch(u, side, &inputs[i], i, buffer + i * PATH_MAX, err);
	}
	job.inputs = paths;
	job.input_count = count;
	if (rc == 0)
		rc = sc_parquet_write(u->parquet, &job, file, err);
	/* A cut removes at most one row for each offset. */
	if (rc == 0 && (file->rows > rows || file->rows + (job.from - inputs->first) < rows)) {
		unlink(job.path);
		rc = sc_err_set(err, SC_E_DATA, "cannot merge Parquet files",
				"the row count changed");
	}
	free(buffer);
	return rc;
}

const char *sc_upkeep_place(const struct sc_upkeep *u, const struct sc_upkeep_side *side,
			    const struct sc_iceberg_file *file)
{
	struct sc_log_state log;
	bool doubtful = side->archive && sc_log_state(u->log, &log, NULL) == 0 &&
			log.floor < log.first_offset && file->first < log.first_offset &&
			file->last >= log.floor;

	if (!doubtful)
		return u->job->path;
	return sc_archive_state(side->archive).url;
}

/* Writes and commits the range of FILE: from INPUTS if they are readable, or from the segments. */
static int write_file(struct sc_upkeep *u, struct sc_upkeep_side *side,
		      struct sc_iceberg_file *file, const struct sc_iceberg_file *inputs,
		      size_t count, struct sc_err *err)
{
	char path[PATH_MAX];
	struct sc_parquet_job job = {
		.path = path, .from = file->first, .end = file->last + 1, .sort = u->sort
	};
	struct sc_err damage = { 0 };
	int rc = 0;

	u->report->source.place = sc_upkeep_place(u, side, file);
	sc_upkeep_path(u->log, path, SC_UPKEEP_TEMP);
	if (!u->parquet)
		rc = sc_parquet_open(&u->report->source, path, &u->parquet, err);
	if (rc < 0)
		return rc;
	sc_upkeep_path(u->log, path, SC_UPKEEP_TEMP "/new.parquet");
	if (count)
		rc = write_from_files(u, side, job, inputs, count, file, err);
	if (rc == SC_E_DATA || rc == SC_E_NOLOG)
		damage = *err;
	if (!count || damage.code || rc == SC_E_IO) {
		file->complete = true; /* a scan fails at lost rows */
		rc = sc_parquet_write(u->parquet, &job, file, err);
	}
	if (rc == 0 && file->rows) {
		if (u->sort.ids[0] && !file->sort.ids[0]) {
			sc_err_set(&u->report->warning, SC_E_PARTIAL, "cannot sort the table of",
				   "rows %llu to %llu are too large and stay in offset order",
				   (unsigned long long)file->first, (unsigned long long)file->last);
			sc_err_on(&u->report->warning, "log", sc_log_path(u->log));
		}
		sc_iceberg_file_name(file);
		rc = publish(u, side, path, file, err);
	}
	if (rc == 0 && damage.code)
		sc_upkeep_repaired(side, &damage, file->first, file->last);
	unlink(path);
	return rc;
}

enum input { FROM_FILES, FROM_SEGMENTS };

/* Replaces FILES with one that omits the expired rows. Only such a cut sets written_us. */
static int rewrite(struct sc_upkeep *u, struct sc_upkeep_side *side,
		   const struct sc_iceberg_file *files, size_t count, enum input input,
		   struct sc_err *err)
{
	uint64_t first = files[0].first;
	struct sc_iceberg_file file = { .first = max_of(first, side->summary.first),
					.last = files[count - 1].last };
	int rc;

	file.written_us = first < file.first ? sc_wall_us() : 0;
	rc = write_file(u, side, &file, files, input == FROM_FILES ? count : 0, err);
	if (rc == 0 && first < file.first)
		sc_upkeep_note(&side->steps[SC_UPKEEP_REMOVE], first, file.first - 1);
	if (rc == 0 && count > 1)
		sc_upkeep_note(&side->steps[SC_UPKEEP_MERGE], file.first, file.last);
	return rc;
}

/* Adds the local table's FILE, which is at PATH, to the archive's table. RENAMES: under a new name. */
static int copy_local(struct sc_upkeep *u, struct sc_upkeep_side *side, const char *path,
		      struct sc_iceberg_file file, bool renames, struct sc_err *err)
{
	/* A commit records the current schema for the file, so its types must be current. */
	if (file.retyped_nulls)
		return rewrite(u, side, &file, 1, FROM_FILES, err);
	if (renames)
		sc_iceberg_file_name(&file);
	return publish(u, side, path, &file, err);
}

int sc_upkeep_renew(struct sc_upkeep *u, struct sc_upkeep_side *side,
		    const struct sc_iceberg_file *old, struct sc_err *err)
{
	const struct sc_iceberg_view *local = side->archive && u->local.table
						      ? sc_iceberg_view(u->local.table)
						      : NULL;
	size_t at = local ? sc_upkeep_file_at(local, old->first) : 0;
	struct sc_iceberg_file file = { 0 };
	char path[PATH_MAX];
	bool offline;
	int rc;

	if (local && at < local->file_count)
		file = local->files[at];
	/* The local table may have the same rows. A new name keeps caches from using a bad copy. */
	if (file.first == old->first && file.last == old->last && file.complete && file.hashed &&
	    find_local(u, &file, path))
		return copy_local(u, side, path, file, !strcmp(file.name, old->name), err);
	if (old->castable && old->retyped_nulls && old->complete)
		return rewrite(u, side, old, 1, FROM_FILES, err);
	rc = rewrite(u, side, old, 1, FROM_SEGMENTS, err);
	offline = rc < 0 && sc_err_has_cause(err, SC_CAUSE_OFFLINE);
	if (old->castable && (offline || rc == SC_E_DATA))
		return rewrite(u, side, old, 1, FROM_FILES, err);
	if (old->outdated && offline) {
		char advice[sizeof(err->next)];

		memcpy(advice, err->next, sizeof(advice));
		sc_err_next(err, RETYPED "; %s", advice);
	}
	if (old->outdated && rc == SC_E_DATA) /* the old file may have the last copy of lost rows */
		sc_err_next(err, RETYPED
			    "; restore them, or continue without them: sc-log reindex, "
			    "then sc-seal --rebuild-table, which deletes their Parquet copy");
	return rc;
}

size_t sc_upkeep_current_files(const struct sc_upkeep *u, const struct sc_upkeep_side *side,
			       const struct sc_iceberg_view *view)
{
	return side->archive ? view->file_count : sc_rows_current_files(u->log, view);
}

bool sc_upkeep_is_obsolete(const struct sc_upkeep *u, const struct sc_upkeep_side *side,
			   const struct sc_iceberg_view *view, size_t index, size_t current)
{
	const struct sc_iceberg_file *file = &view->files[index];

	return index >= current || file->last < side->summary.first ||
	       file->last >= side->summary.next ||
	       sc_log_time(u->log, file->last, file->max_us) != file->max_us ||
	       (side->archive && sc_archive_skipped(side->archive, file->last));
}

/*
 * Removes obsolete files and replaces outdated ones. The commit also creates the table, changes its
 * columns and corrects the location.
 */
static int clean_up(struct sc_upkeep *u, struct sc_upkeep_side *side, struct sc_err *err)
{
	const struct sc_iceberg_view *view = sc_iceberg_view(side->table);
	struct sc_iceberg_file *drop = sc_calloc(2 * view->file_count + 1, sizeof(*drop));
	size_t current = sc_upkeep_current_files(u, side, view);
	struct sc_iceberg_change change = { .drop = drop };
	struct sc_upkeep_step removed = { 0 }, renewed = { 0 };
	int rc;

	if (!drop)
		return sc_err_nomem(err, "cannot remove Parquet files");
	change.add = side->staged = drop + view->file_count;
	rc = sc_iceberg_mark_outdated(side->table, u->columns->fields, u->columns->count, err);
	u->report->done_bytes = 0;
	for (size_t i = 0; rc == 0 && i < view->file_count; i++) {
		const struct sc_iceberg_file *file = &view->files[i];

		if (sc_upkeep_is_obsolete(u, side, view, i, current)) {
			sc_upkeep_note(&removed, file->first, file->last);
			drop[change.drop_count++] = *file;
		} else if (file->outdated) {
			u->report->total_bytes = view->size;
			sc_upkeep_note(&renewed, max_of(file->first, side->summary.first),
				       file->last);
			drop[change.drop_count++] = *file;
			rc = sc_upkeep_renew(u, side, file, err);
		}
		u->report->done_bytes += renewed.done ? file->size : 0;
	}
	change.add_count = side->staged_count;
	if (rc == 0)
		rc = commit(u, side, change, err);
	if (rc == 0 && removed.done)
		sc_upkeep_note(&side->steps[SC_UPKEEP_REMOVE], removed.first, removed.last);
	if (rc == 0 && renewed.done)
		sc_upkeep_note(&side->steps[SC_UPKEEP_ADD], renewed.first, renewed.last);
	for (size_t i = 0; i < side->staged_count; i++) {
		free((char *)side->staged[i].stats.data);
		free((char *)side->staged[i].all_null.data);
	}
	side->staged_count = 0;
	side->staged = NULL;
	free(drop);
	return rc;
}

/* 1 if rows are missing between segment I and the one before it, or may be. */
static int has_hole(struct sc_upkeep_side *side, size_t i, struct sc_err *err)
{
	const struct sc_sealed *previous = &side->segments[i - 1], *segment = &side->segments[i];
	int rc;

	if (segment->first <= previous->last + 1)
		return 0;
	if (!side->archive)
		return previous->rows_before + previous->rows != segment->rows_before;
	rc = sc_archive_has_rows_between(side->archive, i, err);
	return rc == SC_E_DATA || (rc < 0 && sc_err_has_cause(err, SC_CAUSE_OFFLINE)) ? 1 : rc;
}

/* The first offset from AT on that is in no file, and where the next file begins. */
static uint64_t skip_files(const struct sc_upkeep_side *side, uint64_t at, uint64_t *ret_end)
{
	const struct sc_iceberg_view *view = sc_iceberg_view(side->table);
	size_t i = sc_upkeep_file_at(view, at);

	for (; i < view->file_count && view->files[i].first <= at; i++)
		at = view->files[i].last + 1;
	*ret_end = i < view->file_count ? view->files[i].first : side->summary.next;
	return at;
}

/*
 * Writes FILE, whose first row is at *AT or later, up to its first rows that have no intact copy.
 * Advances *AT past those, or past the file.
 */
static int write_readable(struct sc_upkeep *u, struct sc_upkeep_side *side,
			  struct sc_iceberg_file *file, uint64_t *at, struct sc_err *err)
{
	uint64_t readable_end;
	bool lost;
	int rc;

	u->report->source.offsets_read = 0;
	rc = write_file(u, side, file, NULL, 0, err);
	readable_end = file->first + u->report->source.offsets_read;
	lost = rc == SC_E_DATA && err->last >= *at;
	*at = (lost && err->last < file->last ? err->last : file->last) + 1;
	if (!lost || readable_end >= *at)
		return rc;
	if (!side->summary.unreadable)
		side->loss = *err;
	side->summary.unreadable += *at - readable_end;
	*file = (struct sc_iceberg_file){ .first = file->first, .last = readable_end - 1 };
	return file->first < readable_end ? write_file(u, side, file, NULL, 0, err) : 0;
}

/* Converts one batch of the rows in [*AT, END), which begin in segment I, and advances *AT. */
static int convert(struct sc_upkeep *u, struct sc_upkeep_side *side, size_t i, uint64_t *at,
		   uint64_t end, struct sc_err *err)
{
	const struct sc_sealed *segments = side->segments;
	struct sc_upkeep_report *report = u->report;
	struct sc_iceberg_file file = { .first = *at };
	uint64_t bytes = segments[i].bytes, first = *at;
	int rc = i && *at == segments[i].first ? has_hole(side, i, err) : 1;

	if (rc == 0 && segments[i - 1].last < *at)
		file.first = max_of(segments[i - 1].last + 1, side->summary.first);
	while (rc >= 0 && i + 1 < side->count && segments[i + 1].first < end &&
	       bytes < BATCH_BYTES) {
		rc = has_hole(side, i + 1, err);
		if (rc != 0)
			break;
		bytes += segments[++i].bytes;
	}
	if (rc < 0)
		return rc;
	file.last = segments[i].last < end ? segments[i].last : end - 1;
	report->batch_offsets = file.last + 1 - file.first;
	report->batch_bytes = bytes;
	rc = write_readable(u, side, &file, at, err);
	report->batch_bytes = 0;
	report->done_bytes += bytes;
	if (rc == 0 && file.rows)
		sc_upkeep_note(&side->steps[SC_UPKEEP_ADD], first, file.last);
	return rc;
}

/* Converts the rows below LIMIT that no file has. */
static int add_missing(struct sc_upkeep *u, struct sc_upkeep_side *side, uint64_t limit,
		       struct sc_err *err)
{
	uint64_t at = side->summary.first, end;
	int rc = 0;

	u->report->done_bytes = 0;
	u->report->total_bytes = 0;
	for (size_t i = 0; i < side->count; i++) {
		at = skip_files(side, max_of(at, side->segments[i].first), &end);
		if (at <= side->segments[i].last && at < limit)
			u->report->total_bytes += side->segments[i].bytes;
	}
	at = side->summary.first;
	for (size_t i = 0; rc == 0 && i < side->count;) {
		at = skip_files(side, max_of(at, side->segments[i].first), &end);
		if (at <= side->segments[i].last && at < limit)
			rc = convert(u, side, i, &at, end < limit ? end : limit, err);
		else
			i++;
	}
	return rc;
}

/* Whether the local FILE still has trimmed rows that the archive's segments lack. */
static bool has_trimmed_rows(const struct sc_upkeep *u, const struct sc_upkeep_side *side,
			     const struct sc_iceberg_file *file)
{
	const uint64_t floor = sc_settings_of(u->log)->floor.offset;
	const size_t at = SC_SEARCH(i, side->count, side->segments[i].last + 1 >= floor);

	return file->first < floor && (at == side->count || side->segments[at].first >= floor);
}

/* Uploads the local FILE if that saves the archive's table a conversion or a merge. */
static int share(struct sc_upkeep *u, struct sc_upkeep_side *side, struct sc_iceberg_file file,
		 uint64_t position, struct sc_err *err)
{
	const struct sc_iceberg_view *view = sc_iceberg_view(side->table);
	uint64_t rows = 0, count = 0, added = file.first;
	char path[PATH_MAX];
	int rc;

	if (file.first < side->summary.first || file.last >= side->summary.next ||
	    has_trimmed_rows(u, side, &file))
		return 0;
	for (size_t i = sc_upkeep_file_at(view, file.first);
	     i < view->file_count && view->files[i].first <= file.last; i++) {
		if (view->files[i].first < file.first || view->files[i].last > file.last)
			return 0;
		if (view->files[i].first == added)
			added = view->files[i].last + 1;
		rows += view->files[i].rows;
		count++;
	}
	if ((rows >= file.rows && count < SC_UPKEEP_MERGE_MIN) || !find_local(u, &file, path))
		return 0;
	rc = add_missing(u, side, file.first, err); /* readers must never see a hole */
	u->report->done_bytes = position;
	u->report->total_bytes = sc_iceberg_view(u->local.table)->size;
	if (rc == 0)
		rc = copy_local(u, side, path, file, false, err);
	if (rc == 0 && added <= file.last)
		sc_upkeep_note(&side->steps[SC_UPKEEP_ADD], added, file.last);
	if (rc == 0 && count)
		sc_upkeep_note(&side->steps[SC_UPKEEP_MERGE], file.first, file.last);
	return rc;
}

static int share_all(struct sc_upkeep *u, struct sc_upkeep_side *side, struct sc_err *err)
{
	const struct sc_iceberg_view *local = sc_iceberg_view(u->local.table);
	uint64_t position = 0; /* in bytes, for the progress bar */
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < local->file_count; i++) {
		rc = share(u, side, local->files[i], position, err);
		position += local->files[i].size;
	}
	return rc;
}

/* No input may have over a quarter of the rows, so a row is rewritten O(log n) times. */
size_t sc_upkeep_merge_count(const struct sc_iceberg_file *files, size_t count)
{
	uint64_t size = 0, rows = 0, largest = 0;
	size_t best = 0;

	for (size_t i = 0; i < count && i < SC_UPKEEP_MERGE_MAX; i++) {
		size += files[i].size;
		if (size > SC_UPKEEP_FILE_BYTES || (i && files[i].first != files[i - 1].last + 1))
			break;
		rows += files[i].rows;
		largest = max_of(largest, files[i].rows);
		if (i + 1 >= SC_UPKEEP_MERGE_MIN && largest <= rows / 4)
			best = i + 1;
	}
	return best;
}

static int merge_and_cut(struct sc_upkeep *u, struct sc_upkeep_side *side, struct sc_err *err)
{
	const struct sc_iceberg_view *view = sc_iceberg_view(side->table);
	int64_t due_us;

	for (size_t i = 0; i < view->file_count; i++) {
		size_t count = sc_upkeep_merge_count(view->files + i, view->file_count - i);
		int rc = count ? rewrite(u, side, view->files + i, count, FROM_FILES, err) : 0;

		if (rc < 0)
			return rc;
		view = sc_iceberg_view(side->table);
	}
	if (!view->file_count || view->files[0].first >= side->summary.first)
		return 0;
	due_us = view->files[0].written_us + CUT_INTERVAL_US;
	if (due_us <= sc_wall_us())
		return rewrite(u, side, view->files, 1, FROM_FILES, err);
	side->summary.due_us = (uint64_t)due_us;
	return 0;
}

static int extend(struct sc_upkeep *u, struct sc_upkeep_side *side, struct sc_err *err)
{
	int rc = side->archive && u->local.table ? share_all(u, side, err) : 0;

	side->summary.unreadable = 0;
	return rc < 0 ? rc : add_missing(u, side, UINT64_MAX, err);
}

int sc_upkeep_sync_files(struct sc_upkeep *u, struct sc_upkeep_side *side, struct sc_err *err)
{
	int rc = 0;

	if (side->archive && u->local.table) /* for copy_local */
		rc = sc_iceberg_mark_outdated(u->local.table, u->columns->fields, u->columns->count,
					      err);
	if (rc == 0)
		rc = clean_up(u, side, err);
	/* A file that cannot be repaired yet must not keep new rows out of the table. */
	if (rc == 0)
		rc = extend(u, side, err);
	if (rc == 0)
		rc = sc_upkeep_repair_files(u, side, err);
	if (rc == 0 && side->steps[SC_UPKEEP_REPAIR].last)
		rc = extend(u, side, err);
	return rc < 0 ? rc : merge_and_cut(u, side, err);
}
