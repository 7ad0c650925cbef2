/*
 * archive_segment.c: a segment in the archive, read by ranges.
 *
 * One request opens it: the end of the object, its size and its ETag, which every later range is
 * held against. The end is kept: in a small segment it is all there is.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "archive/forecast.h"
#include "log/format/segment_tail.h"

#define TRIED "cannot read segment"

struct sc_archive_segment {
	struct sc_store *store;
	struct sc_segment *inner;
	struct sc_forecast *ahead;
	char *tail;
	size_t tail_len;
	uint64_t size;
	char key[SC_ARCHIVE_KEY];
	char etag[SC_STORE_ETAG_SIZE];
	char name[1024]; /* for messages */
};

static int read_at(const struct sc_segment_source *source, uint64_t at, size_t len, void *ret_data,
		   struct sc_err *err)
{
	struct sc_archive_segment *s = source->arg;
	uint64_t tail_at = s->size - s->tail_len;
	size_t front = len, got = 0, early;
	int rc;

	if (at + len > tail_at) {
		front = at < tail_at ? (size_t)(tail_at - at) : 0;
		memcpy((char *)ret_data + front, s->tail + (at + front - tail_at), len - front);
	}
	early = front ? sc_forecast_read(s->ahead, at, front, s->etag, ret_data) : 0;
	if (early == front)
		return 0;
	rc = sc_store_range(s->store, s->key, s->etag[0] ? s->etag : NULL, at + early,
			    front - early, (char *)ret_data + early, &got, NULL, err);
	if (rc < 0 || early + got == front)
		return rc;
	sc_err_set(err, SC_E_DATA, TRIED, "it was truncated while it was read");
	sc_err_on(err, "file", s->name);
	return SC_E_DATA;
}

static int check(const struct sc_archive *archive, const struct sc_archive_segment *s,
		 const struct sc_archive_item *item, struct sc_err *err)
{
	const struct sc_segment_info *info = sc_segment_info(s->inner);

	if (strcmp(info->stream_id, archive->stream_id) != 0)
		return sc_err_set(
			err, SC_E_DATA, TRIED,
			"it belongs to another stream, according to the archive's log.json");
	if (info->first != item->first || info->last != item->last)
		return sc_err_set(err, SC_E_DATA, TRIED, "its offsets do not match its name");
	return 0;
}

static int read_tail(struct sc_archive_segment *s, const struct sc_archive_item *item,
		     struct sc_forecast *ahead, size_t tail_bytes, struct sc_store_info *ret_info,
		     struct sc_err *err)
{
	sc_forecast_enter(ahead, SC_FORECAST_SEGMENTS, item);
	ret_info->size = item->bytes;
	s->tail_len = sc_forecast_tail(ahead, tail_bytes, ret_info->etag, s->tail);
	if (s->tail_len)
		return 0;
	return sc_store_tail(s->store, s->key, tail_bytes, s->tail, &s->tail_len, ret_info, err);
}

int sc_archive_segment_open(struct sc_archive *archive, struct sc_archive_item *item,
			    struct sc_archive_segment **ret_segment, struct sc_err *err)
{
	return sc_archive_segment_open_ahead(archive, item, NULL, SC_SEGMENT_TAIL, ret_segment,
					     err);
}

int sc_archive_segment_open_ahead(struct sc_archive *archive, struct sc_archive_item *item,
				  struct sc_forecast *ahead, size_t tail_bytes,
				  struct sc_archive_segment **ret_segment, struct sc_err *err)
{
	struct sc_archive_segment *s = sc_calloc(1, sizeof(*s));
	struct sc_segment_source source = {
		.read_at = read_at, .arg = s, .fd = -1, .ahead = SC_FORECAST_CHUNK
	};
	struct sc_store_info info;
	struct sc_err own;
	int rc = 0;

	err = err ? err : &own;
	if (!s)
		return sc_err_nomem(err, TRIED);
	s->store = archive->store;
	sc_archive_key(archive, item, s->key);
	snprintf(s->name, sizeof(s->name), "%s/%s", sc_store_url(archive->store), s->key);
	s->tail = sc_malloc(tail_bytes);
	if (!s->tail)
		rc = sc_err_nomem(err, TRIED);
	if (rc == 0)
		rc = read_tail(s, item, ahead, tail_bytes, &info, err);
	if (rc == 0) {
		memcpy(s->etag, info.etag, sizeof(s->etag));
		s->size = source.size = info.size;
		source.name = s->name;
		rc = sc_segment_open_tail(&source, tail_bytes, &s->inner, err);
		if (rc == 0)
			rc = check(archive, s, item, err);
	}
	if (rc == SC_E_DATA)
		rc = sc_segment_unreadable(s->name, item->first, item->last, err);
	if (rc < 0) {
		sc_archive_suspect(archive, item, err);
		/* A reader's searches pass over it, as they do over a missing one. */
		item->unseen |= rc == SC_E_DATA && archive->role == SC_ROLE_READER;
		sc_archive_segment_close(s);
		return rc;
	}
	item->first_us = sc_segment_info(s->inner)->first_us;
	item->last_us = sc_segment_info(s->inner)->last_us;
	s->ahead = ahead; /* only now: a long index is not read in order */
	sc_forecast_opened(ahead, s->inner);
	*ret_segment = s;
	return 0;
}

void sc_archive_segment_close(struct sc_archive_segment *s)
{
	if (!s)
		return;
	sc_segment_close(s->inner);
	free(s->tail);
	free(s);
}

struct sc_segment *sc_archive_segment_inner(struct sc_archive_segment *s)
{
	return s->inner;
}

int sc_archive_peek(struct sc_archive *archive, size_t i, struct sc_archive_ends *ret_ends,
		    struct sc_err *err)
{
	struct sc_archive_segment *s = NULL;
	const struct sc_segment_info *info;
	int rc = sc_archive_segment_open(archive, &archive->items[i], &s, err);

	if (!s)
		return rc;
	info = sc_segment_info(s->inner);
	*ret_ends = (struct sc_archive_ends){ info->tie.rows_before,
					      info->tie.rows_before + info->rows, info->tie.after,
					      info->tie.bytes_before, info->hash };
	sc_archive_segment_close(s);
	return 0;
}

int sc_archive_know_times(struct sc_archive *archive, size_t i, struct sc_err *err)
{
	struct sc_archive_item *item = &archive->items[i];
	struct sc_archive_ends ends;
	int rc = item->last_us ? 0 : sc_archive_peek(archive, i, &ends, err);

	item->last_us = sc_archive_time(archive, item->last, item->last_us);
	return rc;
}
