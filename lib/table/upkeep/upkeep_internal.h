/* table/upkeep/upkeep_internal.h: the state of one update. */
#ifndef SC_TABLE_UPKEEP_UPKEEP_INTERNAL_H
#define SC_TABLE_UPKEEP_UPKEEP_INTERNAL_H

#include <errno.h>
#include <unistd.h>

#include "base/owner.h"
#include "log/meta.h"
#include "table/infer.h"
#include "table/parquet.h"
#include "table/upkeep/upkeep.h"

#define SC_UPKEEP_TRIED "cannot update the table of"
#define SC_UPKEEP_HINT "metadata/version-hint.text"
#define SC_UPKEEP_TEMP "table.tmp"
#define SC_UPKEEP_UNKNOWN_BUILD "unknown" /* of settings that were recovered from the table */
#define SC_UPKEEP_MERGE_MIN 8
#define SC_UPKEEP_MERGE_MAX 64
#define SC_UPKEEP_FILE_BYTES (128u << 20)

/* The local table or the archive's, and the segments that it mirrors. */
struct sc_upkeep_side {
	struct sc_archiver *archiver; /* the handle that has the next member */
	struct sc_archive *archive; /* NULL: the local one */
	struct sc_store *store;
	struct sc_iceberg_options options;
	struct sc_iceberg *table;
	struct sc_sealed *segments; /* of an archive: only offsets and sizes */
	size_t count, cap;
	struct sc_tables_summary summary; /* first and next are the offsets to cover */
	struct sc_upkeep_step *steps;
	struct sc_err *repaired;
	struct sc_err loss; /* the first rows that could not be converted */
	struct sc_upkeep_range scrub;
	struct sc_iceberg_file *staged; /* while set, new files wait here for one commit; owns the stats */
	size_t staged_count;
};

struct sc_upkeep {
	const struct sc_upkeep_job *job;
	struct sc_upkeep_report *report;
	struct sc_history *history;
	struct sc_log *log;
	struct sc_tables_record record;
	struct sc_columns *columns;
	struct sc_iceberg_sort sort;
	struct sc_parquet *parquet; /* opened on first use */
	struct sc_upkeep_side local, remote;
};

static inline void sc_upkeep_path(const struct sc_log *log, char ret_path[PATH_MAX], const char *name)
{
	if (snprintf(ret_path, PATH_MAX, "%s/%s", sc_log_path(log), name) >= PATH_MAX)
		ret_path[0] = '\0';
}

static inline bool sc_upkeep_has_file(const struct sc_log *log, const char *name)
{
	char path[PATH_MAX];

	sc_upkeep_path(log, path, name);
	return access(path, F_OK) == 0;
}

/* Whether SCRUB selects what begins at OFFSET in a table whose first retained offset is FIRST. */
static inline bool sc_upkeep_scrubs(struct sc_upkeep_range scrub, uint64_t first, uint64_t offset)
{
	uint64_t start = offset > first ? offset : first;

	return scrub.first <= start && start < scrub.next;
}

/* As sc_owner_open, with the ownership of the log's files. */
static inline int sc_upkeep_create(const struct sc_log *log, const char *path, int flags)
{
	char model[PATH_MAX];

	sc_upkeep_path(log, model, SC_LOG_SETTINGS);
	return sc_owner_open(path, flags, 0666, model);
}

static inline int sc_upkeep_file_error(struct sc_err *err, const char *tried, const char *kind, const char *path)
{
	int code = errno == EACCES || errno == EPERM ? SC_E_NOAUTH : SC_E_IO;

	sc_err_sys(err, code, errno, tried);
	sc_err_on(err, kind, path);
	return code;
}

/* prepare.c */
/* Applies REQUEST to SETTINGS, which are zero without a table. 1 if they changed. */
int sc_upkeep_apply(const struct sc_upkeep_request *request, const char *path,
		    struct sc_tables_settings *settings, struct sc_err *err);
/* SC_E_USAGE for an invalid sort order, SC_E_CONFIG without DuckDB. */
int sc_upkeep_check(const struct sc_upkeep_job *job, const struct sc_tables_settings *settings, struct sc_err *err);
/* These set the members of GOAL that tell whether a table is current. */
int sc_upkeep_local_goal(struct sc_log *log, uint64_t floor, uint64_t next,
			 struct sc_tables_summary *goal, struct sc_err *err);
void sc_upkeep_archive_goal(const struct sc_archive *archive, struct sc_tables_summary *goal);
/* The log's directory as a store. */
int sc_upkeep_open_store(const char *path, struct sc_store **ret_store, struct sc_err *err);

/* files.c */
/* Removes, adds and merges data files until they match the segments. */
int sc_upkeep_sync_files(struct sc_upkeep *u, struct sc_upkeep_side *side, struct sc_err *err);
/* The index of the first file that ends at or after OFFSET. */
size_t sc_upkeep_file_at(const struct sc_iceberg_view *view, uint64_t offset);
/*
 * Where to read the rows of FILE: the log with its archive, or the archive alone for offsets between
 * the log's floor and its first row. A log can record rows lost there as unassigned.
 */
const char *sc_upkeep_place(const struct sc_upkeep *u, const struct sc_upkeep_side *side,
			    const struct sc_iceberg_file *file);
/* Converts the rows of OLD again. If they are offline or lost, OLD itself is read if that is possible. */
int sc_upkeep_renew(struct sc_upkeep *u, struct sc_upkeep_side *side, const struct sc_iceberg_file *old,
		    struct sc_err *err);
/* Whether file INDEX of VIEW has expired, has rows that a restore gave up, or has times that were
 * corrected. CURRENT is the result of sc_upkeep_current_files. */
bool sc_upkeep_is_obsolete(const struct sc_upkeep *u, const struct sc_upkeep_side *side,
			   const struct sc_iceberg_view *view, size_t index, size_t current);
size_t sc_upkeep_current_files(const struct sc_upkeep *u, const struct sc_upkeep_side *side,
			       const struct sc_iceberg_view *view);
/* How many files to merge, starting with the first of FILES; 0: none. */
size_t sc_upkeep_merge_count(const struct sc_iceberg_file *files, size_t count);

/* last_copy.c */
/*
 * Before the table of SIDE, which is closed, is deleted. SC_E_DATA: it has the only intact copy of rows. If
 * their loss is accepted, or the table is being dropped, it announces them instead.
 */
int sc_upkeep_release(const struct sc_upkeep *u, struct sc_upkeep_side *side, struct sc_err *err);
/* Widens the local GOAL to lost rows at either end, from FLOOR on, until their loss is accepted. */
int sc_upkeep_keep_lost(struct sc_log *log, uint64_t floor, struct sc_tables_summary *goal, struct sc_err *err);

/* inferred.c */
/*
 * Replaces u->columns by inferred ones that suit all rows of both tables. Unless *REMOTE is an error, the
 * archive's table is included; its failure is left in *REMOTE and REMOTE_ERR.
 */
int sc_upkeep_infer(struct sc_upkeep *u, int *remote, struct sc_err *remote_err, struct sc_err *err);
/* Whether the local table has inferred columns. A stored table.json can lack the setting. */
bool sc_upkeep_was_inferred(const struct sc_upkeep *u);

/* repair.c */
/*
 * As sc_tables_record_read, but the local table's settings replace a missing or damaged record, which
 * *DAMAGE then describes. Otherwise its code is 0.
 */
int sc_upkeep_read_record(const struct sc_log *log, struct sc_tables_record *record, struct sc_err *damage,
			  struct sc_err *err);
/* Whether the metadata is to be read, or with FILE, that data file. */
bool sc_upkeep_verifies(const struct sc_upkeep *u, const struct sc_upkeep_side *side,
			const struct sc_iceberg_file *file);
/* Recreates the data files that are damaged or lack rows, and those that have no checksum. */
int sc_upkeep_repair_files(struct sc_upkeep *u, struct sc_upkeep_side *side, struct sc_err *err);
/* Reports the repair of DAMAGE in the rows FIRST to LAST, which are 0 for metadata. */
void sc_upkeep_repaired(struct sc_upkeep_side *side, const struct sc_err *damage, uint64_t first, uint64_t last);

#endif
