/* tests/fuzz/schema.c: any bytes as a schema; what is accepted is published in a form that reads as
 * the same schema. */
#include <stdlib.h>

#include "json/schema_import.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void must(bool good)
{
	if (!good)
		abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct sc_schema *schema = NULL, *again = NULL, *strict = NULL;
	struct sc_err err = { 0 };
	struct sc_span text, input = sc_span((const char *)data, size);

	if (sc_schema_parse(input, &strict, &err) < 0)
		must(err.code == SC_E_CONFIG && err.reason[0] && !strict);
	if (sc_schema_import(input, NULL, &schema, &err) < 0) {
		must(!strict);
		must(err.code == SC_E_CONFIG && err.reason[0] && !schema);
		return 0;
	}
	must(!strict || sc_schema_same(strict, schema, &err) == 0);
	sc_schema_free(strict);
	text = sc_schema_text(schema);
	must(sc_schema_parse(text, &again, &err) == 0);
	must(sc_schema_same(schema, again, &err) == 0);
	must(sc_schema_text(again).len == text.len &&
	     memcmp(sc_schema_text(again).data, text.data, text.len) == 0);
	for (size_t i = 0; i < sc_schema_count(schema); i++)
		must(sc_schema_find(schema, sc_schema_column(schema, i)->name) == (int)i);
	sc_schema_free(schema);
	sc_schema_free(again);
	return 0;
}
