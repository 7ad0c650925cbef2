/*
 * capture/ledger.h: what a capture with --log records beside its rows: its state, which is committed with
 * them, its outages, the data that it sets aside, and its status.
 *
 * The loop sends these through the writer's pipe as marks (log/intake/intake.h), so they keep their place
 * among the rows, and the loop never waits for the disk.
 *
 * Errors    those of log/report, which end the intake.
 * Safety    sc_mark_* in any thread; the ledger in the writer's, except where noted.
 */
#ifndef SC_CAPTURE_LEDGER_H
#define SC_CAPTURE_LEDGER_H

#include "capture/report.h"
#include "log/intake/intake.h"
#include "log/report/outages.h"

#define SC_EVENT_NAME_KEY "$event" /* the member for the name of a server-sent event */

/* Each appends one mark to OUT, and returns 0 or SC_E_NOMEM. */
/* A note that holds once the next ROWS rows are stored. One that is too long is dropped. */
int sc_mark_note(struct sc_bytes *out, uint64_t rows, struct sc_span name, struct sc_span value);
/* A note for each commit that ends among the next ROWS rows, before the last of them. */
int sc_mark_interim(struct sc_bytes *out, uint64_t rows, struct sc_span name, struct sc_span value);
int sc_mark_arrival(struct sc_bytes *out, int64_t time_us); /* of the next rows */
/* The ledger sets its offset. A start of 0 is the end of the previous run. */
int sc_mark_outage(struct sc_bytes *out, const struct sc_outage *outage);
#define SC_MARK_EXTENSION "extension" /* a kind that only moves the end of the last start or disconnect */
#define SC_MARK_VERDICT "verdict"     /* one that only replaces its `resumed` and `confirmed` */
#define SC_MARK_SEQUEL "sequel"       /* one that does both, but is a new disconnect after a row or gap */
int sc_mark_unmapped(struct sc_bytes *out, int64_t time_us, const char *reason,
		     struct sc_span message, bool binary);
/* See sc_feed_report_change. */
int sc_mark_connection(struct sc_bytes *out, enum sc_feed_change change, int64_t deaf_us,
		       const char *reason);
/* Once everything before it is durable, no new outage begins before TIME_US. */
int sc_mark_heard(struct sc_bytes *out, int64_t time_us);
int sc_mark_unchecked(struct sc_bytes *out, bool unchecked);
/* At the start of a capture with --standby, and on each change. SWITCHES counts those of this run. */
int sc_mark_standby(struct sc_bytes *out, bool is_ready, uint64_t switches);
/* Whether the feed has refused one of the connection's subscriptions, while others are recorded. */
int sc_mark_refusal(struct sc_bytes *out, bool is_refused);
int sc_mark_stuck(struct sc_bytes *out, bool is_stuck); /* the feed seems to refuse the cursor */
/* Counts as a receipt once everything before it is durable. */
int sc_mark_receipt(struct sc_bytes *out);

struct sc_ledger {
	struct sc_outage extensible; /* the last start or disconnect */
	/* Any thread. */
	_Atomic uint64_t refused, receipts;
	int receipt_fd;     /* an eventfd that the caller owns, for new receipts */
	int64_t arrived_us; /* for the intake, in the writer's thread */
	/* Private. */
	struct sc_log **log;
	const char *source; /* of a recovery, whose lines are pairs; or NULL */
	bool unwraps;       /* the row of a pair that the feed sent is its message */
	struct sc_feed_report *report;
	bool directory_synced;
	bool has_gap;     /* since `extensible` began */
	uint64_t handled; /* the last line that is stored or set aside */
	int64_t deaf_us, warning_due_us;
	int64_t gap_order_us; /* the latest sc_outage_order_us of this run's gaps */
	struct sc_bytes waiting_notes, waiting_outages, waiting_times,
		waiting_receipts;      /* each entry has its line */
	struct sc_bytes interim_notes; /* likewise: the last line of its message */
	struct sc_bytes notes;         /* of the current commit */
	struct sc_bytes replicated;    /* lines of outages, for the next commit */
	size_t replicated_sent;        /* bytes of those that the current commit has */
	uint64_t annotated;            /* its last line */
	struct sc_bytes records;       /* for the side file */
	size_t complete_bytes;         /* of those; the rest is the start of a long row */
};

/* LEDGER is zero. Completes IN. If that has a source, no capture is reported. */
void sc_ledger_init(struct sc_ledger *ledger, struct sc_log **log, struct sc_feed_report *report,
		    struct sc_intake_options *in);
/* Whether the log has a schema without a column for SC_EVENT_NAME_KEY. */
bool sc_ledger_lacks_name(const struct sc_ledger *ledger);
void sc_ledger_start(struct sc_ledger *ledger); /* once the log is open */
int sc_ledger_flush(struct sc_ledger *ledger,
		    struct sc_err *err); /* after the intake, whatever its result */
void sc_ledger_done(struct sc_ledger *ledger);

#endif
