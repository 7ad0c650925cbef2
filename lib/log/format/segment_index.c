/*
 * segment_index.c: the index of a segment as JSON, and back.
 *
 * Reading trusts nothing: each number is asked whether it fits those before it, so that what is
 * handed out holds together even where someone made up a file with right checksums.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/file.h"
#include "base/hex.h"
#include "base/utf8.h"
#include "json/line.h"
#include "log/format/meta.h"
#include "log/format/segment_internal.h"

const char sc_segment_tag[SC_INDEX_TAG_LEN] = { 'S', 'C', 'S', 'E', 'G', 'I', 'X', 1 };

/* A name may be any bytes: as a string if it is UTF-8, else as {"$base64":"..."}. */
static void put_name(struct sc_jsonw *w, struct sc_span name)
{
	char text[2 * SC_NAME_MAX];
	struct sc_bytes wrapped = sc_bytes_fixed(text, sizeof(text));

	if (sc_utf8_valid(name)) {
		sc_jsonw_utf8(w, NULL, name);
		return;
	}
	sc_jsonw_check(w, sc_wrap_message(name, true, &wrapped));
	sc_jsonw_raw(w, NULL, sc_bytes_span(&wrapped));
}

/* The extensions of KIND. */
static void put_checkpoint(struct sc_jsonw *w, const char *key, struct sc_span rest, int kind)
{
	struct sc_ext ext;
	size_t count = 0;

	sc_jsonw_array(sc_jsonw_newline(w), key);
	while (sc_ext_next(&rest, &ext)) {
		const struct sc_producer *p = &ext.producer;
		uint64_t numbers[] = { p->epoch, p->seq_first, p->seq_last,
				       p->first, p->last,      p->commit };

		if (ext.kind != kind || !ext.name.len)
			continue;
		sc_jsonw_array(count++ ? sc_jsonw_newline(w) : w, NULL);
		put_name(w, ext.name);
		if (kind == SC_EXT_SOURCE)
			sc_jsonw_u64(w, NULL, ext.source_offset);
		else
			sc_meta_put_numbers(w, numbers, SC_COUNT(numbers));
		sc_jsonw_end(w);
	}
	sc_jsonw_end(w);
}

/* The member is optional. */
static void put_notes(struct sc_jsonw *w, struct sc_span rest)
{
	struct sc_ext ext;
	size_t count = 0;

	while (sc_ext_next(&rest, &ext)) {
		if (ext.kind != SC_EXT_NOTE)
			continue;
		if (!count++)
			sc_jsonw_array(sc_jsonw_newline(w), "notes");
		sc_jsonw_array(sc_jsonw_newline(w), NULL);
		sc_jsonw_span(w, NULL, ext.note.name);
		sc_jsonw_span(w, NULL, ext.note.value);
		sc_jsonw_u64(w, NULL, ext.note.last);
		sc_jsonw_end(w);
	}
	if (count)
		sc_jsonw_end(w);
}

static void put_frame(struct sc_jsonw *w, const struct sc_segment_frame *f)
{
	uint64_t numbers[] = { f->at,    f->packed, f->table, f->size,
			       f->check, f->rows,   f->first, f->last };
	char hash[17];

	snprintf(hash, sizeof(hash), "%016" PRIx64, f->hash);
	sc_jsonw_array(sc_jsonw_newline(w), NULL);
	sc_meta_put_numbers(w, numbers, SC_COUNT(numbers));
	sc_jsonw_i64(w, NULL, f->first_us);
	sc_jsonw_i64(w, NULL, f->last_us);
	sc_jsonw_str(w, NULL, hash);
	sc_jsonw_end(w);
}

static void put_hash(struct sc_jsonw *w, const struct sc_hash *hash)
{
	char text[2 * SC_HASH_LEN + 1];

	sc_hash_text(hash, text);
	sc_jsonw_str(w, "hash", text);
}

int sc_segment_index_put(const struct sc_segment_info *info, const struct sc_segment_stats *stats,
			 const struct sc_segment_frame *frames, struct sc_span shapes,
			 struct sc_bytes *out)
{
	struct sc_jsonw w = sc_meta_begin(out, SC_SEGMENT_FORMAT, info->stream_id);
	const struct sc_segment_tie *tie = &info->tie;

	sc_jsonw_u64(sc_jsonw_newline(&w), "first", info->first);
	sc_jsonw_u64(&w, "last", info->last);
	sc_jsonw_u64(&w, "rows", info->rows);
	sc_jsonw_u64(&w, "bytes", info->bytes);
	sc_jsonw_i64(sc_jsonw_newline(&w), "first_us", info->first_us);
	sc_jsonw_i64(&w, "last_us", info->last_us);
	put_hash(sc_jsonw_newline(&w), &info->hash);
	sc_jsonw_object(sc_jsonw_newline(&w), "before");
	put_hash(&w, &tie->before);
	sc_jsonw_u64(&w, "rows", tie->rows_before);
	sc_jsonw_u64(&w, "bytes", tie->bytes_before);
	sc_jsonw_end(&w);
	sc_jsonw_object(sc_jsonw_newline(&w), "after");
	put_hash(&w, &tie->after);
	sc_jsonw_u64(&w, "next", tie->next);
	sc_jsonw_u64(&w, "commit", tie->commit);
	sc_jsonw_u64(&w, "journal", tie->journal);
	sc_jsonw_u64(&w, "journal_end", tie->journal_end);
	sc_jsonw_end(&w);
	sc_jsonw_raw(sc_jsonw_newline(&w), "schema", info->schema);
	sc_segment_stats_put(sc_jsonw_newline(&w), stats, info->bytes);
	if (shapes.len)
		sc_jsonw_raw(sc_jsonw_newline(&w), "shapes", shapes);
	put_checkpoint(&w, "sources", tie->checkpoint, SC_EXT_SOURCE);
	put_checkpoint(&w, "producers", tie->checkpoint, SC_EXT_PRODUCER);
	put_notes(&w, tie->checkpoint);
	sc_jsonw_array(sc_jsonw_newline(&w), "frames");
	for (size_t i = 0; i < info->frames; i++)
		put_frame(&w, &frames[i]);
	return sc_jsonw_finish_line(&w);
}

/* Reading */

struct parse {
	struct sc_segment_info info;
	struct sc_bytes *checkpoint;
	struct sc_segment_frame *frames;
	size_t cap;
	uint64_t format;
	bool no_memory;
};

/* Take the next elements of an array (or fail for good: WALK is left at its end). */
static bool next_u64(struct sc_json_walk *walk, uint64_t max, uint64_t *ret_value)
{
	struct sc_json item;

	return sc_json_walk_next(walk, NULL, &item) && sc_json_u64(&item, ret_value) &&
	       *ret_value <= max;
}

static bool next_u32(struct sc_json_walk *walk, uint32_t *ret_value)
{
	uint64_t value;

	if (!next_u64(walk, UINT32_MAX, &value))
		return false;
	*ret_value = (uint32_t)value;
	return true;
}

static bool next_i64(struct sc_json_walk *walk, int64_t *ret_value)
{
	struct sc_json item;

	return sc_json_walk_next(walk, NULL, &item) && sc_json_i64(&item, ret_value);
}

/* A string of lower-case digits for LEN bytes. */
static bool read_hex(const struct sc_json *value, void *ret_data, size_t len)
{
	char text[2 * SC_HASH_LEN + 1];

	return sc_meta_string(value, text, sizeof(text)) && !strpbrk(text, "ABCDEF") &&
	       sc_hex_decode(ret_data, len, sc_span_str(text));
}

static bool next_hash(struct sc_json_walk *walk, uint64_t *ret_value)
{
	struct sc_json item;
	char bytes[8];

	if (!sc_json_walk_next(walk, NULL, &item) || !read_hex(&item, bytes, sizeof(bytes)))
		return false;
	*ret_value = sc_get_be64(bytes);
	return true;
}

static bool ended(struct sc_json_walk *walk)
{
	struct sc_json item;

	return !sc_json_walk_next(walk, NULL, &item);
}

static bool read_frame(const struct sc_json *value, const struct sc_segment_frame *before,
		       struct sc_segment_frame *f)
{
	struct sc_json_walk walk;

	if (value->kind != SC_JSON_ARRAY)
		return false;
	sc_json_walk_init(&walk, value);
	if (!next_u64(&walk, INT64_MAX, &f->at) || !next_u32(&walk, &f->packed) ||
	    !next_u32(&walk, &f->table) || !next_u32(&walk, &f->size) ||
	    !next_u32(&walk, &f->check) || !next_u32(&walk, &f->rows) ||
	    !next_u64(&walk, UINT64_MAX - 1, &f->first) ||
	    !next_u64(&walk, UINT64_MAX - 1, &f->last) || !next_i64(&walk, &f->first_us) ||
	    !next_i64(&walk, &f->last_us) || !next_hash(&walk, &f->hash) || !ended(&walk))
		return false;
	f->rows_before = before ? before->rows_before + before->rows : 0;
	f->bytes_before = before ? before->bytes_before + before->size : 0;
	return sc_segment_frame_fits(f->size, f->rows) && f->first > (before ? before->last : 0) &&
	       f->last >= f->first && f->last - f->first >= f->rows - 1 &&
	       (f->rows > 1 || f->last == f->first) && f->last_us >= f->first_us &&
	       (!before || f->first_us >= before->last_us) &&
	       f->at == (before ? before->at + before->packed + before->table : 0) &&
	       f->packed >= 8 && f->packed <= f->size + (f->size >> 7) + 512 &&
	       f->table > SC_SKIP_HEAD + 1 &&
	       f->table <= SC_SKIP_HEAD + 1 + sc_segment_table_max(f->rows);
}

static bool read_frames(struct parse *p, const struct sc_json *value)
{
	struct sc_json_walk walk;
	struct sc_json item;

	if (value->kind != SC_JSON_ARRAY || p->info.frames)
		return false;
	sc_json_walk_init(&walk, value);
	while (sc_json_walk_next(&walk, NULL, &item)) {
		size_t n = p->info.frames;

		if (n == SC_SEGMENT_FRAMES_MAX)
			return false;
		if (SC_ARRAY_RESERVE(p->frames, p->cap, n + 1) < 0) {
			p->no_memory = true;
			return false;
		}
		if (!read_frame(&item, n ? &p->frames[n - 1] : NULL, &p->frames[n]))
			return false;
		p->info.frames++;
	}
	return p->info.frames > 0;
}

static bool read_name(const struct sc_json *value, char ret_name[SC_NAME_MAX],
		      struct sc_span *ret_span)
{
	struct sc_bytes name;
	int rc;

	sc_bytes_init(&name, SC_NAME_MAX);
	rc = value->kind == SC_JSON_STRING ? sc_json_unescape(value->text, &name)
	     : value->kind == SC_JSON_OBJECT && value->text.len <= 2 * SC_NAME_MAX
		     ? sc_unwrap_message(value->text, &name) - 1
		     : -1;
	if (rc == 0 && name.len)
		memcpy(ret_name, name.data, name.len);
	*ret_span = sc_span(ret_name, rc == 0 ? name.len : 0);
	sc_bytes_done(&name);
	return ret_span->len > 0;
}

static bool read_checkpoint(struct parse *p, const struct sc_json *value, int kind)
{
	struct sc_json_walk walk, inner;
	struct sc_json item, name;
	char buf[SC_NAME_MAX];
	struct sc_span span;

	if (value->kind != SC_JSON_ARRAY)
		return false;
	sc_json_walk_init(&walk, value);
	while (sc_json_walk_next(&walk, NULL, &item)) {
		struct sc_producer q = { 0 };
		uint64_t offset;
		int rc;

		if (item.kind != SC_JSON_ARRAY)
			return false;
		sc_json_walk_init(&inner, &item);
		if (!sc_json_walk_next(&inner, NULL, &name) || !read_name(&name, buf, &span))
			return false;
		if (kind == SC_EXT_SOURCE) {
			if (!next_u64(&inner, UINT64_MAX, &offset) || !ended(&inner))
				return false;
			rc = sc_ext_put_source(p->checkpoint, span, offset);
		} else {
			if (!next_u64(&inner, UINT64_MAX, &q.epoch) ||
			    !next_u64(&inner, UINT64_MAX, &q.seq_first) ||
			    !next_u64(&inner, UINT64_MAX, &q.seq_last) ||
			    !next_u64(&inner, UINT64_MAX, &q.first) ||
			    !next_u64(&inner, UINT64_MAX, &q.last) ||
			    !next_u64(&inner, UINT64_MAX, &q.commit) || !ended(&inner))
				return false;
			rc = sc_ext_put_producer(p->checkpoint, span, &q);
		}
		if (rc < 0) {
			p->no_memory = !p->checkpoint->full;
			return false;
		}
	}
	return true;
}

static bool read_note(const struct sc_json *item, struct sc_bytes *name, struct sc_bytes *value,
		      uint64_t *ret_last)
{
	struct sc_json parts[3];

	sc_bytes_clear(name);
	sc_bytes_clear(value);
	return item->kind == SC_JSON_ARRAY && sc_json_items(item, parts, 3) == 3 &&
	       parts[0].kind == SC_JSON_STRING && sc_json_unescape(parts[0].text, name) == 0 &&
	       parts[1].kind == SC_JSON_STRING && sc_json_unescape(parts[1].text, value) == 0 &&
	       sc_json_u64(&parts[2], ret_last);
}

/* A note that cannot be used is skipped, as it is in a block. */
static int read_notes(struct parse *p, const struct sc_json *array)
{
	struct sc_bytes name = { .max = SC_BLOCK_EXT_MAX }, value = name;
	struct sc_json_walk walk;
	struct sc_json item;
	uint64_t last;
	int rc = 0;

	sc_json_walk_init(&walk, array);
	while (rc == 0 && sc_json_walk_next(&walk, NULL, &item))
		if (read_note(&item, &name, &value, &last) && name.len <= SC_NOTE_NAME_MAX &&
		    value.len <= SC_NOTE_MAX)
			rc = sc_ext_put_note(p->checkpoint,
					     &(struct sc_note){ sc_bytes_span(&name),
								sc_bytes_span(&value), last });
	sc_bytes_done(&name);
	sc_bytes_done(&value);
	return rc;
}

static bool read_before(struct sc_segment_tie *tie, const struct sc_json *value)
{
	struct sc_json hash;

	return sc_json_get(value, "hash", &hash) &&
	       read_hex(&hash, tie->before.bytes, SC_HASH_LEN) &&
	       sc_json_get_u64(value, "rows", &tie->rows_before) &&
	       sc_json_get_u64(value, "bytes", &tie->bytes_before);
}

static bool read_after(struct sc_segment_tie *tie, const struct sc_json *value)
{
	struct sc_json hash;

	return sc_json_get(value, "hash", &hash) &&
	       read_hex(&hash, tie->after.bytes, SC_HASH_LEN) &&
	       sc_json_get_u64(value, "next", &tie->next) &&
	       sc_json_get_u64(value, "commit", &tie->commit) &&
	       sc_json_get_u64(value, "journal", &tie->journal) &&
	       sc_json_get_u64(value, "journal_end", &tie->journal_end);
}

static bool take(struct sc_span *into, const struct sc_json *value, enum sc_json_kind kind)
{
	*into = value->kind == SC_JSON_NULL ? sc_span(NULL, 0) : value->text;
	return value->kind == SC_JSON_NULL || value->kind == kind;
}

/* The members, each of which must be there once. Others are for later versions of this format to
 * add. */
static const char *const members[] = { "format",  "stream_id", "first",     "last",
				       "rows",    "bytes",     "first_us",  "last_us",
				       "hash",    "before",    "after",     "schema",
				       "columns", "sources",   "producers", "frames" };
#define MEMBERS (sizeof(members) / sizeof(members[0]))

static bool read_member(struct parse *p, size_t member, const struct sc_json *value)
{
	struct sc_segment_info *info = &p->info;

	switch (member) {
	case 0:
		return sc_json_u64(value, &p->format);
	case 1:
		return sc_meta_string(value, info->stream_id, sizeof(info->stream_id));
	case 2:
		return sc_json_u64(value, &info->first);
	case 3:
		return sc_json_u64(value, &info->last);
	case 4:
		return sc_json_u64(value, &info->rows);
	case 5:
		return sc_json_u64(value, &info->bytes);
	case 6:
		return sc_json_i64(value, &info->first_us);
	case 7:
		return sc_json_i64(value, &info->last_us);
	case 8:
		return read_hex(value, info->hash.bytes, SC_HASH_LEN);
	case 9:
		return read_before(&info->tie, value);
	case 10:
		return read_after(&info->tie, value);
	case 11:
		return take(&info->schema, value, SC_JSON_OBJECT);
	case 12:
		return take(&info->columns, value, SC_JSON_ARRAY);
	case 13:
		return read_checkpoint(p, value, SC_EXT_SOURCE);
	case 14:
		return read_checkpoint(p, value, SC_EXT_PRODUCER);
	default:
		return read_frames(p, value);
	}
}

/* What does not hold together, or NULL. */
static const char *check(const struct parse *p)
{
	const struct sc_segment_info *info = &p->info;
	const struct sc_segment_frame *first = p->frames, *last = p->frames + info->frames - 1;

	if (info->first != first->first || info->last != last->last ||
	    info->first_us != first->first_us || info->last_us != last->last_us ||
	    info->rows != last->rows_before + last->rows ||
	    info->bytes != last->bytes_before + last->size)
		return "its totals do not match its frames";
	if (info->tie.next <= info->last || info->tie.rows_before > UINT64_MAX - info->rows ||
	    info->tie.bytes_before > UINT64_MAX - info->bytes)
		return "its position in the log is invalid";
	return NULL;
}

static int read_members(struct parse *p, const struct sc_json *root, const char **ret_what)
{
	struct sc_json_walk walk;
	struct sc_json value;
	struct sc_span key;
	uint32_t seen = 0;

	sc_json_walk_init(&walk, root);
	while (sc_json_walk_next(&walk, &key, &value)) {
		size_t i = 0;

		while (i < MEMBERS && !sc_span_is(key, members[i]))
			i++;
		if (sc_span_is(key, "groups") && value.kind == SC_JSON_ARRAY)
			p->info.groups = value.text; /* optional */
		if (sc_span_is(key, "notes") && value.kind == SC_JSON_ARRAY &&
		    read_notes(p, &value) < 0)
			return SC_E_NOMEM;
		if (i == MEMBERS)
			continue;
		if (seen & 1u << i || !read_member(p, i, &value)) {
			*ret_what = members[i];
			return p->no_memory ? SC_E_NOMEM : SC_E_DATA;
		}
		seen |= 1u << i;
		if (i == 0 && p->format != SC_SEGMENT_FORMAT)
			return SC_E_CONFIG;
	}
	for (size_t i = 0; i < MEMBERS; i++) {
		if (!(seen & 1u << i)) {
			*ret_what = members[i];
			return SC_E_DATA;
		}
	}
	*ret_what = check(p);
	return *ret_what ? SC_E_DATA : 0;
}

int sc_segment_index_get(struct sc_span text, struct sc_segment_info *ret_info,
			 struct sc_bytes *checkpoint, struct sc_segment_frame **ret_frames,
			 const char **ret_what)
{
	struct parse p = { .checkpoint = checkpoint };
	struct sc_json root;
	int rc;

	*ret_what = "JSON";
	sc_bytes_clear(checkpoint);
	if (sc_json_scan(text, &root, NULL) < 0 || root.kind != SC_JSON_OBJECT)
		return SC_E_DATA;
	rc = read_members(&p, &root, ret_what);
	if (rc < 0) {
		free(p.frames);
		return rc;
	}
	p.info.tie.checkpoint = sc_span(checkpoint->data, checkpoint->len);
	*ret_info = p.info;
	*ret_frames = p.frames;
	return 0;
}
