/* table/parquet.c: write Parquet files with DuckDB, and read them back. */
#include "table/parquet.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/sys.h"
#include "table/extents.h"
#include "table/stats_internal.h"

#define WRITE "cannot write"
#define VERIFY "cannot verify"
/* A sort uses all that it may. Other work holds one row group, and must succeed for any valid row. */
#define SORT_MEMORY "192MiB"
#define STREAM_MEMORY "8GiB"
#define SET_MEMORY(size) "SET memory_limit = '" size "'"
#define SLICES_MAX 128
#define DICTIONARIES_BYTES (16u << 20) /* shared by all columns */
#define DICTIONARY_MAX 4096            /* values; a larger one rarely repays the time to try it */
#define ROW_GROUP_BYTES (8u << 20)     /* each thread of a reader holds several */
/* Level 1 is a quarter faster than the default, for 1% more bytes. */
#define FORMAT "FORMAT parquet, USE_TMP_FILE false, COMPRESSION zstd, COMPRESSION_LEVEL 1"

struct sc_parquet {
	struct sc_db *db;
	struct sc_rows *source;
	struct sc_file_stats *stats; /* of the last file */
};

/* The result of a query that returns one row. */
struct row {
	duckdb_result result;
	duckdb_data_chunk chunk;
	idx_t next; /* column */
};

int sc_parquet_open(struct sc_rows *source, const char *temp_dir, struct sc_parquet **ret_parquet,
		    struct sc_err *err)
{
	struct sc_db_options options = { .threads = 1, .temp_dir = temp_dir };
	struct sc_parquet *p = sc_calloc(1, sizeof(*p));
	int rc;

	if (!p)
		return sc_err_nomem(err, WRITE);
	p->source = source;
	rc = sc_db_open(&options, &p->db, err);
	if (rc == 0)
		rc = sc_rows_register(p->db, "sc_rows", source, err);
	/* ROW_GROUP_SIZE_BYTES requires this. With one thread, rows stay in order anyway. */
	if (rc == 0)
		rc = sc_db_run(p->db,
			       "SET preserve_insertion_order = false; " SET_MEMORY(STREAM_MEMORY),
			       WRITE, NULL, err);
	if (rc == 0) /* read_back needs only one chunk at a time */
		rc = sc_db_run(p->db, "SET streaming_buffer_size = '2KB'", WRITE, NULL, err);
	if (rc < 0)
		sc_parquet_close(p);
	else
		*ret_parquet = p;
	return rc;
}

void sc_parquet_close(struct sc_parquet *p)
{
	if (!p)
		return;
	sc_db_close(p->db);
	sc_file_stats_free(p->stats);
	free(p);
}

static void row_done(struct row *row)
{
	sc_duckdb.destroy_data_chunk(&row->chunk);
	sc_duckdb.destroy_result(&row->result);
}

static int query_row(struct sc_parquet *p, struct sc_db_text *sql, const char *tried,
		     struct row *row, struct sc_err *err)
{
	int rc = sc_db_run_text(p->db, sql, tried, &row->result, err);

	if (rc < 0)
		return rc;
	row->next = 0;
	row->chunk = sc_duckdb.fetch_chunk(row->result);
	if (row->chunk)
		return 0;
	row_done(row);
	return sc_err_nomem(err, tried);
}

static uint64_t next_u64(struct row *row)
{
	duckdb_vector vector = sc_duckdb.data_chunk_get_vector(row->chunk, row->next++);

	return *(const uint64_t *)sc_duckdb.vector_get_data(vector);
}

static int query_count(struct sc_parquet *p, struct sc_db_text *sql, uint64_t *ret_count,
		       struct sc_err *err)
{
	struct row row = { 0 };
	int rc = query_row(p, sql, WRITE, &row, err);

	if (rc < 0)
		return rc;
	*ret_count = next_u64(&row);
	row_done(&row);
	return 0;
}

static void put_names(struct sc_db_text *sql, const struct sc_columns *columns)
{
	for (size_t i = 0; i < columns->count; i++) {
		sc_db_putf(sql, "%s", i ? ", " : "");
		sc_db_put_name(sql, columns->fields[i].name);
	}
}

static void put_type(struct sc_db_text *sql, const struct sc_iceberg_field *field)
{
	static const char *const names[] = {
		[SC_ICEBERG_BOOLEAN] = "BOOLEAN", [SC_ICEBERG_INT] = "INTEGER",
		[SC_ICEBERG_LONG] = "BIGINT",     [SC_ICEBERG_TIMESTAMPTZ] = "TIMESTAMPTZ",
		[SC_ICEBERG_FLOAT] = "FLOAT",     [SC_ICEBERG_DOUBLE] = "DOUBLE",
		[SC_ICEBERG_STRING] = "VARCHAR",  [SC_ICEBERG_JSON] = "VARCHAR",
		[SC_ICEBERG_BINARY] = "BLOB",
	};

	switch (field->type) {
	case SC_ICEBERG_DECIMAL:
		sc_db_putf(sql, "DECIMAL(%d, %d)", field->precision, field->scale);
		break;
	case SC_ICEBERG_LIST:
		put_type(sql, field->children);
		sc_db_putf(sql, "[]");
		break;
	case SC_ICEBERG_MAP:
		sc_db_putf(sql, "MAP(VARCHAR, ");
		put_type(sql, &field->children[1]);
		sc_db_putf(sql, ")");
		break;
	case SC_ICEBERG_STRUCT:
		for (size_t i = 0; i < field->child_count; i++) {
			sc_db_putf(sql, "%s", i ? ", " : "STRUCT(");
			sc_db_put_name(sql, field->children[i].name);
			sc_db_putf(sql, " ");
			put_type(sql, &field->children[i]);
		}
		sc_db_putf(sql, ")");
		break;
	default:
		sc_db_putf(sql, "%s", names[field->type]);
	}
}

void sc_parquet_put_schema(struct sc_db_text *sql, const struct sc_columns *columns)
{
	sc_db_putf(sql, "schema = MAP {");
	for (size_t i = 0; i < columns->count; i++) {
		const struct sc_iceberg_field *field = &columns->fields[i];
		struct sc_db_text type = SC_DB_TEXT;

		sc_db_putf(sql, "%s", i ? ", " : "");
		sc_db_put_string(sql, field->name);
		sc_db_putf(sql, ": {name: ");
		sc_db_put_string(sql, field->name);
		sc_db_putf(sql, ", type: ");
		put_type(&type, field);
		if (type.failed || !sc_bytes_str(&type.bytes))
			sql->failed = true;
		else
			sc_db_put_string(sql, type.bytes.data);
		sc_db_putf(sql, ", default_value: NULL}");
		sc_bytes_done(&type.bytes);
	}
	sc_db_putf(sql, "}");
}

static void put_input(struct sc_db_text *sql, const struct sc_columns *columns,
		      const struct sc_parquet_job *job)
{
	if (!job->input_count) {
		sc_db_putf(sql, " FROM sc_rows(%" PRIu64 ", %" PRIu64 ")", job->from, job->end);
		return;
	}
	for (size_t i = 0; i < job->input_count; i++) {
		sc_db_putf(sql, "%s", i ? ", " : " FROM (FROM read_parquet([");
		sc_db_put_path(sql, job->inputs[i]);
	}
	sc_db_putf(sql, "], hive_partitioning = false, ");
	sc_parquet_put_schema(sql, columns);
	sc_db_putf(sql,
		   ") WHERE " SC_COLUMNS_OFFSET " >= %" PRIu64 " AND " SC_COLUMNS_OFFSET
		   " < %" PRIu64 ")",
		   job->from, job->end);
}

static void put_order(struct sc_db_text *sql, const struct sc_columns *columns,
		      const struct sc_iceberg_sort *sort)
{
	if (!sort->ids[0])
		return;
	sc_db_putf(sql, " ORDER BY ");
	for (size_t k = 0; k < SC_ICEBERG_SORT_MAX; k++) {
		for (size_t i = 0; i < columns->count; i++) {
			const struct sc_iceberg_field *field = &columns->fields[i];
			bool real = field->type == SC_ICEBERG_FLOAT ||
				    field->type == SC_ICEBERG_DOUBLE;

			if (field->id != sort->ids[k])
				continue;
			/* A bare column would be rebuilt from its sort key, which has no -0.0. */
			sc_db_put_name(sql, field->name);
			sc_db_putf(sql, "%s NULLS LAST, ", real ? " + 0" : "");
		}
	}
	sc_db_putf(sql, SC_COLUMNS_OFFSET);
}

static void put_ids(struct sc_db_text *sql, const struct sc_iceberg_field *fields, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		sc_db_put_name(sql, fields[i].name);
		sc_db_putf(sql, ": {" SC_DB_FIELD_ID ": %d, ", fields[i].id);
		put_ids(sql, fields[i].children, fields[i].child_count);
		sc_db_putf(sql, "}, ");
	}
}

/* The most 8-byte words that a row occupies in vectors, apart from long strings and lists. */
static size_t row_words(const struct sc_iceberg_field *fields, size_t count)
{
	size_t words = 0;

	for (size_t i = 0; i < count; i++)
		words += (fields[i].type <= SC_ICEBERG_DOUBLE ? 1 : 2) +
			 row_words(fields[i].children, fields[i].child_count);
	return words;
}

static void put_options(struct sc_db_text *sql, const struct sc_columns *columns)
{
	size_t words = row_words(columns->fields, columns->count);
	size_t bytes = DICTIONARIES_BYTES / (words ? words : 1);
	size_t values = bytes / 64 < DICTIONARY_MAX ? bytes / 64 : DICTIONARY_MAX;

	sc_db_putf(sql, " (" FORMAT ", ");
	sc_db_put_dictionary_limit(sql, values);
	sc_db_putf(sql, "STRING_DICTIONARY_PAGE_SIZE_LIMIT %zu, ", bytes);
	/* Empty vectors count too, and would end the row groups of a wide table at once. */
	sc_db_putf(sql, "ROW_GROUP_SIZE_BYTES %" PRIu64 ", ",
		   ROW_GROUP_BYTES + 8 * words * sc_duckdb.vector_size());
	sc_db_putf(sql, "FIELD_IDS {");
	put_ids(sql, columns->fields, columns->count);
	sc_db_putf(sql, "})");
}

/* Consecutive rows in the sort order. */
struct slice {
	uint64_t skip, rows;
};

/* SLICE may be NULL. */
static int copy(struct sc_parquet *p, const struct sc_parquet_job *job, const struct slice *slice,
		uint64_t *ret_rows, struct sc_err *err)
{
	const struct sc_columns *columns = p->source->columns;
	struct sc_db_text sql = SC_DB_TEXT;
	int rc, reset;

	if (job->sort.ids[0])
		sc_db_putf(&sql, SET_MEMORY(SORT_MEMORY) "; ");
	sc_db_putf(&sql, "COPY (SELECT ");
	put_names(&sql, columns);
	put_input(&sql, columns, job);
	if (slice) {
		sc_db_putf(&sql, " WHERE " SC_COLUMNS_OFFSET " IN (SELECT " SC_COLUMNS_OFFSET);
		put_input(&sql, columns, job);
		put_order(&sql, columns, &job->sort);
		sc_db_putf(&sql, " LIMIT %" PRIu64 " OFFSET %" PRIu64 ")", slice->rows,
			   slice->skip);
	}
	put_order(&sql, columns, &job->sort);
	sc_db_putf(&sql, ") TO ");
	sc_db_put_target(&sql, job->path);
	put_options(&sql, columns);
	rc = query_count(p, &sql, ret_rows, err);
	reset = sc_db_run(p->db, SET_MEMORY(STREAM_MEMORY), WRITE, NULL, rc < 0 ? NULL : err);
	return rc < 0 ? rc : reset;
}

/* Starts again without the sort if the rows are too large for it. */
static int copy_adapting(struct sc_parquet *p, struct sc_parquet_job job,
			 struct sc_iceberg_file *file, struct sc_err *err)
{
	uint64_t rows = p->source->rows_read, offsets = p->source->offsets_read;
	int rc = copy(p, &job, NULL, &file->rows, err);

	if (rc == SC_E_NOMEM && job.sort.ids[0]) {
		job.sort = (struct sc_iceberg_sort){ 0 };
		p->source->rows_read = rows;
		p->source->offsets_read = offsets;
		rc = copy(p, &job, NULL, &file->rows, err);
	}
	file->sort = job.sort;
	return rc;
}

/* Writes COUNT sorted slices of the file at job->path. The caller frees PATHS, also on failure. */
static int write_slices(struct sc_parquet *p, const struct sc_parquet_job *job, uint64_t rows,
			char **paths, size_t count, struct sc_err *err)
{
	struct slice slice = { .rows = (rows + count - 1) / count };
	struct sc_parquet_job part = *job;
	int rc = 0;

	part.inputs = &job->path;
	part.input_count = 1;
	for (size_t i = 0; rc == 0 && i < count; i++, slice.skip += slice.rows) {
		char *path;

		if (asprintf(&path, "%s/slice-%zu", sc_db_temp_dir(p->db), i) < 0)
			return sc_err_nomem(err, WRITE);
		part.path = paths[i] = path;
		rc = copy(p, &part, &slice, &rows, err);
	}
	return rc;
}

/*
 * DuckDB's sort runs out of memory with rows of a few KiB, although it spills. This sorts the
 * unsorted file in slices of four row groups. If those are too large as well, it stays unsorted.
 */
static int sort_in_slices(struct sc_parquet *p, const struct sc_parquet_job *job,
			  struct sc_iceberg_file *file, struct sc_err *err)
{
	char *paths[SLICES_MAX] = { NULL };
	struct sc_parquet_job join = { .path = job->path,
				       .from = job->from,
				       .end = job->end,
				       .inputs = (const char *const *)paths };
	struct sc_db_text sql = SC_DB_TEXT;
	uint64_t count = 0, rows;
	int rc;

	sc_db_putf(&sql, "SELECT (num_row_groups + 3) // 4 FROM parquet_file_metadata(");
	sc_db_put_path(&sql, job->path);
	sc_db_putf(&sql, ")");
	rc = query_count(p, &sql, &count, err);
	if (rc < 0 || !count || count > SLICES_MAX || !*sc_db_temp_dir(p->db))
		return rc;
	rc = write_slices(p, job, file->rows, paths, count, err);
	if (rc == 0) {
		join.input_count = count;
		file->sort = job->sort;
		rc = copy(p, &join, NULL, &rows, err);
	} else if (rc == SC_E_NOMEM) {
		rc = 0;
	}
	for (size_t i = 0; i < count && paths[i]; i++) {
		sc_sys_unlink(paths[i]);
		free(paths[i]);
	}
	return rc;
}

static int add_chunk(void *stats, duckdb_data_chunk chunk)
{
	return sc_file_stats_add(stats, chunk);
}

/* Decodes every value, so that a file that cannot be read is never committed. */
static int read_back(struct sc_parquet *p, const char *path, struct sc_iceberg_file *file,
		     struct sc_err *err)
{
	const uint64_t written = file->rows;
	struct sc_db_text sql = SC_DB_TEXT;
	struct stat st;
	int rc;

	if (stat(path, &st) < 0)
		return sc_err_sys(err, SC_E_IO, errno, WRITE);
	file->size = (uint64_t)st.st_size;
	sc_file_stats_free(p->stats);
	p->stats = sc_file_stats_new(p->source->columns);
	if (!p->stats)
		return sc_err_nomem(err, WRITE);
	sc_db_putf(&sql, "SELECT ");
	put_names(&sql, p->source->columns);
	sc_db_putf(&sql, " FROM read_parquet(");
	sc_db_put_path(&sql, path);
	sc_db_putf(&sql, ", hive_partitioning = false)");
	rc = sc_db_stream_text(p->db, &sql, "cannot read back", add_chunk, p->stats, err);
	if (rc < 0)
		return rc;
	if (sc_file_stats_finish(p->stats, file) < 0)
		return sc_err_nomem(err, WRITE);
	if (file->rows != written)
		return sc_err_set(err, SC_E_IO, WRITE,
				  "it does not have the %" PRIu64 " rows written", written);
	return 0;
}

static int name_file(int rc, const char *path, struct sc_err *err)
{
	if (rc < 0 && err && !err->object[0])
		sc_err_on(err, "Parquet file", path);
	if (rc == SC_E_IO && err && !err->next[0])
		sc_err_next(err, "check the free space on its disk, and retry");
	return rc;
}

int sc_parquet_write(struct sc_parquet *p, const struct sc_parquet_job *job,
		     struct sc_iceberg_file *file, struct sc_err *err)
{
	int rc = copy_adapting(p, *job, file, err);

	if (rc == 0 && job->sort.ids[0] && !file->sort.ids[0])
		rc = sort_in_slices(p, job, file, err);
	if (rc == 0)
		rc = sc_extents_add(p->db, job->path, p->source->columns, job->from, err);
	if (rc == 0)
		rc = read_back(p, job->path, file, err);
	if (rc < 0)
		sc_sys_unlink(job->path);
	return name_file(rc, job->path, err);
}

struct digest {
	uint64_t rows, hash;
};

/* It does not depend on the order of the rows. */
static int digest(struct sc_parquet *p, const struct sc_parquet_job *job, struct digest *ret_digest,
		  struct sc_err *err)
{
	struct sc_db_text sql = SC_DB_TEXT;
	struct row row = { 0 };
	int rc;

	/* The inner hash adds its last column by XOR, so alone it would miss swapped values. */
	sc_db_putf(&sql, "SELECT count(*), coalesce(bit_xor(hash(hash(");
	put_names(&sql, p->source->columns);
	sc_db_putf(&sql, "))), 0)::UBIGINT");
	put_input(&sql, p->source->columns, job);
	rc = query_row(p, &sql, VERIFY, &row, err);
	if (rc < 0)
		return rc;
	ret_digest->rows = next_u64(&row);
	ret_digest->hash = next_u64(&row);
	row_done(&row);
	return 0;
}

int sc_parquet_verify(struct sc_parquet *p, const char *path, uint64_t from, uint64_t end,
		      struct sc_err *err)
{
	struct sc_parquet_job job = { .from = from, .end = end, .inputs = &path };
	struct digest log = { 0 }, file = { 0 };
	int rc = digest(p, &job, &log, err);

	job.input_count = 1;
	if (rc == 0)
		rc = digest(p, &job, &file, err);
	if (rc == 0 && file.rows != log.rows)
		rc = sc_err_set(err, SC_E_DATA, VERIFY,
				"it has %" PRIu64 " rows from offset %" PRIu64 " to %" PRIu64
				", and the log has %" PRIu64,
				file.rows, from, end - 1, log.rows);
	else if (rc == 0 && file.hash != log.hash)
		rc = sc_err_set(err, SC_E_DATA, VERIFY,
				"its values differ from the log's between offsets %" PRIu64
				" and %" PRIu64,
				from, end - 1);
	return name_file(rc, path, err);
}
