/* prepare.c: deciding from the log's record whether its tables need an update. */
#include <stdlib.h>

#include "table/upkeep/upkeep_internal.h"
#include "log/segments.h"

void sc_upkeep_note(struct sc_upkeep_step *step, uint64_t first, uint64_t last)
{
	if (!step->first || (first && first < step->first))
		step->first = first;
	if (last > step->last)
		step->last = last;
	step->done = true;
}

int sc_upkeep_apply(const struct sc_upkeep_request *request, const char *path,
		    struct sc_tables_settings *settings, struct sc_err *err)
{
	bool rebuild = request->rebuild;

	if (!settings->build[0]) {
		if (!request->enable && !rebuild) {
			if (!request->sort_by && !request->times_given && !request->infer)
				return 0;
			sc_err_set(err, SC_E_USAGE, SC_UPKEEP_TRIED, "the log has no table");
			sc_err_on(err, "log", path);
			return sc_err_next(err, "add --table");
		}
		settings->times = rebuild = true;
	}
	if (request->times_given && request->times != settings->times) {
		settings->times = request->times;
		rebuild = true;
	}
	if (request->infer_given && request->infer != settings->infer) {
		settings->infer = request->infer;
		rebuild = true;
	}
	if (rebuild)
		sc_uuid(settings->build);
	if (!request->sort_by || !strcmp(request->sort_by, settings->sort_by))
		return rebuild;
	snprintf(settings->sort_by, sizeof(settings->sort_by), "%s", request->sort_by);
	return 1;
}

int sc_upkeep_check(const struct sc_upkeep_job *job, const struct sc_tables_settings *settings,
		    struct sc_err *err)
{
	struct sc_history *history = NULL;
	struct sc_columns *columns = NULL;
	struct sc_iceberg_sort sort;
	int rc = sc_history_open(job->path, SC_HISTORY_NONE, NULL, &history, err);

	if (rc == 0)
		rc = sc_columns_read(history, settings->times, &columns, err);
	if (rc == 0 && !(settings->infer && columns->msg)) /* any key may still arrive */
		rc = sc_columns_sort(columns, settings->sort_by, &sort, err);
	if (rc == SC_E_USAGE && err) {
		snprintf(err->tried, sizeof(err->tried), "cannot sort the table of");
		sc_err_on(err, "log", job->path);
		if (!job->request.sort_by)
			sc_err_next(err, "an earlier --sort-by named it; add --no-sort-by, or "
					 "another --sort-by");
	}
	sc_columns_free(columns);
	sc_history_close(history);
	return rc < 0 ? rc : sc_duckdb_load(err);
}

static int resolve(const char *path, char ret_path[PATH_MAX], struct sc_err *err)
{
	return realpath(path, ret_path) ? 0 : sc_upkeep_file_error(err, "cannot find", "log", path);
}

int sc_upkeep_open_store(const char *path, struct sc_store **ret_store, struct sc_err *err)
{
	char real[PATH_MAX], url[SC_STORE_URL_SIZE];
	const char *location = real;
	int rc = resolve(path, real, err);

	if (rc == 0)
		rc = sc_store_locate(&location, url, err);
	return rc < 0 ? rc : sc_store_open(location, NULL, ret_store, err);
}

/* The count changes when a hole opens or is filled. */
static int add_offsets(void *arg, const struct sc_sealed *segment)
{
	struct sc_tables_summary *goal = arg;
	uint64_t first = segment->first > goal->first ? segment->first : goal->first;

	if (first <= segment->last && segment->last < goal->next)
		goal->offsets += segment->last + 1 - first;
	return 0;
}

static int add_local_offsets(struct sc_log *log, struct sc_tables_summary *goal, struct sc_err *err)
{
	struct sc_segments_total total;
	const struct sc_sealed *sum = &total.sum;
	int rc = sc_segments_total(log, &total, err);
	const bool has_every_offset = rc == 1 && sum->rows == sum->last + 1 - sum->first;

	if (has_every_offset && sum->last < goal->next)
		return add_offsets(goal, sum);
	return rc < 0 ? rc : sc_log_segments(log, add_offsets, goal, err);
}

int sc_upkeep_local_goal(struct sc_log *log, uint64_t floor, uint64_t next,
			 struct sc_tables_summary *goal, struct sc_err *err)
{
	struct sc_log_state state;
	int rc = sc_log_state(log, &state, err);

	if (rc < 0)
		return rc;
	goal->first = floor > state.first_offset ? floor : state.first_offset;
	goal->next = next > goal->first ? next : goal->first;
	goal->schema_version = sc_log_schema_version(log);
	rc = sc_upkeep_keep_lost(log, floor > state.floor ? floor : state.floor, goal, err);
	if (rc == 0)
		rc = add_local_offsets(log, goal, err);
	return rc < 0 ? rc : resolve(sc_log_path(log), goal->identity, err);
}

void sc_upkeep_archive_goal(const struct sc_archive *archive, struct sc_tables_summary *goal)
{
	struct sc_archive_host host = sc_archive_host(archive);
	const struct sc_archive_state state = sc_archive_state(archive);

	goal->first = host.first;
	goal->next = host.next;
	goal->schema_version = sc_log_schema_version(host.log);
	snprintf(goal->identity, sizeof(goal->identity), "%s %s", host.owner, state.url);
	goal->offsets += sc_archive_count_offsets(archive);
}

static bool is_current(const struct sc_tables_summary *have, const struct sc_tables_summary *goal)
{
	return have->first == goal->first && have->next == goal->next &&
	       have->offsets == goal->offsets && !have->unreadable &&
	       have->schema_version == goal->schema_version &&
	       !strcmp(have->identity, goal->identity) && (uint64_t)sc_wall_us() < have->due_us;
}

/* Whether the scrub selects the metadata of a table with the offsets of GOAL, or a file of VIEW. */
static bool has_scrub_work(struct sc_upkeep_range scrub, const struct sc_tables_summary *goal,
			   const struct sc_iceberg_view *view)
{
	bool found = sc_upkeep_scrubs(scrub, goal->first, 0);

	for (size_t i = 0; i < view->file_count; i++)
		found |= sc_upkeep_scrubs(scrub, goal->first, view->files[i].first);
	return found;
}

/* Each round also looks for files that are missing or have another size. */
static bool is_local_due(const struct sc_log *log, const struct sc_upkeep_job *job,
			 const struct sc_tables_summary *have, const struct sc_tables_summary *goal)
{
	struct sc_iceberg_options options = { .stream_id = sc_log_stream_id(log) };
	struct sc_iceberg *table = NULL;
	struct sc_store *store = NULL;
	bool due = !is_current(have, goal) || sc_upkeep_open_store(job->path, &store, NULL) < 0 ||
		   sc_iceberg_open(store, &options, &table, NULL) < 0 ||
		   sc_iceberg_verify(table, false, NULL) < 0 ||
		   (have->streamcast && !sc_iceberg_is_announced(table, sc_log_name(log))) ||
		   has_scrub_work(job->scrub[SC_UPKEEP_LOCAL], goal, sc_iceberg_view(table));

	sc_iceberg_close(table);
	sc_store_close(store);
	return due;
}

static bool is_archive_due(const struct sc_archive *archive, const struct sc_upkeep_job *job,
			   const struct sc_tables_summary *have,
			   const struct sc_tables_summary *goal)
{
	struct sc_upkeep_range scrub = job->scrub[SC_UPKEEP_ARCHIVE];
	struct sc_archive_host host = sc_archive_host(archive);
	struct sc_iceberg_options options = { .prefix = host.prefix };
	struct sc_iceberg *table = NULL;
	bool due;

	if (job->check_archive || !is_current(have, goal) ||
	    sc_upkeep_scrubs(scrub, goal->first, 0))
		return true;
	if (scrub.first >= scrub.next || scrub.next <= goal->first || scrub.first >= goal->next)
		return false;
	due = sc_iceberg_open(host.store, &options, &table, NULL) < 0 ||
	      has_scrub_work(scrub, goal, sc_iceberg_view(table));
	sc_iceberg_close(table);
	return due;
}

static void predict(const struct sc_tables_summary *have, const struct sc_tables_summary *goal,
		    bool deleted, struct sc_upkeep_step *steps)
{
	uint64_t from = !deleted && have->next > goal->first ? have->next : goal->first;

	if (deleted)
		steps[SC_UPKEEP_DELETE].done = have->location[0];
	else if (have->rows && have->first < goal->first)
		sc_upkeep_note(&steps[SC_UPKEEP_REMOVE], have->first,
			       (goal->first < have->next ? goal->first : have->next) - 1);
	if (from < goal->next)
		sc_upkeep_note(&steps[SC_UPKEEP_ADD], from, goal->next - 1);
}

int sc_upkeep_prepare(const struct sc_upkeep_moment *now, struct sc_upkeep_job *job,
		      struct sc_upkeep_report *report, struct sc_err *err)
{
	struct sc_tables_summary local = { .first = 0 }, remote = { .first = 0 };
	struct sc_log *log = now->log;
	struct sc_tables_record record;
	struct sc_err damage;
	int changed, rc = sc_upkeep_read_record(log, &record, &damage, err);
	struct sc_tables_settings settings = record.settings;
	bool rebuild;

	if (job->request.drop) {
		if (!now->dry)
			return 1;
		predict(&record.local, &local, true, report->steps[SC_UPKEEP_LOCAL]);
		predict(&record.archive, &remote, true, report->steps[SC_UPKEEP_ARCHIVE]);
		return 0;
	}
	changed = rc < 0 ? rc : sc_upkeep_apply(&job->request, job->path, &settings, err);
	if (changed < 0 || !settings.build[0])
		return changed;
	rc = sc_upkeep_local_goal(log, job->floor, now->sealed_next, &local, err);
	if (rc == 0 && now->archive)
		sc_upkeep_archive_goal(now->archive, &remote);
	if (rc < 0)
		return rc;
	if (!sc_upkeep_has_file(log, SC_UPKEEP_HINT) ||
	    (record.local.files && !sc_upkeep_has_file(log, "data")))
		memset(&record.local, 0, sizeof(record.local));
	job->archive = now->archive &&
		       (changed || now->archive_failed ||
			is_archive_due(now->archive, job, &record.archive, &remote));
	rc = changed || job->archive || is_local_due(log, job, &record.local, &local);
	if (!now->dry)
		return rc;

	if (now->archive_floor)
		remote.first = now->archive_floor;
	rebuild = strcmp(settings.build, record.settings.build) != 0;
	predict(&record.local, &local, rebuild, report->steps[SC_UPKEEP_LOCAL]);
	if (now->archive)
		predict(&record.archive, &remote, rebuild, report->steps[SC_UPKEEP_ARCHIVE]);
	return rc ? sc_upkeep_check(job, &settings, err) : 0;
}
