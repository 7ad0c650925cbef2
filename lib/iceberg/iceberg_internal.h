/* iceberg/iceberg_internal.h: shared by the files of this module. */
#ifndef SC_ICEBERG_ICEBERG_INTERNAL_H
#define SC_ICEBERG_ICEBERG_INTERNAL_H

#include "base/clock.h"
#include "iceberg/iceberg.h"
#include "json/scan.h"

#define SC_ICEBERG_OBJECT_MAX ((size_t)256 << 20)
#define SC_ICEBERG_BOUND_MAX 64
#define SC_ICEBERG_KEY_SIZE (SC_STORE_KEY_MAX + 2) /* the store refuses a truncated key */
#define SC_ICEBERG_HINT "metadata/version-hint.text"
/*
 * Iceberg's Java library needs a number in the hint. litelink appends ".metadata.json" to its text,
 * and PyIceberg also prepends "v". ClickHouse refuses a table with a file that has litelink's name,
 * unless the number looks like a UUID.
 */
#define SC_ICEBERG_HINT_DIGITS 32
#define SC_ICEBERG_UNUSED "metadata/sc-unused.json"

/* names.c: the names of the files that sc writes, relative to the table. */

enum sc_iceberg_kind {
	SC_ICEBERG_FOREIGN,
	SC_ICEBERG_DATA,
	SC_ICEBERG_VERSION,
	SC_ICEBERG_PADDED_COPY, /* of a version: "v" and the hint */
	SC_ICEBERG_BARE_COPY,   /* the hint alone */
	SC_ICEBERG_FILE_LIST,
	SC_ICEBERG_MANIFEST,
	SC_ICEBERG_MANIFEST_LIST,
};

struct sc_iceberg_name {
	enum sc_iceberg_kind kind;
	uint64_t version, id; /* of metadata */
	uint64_t first, last; /* of data */
	char text[SC_ICEBERG_NAME_SIZE];
};

struct sc_iceberg_name sc_iceberg_name(enum sc_iceberg_kind kind, uint64_t version, uint64_t id);
struct sc_iceberg_name sc_iceberg_name_parse(const char *text);

/* state.c: the file list, which holds all that sc needs to know about one version. */

enum sc_iceberg_status { SC_ICEBERG_EXISTING, SC_ICEBERG_ADDED, SC_ICEBERG_DELETED };

struct sc_iceberg_snapshot {
	uint64_t id, parent, sequence, time_ms, schema;
	struct sc_span summary; /* Iceberg's JSON object */
};

struct sc_iceberg_state {
	struct sc_bytes text; /* what the spans point into */
	bool has_checksum;
	uint64_t format, version, id, time_ms, last_column_id, sort_id;
	char uuid[SC_UUID_TEXT], stream_id[SC_UUID_TEXT], location[SC_STORE_URL_SIZE];
	struct sc_iceberg_digest {
		uint64_t size;
		unsigned char sha256[SC_STORE_SHA256];
	} manifest, manifest_list; /* of the current snapshot */
	struct sc_span inferred;
	/* The index is the id. The last schema is current; sort order 0 is unsorted. */
	struct sc_span *schemas;
	struct sc_iceberg_sort *sorts;
	struct sc_iceberg_file *files;
	size_t schema_count, schema_cap, sort_count, sort_cap, file_count, file_cap;
	struct sc_iceberg_snapshot snapshots[SC_ICEBERG_VERSIONS_MAX]; /* the last is current */
	size_t snapshot_count;
};

/* Fills an empty state from its text. 0, SC_E_DATA or SC_E_NOMEM. */
int sc_iceberg_state_parse(struct sc_iceberg_state *state);
int sc_iceberg_state_write(const struct sc_iceberg_state *state, struct sc_bytes *out);
void sc_iceberg_state_done(struct sc_iceberg_state *state);
/* sort_count if STATE does not have it. */
size_t sc_iceberg_sort_id(const struct sc_iceberg_state *state, const struct sc_iceberg_sort *sort);

/* metadata.c and manifest.c: what other engines read. 0, SC_E_NOMEM or SC_E_DATA. */

int sc_iceberg_metadata_write(const struct sc_iceberg_state *state, struct sc_bytes *out);
void sc_iceberg_schema_write(struct sc_jsonw *w, const struct sc_iceberg_state *state, size_t id);
/* Finds the file list. SC_E_CONFIG unless *RET_FORMAT is supported; it is 0 for another program's. */
int sc_iceberg_metadata_parse(struct sc_span text, uint64_t *ret_format,
			      struct sc_iceberg_name *ret_list);

struct sc_iceberg_delta {
	struct sc_iceberg_file *deleted;
	size_t deleted_cap;
	uint64_t files[3], rows[3], size[3]; /* by status */
};

int sc_iceberg_manifest_write(const struct sc_iceberg_state *state,
			      const struct sc_iceberg_delta *delta, struct sc_bytes *out);
int sc_iceberg_manifest_list_write(const struct sc_iceberg_state *state,
				   const struct sc_iceberg_delta *delta, struct sc_bytes *out);

/* objects.c: the store, with names relative to the table. */

struct sc_iceberg {
	struct sc_store *store;
	struct sc_iceberg_options options; /* without its texts */
	char prefix[SC_ICEBERG_KEY_SIZE], key[SC_ICEBERG_KEY_SIZE];
	char stream_id[SC_UUID_TEXT], location[SC_STORE_URL_SIZE];
	uint64_t hinted; /* the version in the hint, or 0 */
	uint64_t newest; /* the highest version that a writer found, even if it is damaged */
	bool must_commit;     /* even without a change */
	struct sc_err damage; /* if it has a code */
	struct sc_store_info hint; /* its etag is SC_STORE_ABSENT if there is none */
	struct sc_iceberg_state state;
	struct sc_iceberg_view view;
};

const char *sc_iceberg_key(struct sc_iceberg *table, const char *name); /* until the next call */
int sc_iceberg_put(struct sc_iceberg *table, const char *name, struct sc_span data,
		   const char *only_if, struct sc_store_info *ret_info, struct sc_err *err);
int sc_iceberg_delete(struct sc_iceberg *table, const char *name, struct sc_err *err);
void sc_iceberg_remove_if_empty(struct sc_iceberg *table, const char *directory);
int sc_iceberg_fence(struct sc_iceberg *table, struct sc_err *err);

struct sc_iceberg_listing {
	struct sc_iceberg_entry {
		char *name; /* that of a directory ends with '/' */
		int64_t modified_us;
	} *entries;
	size_t count, cap;
};

/* Appends the entries of DIRECTORY, which is empty or ends with '/', in order. */
int sc_iceberg_list(struct sc_iceberg *table, const char *directory,
		    struct sc_iceberg_listing *listing, struct sc_err *err);
void sc_iceberg_listing_done(struct sc_iceberg_listing *listing);

/* open.c */

int sc_iceberg_new(struct sc_store *store, const struct sc_iceberg_options *options,
		   struct sc_iceberg **ret_table, struct sc_err *err);
int sc_iceberg_load_newest(struct sc_iceberg *table, struct sc_err *err); /* ignores the hint */
int sc_iceberg_write_hint(struct sc_iceberg *table, struct sc_err *err);
void sc_iceberg_update_view(struct sc_iceberg *table);
bool sc_iceberg_in_use(const struct sc_iceberg *table, const struct sc_iceberg_name *name);

/* verify.c */

int sc_iceberg_damaged(struct sc_iceberg *table, const char *name, const char *how,
		       struct sc_err *err);
/* Turns RC, the result of reading NAME, into SC_E_DATA if that file is missing or damaged. */
int sc_iceberg_judge(struct sc_iceberg *table, const char *name, int rc, struct sc_err *err);
int sc_iceberg_verify_text(struct sc_iceberg *table, const char *name, struct sc_span expected,
			   struct sc_err *err);

/* commit.c: commits a version without the COUNT oldest snapshots. */
int sc_iceberg_drop_snapshots(struct sc_iceberg *table, size_t count, struct sc_err *err);

/* announce.c: removes our announcements, except the one in the directory KEEP. */
int sc_iceberg_withdraw(struct sc_iceberg *table, const char *keep, struct sc_err *err);

#endif
