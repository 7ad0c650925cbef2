/*
 * log/format/segment_internal.h: the bytes of a segment, for the segment files of this room.
 *
 * Owns      nothing.
 * Units     sizes and positions in bytes; all numbers little endian.
 * Errors    as log/format/segment.h.
 * Safety    inside lib/log only.
 * Source    man/sc-format.5, "Segments"; zstd's doc/zstd_compression_format.md and
 *           contrib/seekable_format.
 *
 *     [lines, a zstd frame] [its commits, a skippable frame]   for each frame
 *     [index, a skippable frame] [seek table, a skippable frame]
 */
#ifndef SC_LOG_FORMAT_SEGMENT_INTERNAL_H
#define SC_LOG_FORMAT_SEGMENT_INTERNAL_H

#include "base/endian.h"
#include "base/jsonw.h"
#include "log/format/ahead.h"
#include "log/format/segment_table.h"

#define SC_SKIP_HEAD 8                  /* u32 magic, u32 size of what follows */
#define SC_MAGIC_ZSTD 0xFD2FB528u
#define SC_MAGIC_TABLE 0x184D2A5Cu      /* commits of a frame */
#define SC_MAGIC_INDEX 0x184D2A5Du
#define SC_MAGIC_SEEK 0x184D2A5Eu
#define SC_MAGIC_FOOT 0x8F92EAB1u
#define SC_SEEK_ENTRY 12                /* u32 packed, u32 size, u32 checksum */
#define SC_SEEK_FOOT 9                  /* u32 count, u8 descriptor, u32 magic */
#define SC_SEEK_CHECKED 0x80            /* descriptor: entries have checksums */
#define SC_EMPTY_CHECK 0x51D8E999u      /* XXH64 of nothing, low half */
#define SC_INDEX_TAG_LEN 8
#define SC_INDEX_HEAD (SC_SKIP_HEAD + SC_INDEX_TAG_LEN + SC_HASH_LEN) /* then JSON */
extern const char sc_segment_tag[SC_INDEX_TAG_LEN]; /* its last byte is the version */

/* A frame holds at most SC_SEGMENT_FRAME, or one line. */
static inline bool sc_segment_frame_fits(uint64_t size, uint64_t rows)
{
	return rows && size / 6 >= rows && size <= (rows == 1 ? SC_MESSAGE_MAX + 64u : SC_SEGMENT_FRAME);
}

/* segment_table.c */
/* Plain form of the table, appended to OUT. */
int sc_segment_table_put(const struct sc_segment_commit *commits, size_t count,
		struct sc_bytes *out);
/* Into COMMITS, room for frame->rows: how many, or 0: it is not the table of such a frame. */
size_t sc_segment_table_get(struct sc_span plain, const struct sc_segment_frame *frame,
			    struct sc_segment_commit *commits);

/* DATA is exactly one zstd frame of SIZE bytes; unpacked into OUT. 1, 0 or SC_E_NOMEM */
int sc_segment_unpack(struct ZSTD_DCtx_s *dctx, struct sc_span data, size_t size, struct sc_bytes *out);

/* segment_stats.c: least and greatest value and number of nulls of each column */
struct sc_segment_stats;
struct sc_segment_stats *sc_segment_stats_new(const struct sc_schema *schema); /* NULL: no memory */
void sc_segment_stats_free(struct sc_segment_stats *stats);
/* A row as stored. One that is not of the schema makes all of it unknown. SC_E_NOMEM */
int sc_segment_stats_row(struct sc_segment_stats *stats, struct sc_span msg);
/* The rows since the last call have the offsets FIRST to LAST. Also due after the last row.
 * SC_E_NOMEM */
int sc_segment_stats_group(struct sc_segment_stats *stats, uint64_t first, uint64_t last);
/* The index's "columns" and, if they are worth their size next to LINE_BYTES, its "groups". */
void sc_segment_stats_put(struct sc_jsonw *w, const struct sc_segment_stats *stats, uint64_t line_bytes);

/* segment_index.c: the index as JSON */
/* SHAPES may be empty. SC_E_NOMEM; out->full: over the limit. */
int sc_segment_index_put(const struct sc_segment_info *info, const struct sc_segment_stats *stats,
			 const struct sc_segment_frame *frames, struct sc_span shapes, struct sc_bytes *out);
/* All but info->file_bytes. Spans of INFO borrow TEXT and CHECKPOINT; *RET_FRAMES is malloced.
 * 0; SC_E_DATA or SC_E_CONFIG with *RET_WHAT; SC_E_NOMEM. */
int sc_segment_index_get(struct sc_span text, struct sc_segment_info *ret_info, struct sc_bytes *checkpoint,
			 struct sc_segment_frame **ret_frames, const char **ret_what);

/* segment_decode.c. These use only a segment's index and name, so any thread may call them. */
struct sc_decoded {
	struct ZSTD_DCtx_s *dctx;
	struct sc_bytes lines, plain;
	struct sc_segment_commit *commits;
	size_t commit_count, commit_cap;
	bool marked;              /* decoding fills `marks` */
	struct sc_row_mark *marks;
	size_t mark_cap;
	struct sc_bytes notes;    /* of the marks */
};
void sc_decoded_init(struct sc_decoded *decoded);
/* Allocates the large buffers for FRAME. False: no memory. */
bool sc_decoded_reserve(struct sc_decoded *decoded, const struct sc_segment_frame *frame);
void sc_decoded_done(struct sc_decoded *decoded);
int sc_segment_frame_damaged(const struct sc_segment *segment, size_t index, const char *what,
		struct sc_err *err);
/* DATA is from sc_segment_read_frame. The first verifies only its checksum, the second everything. */
int sc_segment_check_frame(const struct sc_segment *segment, size_t index, const char *data,
		struct sc_err *err);
int sc_segment_decode(const struct sc_segment *segment, size_t index, const char *data,
		struct sc_decoded *decoded, struct sc_err *err);

/* ahead.c */
/* Starts the frames from INDEX on. That one is then in hand, unless it is left to the reader. */
int sc_ahead_load(struct sc_segment *segment, const struct sc_segment_skip *skip, size_t index,
		struct sc_err *err);
/* Discards the frames in flight, and detaches AHEAD (may be NULL) from its segment. */
void sc_ahead_leave(struct sc_ahead *ahead);

/* segment.c, segment_read.c */
struct sc_segment {
	struct sc_segment_source source;
	struct sc_segment_info info;
	struct sc_bytes tail;     /* index and seek table; info borrows from it */
	struct sc_span index;     /* its JSON text */
	struct sc_bytes checkpoint;
	struct sc_segment_frame *frames;
	uint64_t lines_end;       /* where the index begins: no frame reaches beyond */
	bool tolerant;            /* see sc_segment_tolerate */
	struct sc_ahead *ahead;   /* which may have frames of it in flight, or NULL */
	/* bytes of the file as read: [raw_at, raw_at + raw.len) */
	struct sc_bytes raw;
	uint64_t raw_at;
	/* the frame in hand, unpacked */
	size_t frame;             /* its number; info.frames = none */
	struct sc_decoded decoded;
	/* what comes next */
	uint64_t offset;          /* a row at or above this */
	size_t commit;            /* in it */
	struct sc_run rest;       /* what is left of that one; rows = 0: begin it anew */
};
/* SC_E_DATA: WHAT is wrong at POSITION. */
int sc_segment_damaged(const struct sc_segment *segment, uint64_t position, uint64_t last_good, const char *what,
		       struct sc_err *err);
/* Frame INDEX and its table as they lie in the file, until the next call. */
int sc_segment_read_frame(struct sc_segment *segment, size_t index, const char **ret_data,
		struct sc_err *err);
/* 1 if frame INDEX need not be read, 0, or an error. */
int sc_segment_skips(const struct sc_segment *segment, const struct sc_segment_skip *skip, size_t index,
		struct sc_err *err);

#endif
