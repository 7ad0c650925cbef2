/*
 * pipe/cursor.h: the cursor file: the last offset that the consumer finished with.
 *
 * Owns      its path; no descriptor stays open.
 * Units     offsets count rows from 1.
 * Errors    SC_E_IO, SC_E_CANTCREAT, SC_E_NOAUTH, SC_E_DATA, SC_E_REFUSED, the file named.
 * Safety    one thread; two processes on one file: the lock of sc_cursor_open keeps the second out
 *           (SC_E_BUSY).
 * Source    streamcast-wire 12; man/sc-read.7, "THE CURSOR FILE".
 *
 * The file holds decimal digits and nothing else. It changes atomically and only moves forward.
 *
 * FILE.stream-id names the stream that the offset belongs to. It is made durable before the cursor
 * is first written and is ignored while there is no cursor, so neither a crash nor deleting the
 * cursor can pair an offset with the wrong id.
 */
#ifndef SC_PIPE_CURSOR_H
#define SC_PIPE_CURSOR_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/bytes.h"
#include "base/err.h"

struct sc_cursor;

/* Locks and reads the file, which may be missing. What is usable depends on the protocol, so the
 * caller checks the content: sc_cursor_value or sc_cursor_text. 0 is a value: nothing is finished. */
int sc_cursor_open(const char *path, struct sc_cursor **ret_cursor, struct sc_err *err);
void sc_cursor_close(struct sc_cursor *cursor); /* saves nothing */
/* The cursor stays in use until COMMAND has ended, even if this process ends first. */
void sc_cursor_lend(struct sc_cursor *cursor, pid_t command);
bool sc_cursor_value(const struct sc_cursor *cursor, uint64_t *ret_offset);
const char *sc_cursor_path(const struct sc_cursor *cursor); /* after following a symbolic link */
bool sc_cursor_exists(const struct sc_cursor *cursor);
/* The error for a file that exists and holds no usable offset: always SC_E_DATA. */
int sc_cursor_reject(const struct sc_cursor *cursor, struct sc_err *err);
/* The server reports this stream id (empty: none). Call it before the first move. A cursor without
 * an id adopts it; one with another id is SC_E_REFUSED, and no file changes. */
int sc_cursor_bind(struct sc_cursor *cursor, struct sc_span stream_id, struct sc_err *err);
/* SC_E_REFUSED if the cursor is not below END, the offset of the stream's next row. */
int sc_cursor_check_end(const struct sc_cursor *cursor, uint64_t end, struct sc_err *err);
/* SC_E_IO if the file can never be replaced. */
int sc_cursor_check_movable(const struct sc_cursor *cursor, struct sc_err *err);
/* Also fails if it cannot be replaced now, as on a full disk. Call it before delivering a row, which
 * every run would otherwise repeat. After one success it does nothing. CURSOR may be NULL. */
int sc_cursor_prepare(struct sc_cursor *cursor, struct sc_err *err);
/* Unless the file exists, create it with OFFSET, the position before the first row. */
int sc_cursor_create(struct sc_cursor *cursor, uint64_t offset, struct sc_err *err);
/* Offer an offset: written if it is higher than any before. */
int sc_cursor_move(struct sc_cursor *cursor, uint64_t offset, struct sc_err *err);
/* The same for offsets that are texts: of servers whose offsets mean nothing to us. "" when
 * there is none. Not to be mixed with the numbers above. */
#define SC_CURSOR_TEXT 256
const char *sc_cursor_text(const struct sc_cursor *cursor);
int sc_cursor_move_text(struct sc_cursor *cursor, const char *text, struct sc_err *err);

#define SC_CURSOR_ID_MAX 512
struct sc_cursor_state {
	char offset[SC_CURSOR_TEXT];
	char id[SC_CURSOR_ID_MAX + 1]; /* empty if unknown */
};
/* What the files hold. False until the cursor exists and a server has accepted its id. */
bool sc_cursor_export(const struct sc_cursor *cursor, struct sc_cursor_state *ret_state);
/* Creates a missing cursor from a copy of its files; ID may be empty. SC_E_DATA, with no file written
 * and no object named, unless OFFSET is one word, and with NUMERIC a number. */
int sc_cursor_import(struct sc_cursor *cursor, struct sc_span offset, struct sc_span id, bool numeric,
		     struct sc_err *err);

#endif
