/*
 * store/background.h: one thread that runs the speculative downloads of the whole process.
 *
 * Owns      the thread and its connections, from the first sc_background_open to the last close.
 * Errors    none are reported: a download that cannot start or finish is simply not available.
 * Safety    any thread; a download belongs to the thread that started it.
 * Source    libcurl-multi(3).
 */
#ifndef SC_STORE_BACKGROUND_H
#define SC_STORE_BACKGROUND_H

#include "store/request.h"

struct sc_download;

bool sc_background_open(void);
/* After a successful open, once the caller has dropped its downloads. */
void sc_background_close(void);
/*
 * Starts to read LEN bytes of KEY. NULL if too many requests are in flight, or memory is short.
 * A caller with downloads of HELD_BYTES never gets more than it leaves free for the others.
 */
struct sc_download *sc_background_start(struct sc_store *store, const char *key, uint64_t at,
					size_t len, size_t held_bytes);
/* Lends the body and the response. NULL: it failed or stalled, or SETTINGS ask to stop. */
const char *sc_background_wait(struct sc_download *download, const struct sc_store_settings *settings,
			       const struct sc_answer **ret_answer);
/* Frees it, or cancels it without waiting. */
void sc_background_drop(struct sc_download *download);

#endif
