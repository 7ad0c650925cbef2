/*
 * log/report/losses.h: the record of rows that were appended, and have no intact copy.
 *
 * Its entries are lines of the outages (log/report/outages.h), so they are archived, backed up and restored
 * with those. Each gives some offsets a state, and the latest counts. They last no time, so a sum of outages
 * does not change.
 *
 * Owns      its ranges, until sc_losses_done. Zero it before the first use.
 * Errors    as log/report/outages.h.
 * Safety    the thread of the log's handle.
 * Source    man/sc-recovery.7, "DAMAGE".
 */
#ifndef SC_LOG_REPORT_LOSSES_H
#define SC_LOG_REPORT_LOSSES_H

#include "log/format/ranges.h"
#include "log/report/outages.h"

enum sc_loss_state {
	SC_LOSS_FOUND,    /* and neither repaired nor accepted */
	SC_LOSS_DROPPED,  /* deleted on request, before they were archived */
	SC_LOSS_UNEXPLAINED, /* a hole in the archive that had no entry */
	SC_LOSS_ACCEPTED,
	SC_LOSS_RECOVERED,
	SC_LOSS_STATES
};

struct sc_losses {
	struct sc_ranges rows[SC_LOSS_STATES]; /* no offset is in two of them */
	int64_t latest_us;                     /* of the entries */
};

void sc_losses_done(struct sc_losses *losses);
const char *sc_loss_word(enum sc_loss_state state);
/* The first rows from OFFSET on that are still lost, and their state. False if there are none. */
bool sc_losses_next(const struct sc_losses *losses, uint64_t offset, struct sc_offsets *ret_rows,
		    enum sc_loss_state *ret_state);
/* Changes only LOSSES. */
int sc_losses_set(struct sc_losses *losses, struct sc_offsets rows, enum sc_loss_state state, struct sc_err *err);
/* A time after which none of the lost ROWS was appended, by the entries in TEXT; or INT64_MAX. */
int64_t sc_losses_until_us(struct sc_span text, struct sc_offsets rows);
/* The state that ENTRY gives to *RET_ROWS, or SC_LOSS_STATES if it is no loss. */
enum sc_loss_state sc_loss_of(const struct sc_outage *entry, struct sc_offsets *ret_rows);
/* From normalized outages. */
int sc_losses_parse(struct sc_span text, struct sc_losses *losses, struct sc_err *err);
int sc_losses_read(const struct sc_log *log, struct sc_losses *losses, struct sc_err *err);
/* The first offset from OFFSET on that LOG does not record in STATE. OFFSET if the record cannot be read. */
uint64_t sc_losses_reach(const struct sc_log *log, enum sc_loss_state state, uint64_t offset);
/*
 * Adds an entry durably, unless it would change nothing. Only a recovery undoes an acceptance. A full disk is
 * no error, because the caller may be about to free it.
 */
int sc_losses_record(const struct sc_log *log, struct sc_offsets rows, enum sc_loss_state state,
		     struct sc_err *err);

#endif
