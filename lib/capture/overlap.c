/* capture/overlap.c: see capture/overlap.h. */
#include "capture/overlap.h"

#include <ctype.h>
#include <math.h>
#include <stdlib.h>
#include <sys/param.h>
#include <xxhash.h>

#include "base/parse.h"
#include "json/scan.h"
#include "json/schema_import.h"

#define OLDEST (SC_OVERLAP_WINDOW / 16) /* where a replay from before the window enters it */
#define FOLDED_MAX 256

/* A binary column stores base16 in lower case, and base64 with its padding. */
static uint64_t hash_binary(struct sc_span text)
{
	char folded[FOLDED_MAX];
	size_t digits = 0;
	uint64_t hash = 0;

	while (text.len && text.data[text.len - 1] == '=')
		text.len--;
	while (digits < text.len && isxdigit((unsigned char)text.data[digits]))
		digits++;
	if (digits < text.len)
		return XXH3_64bits(text.data, text.len);
	for (size_t at = 0; at < text.len; at += FOLDED_MAX) {
		size_t len = MIN(text.len - at, FOLDED_MAX);

		for (size_t i = 0; i < len; i++)
			folded[i] = (char)tolower((unsigned char)text.data[at + i]);
		hash = XXH3_64bits_withSeed(folded, len, hash);
	}
	return hash;
}

static uint64_t hash_key(struct sc_span key)
{
	char text[FOLDED_MAX];
	struct sc_bytes plain = sc_bytes_fixed(text, sizeof(text));

	if (memchr(key.data, '\\', key.len) && sc_json_unescape(key, &plain) == 0)
		key = sc_bytes_span(&plain);
	return XXH3_64bits(key.data, key.len);
}

/* Ignores what a log's schema changes at any depth: whitespace, order, null members, overflow. */
static uint64_t fingerprint(const struct sc_overlap *o, const struct sc_json *value,
			    const char *ignored)
{
	bool object = value->kind == SC_JSON_OBJECT;
	struct sc_json_walk walk;
	struct sc_json child;
	struct sc_span key;
	uint64_t hash = !object;

	if (value->kind == SC_JSON_STRING && o->binary)
		return ~hash_binary(sc_span(value->text.data + 1, value->text.len - 2));
	if (!object && value->kind != SC_JSON_ARRAY)
		return XXH3_64bits(value->text.data, value->text.len);
	sc_json_walk_init(&walk, value);
	while (sc_json_walk_next(&walk, &key, &child)) {
		bool overflow = o->overflow[0] && child.kind == SC_JSON_OBJECT &&
				sc_json_key_is(key, sc_span_str(o->overflow));
		uint64_t part = fingerprint(o, &child, overflow ? ignored : NULL);

		if (overflow)
			hash += part;
		else if (!object)
			hash = XXH3_64bits_withSeed(&part, sizeof(part), hash);
		else if (child.kind != SC_JSON_NULL &&
			 !(ignored && sc_json_key_is(key, sc_span_str(ignored))))
			hash += XXH3_64bits_withSeed(&part, sizeof(part), hash_key(key));
	}
	return hash;
}

uint64_t sc_overlap_fingerprint(const struct sc_overlap *o, struct sc_span row)
{
	/* A schema changes only objects and arrays, so any other row is compared by its bytes. */
	struct sc_json value = { .kind = row.data[0] == '{' ? SC_JSON_OBJECT : SC_JSON_NUMBER,
				 .text = row };

	if (row.data[0] == '[')
		value.kind = SC_JSON_ARRAY;
	return fingerprint(o, &value, o->stamp);
}

void sc_overlap_set_schema(struct sc_overlap *o, const struct sc_schema *schema)
{
	static const char binary[] = "\"contentEncoding\":";

	if (!schema)
		return;
	o->binary = memmem(sc_schema_text(schema).data, sc_schema_text(schema).len, binary,
			   strlen(binary));
	o->boxes = sc_schema_find(schema, SC_SPAN(SC_MESSAGE_COLUMN)) >= 0;
	for (size_t i = 0; i < sc_schema_count(schema); i++)
		if (sc_schema_column(schema, i)->overflow)
			sc_span_copy(o->overflow, sizeof(o->overflow),
				     sc_schema_column(schema, i)->name);
}

struct sc_span sc_overlap_unbox(const struct sc_overlap *o, struct sc_span stored)
{
	struct sc_json object = { .kind = SC_JSON_OBJECT, .text = stored }, boxed;
	bool is_boxed = o->boxes && stored.data[0] == '{' &&
			sc_json_get(&object, SC_MESSAGE_COLUMN, &boxed) &&
			boxed.kind != SC_JSON_NULL;

	return is_boxed ? boxed.text : stored;
}

long double sc_overlap_position(struct sc_span cursor)
{
	struct sc_json value;
	int64_t integer;
	char text[64];

	if (cursor.len > 2 && cursor.data[0] == '"')
		cursor = sc_span(cursor.data + 1, cursor.len - 2);
	if (sc_i64_parse(cursor, &integer) || sc_parse_rfc3339(cursor, &integer))
		return integer;
	if (sc_span_copy(text, sizeof(text), cursor) && sc_json_scan(cursor, &value, NULL) == 0 &&
	    (value.kind == SC_JSON_NUMBER || value.kind == SC_JSON_INTEGER))
		return strtold(text, NULL);
	return NAN;
}

void sc_overlap_done(struct sc_overlap *o)
{
	sc_table_done(&o->expected);
}

void sc_overlap_begin(struct sc_overlap *o, long double floor)
{
	size_t count = MIN(o->rows, SC_OVERLAP_WINDOW);

	sc_table_done(&o->expected);
	o->lowest = NAN;
	for (size_t i = 0; i < count; i++) {
		size_t slot = (o->rows - count + i) % SC_OVERLAP_WINDOW;

		o->entries[i].hash = o->hashes[slot];
		if (!(o->lowest <= o->positions[slot]))
			o->lowest = o->positions[slot];
		sc_table_add(&o->expected, &o->entries[i]);
	}
	o->floor = floor;
	o->added = o->has_seen = false;
	o->may_rewind = o->partial || o->rows > count;
}

static struct sc_table_entry *take_expected(struct sc_table *expected, uint64_t hash)
{
	struct sc_table_entry *e = sc_table_chain(expected, hash);

	while (e && e->hash != hash)
		e = e->next;
	if (e)
		sc_table_remove(expected, e);
	return e;
}

uint64_t sc_overlap_hash(const struct sc_overlap *o, uint64_t age)
{
	return o->hashes[(o->rows - 1 - age) % SC_OVERLAP_WINDOW];
}

void sc_overlap_add_hash(struct sc_overlap *o, uint64_t hash, long double position)
{
	o->positions[o->rows % SC_OVERLAP_WINDOW] = position;
	o->hashes[o->rows++ % SC_OVERLAP_WINDOW] = hash;
}

/* A row that recurs, such as a heartbeat, does not show where the feed is. */
static bool is_last(const struct sc_overlap *o, uint64_t hash)
{
	if (o->added || !o->last_is_data || hash != sc_overlap_hash(o, 0))
		return false;
	for (uint64_t age = 1; age < MIN(o->rows, SC_OVERLAP_WINDOW); age++)
		if (hash == sc_overlap_hash(o, age))
			return false;
	return true;
}

unsigned sc_overlap_add(struct sc_overlap *o, struct sc_span row, long double position)
{
	const struct sc_table_entry *known;
	uint64_t hash;
	bool rewound;

	if (position < o->floor)
		return SC_OVERLAP_KNOWN;
	o->floor = NAN;
	hash = sc_overlap_fingerprint(o, row);
	known = take_expected(&o->expected, hash);
	rewound = o->may_rewind && (known ? o->added && known - o->entries < OLDEST
					  : !o->added && position < o->lowest);
	o->may_rewind &= !rewound;
	if (!known) {
		o->added = true;
		o->last_is_data = o->has_seen;
		sc_overlap_add_hash(o, hash, position);
	}
	o->has_seen = true;
	return (known ? SC_OVERLAP_KNOWN : 0) | (rewound ? SC_OVERLAP_REWIND : 0) |
	       (is_last(o, hash) ? SC_OVERLAP_LAST : 0);
}
