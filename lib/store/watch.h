/*
 * store/watch.h: lets another thread or process see that a store's caller is waiting, and for how
 * long the store has made no progress.
 *
 * Owns      nothing. A watch starts zeroed and outlives the stores whose settings name it.
 * Units     us on the monotonic clock.
 * Safety    the hooks run in the caller's thread. Between them run only the store's code, the
 *           settings' callbacks and the callback of a listing.
 */
#ifndef SC_STORE_WATCH_H
#define SC_STORE_WATCH_H

#include <stdatomic.h>
#include <stdint.h>

struct sc_store_watch {
	void (*pause)(struct sc_store_watch *watch);  /* before a call that may block; optional */
	void (*resume)(struct sc_store_watch *watch); /* after it */
	atomic_int calls;         /* in progress, including nested ones */
	_Atomic int64_t begun_us; /* of the outermost call */
	_Atomic int64_t moved_us; /* when data last moved */
	char url[256];            /* of the store; complete once a call is in progress */
};

/* 0 unless a call is in progress. */
int64_t sc_store_watch_waited_us(const struct sc_store_watch *watch);
int64_t sc_store_watch_silent_us(const struct sc_store_watch *watch);

/* How many calls to any store this thread has completed, watched or not. */
uint64_t sc_store_calls(void);

/* Around code that may block on the store at URL. These accept NULL. */
void sc_store_watch_begin(struct sc_store_watch *watch, const char *url);
int sc_store_watch_end(struct sc_store_watch *watch, int rc); /* returns RC */
void sc_store_watch_moved(struct sc_store_watch *watch);
#define SC_STORE_WATCHED(watch, url, call) (sc_store_watch_begin(watch, url), sc_store_watch_end(watch, call))

#endif
