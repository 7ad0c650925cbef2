/* iceberg/verify.c: finding missing and damaged files. */
#include <errno.h>

#include "iceberg/iceberg_internal.h"

int sc_iceberg_damaged(struct sc_iceberg *t, const char *name, const char *how, struct sc_err *err)
{
	sc_err_set(err, SC_E_DATA, "cannot use", "%s is %s", name, how);
	sc_err_on(err, "table", t->location);
	sc_err_next(err, "run sc-seal --scrub 0 on the log");
	return SC_E_DATA;
}

int sc_iceberg_judge(struct sc_iceberg *t, const char *name, int rc, struct sc_err *err)
{
	bool bad_sector = rc == SC_E_IO && err && err->errnum == EIO;

	if (rc == SC_E_NOLOG || rc == SC_E_DATA || bad_sector)
		return sc_iceberg_damaged(t, name, rc == SC_E_NOLOG ? "missing" : "damaged", err);
	return rc;
}

/* Without SHA256, only the size is compared. */
static int verify_object(struct sc_iceberg *t, const char *name, uint64_t size,
			 const unsigned char *sha256, struct sc_err *err)
{
	const char *key = sc_iceberg_key(t, name);
	struct sc_store_info info = { .size = size };
	int rc;

	if (sha256)
		sc_store_uncache(t->store, key);
	rc = sha256 ? sc_store_verify(t->store, key, size, sha256, err)
		    : sc_store_head(t->store, key, &info, err);
	return sc_iceberg_judge(t, name, rc == 0 && info.size != size ? SC_E_DATA : rc, err);
}

int sc_iceberg_verify_file(struct sc_iceberg *t, const struct sc_iceberg_file *file, bool contents,
			   struct sc_err *err)
{
	return verify_object(t, file->name, file->size,
			     contents && file->hashed ? file->sha256 : NULL, err);
}

static int verify_avro(struct sc_iceberg *t, enum sc_iceberg_kind kind,
		       const struct sc_iceberg_digest *digest, bool contents, struct sc_err *err)
{
	const struct sc_iceberg_snapshot *current =
		&t->state.snapshots[t->state.snapshot_count - 1];
	struct sc_iceberg_name name = sc_iceberg_name(kind, current->sequence, current->id);

	return verify_object(t, name.text, digest->size, contents ? digest->sha256 : NULL, err);
}

int sc_iceberg_verify_text(struct sc_iceberg *t, const char *name, struct sc_span expected,
			   struct sc_err *err)
{
	struct sc_bytes text = { .max = SC_ICEBERG_OBJECT_MAX };
	const char *key = sc_iceberg_key(t, name);
	int rc;

	sc_store_uncache(t->store, key);
	rc = sc_store_get(t->store, key, &text, NULL, err);
	if (rc == 0 && !sc_span_equal(sc_bytes_span(&text), expected))
		rc = SC_E_DATA;
	sc_bytes_done(&text);
	return sc_iceberg_judge(t, name, rc, err);
}

/* The version and its copies are generated from the file list. */
static int verify_version(struct sc_iceberg *t, bool contents, struct sc_err *err)
{
	struct sc_bytes text = { .max = SC_ICEBERG_OBJECT_MAX };
	int rc = sc_iceberg_metadata_write(&t->state, &text);

	if (rc < 0)
		rc = sc_err_nomem(err, "cannot verify the table");
	for (int kind = SC_ICEBERG_VERSION; rc == 0 && kind <= SC_ICEBERG_BARE_COPY; kind++) {
		struct sc_iceberg_name name = sc_iceberg_name(kind, t->state.version, 0);

		rc = contents ? sc_iceberg_verify_text(t, name.text, sc_bytes_span(&text), err)
			      : verify_object(t, name.text, text.len, NULL, err);
	}
	sc_bytes_done(&text);
	return rc;
}

static int verify_metadata(struct sc_iceberg *t, bool contents, struct sc_err *err)
{
	const struct sc_iceberg_state *s = &t->state;
	int rc;

	if (!s->version)
		return 0;
	rc = verify_avro(t, SC_ICEBERG_MANIFEST_LIST, &s->manifest_list, contents, err);
	if (rc == 0)
		rc = verify_avro(t, SC_ICEBERG_MANIFEST, &s->manifest, contents, err);
	if (rc == 0 && s->format >= SC_ICEBERG_FORMAT)
		rc = verify_version(t, contents, err);
	return rc;
}

int sc_iceberg_verify(struct sc_iceberg *t, bool contents, struct sc_err *err)
{
	int rc = verify_metadata(t, contents, err);

	for (size_t i = 0; rc == 0 && i < t->state.file_count; i++)
		rc = sc_iceberg_verify_file(t, &t->state.files[i], false, err);
	return rc;
}

int sc_iceberg_scrub(struct sc_iceberg *t, struct sc_err *err)
{
	int rc = t->must_commit ? 0 : verify_metadata(t, true, err);

	if (rc == SC_E_DATA)
		t->damage = *err;
	t->must_commit |= rc == SC_E_DATA || (t->state.version && !t->state.has_checksum);
	return rc == SC_E_DATA ? 0 : rc;
}

const struct sc_err *sc_iceberg_repaired(const struct sc_iceberg *t)
{
	return t->damage.code && !t->must_commit ? &t->damage : NULL;
}
