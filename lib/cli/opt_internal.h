/*
 * cli/opt_internal.h: argument checks shared by the option parser and the program frame.
 *
 * Owns      nothing; recorded values point into the parsed words.
 * Units     none.
 * Errors    SC_E_USAGE.
 * Safety    one thread, at start.
 * Source    man/sc.7, "OPTIONS".
 */
#ifndef SC_CLI_OPT_INTERNAL_H
#define SC_CLI_OPT_INTERNAL_H

#include "cli/opt.h"

#define SC_OPT_UNKNOWN "there is no option " /* an error's reason, before the option */

/* Refuse a URL as VALUE if its PLACEHOLDER in the help text names only local paths, as FILE
 * and LOG do, and a leading ~ if it may name one. WHAT names the argument in the error. */
int sc_opt_check_path(const char *what, const char *placeholder, const char *value,
		      struct sc_err *err);
/* The same for each operand, by its word in SYNOPSIS ("LOG NAME", "LOG..."). */
int sc_opt_check_operands(const char *synopsis, char *const *operands, struct sc_err *err);

struct sc_opt_uses {
	const char *last;
	bool overridden; /* an earlier use had a different value */
};
/* Record how WORDS, which have parsed before, use the single-valued options. USES has one zeroed
 * element per entry of TABLE. */
void sc_opt_find_uses(const struct sc_opt *table, const struct sc_opt *foreign, size_t count,
		      char *const *words, struct sc_opt_uses *uses);

/* sc_opt_words for an options file split by sc_words_split; errors name the line. */
int sc_opt_file_words(const struct sc_opt *table, const struct sc_opt *foreign, const char *path,
		      size_t count, char *const *words, void *into, struct sc_err *err);

#endif
