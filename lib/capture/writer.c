/* capture/writer.c: see capture/writer.h. */
#include "capture/writer.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/jsonw.h"
#include "base/owner.h"
#include "base/thread.h"
#include "log/meta.h"

#define TRIED "cannot start appending"
#define PIPE_BYTES (1 << 20)
#define SYNC_INTERVAL_US 1000000
#define WARNING_INTERVAL_US 60000000

struct sc_feed_writer {
	struct sc_feed_writer_options o;
	struct sc_watch *watch;
	int pipe[2], ready_fd;
	pthread_t thread;
	bool running;
	atomic_bool ready;
	_Atomic uint64_t refused;
	/* The thread's, until it is joined. */
	struct sc_appender appender;
	struct sc_intake_result result;
	struct sc_bytes record; /* for the file of refused rows */
	int64_t sync_due_us, warning_due_us;
	int rc;
	struct sc_err err;
};

static atomic_bool abandoned; /* replication's `stop` has no argument of ours */

static bool is_abandoned(void *unused)
{
	(void)unused;
	return abandoned;
}

/* Opens the file each time, so that it can be moved away. A feed may have thousands of refused rows
 * a second, so not each is synced. */
static int write_record(struct sc_feed_writer *w, const char *path, struct sc_err *err)
{
	char model[PATH_MAX];
	int fd, rc;

	sc_log_file(w->appender.log, model, SC_LOG_SETTINGS);
	fd = sc_owner_open(path, O_WRONLY | O_APPEND, 0666, model);
	rc = fd < 0 ? sc_err_sys(err, SC_E_IO, errno, "cannot open")
		    : sc_write_all(fd, w->record.data, w->record.len, path, err);
	if (rc == 0 && sc_mono_us() >= w->sync_due_us) {
		w->sync_due_us = sc_mono_us() + SYNC_INTERVAL_US;
		if (sc_sys_fdatasync(fd) < 0)
			rc = sc_err_sys(err, SC_E_IO, errno, "cannot sync");
	}
	sc_close(&fd);
	return rc < 0 ? sc_err_on(err, "file", path) : 0;
}

/* A row from the mapper is JSON, so it is a member of the record as it is. */
static int keep(void *arg, const struct sc_err *refusal, struct sc_span text, bool ends,
		struct sc_err *err)
{
	struct sc_feed_writer *w = arg;
	char path[PATH_MAX];
	int rc = 0;

	sc_log_file(w->appender.log, path, SC_REFUSED_FILE);
	if (refusal) {
		struct sc_jsonw json;

		sc_bytes_clear(&w->record);
		json = sc_jsonw_bytes(&w->record);
		sc_jsonw_object(&json, NULL);
		sc_jsonw_time(&json, "time", sc_wall_us());
		sc_jsonw_str(&json, "reason", refusal->reason);
		sc_jsonw_value(&json, "row");
		rc = json.error;
	}
	if (refusal && sc_mono_us() >= w->warning_due_us) {
		w->warning_due_us = sc_mono_us() + WARNING_INTERVAL_US;
		sc_say(SC_LOSS, "the log refused a row, which is in '%s': %s%s%s", path,
		       refusal->reason, refusal->next[0] ? "; " : "", refusal->next);
	}
	if (rc < 0 || SC_BYTES_JOIN(&w->record, text, ends ? SC_SPAN("}\n") : SC_SPAN("")) < 0)
		return sc_err_nomem(err, "cannot keep a refused row");
	w->refused += ends;
	return ends ? write_record(w, path, err) : 0;
}

/* A node that lost the lease and regained it holds rows that the other leader has captured too. */
static int append(struct sc_feed_writer *w, struct sc_intake_options *in)
{
	struct sc_log_state state;
	int rc = sc_log_state(w->appender.log, &state, &w->err);

	if (rc < 0)
		return rc;
	in->if_next = w->o.exclusive ? state.next_offset : 0;
	w->ready = true;
	(void)eventfd_write(w->ready_fd, 1);
	rc = sc_intake_run(&w->appender.log, in, &w->result, &w->err);
	if (rc != SC_E_REFUSED || !in->if_next ||
	    sc_log_check_retired(w->appender.log, TRIED, NULL) < 0)
		return rc;
	sc_err_set(&w->err, SC_E_BUSY, "cannot append to", "another node has led in the meantime");
	sc_err_on(&w->err, "log", w->o.store.path);
	return sc_err_next(&w->err, "start again, to resume after its rows");
}

static void *work(void *arg)
{
	struct sc_feed_writer *w = arg;
	struct sc_intake_progress progress = { 0 };
	struct sc_intake_options in = {
		.in_fd = w->pipe[0],
		.out_fd = -1,
		.bad_fd = -1,
		.stop_fd = -1,
		.pairs = SC_PAIRS_NEVER,
		.warn_size = true,
		.warn = sc_say_warning,
		.keep = keep,
		.arg = w,
		.progress = &progress,
	};

	w->rc = sc_appender_open(&w->appender, &w->o.log, &in, &w->err);
	if (w->rc == 0)
		w->rc = append(w, &in);
	else if (w->rc == SC_E_TIMEOUT && abandoned && w->appender.replication)
		w->rc = 1;
	sc_close(&w->pipe[0]);
	sc_appender_close(&w->appender, &in, w->rc == 0);
	return NULL;
}

static void on_ready(void *arg, int events)
{
	struct sc_feed_writer *w = arg;

	(void)events;
	sc_watch_set(w->watch, 0);
	w->o.ready(w->o.arg);
}

int sc_feed_writer_start(struct sc_loop *loop, const struct sc_feed_writer_options *options,
			 struct sc_feed_writer **ret_writer, struct sc_err *err)
{
	struct sc_feed_writer *w = sc_calloc(1, sizeof(*w));
	int rc;

	if (!w)
		return sc_err_nomem(err, TRIED);
	w->o = *options;
	w->appender.store = options->store;
	w->appender.store.stop = is_abandoned;
	w->pipe[0] = w->pipe[1] = -1;
	sc_bytes_init(&w->record, SIZE_MAX / 4);
	w->ready_fd = eventfd(0, EFD_CLOEXEC);
	if (w->ready_fd < 0 || pipe2(w->pipe, O_CLOEXEC) < 0 ||
	    fcntl(w->pipe[1], F_SETFL, O_NONBLOCK) < 0)
		rc = sc_err_sys(err, SC_E_IO, errno, TRIED);
	else
		rc = sc_watch_new(loop, w->ready_fd, SC_READABLE, on_ready, w, &w->watch, err);
	if (rc == 0) {
		(void)fcntl(w->pipe[1], F_SETPIPE_SZ, PIPE_BYTES); /* fewer, larger commits */
		w->running = sc_thread_start(&w->thread, work, w) == 0;
		rc = w->running ? 0
				: sc_err_set(err, SC_E_INTERNAL, TRIED, "no thread is available");
	}
	if (rc < 0)
		(void)sc_feed_writer_finish(w, &(struct sc_intake_result){ 0 }, NULL);
	else
		*ret_writer = w;
	return rc;
}

int sc_feed_writer_fd(const struct sc_feed_writer *w)
{
	return w->pipe[1];
}

uint64_t sc_feed_writer_refused(const struct sc_feed_writer *w)
{
	return w->refused;
}

int sc_feed_writer_finish(struct sc_feed_writer *w, struct sc_intake_result *ret_result,
			  struct sc_err *err)
{
	int rc;

	abandoned = !w->ready;
	sc_close(&w->pipe[1]);
	if (w->running)
		pthread_join(w->thread, NULL);
	*ret_result = w->result;
	rc = w->rc;
	if (rc < 0 && err)
		*err = w->err;
	sc_watch_free(w->watch);
	sc_close(&w->pipe[0]);
	sc_close(&w->ready_fd);
	sc_bytes_done(&w->record);
	free(w);
	return rc;
}
