/*
 * durable/client/dspub_internal.h: what dspub.c (requests, input, the connection) and dspub_answer.c (what
 * is made of the answers) share.
 *
 * Owns      see durable/client/dspub.h.
 * Units     see durable/client/dspub.h.
 * Errors    see durable/client/dspub.h.
 * Safety    the loop's thread.
 * Source    our own.
 */
#ifndef SC_DURABLE_CLIENT_DSPUB_INTERNAL_H
#define SC_DURABLE_CLIENT_DSPUB_INTERNAL_H

#include "durable/client/dshttp.h"
#include "durable/client/dspost.h"
#include "durable/client/dspub.h"
#include "pipe/cursor.h"
#include "pipe/publines.h"

#define SC_DSPUB_WORDS 120 /* of what a server says to a refusal */

/* STEP_CHECK precedes the first write to another server, which may have another stream. */
enum sc_dspub_step { STEP_CREATE, STEP_LOOK, STEP_POST, STEP_CLOSE, STEP_CHECK };

struct sc_dspub {
	struct sc_pipe pipe; /* first */
	const struct sc_dspub_options *d;
	const struct sc_publication_options *o;
	struct sc_publines *lines;
	struct sc_dspost *post; /* NULL until the stream's type is known */
	struct sc_cursor *state_lock;
	struct sc_dspost_state state;
	bool has_state;
	struct sc_dshttp http;
	struct sc_bytes type, fields;
	struct sc_bytes loaded; /* the state file as it was at the start */
	char words[SC_DSPUB_WORDS]; /* the start of a refusal's body */
	size_t words_len;
	enum sc_dspub_step step, step_after_check;
	size_t checked_server; /* the last one that was seen to have the stream */
	bool epoch_tried;
	bool tail_known;
	bool seq_refused; /* the request, as it seems, for its Stream-Seq */
	bool sent_before; /* it was, and no answer came: it may be stored */
	uint64_t tail;
	struct sc_publication_result *result; /* the lines' */
};

/* dspub_state.c: these do nothing without a state file. */
int sc_dspub_load_state(struct sc_dspub *p, struct sc_err *err);
int sc_dspub_save_state(struct sc_dspub *p, struct sc_err *err);
/* After the HEAD response: SC_E_REFUSED if the file is of another stream, else note its id. */
int sc_dspub_check_state(struct sc_dspub *p, struct sc_err *err);
/* The server contradicts the file, as ERR says: name the file in ERR, and restore its content if
 * this run stored nothing. Returns ERR's code. */
int sc_dspub_reject_state(struct sc_dspub *p, struct sc_err *err);

/* dspub_answer.c */
/* may a request whose answer did not come not be sent again? */
bool sc_dspub_in_doubt(const struct sc_dspub *p);
/* Acts on a complete response and chooses the next step. */
int sc_dspub_answered(struct sc_dspub *p, struct sc_err *err);
/* Part of the body of a refusal. */
void sc_dspub_keep_words(struct sc_dspub *p, struct sc_span piece);

#endif
