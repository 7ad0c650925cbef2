/*
 * log/seal/table_record.h: LOG/table.json, the settings of a log's Iceberg tables and a summary of
 * their last update. It answers questions about them without DuckDB or a request to the archive.
 *
 * Errors    SC_E_DATA for a corrupt file; those of base/file.h.
 * Safety    any process may read; the writer holds LOG/table.lock.
 * Source    lib/formats.md, "Settings of the table".
 */
#ifndef SC_LOG_SEAL_TABLE_RECORD_H
#define SC_LOG_SEAL_TABLE_RECORD_H

#include <limits.h>

#include "base/clock.h"
#include "base/jsonw.h"
#include "store/store.h"

#define SC_TABLES_RECORD "table.json"
#define SC_TABLES_SORT_SIZE 1024
#define SC_TABLES_RECORD_MAX (64u << 10)

struct sc_log;

struct sc_tables_settings {
	char build[SC_UUID_TEXT]; /* changes when every file must be rewritten */
	char sort_by[SC_TABLES_SORT_SIZE]; /* column names, separated by commas */
	bool times;               /* the table has streamcast_ts */
	bool infer;               /* rows without a schema get columns */
	bool unchecked;           /* they were read from a record without a checksum */
};

/* Whether tables with these settings can share files. */
static inline bool sc_tables_same_columns(const struct sc_tables_settings *a, const struct sc_tables_settings *b)
{
	return a->times == b->times && a->infer == b->infer;
}

struct sc_tables_summary {
	char location[SC_STORE_URL_SIZE]; /* a URI; empty: no update has finished */
	uint64_t first, next;             /* the sealed offsets that it covers */
	uint64_t offsets;                 /* how many of them its segments span, without holes */
	uint64_t unreadable;              /* how many of those it omits, because no copy is intact */
	char identity[PATH_MAX];          /* the log's real path, or the archive's owner id and URL */
	uint64_t schema_version;
	uint64_t files, rows, bytes;
	uint64_t size_percent; /* its size relative to the segments with the same rows */
	uint64_t list_percent; /* the size of its list of files, relative to the limit */
	uint64_t due_us;       /* when it needs maintenance even without new rows */
	bool streamcast;       /* LOCATION/NAME.metadata exists, and the columns suit that client */
};

struct sc_tables_record {
	struct sc_tables_settings settings;
	struct sc_tables_summary local, archive;
};

/* 1, or 0 if the log has no table. *RECORD is zeroed unless the result is 1. */
int sc_tables_record_read(const struct sc_log *log, struct sc_tables_record *record, struct sc_err *err);
int sc_tables_record_write(const struct sc_log *log, const struct sc_tables_record *record,
			   struct sc_err *err);
/* 1; 0 for the record of another stream; SC_E_DATA. Zero *RECORD first. */
int sc_tables_record_parse(struct sc_span text, const char *stream_id, struct sc_tables_record *record);
/* The text of the file. 0 or SC_E_NOMEM. */
int sc_tables_record_format(const struct sc_log *log, const struct sc_tables_record *record,
			    struct sc_bytes *out);
/* Adds the members "local" and "archive" of a --json report. */
void sc_tables_record_describe(const struct sc_tables_record *record, struct sc_jsonw *w);

#endif
