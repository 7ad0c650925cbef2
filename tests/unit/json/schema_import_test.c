/* Checks the reduction of property schemas, and that an inferred schema accepts its sample. */
#include "json/schema_import.h"
#include "../check.h"

/* Single quotes stand for double quotes. */
static int import_property(const char *spec, struct sc_schema **ret_schema, struct sc_err *err)
{
	char text[600];

	snprintf(text, sizeof(text),
		 "{'properties':{'a':%s},'required':['a'],'$defs':{'x/y "
		 "z':[{},{'type':'boolean'}]}}",
		 spec);
	for (char *p = text; (p = strchr(p, '\''));)
		*p = '"';
	return sc_schema_import(sc_span_str(text), NULL, ret_schema, err);
}

TEST(properties_become_columns)
{
	static const struct {
		const char *spec;
		enum sc_column_type type;
		bool nullable;
	} cases[] = {
		{ "{'$ref':'#/$defs/x~1y%20z/1'}", SC_COL_BOOL, false },
		{ "{'enum':[1,2.5,null]}", SC_COL_DOUBLE, true },
		{ "{'const':3}", SC_COL_INT64, false },
		{ "{'allOf':[{'type':'number'},{'type':'integer'},{}]}", SC_COL_INT64, false },
		{ "{'oneOf':[{'type':'integer','format':'int32'},{'type':'null'}]}", SC_COL_INT32,
		  true },
		{ "{'anyOf':[{'type':'integer'},{'type':'integer','format':'int32'}]}",
		  SC_COL_INT64, false },
		{ "{'anyOf':[{'type':'integer'},{'type':'null'}],'format':'int32'}", SC_COL_INT32,
		  true },
		/* sc_schema_parse accepts these and ignores the second keyword. */
		{ "{'type':'string','nullable':true}", SC_COL_STRING, false },
		{ "{'type':'string','$ref':'other.json'}", SC_COL_STRING, false },
	};

	for (size_t i = 0; i < SC_COUNT(cases); i++) {
		struct sc_schema *schema = NULL;
		struct sc_err err = { 0 };

		CHECK_OK(import_property(cases[i].spec, &schema, &err), &err);
		CHECK(sc_schema_column(schema, 0)->type == cases[i].type);
		CHECK(sc_schema_column(schema, 0)->nullable == cases[i].nullable);
		sc_schema_free(schema);
	}
}

TEST(errors_name_the_column_and_a_remedy)
{
	static const char *const cases[][2] = {
		{ "{'$ref':'#/properties/a'}", "circular" },
		{ "{'$ref':'other.json#/a'}", "cannot resolve" },
		{ "{'$ref':'#/$defs/none'}", "cannot resolve" },
		{ "{'$ref':1}", "cannot resolve" },
		{ "{'anyOf':{}}", "expected an array" },
		{ "{'type':['number','string']}", "union" },
		{ "{'type':'str'}", "invalid type" },
		{ "{}", "missing type" },
		{ "'string'", "expected a schema object" },
	};

	for (size_t i = 0; i < SC_COUNT(cases); i++) {
		struct sc_schema *schema = NULL;
		struct sc_err err = { 0 };

		CHECK(import_property(cases[i][0], &schema, &err) == SC_E_CONFIG);
		CHECK(strstr(err.reason, "column 'a'") && strstr(err.reason, cases[i][1]));
		CHECK(err.next[0] && !schema);
	}
}

static bool infer_and_check(const char *first, const char *second)
{
	struct sc_span rows[] = { sc_span_str(first), sc_span_str(second) };
	struct sc_schema_infer *infer = sc_schema_infer_new(SC_USE_STORE);
	struct sc_schema *schema = NULL;
	struct sc_err err = { 0 };
	struct sc_bytes out;
	struct sc_json row;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < 2; i++) {
		CHECK_OK(sc_json_scan(rows[i], &row, &err), &err);
		rc = sc_schema_infer_add(infer, &row, &err);
	}
	if (rc == 0)
		CHECK_OK(sc_schema_infer_finish(infer, NULL, &schema, &err), &err);
	sc_schema_infer_free(infer);
	sc_bytes_init(&out, 4096);
	for (size_t i = 0; rc == 0 && i < 2; i++)
		CHECK_OK(sc_row_project(schema, rows[i], &out, &err), &err);
	sc_bytes_done(&out);
	sc_schema_free(schema);
	return rc == 0;
}

TEST(inference_succeeds_for_any_two_objects)
{
	static const char *const rows[] = {
		"{}",
		"{\"a\":null}",
		"{\"\":1}",
		"{\"a\":true}",
		"{\"a\":-0}",
		"{\"a\":1e3}",
		"{\"a\":9007199254740993}",
		"{\"a\":1,\"a\":\"x\"}",
		"{\"a\":9223372036854775808}",
		"{\"a\":1e999}",
		"{\"a\":[]}",
		"{\"a\":[1,null,2.5]}",
		"{\"a\":[[],[{\"streamcast_ts\":1},{}]]}",
		"{\"a\":[1,\"x\"]}",
		"{\"a\":{}}",
		"{\"a\":{\"b\":1}}",
		"{\"a\":{\"b\":[],\"c\":{\"1.5\":2}}}",
		"{\"a\":{\"c\":{}}}",
		"{\"a\":{\"1\":null}}",
		"{\"streamcast_ts\":1}",
		"{\"sc_overflow\":1,\"a\":1}",
	};

	for (size_t i = 0; i < SC_COUNT(rows); i++) {
		CHECK(!infer_and_check(rows[i], "1"));
		for (size_t j = 0; j < SC_COUNT(rows); j++)
			CHECK(infer_and_check(rows[i], rows[j]));
	}
}
