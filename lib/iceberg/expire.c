/*
 * iceberg/expire.c: deleting files.
 *
 * A sweep lists the table and records when it first saw each file that the current version does not
 * use. A later sweep deletes those whose grace period has passed. Replaced files and orphans thus
 * need no record in a commit, and losing the sweep's record only delays deletion.
 */
#include "iceberg/iceberg_internal.h"

struct sweep {
	struct sc_iceberg *table;
	int64_t now_us, grace_us, due_us;
	struct sc_json_walk previous; /* the last sweep's files, in the order of the listing */
	struct sc_iceberg_listing listing;
	size_t expired;           /* moved to the front of the listing, in order */
	size_t expired_snapshots; /* counted from the oldest */
};

static int list_all(struct sc_iceberg *t, struct sc_iceberg_listing *listing, struct sc_err *err)
{
	int rc = sc_iceberg_list(t, "data/", listing, err);

	return rc < 0 ? rc : sc_iceberg_list(t, "metadata/", listing, err);
}

/* Deletes our files among the first COUNT. In reverse, so that versions go first and data last. */
static int delete_listed(struct sc_iceberg *t, const struct sc_iceberg_listing *listing,
			 size_t count, struct sc_err *err)
{
	int rc = 0;

	while (rc == 0 && count-- > 0)
		if (sc_iceberg_name_parse(listing->entries[count].name).kind != SC_ICEBERG_FOREIGN)
			rc = sc_iceberg_delete(t, listing->entries[count].name, err);
	return rc;
}

/* Errors are ignored, because the permission to abort uploads is optional. */
static void delete_temporaries(struct sc_iceberg *t, int64_t before_us)
{
	uint64_t count;

	sc_store_sweep(t->store, sc_iceberg_key(t, "data/0"), before_us, &count, NULL);
	sc_store_sweep(t->store, sc_iceberg_key(t, "metadata/"), before_us, &count, NULL);
}

static int64_t unused_since(struct sweep *s, struct sc_span name)
{
	struct sc_json_walk walk = s->previous;
	struct sc_json value;
	struct sc_span key;
	int64_t since_us;

	while (sc_json_walk_next(&walk, &key, &value) && sc_span_compare(&key, &name) <= 0) {
		s->previous = walk;
		if (sc_span_equal(key, name) && sc_json_i64(&value, &since_us) && since_us > 0 &&
		    since_us < s->now_us)
			return since_us;
	}
	return s->now_us;
}

/* Adds the unused entry INDEX to the expired ones, or writes it to RECORD. */
static void classify(struct sweep *s, size_t index, const struct sc_iceberg_name *name,
		     struct sc_jsonw *record)
{
	const struct sc_iceberg_state *state = &s->table->state;
	struct sc_iceberg_entry entry = s->listing.entries[index];
	int64_t since_us = unused_since(s, sc_span_str(entry.name));

	if (name->kind == SC_ICEBERG_DATA && entry.modified_us > since_us)
		since_us = s->now_us; /* uploaded again, so a snapshot may have used it meanwhile */
	if (s->now_us - since_us < s->grace_us) {
		sc_jsonw_i64(record, entry.name, since_us);
		if (!s->due_us || since_us + s->grace_us < s->due_us)
			s->due_us = since_us + s->grace_us;
		return;
	}
	s->listing.entries[index] = s->listing.entries[s->expired];
	s->listing.entries[s->expired++] = entry;
	/* A snapshot falls out of use no later than its data files, so it expires no later. */
	for (size_t i = s->expired_snapshots; i + 1 < state->snapshot_count; i++)
		if (name->kind == SC_ICEBERG_MANIFEST_LIST && name->id == state->snapshots[i].id)
			s->expired_snapshots = i + 1;
}

static int mark(struct sweep *s, struct sc_bytes *out, struct sc_err *err)
{
	struct sc_iceberg *t = s->table;
	struct sc_jsonw record = sc_jsonw_bytes(out);
	int64_t earliest_us = s->now_us + s->grace_us / 4;

	sc_jsonw_object(&record, NULL);
	sc_jsonw_object(&record, "files");
	for (size_t i = 0; i < s->listing.count; i++) {
		struct sc_iceberg_name name = sc_iceberg_name_parse(s->listing.entries[i].name);

		if (name.kind == SC_ICEBERG_VERSION && name.version > t->state.version) {
			sc_err_set(err, SC_E_BUSY, "cannot expire the files of",
				   "another writer has changed it");
			sc_err_on(err, "table", t->location);
			return SC_E_BUSY;
		}
		if (!sc_iceberg_in_use(t, &name))
			classify(s, i, &name, &record);
	}
	sc_jsonw_end(&record);
	/* Dropping snapshots leaves the present version for the next sweep. */
	if (s->expired_snapshots || (s->due_us && s->due_us < earliest_us))
		s->due_us = earliest_us;
	sc_jsonw_i64(&record, "swept_us", s->now_us);
	sc_jsonw_i64(&record, "due_us", s->due_us);
	sc_jsonw_u64(&record, "version", t->state.version);
	return sc_jsonw_finish_line(&record) < 0 ? sc_err_nomem(err, "cannot expire table files")
						 : 0;
}

static int sweep(struct sweep *s, const struct sc_json *previous, struct sc_err *err)
{
	struct sc_iceberg *t = s->table;
	struct sc_bytes record = { .max = SC_ICEBERG_OBJECT_MAX };
	struct sc_json files;
	int rc = list_all(t, &s->listing, err);

	if (!sc_json_get_kind(previous, "files", SC_JSON_OBJECT, &files))
		files = (struct sc_json){ .kind = SC_JSON_OBJECT, .text = SC_SPAN("{}") };
	sc_json_walk_init(&s->previous, &files);
	if (rc == 0)
		rc = mark(s, &record, err);
	if (rc == 0 && s->expired_snapshots)
		rc = sc_iceberg_drop_snapshots(t, s->expired_snapshots, err);
	else if (rc == 0)
		rc = sc_iceberg_fence(t, err);
	if (rc == 0)
		rc = delete_listed(t, &s->listing, s->expired, err);
	if (rc == 0) {
		delete_temporaries(t, s->now_us - s->grace_us);
		rc = sc_iceberg_put(t, SC_ICEBERG_UNUSED, sc_bytes_span(&record), SC_STORE_ALWAYS,
				    NULL, err);
	}
	sc_iceberg_listing_done(&s->listing);
	sc_bytes_done(&record);
	return rc;
}

/* If so, sets s->due_us. */
static bool swept_recently(struct sweep *s, const struct sc_json *record)
{
	int64_t swept_us;
	uint64_t version;

	if (!sc_json_get_i64(record, "swept_us", &swept_us) || swept_us > s->now_us ||
	    swept_us <= s->now_us - s->grace_us / 4)
		return false;
	if (!sc_json_get_u64(record, "version", &version) || version != s->table->state.version ||
	    !sc_json_get_i64(record, "due_us", &s->due_us))
		s->due_us = swept_us + s->grace_us / 4;
	return true;
}

int sc_iceberg_expire(struct sc_iceberg *t, int64_t grace_us, int64_t *ret_due_us,
		      struct sc_err *err)
{
	struct sweep s = { .table = t, .now_us = sc_wall_us(), .grace_us = grace_us };
	struct sc_bytes text = { .max = SC_ICEBERG_OBJECT_MAX };
	struct sc_json record;
	int rc = sc_store_get(t->store, sc_iceberg_key(t, SC_ICEBERG_UNUSED), &text, NULL, err);

	if (rc < 0 || sc_json_scan(sc_bytes_span(&text), &record, NULL) < 0)
		record = (struct sc_json){ .kind = SC_JSON_NULL };
	if (rc == 0 || rc == SC_E_NOLOG)
		rc = swept_recently(&s, &record) ? 0 : sweep(&s, &record, err);
	if (rc == 0)
		*ret_due_us = s.due_us;
	sc_bytes_done(&text);
	return rc;
}

int sc_iceberg_destroy(struct sc_store *store, const struct sc_iceberg_options *options,
		       struct sc_err *err)
{
	struct sc_iceberg_listing listing = { 0 };
	struct sc_iceberg *t;
	int rc = sc_iceberg_new(store, options, &t, err);

	if (rc < 0)
		return rc;
	rc = sc_iceberg_load_newest(t, err); /* refuses a table that is not ours */
	if (rc == 0 || rc == SC_E_DATA)
		rc = list_all(t, &listing, err);
	if (rc == 0)
		rc = sc_iceberg_fence(t, err);
	if (rc == 0)
		rc = sc_iceberg_withdraw(t, "", err);
	if (rc == 0 && listing.count)
		rc = sc_iceberg_delete(t, SC_ICEBERG_HINT, err);
	if (rc == 0 && listing.count)
		rc = sc_iceberg_delete(t, SC_ICEBERG_UNUSED, err);
	if (rc == 0)
		rc = delete_listed(t, &listing, listing.count, err);
	if (rc == 0) {
		delete_temporaries(t, sc_wall_us());
		sc_iceberg_remove_if_empty(t, "data");
		sc_iceberg_remove_if_empty(t, "metadata");
	}
	sc_iceberg_listing_done(&listing);
	sc_iceberg_close(t);
	return rc;
}
