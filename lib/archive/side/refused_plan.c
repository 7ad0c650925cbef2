/*
 * archive/side/refused_plan.c: where a new owner puts the archive's side files, so that no message is stored twice.
 *
 * A recovery recognizes its earlier work by the hash of a whole file, and a log has only two side files. One
 * archived file can therefore stay apart, and the others must be joined.
 */
#include <sys/param.h>

#include "archive/side/refused_internal.h"
#include "log/report/side.h"

size_t sc_pieces_file_end(const struct sc_pieces *list, size_t first)
{
	size_t end = first;

	while (end < list->count && list->items[end].file == list->items[first].file)
		end++;
	return end;
}

int sc_pieces_summarize(struct sc_archive *archive, const struct sc_pieces *list, size_t first,
			struct sc_side_summary *summary, struct sc_err *err)
{
	const size_t end = sc_pieces_file_end(list, first);
	struct sc_bytes text = SC_PIECE_TEXT;
	uint64_t number = 0;
	int rc = SC_STORED_VALID;

	*summary = (struct sc_side_summary){ .hash = 0 };
	for (size_t i = first; rc == SC_STORED_VALID && i < end; i++) {
		rc = sc_piece_get(archive, list->items[i].hash, &text, err);
		for (struct sc_span rest = sc_bytes_span(&text); rest.len;) {
			const struct sc_span line = sc_json_trim(sc_span_split(&rest, '\n'));
			struct sc_refused record;

			number++;
			if (!line.len)
				continue;
			summary->earlier_hash = summary->hash;
			summary->hash = sc_refused_hash(summary->hash, line, number);
			if (!rest.len && sc_refused_parse(line, &record))
				summary->last_us = record.time_us;
		}
	}
	sc_bytes_done(&text);
	return rc == SC_STORED_VALID ? 1 : MIN(rc, 0);
}

bool sc_side_note_has_hash(const struct sc_note *note, uint64_t hash)
{
	char digits[SC_RECOVERED_DIGITS + 1];

	snprintf(digits, sizeof(digits), SC_RECOVERED_HASH, hash);
	return sc_span_is(note->name, SC_NOTE_RECOVERED) &&
	       memmem(note->value.data, note->value.len, digits, SC_RECOVERED_DIGITS);
}

/* Whether a restore keeps FILE apart, rather than OTHER, which is listed before it. */
static bool is_interrupted(const struct sc_side_begun *file, const struct sc_side_begun *other)
{
	/* Recoveries run in order: the rows end in the newest file that has any, or before the oldest. */
	if (file->has_rows != other->has_rows)
		return file->has_rows;
	return file->has_rows ? file->until >= other->until : file->until < other->until;
}

int sc_side_plan_add(struct sc_side_plan *plan, struct sc_archive *archive,
		     const struct sc_pieces *list, size_t first, struct sc_err *err)
{
	const struct sc_side_piece *piece = &list->items[first];
	struct sc_side_begun file = { .id = piece->file,
				      .until = piece->until ? piece->until : UINT64_MAX };
	struct sc_ext ext;
	struct sc_side_summary summary;
	int rc;

	if (!piece->recovering && !plan->facts.len)
		return 0;
	rc = sc_pieces_summarize(archive, list, first, &summary, err);
	if (rc < 0)
		return rc;
	if (rc == 1)
		snprintf(file.source, sizeof(file.source), SC_REFUSED_SOURCE, summary.hash);
	for (struct sc_span rest = plan->facts; rc == 1 && sc_ext_next(&rest, &ext);) {
		file.has_rows |= ext.kind == SC_EXT_SOURCE && sc_span_is(ext.name, file.source);
		plan->may_repeat |= ext.kind == SC_EXT_NOTE &&
				    sc_side_note_has_hash(&ext.note, summary.hash);
	}
	/* The archive has the rows of a recovery that it was not told of. The file returns whole,
	 * because what that recovery set aside again was not uploaded. */
	if (!piece->recovering) {
		plan->may_repeat |= file.has_rows || plan->recovered > list->recovered;
		return 0;
	}
	if (SC_ARRAY_RESERVE(plan->items, plan->cap, plan->count + 1) < 0)
		return sc_err_nomem(err, SC_PIECES_TRIED);
	plan->items[plan->count++] = file;
	/* In a live log, a recovery may be about to delete SC_RECOVERING_FILE. */
	if (sc_archive_restores(archive) &&
	    (!plan->apart.id || is_interrupted(&file, &plan->apart)))
		plan->apart = file;
	return 0;
}

const char *sc_side_plan_target(const struct sc_side_plan *plan, uint64_t id)
{
	if (id && id == plan->apart.id)
		return SC_RECOVERING_FILE;
	for (size_t i = 0; i < plan->count; i++)
		if (plan->items[i].id == id && plan->items[i].has_rows)
			return NULL;
	return SC_REFUSED_FILE;
}

/* The reason of a record that was set aside again names the source that it came from. */
static bool repeats_joined_file(const struct sc_side_plan *plan, struct sc_span line)
{
	struct sc_refused record;

	if (!plan->count || !sc_refused_parse(line, &record))
		return false;
	for (size_t i = 0; i < plan->count; i++) {
		const struct sc_side_begun *file = &plan->items[i];
		const bool is_joined = file->id != plan->apart.id && !file->has_rows;

		if (is_joined && file->source[0] &&
		    memmem(record.reason.data, record.reason.len, file->source,
			   strlen(file->source)))
			return true;
	}
	return false;
}

struct sc_span sc_side_plan_filter(const struct sc_side_plan *plan, struct sc_bytes *text)
{
	size_t kept = 0;

	for (struct sc_span rest = sc_bytes_span(text); rest.len;) {
		const size_t before = rest.len;
		const struct sc_span line = sc_span_split(&rest, '\n');

		if (repeats_joined_file(plan, line))
			continue;
		memmove(text->data + kept, line.data, before - rest.len);
		kept += before - rest.len;
	}
	text->len = kept;
	return sc_bytes_span(text);
}
