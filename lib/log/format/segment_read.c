/*
 * segment_read.c: the rows of a segment by offset, by time, by number: one frame unpacked at a
 * time.
 *
 * A frame is handed out only after its checksums, its lines and its commits were found to be what
 * the index says, so a run is right or there is an error.
 */
#include <stdlib.h>
#include <xxhash.h>

#include "base/file.h"
#include "base/search.h"
#include "log/format/ahead.h"
#include "log/format/segment_internal.h"

#define TRIED "cannot read segment"

/* The first frame that holds a row at or above OFFSET; info.frames: none. */
static size_t frame_of(const struct sc_segment *s, uint64_t offset)
{
	return SC_SEARCH(i, s->info.frames, s->frames[i].last >= offset);
}

/* The frame of the next row, which is mostly the one in hand. */
static size_t next_frame(const struct sc_segment *s)
{
	const struct sc_segment_frame *f = s->frames + s->frame;

	if (s->frame < s->info.frames && f->first <= s->offset && s->offset <= f->last)
		return s->frame;
	return frame_of(s, s->offset);
}

const struct sc_segment_frame *sc_segment_frame_of(const struct sc_segment *s, uint64_t offset)
{
	size_t index = frame_of(s, offset);

	return index < s->info.frames ? &s->frames[index] : NULL;
}

/* The position after the last frame that the reader of F is known to want. */
static uint64_t wanted_end(const struct sc_segment *s, const struct sc_segment_frame *f)
{
	const uint64_t end = s->ahead ? s->ahead->end : 0;
	const struct sc_segment_frame *last = end > f->first ? sc_segment_frame_of(s, end - 1)
							     : NULL;

	return last ? last->at + last->packed + last->table : s->lines_end;
}

/* The frame and its table as they lie in the file. */
static int read_raw(struct sc_segment *s, const struct sc_segment_frame *f, const char **ret_data,
		    struct sc_err *err)
{
	uint64_t left = wanted_end(s, f) - f->at;
	size_t need = (size_t)f->packed + f->table, want = need;
	int rc;

	if (f->at >= s->raw_at && f->at + need <= s->raw_at + s->raw.len) {
		*ret_data = s->raw.data + (f->at - s->raw_at);
		return 0;
	}
	if (want < s->source.ahead)
		want = left < s->source.ahead ? (size_t)left : s->source.ahead;
	sc_bytes_clear(&s->raw);
	if (sc_bytes_reserve(&s->raw, want) < 0)
		return sc_err_nomem(err, TRIED);
	rc = s->source.read_at(&s->source, f->at, want, s->raw.data, err);
	if (rc < 0)
		return rc;
	s->raw.len = want;
	s->raw_at = f->at;
	*ret_data = s->raw.data;
	return 0;
}

int sc_segment_read_frame(struct sc_segment *s, size_t index, const char **ret_data,
			  struct sc_err *err)
{
	const struct sc_segment_frame *f = &s->frames[index];
	int rc = read_raw(s, f, ret_data, err);

	if (rc == SC_E_DATA)
		return sc_segment_frame_damaged(s, index, "it was truncated while it was read",
						err);
	if (rc < 0 && sc_err_is_bad_sector(err))
		return s->tolerant
			       ? sc_segment_frame_damaged(s, index, "a sector cannot be read", err)
			       : sc_err_range(err, f->first, f->last);
	return rc;
}

/* Make frame INDEX the one in hand. */
static int load(struct sc_segment *s, size_t index, struct sc_err *err)
{
	const char *data = NULL;
	int rc;

	if (s->frame == index)
		return 0;
	s->frame = (size_t)s->info.frames;
	s->decoded.marked = false;
	rc = sc_segment_read_frame(s, index, &data, err);
	if (rc == 0)
		rc = sc_segment_decode(s, index, data, &s->decoded, err);
	if (rc < 0)
		return rc;
	s->frame = index;
	return 0;
}

/* Commit INDEX of the frame in hand. */
static struct sc_run commit_run(const struct sc_segment *s, size_t index)
{
	const struct sc_segment_commit *c = &s->decoded.commits[index];
	uint32_t begin = index ? s->decoded.commits[index - 1].end : 0;

	return (struct sc_run){
		.lines = sc_span(s->decoded.lines.data + begin, c->end - begin),
		.first = c->first,
		.last = c->last,
		.rows = c->rows,
		.appended_us = c->appended_us,
	};
}

/* The first commit of the frame in hand that reaches OFFSET (there is one). */
static size_t commit_of(const struct sc_segment *s, uint64_t offset)
{
	return SC_SEARCH(i, s->decoded.commit_count - 1, s->decoded.commits[i].last >= offset);
}

void sc_segment_seek(struct sc_segment *s, uint64_t offset)
{
	s->offset = offset < s->info.first ? s->info.first : offset;
	s->rest.rows = 0;
	s->commit = SIZE_MAX;
}

/* s->rest becomes what comes next. 1, 0 or an error. */
static int fill(struct sc_segment *s, struct sc_err *err)
{
	size_t index = next_frame(s);
	int rc;

	if (index == s->info.frames)
		return 0;
	if (index != s->frame)
		s->commit = SIZE_MAX;
	rc = load(s, index, err);
	if (rc < 0)
		return rc;
	if (s->commit >= s->decoded.commit_count ||
	    s->decoded.commits[s->commit].last < s->offset ||
	    (s->commit && s->decoded.commits[s->commit - 1].last >= s->offset))
		s->commit = commit_of(s, s->offset);
	s->rest = commit_run(s, s->commit);
	sc_run_drop(&s->rest, s->offset);
	return 1;
}

int sc_segment_next(struct sc_segment *s, size_t max_bytes, struct sc_run *ret_run,
		    struct sc_err *err)
{
	if (s->rest.rows == 0) {
		int rc = fill(s, err);

		if (rc != 1)
			return rc;
	}
	sc_run_take(&s->rest, max_bytes, ret_run);
	s->offset = ret_run->last + 1;
	if (s->rest.rows == 0)
		s->commit++;
	return 1;
}

int sc_segment_next_compressed(struct sc_segment *s, struct sc_run *ret_run, struct sc_err *err)
{
	size_t index = frame_of(s, s->offset);
	const struct sc_segment_frame *f = s->frames + index;
	const char *data = NULL;
	int rc;

	if (index == s->info.frames || s->offset > f->first || f->size > SC_SEGMENT_FRAME ||
	    (size_t)f->packed + f->table > SC_SEGMENT_FRAME)
		return sc_segment_next(s, 0, ret_run, err);
	rc = sc_segment_read_frame(s, index, &data, err);
	if (rc == 0)
		rc = sc_segment_check_frame(s, index, data, err);
	if (rc < 0)
		return rc;
	*ret_run = (struct sc_run){ .lines = sc_span(data, (size_t)f->packed + f->table),
				    .first = f->first,
				    .last = f->last,
				    .rows = f->rows,
				    .appended_us = f->last_us,
				    .compressed = true,
				    .table = f->table,
				    .first_us = f->first_us };
	sc_segment_seek(s, f->last + 1);
	return 1;
}

int sc_segment_skips(const struct sc_segment *s, const struct sc_segment_skip *skip, size_t index,
		     struct sc_err *err)
{
	const struct sc_segment_frame *f = &s->frames[index];
	int rc = skip->test ? skip->test(skip->arg, &s->info, f, err) : 0;

	return rc <= 0 ? rc : f->last - f->first + 1 == f->rows;
}

int sc_segment_next_or_skip(struct sc_segment *s, const struct sc_segment_skip *skip,
			    size_t max_bytes, struct sc_run *ret_run, struct sc_err *err)
{
	size_t index = skip && !s->rest.rows ? next_frame(s) : s->frame;
	const struct sc_segment_frame *f = s->frames + index;
	uint64_t first;
	int rc = 0;

	if (index != s->frame && index < s->info.frames) {
		rc = sc_segment_skips(s, skip, index, err);
		if (rc == 0 && skip->ahead)
			rc = sc_ahead_load(s, skip, index, err);
	}
	if (rc < 0)
		return rc;
	if (rc == 0)
		return sc_segment_next(s, max_bytes, ret_run, err);
	first = s->offset > f->first ? s->offset : f->first;
	*ret_run = (struct sc_run){ .lines = SC_SPAN(""),
				    .first = first,
				    .last = f->last,
				    .rows = f->last - first + 1,
				    .appended_us = f->last_us };
	sc_segment_seek(s, f->last + 1);
	return 1;
}

int sc_segment_find(struct sc_segment *s, uint64_t offset, struct sc_segment_place *ret_place,
		    struct sc_err *err)
{
	uint64_t rows = 0;
	int rc;

	sc_segment_seek(s, offset);
	rc = fill(s, err);
	if (rc != 1)
		return rc;
	for (size_t i = 0; i <= s->commit; i++)
		rows += s->decoded.commits[i].rows;
	*ret_place = (struct sc_segment_place){
		.offset = s->rest.first,
		.rows = s->frames[s->frame].rows_before + rows - s->rest.rows,
		.bytes = s->frames[s->frame].bytes_before +
			 (uint64_t)(s->rest.lines.data - s->decoded.lines.data),
		.appended_us = s->rest.appended_us,
	};
	return 1;
}

/* A search needs one frame, so it does not download the following ones. */
static int load_alone(struct sc_segment *s, size_t index, struct sc_err *err)
{
	const size_t ahead = s->source.ahead;
	int rc;

	s->source.ahead = 0;
	rc = load(s, index, err);
	s->source.ahead = ahead;
	return rc;
}

int sc_segment_find_time(struct sc_segment *s, int64_t when_us, struct sc_segment_place *ret_place,
			 struct sc_err *err)
{
	size_t index = SC_SEARCH(k, s->info.frames, s->frames[k].last_us >= when_us), i = 0;
	int rc;

	if (index == s->info.frames) {
		sc_segment_seek(s, UINT64_MAX);
		return 0;
	}
	sc_segment_seek(s, s->frames[index].first);
	rc = load_alone(s, index, err);
	if (rc < 0)
		return rc;
	while (s->decoded.commits[i].appended_us < when_us)
		i++; /* the last one is late enough */
	return sc_segment_find(s, s->decoded.commits[i].first, ret_place, err);
}

int sc_segment_find_row(struct sc_segment *s, uint64_t n, struct sc_segment_place *ret_place,
			struct sc_err *err)
{
	size_t index = SC_SEARCH(k, s->info.frames - 1, s->frames[k + 1].rows_before > n), i = 0;
	struct sc_run run;
	int rc;

	if (n >= s->info.rows) {
		sc_segment_seek(s, UINT64_MAX);
		return 0;
	}
	sc_segment_seek(s, s->frames[index].first);
	rc = load_alone(s, index, err);
	if (rc < 0)
		return rc;
	for (n -= s->frames[index].rows_before; n >= s->decoded.commits[i].rows; i++)
		n -= s->decoded.commits[i].rows;
	run = commit_run(s, i);
	return sc_segment_find(s, sc_run_offset(&run, n), ret_place, err);
}

int sc_segment_verify(struct sc_segment *s, struct sc_err *err)
{
	XXH3_state_t *state = XXH3_createState();
	int rc = 0;

	if (!state)
		return sc_err_nomem(err, TRIED);
	XXH3_128bits_reset(state);
	sc_segment_seek(s, 0);
	s->frame = (size_t)s->info.frames; /* what was read before proves nothing now */
	s->raw.len = 0;
	for (size_t i = 0; rc == 0 && i < s->info.frames; i++) {
		rc = load(s, i, err);
		if (rc == 0)
			XXH3_128bits_update(state, s->decoded.lines.data, s->decoded.lines.len);
	}
	if (rc == 0 && !sc_hash_matches(state, &s->info.hash)) {
		rc = sc_segment_damaged(s, 0, s->info.first - 1,
					"the lines do not match their checksum", err);
		sc_err_range(err, s->info.first, s->info.last);
	}
	XXH3_freeState(state);
	return rc;
}

int sc_segment_verify_fd(int fd, const char *name, struct sc_err *err)
{
	struct sc_segment *segment = NULL;
	int rc = sc_segment_open_fd(fd, name, &segment, err);

	if (rc == 0)
		rc = sc_segment_verify(segment, err);
	sc_segment_close(segment);
	return rc;
}
