/* log/replica/entry.c: see log/replica/entry.h. */
#include "log/replica/entry.h"

#include <sys/param.h>

#include "base/endian.h"
#include "json/line.h"

#define ENTRY_TAG 'c'

enum { ENTRY_NUMBERS = 5, RUN_NUMBERS = 5, BASE_NUMBERS = 4, REVISION_NUMBERS = 3 };

/* Every record is some 64-bit numbers, then bytes. */
static int put(struct sc_bytes *out, const uint64_t *numbers, size_t count, struct sc_span rest)
{
	if (sc_bytes_reserve(out, 8 * count + rest.len) < 0)
		return SC_E_NOMEM;
	for (size_t i = 0; i < count; i++, out->len += 8)
		sc_put_le64(out->data + out->len, numbers[i]);
	return sc_bytes_put(out, rest.data, rest.len);
}

static bool take(struct sc_span *rest, uint64_t *ret_numbers, size_t count)
{
	if (rest->len < 8 * count)
		return false;
	for (size_t i = 0; i < count; i++)
		ret_numbers[i] = sc_get_le64(rest->data + 8 * i);
	*rest = sc_span_skip(*rest, 8 * count);
	return true;
}

static int malformed(const char *record, struct sc_err *err)
{
	sc_err_set(err, SC_E_DATA, "cannot read the store", "%s is malformed", record);
	return SC_E_DATA;
}

static bool are_facts(struct sc_span facts)
{
	struct sc_ext ext;

	while (sc_ext_next(&facts, &ext))
		if (ext.kind == SC_EXT_ANCHOR || ext.kind == SC_EXT_SCHEMA)
			return false;
	return true;
}

struct sc_span sc_entry_key(uint64_t last_offset, char ret_key[SC_ENTRY_KEY_LEN])
{
	ret_key[0] = ENTRY_TAG;
	sc_put_be64(ret_key + 1, last_offset);
	return sc_span(ret_key, SC_ENTRY_KEY_LEN);
}

bool sc_entry_is_key(struct sc_span key)
{
	return key.len == SC_ENTRY_KEY_LEN && key.data[0] == ENTRY_TAG;
}

int sc_entry_begin(struct sc_bytes *out, const struct sc_entry *entry)
{
	const uint64_t numbers[ENTRY_NUMBERS] = { entry->before.rows, entry->before.bytes,
						  entry->revision, (uint64_t)entry->stored_us,
						  entry->facts.len };

	sc_bytes_clear(out);
	return put(out, numbers, ENTRY_NUMBERS, entry->facts);
}

int sc_entry_put_run(struct sc_bytes *out, const struct sc_run *run)
{
	const uint64_t numbers[RUN_NUMBERS] = { run->first, run->last, run->rows,
						(uint64_t)run->appended_us, run->lines.len };

	return put(out, numbers, RUN_NUMBERS, run->lines);
}

/* As the log will record it: the given time or the clock's, but never below the last. */
static int64_t time_of(const struct sc_pending *commit, size_t row, int64_t last_us)
{
	const int64_t *times_us = commit->rows->times_us;

	return MAX(times_us && times_us[row] ? times_us[row] : commit->now_us, last_us);
}

int sc_entry_put_pending(struct sc_bytes *out, const struct sc_pending *commit, uint64_t revision)
{
	const struct sc_entry entry = {
		.before = { commit->before.rows, commit->before.bytes },
		.revision = revision,
		.stored_us = commit->now_us,
		.facts = commit->facts,
	};
	struct sc_run run = { .appended_us = commit->before.time_us };
	size_t row = 0, count = commit->rows->count;
	struct sc_span rest = commit->lines;
	int rc = sc_entry_begin(out, &entry);

	while (rc == 0 && row < count) {
		run = (struct sc_run){ .lines = rest,
				       .first = sc_line_offset(rest),
				       .last = commit->last,
				       .rows = count - row,
				       .appended_us = time_of(commit, row, run.appended_us) };
		if (commit->rows->times_us) {
			for (run.rows = 0;
			     row + run.rows < count &&
			     time_of(commit, row + run.rows, run.appended_us) == run.appended_us;
			     run.rows++)
				run.last = sc_line_offset(sc_span_split(&rest, '\n'));
			run.lines.len -= rest.len;
		}
		row += run.rows;
		rc = sc_entry_put_run(out, &run);
	}
	return rc;
}

bool sc_entry_next_run(struct sc_span *runs, struct sc_run *ret_run)
{
	struct sc_span rest = *runs;
	uint64_t n[RUN_NUMBERS];

	if (!take(&rest, n, RUN_NUMBERS) || n[4] > rest.len)
		return false;
	*ret_run = (struct sc_run){ .lines = sc_span(rest.data, n[4]),
				    .first = n[0],
				    .last = n[1],
				    .rows = n[2],
				    .appended_us = (int64_t)n[3] };
	*runs = sc_span_skip(rest, n[4]);
	return true;
}

int sc_entry_parse(struct sc_span value, struct sc_entry *ret_entry, struct sc_err *err)
{
	uint64_t n[ENTRY_NUMBERS];
	struct sc_entry e;
	struct sc_run run;

	if (!take(&value, n, ENTRY_NUMBERS) || !n[2] || n[4] > value.len)
		return malformed("a commit", err);
	e = (struct sc_entry){ .before = { n[0], n[1] },
			       .revision = n[2],
			       .stored_us = (int64_t)n[3],
			       .facts = sc_span(value.data, n[4]),
			       .runs = sc_span_skip(value, n[4]),
			       .after = { n[0], n[1] } };
	for (value = e.runs; sc_entry_next_run(&value, &run);) {
		if (!run.rows || run.first <= e.last || run.last < run.first ||
		    run.rows > run.lines.len)
			return malformed("a commit", err);
		e.first = e.first ? e.first : run.first;
		e.last = run.last;
		e.last_us = run.appended_us;
		e.after.rows += run.rows;
		e.after.bytes += run.lines.len;
	}
	if (value.len || !e.first || !are_facts(e.facts))
		return malformed("a commit", err);
	*ret_entry = e;
	return 0;
}

int sc_base_put(struct sc_bytes *out, const struct sc_base *base)
{
	const uint64_t numbers[BASE_NUMBERS] = { base->at.rows, base->at.bytes, base->next,
						 (uint64_t)base->last_us };

	sc_bytes_clear(out);
	return put(out, numbers, BASE_NUMBERS, base->facts);
}

int sc_base_parse(struct sc_span value, struct sc_base *ret_base, struct sc_err *err)
{
	uint64_t n[BASE_NUMBERS];

	if (!take(&value, n, BASE_NUMBERS) || !n[2] || !are_facts(value))
		return malformed("its base record", err);
	*ret_base = (struct sc_base){ { n[0], n[1] }, n[2], (int64_t)n[3], value };
	return 0;
}

int sc_revision_put(struct sc_bytes *out, const struct sc_settings *settings,
		    const struct sc_log_point *end, struct sc_err *err)
{
	const uint64_t numbers[REVISION_NUMBERS] = { settings->replica.revision, end->rows,
						     end->offset };
	struct sc_settings shared = *settings;

	/* These differ from replica to replica. */
	shared.floor = (struct sc_floor){ .offset = 1 };
	shared.floor_us = 0;
	shared.network_ok = false;
	shared.holes.count = 0;
	shared.replica.store[0] = 0;
	sc_bytes_clear(out);
	if (put(out, numbers, REVISION_NUMBERS, SC_SPAN("")) < 0)
		return sc_err_nomem(err, "cannot store the settings");
	return sc_settings_text(&shared, true, out, err);
}

int sc_revision_update(struct sc_revision *revision, struct sc_span value, struct sc_err *err)
{
	struct sc_settings settings;
	uint64_t n[REVISION_NUMBERS];
	int rc;

	if (!take(&value, n, REVISION_NUMBERS) || !n[0])
		return malformed("its settings record", err);
	if (n[0] <= revision->number)
		return 0;
	sc_settings_init(&settings);
	rc = sc_settings_parse(value, "the store's settings", &settings, err);
	if (rc < 0) {
		sc_settings_done(&settings);
		return rc;
	}
	sc_settings_done(&revision->settings);
	*revision = (struct sc_revision){ n[0], n[1], n[2], settings };
	return 0;
}
