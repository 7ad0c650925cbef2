/*
 * json/jq/fast_internal.h: the fast path, which runs a subset of jq on the scanner's output.
 *
 * Owns      a program borrows its source text; values borrow from the program and the input.
 * Units     values refer to each other by index. Index 0 is the input, so as a link it means none.
 * Errors    none are reported. A false return means "unsure": invalid JSON, a jq error, a limit, no
 *           memory or a case that is not implemented. The caller then runs libjq on that input.
 * Safety    one thread for each program. Work is linear in the input's size, so it needs no watchdog.
 * Source    jq 1.6 manual. libjq with the guards of jq_prelude.c defines every result.
 *
 * The parser accepts only what every supported libjq compiles, since libjq may never see the program.
 */
#ifndef SC_JSON_JQ_FAST_INTERNAL_H
#define SC_JSON_JQ_FAST_INTERNAL_H

#include "json/jq/jq_internal.h"
#include "json/jq/stored.h"

#define SC_FAST_NODES_MAX 400 /* below SC_JSON_DEPTH_MAX, so no result is nested too deeply */

/* Determines how a value is printed. */
enum sc_fast_origin { SC_FAST_COPIED, SC_FAST_NUMBER_LITERAL, SC_FAST_CONVERTED, SC_FAST_CONSTRUCTED };

struct sc_fast_value {
	struct sc_span text;  /* JSON; empty if constructed */
	struct sc_span key;   /* in the enclosing object, without quotes */
	uint32_t first, next; /* first child, next sibling */
	enum sc_json_kind kind;
	uint8_t origin;
	bool escaped, key_escaped; /* the string or the key contains a backslash */
};

/* Results of a comparison. An operator is the set of results for which it is true. */
enum { SC_FAST_LESS = 1, SC_FAST_EQUAL = 2, SC_FAST_GREATER = 4 };

enum sc_fast_op {
	SC_FAST_IDENTITY, SC_FAST_LITERAL, SC_FAST_FIELD, SC_FAST_INDEX, SC_FAST_ITERATE,
	SC_FAST_EMPTY, SC_FAST_NOT, SC_FAST_TONUMBER, SC_FAST_FROMDATE_US,
	/* the operand is `left` */
	SC_FAST_SELECT, SC_FAST_ARRAY,
	/* `right` links an object to its members; each has a name, and its value in `left` */
	SC_FAST_OBJECT, SC_FAST_MEMBER,
	/* binary operators, from the lowest precedence to the highest */
	SC_FAST_PIPE, SC_FAST_COMMA, SC_FAST_ALTERNATIVE, SC_FAST_OR, SC_FAST_AND, SC_FAST_COMPARE,
	SC_FAST_SUM,
};

struct sc_fast_node {
	enum sc_fast_op op;
	bool optional; /* FIELD, INDEX, ITERATE: followed by "?" */
	const struct sc_fast_node *left, *right;
	union {
		struct sc_fast_value literal;
		struct sc_span name; /* FIELD, MEMBER */
		int64_t index;
		unsigned orders;     /* COMPARE */
		bool subtracts;      /* SUM */
	};
};

#define SC_FAST_NEEDS_MAX 12

/* A value of the input that a condition reads. Of an object, it may need only some members. */
struct sc_fast_need {
	struct sc_span name;               /* in the enclosing object */
	struct sc_fast_need *first, *next; /* first member, next sibling */
	bool whole;
};

struct sc_fast_program {
	const struct sc_fast_node *root; /* NULL if the program is outside the subset */
	size_t count;
	struct sc_fast_node nodes[SC_FAST_NODES_MAX];
	size_t need_count;
	struct sc_fast_need needs[SC_FAST_NEEDS_MAX]; /* the first is the input */
};

/* The memory of a run, reused by the next. Starts zeroed. */
struct sc_fast {
	struct sc_fast_value *values;
	size_t count, cap;
	uint32_t *stack; /* results that have not been consumed */
	size_t top, stack_cap;
	int64_t budget;  /* remaining steps */
	bool newlines;   /* the input has line breaks between tokens */
	bool small;      /* one of many, so it has a lower limit of values */
	size_t digits_len;
	char digits[16384]; /* computed integers */
};

/* Fills a zeroed PROGRAM. Returns NULL, or the position in SOURCE of what is unsupported. */
const char *sc_fast_parse(struct sc_fast_program *program, const char *source);

/* Stores the results of ROOT on TEXT in RUN. */
bool sc_fast_run(struct sc_fast *f, const struct sc_fast_node *root, struct sc_span text,
		 struct sc_jq_run *run);
/* Runs PROGRAM as a condition on the valid JSON TEXT. */
enum sc_jq_verdict sc_fast_test(struct sc_fast *f, const struct sc_fast_program *program,
				struct sc_span text);
void sc_fast_done(struct sc_fast *f);

/* Validates TEXT and replaces F's values with its tree. */
bool sc_fast_read(struct sc_fast *f, struct sc_span text);
/* Fills in the needs of a parsed PROGRAM. */
void sc_fast_find_needs(struct sc_fast_program *program);
/* No key that PROGRAM needs starts after this position in TEXT, not even a duplicate. */
const char *sc_fast_horizon(const struct sc_fast_program *program, struct sc_span text);
/* As sc_fast_read for a valid TEXT, but an object may lack its text and the unneeded members. */
bool sc_fast_read_needed(struct sc_fast *f, const struct sc_fast_program *program, struct sc_span text);
/* Makes room for one more value; pointers to values become invalid. */
bool sc_fast_grow(struct sc_fast *f);
/* Appends V to RUN's result bytes. */
bool sc_fast_print(struct sc_fast *f, const struct sc_fast_value *v, struct sc_jq_run *run);
/* LESS, EQUAL or GREATER in jq's order; 0 if unsure. */
unsigned sc_fast_compare(const struct sc_fast_value *a, const struct sc_fast_value *b);

bool sc_fast_may_match(const struct sc_fast_node *root, const struct sc_jq_column *columns, size_t count);

/* Counts one step that reads BYTES; false once the budget is exhausted. */
static inline bool sc_fast_spend(struct sc_fast *f, size_t bytes)
{
	f->budget -= (int64_t)(1 + bytes / 16);
	return f->budget >= 0;
}

static inline bool sc_fast_has_key(const struct sc_fast_value *v, struct sc_span name)
{
	if (v->key_escaped)
		return sc_json_key_is(v->key, name);
	if (v->key.len != name.len)
		return false;
	for (size_t i = 0; i < name.len; i++) /* keys are too short for a call of memcmp to pay */
		if (v->key.data[i] != name.data[i])
			return false;
	return true;
}

static inline bool sc_fast_is_number(enum sc_json_kind kind)
{
	return kind == SC_JSON_INTEGER || kind == SC_JSON_NUMBER;
}

static inline bool sc_fast_is_true(enum sc_json_kind kind)
{
	return kind != SC_JSON_NULL && kind != SC_JSON_FALSE;
}

static inline struct sc_span sc_fast_unquote(struct sc_span string)
{
	return sc_span(string.data + 1, string.len - 2);
}

#endif
