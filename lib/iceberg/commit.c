/*
 * iceberg/commit.c: from one version to the next.
 *
 * Everything that a version refers to is written first, under new names. Creating
 * vN.metadata.json is the commit; its copies and the hint follow.
 */
#include <stdlib.h>

#include "base/sys.h"
#include "iceberg/iceberg_internal.h"

/* The next version. Its spans point into the current version, the change and this structure. */
struct draft {
	struct sc_iceberg_state state;
	struct sc_iceberg_delta delta;
	struct sc_bytes fields;
	char summary[512];
};

/* Describes the error RC of a step that does no I/O. */
static int prepared(struct sc_iceberg *t, int rc, struct sc_err *err)
{
	if (rc == SC_E_NOMEM)
		return sc_err_nomem(err, "cannot update the table");
	return rc < 0 ? sc_iceberg_damaged(t, "the new file list", "inconsistent", err) : 0;
}

static int add_schema(struct sc_iceberg_state *s, struct sc_span fields)
{
	int rc = SC_ARRAY_RESERVE(s->schemas, s->schema_cap, s->schema_count + 1);

	if (rc == 0)
		s->schemas[s->schema_count++] = fields;
	return rc;
}

static int add_sort(struct sc_iceberg_state *s, const struct sc_iceberg_sort *sort)
{
	int rc = SC_ARRAY_RESERVE(s->sorts, s->sort_cap, s->sort_count + 1);

	if (rc == 0 && sc_iceberg_sort_id(s, sort) == s->sort_count)
		s->sorts[s->sort_count++] = *sort;
	return rc;
}

/* Inferred columns have their own format, since such a table has no "msg". */
static void set_inferred(struct sc_iceberg_state *s, struct sc_span inferred)
{
	s->inferred = inferred;
	s->format = inferred.len ? SC_ICEBERG_FORMAT_INFERRED : SC_ICEBERG_FORMAT;
}

/* Copies the current version, without its files. */
static int draft_init(struct draft *d, const struct sc_iceberg *t)
{
	const struct sc_iceberg_state *old = &t->state;
	struct sc_iceberg_state *s = &d->state;
	uint64_t now_ms = (uint64_t)(sc_wall_us() / 1000);
	int rc;

	*d = (struct draft){ .fields.max = SC_ICEBERG_OBJECT_MAX };
	set_inferred(s, old->inferred);
	s->version = (old->version > t->newest ? old->version : t->newest) + 1;
	s->id = 1 + sc_random_below((UINT64_C(1) << 53) - 1); /* exact in every JSON reader */
	s->time_ms = now_ms > old->time_ms ? now_ms : old->time_ms + 1;
	s->last_column_id = old->last_column_id;
	s->sort_id = old->sort_id;
	s->manifest = old->manifest;
	s->manifest_list = old->manifest_list;
	s->snapshot_count = old->snapshot_count;
	memcpy(s->snapshots, old->snapshots, sizeof(s->snapshots));
	memcpy(s->location, old->location, sizeof(s->location));
	memcpy(s->stream_id, t->stream_id, sizeof(s->stream_id));
	memcpy(s->uuid, old->uuid, sizeof(s->uuid));
	if (!old->version)
		sc_uuid(s->uuid);
	rc = add_sort(s, &(struct sc_iceberg_sort){ { 0 } });
	for (size_t i = 0; rc == 0 && i < old->sort_count; i++)
		rc = add_sort(s, &old->sorts[i]);
	for (size_t i = 0; rc == 0 && i < old->schema_count; i++)
		rc = add_schema(s, old->schemas[i]);
	return rc;
}

static void draft_done(struct draft *d)
{
	sc_iceberg_state_done(&d->state);
	sc_bytes_done(&d->fields);
	free(d->delta.deleted);
}

static int apply_columns(struct draft *d, const struct sc_iceberg_change *change)
{
	struct sc_iceberg_state *s = &d->state;
	struct sc_jsonw w = sc_jsonw_bytes(&d->fields);
	int last_id = sc_iceberg_fields_write(&w, NULL, change->fields, change->field_count);
	int rc = sc_jsonw_finish(&w);
	struct sc_span fields = sc_bytes_span(&d->fields);

	set_inferred(s, change->inferred);
	if ((uint64_t)last_id > s->last_column_id)
		s->last_column_id = (uint64_t)last_id;
	if (rc == 0 && !(s->schema_count && sc_span_equal(fields, s->schemas[s->schema_count - 1])))
		rc = add_schema(s, fields);
	s->sort_id = sc_iceberg_sort_id(s, &change->sort);
	return rc < 0 ? rc : add_sort(s, &change->sort);
}

static int add_file(struct draft *d, struct sc_iceberg_file file, enum sc_iceberg_status status)
{
	struct sc_iceberg_state *s = &d->state;
	struct sc_iceberg_delta *delta = &d->delta;

	if (status == SC_ICEBERG_ADDED) {
		file.snapshot = s->id;
		file.sequence = s->version;
		file.schema = s->schema_count - 1;
	}
	if (status == SC_ICEBERG_DELETED) {
		if (SC_ARRAY_RESERVE(delta->deleted, delta->deleted_cap, delta->files[status] + 1) <
		    0)
			return SC_E_NOMEM;
		delta->deleted[delta->files[status]] = file;
	} else {
		if (SC_ARRAY_RESERVE(s->files, s->file_cap, s->file_count + 1) < 0)
			return SC_E_NOMEM;
		s->files[s->file_count++] = file;
	}
	delta->files[status]++;
	delta->rows[status] += file.rows;
	delta->size[status] += file.size;
	return add_sort(s, &file.sort);
}

static bool survives(const struct sc_iceberg_file *file, const struct sc_iceberg_change *change)
{
	for (size_t i = 0; i < change->add_count; i++)
		if (file->first <= change->add[i].last && change->add[i].first <= file->last)
			return !strcmp(file->name, change->add[i].name);
	for (size_t i = 0; i < change->drop_count; i++)
		if (!strcmp(file->name, change->drop[i].name))
			return false;
	return true;
}

static int by_offset(const void *a, const void *b)
{
	const struct sc_iceberg_file *x = a, *y = b;

	return (x->first > y->first) - (x->first < y->first);
}

static int apply_files(struct draft *d, const struct sc_iceberg *t,
		       const struct sc_iceberg_change *change)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < t->state.file_count; i++) {
		const struct sc_iceberg_file *file = &t->state.files[i];

		rc = add_file(d, *file,
			      survives(file, change) ? SC_ICEBERG_EXISTING : SC_ICEBERG_DELETED);
	}
	for (size_t i = 0; rc == 0 && i < change->add_count; i++) {
		const struct sc_iceberg_file *file = &change->add[i];
		struct sc_iceberg_name name = sc_iceberg_name_parse(file->name);

		if (name.kind != SC_ICEBERG_DATA || name.first != file->first ||
		    name.last != file->last)
			rc = SC_E_DATA;
		else if (!sc_iceberg_in_use(t, &name))
			rc = add_file(d, *file, SC_ICEBERG_ADDED);
	}
	if (d->state.file_count)
		qsort(d->state.files, d->state.file_count, sizeof(*d->state.files), by_offset);
	return rc;
}

/* "replace" promises incremental readers that the rows are the same. */
static const char *operation(const struct draft *d, const struct sc_iceberg *t)
{
	const struct sc_iceberg_delta *delta = &d->delta;

	if (!delta->files[SC_ICEBERG_DELETED])
		return "append";
	if (!delta->files[SC_ICEBERG_ADDED])
		return "delete";
	if (delta->rows[SC_ICEBERG_ADDED] == delta->rows[SC_ICEBERG_DELETED] &&
	    d->state.schema_count == t->state.schema_count &&
	    d->state.files[d->state.file_count - 1].last + 1 == t->view.end)
		return "replace";
	return "overwrite";
}

static void write_count(struct sc_jsonw *w, const char *key, uint64_t count)
{
	char digits[20];

	sc_jsonw_span(w, key, sc_span(digits, sc_u64_digits(digits, count)));
}

static struct sc_span summarize(struct draft *d, const struct sc_iceberg *t)
{
	struct sc_jsonw w = sc_jsonw_fixed(d->summary, sizeof(d->summary));
	const uint64_t *rows = d->delta.rows, *size = d->delta.size;

	sc_jsonw_object(&w, NULL);
	sc_jsonw_str(&w, "operation", operation(d, t));
	write_count(&w, "added-data-files", d->delta.files[SC_ICEBERG_ADDED]);
	write_count(&w, "added-records", rows[SC_ICEBERG_ADDED]);
	write_count(&w, "total-data-files", d->state.file_count);
	write_count(&w, "total-records", rows[SC_ICEBERG_EXISTING] + rows[SC_ICEBERG_ADDED]);
	write_count(&w, "total-files-size", size[SC_ICEBERG_EXISTING] + size[SC_ICEBERG_ADDED]);
	sc_jsonw_finish(&w);
	return sc_span_str(d->summary);
}

static bool too_old(uint64_t version, uint64_t current)
{
	return version < current && current - version >= SC_ICEBERG_VERSIONS_MAX;
}

static void drop_oldest(struct sc_iceberg_state *s, size_t count)
{
	s->snapshot_count -= count;
	memmove(s->snapshots, s->snapshots + count, s->snapshot_count * sizeof(*s->snapshots));
}

static int put_new(struct sc_iceberg *t, const struct sc_iceberg_state *s,
		   enum sc_iceberg_kind kind, const struct sc_bytes *data,
		   struct sc_iceberg_digest *ret_digest, struct sc_err *err)
{
	struct sc_iceberg_name name = sc_iceberg_name(kind, s->version, s->id);
	struct sc_store_info info;
	int rc = sc_iceberg_put(t, name.text, sc_bytes_span(data), SC_STORE_ABSENT, &info, err);

	if (rc == 0 && ret_digest) {
		ret_digest->size = data->len;
		memcpy(ret_digest->sha256, info.sha256, sizeof(info.sha256));
	}
	return rc;
}

static int write_snapshot(struct sc_iceberg *t, struct draft *d, struct sc_err *err)
{
	struct sc_iceberg_state *s = &d->state;
	struct sc_bytes avro = { .max = SC_ICEBERG_OBJECT_MAX };
	struct sc_iceberg_snapshot snapshot = {
		.id = s->id,
		.parent = s->snapshot_count ? s->snapshots[s->snapshot_count - 1].id : 0,
		.sequence = s->version,
		.time_ms = s->time_ms,
		.schema = s->schema_count - 1,
		.summary = summarize(d, t),
	};
	/* The old manifests may be the damaged files, or name files at the old location. */
	bool unusable = t->view.moved || (t->must_commit && t->damage.code);
	int rc;

	while (s->snapshot_count && (unusable || too_old(s->snapshots[0].sequence, s->version)))
		drop_oldest(s, 1);
	s->snapshots[s->snapshot_count++] = snapshot;
	memcpy(s->location, t->location, sizeof(s->location));
	rc = prepared(t, sc_iceberg_manifest_write(s, &d->delta, &avro), err);
	if (rc == 0)
		rc = put_new(t, s, SC_ICEBERG_MANIFEST, &avro, &s->manifest, err);
	sc_bytes_clear(&avro);
	if (rc == 0)
		rc = prepared(t, sc_iceberg_manifest_list_write(s, &d->delta, &avro), err);
	if (rc == 0)
		rc = put_new(t, s, SC_ICEBERG_MANIFEST_LIST, &avro, &s->manifest_list, err);
	sc_bytes_done(&avro);
	return rc;
}

static int publish(struct sc_iceberg *t, const struct draft *d, struct sc_err *err)
{
	struct sc_iceberg_state next = { .text.max = SC_ICEBERG_OBJECT_MAX, .id = d->state.id };
	struct sc_bytes metadata = { .max = SC_ICEBERG_OBJECT_MAX };
	int rc = sc_iceberg_state_write(&d->state, &next.text);

	if (rc == 0)
		rc = sc_iceberg_state_parse(&next); /* never commit what cannot be loaded */
	if (rc == 0)
		rc = sc_iceberg_metadata_write(&next, &metadata);
	rc = prepared(t, rc, err);
	if (rc == 0)
		rc = put_new(t, &next, SC_ICEBERG_FILE_LIST, &next.text, NULL, err);
	if (rc == 0)
		rc = sc_iceberg_fence(t, err);
	if (rc == 0)
		rc = put_new(t, &next, SC_ICEBERG_VERSION, &metadata, NULL, err);
	sc_bytes_done(&metadata);
	if (rc < 0) {
		sc_iceberg_state_done(&next);
		return rc;
	}
	sc_iceberg_state_done(&t->state);
	t->state = next;
	sc_iceberg_update_view(t);
	return sc_iceberg_write_hint(t, err);
}

/* Errors are left for sc_iceberg_expire, which finds the same files: the commit has succeeded. */
static void delete_old_versions(struct sc_iceberg *t)
{
	struct sc_iceberg_listing listing = { 0 };
	int rc = too_old(1, t->state.version) ? sc_iceberg_list(t, "metadata/", &listing, NULL) : 0;

	/* In reverse, so that a version goes before the files that it names. */
	for (size_t i = listing.count; rc == 0 && i-- > 0;) {
		struct sc_iceberg_name name = sc_iceberg_name_parse(listing.entries[i].name);

		if (too_old(name.version, t->state.version) && !sc_iceberg_in_use(t, &name))
			rc = sc_iceberg_delete(t, name.text, NULL);
	}
	sc_iceberg_listing_done(&listing);
}

static bool differs(const struct draft *d, const struct sc_iceberg *t)
{
	return d->delta.files[SC_ICEBERG_ADDED] || d->delta.files[SC_ICEBERG_DELETED] ||
	       d->state.schema_count != t->state.schema_count ||
	       d->state.sort_id != t->state.sort_id || t->view.moved || t->must_commit ||
	       !sc_span_equal(d->state.inferred, t->state.inferred) ||
	       (t->state.version && t->state.format != d->state.format);
}

int sc_iceberg_commit(struct sc_iceberg *t, const struct sc_iceberg_change *change,
		      struct sc_err *err)
{
	struct draft d;
	int rc = draft_init(&d, t);

	if (rc == 0 && change->fields)
		rc = apply_columns(&d, change);
	if (rc == 0)
		rc = change->add_count && !d.state.schema_count ? SC_E_DATA
								: apply_files(&d, t, change);
	rc = prepared(t, rc, err);
	if (rc == 0 && differs(&d, t)) {
		rc = write_snapshot(t, &d, err);
		if (rc == 0)
			rc = publish(t, &d, err);
		if (rc == 0) {
			t->must_commit = false;
			delete_old_versions(t);
		}
	}
	draft_done(&d);
	return rc;
}

int sc_iceberg_drop_snapshots(struct sc_iceberg *t, size_t count, struct sc_err *err)
{
	struct draft d;
	int rc = draft_init(&d, t);

	drop_oldest(&d.state, count);
	if (rc == 0)
		rc = apply_files(&d, t, &(struct sc_iceberg_change){ 0 });
	rc = rc < 0 ? prepared(t, rc, err) : publish(t, &d, err);
	draft_done(&d);
	return rc;
}
