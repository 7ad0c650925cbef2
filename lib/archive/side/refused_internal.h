/* archive/side/refused_internal.h: the pieces of set-aside messages in an archive, and their list. */
#ifndef SC_ARCHIVE_SIDE_REFUSED_INTERNAL_H
#define SC_ARCHIVE_SIDE_REFUSED_INTERNAL_H

#include "archive/owner/owner_internal.h"
#include "log/stored.h"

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
	uint64_t recovered; /* the last recovered row that its writer knew; UINT64_MAX if a list does not say */
};

int sc_pieces_add(struct sc_pieces *list, struct sc_side_piece piece, struct sc_err *err);
bool sc_pieces_have(const struct sc_pieces *list, uint64_t hash);
/* Returns an enum sc_stored, or an error. LIST stays empty unless it is valid. */
int sc_pieces_read(struct sc_archive *archive, struct sc_pieces *list, struct sc_err *err);
/* Adds every stored piece to LIST, without a file or a holder. They may overlap, and are in no order. */
int sc_pieces_find(struct sc_archive *archive, struct sc_pieces *list, struct sc_err *err);
/* Replaces the list, and then deletes the objects that only OLD names. */
int sc_pieces_write(struct sc_archiver *archiver, const struct sc_pieces *old, const struct sc_pieces *list,
		    struct sc_err *err);
/* Returns an enum sc_stored, or an error. Unless it is valid, that is warned of, and TEXT has what is left. */
int sc_piece_get(struct sc_archive *archive, uint64_t hash, struct sc_bytes *text, struct sc_err *err);
int sc_piece_put(struct sc_archiver *archiver, uint64_t hash, struct sc_span text, const struct stat *original,
		 struct sc_err *err);
/* If the piece is a private file, makes the log's side file NAME no more readable than it. */
void sc_piece_restrict_file(const struct sc_archive *archive, uint64_t hash, const char *name);
/* Makes the pieces of LIST from index FIRST on no more readable than ORIGINAL. */
void sc_pieces_restrict(struct sc_archiver *archiver, const struct sc_pieces *list, size_t first,
			const struct stat *original);

/* refused_plan.c. FIRST is the index in LIST of a file's first piece. */
size_t sc_pieces_file_end(const struct sc_pieces *list, size_t first);
struct sc_side_summary {
	uint64_t hash, earlier_hash; /* sc_refused_hash of the file, with and without its last record */
	int64_t last_us;             /* when the last message was received */
};
/* 1; 0: a piece is unreadable, and SUMMARY describes the records up to there. */
int sc_pieces_summarize(struct sc_archive *archive, const struct sc_pieces *list, size_t first,
			struct sc_side_summary *summary, struct sc_err *err);
/* Whether NOTE shows that the last recovered file had this HASH before it grew. */
bool sc_side_note_has_hash(const struct sc_note *note, uint64_t hash);

/* An archived file whose recovery has begun. */
struct sc_side_begun {
	uint64_t id, until;
	char source[40]; /* empty if it is unreadable */
	bool has_rows;   /* in the restored log */
};

/* The caller sets only the first two members, and frees `items`. */
struct sc_side_plan {
	struct sc_span facts; /* the sources and notes of a restored log */
	uint64_t recovered;   /* its last recovered row, or 0 */
	struct sc_side_begun *items;
	size_t count, cap;
	struct sc_side_begun apart; /* id 0: none */
	bool may_repeat;            /* a file returns although some of its rows are restored */
};

/* Call it for each file that is to be adopted, in the order of LIST. */
int sc_side_plan_add(struct sc_side_plan *plan, struct sc_archive *archive, const struct sc_pieces *list,
		     size_t first, struct sc_err *err);
/* The side file that gets the lines of the file ID, or NULL if the log has all its rows. */
const char *sc_side_plan_target(const struct sc_side_plan *plan, uint64_t id);
/* Deletes the records that were set aside again from a file that will be recovered from its start. */
struct sc_span sc_side_plan_filter(const struct sc_side_plan *plan, struct sc_bytes *text);

#endif
