/*
 * table.c: the tables of the index and their entries, within the caller's transaction.
 *
 * LMDB has no checksums, so the sum of a hash of each entry is stored beside the state. A large
 * log has too many segments to add up at each opening, so each is checked when it is used.
 */
#include <endian.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/auxv.h>
#include <sys/param.h>
#include <sys/resource.h>

#include "base/file.h"
#include "log/log_internal.h"

#define INDEX_SIZE_MAX (8ull << 30)
#define INDEX_SIZE_MIN (16ull << 20)
#define LIMIT_SHARE 256
#define ADDRESSES_SHARE 4096
#define STATE_KEY SC_SPAN("state")
#define SUM_KEY SC_SPAN("sum")
#define SEGMENTS_SUM_KEY SC_SPAN("segments sum")
#define HASH_KEY_SIZE (1 + sizeof(uint64_t))
/*
 * A note is kept among the sources, and differs from them in size. Its key is a NUL
 * and its name, and its entry is `last` and its value.
 */
#define NOTE_ENTRY_MAX (sizeof(uint64_t) + SC_NOTE_MAX)

struct sum {
	uint64_t change; /* of the state that it is valid for; a stored sum can be outdated */
	uint64_t value;
};

static const char *const tables[] = { "state",     "blocks",   "journals", "sources",
				      "producers", "segments", NULL };

uint64_t sc_index_map_bytes(uint64_t addresses, uint64_t limit_bytes, uint64_t file_bytes)
{
	uint64_t share = MIN(addresses / ADDRESSES_SHARE, limit_bytes / LIMIT_SHARE);

	if (share >= INDEX_SIZE_MAX) /* at least half of that stays free */
		return (2 * file_bytes / INDEX_SIZE_MAX + 1) * INDEX_SIZE_MAX;
	return ((share + file_bytes) / INDEX_SIZE_MIN + 1) * INDEX_SIZE_MIN;
}

static uint64_t map_bytes(const char *path)
{
	/* These bytes are on the first stack, which is at the end of the address space. */
	uint64_t addresses = getauxval(AT_RANDOM);
	struct rlimit limit;
	struct stat st;

	if (getrlimit(RLIMIT_AS, &limit) < 0)
		limit.rlim_cur = RLIM_INFINITY;
	return sc_index_map_bytes(addresses, limit.rlim_cur,
				  stat(path, &st) == 0 ? (uint64_t)st.st_size : 0);
}

int sc_index_open_kv(const char *path, struct sc_kv **ret_kv, struct sc_err *err)
{
	char model[PATH_MAX];
	const struct sc_kv_options options = {
		.tables = tables,
		.integer_keys = 1u << SC_T_BLOCKS | 1u << SC_T_JOURNALS | 1u << SC_T_SEGMENTS,
		.size_max = map_bytes(path),
		.size_min = INDEX_SIZE_MIN,
		.model = model,
	};

	snprintf(model, sizeof(model), "%.*s/" SC_LOG_SETTINGS, (int)(strrchr(path, '/') - path),
		 path);
	return sc_kv_open(path, &options, ret_kv, err);
}

struct sc_span sc_u64_key(const uint64_t *key)
{
	return sc_span((const char *)key, sizeof(*key));
}

static uint64_t entry_hash(int table, struct sc_span key, struct sc_span value)
{
	return XXH3_64bits_withSeed(value.data, value.len,
				    XXH3_64bits_withSeed(key.data, key.len, (uint64_t)table));
}

static int put_sum(struct sc_kv_txn *txn, struct sc_span name, const struct sum *sum,
		   struct sc_err *err)
{
	return sc_kv_put(txn, SC_T_STATE, name, sc_span((const char *)sum, sizeof(*sum)), err);
}

/* 1; 0: there is none that is valid for the state with that CHANGE. */
static int get_sum(struct sc_kv_txn *txn, struct sc_span name, uint64_t change, struct sum *sum,
		   struct sc_err *err)
{
	int rc = sc_index_get(txn, SC_T_STATE, name, sum, sizeof(*sum), err);

	return rc == 1 ? sum->change == change : rc;
}

static int add_to_sum(struct sc_kv_txn *txn, struct sc_span name, uint64_t more, struct sc_err *err)
{
	struct sum sum = { 0, 0 };
	int rc = sc_index_get(txn, SC_T_STATE, name, &sum, sizeof(sum), err);

	sum.value += more;
	return rc < 0 ? rc : put_sum(txn, name, &sum, err);
}

/* A sum that was valid for the previous state becomes valid for STATE. */
static int advance_sum(struct sc_kv_txn *txn, struct sc_span name, const struct sc_state *state,
		       struct sc_err *err)
{
	struct sum sum;
	int rc = get_sum(txn, name, state->change - 1, &sum, err);

	sum.change = state->change;
	return rc == 1 ? put_sum(txn, name, &sum, err) : rc;
}

/* The hashes sort by offset, and after the other keys of their table, so that they fill its pages. */
static struct sc_span hash_key(struct sc_span segment_key, char key[HASH_KEY_SIZE])
{
	uint64_t first;

	memcpy(&first, segment_key.data, sizeof(first));
	first = htobe64(first);
	key[0] = '~';
	memcpy(key + 1, &first, sizeof(first));
	return sc_span(key, HASH_KEY_SIZE);
}

static int update_segment_hash(struct sc_kv_txn *txn, struct sc_span segment_key, uint64_t hash,
			       uint64_t old_hash, struct sc_err *err)
{
	char buffer[HASH_KEY_SIZE];
	const struct sc_span key = hash_key(segment_key, buffer);
	struct sc_span value;
	/* Only a rebuild, whose index has no state yet, can begin the sum. */
	const bool is_kept = sc_kv_get(txn, SC_T_STATE, SEGMENTS_SUM_KEY, &value, NULL) == 1 ||
			     sc_kv_get(txn, SC_T_STATE, STATE_KEY, &value, NULL) == 0;
	int rc;

	if (!is_kept)
		return 0;
	rc = hash ? sc_kv_put(txn, SC_T_STATE, key, sc_span((char *)&hash, sizeof(hash)), err)
		  : sc_kv_del(txn, SC_T_STATE, key, err);
	return rc < 0 ? rc : add_to_sum(txn, SEGMENTS_SUM_KEY, hash - old_hash, err);
}

/* Replaces the entry KEY, if there is one, with HASH in the sum. */
static int update_sum(struct sc_kv_txn *txn, int table, struct sc_span key, uint64_t hash,
		      struct sc_err *err)
{
	struct sc_span old;
	int rc = sc_kv_get(txn, table, key, &old, err);
	const uint64_t old_hash = rc == 1 ? entry_hash(table, key, old) : 0;

	if (rc >= 0 && table == SC_T_SEGMENTS)
		rc = update_segment_hash(txn, key, hash, old_hash, err);
	return rc < 0 ? rc : add_to_sum(txn, SUM_KEY, hash - old_hash, err);
}

static int put_entry(struct sc_kv_txn *txn, int table, struct sc_span key, const void *entry,
		     size_t size, struct sc_err *err)
{
	const struct sc_span value = sc_span(entry, size);
	int rc = update_sum(txn, table, key, entry_hash(table, key, value), err);

	return rc < 0 ? rc : sc_kv_put(txn, table, key, value, err);
}

int sc_index_put(struct sc_kv_txn *txn, int table, uint64_t key, const void *entry, size_t size,
		 struct sc_err *err)
{
	return put_entry(txn, table, sc_u64_key(&key), entry, size, err);
}

int sc_index_delete(struct sc_kv_txn *txn, int table, struct sc_span key, struct sc_err *err)
{
	int rc = update_sum(txn, table, key, 0, err);

	return rc < 0 ? rc : sc_kv_del(txn, table, key, err);
}

int sc_index_put_state(struct sc_kv_txn *txn, const struct sc_state *state, struct sc_err *err)
{
	int rc = advance_sum(txn, SUM_KEY, state, err);

	if (rc == 0) /* a new index may have no segment yet */
		rc = state->change ? advance_sum(txn, SEGMENTS_SUM_KEY, state, err)
				   : add_to_sum(txn, SEGMENTS_SUM_KEY, 0, err);
	if (rc < 0)
		return rc;
	return sc_kv_put(txn, SC_T_STATE, STATE_KEY, sc_span((const char *)state, sizeof(*state)),
			 err);
}

int sc_index_get_state(struct sc_kv_txn *txn, struct sc_state *ret_state, struct sc_err *err)
{
	int rc = sc_index_get(txn, SC_T_STATE, STATE_KEY, ret_state, sizeof(*ret_state), err);

	if (rc == 0)
		return sc_err_set(err, SC_E_DATA, "cannot read the index", "it contains no state");
	return rc < 0 ? rc : 0;
}

int sc_index_check_segment(struct sc_kv_txn *txn, struct sc_span key, struct sc_span entry,
			   struct sc_err *err)
{
	char buffer[HASH_KEY_SIZE];
	struct sc_state state = { 0 };
	struct sum sum;
	uint64_t hash = 0;
	int rc;

	if (sc_kv_count(txn, SC_T_SEGMENTS) <= SC_SEGMENTS_SHARE)
		return 0;
	rc = sc_index_get(txn, SC_T_STATE, hash_key(key, buffer), &hash, sizeof(hash), err);
	if (rc < 0 ||
	    (key.len == sizeof(uint64_t) && hash == entry_hash(SC_T_SEGMENTS, key, entry)))
		return MIN(rc, 0);
	rc = sc_index_get_state(txn, &state, err);
	if (rc == 0) /* the hashes are as current as their sum */
		rc = get_sum(txn, SEGMENTS_SUM_KEY, state.change, &sum, err);
	if (rc != 1)
		return rc;
	/* SC_E_DATA would mean that rows are lost. */
	sc_err_set(err, SC_E_IO, "cannot read the index", "the entry of a segment is corrupt");
	sc_err_next(err, "delete the log's " SC_INDEX_FILE ", which is then rebuilt");
	return SC_E_IO;
}

int sc_index_check_entries(struct sc_kv_txn *txn, const struct sc_state *state, struct sc_err *err)
{
	struct sum sum, segments;
	int last_table = SC_T_SEGMENTS;
	int rc = get_sum(txn, SUM_KEY, state->change, &sum, err);

	if (rc != 1)
		return rc < 0 ? rc : 1;
	if (sc_kv_count(txn, SC_T_SEGMENTS) > SC_SEGMENTS_SHARE &&
	    (rc = get_sum(txn, SEGMENTS_SUM_KEY, state->change, &segments, err)) == 1) {
		sum.value -= segments.value;
		last_table = SC_T_PRODUCERS;
	}
	for (int table = SC_T_BLOCKS; rc >= 0 && table <= last_table; table++) {
		struct sc_kv_scan scan = { .txn = txn, .table = table };

		/* A corrupt size must not lead outside the file. */
		while ((rc = sc_kv_scan_next(&scan, err)) == 1 && scan.key.len <= SC_NAME_MAX &&
		       scan.value.len <= NOTE_ENTRY_MAX)
			sum.value -= entry_hash(table, scan.key, scan.value);
		sc_kv_scan_done(&scan);
	}
	return rc < 0 ? rc : sum.value == 0;
}

int sc_index_get(struct sc_kv_txn *txn, int table, struct sc_span key, void *ret_entry, size_t size,
		 struct sc_err *err)
{
	struct sc_span value;
	int rc = sc_kv_get(txn, table, key, &value, err);

	if (rc != 1 || value.len != size)
		return rc < 0 ? rc : 0;
	memcpy(ret_entry, value.data, size);
	return 1;
}

int sc_index_near(struct sc_kv_txn *txn, int table, enum sc_near near, uint64_t *key,
		  void *ret_entry, size_t size, struct sc_err *err)
{
	struct sc_kv_cursor *cursor = NULL;
	struct sc_span found, value;
	int rc = sc_kv_cursor_open(txn, table, &cursor, err);

	if (rc < 0)
		return rc;
	rc = near == SC_AT_OR_BELOW
		     ? sc_kv_cursor_floor(cursor, sc_u64_key(key), &found, &value, err)
		     : sc_kv_cursor_seek(cursor, sc_u64_key(key), &found, &value, err);
	if (rc == 1 && ret_entry && value.len != size)
		rc = sc_err_set(err, SC_E_DATA, "cannot read the index",
				"an entry has the wrong size");
	if (rc == 1 && ret_entry && table == SC_T_SEGMENTS &&
	    sc_index_check_segment(txn, found, value, err) < 0)
		rc = SC_E_IO;
	if (rc == 1)
		memmove(key, found.data, sizeof(*key));
	if (rc == 1 && ret_entry)
		memcpy(ret_entry, value.data, size);
	sc_kv_cursor_close(cursor);
	return rc;
}

int sc_index_forget(struct sc_kv_txn *txn, int table, uint64_t offset, uint64_t *ret_count,
		    struct sc_err *err)
{
	for (*ret_count = 0;; ++*ret_count) {
		uint64_t lowest = 0;
		int rc = sc_index_near(txn, table, SC_AT_OR_ABOVE, &lowest, NULL, 0, err);

		if (rc != 1 || lowest >= offset)
			return rc < 0 ? rc : 0;
		rc = sc_index_delete(txn, table, sc_u64_key(&lowest), err);
		if (rc < 0)
			return rc;
	}
}

static struct sc_span note_key(struct sc_span name, char key[SC_NAME_MAX])
{
	key[0] = '\0';
	memcpy(key + 1, name.data, name.len);
	return sc_span(key, name.len + 1);
}

static bool parse_note(struct sc_span key, struct sc_span entry, struct sc_note *ret_note)
{
	if (key.len < 2 || key.data[0] || entry.len <= sizeof(ret_note->last))
		return false;
	memcpy(&ret_note->last, entry.data, sizeof(ret_note->last));
	ret_note->name = sc_span_skip(key, 1);
	ret_note->value = sc_span_skip(entry, sizeof(ret_note->last));
	return true;
}

static int store_note(struct sc_kv_txn *txn, const struct sc_note *note, struct sc_err *err)
{
	char key[SC_NAME_MAX], entry[NOTE_ENTRY_MAX];

	memcpy(entry, &note->last, sizeof(note->last));
	memcpy(entry + sizeof(note->last), note->value.data, note->value.len);
	return put_entry(txn, SC_T_SOURCES, note_key(note->name, key), entry,
			 sizeof(note->last) + note->value.len, err);
}

int sc_index_get_note(struct sc_kv_txn *txn, struct sc_span name, struct sc_note *ret_note,
		      struct sc_err *err)
{
	char buffer[SC_NAME_MAX];
	struct sc_span key = note_key(name, buffer), entry;
	int rc = sc_kv_get(txn, SC_T_SOURCES, key, &entry, err);

	if (rc != 1 || !parse_note(key, entry, ret_note))
		return rc < 0 ? rc : 0;
	ret_note->name = name;
	return 1;
}

int sc_index_each_note(struct sc_kv_txn *txn, sc_note_fn *each, void *arg, struct sc_err *err)
{
	struct sc_kv_scan scan = { .txn = txn, .table = SC_T_SOURCES };
	struct sc_note note;
	int rc = 0;

	/* Their keys sort first. */
	while (rc >= 0 && (rc = sc_kv_scan_next(&scan, err)) == 1 && !scan.key.data[0])
		if (parse_note(scan.key, scan.value, &note))
			rc = each(arg, &note, err);
	sc_kv_scan_done(&scan);
	return rc < 0 ? rc : 0;
}

int sc_source_apply(struct sc_kv_txn *txn, const struct sc_ext *ext, struct sc_err *err)
{
	if (ext->kind == SC_EXT_NOTE)
		return store_note(txn, &ext->note, err);
	if (ext->kind == SC_EXT_SOURCE && ext->name.len)
		return put_entry(txn, SC_T_SOURCES, ext->name, &ext->source_offset,
				 sizeof(ext->source_offset), err);
	if (ext->kind == SC_EXT_PRODUCER && ext->name.len)
		return put_entry(txn, SC_T_PRODUCERS, ext->name, &ext->producer,
				 sizeof(ext->producer), err);
	return 0;
}

struct noted_block {
	uint64_t first;
	struct sc_place place;
};

int sc_index_note_block(struct sc_state *s, const struct sc_block *block, struct sc_bytes *places)
{
	struct noted_block noted = {
		block->first, { s->journal, s->end, s->rows, s->bytes, block->appended_us }
	};

	if (s->end - s->sparse_at < SC_SPARSE_BYTES)
		return 0;
	s->sparse_at = s->end;
	return sc_bytes_put(places, &noted, sizeof(noted));
}

int sc_index_put_commit(struct sc_kv_txn *txn, const struct sc_bytes *places,
			const struct sc_bytes *exts, struct sc_err *err)
{
	struct sc_span rest = sc_span(exts->data, exts->len);
	struct noted_block noted;
	struct sc_ext ext;
	int rc = 0;

	for (size_t at = 0; rc == 0 && at < places->len; at += sizeof(noted)) {
		memcpy(&noted, places->data + at, sizeof(noted));
		rc = sc_index_put(txn, SC_T_BLOCKS, noted.first, &noted.place, sizeof(noted.place),
				  err);
	}
	while (rc == 0 && sc_ext_next(&rest, &ext))
		rc = sc_source_apply(txn, &ext, err);
	return rc;
}

int sc_index_each(struct sc_kv_txn *txn, int table, size_t size,
		  int (*each)(void *arg, struct sc_span name, const void *value,
			      struct sc_err *err),
		  void *arg, struct sc_err *err)
{
	struct sc_kv_scan scan = { .txn = txn, .table = table };
	int rc = 0;

	while (rc >= 0 && (rc = sc_kv_scan_next(&scan, err)) == 1)
		if (scan.value.len == size)
			rc = each(arg, scan.key, scan.value.data, err);
	sc_kv_scan_done(&scan);
	return rc < 0 ? rc : 0;
}

static int put_source(void *arg, struct sc_span name, const void *value, struct sc_err *err)
{
	uint64_t offset;

	memcpy(&offset, value, sizeof(offset));
	return sc_ext_put_source(arg, name, offset) < 0
		       ? sc_err_nomem(err, "cannot record the sources")
		       : 0;
}

static int put_producer(void *arg, struct sc_span name, const void *value, struct sc_err *err)
{
	struct sc_producer producer;

	memcpy(&producer, value, sizeof(producer));
	return sc_ext_put_producer(arg, name, &producer) < 0
		       ? sc_err_nomem(err, "cannot record the producers")
		       : 0;
}

static int put_note(void *arg, const struct sc_note *note, struct sc_err *err)
{
	return sc_ext_put_note(arg, note) < 0 ? sc_err_nomem(err, "cannot record the notes") : 0;
}

/* The last offset of a producer or note, which unlike a commit number is equal on replicas; or 0. */
static uint64_t age_of(int table, struct sc_span key, struct sc_span entry)
{
	struct sc_producer producer = { .last = 0 };
	struct sc_note note;

	if (table == SC_T_SOURCES)
		return parse_note(key, entry, &note) ? note.last : 0;
	if (entry.len == sizeof(producer))
		memcpy(&producer, entry.data, sizeof(producer));
	return producer.last;
}

struct aged {
	uint64_t age;
	size_t len;
	char key[SC_NAME_MAX];
};

static int newest_first(const void *a, const void *b)
{
	const struct aged *x = a, *y = b;

	return (x->age < y->age) - (x->age > y->age);
}

/* Forgets the producers or notes that were idle the longest, down to LIMIT and those equally old. */
static int forget_idle(struct sc_kv_txn *txn, int table, size_t limit, struct sc_err *err)
{
	struct sc_kv_scan scan = { .txn = txn, .table = table };
	struct aged *items = NULL;
	size_t count = 0, cap = 0;
	int rc;

	if (sc_kv_count(txn, table) <= limit)
		return 0;
	while ((rc = sc_kv_scan_next(&scan, err)) == 1) {
		uint64_t age = age_of(table, scan.key, scan.value);

		if (!age || scan.key.len > SC_NAME_MAX)
			continue;
		if (SC_ARRAY_RESERVE(items, cap, count + 1) < 0) {
			rc = sc_err_nomem(err, "cannot record the producers");
			break;
		}
		items[count] = (struct aged){ .age = age, .len = scan.key.len };
		memcpy(items[count++].key, scan.key.data, scan.key.len);
	}
	sc_kv_scan_done(&scan);
	if (count)
		qsort(items, count, sizeof(*items), newest_first);
	for (size_t i = limit; rc >= 0 && i < count; i++)
		if (items[i].age < items[limit - 1].age)
			rc = sc_index_delete(txn, table, sc_span(items[i].key, items[i].len), err);
	free(items);
	return rc < 0 ? rc : 0;
}

int sc_source_checkpoint(struct sc_kv_txn *txn, struct sc_bytes *out, struct sc_err *err)
{
	int rc = forget_idle(txn, SC_T_PRODUCERS, SC_PRODUCERS_MAX, err);

	if (rc == 0)
		rc = forget_idle(txn, SC_T_SOURCES, SC_NOTES_MAX, err);
	if (rc == 0)
		rc = sc_index_each(txn, SC_T_SOURCES, sizeof(uint64_t), put_source, out, err);
	if (rc == 0)
		rc = sc_index_each(txn, SC_T_PRODUCERS, sizeof(struct sc_producer), put_producer,
				   out, err);
	return rc < 0 ? rc : sc_index_each_note(txn, put_note, out, err);
}
