/*
 * net/http/tokens.h: who may do what: tokens from a file.
 *
 * Owns      the texts, until sc_tokens_close.
 * Units     none.
 * Errors    SC_E_CONFIG with file and line; SC_E_IO, SC_E_NOLOG.
 * Safety    one thread.
 * Source    RFC 6750 (bearer), RFC 7617 (basic: the password is the token); man/sc-serve.1 and
 *           man/sc-streams.1, --token-file.
 *
 * One token a line, with one of the program's words in front; without a word it is what the last
 * of them says. '#' starts a comment line. The file is read again when it has changed. If it is then
 * unusable, only its valid lines apply, and it is retried every second.
 *
 * A change may be half done. So for a second, the former tokens also apply to requests in progress,
 * and to new ones if the file is unusable.
 *
 * "prefix PREFIX WORD TOKEN" limits the permission to some streams. The limit comes first so that a
 * line which has lost a word, or which an older server reads, is an error and never a wider grant.
 */
#ifndef SC_NET_HTTP_TOKENS_H
#define SC_NET_HTTP_TOKENS_H

#include <stdbool.h>

#include "base/bytes.h"
#include "base/err.h"
#include "cli/say.h"
#include "net/http/grant.h"

/* With 503 in place of a 401 or 403, after which a client would not try again. */
#define SC_TOKENS_UNUSABLE "the server's token file is unusable; its log has the reason"
#define SC_TOKEN_BY_PREFIX 0x8000u /* in a word's `may`: a line can limit it to a prefix */

struct sc_tokens;

struct sc_token_word {
	const char *word; /* "read"; NULL ends a list */
	unsigned may;     /* the program's bits, not 0 */
};

/* WORDS (one at least) stay the caller's, until the close. */
int sc_tokens_open(const char *path, const struct sc_token_word *words, struct sc_tokens **ret_tokens,
		   struct sc_err *err);
/* One token that is in no file, with what it may do; SC_E_CONFIG unless it is printable ASCII. NAME
 * is where it comes from, for messages. */
int sc_tokens_one(const char *name, const char *token, unsigned may, struct sc_tokens **ret_tokens,
		  struct sc_err *err);
void sc_tokens_close(struct sc_tokens *tokens);
/* 1 read again, 0 unchanged (or in no file), or why it cannot be used: once for each version of the
 * file. FORCED treats the file as changed. */
int sc_tokens_refresh(struct sc_tokens *tokens, bool forced, struct sc_err *err);
/* Logs RC and ERR of a refresh, unless SAY is NULL. */
void sc_tokens_report(const struct sc_tokens *tokens, int rc, const struct sc_err *err,
		      void (*say)(enum sc_level level, const char *fields, const char *format, ...));
bool sc_tokens_unusable(const struct sc_tokens *tokens); /* the last read failed; accepts NULL */
/* When it has grown, check the requests in progress with sc_tokens_grant_again. Accepts NULL. */
uint64_t sc_tokens_revision(const struct sc_tokens *tokens);
/* What the value of an Authorization header allows everywhere, as bits; 0: nothing. Takes as long for
 * a wrong token as for a right one. */
unsigned sc_tokens_allow(const struct sc_tokens *tokens, struct sc_span authorization);
/* The same with its prefixes. 0 or SC_E_NOMEM. */
int sc_tokens_grant(const struct sc_tokens *tokens, struct sc_span authorization,
		    struct sc_grant *ret_grant);
/* The same for a request in progress. */
int sc_tokens_grant_again(const struct sc_tokens *tokens, struct sc_span authorization,
			  struct sc_grant *ret_grant);

/*
 * A browser cannot set headers on a WebSocket, so it offers its token as the subprotocol
 * "sc.bearer.TOKEN", percent-encoded. Returns that item of a Sec-WebSocket-Protocol list, or a span
 * with NULL data.
 */
struct sc_span sc_tokens_find_protocol(struct sc_span protocols);
/* Appends the Authorization value that such an item stands for. SC_E_USAGE: invalid encoding. */
int sc_tokens_put_authorization(struct sc_span protocol, struct sc_bytes *out);

#endif
