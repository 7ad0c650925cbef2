/* metrics.c: --metrics-file. It holds times, not ages, so it stays true if sc-seal stops. */
#include "archive/compare/holdings.h"
#include "base/clock.h"
#include "log/seal/scrub.h"
#include "sc-seal.h"

static const struct {
	const char *name, *help;
	bool is_time;
} families[METRIC_COUNT] = {
	[METRIC_ROUND] = { "last_round_timestamp_seconds", "When the last round ended.", true },
	[METRIC_FAILED] = { "failed", "1 if the last round failed or is stalled.", false },
	[METRIC_STALLED] = { "stalled", "1 while the archive does not respond.", false },
	[METRIC_TABLE_FAILED] = { "table_failed", "1 if the last table update failed.", false },
	[METRIC_UNSEALED] = { "unsealed_rows", "Rows that are in no segment.", false },
	[METRIC_LOCAL_BYTES] = { "local_bytes", "Size of the journals and segments.", false },
	[METRIC_ARCHIVE_BYTES] = { "archive_bytes", "Size of the archived rows.", false },
	[METRIC_UNARCHIVED] = { "unarchived_rows", "Rows neither uploaded nor shipped.", false },
	[METRIC_ARCHIVED_UNTIL] = { "archived_until_timestamp_seconds",
				    "Rows appended before this time are archived.", true },
	[METRIC_DAMAGED] = { "damaged", "1 if a file is damaged and not repaired.", false },
	[METRIC_CLOCK_JUMPED] = { "clock_jumped",
				  "1 while rows are kept because the clock has jumped.", false },
	[METRIC_VERIFIED] = { "verified_timestamp_seconds",
			      "Every local file was written or verified since this time.", true },
	[METRIC_ARCHIVE_VERIFIED] = { "archive_verified_timestamp_seconds",
				      "The same for every archived object.", true },
};

static void set(struct sample *samples, enum metric metric, uint64_t value)
{
	samples[metric] = (struct sample){ true, value };
}

static void measure_log(const struct sc_schedule_entry *e, struct sample *samples, int64_t now_us)
{
	struct sc_log *log = e->target.log;
	struct sc_archive_status archive;
	struct sc_log_state state;
	struct sc_log_usage usage;
	struct sc_err ignored; /* the round reports an unreadable log */
	uint64_t rows;

	if (sc_log_state(log, &state, &ignored) < 0)
		return;
	if (sc_log_count_from(log, state.sealed_next, &rows, &ignored) == 0)
		set(samples, METRIC_UNSEALED, rows);
	if (sc_log_usage(log, &usage, &ignored) == 0)
		set(samples, METRIC_LOCAL_BYTES, usage.journal_bytes + usage.segment_bytes);
	set(samples, METRIC_DAMAGED, sc_damage_check(log, false, &ignored, &ignored) != 0);
	set(samples, METRIC_CLOCK_JUMPED, sc_jump_withholds(log, &ignored));
	set(samples, METRIC_VERIFIED, (uint64_t)sc_scrub_verified_us(log, SC_RETAIN_LOCAL));
	if (sc_archive_status(log, &archive, &ignored) < 0 ||
	    (!archive.has_archive && !e->schedule->round.archive))
		return;
	if (!archive.has_archive) { /* it has never been reached */
		archive.unarchived_rows = state.rows;
		archive.unarchived_us = state.first_us;
	}
	set(samples, METRIC_ARCHIVE_VERIFIED,
	    (uint64_t)sc_scrub_verified_us(log, SC_RETAIN_ARCHIVE));
	set(samples, METRIC_ARCHIVE_BYTES, archive.bytes);
	set(samples, METRIC_UNARCHIVED, archive.unarchived_rows);
	set(samples, METRIC_ARCHIVED_UNTIL,
	    (uint64_t)(archive.unarchived_rows ? archive.unarchived_us : now_us));
}

void metrics_measure(const struct sc_schedule_entry *e)
{
	struct sample *samples = ((struct log_data *)e->data)->samples;

	if (!SC_CONTAINER_OF(e->schedule, struct work, schedule)->metrics.path)
		return;
	if (e->ended_us)
		set(samples, METRIC_ROUND, (uint64_t)e->ended_us);
	set(samples, METRIC_FAILED, e->err.code || e->stall.code);
	set(samples, METRIC_TABLE_FAILED, e->table_failure.code != 0);
	if (e->target.log)
		measure_log(e, samples, sc_wall_us());
	if (e->stall.code || samples[METRIC_STALLED].known || samples[METRIC_UNARCHIVED].known)
		set(samples, METRIC_STALLED, e->stall.code != 0);
}

int metrics_write(struct work *w, struct sc_err *err)
{
	const struct sc_schedule_entry *e;
	struct sc_metrics m;

	if (!w->metrics.path)
		return 0;
	m = sc_metrics_file_begin(&w->metrics, "sc_seal_");
	for (int i = 0; i < METRIC_COUNT; i++) {
		TAILQ_FOREACH(e, &w->schedule.entries, link) {
			const struct sample *sample = &((struct log_data *)e->data)->samples[i];

			if (!sample->known)
				continue;
			if (m.family != families[i].name)
				sc_metrics_family(&m, families[i].name, families[i].help);
			sc_metrics_label(&m, "log", sc_span_str(e->target.path));
			if (families[i].is_time)
				sc_metrics_sample_seconds(&m, (int64_t)sample->value);
			else
				sc_metrics_sample(&m, sample->value);
		}
	}
	/* A watched directory may have lost its last log. */
	return m.family || !w->schedule.count ? sc_metrics_file_commit(&w->metrics, &m, err) : 0;
}
