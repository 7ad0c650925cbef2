/* The reader of <sc/log.h>. */
#include <errno.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/timerfd.h>

#include "base/file.h"
#include "json/line.h"
#include "log/follow.h"
#include "log/range.h"
#include "log/reader.h"
#include "sc/common_internal.h"
#include "sc/log.h"

struct sc_log_reader {
	struct sc_log *log;
	struct sc_reader *source;
	struct sc_run run; /* its lines are those not yet returned */
	struct sc_bytes json;
	struct sc_log_row row;
	/* Opened on first use, because a user has few inotify instances. */
	struct sc_follow *follow;
	int timer_fd; /* for when inotify is unavailable or loses an event */
	int epoll_fd; /* of both */
};

int sc_log_reader_open(const char *path, uint64_t from, struct sc_log_reader **ret_reader,
		       struct sc_error *error)
{
	struct sc_log_state state = { 0 };
	struct sc_log_reader *reader;
	struct sc_err err;
	int rc;

	if (!path || !*path || !ret_reader)
		return sc_api_fail_null(error, __func__);
	reader = sc_calloc(1, sizeof(*reader));
	if (!reader)
		return sc_api_fail_errno(error, ENOMEM, "cannot open the log");
	reader->timer_fd = reader->epoll_fd = -1;
	sc_bytes_init(&reader->json, SC_MESSAGE_MAX + 1);
	rc = sc_log_open(path, SC_LOG_READ, &reader->log, &err);
	if (rc >= 0 && from == SC_LOG_START)
		rc = sc_range_check_earliest(reader->log, &err);
	if (rc >= 0 && from == SC_LOG_END) {
		rc = sc_log_state(reader->log, &state, &err);
		from = state.next_offset;
	}
	if (rc >= 0)
		rc = sc_reader_open(reader->log, from, &reader->source, &err);
	if (rc < 0) {
		sc_log_reader_close(reader);
		return sc_api_fail(error, &err);
	}
	*ret_reader = reader;
	return 0;
}

/* Also discards an earlier expiry. The extra nanosecond keeps 0 from disarming the timer. */
static void set_timer(struct sc_log_reader *reader, int delay_ms)
{
	struct itimerspec when = { .it_value = { .tv_sec = delay_ms / 1000,
						 .tv_nsec = delay_ms % 1000 * 1000000L + 1 } };

	timerfd_settime(reader->timer_fd, 0, &when, NULL);
}

static int open_descriptors(struct sc_log_reader *reader)
{
	struct epoll_event event = { .events = EPOLLIN };
	int notify_fd = sc_follow_fd(reader->follow);

	reader->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
	if (reader->epoll_fd < 0)
		return -1;
	reader->timer_fd = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC);
	if (reader->timer_fd < 0 ||
	    epoll_ctl(reader->epoll_fd, EPOLL_CTL_ADD, reader->timer_fd, &event) < 0)
		return -1;
	return notify_fd < 0 ? 0 : epoll_ctl(reader->epoll_fd, EPOLL_CTL_ADD, notify_fd, &event);
}

static void stop_following(struct sc_log_reader *reader)
{
	sc_close(&reader->epoll_fd);
	sc_close(&reader->timer_fd);
	sc_follow_close(reader->follow);
	reader->follow = NULL;
}

int sc_log_reader_fd(struct sc_log_reader *reader, struct sc_error *error)
{
	struct sc_err err;

	if (!reader)
		return sc_api_fail_null(error, __func__);
	if (reader->follow)
		return reader->epoll_fd;
	if (sc_follow_open(reader->log, &reader->follow, &err) < 0)
		return sc_api_fail(error, &err);
	if (open_descriptors(reader) < 0) {
		int errnum = errno;

		stop_following(reader);
		return sc_api_fail_errno(error, errnum, "cannot follow the log");
	}
	set_timer(reader, 0); /* for the rows that preceded the watch */
	return reader->epoll_fd;
}

/* Events are cleared before the last look, so a later commit leaves the descriptor readable. */
static int read_run(struct sc_log_reader *reader, struct sc_error *error)
{
	struct sc_err err;
	int rc = sc_reader_next(reader->source, 0, &reader->run, &err);

	if (rc == 0 && reader->follow) {
		sc_follow_clear(reader->follow);
		rc = sc_reader_next(reader->source, 0, &reader->run, &err);
		set_timer(reader, rc == 0 ? sc_follow_poll_ms(reader->follow) : 0);
	}
	return rc < 0 ? sc_api_fail(error, &err) : rc;
}

static int wait_for_run(struct sc_log_reader *reader, int timeout_ms, struct sc_error *error)
{
	int64_t deadline_us = sc_api_deadline_us(timeout_ms);
	int rc;

	while ((rc = read_run(reader, error)) == 0 && timeout_ms != 0) {
		int fd = sc_log_reader_fd(reader, error);

		rc = fd < 0 ? fd : sc_api_wait(fd, deadline_us, error);
		if (rc <= 0)
			break;
	}
	return rc;
}

int sc_log_reader_next(struct sc_log_reader *reader, int timeout_ms,
		       const struct sc_log_row **ret_row, struct sc_error *error)
{
	struct sc_line line;
	struct sc_span rest;
	struct sc_err err;
	int rc;

	if (!reader || !ret_row)
		return sc_api_fail_null(error, __func__);
	rc = reader->run.lines.len ? 1 : wait_for_run(reader, timeout_ms, error);
	if (rc <= 0)
		return rc;
	rest = reader->run.lines;
	if (!sc_line_parse(sc_span_split(&rest, '\n'), true, &line)) {
		sc_err_set(&err, SC_E_DATA, "cannot read", "a line is not [offset,msg]");
		sc_err_on(&err, "log", sc_log_path(reader->log));
		sc_err_next(&err, "run sc-log verify");
		return sc_api_fail(error, &err);
	}
	sc_bytes_clear(&reader->json);
	if (SC_BYTES_JOIN(&reader->json, line.msg, SC_SPAN("\0")) < 0)
		return sc_api_fail_errno(error, ENOMEM, "cannot read the log");
	reader->run.lines = rest;
	reader->row = (struct sc_log_row){
		.offset = line.offset,
		.appended_us = reader->run.appended_us,
		.json = reader->json.data,
		.size = line.msg.len,
	};
	*ret_row = &reader->row;
	return 1;
}

void sc_log_reader_close(struct sc_log_reader *reader)
{
	if (!reader)
		return;
	stop_following(reader);
	sc_reader_close(reader->source);
	sc_log_close(reader->log);
	sc_bytes_done(&reader->json);
	free(reader);
}
