/* inferred.c: one set of inferred columns for both tables, found before either of them changes. */
#include "table/upkeep/upkeep_internal.h"

/* Leaves *TABLE NULL if its metadata is damaged: all rows are then read again. */
static int open_to_read(const struct sc_upkeep_side *side, struct sc_iceberg **table,
			struct sc_err *err)
{
	struct sc_iceberg_options options = side->options;
	int rc;

	options.write = false;
	rc = sc_iceberg_open(side->store, &options, table, err);
	return rc == SC_E_DATA || rc == SC_E_CONFIG ? 0 : rc; /* the writer repairs or refuses it */
}

static struct sc_span inference_of(const struct sc_iceberg *table)
{
	return table ? sc_iceberg_view(table)->inferred : SC_SPAN("");
}

bool sc_upkeep_was_inferred(const struct sc_upkeep *u)
{
	struct sc_iceberg *table = NULL;
	struct sc_err ignored;
	bool inferred = open_to_read(&u->local, &table, &ignored) == 0 && inference_of(table).len;

	sc_iceberg_close(table);
	return inferred;
}

static int skip_files(const struct sc_upkeep *u, const struct sc_upkeep_side *side,
		      const struct sc_iceberg *table, struct sc_inference *inference,
		      struct sc_err *err)
{
	const struct sc_iceberg_view *view;
	size_t current;
	int rc = 0;

	if (!sc_inference_includes(inference, inference_of(table)))
		return 0;
	view = sc_iceberg_view(table);
	current = sc_upkeep_current_files(u, side, view);
	for (size_t i = 0; rc == 0 && i < view->file_count; i++)
		if (!sc_upkeep_is_obsolete(u, side, view, i, current))
			rc = sc_inference_skip(inference, view->files[i].first,
					       view->files[i].last + 1, err);
	return rc;
}

/* Reads the range of FILE as its conversion will, which omits rows that have no intact copy. */
static int read_rows(const struct sc_upkeep *u, const struct sc_upkeep_side *side,
		     const struct sc_iceberg_file *file, struct sc_inference *inference,
		     struct sc_err *err)
{
	struct sc_history *history = NULL;
	int rc = sc_history_open(sc_upkeep_place(u, side, file), SC_HISTORY_NOTED, u->job->store,
				 &history, err);

	for (uint64_t at = file->first; rc == 0 && at <= file->last;) {
		rc = sc_inference_read(inference, history, at, file->last + 1, err);
		if (rc != SC_E_DATA || err->last < at)
			break;
		at = err->last < file->last ? err->last + 1 : file->last + 1;
		rc = 0;
	}
	sc_history_close(history);
	return rc;
}

static int read_segments(const struct sc_upkeep *u, const struct sc_upkeep_side *side,
			 struct sc_inference *inference, struct sc_err *err)
{
	const struct sc_sealed *segments = side->segments;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < side->count; i++) {
		struct sc_iceberg_file adjacent = { .first = segments[i].first };

		while (i + 1 < side->count && segments[i + 1].first <= segments[i].last + 1)
			i++;
		adjacent.last = segments[i].last;
		if (adjacent.first < side->summary.first)
			adjacent.first = side->summary.first;
		if (adjacent.first <= adjacent.last)
			rc = read_rows(u, side, &adjacent, inference, err);
	}
	return rc;
}

int sc_upkeep_infer(struct sc_upkeep *u, int *remote, struct sc_err *remote_err, struct sc_err *err)
{
	struct sc_iceberg *local = NULL, *archived = NULL;
	struct sc_inference *inference = NULL;
	int rc = open_to_read(&u->local, &local, err);

	if (*remote == 0 && u->remote.archive)
		*remote = open_to_read(&u->remote, &archived, remote_err);
	if (rc == 0)
		rc = sc_inference_new(u->columns, inference_of(archived), inference_of(local),
				      u->job->store, &inference, err);
	if (rc == 0) {
		sc_inference_watch(inference, &u->report->retypes);
		rc = skip_files(u, &u->local, local, inference, err);
	}
	if (rc == 0)
		rc = skip_files(u, &u->remote, archived, inference, err);
	if (rc == 0)
		rc = read_segments(u, &u->local, inference, err);
	if (rc == 0 && *remote == 0 && u->remote.archive) {
		*remote = read_segments(u, &u->remote, inference, remote_err);
		if (*remote == SC_E_NOMEM) /* a row may be half added */
			rc = sc_err_nomem(err, "cannot infer columns");
	}
	if (rc == 0)
		rc = sc_inference_finish(inference, sc_log_path(u->log), err);
	sc_inference_free(inference);
	sc_iceberg_close(archived);
	sc_iceberg_close(local);
	return rc;
}
