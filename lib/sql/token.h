/* sql/token.h: the tokens of DuckDB's SQL, as far as rewriting a query needs them. */
#ifndef SC_SQL_TOKEN_H
#define SC_SQL_TOKEN_H

#include "base/bytes.h"

struct sc_sql_token {
	enum { SC_SQL_END, SC_SQL_SYMBOL, SC_SQL_NUMBER, SC_SQL_STRING, SC_SQL_NAME } kind;
	const char *start, *end;
	struct sc_span inner; /* without its quotes; escapes remain */
};

/* The first token of TEXT after white space and comments. */
struct sc_sql_token sc_sql_token(const char *text);
bool sc_sql_same_name(struct sc_span a, struct sc_span b); /* ignores case */
/* Whether it is one of the names or symbols in WORDS, which spaces separate. Ignores case. */
bool sc_sql_token_is(struct sc_sql_token token, const char *words);
/* Whether it is a name or string with exactly this VALUE. */
bool sc_sql_token_spells(struct sc_sql_token token, const char *value);
/* Whether TEXT contains one of the PARTS, which spaces separate. Ignores case. */
bool sc_sql_contains(struct sc_span text, const char *parts);
/* Whether SCRIPT has that NAME, in any case, outside its strings and comments. */
bool sc_sql_has_name(const char *script, struct sc_span name);
/* The first WORD in TEXT that is not part of a longer word, or NULL. */
char *sc_sql_find_word(struct sc_span text, const char *word);

#endif
