/*
 * pipe/publines.h: a publisher's lines: those that come in, as rows; those whose rows were
 * acknowledged, out.
 *
 * Owns      its checks (pipe/pubrow.h); the input and sink that it creates are the pipe's.
 * Units     lines of input count from 1.
 * Errors    of sc_publines_new; later ones of input and output are the pipe's (pipe/pipe.h).
 * Safety    the loop's thread.
 * Source    man/sc-pub.1.
 */
#ifndef SC_PIPE_PUBLINES_H
#define SC_PIPE_PUBLINES_H

#include "pipe/pipe.h"
#include "pipe/pubrow.h"

struct sc_publication_options {
	struct sc_client_options connection;
	struct sc_pubrow_options rows;
	const char *producer;       /* or NULL */
	bool has_epoch;
	uint64_t epoch;
	bool again;                 /* without a producer: send again what is in doubt */
	bool ask;                   /* only ask for the producer's last number: result.last_number */
	size_t window, batch;
	int in_fd, out_fd;          /* out_fd -1: the lines of acknowledged rows are not wanted */
	struct sc_events_options events;
};

struct sc_publication_result {
	uint64_t lines, rows;       /* read; acknowledged */
	uint64_t skipped;           /* stored already, as the server said at the start */
	uint64_t last;              /* offset of the last row acknowledged; 0 = none, or not known */
	uint64_t last_number;       /* of the producer's last row that the server has; 0 = none */
	uint64_t unpublished;       /* rows that were read and not acknowledged */
	uint64_t unpublished_line;  /* the first of them */
	uint64_t unprinted;         /* rows that were acknowledged and not written to out_fd */
	int signo;                  /* ended by this signal; 0 = not */
};

struct sc_publines;

/* ARG is the pipe. */
struct sc_publines_hooks {
	void (*ready)(void *arg);  /* lines came, or their end, or no more for an error */
	void (*room)(void *arg);   /* it was full and is not any more */
	void (*left)(void *arg);   /* nobody reads the lines any more; the end has begun; or NULL */
	void (*check)(void *arg);  /* pass the unchecked rows to sc_publines_check now; or NULL */
};

int sc_publines_new(struct sc_pipe *pipe, const struct sc_publication_options *options,
		    const struct sc_publines_hooks *hooks,
		    struct sc_publines **ret_publines, struct sc_err *err);
void sc_publines_free(struct sc_publines *publines);
struct sc_pubrow *sc_publines_rows(struct sc_publines *publines);
/* What came in and was acknowledged so far; the caller's to add to. */
struct sc_publication_result *sc_publines_result(struct sc_publines *publines);

struct sc_publines_row {
	struct sc_span text;   /* good until the next call */
	uint64_t line, number;
	bool unchecked;        /* it may be invalid */
};
/* Lines of up to MAX_BYTES may be taken unchecked, for a server that validates them. 0: none. */
void sc_publines_defer(struct sc_publines *publines, size_t max_bytes);
/* Validates the unchecked rows, one a call and in order. False: this one or an earlier one is
 * invalid, which ends the input as if nothing had been taken since. */
bool sc_publines_check(struct sc_publines *publines, struct sc_span row, uint64_t line);
/* The next row that is to be published, without those that are stored already: false: none now,
 * none any more, or none for an error. */
bool sc_publines_take(struct sc_publines *publines, struct sc_publines_row *ret_row);
/* Read more, or leave it to the kernel. With sc_input_is_paced, reading more confirms all rows so far. */
void sc_publines_want(struct sc_publines *publines, bool on);
/* No more lines come for an error, which was noted: what stands before it is still published. */
void sc_publines_refuse(struct sc_publines *publines, const struct sc_err *err);
bool sc_publines_refused(const struct sc_publines *publines);

/* A row was acknowledged: OFFSET 0: where it is, is not known. */
int sc_publines_stored(struct sc_publines *publines, struct sc_span row, uint64_t offset,
		       uint64_t number, struct sc_err *err);
/* The server declined the row taken from LINE because it has that number already. */
void sc_publines_duplicate(struct sc_publines *publines, uint64_t line);
/* Pass the lines of the acknowledged rows to the sink. */
void sc_publines_print(struct sc_publines *publines);

/* The final result of a run that returned RC. OLDEST_LINE: of the first row that was taken and not
 * acknowledged, or 0. Returns RC, or SC_E_PARTIAL if the reader left before the input ended. */
int sc_publines_finish(const struct sc_publines *publines, int rc, uint64_t oldest_line,
		       struct sc_publication_result *ret_result, struct sc_err *err);

#endif
