/*
 * history/followers.h: which logs of a replay may have new rows.
 *
 * Owns      one inotify instance for all logs, until sc_followers_close; the sources are borrowed.
 * Errors    those of log/follow.h and of the histories.
 * Safety    the histories' thread.
 * Source    man/sc-log.1.
 *
 * A source is awake at first. Its reader suspends it at the end of the log, and a commit wakes it.
 * Since notices can be lost, all sources also wake at intervals.
 */
#ifndef SC_HISTORY_FOLLOWERS_H
#define SC_HISTORY_FOLLOWERS_H

#include "base/err.h"

struct sc_followers;
struct sc_replay;
struct sc_source;

/* Every source must have an open log. Warns once if inotify is unavailable. */
int sc_followers_open(const struct sc_replay *replay, struct sc_followers **ret_followers,
		      struct sc_err *err);
void sc_followers_close(struct sc_followers *followers);

/* Call sc_followers_wake when the descriptor (may be -1) is readable, and after the wait at the latest. */
int sc_followers_fd(const struct sc_followers *followers);
int64_t sc_followers_wait_us(const struct sc_followers *followers);
void sc_followers_wake(struct sc_followers *followers); /* never blocks */

bool sc_followers_is_awake(const struct sc_followers *followers, const struct sc_source *source);
/* SOURCE has yielded every row that existed at the last sc_followers_wake. It may lose its buffers. */
int sc_followers_suspend(struct sc_followers *followers, struct sc_source *source, struct sc_err *err);

#endif
