/*
 * copy.h: the parts of the copy subcommand. A reader runs as a child, and this process appends what it prints.
 *
 * TO's position for the source says what is stored, and is all that exactly-once needs. Two files in TO add to
 * it. derive-LABEL.cursor also passes the rows without a result, which retention may then delete, and
 * derive-LABEL.selection says which rows were wanted.
 *
 * Errors    a function that runs a reader returns its exit status if it has failed, and has printed why.
 * Source    man/sc-log.1, "copy"; lib/formats.md, "A copy's selection".
 */
#ifndef SC_LOG_COPY_H
#define SC_LOG_COPY_H

#include <pthread.h>

#include "pipe/cursor.h"
#include "sc-log.h"

#define COPY_TRIED "cannot copy"

struct copy {
	const struct copy_opts *o;
	const char *from, *to;
	bool is_server;
	int stop_fd;
	char id[SC_CURSOR_ID_MAX + 1]; /* FROM's stream id; empty if its server has none */
	uint64_t end;                  /* FROM's next offset when the run began */
	struct sc_log *log;            /* TO */
	char label[SC_CURSOR_ID_MAX + 32];
	char cursor[PATH_MAX], selection[PATH_MAX];
};

/* copy_reader.c */
struct copy_reader {
	pid_t pid;
	int fd, stop_fd;
	pthread_t stopper;
	bool shows_progress;
};
/* The reader gets those options of O that it has. copy_reader_end must follow a success. */
int copy_reader_start(const struct copy *c, const struct copy_opts *o, struct copy_reader *ret_reader,
		      struct sc_err *err);
/* Kills a reader that still runs. Returns the status of a stop or of the reader's failure, and otherwise RC. */
int copy_reader_end(struct copy_reader *r, int rc, struct sc_err *err);
/* Sets c->id and c->end. The reader also refuses the options that it cannot use. */
int copy_identify(struct copy *c, struct sc_err *err);
/* The first row of FROM among ROWS, or offset 0 if there is none. Its time is 0 without rows.times. */
int copy_locate(const struct copy *c, struct sc_selection rows, struct sc_log_point *ret_row, struct sc_err *err);

/* copy_source.c */
/* Sets c->label, c->cursor and c->selection. */
int copy_choose_label(struct copy *c, struct sc_err *err);
/* Closes TO to the users who cannot read FROM. */
int copy_restrict(const struct copy *c, struct sc_err *err);

/* copy_selection.c */
struct copy_position {
	uint64_t stored; /* the last offset of FROM that has given a row */
	uint64_t passed; /* the reader continues after it */
};
/* Compares this run's selection with the last one's, updates both files, and sets the start of READER. */
int copy_position(const struct copy *c, struct copy_opts *reader, struct copy_position *ret_position,
		  struct sc_err *err);
/* After a program has failed on a row: the next run may have other programs. */
void copy_forget_programs(const struct copy *c);

#endif
