/*
 * history/history.h: the rows of a log and of its archive as one sequence.
 *
 * Owns      a handle until sc_history_close; a run is borrowed until the next call on the handle.
 * Units     offsets count rows from 1; times in us since 1970 UTC.
 * Errors    what log/reader.h and archive/archive.h say; SC_E_REFUSED with why "gap", first and last:
 *           rows that neither of the two holds; SC_E_CONFIG: the archive is another log's.
 * Safety    one thread at a time uses a handle, and waits for the archive.
 * Source    man/sc-catchup.1.
 *
 * A row is taken from the log where the log holds it, and from the archive where it does not or
 * where its file is damaged. That gives a warning, and a hint for sc-seal (log/seal/damage.h). The
 * archive is opened when it is needed for the first time: rows that the log holds are there also
 * when the archive cannot be reached. Retention may move rows from the one to the other meanwhile.
 */
#ifndef SC_HISTORY_HISTORY_H
#define SC_HISTORY_HISTORY_H

#include "archive/archive.h"
#include "history/boundary.h"
#include "history/selection.h"

struct sc_history;

#define SC_HISTORY_NOTED ((const char *)NULL) /* the archive that the log was sealed into, if any */
#define SC_HISTORY_NONE ""

/*
 * PLACE is the path of a log, or the URL of an archive alone. ARCHIVE, for a log: the URL of its
 * archive or of the folder where that is, or one of the above. SETTINGS (may be NULL) and what they
 * point to outlive the handle.
 */
int sc_history_open(const char *place, const char *archive, const struct sc_store_settings *settings,
		    struct sc_history **ret_history, struct sc_err *err);
void sc_history_close(struct sc_history *history);
/*
 * Another position in OWNER's log and archive, for the rows that the log lacks: sc_history_next
 * returns 0 where the log takes over, and lost rows are refused only when they are reached. It has
 * an archive only if OWNER has opened it. OWNER outlives it, and is used by the same thread.
 */
int sc_history_share(struct sc_history *owner, struct sc_history **ret_history, struct sc_err *err);
/* Opens the archive, or lists it again. */
int sc_history_refresh(struct sc_history *history, struct sc_err *err);

const char *sc_history_name(const struct sc_history *history); /* of the place, to show */
const char *sc_history_stream_id(const struct sc_history *history);
struct sc_log *sc_history_log(const struct sc_history *history); /* NULL: an archive alone */
/* Opens the archive if necessary, and lends it. *RET_ARCHIVE is NULL if there is none. */
int sc_history_archive(struct sc_history *history, struct sc_archive **ret_archive, struct sc_err *err);
/* As sc_log_schemas, also for an archive alone. */
int sc_history_schemas(struct sc_history *history,
		       int (*each)(void *arg, uint64_t version, uint64_t from, struct sc_span schema),
		       void *arg, struct sc_err *err);
/* The first row held, as far as was looked yet, and the end. */
int sc_history_bounds(struct sc_history *history, uint64_t *ret_first, uint64_t *ret_next,
		struct sc_err *err);
/* As sc_range_resolve. */
int sc_history_range(struct sc_history *history, const struct sc_range *range, bool follow, uint64_t *ret_from,
		     uint64_t *ret_end, struct sc_err *err);
/* As sc_range_last. */
int sc_history_last(struct sc_history *history, uint64_t count, uint64_t *ret_from,
		struct sc_err *err);

/*
 * Both for SELECTION. With --last, concurrent appends can make the range longer than requested, but
 * never shorter. Otherwise it waits for the rows of a period that has just ended (log/pending.h).
 * SC_E_REFUSED: removed rows match --since. If their time is not known, it warns once instead.
 * SC_E_DATA: it would begin at the log's first row, and files before that are lost.
 */
int sc_history_select(struct sc_history *history, const struct sc_selection *selection, bool follow,
		      uint64_t *ret_from, uint64_t *ret_end, struct sc_err *err);
/* If FROM is the earliest offset, how many rows were removed before it, or SC_UNCOUNTED. Otherwise 0. */
int sc_history_count_removed(struct sc_history *history, uint64_t from, uint64_t *ret_rows, struct sc_err *err);
/* Whether those rows are all known to be older than SINCE. */
bool sc_history_excludes_removed(struct sc_history *history, int64_t since_us);
/* As sc_log_sparse_from, also for an archive alone. */
uint64_t sc_history_sparse_from(struct sc_history *history);
/* As sc_reader_skip, for both the log and the archive. */
void sc_history_skip(struct sc_history *history, const struct sc_segment_skip *skip);

/* FROM 0 is the earliest. A gap below END is refused now. */
int sc_history_begin(struct sc_history *history, uint64_t from, uint64_t end, struct sc_err *err);
/* After sc_history_begin; as sc_reader_next. */
int sc_history_next(struct sc_history *history, size_t max_bytes, struct sc_run *ret_run,
		struct sc_err *err);
/* of the row that comes next, as far as known */
uint64_t sc_history_offset(const struct sc_history *history);
/* As sc_history_select, but the range includes lost rows at its start, where a replay would stop.
 * Whether the verification stops there depends on their acceptance. ERR must not be NULL. */
int sc_history_select_to_verify(struct sc_history *history, struct sc_selection rows,
				uint64_t *ret_from, uint64_t *ret_end, struct sc_err *err);
/*
 * The rows in [from, end) proved, as sc_log_verify and sc_archive_verify do; the hash is theirs. Accepted
 * losses are skipped and passed to WARN, which may be NULL. 1 if there were any.
 */
int sc_history_verify(struct sc_history *history, uint64_t from, uint64_t end,
		      void (*warn)(const struct sc_err *warning), struct sc_log_proof *ret_proof, struct sc_err *err);

/* The extent of ARCHIVE as last listed, with the count that sc_boundary_find needs for OFFSET. */
int sc_history_survey(struct sc_archive *archive, uint64_t offset, struct sc_extent *ret_extent,
		      struct sc_err *err);

#endif
