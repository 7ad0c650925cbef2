/*
 * json/shapes.h: rows reduced to the parts that can change an inference.
 *
 * Source    lib/formats.md, `shapes`. Segments store the result.
 *
 * An inferred schema depends on the order of the rows, so two schemas cannot be merged. But a value
 * changes nothing if an earlier one at the same path was of the same class. Without those values, the
 * rows have the same effect, at the same offsets, on any inference that sc_schema_infer_accepts_shapes.
 * If the inference comes to distinguish more classes, the stored shapes need another name.
 */
#ifndef SC_JSON_SHAPES_H
#define SC_JSON_SHAPES_H

#include <stdint.h>

#include "base/bytes.h"

struct sc_shapes;

struct sc_shapes *sc_shapes_new(void); /* NULL without memory */
void sc_shapes_free(struct sc_shapes *shapes);
/* TEXT begins with the row, and may continue after it. Any bytes are safe. 0 or SC_E_NOMEM. */
int sc_shapes_add(struct sc_shapes *shapes, uint64_t offset, struct sc_span text);
/* Lends [[offset,row],...], or nothing if the rows cannot be reduced. Call it once. */
struct sc_span sc_shapes_finish(struct sc_shapes *shapes);

#endif
