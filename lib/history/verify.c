/* history/verify.c: one hash over the rows of a log and its archive, except for accepted losses. */

#include "archive/compare/losses.h"
#include "base/plural.h"
#include "history/history_internal.h"
#include "log/proof.h"

struct verification {
	struct sc_history *history;
	void (*warn)(const struct sc_err *warning);
	XXH3_state_t *all, *saved;
	struct sc_log_proof proof;
	bool has_skipped;
};

/* After a failure fewer losses count as accepted, so the proof reports them. */
static void read_losses(struct sc_history *history, struct sc_losses *losses)
{
	struct sc_log *log = sc_history_log(history);
	struct sc_archive *archive = NULL;
	struct sc_err ignored;

	if (log)
		(void)sc_archive_losses_list(log, losses, &ignored);
	else if (sc_history_archive(history, &archive, &ignored) == 0)
		(void)sc_archive_losses_get(archive, losses, &ignored);
}

/* Rows that were put back are verified like any others. */
static int prove_or_skip(struct verification *v, struct sc_offsets rows, struct sc_err *err)
{
	struct sc_log_proof part = v->proof;
	struct sc_err warning;
	int rc;

	XXH3_copyState(v->saved, v->all);
	rc = sc_history_prove(v->history, rows.first, rows.next, v->all, &part, err);
	if (rc == 0)
		v->proof = part;
	if (rc == 0 || !(sc_damage_caused(err) || sc_err_has_cause(err, SC_CAUSE_GAP)))
		return rc;
	XXH3_copyState(v->all, v->saved);
	sc_err_clear(err);
	sc_err_set(&warning, SC_E_PARTIAL, "skipping rows of", "the loss at %s was accepted",
		   SC_NUMBERED("offset", rows.first, rows.next - 1));
	sc_err_on(&warning, sc_history_log(v->history) ? "log" : "archive",
		  sc_history_name(v->history));
	sc_err_cause(&warning, SC_CAUSE_GAP);
	sc_err_range(&warning, rows.first, rows.next - 1);
	if (v->warn)
		v->warn(&warning);
	v->has_skipped = true;
	return 0;
}

static int prove_around(struct verification *v, const struct sc_ranges *accepted, uint64_t from,
			uint64_t end, struct sc_err *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < accepted->count; i++) {
		const struct sc_offsets rows = accepted->items[i];

		if (from < rows.first)
			rc = sc_history_prove(v->history, from, rows.first, v->all, &v->proof, err);
		if (rc == 0)
			rc = prove_or_skip(v, rows, err);
		from = rows.next;
	}
	if (rc == 0 && from < end)
		rc = sc_history_prove(v->history, from, end, v->all, &v->proof, err);
	return rc;
}

int sc_history_select_to_verify(struct sc_history *history, struct sc_selection rows,
				uint64_t *ret_from, uint64_t *ret_end, struct sc_err *err)
{
	int rc = sc_history_select(history, &rows, false, ret_from, ret_end, err);

	if (rc != SC_E_DATA || !sc_selection_is_from_earliest(&rows))
		return rc;
	rows.range.from_given = true;
	rows.range.from = err->first;
	return sc_history_select(history, &rows, false, ret_from, ret_end, err);
}

int sc_history_verify(struct sc_history *history, uint64_t from, uint64_t end,
		      void (*warn)(const struct sc_err *warning), struct sc_log_proof *ret_proof,
		      struct sc_err *err)
{
	struct verification v = { .history = history,
				  .warn = warn,
				  .all = XXH3_createState(),
				  .saved = XXH3_createState() };
	struct sc_losses losses = { .latest_us = 0 };
	struct sc_ranges *accepted = &losses.rows[SC_LOSS_ACCEPTED];
	int rc;

	read_losses(history, &losses);
	sc_ranges_clip(accepted, from, end);
	if (v.all && v.saved) {
		XXH3_128bits_reset(v.all);
		rc = prove_around(&v, accepted, from, end, err);
	} else {
		rc = sc_err_nomem(err, "cannot verify");
	}
	if (rc == 0) {
		sc_log_proof_hash(v.all, &v.proof);
		*ret_proof = v.proof;
	}
	sc_losses_done(&losses);
	XXH3_freeState(v.saved);
	XXH3_freeState(v.all);
	return rc < 0 ? rc : v.has_skipped;
}
