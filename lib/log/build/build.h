/*
 * log/build/build.h: a log made from the segments and journal blocks of another copy.
 *
 * The order is new, claim, begin, any blocks and segments, finish, commit. Until the commit the
 * directory has restore.json and no log.json, so every other program refuses it. A build that is
 * killed can be repeated, and reuses the segments that it has.
 *
 * Owns      the directory's lock from the claim until sc_build_free.
 * Errors    as log/log.h. SC_E_CANTCREAT: something else is at the path. SC_E_BUSY: another build
 *           runs there. SC_E_DATA: a block or segment does not fit.
 * Safety    one thread.
 * Source    lib/formats.md, "Restore".
 */
#ifndef SC_LOG_BUILD_BUILD_H
#define SC_LOG_BUILD_BUILD_H

#include "log/format/ranges.h"
#include "log/format/segment.h"
#include "log/meta.h"

struct sc_build;

/* Touches no file. TRIED, which is borrowed, begins the errors. */
int sc_build_new(const char *path, const char *tried, struct sc_build **ret_build, struct sc_err *err);
void sc_build_free(struct sc_build *b);
/* The caller fills these before the claim. */
struct sc_settings *sc_build_settings(struct sc_build *b);
/* Good only for names, errors and log/meta.h. */
struct sc_log *sc_build_log(struct sc_build *b);

enum sc_build_stage { SC_BUILD_NONE, SC_BUILD_CLAIMED, SC_BUILD_COMMITTED };
/* How far an interrupted build at the path came. SC_E_CANTCREAT: it is a finished log. */
int sc_build_stage(struct sc_build *b, struct sc_err *err);
/* The directory will get the mode of MODEL and, if this is root, its owner. */
void sc_build_like(struct sc_build *b, const char *model);
/* Creates and locks the directory. Its restore.json gets the member KEY, from which other programs
 * tell how to resume: an archive's "url", a "store", or a "command". 1: an interrupted build is resumed. */
int sc_build_claim(struct sc_build *b, const char *key, const char *value, struct sc_err *err);

/* These add the offsets of the journals that sc_build_begin deletes, and of the segments that sc_build_finish does. */
int sc_build_old_journals(struct sc_build *b, struct sc_ranges *rows, struct sc_err *err);
int sc_build_unused_segments(struct sc_build *b, struct sc_ranges *rows, struct sc_err *err);

/* The journals continue the segment LAST, or, with NULL, begin with any anchor. */
int sc_build_begin(struct sc_build *b, const struct sc_segment_info *last, struct sc_err *err);
bool sc_build_follows(const struct sc_build *b, const struct sc_block *block);
/* BLOCK follows, and its bytes are at DATA. ORIGIN names it in errors. */
int sc_build_add_block(struct sc_build *b, const struct sc_block *block, const char *data,
		       const char *origin, struct sc_err *err);
/* For a build that has found no segment and no block: the log begins at FLOOR. */
void sc_build_start_at(struct sc_build *b, struct sc_floor floor);
/* ROWS rows after the end, up to offset LAST, are lost. CHAIN is the hash after them, or NULL if that is
 * unknown. Nothing can be added afterwards. */
int sc_build_lose(struct sc_build *b, uint64_t rows, uint64_t last, const struct sc_hash *chain,
		  struct sc_err *err);
/* The end so far; *RET_LAST is the last row, or 0. */
struct sc_log_point sc_build_end(const struct sc_build *b, uint64_t *ret_last);

struct sc_build_segment {
	uint64_t first, last, file_bytes;
	const char *origin; /* for errors */
	int (*fetch)(void *arg, int fd, const char *path, struct sc_err *err); /* writes the file */
	void *arg;
};
/* Fetches and verifies it, unless it is there and intact. The spans of *RET_INFO are not valid. */
int sc_build_add_segment(struct sc_build *b, const struct sc_build_segment *segment,
			 struct sc_segment_info *ret_info, struct sc_err *err);
/* Makes that segment the log's first. Call it for each one that is to stay, from the newest. */
int sc_build_prepend(struct sc_build *b, const struct sc_segment_info *info, struct sc_err *err);

/* Completes the files; the next row will get offset NEXT. Sets the floor in the settings. */
int sc_build_finish(struct sc_build *b, uint64_t next, struct sc_err *err);
/* After that: the sources, producers and notes, as the extensions of a block. */
struct sc_span sc_build_facts(const struct sc_build *b);
/* Writes log.json, unless the stage is SC_BUILD_COMMITTED, and removes restore.json. */
int sc_build_commit(struct sc_build *b, struct sc_err *err);
/* All steps after the claim, for a log without rows that continues at START with these sources and
 * producers. */
int sc_build_empty(struct sc_build *b, const struct sc_log_point *start, struct sc_span facts,
		   struct sc_err *err);

/*
 * A whole build at PATH from FROM, which others may append to, seal and trim meanwhile. The copy has
 * at least the rows that FROM had at the call, and assigns no offset below NEXT. COMMAND repeats it.
 * With a NEXT of 0 it is a backup, which is allowed on any file system.
 * AMEND, unless it is NULL, may change the copy's records before any program can open it. It
 * gets the copy's next offset. Damage is SC_E_DATA, unless log.json or ACCEPTED gives its rows up.
 */
int sc_build_copy(struct sc_log *from, const struct sc_ranges *accepted, const char *path, uint64_t next,
		  bool force_network_fs, const char *command,
		  int (*amend)(const struct sc_log *copy, uint64_t next, struct sc_err *err), struct sc_err *err);

#endif
