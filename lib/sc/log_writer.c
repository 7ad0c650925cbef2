/* The writer of <sc/log.h>. */
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/sys.h"
#include "log/log.h"
#include "sc/common_internal.h"
#include "sc/log.h"

#define BATCH_MAX_MIB 256u

struct sc_log_writer {
	struct sc_log *log;
	struct sc_bytes text; /* the rows of the current batch, in their stored form */
	uint32_t *lens;
	size_t lens_cap;
};

static bool is_log(const char *path)
{
	char file[PATH_MAX];

	return snprintf(file, sizeof(file), "%s/log.json", path) < PATH_MAX &&
	       access(file, F_OK) == 0;
}

int sc_log_writer_create(const char *path, const char *schema, struct sc_log_writer **ret_writer,
			 struct sc_error *error)
{
	struct sc_log_settings settings = { .schema = sc_span_str(schema ? schema : "") };
	struct sc_err err;
	int rc;

	if (!path || !*path || (schema && !*schema) || !ret_writer)
		return sc_api_fail_null(error, __func__);
	rc = sc_log_create(path, &settings, &err);
	if (rc == SC_E_CANTCREAT && is_log(path))
		return sc_api_fail_as(error, SC_ERROR_EXISTS, &err);
	if (rc == SC_E_CONFIG || rc == SC_E_DATA)
		return sc_api_fail_as(error, SC_ERROR_INVALID, &err);
	return rc < 0 ? sc_api_fail(error, &err) : sc_log_writer_open(path, ret_writer, error);
}

int sc_log_writer_open(const char *path, struct sc_log_writer **ret_writer, struct sc_error *error)
{
	struct sc_log_writer *writer;
	struct sc_err err;

	if (!path || !*path || !ret_writer)
		return sc_api_fail_null(error, __func__);
	writer = sc_calloc(1, sizeof(*writer));
	if (!writer)
		return sc_api_fail_errno(error, ENOMEM, "cannot open the log");
	if (sc_log_open(path, SC_LOG_APPEND, &writer->log, &err) < 0) {
		free(writer);
		return sc_api_fail(error, &err);
	}
	sc_bytes_init(&writer->text, BATCH_MAX_MIB << 20);
	*ret_writer = writer;
	return 0;
}

/* A rejected row is SC_E_USAGE, which keeps it apart from damage to the log. */
static int add_row(struct sc_log_writer *writer, size_t index, struct sc_span row,
		   struct sc_err *err)
{
	size_t before = writer->text.len, limit = sc_log_message_max(writer->log);
	int rc = sc_row_project(sc_log_schema(writer->log), row, &writer->text, err);
	size_t len = writer->text.len - before;

	if (rc == SC_E_NOMEM && !writer->text.full)
		return sc_err_nomem(err, "cannot append to the log");
	if (rc == SC_E_NOMEM) {
		sc_err_set(err, SC_E_USAGE, "", "the batch exceeds %u MiB", BATCH_MAX_MIB);
		sc_err_next(err, "split it");
	} else if (rc >= 0 && len > limit) {
		sc_err_set(err, SC_E_USAGE, "", "it has %zu bytes, and the limit is %zu", len,
			   limit);
		sc_err_next(err, "raise it with sc-log migrate --max-message");
	} else if (rc >= 0) {
		writer->lens[index] = (uint32_t)len;
		return 0;
	}
	err->code = SC_E_USAGE;
	snprintf(err->tried, sizeof(err->tried), "cannot append row %zu to", index + 1);
	return sc_err_on(err, "log", sc_log_path(writer->log));
}

static int commit_rows(struct sc_log_writer *writer, const char *const *rows, const size_t *sizes,
		       size_t count, struct sc_log_commit *ret_commit, struct sc_err *err)
{
	struct sc_log_rows batch = { .lens = writer->lens, .count = count };
	int rc = sc_log_reload(writer->log, err);

	sc_bytes_clear(&writer->text);
	for (size_t i = 0; rc >= 0 && i < count; i++)
		rc = add_row(writer, i, sc_span(rows[i], sizes ? sizes[i] : strlen(rows[i])), err);
	batch.text = sc_bytes_span(&writer->text);
	return rc < 0 ? rc : sc_log_append(writer->log, &batch, ret_commit, err);
}

int sc_log_writer_append_batch(struct sc_log_writer *writer, const char *const *rows,
			       const size_t *sizes, size_t count, uint64_t *ret_first,
			       struct sc_error *error)
{
	struct sc_log_commit commit;
	struct sc_err err;
	int rc;

	if (!writer || !rows || !count)
		return sc_api_fail_null(error, __func__);
	for (size_t i = 0; i < count; i++)
		if (!rows[i])
			return sc_api_fail_null(error, __func__);
	if (SC_ARRAY_RESERVE(writer->lens, writer->lens_cap, count) < 0)
		return sc_api_fail_errno(error, ENOMEM, "cannot append to the log");
	do
		rc = commit_rows(writer, rows, sizes, count, &commit, &err);
	while (rc == SC_E_STALE); /* the schema changed between validation and commit */
	if (rc == SC_E_REFUSED && sc_log_retirement(writer->log).end_offset)
		return sc_api_fail_as(error, SC_ERROR_CLOSED, &err);
	if (rc < 0)
		return sc_api_fail(error, &err);
	if (ret_first)
		*ret_first = commit.first;
	return 0;
}

int sc_log_writer_append(struct sc_log_writer *writer, const char *json, size_t size,
			 uint64_t *ret_offset, struct sc_error *error)
{
	if (!writer || !json)
		return sc_api_fail_null(error, __func__);
	return sc_log_writer_append_batch(writer, &json, &size, 1, ret_offset, error);
}

void sc_log_writer_close(struct sc_log_writer *writer)
{
	if (!writer)
		return;
	sc_log_close(writer->log);
	sc_bytes_done(&writer->text);
	free(writer->lens);
	free(writer);
}
