/* iceberg/open.c: finding, loading and checking the current version. */
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/sys.h"
#include "iceberg/iceberg_internal.h"

#define TRIED "cannot use"

static int not_ours(struct sc_iceberg *t, const char *name, const char *whose, struct sc_err *err)
{
	sc_err_set(err, SC_E_CONFIG, TRIED, "%s belongs to another %s", name, whose);
	sc_err_on(err, "table", t->location);
	sc_err_next(
		err,
		"move that table's metadata and data directories away, or use another location");
	return SC_E_CONFIG;
}

static int too_new(struct sc_iceberg *t, uint64_t format, struct sc_err *err)
{
	sc_err_set(err, SC_E_CONFIG, TRIED,
		   "it has table format %" PRIu64 ", and this release supports format %d", format,
		   SC_ICEBERG_FORMAT_INFERRED);
	sc_err_on(err, "table", t->location);
	sc_err_next(err, "use a newer release");
	return SC_E_CONFIG;
}

/* Engines do not decode percent-escapes in a location, so a path goes in as it is. */
static bool locate(struct sc_iceberg *t)
{
	const char *directory = sc_store_folder(t->store);
	const char *root = directory ? directory : sc_store_url(t->store);
	char real[PATH_MAX];
	int len;

	if (directory && realpath(directory, real))
		root = real;
	len = snprintf(t->location, sizeof(t->location), "%s%s/%s", directory ? "file://" : "",
		       strcmp(root, "/") ? root : "", t->prefix);
	if (len < 1 || (size_t)len >= sizeof(t->location))
		return false;
	t->location[len - 1] = '\0';
	return true;
}

int sc_iceberg_new(struct sc_store *store, const struct sc_iceberg_options *options,
		   struct sc_iceberg **ret_table, struct sc_err *err)
{
	struct sc_iceberg *t = sc_calloc(1, sizeof(*t));

	if (!t) {
		sc_err_nomem(err, "cannot open the table");
		return SC_E_NOMEM;
	}
	t->store = store;
	t->options = *options;
	if (options->prefix)
		snprintf(t->prefix, sizeof(t->prefix), "%s", options->prefix);
	if (options->stream_id)
		snprintf(t->stream_id, sizeof(t->stream_id), "%s", options->stream_id);
	if (!locate(t) || (options->write && !sc_utf8_valid(sc_span_str(t->location)))) {
		sc_err_set(err, SC_E_CONFIG, TRIED, "its location is too long or is not UTF-8");
		sc_err_on(err, "table", t->location);
		sc_err_next(err, "rename the directory");
		free(t);
		return SC_E_CONFIG;
	}
	*ret_table = t;
	return 0;
}

static int read_hint(struct sc_iceberg *t, struct sc_err *err)
{
	char buffer[SC_ICEBERG_HINT_DIGITS + 1];
	struct sc_span text = { buffer, 0 };
	int rc = sc_store_range(t->store, sc_iceberg_key(t, SC_ICEBERG_HINT), NULL, 0,
				sizeof(buffer), buffer, &text.len, &t->hint, err);

	t->hinted = 0;
	if (rc == 0 && text.len == SC_ICEBERG_HINT_DIGITS)
		sc_u64_parse(text, &t->hinted);
	else if (rc == 0 && text.len && buffer[0] == 'v') /* formats 1 and 2 */
		sc_u64_parse(sc_span_skip(text, 1), &t->hinted);
	if (rc != SC_E_NOLOG)
		return rc;
	t->hint = (struct sc_store_info){ .etag = SC_STORE_ABSENT };
	return 0;
}

int sc_iceberg_write_hint(struct sc_iceberg *t, struct sc_err *err)
{
	char text[SC_ICEBERG_HINT_DIGITS + 1];
	struct sc_store_info before = t->hint;
	struct sc_bytes metadata = { .max = SC_ICEBERG_OBJECT_MAX };
	int rc = sc_iceberg_metadata_write(&t->state, &metadata);

	if (rc < 0)
		rc = sc_err_nomem(err, "cannot update the table");
	for (int kind = SC_ICEBERG_PADDED_COPY; rc == 0 && kind <= SC_ICEBERG_BARE_COPY; kind++)
		rc = sc_iceberg_put(t, sc_iceberg_name(kind, t->state.version, 0).text,
				    sc_bytes_span(&metadata), SC_STORE_ALWAYS, NULL, err);
	sc_bytes_done(&metadata);
	snprintf(text, sizeof(text), "%0*" PRIu64, SC_ICEBERG_HINT_DIGITS, t->state.version);
	return rc < 0 ? rc
		      : sc_iceberg_put(t, SC_ICEBERG_HINT, sc_span_str(text), before.etag, &t->hint,
				       err);
}

static int read_required(struct sc_iceberg *t, const char *name, struct sc_err *err)
{
	int rc = sc_store_get(t->store, sc_iceberg_key(t, name), &t->state.text, NULL, err);

	return sc_iceberg_judge(t, name, rc, err);
}

/* KIND selects the version itself or a copy. */
static int load(struct sc_iceberg *t, enum sc_iceberg_kind kind, uint64_t version,
		struct sc_err *err)
{
	struct sc_iceberg_name name = sc_iceberg_name(kind, version, 0), list;
	struct sc_iceberg_state *s = &t->state;
	uint64_t format;
	int rc;

	sc_iceberg_state_done(s);
	sc_bytes_init(&s->text, SC_ICEBERG_OBJECT_MAX);
	rc = read_required(t, name.text, err);
	if (rc < 0)
		return rc;
	rc = sc_iceberg_metadata_parse(sc_bytes_span(&s->text), &format, &list);
	if (rc == SC_E_DATA)
		return sc_iceberg_damaged(t, name.text, "damaged", err);
	if (format > SC_ICEBERG_FORMAT_INFERRED)
		return too_new(t, format, err);
	/* Another engine's commit copies our properties from the version before it. */
	if (rc < 0 || list.version != version)
		return not_ours(t, name.text, "program", err);
	rc = read_required(t, list.text, err);
	if (rc < 0)
		return rc;
	rc = sc_iceberg_state_parse(s);
	if (rc == SC_E_NOMEM)
		return sc_err_nomem(err, "cannot open the table");
	if (rc < 0 || s->version != version)
		return sc_iceberg_damaged(t, list.text, "damaged", err);
	if (t->stream_id[0] && strcmp(t->stream_id, s->stream_id))
		return not_ours(t, name.text, "stream", err);
	s->id = list.id;
	return 0;
}

/*
 * The newest version has failed with FAILURE. Only sc writes copies, so a usable one shows that the
 * version is damaged, however foreign it looks. Data files that the result lacks are written again.
 */
static int salvage(struct sc_iceberg *t, int failure, struct sc_err *err)
{
	struct sc_iceberg_name name = sc_iceberg_name(SC_ICEBERG_VERSION, t->newest, 0);
	int rc = load(t, SC_ICEBERG_PADDED_COPY, t->newest, &t->damage);

	if (rc == 0) {
		sc_iceberg_damaged(t, name.text, "missing or damaged", &t->damage);
	} else if (rc != SC_E_DATA) {
		if (err)
			*err = t->damage;
		return rc;
	} else if (failure != SC_E_DATA) {
		return failure;
	} else {
		rc = load(t, SC_ICEBERG_VERSION, t->newest - 1, err);
	}
	if (rc == SC_E_DATA)
		sc_iceberg_state_done(&t->state);
	t->must_commit = true;
	return rc == SC_E_DATA ? 0 : rc;
}

int sc_iceberg_load_newest(struct sc_iceberg *t, struct sc_err *err)
{
	struct sc_iceberg_listing listing = { 0 };
	const char *metadata = NULL;
	bool ours = false, other = false;
	int rc = sc_iceberg_list(t, "metadata/", &listing, err);

	for (size_t i = 0; i < listing.count; i++) {
		const char *text = listing.entries[i].name;
		struct sc_iceberg_name name = sc_iceberg_name_parse(text);
		bool committed = name.kind == SC_ICEBERG_VERSION ||
				 (name.kind == SC_ICEBERG_PADDED_COPY && name.version == t->hinted);

		ours |= name.kind >= SC_ICEBERG_FILE_LIST;
		if (committed && name.version > t->newest)
			t->newest = name.version;
		if (name.kind <= SC_ICEBERG_VERSION &&
		    sc_span_ends(sc_span_str(text), SC_SPAN(".metadata.json")))
			metadata = text;
	}
	if (rc == 0 && t->newest) {
		rc = load(t, SC_ICEBERG_VERSION, t->newest, err);
		other = rc == SC_E_DATA && !ours && t->newest != t->hinted;
	} else if (rc == 0) {
		other = metadata != NULL;
	}
	if (other)
		rc = not_ours(t, metadata, "program", err);
	else if (t->newest && (rc == SC_E_DATA || rc == SC_E_CONFIG))
		rc = salvage(t, rc, err);
	sc_iceberg_listing_done(&listing);
	return rc;
}

/* A version can be deleted while it is being read; the hint has then changed. */
static int load_hinted(struct sc_iceberg *t, struct sc_err *err)
{
	for (int attempt = 1; t->hinted; attempt++) {
		uint64_t version = t->hinted;
		int rc = load(t, SC_ICEBERG_VERSION, version, err);

		if (rc != SC_E_DATA || attempt == 3 || read_hint(t, NULL) < 0 ||
		    t->hinted == version)
			return rc;
	}
	if (!strcmp(t->hint.etag, SC_STORE_ABSENT))
		return 0;
	return sc_iceberg_damaged(t, SC_ICEBERG_HINT, "not a version that sc wrote", err);
}

void sc_iceberg_update_view(struct sc_iceberg *t)
{
	const struct sc_iceberg_state *s = &t->state;

	t->view = (struct sc_iceberg_view){
		.version = s->version,
		.location = t->location,
		.moved = s->version && strcmp(s->location, t->location),
		.inferred = s->inferred,
		.files = s->files,
		.file_count = s->file_count,
		.list_percent = 100 * MAX(s->text.len, s->manifest.size) / SC_ICEBERG_OBJECT_MAX,
	};
	if (s->version) {
		t->view.fields = s->schemas[s->schema_count - 1];
		t->view.sort = s->sorts[s->sort_id];
	}
	for (size_t i = 0; i < s->file_count; i++) {
		t->view.rows += s->files[i].rows;
		t->view.size += s->files[i].size;
		t->view.end = s->files[i].last + 1;
	}
}

/* An interrupted commit leaves the previous version in the hint. Any other value is damage. */
static int correct_hint(struct sc_iceberg *t, struct sc_err *err)
{
	if (t->hinted + 1 != t->state.version)
		sc_iceberg_damaged(t, SC_ICEBERG_HINT, "missing or damaged", &t->damage);
	return sc_iceberg_write_hint(t, err);
}

int sc_iceberg_open(struct sc_store *store, const struct sc_iceberg_options *options,
		    struct sc_iceberg **ret_table, struct sc_err *err)
{
	struct sc_iceberg *t = NULL;
	int rc = sc_iceberg_new(store, options, &t, err);

	if (rc == 0)
		rc = read_hint(t, err);
	if (rc == 0)
		rc = options->write ? sc_iceberg_load_newest(t, err) : load_hinted(t, err);
	/* An older format and a damaged version get their hint from the next commit. */
	if (rc == 0 && t->state.format >= SC_ICEBERG_FORMAT && !t->must_commit &&
	    t->state.version != t->hinted)
		rc = correct_hint(t, err);
	if (rc != 0) {
		sc_iceberg_close(t);
		return rc;
	}
	sc_iceberg_update_view(t);
	*ret_table = t;
	return 0;
}

void sc_iceberg_close(struct sc_iceberg *t)
{
	if (t)
		sc_iceberg_state_done(&t->state);
	free(t);
}

const struct sc_iceberg_view *sc_iceberg_view(const struct sc_iceberg *t)
{
	return &t->view;
}

void sc_iceberg_mark_complete(struct sc_iceberg *t, size_t index)
{
	t->state.files[index].complete = t->must_commit = true;
}

static int compare_name(const void *name, const void *file)
{
	return strcmp(name, ((const struct sc_iceberg_file *)file)->name);
}

bool sc_iceberg_in_use(const struct sc_iceberg *t, const struct sc_iceberg_name *name)
{
	const struct sc_iceberg_state *s = &t->state;

	switch (name->kind) {
	case SC_ICEBERG_FOREIGN:
		return true;
	case SC_ICEBERG_DATA:
		return s->file_count && bsearch(name->text, s->files, s->file_count,
						sizeof(*s->files), compare_name);
	case SC_ICEBERG_VERSION:
	case SC_ICEBERG_PADDED_COPY:
	case SC_ICEBERG_BARE_COPY:
		return name->version == s->version;
	case SC_ICEBERG_FILE_LIST:
		return name->id == s->id;
	default:
		return s->version && name->id == s->snapshots[s->snapshot_count - 1].id;
	}
}
