/*
 * table/extents.h: where each field lies in a Parquet file, with checksums, so that a reader can
 * download and verify only the fields that it needs.
 *
 * Owns      nothing; a list borrows the bytes that it was read from.
 * Errors    those of duckdb/db.h and base/file.h.
 * Source    lib/formats.md, "Extents".
 */
#ifndef SC_TABLE_EXTENTS_H
#define SC_TABLE_EXTENTS_H

#include "duckdb/db.h"
#include "table/columns.h"

#define SC_EXTENTS_FILE_MIN (4U << 20) /* a smaller file has none */
#define SC_EXTENTS_TAIL_MAX (16U << 20) /* likewise if they and the footer would be larger */
#define SC_EXTENT_BYTES_MAX (1U << 20)

struct sc_extent_entry {
	uint32_t size;
	uint32_t field_id; /* 0 for bytes that every reader needs */
	uint64_t checksum;
};

/* In order and without gaps, from the start of the file to its tail. */
struct sc_extents {
	const char *entries;
	size_t count;
};

/* Adds them to a new file of COLUMNS, whose range begins at the offset FIRST. */
int sc_extents_add(struct sc_db *db, const char *path, const struct sc_columns *columns, uint64_t first,
		   struct sc_err *err);
/*
 * The size of the tail, which is the list and the footer, as far as END, the last bytes of the file,
 * show it. If that exceeds END, call it again with so many bytes. 0 if the file has no list.
 */
size_t sc_extents_tail_size(struct sc_span end);
/* False if TAIL is damaged, or is not that of a file with this FILE_SIZE and FIRST offset. */
bool sc_extents_read(struct sc_span tail, uint64_t file_size, uint64_t first, struct sc_extents *ret_extents);
struct sc_extent_entry sc_extents_get(const struct sc_extents *extents, size_t index);
bool sc_extents_match(struct sc_extent_entry entry, const char *data);

#endif
