/*
 * log/seal/leftover.c: rows in files that the index no longer names.
 *
 * A killed seal or compaction leaves its inputs, and a damaged journal stays after its intact rows
 * are sealed, so that an intact one can be put in its place.
 */
#include <sys/param.h>

#include "log/seal/seal_internal.h"

static int read_journal(struct sc_log *log, uint64_t name, const struct sc_leftover_sink *sink,
			struct sc_err *err)
{
	struct sc_walk walk;
	struct sc_block block;
	struct sc_anchor anchor;
	struct sc_span exts;
	const char *data;
	int rc = sc_walk_anchor(&walk, log, name, &block, &anchor, &exts, err);

	if (rc == 1 && !sc_span_is(anchor.stream_id, log->settings.stream_id))
		rc = 0;
	walk.limit = INT64_MAX;
	while (rc == 1 && (rc = sc_walk_next(&walk, SC_WALK_CHECK, &block, &data, err)) == 1) {
		struct sc_run run = sc_block_run(&block, data);

		if (run.rows && run.last >= *sink->from) {
			sc_run_drop(&run, *sink->from);
			rc = sink->add(sink->arg, &run);
		}
	}
	sc_walk_close(&walk);
	return rc;
}

static int read_segment(struct sc_log *log, const struct sc_tier_name *name,
			const struct sc_leftover_sink *sink, struct sc_err *err)
{
	struct sc_tier *tier = NULL;
	struct sc_run run;
	int rc = sc_tier_open(log, name->first, name->last, &tier, err);

	if (rc < 0)
		return rc;
	sc_segment_seek(tier->segment, *sink->from);
	while ((rc = sc_segment_next(tier->segment, 0, &run, err)) == 1 &&
	       sink->add(sink->arg, &run))
		;
	sc_tier_close(tier);
	return rc;
}

static int unless_unreadable(int rc, const struct sc_err *why)
{
	return rc == SC_E_DATA || rc == SC_E_NOLOG || sc_err_is_bad_sector(why) ? 0 : MIN(rc, 0);
}

int sc_leftover_read(struct sc_log *log, const struct sc_leftover_sink *sink, struct sc_err *err)
{
	struct sc_tier_names segments = { .items = NULL };
	struct sc_names journals = { NULL, 0 };
	struct sc_err why = { .code = 0 };
	int rc = sc_tier_list(log, &segments, &why);

	if (rc == 0)
		rc = sc_journal_list(log, &journals, NULL, &why);
	for (size_t i = 0; rc == 0 && i < segments.count; i++) {
		const struct sc_tier_name *name = &segments.items[i];

		if (name->first <= *sink->from && *sink->from <= name->last)
			rc = unless_unreadable(read_segment(log, name, sink, &why), &why);
	}
	for (size_t i = 0; rc == 0 && i + 1 < journals.count; i++) {
		const uint64_t name = journals.items[i];

		if (name <= *sink->from && *sink->from < journals.items[i + 1])
			rc = unless_unreadable(read_journal(log, name, sink, &why), &why);
	}
	sc_journal_list_done(&journals);
	sc_tier_list_done(&segments);
	if (rc < 0 && err)
		*err = why;
	return rc;
}
