/*
 * Rows go from a log through the table function into Parquet. JSON in this file is written with
 * apostrophes for quotes.
 */
#include "../duckdb/query.h"
#include "table/parquet.h"

#define OBJECT(members) "{'type':['object','null'],'properties':{" members "}}"
#define SCHEMA(members) "{'type':'object','properties':{" members "}}"
#define LIST(item) "{'type':['array','null'],'items':" item "}"
#define MAP(value) "{'type':['object','null'],'additionalProperties':" value "}"
#define BOOL "{'type':['boolean','null']}"
#define LONG "{'type':['integer','null']}"
#define INT "{'type':['integer','null'],'format':'int32'}"
#define DOUBLE "{'type':['number','null']}"
#define FLOAT "{'type':['number','null'],'format':'float'}"
#define TEXT "{'type':['string','null']}"
#define BINARY(base) "{'type':['string','null'],'contentEncoding':'base" #base "'}"
#define OWN(name) "{'type':['string','null'],'x-sc-type':'" name "'}"
#define ALL 1000000

static struct sc_log *writer;
static struct sc_columns *columns;
static struct sc_rows source;
static struct sc_parquet *parquet;
static struct sc_iceberg_file file;
static struct sc_err warning;

static struct sc_span json(const char *text)
{
	static char copy[4096];

	CHECK(sc_span_copy(copy, sizeof(copy), sc_span_str(text)));
	for (char *at = copy; (at = strchr(at, '\''));)
		*at = '"';
	return sc_span_str(copy);
}

static void create(const char *schema)
{
	log_new_with(&(struct sc_log_settings){ .schema = json(schema) });
	writer = open_log(SC_LOG_APPEND);
}

static void migrate(const char *schema)
{
	struct sc_log_migration migration = { .schema = json(schema) };
	struct sc_log_migrated done;

	CHECK_OK(sc_log_migrate(writer, &migration, &done, &err), &err);
}

/* Without a check against the schema. OFFSET 0 is the next. */
static void append_raw(uint64_t offset, struct sc_span row)
{
	uint32_t len = (uint32_t)row.len;
	struct sc_log_rows rows = {
		.text = row, .lens = &len, .offsets = offset ? &offset : NULL, .count = 1
	};
	struct sc_log_commit commit;

	CHECK_OK(sc_log_append(writer, &rows, &commit, &err), &err);
}

static void append(const char *row)
{
	struct sc_bytes stored = { .max = 4096 };

	CHECK_OK(sc_row_project(sc_log_schema(writer), json(row), &stored, &err), &err);
	append_raw(0, sc_bytes_span(&stored));
	sc_bytes_done(&stored);
}

static void note_warning(const struct sc_err *gap)
{
	warning = *gap;
}

static void close_table(void)
{
	sc_parquet_close(parquet);
	sc_columns_free(columns);
	parquet = NULL;
	columns = NULL;
}

static void open_table(bool times)
{
	struct sc_history *history;

	close_table();
	CHECK_OK(sc_history_open(log_path, SC_HISTORY_NONE, NULL, &history, &err), &err);
	CHECK_OK(sc_columns_read(history, times, &columns, &err), &err);
	sc_history_close(history);
	source = (struct sc_rows){ .place = log_path, .columns = columns, .warn = note_warning };
	CHECK_OK(sc_parquet_open(&source, log_dir, &parquet, &err), &err);
}

static void finish(void)
{
	close_table();
	sc_log_close(writer);
	log_done();
}

/* Writes and verifies a file, which becomes the view t. The view ids lists its fields. */
static void write_file(struct sc_parquet_job job, const char *sort_by)
{
	struct sc_db_text sql = SC_DB_TEXT;

	CHECK_OK(sc_columns_sort(columns, sort_by, &job.sort, &err), &err);
	CHECK_OK(sc_parquet_write(parquet, &job, &file, &err), &err);
	CHECK_OK(sc_parquet_verify(parquet, job.path, job.from, job.end, &err), &err);
	sc_db_putf(&sql, "CREATE OR REPLACE VIEW t AS FROM read_parquet(");
	sc_db_put_path(&sql, job.path);
	sc_db_putf(&sql, "); CREATE OR REPLACE VIEW ids AS SELECT string_agg(name || '=' || "
			 "field_id, ' ') FROM parquet_schema(");
	sc_db_put_path(&sql, job.path);
	sc_db_putf(&sql, ") WHERE field_id > 1");
	CHECK_OK(sc_db_run_text(source.db, &sql, "view", NULL, &err), &err);
}

static void convert(const char *name, uint64_t from, const char *sort_by)
{
	write_file((struct sc_parquet_job){ .path = in_log(name), .from = from, .end = ALL },
		   sort_by);
}

static void check_column(const char *expression, const char *want)
{
	char query[200];

	snprintf(query, sizeof(query), "SELECT list(%s) FROM t", expression);
	check_query(source.db, query, want);
}

TEST(scalars_keep_their_values)
{
	create(SCHEMA("'b':" BOOL ",'i':" INT ",'l':" LONG ",'f':" FLOAT ",'d':" DOUBLE ",'s':" TEXT
		      ",'x':" BINARY(16) ",'y':" BINARY(64)));
	append("{'b':true,'i':-2147483648,'l':-9223372036854775808,'f':0.1,'d':5e-324,"
	       "'s':'a\\u0000\\ud83d\\ude00','x':'00ff','y':'\\/w=='}");
	append("{}");
	append("{'b':false,'i':-0,'l':9223372036854775807,'f':3.4028235e38,'d':-0.0,'s':'','x':'','"
	       "y':''}");
	open_table(true);
	convert("a", 1, NULL);
	check_column("b", "[true, NULL, false]");
	check_column("i", "[-2147483648, NULL, 0]");
	check_column("l", "[-9223372036854775808, NULL, 9223372036854775807]");
	check_column("f", "[0.1, NULL, 3.4028235e+38]");
	check_column("d::VARCHAR", "[5e-324, NULL, -0.0]");
	check_column("hex(s)", "[6100F09F9880, NULL, '']");
	check_column("hex(x || y)", "[00FFFF, NULL, '']");
	check_query(source.db, "SELECT count(*) FROM sc_rows(2, 9)", "2");
	check_query(source.db, "SELECT (f, b, f) FROM sc_rows(0, 2)", "(0.1, true, 0.1)");
	CHECK(file.rows == 3 && file.size > 0 && file.min_us > 0 && file.min_us <= file.max_us);
	finish();
}

TEST(zero_keeps_its_sign_in_a_dictionary_and_as_a_sort_key)
{
	create(SCHEMA("'d':" DOUBLE ",'f':" FLOAT));
	for (int i = 0; i < 30; i++)
		append(i % 3 ? "{'d':0.0,'f':0}" : "{'d':-0.0,'f':-0.0}");
	open_table(true);
	convert("a", 1, NULL);
	const char *input = in_log("a");

	write_file((struct sc_parquet_job){ .path = in_log("b"),
					    .from = 1,
					    .end = ALL,
					    .inputs = &input,
					    .input_count = 1 },
		   "d,f");
	check_query(source.db, "SELECT [countif(signbit(d)), countif(signbit(f))] FROM t",
		    "[10, 10]");
	finish();
}

TEST(nested_values_have_ids_and_nulls_at_every_depth)
{
	create(SCHEMA("'l':" LIST(LIST(LONG)) ",'s':" OBJECT(
		"'e':" LONG ",'E':" LIST(TEXT)) ",'m':" MAP(OBJECT("'v':" DOUBLE))));
	append("{'l':[[1,null],[],null],'s':{'E':['x']},'m':{'\\u0061':{'v':1.5},'A':null,'':{}}}");
	append("{}");
	append("{'l':[],'s':{'e':7},'m':{}}");
	open_table(false);
	convert("a", 1, "litelink_offset");
	check_query(source.db, "FROM ids",
		    "l=3 element=4 element=5 s=6 e=7 E_8=8 element=9 m=10 key=11 value=12 v=13");
	check_column("l", "[[[1, NULL], [], NULL], NULL, []]");
	check_column("s", "[{'e': NULL, 'E_8': [x]}, NULL, {'e': 7, 'E_8': NULL}]");
	check_column("m", "[{a={'v': 1.5}, A=NULL, ''={'v': NULL}}, NULL, {}]");
	CHECK_INT(sc_columns_sort(columns, "m", &file.sort, &err), SC_E_USAGE);
	finish();
}

TEST(lists_grow_and_restart_in_each_chunk)
{
	struct sc_bytes row = { .max = 1 << 20 };

	create(SCHEMA("'l':" LIST(OBJECT("'n':" LIST(LONG) ",'s':" TEXT))));
	sc_bytes_puts(&row, "{\"l\":[");
	for (int i = 1; i <= 10000; i++)
		sc_bytes_putf(&row, "{\"n\":[%d,null],\"s\":\"%020d\"},null,", i, i);
	sc_bytes_puts(&row, "null]}");
	for (int i = 0; i < 5; i++)
		append_raw(0, sc_bytes_span(&row));
	sc_bytes_done(&row);
	open_table(true);
	convert("a", 1, NULL);
	check_query(source.db,
		    "SELECT [count(*), count(x), sum(x.n[1]), count(x.n[2]), sum(x.s::INT)] "
		    "FROM (SELECT unnest(l) x FROM t)",
		    "[100005, 50000, 250025000, 0, 250025000]");
	finish();
}

TEST(files_from_before_migrations_merge_and_are_cut)
{
	create("");
	append("{'n': 1.10}");
	append("'text'");
	open_table(true);
	convert("it's [a]*?", 1, NULL);
	migrate(SCHEMA("'n':" LONG ",'msg':" TEXT));
	append("{'n':5,'msg':'x'}");
	migrate(SCHEMA("'N':" LONG));
	append("{'N':6}");
	migrate(SCHEMA("'N':" LONG ",'n':" LONG));
	append("{'n':4}");
	open_table(true);
	convert("it's abc", 3, NULL);
	migrate(SCHEMA("'late':" OBJECT("'m':" MAP(LONG))));
	open_table(true);
	const char *inputs[] = { in_log("it's [a]*?"), in_log("it's abc") };
	struct sc_parquet_job job = {
		.path = in_log("c"), .from = 1, .end = 6, .inputs = inputs, .input_count = 2
	};

	write_file(job, NULL);
	check_query(source.db, "FROM ids",
		    "streamcast_ts=2 msg=3 n=4 msg_5=5 N_6=6 late=7 m=8 key=9 value=10");
	check_column("n", "[NULL, NULL, 5, NULL, 4]");
	check_query(source.db, "SELECT string_agg(msg) FROM t", "{\"n\": 1.10},\"text\"");
	CHECK(strstr(columns->warning.reason, "'msg' is 'msg_5', 'N' is 'N_6'"));
	job.from = 2;
	write_file(job, "N, n");
	check_column("litelink_offset", "[4, 5, 3, 2]");
	CHECK(file.sort.ids[0] == 6 && file.sort.ids[1] == 4);
	CHECK_INT(sc_columns_sort(columns, "n,n", &file.sort, &err), SC_E_USAGE);
	CHECK_INT(sc_columns_sort(columns, "price", &file.sort, &err), SC_E_USAGE);
	CHECK(strstr(err.next, "msg, n, msg_5"));
	finish();
}

TEST(struct_fields_are_added_and_removed_at_every_depth)
{
	create(SCHEMA("'s':" OBJECT("'e':" LONG) ",'l':" LIST(OBJECT("'a':" LONG ",'b':" LONG))));
	append("{'s':{'e':1},'l':[{'a':2,'b':3}]}");
	open_table(false);
	convert("a", 1, NULL);
	migrate(SCHEMA("'l':" LIST(OBJECT("'c':" LIST(TEXT) ",'b':" LONG)) ",'s':" OBJECT(
		"'E':" LONG ",'e':" LONG)));
	append("{'s':{'e':4,'E':5},'l':[{'b':6,'c':['x']},null]}");
	open_table(false);
	convert("b", 2, NULL);
	const char *inputs[] = { in_log("a"), in_log("b") };

	write_file((struct sc_parquet_job){ .path = in_log("c"),
					    .from = 1,
					    .end = 3,
					    .inputs = inputs,
					    .input_count = 2 },
		   NULL);
	check_query(source.db, "FROM ids", "s=3 e=4 E_11=11 l=5 element=6 a=7 b=8 c=9 element=10");
	check_column("s", "[{'e': 1, 'E_11': NULL}, {'e': 4, 'E_11': 5}]");
	check_column("l", "[[{'a': 2, 'b': 3, 'c': NULL}], [{'a': NULL, 'b': 6, 'c': [x]}, NULL]]");
	finish();
}

TEST(a_retyped_field_keeps_its_name_and_position_and_gets_a_new_id)
{
	create(SCHEMA("'s':" OBJECT("'n':" INT ",'N':" LONG) ",'l':" LIST(
		LIST(LONG)) ",'j':" OBJECT("'f':" FLOAT) ",'d':" INT ",'k':" LONG));
	append("{'s':{'n':1,'N':9007199254740993},'l':[[2],[]],'j':{'f':0.10},'d':-3,'k':4}");
	migrate(SCHEMA("'s':" OBJECT("'n':" INT ",'N':" DOUBLE) ",'l':" LIST(
		LIST(DOUBLE)) ",'j':" OWN("json") ",'d':" OWN("decimal(12,2)") ",'k':" LONG));
	append("{'s':{'N':0.5},'l':[[1.5]],'j':'x','d':'0.25'}");
	open_table(false);
	convert("a", 1, NULL);
	check_query(source.db, "FROM ids",
		    "s=3 n=4 N_5=13 l=14 element=15 element=16 j=17 d=18 k=12");
	check_column("s.N_5", "[9007199254740992.0, 0.5]");
	check_column("l", "[[[2.0], []], [[1.5]]]");
	check_query(source.db, "SELECT string_agg(j) FROM t", "{\"f\":0.10},\"x\"");
	check_column("d", "[-3.00, 0.25]");
	finish();
}

TEST(a_guess_is_replaced_and_its_empty_values_stay_empty)
{
	create(SCHEMA("'a':" OWN("none") ",'a.x':" LONG
					 ",'l':" LIST(OWN("none")) ",'m':" MAP(OWN("none"))));
	append("{'l':[],'m':{}}");
	append("{'l':[null]}");
	migrate(SCHEMA("'a':" OBJECT("'x':" LONG) ",'a.x':" LONG ",'l':" LIST(LONG) ",'m':" OBJECT(
		"'value':" LONG)));
	append("{'a':{'x':1},'l':[2],'m':{'value':3}}");
	open_table(false);
	convert("a", 1, NULL);
	check_column("a_10.x", "[NULL, NULL, 1]");
	check_column("l", "[[], [NULL], [2]]");
	check_column("m", "[{'value': NULL}, NULL, {'value': 3}]");
	finish();
}

TEST(any_name_can_be_a_column)
{
	create("");
	migrate(SCHEMA("'Streamcast_TS':" LONG ",'a\\'.b':" LONG ",'filename':" LONG
		       ",'file_row_number':" LONG ",'x\\u0000y':" LONG ",'__duckdb_field_id':" LONG
		       ",'':" LONG));
	append("{'a\\'.b':1,'filename':2,'file_row_number':3,'':4}");
	open_table(false);
	convert("a", 1, "a\".b");
	check_query(source.db, "FROM ids",
		    "Streamcast_TS_4=4 a\".b=5 filename=6 file_row_number=7 x=8 "
		    "__duckdb_field_id_9=9 _10=10");
	check_column("[\"a\"\".b\", filename, file_row_number, _10]", "[[1, 2, 3, 4]]");
	finish();
}

TEST(a_dotted_name_never_equals_the_path_of_a_nested_field)
{
	create(SCHEMA("'a.x':" LONG
		      ",'a':" OBJECT("'x':" LONG) ",'l':" LIST(LONG) ",'l.element':" LONG));
	open_table(false);
	convert("a", 1, NULL);
	check_query(source.db, "FROM ids", "a.x=3 a_4=4 x=5 l=6 element=7 l_element_8=8");
	finish();
}

TAGGED_TEST(large_rows_are_sorted_beyond_the_memory_limit, "long, asan:release")
{
	struct sc_bytes row = { .max = 1 << 20 };

	create(SCHEMA("'n':" LONG ",'s':" TEXT));
	for (int i = 0; i < 250; i++) {
		sc_bytes_clear(&row);
		sc_bytes_putf(&row, "{\"n\":%d,\"s\":\"%800000d\"}", i * 7 % 250, i);
		append_raw(0, sc_bytes_span(&row));
	}
	sc_bytes_done(&row);
	open_table(true);
	convert("a", 1, "n");
	CHECK(file.sort.ids[0] == 3 &&
	      source.rows_read == 2 * file.rows); /* written and verified */
	check_query(source.db, "SELECT list(n) = range(250) FROM t", "true");
	finish();
}

TAGGED_TEST(the_widest_schema_fits, "release, asan:release")
{
	struct sc_bytes schema = { .max = 1 << 20 }, row = { .max = 1 << 20 };
	char query[700];

	sc_bytes_puts(&schema, "{\"type\":\"object\",\"properties\":{");
	for (int i = 0; i < SC_SCHEMA_COLUMNS_MAX; i++)
		sc_bytes_putf(&schema, "%s\"c%d\":%s", i ? "," : "", i, json(TEXT).data);
	sc_bytes_puts(&schema, "}}");
	log_new_with(&(struct sc_log_settings){ .schema = sc_bytes_span(&schema) });
	writer = open_log(SC_LOG_APPEND);
	CHECK_OK(sc_row_project(sc_log_schema(writer), json("{'c9':'x'}"), &row, &err), &err);
	for (int i = 0; i < 200; i++)
		append_raw(0, sc_bytes_span(&row));
	sc_bytes_done(&schema);
	sc_bytes_done(&row);
	open_table(true);
	convert("a", 1, NULL);
	snprintf(query, sizeof(query), "SELECT num_row_groups FROM parquet_file_metadata('%s')",
		 in_log("a"));
	check_query(source.db, query, "1");
	finish();
}

TEST(statistics_cover_columns_and_struct_fields)
{
	const union sc_iceberg_value one = { .integer = 1 }, three = { .integer = 3 };
	const union sc_iceberg_value a = { .bytes = SC_SPAN("a") }, z = { .bytes = SC_SPAN("z") };
	struct sc_bytes want = { .max = 4096 };

	create(SCHEMA("'none':" BOOL ",'l':" LIST(LONG) ",'s':" OBJECT("'t':" TEXT)));
	append("{'l':[1],'s':{'t':'z'}}");
	append("{}");
	append("{'s':{'t':'a'}}");
	open_table(false);
	convert("a", 1, NULL);
	sc_iceberg_stats_add(&want, &columns->fields[0], 0, &one, &three);
	sc_iceberg_stats_add(&want, &columns->fields[1], 3, NULL, NULL);
	sc_iceberg_stats_add(&want, columns->fields[3].children, 1, &a, &z);
	CHECK(sc_span_equal(file.stats, sc_bytes_span(&want)));
	sc_bytes_done(&want);
	convert("empty", 4, NULL);
	CHECK_INT(file.rows, 0);
	finish();
}

TEST(verification_finds_swapped_values_and_missing_rows)
{
	struct sc_db_text sql = SC_DB_TEXT;

	create(SCHEMA("'n':" LONG));
	append_n(writer, 1, 5000, NULL);
	open_table(true);
	convert("a", 2, NULL);
	CHECK_INT(sc_parquet_verify(parquet, in_log("a"), 1, ALL, &err), SC_E_DATA);
	CHECK(strstr(err.reason, "4999 rows"));
	sc_db_putf(&sql, "COPY (SELECT * REPLACE (if(n < 4, 5 - n, n) AS n) FROM t) TO ");
	sc_db_put_target(&sql, in_log("b.parquet"));
	CHECK_OK(sc_db_run_text(source.db, &sql, "copy", NULL, &err), &err);
	CHECK_INT(sc_parquet_verify(parquet, in_log("b.parquet"), 2, ALL, &err), SC_E_DATA);
	CHECK_OK(sc_parquet_verify(parquet, in_log("b.parquet"), 4, ALL, &err), &err);
	finish();
}

static void check_refused(uint64_t offset, int code, const char *reason)
{
	struct sc_parquet_job job = { .path = in_log("bad"), .from = offset, .end = offset + 1 };

	CHECK_INT(sc_parquet_write(parquet, &job, &file, &err), code);
	CHECK(strstr(err.reason, reason) && access(job.path, F_OK) < 0);
}

TEST(gaps_and_unusable_rows_are_reported)
{
	const char *const bad[] = { "{'n':'1'}", "{'m':1}",   "{'n':1,'m':2}",    "{}",
				    "1",         "{'n':1.5}", "{'n':2147483648}", "{'n':" };

	create(SCHEMA("'n':" INT));
	append_raw(1, json("{'n':1}"));
	append_raw(9, json("{'n':9}"));
	for (size_t i = 0; i < SC_COUNT(bad); i++)
		append_raw(0, json(bad[i]));
	append_raw(UINT64_C(1) << 63, json("{'n':1}"));
	open_table(true);
	check_query(source.db, "SELECT list(n) FROM sc_rows(1, 10)", "[1, 9]");
	CHECK_STR(warning.reason, "no rows from 2 to 8");
	for (size_t i = 0; i < SC_COUNT(bad); i++)
		check_refused(10 + i, SC_E_DATA, "does not match its schema");
	check_refused(UINT64_C(1) << 63, SC_E_DATA, "2^63-1");
	CHECK_OK(sc_log_trim(writer, 9, &err), &err);
	check_refused(1, SC_E_REFUSED, "");
	finish();
}
