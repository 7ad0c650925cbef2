/* archive.c: info and verify for an archive, without its log. */
#include <inttypes.h>

#include "base/file.h"
#include "history/history.h"
#include "history/outages.h"
#include "overview.h"
#include "sc-log.h"

struct description {
	struct sc_archive_state state;
	struct sc_settings settings;
	struct sc_span schema;     /* the current one; may be empty */
	int64_t first_us, last_us; /* 0: unknown */
	uint64_t rows;
	bool knows_rows;
};

static int open_archive(const char *place, struct sc_history **ret_history, struct sc_err *err)
{
	static const struct sc_store_settings settings = { .patience = SC_PATIENCE_UNDER_WAY,
							   .from_earliest = true,
							   .warn = sc_say_warning };
	char url[SC_STORE_URL_SIZE];
	int rc = sc_store_locate(&place, url, err);

	return rc < 0 ? rc : sc_history_open(place, SC_HISTORY_NOTED, &settings, ret_history, err);
}

/* A replay from beyond the end is merely empty, but rows that are absent must not pass as verified. */
static int check_start(struct sc_history *history, uint64_t from, struct sc_err *err)
{
	uint64_t first, next;
	int rc = sc_history_bounds(history, &first, &next, err);

	if (rc < 0 || from <= next)
		return rc;
	sc_err_set(err, SC_E_REFUSED, "cannot verify", "it ends before offset %" PRIu64, next);
	sc_err_on(err, "archive", sc_history_name(history));
	sc_err_field_str(err, "why", "ahead");
	return sc_err_next(err, "specify a lower --from, or verify the log");
}

int verify_archive(const struct verify_opts *o, const char *place, bool is_named,
		   struct sc_err *err)
{
	const struct sc_selection rows = {
		.range = { .from = o->from,
			   .from_given = o->from != 0,
			   .to = o->to,
			   .to_given = o->to_given },
	};
	struct sc_history *history = NULL;
	struct sc_log_proof proof;
	uint64_t from = 0, end = 0;
	int rc = open_archive(place, &history, err);

	if (rc < 0)
		return rc;
	rc = check_start(history, o->from, err);
	if (rc == 0)
		rc = sc_history_select_to_verify(history, rows, &from, &end, err);
	if (rc == 0) {
		sc_meter_expect(from < end ? end - from : 0, 0);
		rc = sc_history_verify(history, from, end, sc_say_warning, &proof, err);
		sc_meter_end();
	}
	if (rc >= 0)
		sc_log_proof_write(stdout, is_named ? place : nullptr, &proof, o->common.json,
				   false);
	sc_history_close(history);
	return rc;
}

static int count_rows(struct sc_archive *archive, struct description *d, struct sc_err *err)
{
	struct sc_log_point start = { .rows = 0 };
	int rc;

	rc = sc_archive_state(archive).first_offset == 1 ? 1
							 : sc_archive_start(archive, &start, err);
	if (rc != 1)
		return rc;
	rc = sc_archive_count_rows(archive, &d->rows, err);
	d->knows_rows = rc >= 0 && d->rows >= start.rows;
	d->rows -= start.rows;
	return rc;
}

/* A damaged or offline object is only a warning, so that the rest of the report is printed. */
static int tolerate_damage(int rc, const struct sc_err *err)
{
	const bool is_offline = rc < 0 && sc_err_has_cause(err, SC_CAUSE_OFFLINE);

	if (rc != SC_E_DATA && rc != SC_E_REFUSED && !is_offline)
		return rc < 0 ? rc : 0;
	sc_say_warning(err);
	return 0;
}

/* Moves *OFFSET to the row that was read, since a range may begin with an offset gap. */
static int read_time(struct sc_archive *archive, uint64_t *offset, int64_t *ret_us,
		     struct sc_err *err)
{
	return tolerate_damage(sc_archive_find_row(archive, *offset, offset, ret_us, err), err);
}

static int read_description(struct sc_archive *archive, struct description *d, struct sc_err *err)
{
	int rc = sc_archive_settings(archive, &d->settings, err);
	bool knows_start;

	if (rc < 0)
		return rc;
	d->schema = sc_settings_schema(&d->settings).text;
	d->state = sc_archive_state(archive);
	d->knows_rows = !d->state.last_offset;
	if (!d->state.last_offset)
		return 0;
	rc = read_time(archive, &d->state.first_offset, &d->first_us, err);
	/* The count of an archive that begins at offset 1 does not need its first segment. */
	knows_start = d->first_us ||
		      (d->state.first_offset == 1 && sc_err_has_cause(err, SC_CAUSE_OFFLINE));
	if (rc == 0)
		rc = read_time(archive, &d->state.last_offset, &d->last_us, err);
	if (rc == 0 && knows_start && d->last_us)
		rc = tolerate_damage(count_rows(archive, d, err), err);
	return rc;
}

/* A failure is only a warning, so that the rest of the report is printed. */
static struct sc_bytes read_outages(struct sc_history *history)
{
	struct sc_bytes text = SC_OUTAGES_TEXT;
	struct sc_err err;

	if (sc_history_outages(history, &text, &err) < 0) {
		sc_say_warning(&err);
		if (sc_outages_normalize(&text, &err) < 0) /* a download may be incomplete */
			sc_bytes_clear(&text);
	}
	return text;
}

static void print_json(const char *place, struct sc_history *history, const struct description *d)
{
	const struct sc_archive_state *s = &d->state;
	struct sc_jsonw w = sc_jsonw_file(stdout);
	char name[NAME_MAX + 1] = "";

	sc_path_base(sc_store_is_url(place) ? s->url : place, name, sizeof(name));
	sc_jsonw_object(&w, NULL);
	sc_jsonw_str(&w, "name", name);
	sc_jsonw_str(&w, "url", s->url);
	sc_jsonw_str(&w, "stream_id", s->stream_id);
	sc_jsonw_u64_or_null(&w, "first", s->last_offset, s->first_offset);
	sc_jsonw_u64_or_null(&w, "last", s->last_offset, s->last_offset);
	sc_jsonw_u64(&w, "next", s->next_offset);
	sc_jsonw_u64_or_null(&w, "rows", d->knows_rows, d->rows);
	sc_jsonw_i64_or_null(&w, "first_us", d->first_us, d->first_us);
	sc_jsonw_i64_or_null(&w, "last_us", d->last_us, d->last_us);
	sc_jsonw_span_or_null(&w, "host", sc_span_str(s->host));
	sc_jsonw_raw(&w, "schema", d->schema.len ? d->schema : SC_SPAN("null"));
	sc_retention_put(&d->settings.retention, &w);
	put_outages(read_outages(history), &w);
	sc_jsonw_finish_line(&w);
}

static void print_row(const char *label, uint64_t offset, int64_t time_us)
{
	printf("%s%" PRIu64 " at %s\n", label, offset,
	       time_us ? TIME_TEXT(time_us) : "an unknown time");
}

static void print_text(struct sc_history *history, const struct description *d)
{
	const struct sc_archive_state *s = &d->state;

	display_unwrapped("archive", sc_span_str(s->url));
	display_field("stream id", "%s", s->stream_id);
	if (d->knows_rows)
		display_field("rows", "%s", COUNT_TEXT(d->rows));
	if (display_is_terminal())
		display_field("size", "%s", BYTES_TEXT(s->file_bytes + s->shipped_bytes));
	if (s->last_offset) {
		print_row("first        ", s->first_offset, d->first_us);
		print_row("last         ", s->last_offset, d->last_us);
	}
	print_outages(read_outages(history));
	if (s->host[0]) {
		fputs("owner        a log on ", stdout);
		print_inline(stdout, s->host, 0);
		putchar('\n');
	}
	if (!sc_retention_is_empty(&d->settings.retention)) {
		fputs("retention   ", stdout);
		retention_print(&d->settings.retention);
		putchar('\n');
	}
	if (d->schema.len)
		display_unwrapped("schema", sc_span(d->schema.data, d->schema.len));
}

static void print_summary(const char *place, const struct description *d)
{
	print_inline(stdout, place, 0);
	if (d->state.last_offset)
		print_row(": archive, last ", d->state.last_offset, d->last_us);
	else
		puts(": archive, 0 rows");
}

static void add_to_table(struct overview *list, const char *place, const struct description *d)
{
	const struct overview_archive archive = {
		.rows = d->knows_rows ? COUNT_TEXT(d->rows) : DISPLAY_UNKNOWN,
		.owner = d->state.host,
		.bytes = d->state.file_bytes + d->state.shipped_bytes,
		.last_us = d->last_us,
		.is_empty = !d->state.last_offset,
	};

	overview_add_archive(list, sc_store_is_url(place) ? d->state.url : place, &archive);
}

int print_archive_info(const char *place, bool json, struct overview *list, struct sc_err *err)
{
	struct description d = { .rows = 0 };
	struct sc_history *history = NULL;
	struct sc_archive *archive = NULL;
	int rc = open_archive(place, &history, err);

	sc_settings_init(&d.settings);
	if (rc == 0)
		rc = sc_history_archive(history, &archive, err);
	if (rc == 0)
		rc = read_description(archive, &d, err);
	if (rc == 0 && json)
		print_json(place, history, &d);
	else if (rc == 0 && list && display_is_terminal())
		add_to_table(list, place, &d);
	else if (rc == 0 && list)
		print_summary(place, &d);
	else if (rc == 0)
		print_text(history, &d);
	sc_settings_done(&d.settings);
	sc_history_close(history);
	return rc;
}
