/*
 * capture/mapper.h: what a feed sends, made into lines: JSON as it is, anything else wrapped, or
 * rows made by a jq program.
 *
 * Owns      its program and buffers.
 * Units     times in us since 1970 UTC.
 * Errors    SC_E_CONFIG (the program does not compile), SC_E_NOMEM. A message that gives no row is
 *           no error: it is counted, and told through `skipped`.
 * Safety    one thread.
 * Source    man/sc-capture.1, "ROWS".
 */
#ifndef SC_CAPTURE_MAPPER_H
#define SC_CAPTURE_MAPPER_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"

enum sc_binary { SC_BINARY_BASE64, SC_BINARY_DROP, SC_BINARY_TEXT };

struct sc_mapper_options {
	const char *program;  /* jq, or NULL: every message is a line */
	const char *raw;      /* column for the text of messages that give no usable row, or NULL */
	const char *stamp;    /* column for the time of receipt, or NULL */
	bool is_command;      /* the messages come from one, which the user can change */
	enum sc_binary binary;
	bool text;            /* these two: see capture/program.h */
	const struct sc_bytes *cursor;
	/* A message that was left out, and why. */
	void (*skipped)(void *arg, struct sc_span message, const struct sc_err *err);
	/* Called once for each likely mistake. */
	void (*warning)(void *arg, const char *text);
	void *arg;
};

struct sc_feed_program;
struct sc_mapper;

int sc_mapper_new(const struct sc_mapper_options *options, struct sc_mapper **ret_mapper,
		struct sc_err *err);
void sc_mapper_free(struct sc_mapper *mapper);
/* Append the message's lines (with LF) to OUT: none, one, or as many as the program gives.
 * *ret_lines: how many. */
int sc_mapper_lines(struct sc_mapper *mapper, struct sc_span message, bool binary, int64_t received_us,
		    struct sc_bytes *out, uint64_t *ret_lines, struct sc_err *err);
/* Whether sc_mapper_lines would give a line. Nothing is counted or reported. */
bool sc_mapper_gives_row(struct sc_mapper *mapper, struct sc_span message, bool binary);
/* Warns, once, if every result so far looks like a mistake in the program. That happens by itself
 * after the first few results; call it at the end, for a run that had fewer. */
void sc_mapper_check_results(struct sc_mapper *mapper);
uint64_t sc_mapper_skipped(const struct sc_mapper *mapper);
const struct sc_feed_program *sc_mapper_program(const struct sc_mapper *mapper);

#endif
