/* The writer of <sc/log.h>. */
#include <errno.h>
#include <stdlib.h>

#include "base/sys.h"
#include "log/batch.h"
#include "sc/common_internal.h"
#include "sc/log.h"

#define BATCH_MAX_MIB 256u

struct sc_log_writer {
	struct sc_log *log;
	struct sc_batch batch;
};

/* The arguments of one append, which are one group. */
struct input {
	const char *const *rows;
	const size_t *sizes;
	size_t count;
};

/* A rejected row is SC_E_USAGE, which keeps it apart from damage to the log. */
static int add_rows(void *arg, struct sc_batch *batch, const struct sc_batch_group *group,
		    struct sc_err *err)
{
	const struct sc_log_writer *writer = arg;
	const struct input *in = group->object;

	for (size_t i = 0; i < in->count; i++) {
		size_t size = in->sizes ? in->sizes[i] : strlen(in->rows[i]);
		struct sc_batch_row row = { .json = sc_span(in->rows[i], size) };
		int rc = sc_batch_add(batch, i ? NULL : group, &row, err);

		if (rc == 0)
			continue;
		if (rc == SC_E_NOMEM && !batch->text.full)
			return sc_err_nomem(err, "cannot append to the log");
		if (rc == SC_E_NOMEM) {
			sc_err_set(err, SC_E_USAGE, "", "the batch exceeds %u MiB", BATCH_MAX_MIB);
			sc_err_next(err, "split it");
		}
		err->code = SC_E_USAGE;
		snprintf(err->tried, sizeof(err->tried), "cannot append row %zu to", i + 1);
		return sc_err_on(err, "log", sc_log_path(writer->log));
	}
	return 0;
}

int sc_log_writer_create(const char *path, const char *schema, struct sc_log_writer **ret_writer,
			 struct sc_error *error)
{
	struct sc_log_settings settings = { .schema = sc_span_str(schema ? schema : "") };
	struct sc_err err;
	int rc;

	if (!path || !*path || (schema && !*schema) || !ret_writer)
		return sc_api_fail_null(error, __func__);
	rc = sc_api_refuse_url(path,
			       "specify a local path; for a bucket, use sc-log create --store, "
			       "or streams with sc_streams_open_bucket",
			       error);
	if (rc < 0)
		return rc;
	rc = sc_log_create(path, &settings, &err);
	if (rc == SC_E_CANTCREAT && sc_log_exists(path))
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
	sc_batch_init(&writer->batch, BATCH_MAX_MIB << 20, add_rows, writer);
	*ret_writer = writer;
	return 0;
}

static int commit_rows(struct sc_log_writer *writer, struct input *in,
		       struct sc_log_commit *ret_commit, struct sc_err *err)
{
	struct sc_batch *batch = &writer->batch;
	int rc;

	sc_batch_clear(batch);
	rc = sc_batch_reload(batch, writer->log, err);
	if (rc >= 0)
		rc = add_rows(writer, batch, &(struct sc_batch_group){ .object = in }, err);
	while (rc >= 0) {
		rc = sc_batch_commit(batch, writer->log, (struct sc_log_rows){ 0 },
				     SC_BATCH_MESSAGES, ret_commit, err);
		if (rc != SC_E_STALE)
			break;
		rc = sc_batch_reload(batch, writer->log, err);
	}
	return rc;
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
	rc = commit_rows(writer, &(struct input){ rows, sizes, count }, &commit, &err);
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
	sc_batch_done(&writer->batch);
	free(writer);
}
