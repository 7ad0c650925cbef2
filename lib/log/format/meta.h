/*
 * log/format/meta.h: what the JSON metadata of logs, segments and archives has in common.
 *
 * Owns      nothing; values borrow from the text.
 * Units     sizes in bytes.
 * Errors    false, or a short count, for a value of another form.
 * Safety    any thread; any bytes are safe input.
 * Source    man/sc-format.5.
 */
#ifndef SC_LOG_FORMAT_META_H
#define SC_LOG_FORMAT_META_H

#include "base/jsonw.h"
#include "json/scan.h"

/* Copies a non-empty string without escapes, such as an id, if it fits in SIZE with its NUL. */
bool sc_meta_string(const struct sc_json *value, char *ret_text, size_t size);
/* The same for the member NAME of OBJECT. */
bool sc_meta_text(const struct sc_json *object, const char *name, char *ret_text, size_t size);
/* Reads up to MAX unsigned integers from the start of an array, and returns how many. */
size_t sc_meta_numbers(const struct sc_json *array, uint64_t *ret_numbers, size_t max);

/* Opens a document in OUT with the members "format" and "stream_id". */
struct sc_jsonw sc_meta_begin(struct sc_bytes *out, unsigned format, const char *stream_id);
/* Adds NUMBERS to the open array; adds them as an array of their own. */
void sc_meta_put_numbers(struct sc_jsonw *w, const uint64_t *numbers, size_t count);
void sc_meta_put_tuple(struct sc_jsonw *w, const uint64_t *numbers, size_t count);

/* Adds the member "checksum" to the document that W writes to OUT. It covers all the text before it;
 * members may follow it. */
void sc_meta_put_checksum(struct sc_jsonw *w, const struct sc_bytes *out);
bool sc_meta_has_checksum(const struct sc_json *root);
/* False if ROOT, scanned from TEXT, has a checksum that does not match. A stored file can have none. */
bool sc_meta_is_intact(struct sc_span text, const struct sc_json *root);

#endif
