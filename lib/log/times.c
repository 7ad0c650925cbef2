/* log/times.c: see log/times.h. */
#include "log/times.h"

#include "base/absolute.h"
#include "base/advice.h"
#include "log/log_internal.h"

#define TOLERANCE_US INT64_C(300000000)

bool sc_time_is_ahead(int64_t time_us, int64_t now_us)
{
	return time_us > now_us + TOLERANCE_US;
}

int64_t sc_time_or_mtime(int64_t time_us, const char *path)
{
	int64_t now_us = sc_wall_us(), written_us;
	struct stat st;

	if (!sc_time_is_ahead(time_us, now_us) || stat(path, &st) < 0)
		return time_us;
	written_us = (int64_t)st.st_mtim.tv_sec * 1000000 + st.st_mtim.tv_nsec / 1000;
	return sc_time_is_ahead(written_us, now_us) ? time_us : written_us;
}

int64_t sc_time_fixed(const struct sc_pair_list *fixes, uint64_t offset, int64_t time_us)
{
	for (size_t i = 0; i < fixes->count; i++)
		if (offset < fixes->items[i][0] && time_us > (int64_t)fixes->items[i][1])
			time_us = (int64_t)fixes->items[i][1];
	return time_us;
}

int64_t sc_log_time(const struct sc_log *log, uint64_t offset, int64_t time_us)
{
	return sc_time_fixed(&log->settings.time_fixes, offset, time_us);
}

void sc_state_fix_times(const struct sc_log *log, struct sc_state *state)
{
	state->first_us = sc_log_time(log, state->first, state->first_us);
	state->last_us = sc_log_time(log, state->last, state->last_us);
}

int64_t sc_state_latest_us(const struct sc_log *log, const struct sc_state *state)
{
	return state->last_us ? state->last_us : sc_log_time(log, 0, log->settings.created_us);
}

int64_t sc_log_ahead_us(struct sc_log *log, struct sc_err *ret_warning)
{
	const char *store = sc_log_store(log);
	char text[SC_TIME_TEXT];
	struct sc_state state;
	int64_t now_us = sc_wall_us();
	int64_t latest_us = sc_index_now(log, &state, NULL) < 0 ? 0
								: sc_state_latest_us(log, &state);

	if (!sc_time_is_ahead(latest_us, now_us))
		return 0;
	sc_time_text(latest_us, text);
	sc_err_set(ret_warning, SC_E_CONFIG, "wrong clock for",
		   "its latest time, %s, is in the future, and new rows get that time", text);
	sc_log_err(log, ret_warning);
	sc_err_next(ret_warning,
		    "set the clock if it is wrong; otherwise run: " SC_CMD
		    "sc-log migrate %s --fix-times%s%s" SC_CMD_END,
		    SC_WORD(SC_ABSOLUTE(log->path)), store ? " --store " : "", store ? store : "");
	return latest_us - now_us;
}
