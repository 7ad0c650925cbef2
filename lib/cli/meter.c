/* cli/meter.c: see cli/meter.h. */
#include "cli/meter.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/thread.h"
#include "cli/program.h"
#include "cli/progress.h"

#define TICK_MS 150

static struct {
	pthread_mutex_t lock; /* of the line */
	pthread_cond_t ended;
	pthread_t thread;
	atomic_bool running;
	const char *label; /* NULL after sc_meter_describe */
	struct sc_progress line;
	uint64_t set_bytes, set_total; /* by sc_meter_set */
	_Atomic uint64_t rows, bytes, rows_total, bytes_total;
} meter = { .lock = PTHREAD_MUTEX_INITIALIZER, .ended = PTHREAD_COND_INITIALIZER };

static void draw(void)
{
	const uint64_t rows = meter.rows, total = meter.rows_total;

	if (meter.set_total) {
		sc_progress_show(&meter.line, meter.set_bytes, meter.set_total);
		return;
	}
	if (meter.bytes_total && meter.bytes) {
		sc_progress_show(&meter.line, meter.bytes, meter.bytes_total);
		return;
	}
	if (rows && meter.label)
		snprintf(meter.line.label, sizeof(meter.line.label), "%s: %" PRIu64 " row%s%s",
			 meter.label, rows, rows == 1 ? "" : "s", total ? "," : "");
	sc_progress_show_percent(&meter.line, total ? (int)(MIN(rows, total) * 100 / total) : -1);
}

/* A background job would overwrite the prompt. */
static void draw_in_foreground(void)
{
	if (tcgetpgrp(STDERR_FILENO) == getpgrp())
		draw();
}

static void *run(void *unused)
{
	pthread_mutex_lock(&meter.lock);
	while (meter.running) {
		draw_in_foreground();
		sc_cond_wait_ms(&meter.ended, &meter.lock, TICK_MS);
	}
	sc_progress_clear(&meter.line);
	pthread_mutex_unlock(&meter.lock);
	return unused;
}

static void begin(const char *label, bool wanted)
{
	sc_meter_end();
	sc_meter_hide();
	sc_progress_init(&meter.line, STDERR_FILENO, wanted);
	sc_progress_begin(&meter.line, label);
	meter.label = label;
	meter.set_total = 0;
	meter.rows = meter.bytes = meter.rows_total = meter.bytes_total = 0;
	meter.running = meter.line.fd >= 0 && sc_thread_start(&meter.thread, run, NULL) == 0;
	sc_meter_unhide();
}

static bool is_output_a_file(void)
{
	struct stat st;

	return fstat(STDOUT_FILENO, &st) == 0 &&
	       (S_ISREG(st.st_mode) || (S_ISCHR(st.st_mode) && !isatty(STDOUT_FILENO)));
}

void sc_meter_begin(const char *label, const struct sc_common *common)
{
	begin(label, !common->json && !common->quiet);
}

void sc_meter_begin_output(const char *label, const struct sc_common *common)
{
	begin(label, !common->json && !common->quiet && is_output_a_file());
}

void sc_meter_begin_input(const char *label, const struct sc_common *common)
{
	struct stat st;

	begin(label,
	      !common->json && !isatty(STDIN_FILENO) && (common->quiet || is_output_a_file()));
	if (fstat(STDIN_FILENO, &st) == 0 && S_ISREG(st.st_mode))
		sc_meter_expect(0, (uint64_t)st.st_size);
}

void sc_meter_end(void)
{
	if (!meter.running)
		return;
	pthread_mutex_lock(&meter.lock);
	meter.running = false;
	pthread_cond_signal(&meter.ended);
	pthread_mutex_unlock(&meter.lock);
	pthread_join(meter.thread, NULL);
}

bool sc_meter_runs(void)
{
	return meter.running;
}

void sc_meter_describe(const char *text)
{
	if (pthread_mutex_trylock(&meter.lock) != 0)
		return;
	meter.label = NULL;
	snprintf(meter.line.label, sizeof(meter.line.label), "%s", text);
	pthread_mutex_unlock(&meter.lock);
}

void sc_meter_expect(uint64_t rows, uint64_t bytes)
{
	meter.rows_total += rows;
	meter.bytes_total += bytes;
}

void sc_meter_add(uint64_t rows, uint64_t bytes)
{
	if (!meter.running)
		return;
	meter.bytes += bytes;
	meter.rows += rows;
}

void sc_meter_set(uint64_t done_bytes, uint64_t total_bytes)
{
	if (!meter.running)
		return;
	pthread_mutex_lock(&meter.lock);
	if (total_bytes && !meter.set_total) { /* the bar replaces a count of rows at once */
		sc_progress_clear(&meter.line);
		if (meter.label)
			snprintf(meter.line.label, sizeof(meter.line.label), "%s", meter.label);
	}
	meter.set_bytes = done_bytes;
	meter.set_total = total_bytes;
	draw_in_foreground();
	pthread_mutex_unlock(&meter.lock);
}

void sc_meter_hide(void)
{
	pthread_mutex_lock(&meter.lock);
	sc_progress_clear(&meter.line);
}

void sc_meter_unhide(void)
{
	pthread_mutex_unlock(&meter.lock);
}
