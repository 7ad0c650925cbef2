/* maintain/phase.c: see maintain/phase.h. */
#include "maintain/phase.h"

#include "base/sys.h"
#include "maintain/schedule.h"

#define TO(phase) (1U << (phase))

static const unsigned transitions[] = {
	[SC_PHASE_IDLE] = TO(SC_PHASE_ROUND) | TO(SC_PHASE_SHIPMENT) | TO(SC_PHASE_HELD) |
			  TO(SC_PHASE_MISSING),
	[SC_PHASE_ROUND] = TO(SC_PHASE_ROUND_ENDED),
	[SC_PHASE_ROUND_ENDED] = TO(SC_PHASE_IDLE) | TO(SC_PHASE_FINISHED),
	[SC_PHASE_SHIPMENT] = TO(SC_PHASE_SHIPMENT_ENDED),
	[SC_PHASE_SHIPMENT_ENDED] = TO(SC_PHASE_IDLE),
	[SC_PHASE_HELD] = TO(SC_PHASE_IDLE),
	[SC_PHASE_MISSING] = TO(SC_PHASE_IDLE) | TO(SC_PHASE_MISSING),
	[SC_PHASE_FINISHED] = TO(SC_PHASE_REPORTED),
	[SC_PHASE_REPORTED] = 0,
};

static const unsigned table_transitions[] = {
	[SC_TABLE_IDLE] = TO(SC_TABLE_STARTED),
	[SC_TABLE_STARTED] = TO(SC_TABLE_CONVERTING) | TO(SC_TABLE_IDLE),
	[SC_TABLE_CONVERTING] = TO(SC_TABLE_IDLE),
};

void sc_phase_enter(struct sc_schedule_entry *e, enum sc_phase phase)
{
	SC_EXPECT(transitions[e->phase] & TO(phase));
	e->schedule->busy -= sc_phase_is_busy(e->phase);
	e->schedule->busy += sc_phase_is_busy(phase);
	e->phase = phase;
}

void sc_phase_enter_table(struct sc_schedule_entry *e, enum sc_table_phase phase)
{
	SC_EXPECT(table_transitions[e->table_phase] & TO(phase));
	SC_EXPECT((phase == SC_TABLE_IDLE) == !e->worker);
	e->table_phase = phase;
}

void sc_phase_request(struct sc_schedule_entry *e, enum sc_due due)
{
	if (e->due < due)
		e->due = due;
}
