/*
 * cast/wire/publish.h: frames that publishers send, and the replies to them.
 *
 * Owns      nothing; rows borrow from the frame.
 * Units     offsets and sequence numbers count rows.
 * Errors    a frame that is none is told by a word and a detail, for the reply.
 * Safety    pure functions.
 * Source    streamcast-wire 10; man/sc-wire.7, "PUBLISHING" (the producer form is our own).
 */
#ifndef SC_CAST_WIRE_PUBLISH_H
#define SC_CAST_WIRE_PUBLISH_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "cast/wire/envelope.h"
#include "json/index.h"

#define SC_PUBLISH_BAD_FRAME "bad_frame"
#define SC_PUBLISH_REJECTED "rejected"
#define SC_PUBLISH_FAILED "commit_failed"
#define SC_PUBLISH_DETAIL_MAX 512
#define SC_PUBLISH_FENCED "fenced"           /* ours: an older epoch of a producer, or a gap in its sequence */

/* Ours: as the first element of an array, it declares the others to be rows of any JSON type.
 * Without it, an array that was meant as one row would be stored as several. */
#define SC_PUBLISH_ROWS_TAG "\"$rows\""

#define SC_PUBLISH_BLOCK_MAX (1u << 20)                /* of a whole message */
#define SC_PUBLISH_BLOCK_HEAD (SC_ENVELOPE_BYTES + 16) /* before its lines */

struct sc_publish {
	uint64_t seq, last;      /* of the first and the last row; producers only */
	size_t count;
	bool single;             /* one object, not in an array, which is not returned yet */
	struct sc_json row;      /* that object, or what sc_publish_next returned last */
	struct sc_json_walk walk;
	struct sc_json_index index;
	struct sc_span lines;    /* of a block: those not returned yet */
	bool unscanned;          /* the rows may not be JSON, and only the text of `row` is set */
};

/*
 * PRODUCER: the connection named one, frames are {"seq":N,"rows":[...]}, or, where numbers are left
 * out, {"seq":N,"last":L,"rows":[...]}: rows for the numbers N to L, each at most one. SC_E_DATA
 * with the reason: reply bad_frame.
 */
int sc_publish_parse(struct sc_span frame, bool producer, struct sc_publish *ret_publish,
		struct sc_err *err);
/* The frame of an exactly-once publisher is numbered: [seq,row] or [seq,[rows]]. */
enum sc_publish_form { SC_PUBLISH_PLAIN, SC_PUBLISH_PRODUCER, SC_PUBLISH_NUMBERED };
/* The same for any form. The result borrows the slots of INDEX, which may have none. */
int sc_publish_parse_as(struct sc_span frame, enum sc_publish_form form, struct sc_json_index index,
			struct sc_publish *ret_publish, struct sc_err *err);
/* A block; SC_E_PROTOCOL if it is malformed. With SCAN, its rows are scanned if all are JSON. */
int sc_publish_parse_block(struct sc_span message, bool producer, bool scan,
			   struct sc_publish *ret_publish, struct sc_err *err);
/* Fills the head of BLOCK, whose LEN bytes include it. SEQ and LAST are 0 without a producer. */
void sc_publish_block(char *block, size_t len, uint64_t seq, uint64_t last);
bool sc_publish_next(struct sc_publish *publish, struct sc_span *ret_row);

/* {"ok":[first,first+1,...]}: COUNT offsets; nulls when FIRST is 0. DUPLICATE adds
 * "duplicate":true. */
int sc_publish_ok(struct sc_bytes *out, uint64_t first, size_t count, bool duplicate);
/* The same for a block: {"stored":COUNT,"first":FIRST}. */
int sc_publish_ok_block(struct sc_bytes *out, uint64_t first, size_t count, bool duplicate);
/* The leading rows of an exactly-once frame that were already stored. */
struct sc_publish_repeat {
	size_t count, known;  /* the last `known` of them have consecutive offsets; the others get null */
	uint64_t last_offset; /* of the last one, if known */
};
/* {"ok":[...],"dup":N}: the offsets of REPEAT, then COUNT offsets from FIRST. */
int sc_publish_ok_numbered(struct sc_bytes *out, const struct sc_publish_repeat *repeat, uint64_t first,
			   size_t count);
int sc_publish_gap(struct sc_bytes *out, uint64_t expected, uint64_t got);
int sc_publish_error(struct sc_bytes *out, const char *word, const char *detail);

/* A client's side of it. */
struct sc_publish_reply {
	bool ok, duplicate;
	size_t count;            /* offsets in the list */
	bool has_offsets;        /* not nulls */
	uint64_t first, last;
	char word[33], detail[SC_PUBLISH_DETAIL_MAX];
};
/* SC_E_PROTOCOL when it is neither form. */
int sc_publish_reply_parse(struct sc_span text, struct sc_publish_reply *ret_reply,
		struct sc_err *err);

#endif
