/*
 * archive/forecast.h: decides which parts of an archive to download before its reader needs them.
 *
 * Owns      a handle borrows its archive, and keeps no position in the archive's lists.
 * Errors    those of the reader's own requests only; see store/prefetch.h.
 * Safety    inside lib/archive. Every function accepts a NULL handle, which reads nothing ahead.
 *
 * The distance grows with what the reader has consumed, so one that stops early wastes little.
 */
#ifndef SC_ARCHIVE_FORECAST_H
#define SC_ARCHIVE_FORECAST_H

#include "archive/archive_internal.h"

#define SC_FORECAST_CHUNK (1U << 20)

/* How an object is read, and so which one comes next. */
enum sc_forecast_order {
	SC_FORECAST_SEGMENTS, /* the tail and then the frames; oldest first */
	SC_FORECAST_SHIPPED,  /* from start to end; oldest first */
	SC_FORECAST_RESTORE,  /* segments from start to end; newest first */
};

struct sc_forecast;

/* Only objects with rows in [FROM, END) are read ahead. NULL for a directory, or without memory. */
struct sc_forecast *sc_forecast_new(struct sc_archive *archive, uint64_t from, uint64_t end);
void sc_forecast_free(struct sc_forecast *ahead);
/* The object that the following calls refer to. */
void sc_forecast_enter(struct sc_forecast *ahead, enum sc_forecast_order order,
		    const struct sc_archive_item *item);
/* That object is open as SEGMENT, whose index shows where the wanted rows end. */
void sc_forecast_opened(struct sc_forecast *ahead, const struct sc_segment *segment);
/* The reader has a filter that may skip frames. SKIPPED: it has just done so. */
void sc_forecast_filter(struct sc_forecast *ahead, bool skipped);
/* Drops what was downloaded, because the archive has changed. */
void sc_forecast_reset(struct sc_forecast *ahead);

/* The last TAIL_BYTES, or all of a smaller segment, and so for later ones. 0: they are not available. */
size_t sc_forecast_tail(struct sc_forecast *ahead, size_t tail_bytes, char ret_etag[SC_STORE_ETAG_SIZE],
			void *ret_data);
/* As sc_prefetch_read. */
size_t sc_forecast_read(struct sc_forecast *ahead, uint64_t at, size_t len, char etag[SC_STORE_ETAG_SIZE],
		     void *ret_data);

/* As sc_archive_segment_open. AHEAD outlives the segment. */
int sc_archive_segment_open_ahead(struct sc_archive *archive, struct sc_archive_item *item,
				  struct sc_forecast *ahead, size_t tail_bytes,
				  struct sc_archive_segment **ret_segment, struct sc_err *err);
/* Whether the object's ETag is from a download, and so may be older than the call that opened it. */
bool sc_forecast_chose_version(const struct sc_forecast *ahead);

#endif
