/*
 * json/jq/fast_lex.h: the words and symbols of a program, for the grammar in fast_parse.c.
 *
 * Owns      nothing; results borrow from the source.
 * Errors    what the fast path does not support makes the parser fail.
 */
#ifndef SC_JSON_JQ_FAST_LEX_H
#define SC_JSON_JQ_FAST_LEX_H

#include "json/jq/fast_internal.h"

/* Failure is sticky: the parser sees the end of the source, until it backtracks. */
struct sc_fast_parser {
	struct sc_fast_program *program;
	const char *p, *end;
	bool failed;
	unsigned nesting;
	unsigned variable_count;
	struct sc_span variables[SC_FAST_VARIABLES_MAX]; /* in scope, by slot */
	const char *operand;                             /* what follows the last +, * or / */
	const struct sc_fast_node *last_term;
	struct sc_fast_node *unused; /* stands for any node after a failure */
};

/* Returns a valid node, so that callers need no check. */
struct sc_fast_node *sc_fast_fail(struct sc_fast_parser *ps);
/* Advances to the first of STOPS outside brackets and strings, or to the end. */
void sc_fast_skip_code(struct sc_fast_parser *ps, const char *stops);
/* Stops at CR and at a backslash in a comment, on which libjq versions disagree. */
void sc_fast_skip_space(struct sc_fast_parser *ps);
bool sc_fast_consume(struct sc_fast_parser *ps, const char *token);
void sc_fast_expect(struct sc_fast_parser *ps, const char *token);
/* A JSON scalar without \u escapes. */
struct sc_fast_value sc_fast_scalar(struct sc_fast_parser *ps);
/* The characters of a string without escapes. */
struct sc_span sc_fast_plain_string(struct sc_fast_parser *ps);
/* In a string: its text, as in JSON, up to the next \( or the closing quote. */
struct sc_span sc_fast_string_part(struct sc_fast_parser *ps);
/* An identifier or a string. */
struct sc_span sc_fast_key(struct sc_fast_parser *ps);
/* Whether a string with \( ) begins at P. */
bool sc_fast_at_template(const char *p);
bool sc_fast_at_field(const char *p);
bool sc_fast_consume_question_mark(struct sc_fast_parser *ps);
bool sc_fast_is_keyword(struct sc_span name);
bool sc_fast_at_function(const char *p);
bool sc_fast_next_operator(struct sc_fast_parser *ps, const char *symbols);
bool sc_fast_at_end_of_stage(const char *p);

#endif
