/*
 * iceberg/iceberg.h: the metadata of an Iceberg v2 table whose files are ranges of a log's offsets.
 *
 * Owns      a handle borrows its store. The view and its files are valid until the next commit,
 *           expiry or close; they may be passed to that commit.
 * Units     sizes in bytes; times in us since 1970 UTC.
 * Errors    those of store/store.h, and: SC_E_DATA for damaged metadata; SC_E_CONFIG for a table of
 *           a newer sc, another stream or another program; SC_E_BUSY if another writer committed
 *           first. A failed commit may have taken effect: close the handle, and leave the new data
 *           files to sc_iceberg_expire.
 * Safety    one thread per handle. Readers need no lock. A writer may die at any point.
 * Source    the Apache Iceberg table specification, format version 2; man/sc-table.5.
 */
#ifndef SC_ICEBERG_ICEBERG_H
#define SC_ICEBERG_ICEBERG_H

#include "iceberg/schema.h"
#include "store/store.h"

#define SC_ICEBERG_FORMAT 3
#define SC_ICEBERG_FORMAT_INFERRED 4 /* only of a table with inferred columns */
#define SC_ICEBERG_NAME_SIZE 80
#define SC_ICEBERG_SORT_MAX 8
#define SC_ICEBERG_VERSIONS_MAX 32 /* older versions and snapshots are deleted at any age */
#define SC_ICEBERG_GRACE_US INT64_C(3600000000)

/* Field ids, with 0 in the unused places. Each column is ascending, with nulls last. */
struct sc_iceberg_sort {
	int ids[SC_ICEBERG_SORT_MAX];
};

struct sc_iceberg_file {
	char name[SC_ICEBERG_NAME_SIZE]; /* from sc_iceberg_file_name; relative to the table */
	uint64_t first, last;            /* it has every row in this inclusive range of offsets */
	uint64_t rows, size;
	int64_t min_us, max_us; /* of the append times */
	int64_t written_us;     /* stored for the caller */
	bool complete;          /* it is known to lack no row of its range */
	bool hashed;            /* sha256 is set */
	unsigned char sha256[SC_STORE_SHA256];
	struct sc_iceberg_sort sort;
	struct sc_span stats;        /* from sc_iceberg_stats_add */
	struct sc_span all_null;     /* "4,7": the ids of fields with neither statistics nor values */
	uint64_t snapshot, sequence, schema; /* set by the commit that adds the file */
	bool outdated;                       /* set by sc_iceberg_mark_outdated */
	bool castable; /* likewise: a cast gives the values that converting the rows again would */
	bool differs;  /* likewise: its schema is another */
	bool retyped_nulls; /* likewise: types have changed, but only of fields without a value in it */
};

/* After sc_iceberg_mark_outdated: whether a reader that matches fields by name can still use FILE. */
static inline bool sc_iceberg_has_current_values(const struct sc_iceberg_file *file)
{
	return !file->outdated || file->retyped_nulls;
}

/* Sets a new name, "data/FIRST-LAST-RANDOM.parquet", from file->first and file->last. */
void sc_iceberg_file_name(struct sc_iceberg_file *file);

struct sc_iceberg_view {
	uint64_t version;     /* 0: there is no table yet */
	const char *location; /* the table's present URI */
	bool moved;           /* the metadata names another location; any commit corrects that */
	const struct sc_iceberg_file *files; /* ordered by offset, without overlap */
	size_t file_count;
	uint64_t rows, size; /* of all files */
	uint64_t list_percent; /* the size of the file list or manifest, relative to the limit */
	uint64_t end;        /* the offset after the last file, or 0 */
	struct sc_span fields; /* the current schema's, as Iceberg's JSON array */
	struct sc_span inferred; /* as in struct sc_iceberg_change */
	struct sc_iceberg_sort sort;
};

struct sc_iceberg_options {
	const char *prefix;    /* the table's directory in the store, "NAME/"; NULL for the root */
	const char *stream_id; /* a writer must give it; a reader may */
	bool write;            /* also completes an interrupted commit, and accepts damaged metadata */
	/* Optional. Called before a commit takes effect and before files expire; an error stops it. */
	int (*fence)(void *arg, struct sc_err *err);
	void *arg;
};

struct sc_iceberg;

/*
 * Reads three objects; a writer also lists one directory. A missing table is not an error. In place
 * of a damaged version, a writer gets its copy, the previous version or an empty table, and its next
 * commit replaces the metadata.
 */
int sc_iceberg_open(struct sc_store *store, const struct sc_iceberg_options *options,
		    struct sc_iceberg **ret_table, struct sc_err *err);
void sc_iceberg_close(struct sc_iceberg *table);
const struct sc_iceberg_view *sc_iceberg_view(const struct sc_iceberg *table);

/* Marks the files of the view that Iceberg readers would misread if the table had FIELDS. */
int sc_iceberg_mark_outdated(struct sc_iceberg *table, const struct sc_iceberg_field *fields, size_t count,
			     struct sc_err *err);

/* The next commit records that file INDEX of the view is complete. */
void sc_iceberg_mark_complete(struct sc_iceberg *table, size_t index);

/* A change of the fields must drop or replace every file that is outdated by it. */
struct sc_iceberg_change {
	const struct sc_iceberg_field *fields; /* all columns; NULL keeps them and the next three */
	size_t field_count;
	struct sc_span inferred; /* a JSON array that is stored for the caller, or empty */
	struct sc_iceberg_sort sort;
	/* Already durable in the store. Each replaces every file whose range overlaps its own. */
	const struct sc_iceberg_file *add;
	size_t add_count;
	const struct sc_iceberg_file *drop; /* matched by name; may be a slice of view->files */
	size_t drop_count;
};

/* Commits one snapshot, creating the table if needed. Sends no request if nothing would change. */
int sc_iceberg_commit(struct sc_iceberg *table, const struct sc_iceberg_change *change,
		      struct sc_err *err);

/*
 * Expires snapshots, and deletes files that sc wrote once they have been unused for GRACE_US. Call
 * it after commits, never between writing a data file and committing it. It reads one object, and
 * does more at most four times per GRACE_US. *RET_DUE_US is when to call it again even without a
 * commit, or 0 if nothing waits for deletion.
 */
int sc_iceberg_expire(struct sc_iceberg *table, int64_t grace_us, int64_t *ret_due_us,
		      struct sc_err *err);

/* SC_E_DATA if a current file is missing or has another size. CONTENTS: the metadata is read too. */
int sc_iceberg_verify(struct sc_iceberg *table, bool contents, struct sc_err *err);
/* The same for one data file, whose CONTENTS are compared with its checksum if it has one. */
int sc_iceberg_verify_file(struct sc_iceberg *table, const struct sc_iceberg_file *file, bool contents,
			   struct sc_err *err);
/* Reads the current metadata. The next commit replaces it if it is damaged or has no checksum.
 * ERR is required. */
int sc_iceberg_scrub(struct sc_iceberg *table, struct sc_err *err);
/* The damage that this handle has repaired, or NULL. */
const struct sc_err *sc_iceberg_repaired(const struct sc_iceberg *table);

/* Deletes at once all files that sc wrote for a table, even a damaged one. */
int sc_iceberg_destroy(struct sc_store *store, const struct sc_iceberg_options *options,
		       struct sc_err *err);

/* streamcast's clients find the table through the key PREFIX NAME SC_ICEBERG_STREAM_HINT. */
#define SC_ICEBERG_STREAM_HINT ".metadata/version-hint.text"

struct sc_iceberg_stream {
	const char *name;
	struct sc_span schema; /* JSON Schema, as in the greeting; empty withdraws the announcement */
	uint64_t start_offset;
	bool verify; /* read the description too, and replace it if it is damaged */
};

/* Writes streamcast's description of a committed table. Reads one object if it is up to date. */
int sc_iceberg_announce(struct sc_iceberg *table, const struct sc_iceberg_stream *stream,
			struct sc_err *err);
/* Whether the hint for the stream NAME leads to a whole description. It changes nothing. */
bool sc_iceberg_is_announced(struct sc_iceberg *table, const char *name);

#endif
