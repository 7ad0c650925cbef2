/*
 * json/jq/regex_internal.h: simple regular expressions, since libjq compiles one again for each test.
 *
 * Errors    false means that libjq has to decide.
 * Safety    a compiled expression is constant. A search takes linear time.
 * Source    Glushkov's automaton: a state for each character, class or anchor of the pattern, and a
 *           bit for each state. Oniguruma's Perl syntax defines the results.
 */
#ifndef SC_JSON_JQ_REGEX_INTERNAL_H
#define SC_JSON_JQ_REGEX_INTERNAL_H

#include "base/bytes.h"

#define SC_REGEX_STATES_MAX 64

struct sc_regex_part {
	uint64_t first, last; /* the states in which a match can start and end */
	bool may_be_empty;
};

struct sc_regex {
	struct sc_regex_part whole;
	uint64_t follows[SC_REGEX_STATES_MAX];
	uint64_t accepts[256]; /* the states that match each byte */
	uint64_t starts, ends; /* those of ^ and $ */
	size_t len_max;        /* of a text */
	bool needs_ascii;      /* other characters could match */
};

/* Accepts ASCII text, classes, \d, \s, \w, the dot, anchors, groups, |, ?, * and +. */
bool sc_regex_compile(struct sc_regex *re, const char *pattern, bool ignores_case);
bool sc_regex_search(const struct sc_regex *re, struct sc_span text, bool *ret_found);

#endif
