/*
 * iceberg/announce.c: NAME.metadata/, through which streamcast's clients find the table.
 *
 * Clients cache a description by its name, so the name holds a digest of the contents. It also has
 * a fixed beginning, which tells our files from those of a streamcast server.
 */
#include "base/hex.h"
#include "crypto/digest.h"
#include "iceberg/iceberg_internal.h"

#define OURS "00001-5c5c5c5c"
#define SUFFIX ".metadata.json"
#define HINT "version-hint.text"
#define DIGEST_BYTES 12
#define DIRECTORY_SIZE 512
#define PATH_SIZE (DIRECTORY_SIZE + SC_ICEBERG_NAME_SIZE)
#define TIME_FIELD "{\"id\":2,\"name\":\"streamcast_ts\""
#define TIME_SCHEMA \
	"\"required\":[\"streamcast_ts\"]," \
	"\"properties\":{\"streamcast_ts\":{\"type\":\"integer\",\"format\":\"int64\"}}"

static bool is_ours(const char *name)
{
	return sc_span_starts(sc_span_str(name), SC_SPAN(OURS)) &&
	       sc_span_ends(sc_span_str(name), SC_SPAN(SUFFIX)) &&
	       strlen(name) == strlen(OURS SUFFIX) + 2 * DIGEST_BYTES;
}

static const char *join(char path[PATH_SIZE], const char *directory, const char *name)
{
	snprintf(path, PATH_SIZE, "%.*s%s", DIRECTORY_SIZE - 1, directory, name);
	return path;
}

/* RET_NAME is empty if there is no hint. */
static int read_hint(struct sc_iceberg *t, const char *directory,
		     char ret_name[SC_ICEBERG_NAME_SIZE], struct sc_err *err)
{
	char path[PATH_SIZE];
	size_t len = 0;
	int rc = sc_store_range(t->store, sc_iceberg_key(t, join(path, directory, HINT)), NULL, 0,
				SC_ICEBERG_NAME_SIZE - 1, ret_name, &len, NULL, err);

	ret_name[rc == 0 ? len : 0] = '\0';
	return rc == SC_E_NOLOG ? 0 : rc;
}

static int delete_descriptions(struct sc_iceberg *t, const char *directory, const char *keep,
			       struct sc_err *err)
{
	struct sc_iceberg_listing listing = { 0 };
	uint64_t count;
	int rc = sc_iceberg_list(t, directory, &listing, err);

	for (size_t i = 0; rc == 0 && i < listing.count; i++) {
		const char *name = listing.entries[i].name + strlen(directory);

		if (is_ours(name) && strcmp(name, keep))
			rc = sc_iceberg_delete(t, listing.entries[i].name, err);
	}
	if (sc_store_folder(t->store))
		sc_store_sweep(t->store, sc_iceberg_key(t, directory), sc_wall_us(), &count, NULL);
	sc_iceberg_listing_done(&listing);
	return rc;
}

int sc_iceberg_withdraw(struct sc_iceberg *t, const char *keep, struct sc_err *err)
{
	struct sc_iceberg_listing listing = { 0 };
	char name[SC_ICEBERG_NAME_SIZE], path[PATH_SIZE];
	int rc = sc_iceberg_list(t, "", &listing, err);

	for (size_t i = 0; rc == 0 && i < listing.count; i++) {
		const char *directory = listing.entries[i].name;

		if (!sc_span_ends(sc_span_str(directory), SC_SPAN(".metadata/")) ||
		    !strcmp(directory, keep))
			continue;
		rc = read_hint(t, directory, name, err);
		if (rc == 0 && is_ours(name))
			rc = sc_iceberg_delete(t, join(path, directory, HINT), err);
		if (rc == 0)
			rc = delete_descriptions(t, directory, "", err);
		if (rc == 0 && is_ours(name))
			sc_iceberg_remove_if_empty(t, directory);
	}
	sc_iceberg_listing_done(&listing);
	return rc;
}

/* The client opens the table at PUBLISHED/NAME. */
static int describe(const struct sc_iceberg *t, const struct sc_iceberg_stream *stream,
		    struct sc_bytes *out)
{
	const char *slash = strrchr(t->location, '/');
	struct sc_span fields = t->state.schemas[t->state.schema_count - 1];
	struct sc_jsonw w = sc_jsonw_bytes(out);

	sc_jsonw_object(&w, NULL);
	sc_jsonw_u64(&w, "streamcast_metadata", 2);
	sc_jsonw_str(&w, "stream", stream->name);
	sc_jsonw_str(&w, "stream_id", t->stream_id);
	sc_jsonw_raw(&w, "sealed_logs", SC_SPAN("[]"));
	sc_jsonw_null(&w, "manifest");
	sc_jsonw_object(&w, "live_log");
	sc_jsonw_str(&w, "name", slash + 1);
	sc_jsonw_span(&w, "published", sc_span(t->location, (size_t)(slash - t->location)));
	sc_jsonw_u64(&w, "start_offset", stream->start_offset);
	sc_jsonw_null(&w, "start_ts");
	sc_jsonw_null(&w, "sort_by");
	sc_jsonw_raw(&w, "schema", stream->schema);
	sc_jsonw_object(&w, "system_schema");
	sc_jsonw_str(&w, "type", "object");
	sc_jsonw_members(&w, memmem(fields.data, fields.len, TIME_FIELD, strlen(TIME_FIELD))
				     ? TIME_SCHEMA
				     : "\"properties\":{}");
	return sc_jsonw_finish_line(&w);
}

/* 1 if the hint, CURRENT, is damaged: it names no file, and a description of ours is beside it. */
static int is_hint_damaged(struct sc_iceberg *t, const char *directory, const char *current,
			   struct sc_err *err)
{
	struct sc_iceberg_listing listing = { 0 };
	bool ours = false, named = false;
	int rc = sc_iceberg_list(t, directory, &listing, err);

	for (size_t i = 0; i < listing.count; i++) {
		const char *name = listing.entries[i].name + strlen(directory);

		ours |= is_ours(name);
		named |= !strcmp(name, current);
	}
	sc_iceberg_listing_done(&listing);
	return rc < 0 ? rc : ours && !named;
}

static int refuse(struct sc_iceberg *t, const char *directory, struct sc_err *err)
{
	sc_err_set(err, SC_E_CONFIG, "cannot announce", "%s belongs to another program", directory);
	sc_err_on(err, "table", t->location);
	sc_err_next(err, "move that directory away, or use another location");
	return SC_E_CONFIG;
}

static int replace(struct sc_iceberg *t, const char *directory, const char *current,
		   struct sc_span text, bool verify, struct sc_err *err)
{
	char digest[2 * DIGEST_BYTES + 1], name[SC_ICEBERG_NAME_SIZE], path[PATH_SIZE];
	struct sc_err damage = { 0 };
	struct sc_sums sums;
	int rc = sc_digest_data(text.data, text.len, &sums, err);

	if (rc < 0)
		return rc;
	sc_hex_encode(digest, sums.sha256, DIGEST_BYTES);
	snprintf(name, sizeof(name), OURS "%s" SUFFIX, digest);
	if (!strcmp(name, current)) {
		rc = verify ? sc_iceberg_verify_text(t, join(path, directory, name), text, &damage)
			    : 0;
		if (rc < 0 && err)
			*err = damage;
		if (rc != SC_E_DATA)
			return rc;
	} else if (verify || !is_ours(current)) {
		rc = is_hint_damaged(t, directory, current, err);
		if (rc < 0)
			return rc;
		if (rc == 1)
			sc_iceberg_damaged(t, join(path, directory, HINT), "missing or damaged",
					   &damage);
	}
	if (current[0] && !is_ours(current) && !damage.code)
		return refuse(t, directory, err);
	rc = sc_iceberg_fence(t, err);
	if (rc < 0)
		return rc;
	/* A failure to clean up must not leave clients with an outdated description. */
	if (!current[0])
		sc_iceberg_withdraw(t, directory, NULL); /* under a former name */
	delete_descriptions(t, directory, current, NULL);
	rc = sc_iceberg_put(t, join(path, directory, name), text, SC_STORE_ALWAYS, NULL, err);
	if (rc == 0)
		rc = sc_iceberg_put(t, join(path, directory, HINT), sc_span_str(name),
				    SC_STORE_ALWAYS, NULL, err);
	if (rc == 0 && damage.code)
		t->damage = damage;
	return rc;
}

int sc_iceberg_announce(struct sc_iceberg *t, const struct sc_iceberg_stream *stream,
			struct sc_err *err)
{
	char directory[DIRECTORY_SIZE], current[SC_ICEBERG_NAME_SIZE];
	struct sc_bytes text = { .max = SC_ICEBERG_OBJECT_MAX };
	int rc;

	snprintf(directory, sizeof(directory), "%s.metadata/", stream->name);
	if (directory[0] == '.') /* a store has no such keys */
		return 0;
	rc = read_hint(t, directory, current, err);
	if (rc < 0)
		return rc;
	if (!stream->schema.len || !t->state.version) {
		if (!is_ours(current))
			return 0;
		rc = sc_iceberg_fence(t, err);
		return rc < 0 ? rc : sc_iceberg_withdraw(t, "", err);
	}
	if (describe(t, stream, &text) < 0)
		rc = sc_err_nomem(err, "cannot announce the table");
	else
		rc = replace(t, directory, current, sc_bytes_span(&text), stream->verify, err);
	sc_bytes_done(&text);
	return rc;
}

bool sc_iceberg_is_announced(struct sc_iceberg *t, const char *name)
{
	char directory[DIRECTORY_SIZE], current[SC_ICEBERG_NAME_SIZE], path[PATH_SIZE];
	struct sc_bytes text = { .max = SC_ICEBERG_OBJECT_MAX };
	bool whole;

	snprintf(directory, sizeof(directory), "%s.metadata/", name);
	if (directory[0] == '.')
		return true;
	whole = read_hint(t, directory, current, NULL) == 0 && is_ours(current) &&
		sc_store_get(t->store, sc_iceberg_key(t, join(path, directory, current)), &text,
			     NULL, NULL) == 0 &&
		sc_span_ends(sc_bytes_span(&text), SC_SPAN("}\n"));
	sc_bytes_done(&text);
	return whole;
}
