/*
 * log/follow.h: learn of new commits of a log.
 *
 * Owns      a group owns one inotify instance, of which a user usually has only 128.
 * Units     ms.
 * Errors    SC_E_IO. Where inotify is out of watches the log is looked at by time instead: slower,
 *           never wrong.
 * Safety    one thread at a time for a group and its followers.
 * Source    inotify(7).
 */
#ifndef SC_LOG_FOLLOW_H
#define SC_LOG_FOLLOW_H

#include "base/err.h"
#include "log/log.h"

struct sc_follow;
struct sc_follow_group;

/* A process that follows several logs puts them in one group. Close the followers before it. */
int sc_follow_group_open(struct sc_follow_group **ret_group, struct sc_err *err);
void sc_follow_group_close(struct sc_follow_group *group);
int sc_follow_group_fd(const struct sc_follow_group *group); /* poll for reading; may be -1 */
/* Read pending events and call CHANGED once for each log they concern; it must close no follower. */
void sc_follow_group_dispatch(struct sc_follow_group *group);
int sc_follow_join(struct sc_follow_group *group, struct sc_log *log, void (*changed)(void *arg),
		   void *arg, struct sc_follow **ret_follow, struct sc_err *err);
/* True if inotify is unavailable for this log, with a warning for the user. */
bool sc_follow_polling(const struct sc_follow *follow, struct sc_err *ret_warning);

/* A follower in a private group. sc_follow_fd is for these only. */
int sc_follow_open(struct sc_log *log, struct sc_follow **ret_follow, struct sc_err *err);
void sc_follow_close(struct sc_follow *follow);
int sc_follow_fd(const struct sc_follow *follow);       /* to poll for reading; -1 when it can only poll by time */
int sc_follow_poll_ms(const struct sc_follow *follow);  /* look again after so long at the latest */
void sc_follow_clear(struct sc_follow *follow);         /* renew stale watches; dispatch a private group */

#endif
