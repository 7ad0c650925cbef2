/* cast/wire/progress.c: see cast/wire/progress.h. */
#include "cast/wire/progress.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/jsonw.h"
#include "json/scan.h"

#define ACCEPTS_REPORTS SC_PROGRESS_HEADER ": 1\r\n"

int sc_progress_build(const struct sc_progress_report *report, struct sc_bytes *out)
{
	struct sc_jsonw w = sc_jsonw_bytes(out);

	sc_jsonw_object(&w, NULL);
	sc_jsonw_str(&w, "stream_id", report->stream_id);
	sc_jsonw_u64(&w, "finished", report->finished);
	if (report->name[0])
		sc_jsonw_str(&w, "name", report->name);
	if (report->set_aside)
		sc_jsonw_u64(&w, "set_aside", report->set_aside);
	if (report->name[0] && report->run.started_us) {
		sc_jsonw_u64(&w, "run", report->run.started_us);
		sc_jsonw_u64(&w, "follows", report->run.follows);
		sc_jsonw_u64(&w, "end", report->run.end);
		if (report->run.keeps_failing)
			sc_jsonw_bool(&w, "failing", true);
	}
	return sc_jsonw_finish(&w);
}

static struct sc_consumer_run parse_run(const struct sc_json *report)
{
	uint64_t started_us = 0, follows = 0, end = SC_RUN_UNFINISHED;

	sc_json_get_u64(report, "run", &started_us);
	sc_json_get_u64(report, "follows", &follows);
	sc_json_get_u64(report, "end", &end);
	return (struct sc_consumer_run){ .started_us = started_us,
					 .follows = follows != 0,
					 .keeps_failing = sc_json_get_true(report, "failing"),
					 .end = end <= SC_RUN_INTERRUPTED ? (enum sc_run_end)end
									  : SC_RUN_FAILED };
}

bool sc_progress_parse(struct sc_span text, struct sc_progress_report *ret_report)
{
	struct sc_progress_report r = { .finished = 0 };
	struct sc_json value, name;

	if (sc_json_scan(text, &value, NULL) < 0 ||
	    !sc_json_get_u64(&value, "finished", &r.finished) ||
	    !sc_json_get_text(&value, "stream_id", r.stream_id, sizeof(r.stream_id)))
		return false;
	if (sc_json_get(&value, "name", &name) &&
	    !(sc_json_get_text(&value, "name", r.name, sizeof(r.name)) &&
	      sc_consumer_name_valid(sc_span_str(r.name))))
		return false;
	sc_json_get_u64(&value, "set_aside", &r.set_aside);
	r.run = parse_run(&value);
	*ret_report = r;
	return true;
}

const char *sc_progress_fields(struct sc_last_run last, char text[SC_PROGRESS_FIELDS_SIZE])
{
	if (!last.exists)
		return ACCEPTS_REPORTS;
	snprintf(text, SC_PROGRESS_FIELDS_SIZE,
		 ACCEPTS_REPORTS SC_LAST_RUN_HEADER ": {\"finished\":%" PRIu64
						    ",\"failing\":%s,\"stale\":%s}\r\n",
		 last.finished, last.failing ? "true" : "false",
		 last.may_be_stale ? "true" : "false");
	return text;
}

struct sc_last_run sc_progress_parse_last_run(struct sc_span text)
{
	struct sc_last_run last = { .exists = false };
	struct sc_json value;

	if (sc_json_scan(text, &value, NULL) < 0 ||
	    !sc_json_get_u64(&value, "finished", &last.finished))
		return last;
	last.exists = true;
	last.failing = sc_json_get_true(&value, "failing");
	last.may_be_stale = sc_json_get_true(&value, "stale");
	return last;
}
