/* recording.c: the part of `info` that shows how well a log's capture records its feed. */
#include <inttypes.h>

#include "display.h"
#include "health/coverage.h"
#include "sc-log.h"

static int64_t ms_rounded_up(int64_t us)
{
	return (us + 999) / 1000;
}

static void put_share(struct sc_jsonw *w, const char *key, const struct sc_share *share)
{
	char percent[SC_PERCENT_SIZE];

	if (!share->known_us) {
		sc_jsonw_null(w, key);
		return;
	}
	sc_jsonw_object(w, key);
	sc_jsonw_raw(w, "percent", sc_span_str(sc_coverage_percent(share, percent)));
	sc_jsonw_i64(w, "known_ms", ms_rounded_up(share->known_us));
	sc_jsonw_i64(w, "outage_ms", ms_rounded_up(share->outage_us));
	sc_jsonw_i64(w, "resumed_ms", ms_rounded_up(share->resumed_us));
	sc_jsonw_i64(w, "unconfirmed_ms", ms_rounded_up(share->unconfirmed_us));
	if (share->lost_us)
		sc_jsonw_i64(w, "lost_ms", ms_rounded_up(share->lost_us));
	sc_jsonw_end(w);
}

static bool keeps_standby(const struct sc_log *log, const struct sc_health *health)
{
	return health->capture.has_standby &&
	       sc_status_is_held(sc_log_path(log), SC_STATUS_CAPTURE);
}

void recording_put(struct sc_log *log, const struct sc_health *health, struct sc_jsonw *w)
{
	const struct sc_coverage coverage = sc_coverage_read(log, health);

	if (coverage.month.known_us) {
		sc_jsonw_object(w, "recorded");
		put_share(w, "last_day", &coverage.day);
		put_share(w, "last_30_days", &coverage.month);
		sc_jsonw_end(w);
	}
	if (keeps_standby(log, health))
		sc_health_put_standby(health, w);
}

static void print_share(const char *label, const char *window, const struct sc_share *share)
{
	const int64_t bridged_us = share->resumed_us - share->unconfirmed_us;
	char percent[SC_PERCENT_SIZE], text[256] = "";
	struct sc_bytes details = sc_bytes_fixed(text, sizeof(text) - 1);

	if (!share->known_us) {
		display_field(label, "%s: unknown", window);
		return;
	}
	if (share->known_us < share->window_us)
		sc_bytes_putf(&details, " of the %s on record",
			      SC_DURATION(ms_rounded_up(share->known_us)));
	if (share->outage_us)
		sc_bytes_putf(&details, ", %s missed",
			      SC_DURATION(ms_rounded_up(share->outage_us)));
	if (share->unconfirmed_us)
		sc_bytes_putf(&details, ", %s unconfirmed",
			      SC_DURATION(ms_rounded_up(share->unconfirmed_us)));
	if (share->lost_us)
		sc_bytes_putf(&details, ", up to %s lost later",
			      SC_DURATION(ms_rounded_up(share->lost_us)));
	if (bridged_us)
		sc_bytes_putf(&details, ", %s bridged by resuming",
			      SC_DURATION(ms_rounded_up(bridged_us)));
	display_field(label, "%s: %s%%%s", window, sc_coverage_percent(share, percent), text);
}

void recording_print(struct sc_log *log, const struct sc_health *health)
{
	const struct sc_coverage coverage = sc_coverage_read(log, health);
	const uint64_t switches = health->capture.switches;

	if (coverage.month.known_us) {
		print_share("recorded", "last day", &coverage.day);
		print_share("", "last 30 days", &coverage.month);
	}
	if (coverage.month.unconfirmed_us)
		display_field("", "a replay was requested but not confirmed; sc-capture --sequence "
				  "checks replays, if the feed numbers its messages");
	if (keeps_standby(log, health))
		printf("capture      standby connection %s, %" PRIu64 " switch%s since its start\n",
		       health->standby_is_ready ? "ready" : "not ready", switches,
		       switches == 1 ? "" : "es");
}
