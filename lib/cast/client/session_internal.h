/* cast/client/session_internal.h: the state of a session, for session.c and session_archive.c. */
#ifndef SC_CAST_CLIENT_SESSION_INTERNAL_H
#define SC_CAST_CLIENT_SESSION_INTERNAL_H

#include "cast/client/session.h"
#include "cast/wire/where.h"

struct sc_session {
	struct sc_session_options o;
	struct sc_bytes path;  /* the target up to '?' */
	struct sc_bytes query; /* '?' and its query without an offset; may be empty */
	bool has_next;         /* next: where to resume, 0 = earliest */
	uint64_t next;
	uint64_t reread_end; /* gaps up to this offset do not count */
	bool explicit_start;
	uint64_t rows;
	bool past; /* a row beyond the range came: it is complete */
	bool greeted, ever_greeted;
	struct sc_bytes store;     /* the greeting's texts */
	struct sc_bytes stream_id; /* the first greeting's: another one means another log */
	struct sc_greeting greeting;
	struct sc_data_order order;
	bool has_end;
	uint64_t end; /* until_end: stop below this */
	uint64_t until_offset; /* of the first row at or after until_us; 0: not known */
	bool has_gap;
	struct sc_gap gap;
	unsigned slow; /* times dropped as too slow since the last progress */
	uint64_t slow_rows;
	/* catching up */
	unsigned round;            /* since the last connection that was accepted */
	struct sc_refusal refusal; /* the one that began the round */
	struct sc_bytes archive;   /* where the server says that the archive is */
	bool sc_archive;           /* it came from that key; "archive" may name a table instead */
	bool may_rewind;           /* the last greeting resolved a fallback of "earliest" */
	uint64_t rewound_from;     /* the server's earliest offset, while the archive is opened */
	bool nothing_older;        /* the archive has no row below that */
	uint64_t server_end;       /* by the last greeting; 0: there was none */
	bool end_is_current;       /* that greeting followed the refusal */
	bool end_is_wanted;
	bool where_known;
	struct sc_where *where; /* the filter in the URL, for archived rows; NULL: none */
};

int sc_session_put_target(struct sc_session *s, bool offset, struct sc_bytes *out, struct sc_err *err);
int sc_session_note_gap(struct sc_session *s, uint64_t offset, struct sc_err *err);
int sc_session_take_row(struct sc_session *s, const struct sc_data *row, enum sc_session_step *ret_step,
			struct sc_err *err);

#endif
