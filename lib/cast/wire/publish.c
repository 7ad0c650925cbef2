#include "cast/wire/publish.h"

#include "base/endian.h"
#include "base/jsonw.h"
#include "cast/wire/refusal.h"
#include "json/compact.h"

static const char tried[] = "cannot take a frame";

static int producer_frame(const struct sc_json *value, struct sc_publish *p,
			  struct sc_json *ret_rows, struct sc_err *err)
{
	struct sc_json_walk walk;
	struct sc_json member;
	struct sc_span key;
	bool has_seq = false, has_rows = false;

	if (value->kind != SC_JSON_OBJECT)
		return sc_err_set(err, SC_E_DATA, tried,
				  "a producer sends {\"seq\":N,\"rows\":[...]}, not %s",
				  sc_json_kind_name(value->kind));
	sc_json_walk_init(&walk, value);
	while (sc_json_walk_next(&walk, &key, &member)) {
		if (sc_json_key_is(key, SC_SPAN("seq"))) {
			has_seq = sc_json_u64(&member, &p->seq) && p->seq <= INT64_MAX;
			if (!has_seq)
				return sc_err_set(err, SC_E_DATA, tried,
						  "seq must be an integer from 0");
		} else if (sc_json_key_is(key, SC_SPAN("last"))) {
			if (!sc_json_u64(&member, &p->last) || p->last > INT64_MAX)
				return sc_err_set(err, SC_E_DATA, tried,
						  "last must be an integer from seq on");
		} else if (sc_json_key_is(key, SC_SPAN("rows"))) {
			has_rows = member.kind == SC_JSON_ARRAY;
			if (!has_rows)
				return sc_err_set(err, SC_E_DATA, tried, "rows must be an array");
			*ret_rows = member;
		} else {
			return sc_err_set(err, SC_E_DATA, tried,
					  "a producer's frame has seq, last and rows only");
		}
	}
	if (!has_seq || !has_rows)
		return sc_err_set(err, SC_E_DATA, tried, "a producer's frame needs %s",
				  has_seq ? "rows" : "seq");
	return 0;
}

/* Moves WALK past the tag, if that comes next. */
static bool skip_tag(struct sc_json_walk *walk)
{
	struct sc_json_walk after = *walk;
	struct sc_json item;

	if (!sc_json_walk_next(&after, NULL, &item) || !sc_span_is(item.text, SC_PUBLISH_ROWS_TAG))
		return false;
	*walk = after;
	return true;
}

static bool has_numbers(const struct sc_publish *p)
{
	return p->last >= p->seq && p->last - p->seq >= p->count - 1;
}

static int parse_rows(struct sc_json value, bool producer, struct sc_json_index index,
		      struct sc_publish *ret_publish, struct sc_err *err)
{
	struct sc_publish p = { .index = index };
	struct sc_json item;
	struct sc_json_walk walk;
	bool any_values;

	if (producer) {
		int rc = producer_frame(&value, &p, &value, err);

		if (rc < 0)
			return rc;
	} else if (value.kind == SC_JSON_OBJECT) {
		sc_json_walk_init(&p.walk, &value);
		p.walk.at = p.walk.end;
		p.single = true;
		p.row = value;
		p.count = 1;
		*ret_publish = p;
		return 0;
	} else if (value.kind != SC_JSON_ARRAY) {
		return sc_err_set(err, SC_E_DATA, tried,
				  "it is %s, not an object or an array of objects",
				  sc_json_kind_name(value.kind));
	}
	sc_json_walk_init(&p.walk, &value);
	/* A producer's rows may be any values: there the array cannot be mistaken for a row. */
	any_values = producer || skip_tag(&p.walk);
	walk = p.walk;
	while (sc_json_walk_indexed(&walk, &index, &item)) {
		p.count++;
		if (!any_values && item.kind != SC_JSON_OBJECT)
			return sc_err_set(err, SC_E_DATA, tried, "element %zu is %s, not an object",
					  p.count, sc_json_kind_name(item.kind));
	}
	if (!p.count)
		return sc_err_set(err, SC_E_DATA, tried, "the array is empty");
	if (producer && !p.last)
		p.last = p.seq + p.count - 1;
	if (producer && !has_numbers(&p))
		return sc_err_set(err, SC_E_DATA, tried,
				  "there are more rows than numbers from seq to last");
	*ret_publish = p;
	return 0;
}

static bool split_pair(const struct sc_json *value, struct sc_json *ret_first,
		       struct sc_json *ret_second)
{
	struct sc_json_walk walk;
	struct sc_json third;

	if (value->kind != SC_JSON_ARRAY)
		return false;
	sc_json_walk_init(&walk, value);
	return sc_json_walk_next(&walk, NULL, ret_first) &&
	       sc_json_walk_next(&walk, NULL, ret_second) &&
	       !sc_json_walk_next(&walk, NULL, &third);
}

static int parse_numbered(struct sc_json value, struct sc_json_index index,
			  struct sc_publish *ret_publish, struct sc_err *err)
{
	struct sc_json number, rows;
	uint64_t seq;
	int rc;

	if (!split_pair(&value, &number, &rows) || !sc_json_u64(&number, &seq) || !seq ||
	    seq > INT64_MAX)
		return sc_err_set(err, SC_E_DATA, tried,
				  "expected [seq,row] or [seq,[rows]], with seq from 1");
	rc = parse_rows(rows, false, index, ret_publish, err);
	if (rc < 0)
		return rc;
	ret_publish->seq = seq;
	ret_publish->last = seq + ret_publish->count - 1;
	return 0;
}

int sc_publish_parse_as(struct sc_span frame, enum sc_publish_form form, struct sc_json_index index,
			struct sc_publish *ret_publish, struct sc_err *err)
{
	struct sc_json value;
	struct sc_err why;

	sc_err_clear(&why);
	if (sc_json_scan_indexed(frame, form == SC_PUBLISH_PLAIN ? 1 : 2, &index, &value, &why) < 0)
		return sc_err_set(err, SC_E_DATA, tried, "it is not JSON: %s", why.reason);
	if (form == SC_PUBLISH_NUMBERED)
		return parse_numbered(value, index, ret_publish, err);
	return parse_rows(value, form == SC_PUBLISH_PRODUCER, index, ret_publish, err);
}

int sc_publish_parse(struct sc_span frame, bool producer, struct sc_publish *ret_publish,
		     struct sc_err *err)
{
	return sc_publish_parse_as(frame, producer ? SC_PUBLISH_PRODUCER : SC_PUBLISH_PLAIN,
				   (struct sc_json_index){ 0 }, ret_publish, err);
}

/* Whether LINE is JSON, and has no white space that a log would drop. */
static bool is_stored_form(struct sc_span line)
{
	struct sc_json value;

	return sc_json_scan(line, &value, NULL) == 0 && value.text.len == line.len &&
	       !value.newlines;
}

static int malformed(const char *reason, struct sc_err *err)
{
	return sc_err_set(err, SC_E_PROTOCOL, "cannot read a block", "%s", reason);
}

int sc_publish_parse_block(struct sc_span message, bool producer, bool scan,
			   struct sc_publish *ret_publish, struct sc_err *err)
{
	struct sc_publish p = { .unscanned = !scan };
	struct sc_span body, rest;
	int kind = sc_envelope_open(message, &body, err);

	if (kind < 0)
		return kind;
	if (kind != SC_ENVELOPE_PUBLISH)
		return malformed("it is not a publisher's block", err);
	if (message.len > SC_PUBLISH_BLOCK_MAX)
		return malformed("it is larger than 1 MiB", err);
	if (message.len <= SC_PUBLISH_BLOCK_HEAD || message.data[message.len - 1] != '\n')
		return malformed("it does not end with a whole line", err);
	p.seq = sc_get_le64(body.data);
	p.last = sc_get_le64(body.data + 8);
	p.lines = sc_span_skip(message, SC_PUBLISH_BLOCK_HEAD);
	rest = p.lines;
	p.count = scan ? sc_json_skip_compact_lines(&rest) : 0;
	for (; rest.len; p.count++) {
		struct sc_span line = sc_span_split(&rest, '\n');

		p.unscanned = p.unscanned || !is_stored_form(line);
	}
	if (producer ? p.last > INT64_MAX || !has_numbers(&p) : p.seq || p.last)
		return malformed("its sequence numbers do not fit its rows", err);
	*ret_publish = p;
	return 0;
}

void sc_publish_block(char *block, size_t len, uint64_t seq, uint64_t last)
{
	sc_put_le64(block + SC_ENVELOPE_BYTES, seq);
	sc_put_le64(block + SC_ENVELOPE_BYTES + 8, last);
	sc_envelope_finish(block, len, SC_ENVELOPE_PUBLISH);
}

bool sc_publish_next(struct sc_publish *publish, struct sc_span *ret_row)
{
	if (publish->lines.len)
		publish->row.text = sc_span_split(&publish->lines, '\n');
	else if (!publish->single &&
		 !sc_json_walk_indexed(&publish->walk, &publish->index, &publish->row))
		return false;
	publish->single = false;
	*ret_row = publish->row.text;
	return true;
}

/* Formats only every tenth offset, since the others differ from it in the last digit. */
static void put_offsets(struct sc_jsonw *w, uint64_t first, size_t count)
{
	for (uint64_t offset = first; offset - first < count;) {
		char digits[20] = "", text[10 * (sizeof(digits) + 1)];
		size_t width = sc_u64_digits(digits, offset), len = 0;

		do {
			memcpy(text + len, digits, sizeof(digits));
			len += width;
			text[len - 1] = (char)('0' + offset % 10);
			text[len++] = ',';
		} while (++offset % 10 && offset - first < count);
		sc_jsonw_raw(w, NULL, sc_span(text, len - 1));
	}
}

int sc_publish_ok(struct sc_bytes *out, uint64_t first, size_t count, bool duplicate)
{
	struct sc_jsonw w = sc_jsonw_bytes(out);

	sc_jsonw_object(&w, NULL);
	sc_jsonw_array(&w, "ok");
	for (size_t i = 0; !first && i < count; i++)
		sc_jsonw_null(&w, NULL);
	put_offsets(&w, first, first ? count : 0);
	sc_jsonw_end(&w);
	if (duplicate)
		sc_jsonw_bool(&w, "duplicate", true);
	return sc_jsonw_finish(&w);
}

int sc_publish_ok_block(struct sc_bytes *out, uint64_t first, size_t count, bool duplicate)
{
	struct sc_jsonw w = sc_jsonw_bytes(out);

	sc_jsonw_object(&w, NULL);
	sc_jsonw_u64(&w, "stored", count);
	sc_jsonw_u64_or_null(&w, "first", first != 0, first);
	if (duplicate)
		sc_jsonw_bool(&w, "duplicate", true);
	return sc_jsonw_finish(&w);
}

int sc_publish_ok_numbered(struct sc_bytes *out, const struct sc_publish_repeat *repeat,
			   uint64_t first, size_t count)
{
	struct sc_jsonw w = sc_jsonw_bytes(out);

	sc_jsonw_object(&w, NULL);
	sc_jsonw_array(&w, "ok");
	for (size_t left = repeat->count; left > 0; left--)
		sc_jsonw_u64_or_null(&w, NULL, left <= repeat->known,
				     repeat->last_offset + 1 - left);
	put_offsets(&w, first, count);
	sc_jsonw_end(&w);
	if (repeat->count)
		sc_jsonw_u64(&w, "dup", repeat->count);
	return sc_jsonw_finish(&w);
}

int sc_publish_gap(struct sc_bytes *out, uint64_t expected, uint64_t got)
{
	struct sc_jsonw w = sc_jsonw_bytes(out);

	sc_jsonw_object(&w, NULL);
	sc_jsonw_str(&w, "error", "gap");
	sc_jsonw_u64(&w, "expected", expected);
	sc_jsonw_u64(&w, "got", got);
	return sc_jsonw_finish(&w);
}

int sc_publish_error(struct sc_bytes *out, const char *word, const char *detail)
{
	struct sc_jsonw w = sc_jsonw_bytes(out);

	sc_jsonw_object(&w, NULL);
	sc_jsonw_str(&w, "error", word);
	sc_jsonw_str(&w, "detail", detail);
	return sc_jsonw_finish(&w);
}

static bool get_offsets(const struct sc_json *list, struct sc_publish_reply *r)
{
	struct sc_json_walk walk;
	struct sc_json item;
	struct sc_span key;

	sc_json_walk_init(&walk, list);
	while (sc_json_walk_next(&walk, &key, &item)) {
		if (item.kind == SC_JSON_NULL) {
			if (r->has_offsets)
				return false;
		} else {
			if (!sc_json_u64(&item, &r->last) || (r->count && !r->has_offsets))
				return false;
			if (!r->count)
				r->first = r->last;
			r->has_offsets = true;
		}
		r->count++;
	}
	return true;
}

/* The offsets in either form of reply. */
static bool get_stored(const struct sc_json *reply, struct sc_publish_reply *r)
{
	struct sc_json list;
	uint64_t count;

	if (sc_json_get(reply, "ok", &list))
		return list.kind == SC_JSON_ARRAY && get_offsets(&list, r);
	if (!sc_json_get_u64(reply, "stored", &count) || count > SC_PUBLISH_BLOCK_MAX)
		return false;
	r->count = (size_t)count;
	r->has_offsets = sc_json_get_u64(reply, "first", &r->first);
	r->last = r->has_offsets ? r->first + count - 1 : 0;
	return r->last >= r->first;
}

int sc_publish_reply_parse(struct sc_span text, struct sc_publish_reply *ret_reply,
			   struct sc_err *err)
{
	struct sc_publish_reply r = { 0 };
	struct sc_json value;
	int shown = text.len < 120 ? (int)text.len : 120;

	if (sc_json_scan(text, &value, NULL) < 0 || value.kind != SC_JSON_OBJECT)
		return sc_err_set(err, SC_E_PROTOCOL, "cannot publish",
				  "the reply is no JSON object: %.*s", shown, text.data);
	sc_refusal_get_text(&value, "error", r.word, sizeof(r.word));
	if (r.word[0]) {
		sc_refusal_get_text(&value, "detail", r.detail, sizeof(r.detail));
	} else {
		if (!get_stored(&value, &r))
			return sc_err_set(err, SC_E_PROTOCOL, "cannot publish",
					  "the reply has no list of offsets: %.*s", shown,
					  text.data);
		r.ok = true;
		r.duplicate = sc_json_get_true(&value, "duplicate");
	}
	*ret_reply = r;
	return 0;
}
