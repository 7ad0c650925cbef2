/* gaps.c: offsets that a sequence of rows omits. */
#include "log/gaps.h"

#include <inttypes.h>

#include "base/clock.h"
#include "base/plural.h"

#define WARNING_BURST 10
#define WARNING_INTERVAL_US 60000000

static void describe(const struct sc_gaps *gaps, uint64_t last, struct sc_err *err)
{
	sc_err_set(err, SC_E_REFUSED, "offset gap", "%s",
		   sc_plural_range("no row at", "no rows from", gaps->next, last, false,
				   SC_PLURAL_BUFFER));
	sc_err_cause(err, SC_CAUSE_GAP);
	sc_err_range(err, gaps->next, last);
	if (gaps->log)
		sc_err_on(err, "in log", gaps->log);
}

static void note_gap(struct sc_gaps *gaps, uint64_t last)
{
	int64_t now_us = sc_mono_us();
	struct sc_err warning;

	gaps->count++;
	gaps->offsets += last - gaps->next + 1;
	if (!gaps->warn ||
	    (gaps->count > WARNING_BURST && now_us - gaps->warned_us < WARNING_INTERVAL_US))
		return;
	gaps->warnings++;
	gaps->warned_us = now_us;
	describe(gaps, last, &warning);
	gaps->warn(&warning);
}

int sc_gaps_row(struct sc_gaps *gaps, uint64_t offset, struct sc_err *err)
{
	if (offset < gaps->next)
		return 0;
	if (gaps->next && offset > gaps->next) {
		if (gaps->refuse) {
			describe(gaps, offset - 1, err);
			sc_err_next(err, "omit --contiguous to continue after it");
			return SC_E_REFUSED;
		}
		if (!gaps->quiet_from || gaps->next < gaps->quiet_from)
			note_gap(gaps, offset - 1);
	}
	gaps->next = offset + 1;
	return 0;
}

bool sc_gaps_pass_run(struct sc_gaps *gaps, const struct sc_run *run)
{
	if ((gaps->next && run->first != gaps->next) || run->last - run->first + 1 != run->rows)
		return false;
	gaps->next = run->last + 1;
	return true;
}

void sc_gaps_finish(const struct sc_gaps *gaps)
{
	struct sc_err warning;

	if (!gaps->warn || gaps->count == gaps->warnings)
		return;
	sc_err_set(&warning, SC_E_REFUSED, "offset gaps",
		   "%" PRIu64 " in total, omitting %" PRIu64 " offsets", gaps->count,
		   gaps->offsets);
	if (gaps->log)
		sc_err_on(&warning, "in log", gaps->log);
	sc_err_field_u64(&warning, "gaps", gaps->count);
	sc_err_field_u64(&warning, "offsets", gaps->offsets);
	gaps->warn(&warning);
}
