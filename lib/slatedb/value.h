/*
 * slatedb/value.h: the stored form of a value: itself, or a zstd frame.
 *
 * Every stage from the binding to the bucket costs by the byte. SlateDB's own compression comes
 * after the binding and the memtable, and is repeated by each flush and compaction.
 *
 * Owns      *RET_MEMORY, which may be NULL, is the caller's to free. The result may point into it.
 * Errors    SC_E_NOMEM; SC_E_DATA for a corrupt frame. Any bytes are safe input.
 * Source    lib/formats.md, "In SlateDB".
 */
#ifndef SC_SLATEDB_VALUE_H
#define SC_SLATEDB_VALUE_H

#include "base/bytes.h"
#include "base/err.h"

int sc_slate_value_encode(struct sc_span value, struct sc_span *ret_stored, char **ret_memory,
			  struct sc_err *err);
int sc_slate_value_decode(struct sc_span stored, struct sc_span *ret_value, char **ret_memory,
			  struct sc_err *err);

#endif
