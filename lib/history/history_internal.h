/*
 * history/history_internal.h: the handle that the files of a history share.
 *
 * Errors    as history/history.h.
 * Safety    the thread of the history's handle.
 * Source    man/sc-catchup.1.
 */
#ifndef SC_HISTORY_HISTORY_INTERNAL_H
#define SC_HISTORY_HISTORY_INTERNAL_H

#include "history/history.h"

struct sc_history {
	const struct sc_store_settings *settings;
	char *url;                  /* where the archive is looked for; NULL: nowhere */
	struct sc_err unknown;      /* with an empty URL: why the log's note does not tell that */
	struct sc_log *log;         /* NULL: an archive alone */
	struct sc_archive *archive; /* NULL: not needed yet */
	/* of the two at most one is open */
	struct sc_reader *log_reader;
	struct sc_archive_reader *archive_reader;
	uint64_t seam; /* the archive's reader hands over to the log here */
	uint64_t next; /* of the next row, or lower when rows are missing there */
	uint64_t end;  /* what is wanted */
	uint64_t warned; /* the last row of the damage that was last warned of */
	bool warned_of_removed, warned_of_losses;
	bool is_unreachable; /* the last attempt to open the archive failed */
	bool stale;    /* the archive is to be seen anew before it is said what it holds */
	bool shared;   /* by sc_history_share: url, log and archive are borrowed */
	const struct sc_segment_skip *skip;
	struct sc_bytes outages; /* the archive's, if a replay has read them for its final warning */
	bool has_outages;
};

/* The state of the archive, which is opened if necessary, and refreshed if it is stale. */
int sc_history_look(struct sc_history *h, struct sc_archive_state *ret_state, struct sc_err *err);

/* The first offset of the log and its archive together. */
int sc_history_earliest(struct sc_history *h, uint64_t *ret_first, struct sc_err *err);
/* Adds the rows in [FROM, END) to ALL and PROOF, as sc_log_prove and sc_archive_prove do. */
int sc_history_prove(struct sc_history *history, uint64_t from, uint64_t end, XXH3_state_t *all,
		     struct sc_log_proof *proof, struct sc_err *err);

#endif
