/*
 * durable/server/http_log.h: logs of sc-log as streams that are read only.
 *
 * Owns      the list and its follows, until sc_ds_logs_done.
 * Units     a position is the offset of the last row before it: 0 is the beginning of a log.
 * Errors    SC_E_NOLOG, SC_E_USAGE (names), SC_E_IO.
 * Safety    reads and waits: any thread, each with a handle of its own; sc_ds_logs_turn: one
 *           thread.
 * Source    log/log.h; man/sc-streams.1, --log.
 */
#ifndef SC_DURABLE_SERVER_HTTP_LOG_H
#define SC_DURABLE_SERVER_HTTP_LOG_H

#include <pthread.h>
#include <stdatomic.h>
#include <sys/queue.h>

#include "durable/wire/protocol.h"
#include "log/follow.h"
#include "log/log.h"

struct sc_ds_log {
	struct sc_ds_logs *all;
	char *name, *path;
	int64_t due_us; /* of the next wake-up without a notification */
	struct sc_log *log; /* the follow's */
	struct sc_follow *follow;
	atomic_uint_fast64_t changes; /* seen by the follow */
	LIST_HEAD(, sc_ds_log_wait) waits;
};

struct sc_ds_logs {
	struct sc_ds_log *logs;
	size_t count;
	struct sc_follow_group *follows; /* NULL without logs */
	pthread_mutex_t lock; /* of all `waits` */
	bool made, stopped;
};

struct sc_ds_log_wait {
	void (*woken)(struct sc_ds_log_wait *wait); /* must not call back into here */
	void *arg;
	LIST_ENTRY(sc_ds_log_wait) link;
	bool listed;
};

/* One GET over all its reads; zero it. */
struct sc_ds_log_reader {
	bool started, moved;
	enum sc_ds_live live;
	size_t log;
	uint64_t at, changes;
	uint64_t sid; /* of the log that `at` refers to */
};

/* SPECS: "NAME=LOG". */
int sc_ds_logs_init(struct sc_ds_logs *logs, const char *const *specs, size_t count,
		    struct sc_err *err);
void sc_ds_logs_done(struct sc_ds_logs *logs);
bool sc_ds_logs_find(const struct sc_ds_logs *logs, struct sc_span name, size_t *ret_at);

/* As sc_ds_read and sc_ds_head; HANDLE is this thread's, opened where it is NULL. */
int sc_ds_log_read(struct sc_ds_logs *logs, size_t at, struct sc_log **handle,
		   const struct sc_ds_request *request, struct sc_ds_log_reader *reader, bool last,
		   struct sc_ds_answer *answer, struct sc_err *err);
int sc_ds_log_head(struct sc_ds_logs *logs, size_t at, struct sc_log **handle,
		   struct sc_ds_answer *answer, struct sc_err *err);

/* 0: `woken` comes; 1: the log may have grown since the read. */
int sc_ds_logs_wait(struct sc_ds_logs *logs, const struct sc_ds_log_reader *reader,
		    struct sc_ds_log_wait *wait);
void sc_ds_logs_unwait(struct sc_ds_logs *logs, struct sc_ds_log_wait *wait);

/* Wakes who waits. Call it when the descriptor of `follows` is readable, and at the latest after the
 * returned time in ms, which is at most MAX_MS. */
int sc_ds_logs_turn(struct sc_ds_logs *logs, int max_ms);
/* As sc_follow_polling, for any of the logs. */
bool sc_ds_logs_polling(const struct sc_ds_logs *logs, struct sc_err *ret_warning);
/* Wakes everybody, now and from now on. */
void sc_ds_logs_stop(struct sc_ds_logs *logs);

#endif
