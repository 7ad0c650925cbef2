/* archive/refused_internal.h: the pieces of set-aside messages in an archive, and their list. */
#ifndef SC_ARCHIVE_REFUSED_INTERNAL_H
#define SC_ARCHIVE_REFUSED_INTERNAL_H

#include "archive/archive_internal.h"

#define SC_PIECES_TRIED "cannot copy the set-aside messages"
#define SC_PIECE_TEXT ((struct sc_bytes){ .max = SIZE_MAX / 4 })

/* Whole lines of a side file. The list has these numbers in this order, and a file's pieces in theirs. */
struct sc_side_piece {
	uint64_t file;       /* the hash of the file's first line, which survives a rename */
	uint64_t holder;     /* the copy of the log that has the file */
	uint64_t recovering; /* 1: a recovery has renamed or removed it */
	uint64_t until;      /* not 0: it is gone, and the rows up to this offset replace it */
	uint64_t bytes, hash;
};

struct sc_pieces {
	struct sc_side_piece *items;
	size_t count, cap;
};

int sc_pieces_add(struct sc_pieces *list, struct sc_side_piece piece, struct sc_err *err);
bool sc_pieces_have(const struct sc_pieces *list, uint64_t hash);
/* Returns an enum sc_stored, or an error. LIST stays empty unless it is valid. */
int sc_pieces_read(struct sc_archive *archive, struct sc_pieces *list, struct sc_err *err);
/* Adds every stored piece to LIST, without a file or a holder. They may overlap, and are in no order. */
int sc_pieces_find(struct sc_archive *archive, struct sc_pieces *list, struct sc_err *err);
/* Replaces the list, and then deletes the objects that only OLD names. */
int sc_pieces_write(struct sc_archive *archive, const struct sc_pieces *old, const struct sc_pieces *list,
		    struct sc_err *err);
/* Returns an enum sc_stored, or an error. Unless it is valid, that is warned of, and TEXT has what is left. */
int sc_piece_get(struct sc_archive *archive, uint64_t hash, struct sc_bytes *text, struct sc_err *err);
int sc_piece_put(struct sc_archive *archive, uint64_t hash, struct sc_span text, struct sc_err *err);

#endif
