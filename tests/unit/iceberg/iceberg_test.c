/* Commits, recovery and expiry in a directory. The data files are not real Parquet. */
#include <time.h>

#include "../log/die.h"
#include "iceberg/iceberg_internal.h"

#define HOUR SC_ICEBERG_GRACE_US
#define ZEROS "0000000000000000000000000000000"
#define STREAM_HINT "trades" SC_ICEBERG_STREAM_HINT

static const struct sc_iceberg_field fields[] = {
	{ .id = 1, .name = "litelink_offset", .type = SC_ICEBERG_LONG, .required = true },
	{ .id = 2, .name = "streamcast_ts", .type = SC_ICEBERG_LONG, .required = true },
	{ .id = 3, .name = "price", .type = SC_ICEBERG_DOUBLE },
};
static struct sc_iceberg_options options;
static struct sc_store *store;
static struct sc_iceberg *table;
static int64_t now_us;

static int64_t wall_us(void)
{
	return now_us;
}

static int reopen(bool write)
{
	sc_iceberg_close(table);
	table = NULL;
	options.write = write;
	return sc_iceberg_open(store, &options, &table, &err);
}

static void start(void)
{
	const char *tmp = getenv("TMPDIR"), *url = log_dir;
	char buffer[SC_STORE_URL_SIZE];

	snprintf(log_dir, sizeof(log_dir), "%s/sc iceberg.XXXXXX", tmp ? tmp : "/tmp");
	CHECK(mkdtemp(log_dir));
	snprintf(log_path, sizeof(log_path), "%s/trades", log_dir);
	CHECK_OK(sc_store_locate(&url, buffer, &err), &err);
	CHECK_OK(sc_store_open(url, NULL, &store, &err), &err);
	options = (struct sc_iceberg_options){ .prefix = "trades/", .stream_id = "one" };
	now_us = (int64_t)time(NULL) * 1000000 + HOUR; /* later than any file's time */
	sc_clock_set(wall_us, NULL);
	CHECK_OK(reopen(true), &err);
}

static void finish(void)
{
	sc_iceberg_close(table);
	table = NULL;
	sc_store_close(store);
	log_done();
}

static void store_text(const char *name, const char *text)
{
	CHECK_OK(sc_iceberg_put(table, name, sc_span_str(text), NULL, NULL, &err), &err);
}

static char *contents(const char *name)
{
	static char text[1 << 16];
	FILE *file = fopen(in_log(name), "r");

	CHECK(file);
	text[fread(text, 1, sizeof(text) - 1, file)] = '\0';
	fclose(file);
	return text;
}

static char *metadata(void)
{
	struct sc_iceberg_name name = sc_iceberg_name(SC_ICEBERG_VERSION, table->view.version, 0);

	return contents(name.text);
}

static bool present(const char *name)
{
	return access(in_log(name), F_OK) == 0;
}

static struct usage {
	int64_t files, bytes;
} usage(const char *directory)
{
	struct usage total = { 0 };
	DIR *dir = opendir(in_log(directory));
	struct dirent *entry;
	struct stat st;

	while (dir && (entry = readdir(dir)))
		if (fstatat(dirfd(dir), entry->d_name, &st, 0) == 0 && S_ISREG(st.st_mode)) {
			total.files++;
			total.bytes += st.st_size;
		}
	if (dir)
		closedir(dir);
	return total;
}

static int add_to(struct sc_iceberg *t, uint64_t first, uint64_t last)
{
	struct sc_iceberg_file file = { .first = first,
					.last = last,
					.rows = last - first + 1,
					.size = 4,
					.min_us = -5,
					.stats = SC_SPAN("[2,0,null,null,null]") };
	struct sc_iceberg_change change = { fields, 2, .add = &file, .add_count = 1 };
	int rc;

	sc_iceberg_file_name(&file);
	rc = sc_iceberg_put(t, file.name, SC_SPAN("PAR1"), NULL, NULL, &err);
	return rc < 0 ? rc : sc_iceberg_commit(t, &change, &err);
}

static void add(uint64_t first, uint64_t last)
{
	CHECK_OK(add_to(table, first, last), &err);
}

static void commit(struct sc_iceberg_change change)
{
	CHECK_OK(sc_iceberg_commit(table, &change, &err), &err);
}

static int announce(uint64_t start_offset, const char *schema)
{
	struct sc_iceberg_stream stream = { "trades", sc_span_str(schema), start_offset, false };

	return sc_iceberg_announce(table, &stream, &err);
}

static int64_t expire_after(int64_t wait_us)
{
	int64_t due_us;

	now_us += wait_us;
	CHECK_OK(sc_iceberg_expire(table, HOUR, &due_us, &err), &err);
	return due_us;
}

static void expire_all(void)
{
	int64_t due_us = expire_after(HOUR);

	for (int i = 0; due_us; i++) {
		CHECK(i < 5 && due_us > now_us);
		due_us = expire_after(due_us - now_us);
	}
}

/* Also checks that no snapshot has lost its manifests. */
static void check_readable(void)
{
	CHECK_OK(reopen(false), &err);
	CHECK_OK(sc_iceberg_verify(table, true, &err), &err);
	for (size_t i = 0; i < table->state.snapshot_count; i++) {
		const struct sc_iceberg_snapshot *s = &table->state.snapshots[i];

		CHECK(present(sc_iceberg_name(SC_ICEBERG_MANIFEST, s->sequence, s->id).text));
		CHECK(present(sc_iceberg_name(SC_ICEBERG_MANIFEST_LIST, s->sequence, s->id).text));
	}
}

TEST(files_are_appended_replaced_and_dropped)
{
	start();
	CHECK_INT(table->view.version, 0);
	add(11, 20);
	add(1, 10);
	add(21, 30);
	add(1, 20);
	CHECK(strstr(metadata(), "\"operation\":\"replace\""));
	add(6, 20);
	CHECK(strstr(metadata(), "\"operation\":\"overwrite\""));
	commit((struct sc_iceberg_change){ .drop = table->view.files + 1, .drop_count = 1 });
	CHECK(strstr(metadata(), "\"operation\":\"delete\""));
	commit((struct sc_iceberg_change){ fields, 2, .add = table->view.files, .add_count = 1 });
	CHECK_STR(contents(SC_ICEBERG_HINT), ZEROS "6");
	check_readable();
	CHECK(table->view.file_count == 1 && table->view.rows == 15 && table->view.end == 21);
	CHECK(table->view.files[0].min_us == -5 && table->view.files[0].sequence == 5);
	CHECK_SPAN(table->view.files[0].stats, "[2,0,null,null,null]");
	finish();
}

TEST(schemas_and_sort_orders_keep_their_ids)
{
	start();
	commit((struct sc_iceberg_change){ fields, 2, .sort = { { 2 } } });
	commit((struct sc_iceberg_change){ fields, 3, .sort = { { 3, 2 } } });
	CHECK(strstr(metadata(), "\"default-sort-order-id\":2"));
	CHECK_OK(reopen(true), &err);
	commit((struct sc_iceberg_change){ fields, 3, .sort = { { 2 } } });
	CHECK(strstr(metadata(), "\"default-sort-order-id\":1"));
	CHECK(strstr(metadata(), "\"last-column-id\":3,\"current-schema-id\":1"));
	finish();
}

TEST(a_moved_table_forgets_its_old_location)
{
	start();
	add(1, 10);
	CHECK_INT(rename(log_path, in_log("../moved")), 0);
	snprintf(log_path, sizeof(log_path), "%s/moved", log_dir);
	options.prefix = "moved/";
	check_readable();
	CHECK_OK(reopen(true), &err);
	CHECK(table->view.moved);
	commit((struct sc_iceberg_change){ 0 });
	CHECK(!table->view.moved && table->view.rows == 10 && table->state.snapshot_count == 1);
	CHECK(strstr(metadata(), "/sc iceberg.") && !strstr(metadata(), "/trades"));
	finish();
}

TEST(a_writer_repairs_the_hint)
{
	static const char *const hints[] = { ZEROS "1", ZEROS "9", "v9", "2", "", "nonsense" };

	start();
	add(1, 10);
	add(11, 20);
	for (size_t i = 0; i < SC_COUNT(hints); i++) {
		store_text(SC_ICEBERG_HINT, hints[i]);
		CHECK_INT(reopen(false), i ? SC_E_DATA : 0);
		CHECK_OK(reopen(true), &err);
		CHECK_STR(contents(SC_ICEBERG_HINT), ZEROS "2");
	}
	finish();
}

TEST(an_outdated_writer_changes_nothing)
{
	struct sc_iceberg *old;
	int64_t due_us;

	start();
	add(1, 10);
	CHECK_OK(sc_iceberg_open(store, &options, &old, &err), &err);
	add(11, 20);
	CHECK_INT(sc_iceberg_expire(old, 0, &due_us, &err), SC_E_BUSY);
	CHECK_INT(add_to(old, 11, 15), SC_E_BUSY);
	expire_all(); /* deletes version 2, so that only the hint stops it */
	CHECK_INT(add_to(old, 11, 15), SC_E_BUSY);
	sc_iceberg_close(old);
	CHECK_OK(reopen(true), &err);
	check_readable();
	CHECK_INT(table->view.rows, 20);
	finish();
}

static int fenced(void *arg, struct sc_err *error)
{
	(void)arg;
	return sc_err_set(error, SC_E_STALE, "cannot write", "fenced");
}

TEST(the_fence_stops_every_change)
{
	int64_t due_us;

	start();
	add(1, 10);
	options.fence = fenced;
	CHECK_OK(reopen(true), &err);
	CHECK_INT(add_to(table, 11, 20), SC_E_STALE);
	CHECK_INT(announce(1, "{}"), SC_E_STALE);
	CHECK_INT(sc_iceberg_expire(table, 0, &due_us, &err), SC_E_STALE);
	CHECK_INT(sc_iceberg_destroy(store, &options, &err), SC_E_STALE);
	CHECK(usage("data").files == 2 && !present("metadata/v2.metadata.json"));
	finish();
}

static void check_refused(const char *reason)
{
	int64_t files = usage("metadata").files;

	CHECK_INT(reopen(true), SC_E_CONFIG);
	CHECK(strstr(err.reason, reason));
	CHECK_INT(sc_iceberg_destroy(store, &options, &err), SC_E_CONFIG);
	CHECK_INT(usage("metadata").files, files);
	finish();
}

TEST(newer_and_foreign_tables_are_refused)
{
	start();
	store_text("metadata/v1.metadata.json", "{\"properties\":{\"sc.format\":\"5\"}}");
	check_refused("table format 5");
	start();
	store_text("metadata/00001-abc.metadata.json", "{}");
	check_refused("another program");
	start();
	store_text("metadata/v1.metadata.json", "not JSON");
	check_refused("another program");
	start();
	add(1, 10);
	store_text("metadata/v2.metadata.json", metadata());
	check_refused("another program");
	start();
	add(1, 10);
	options.stream_id = "two";
	check_refused("another stream");
}

TEST(damage_is_reported_by_name)
{
	for (int kind = SC_ICEBERG_DATA; kind <= SC_ICEBERG_MANIFEST_LIST; kind++) {
		struct sc_iceberg_name name;
		int rc;

		start();
		add(1, 10);
		name = kind == SC_ICEBERG_DATA ? sc_iceberg_name_parse(table->view.files[0].name)
					       : sc_iceberg_name(kind, 1, table->state.id);
		CHECK_INT(truncate(in_log(name.text), 3), 0);
		rc = reopen(false);
		CHECK_INT(rc < 0 ? rc : sc_iceberg_verify(table, true, &err), SC_E_DATA);
		CHECK(strstr(err.reason, name.text));
		CHECK_OK(sc_iceberg_destroy(store, &options, &err), &err);
		CHECK(!present("data") && !present("metadata"));
		finish();
	}
}

TEST(every_changed_bit_of_a_file_list_is_detected)
{
	struct sc_span text;

	start();
	add(1, 10);
	text = sc_bytes_span(&table->state.text);
	for (size_t bit = 0; bit < 8 * text.len; bit++) {
		struct sc_iceberg_state state = { .text.max = text.len };

		CHECK_INT(sc_bytes_put(&state.text, text.data, text.len), 0);
		state.text.data[bit / 8] = (char)(text.data[bit / 8] ^ 1 << bit % 8);
		CHECK_INT(sc_iceberg_state_parse(&state), SC_E_DATA);
		sc_iceberg_state_done(&state);
	}
	finish();
}

/* These make the version look like that of a newer release or another program. */
TEST(a_writer_replaces_a_version_that_differs_from_its_copy)
{
	static const char *const texts[] = { "{\"properties\":{\"sc.format\":\"7\"}}", "{}", "" };

	for (size_t i = 0; i < SC_COUNT(texts); i++) {
		start();
		add(1, 10);
		store_text("metadata/v1.metadata.json", texts[i]);
		CHECK_OK(reopen(true), &err);
		CHECK(!sc_iceberg_repaired(table));
		commit((struct sc_iceberg_change){ 0 });
		CHECK(sc_iceberg_repaired(table));
		check_readable();
		CHECK(table->view.version == 2 && table->view.rows == 10);
		finish();
	}
}

TEST(a_writer_without_the_file_list_continues_from_the_previous_version)
{
	for (uint64_t versions = 1; versions <= 2; versions++) {
		start();
		for (uint64_t i = 0; i < versions; i++)
			add(10 * i + 1, 10 * i + 10);
		store_text(sc_iceberg_name(SC_ICEBERG_FILE_LIST, versions, table->state.id).text,
			   "");
		CHECK_OK(reopen(true), &err);
		CHECK_INT(table->view.rows, 10 * (versions - 1));
		add(10 * versions - 9, 10 * versions);
		check_readable();
		CHECK(table->view.version == versions + 1 && table->view.rows == 10 * versions);
		finish();
	}
}

TEST(the_grace_period_starts_when_a_file_is_replaced)
{
	start();
	add(1, 10);
	CHECK_INT(expire_after(5 * HOUR), 0);
	add(1, 20);
	CHECK_INT(expire_after(0), now_us + HOUR / 4);
	expire_after(HOUR / 4);
	expire_after(HOUR - 1);
	CHECK(usage("data").files == 2 && table->state.snapshot_count == 2);
	expire_after(HOUR / 4);
	CHECK(usage("data").files == 1 && table->state.snapshot_count == 1);
	check_readable();
	finish();
}

TEST(other_files_are_never_deleted)
{
	static const char *const names[] = {
		"data/mine.parquet",
		"data/1-2-0123456789abcdef.parquet",
		"data/00000000000000000001-00000000000000000002-0123456789abcdef.parquet.bak",
		"metadata/snap-1.avro",
		"metadata/v01.metadata.json",
		"metadata/1.metadata.json",
		"trades.metadata/00001-0123456789abcdef0123456789abcdef.metadata.json",
		"trades.metadata/version-hint.text",
	};

	start();
	add(1, 10);
	for (size_t i = 0; i < SC_COUNT(names); i++)
		store_text(names[i], "mine");
	CHECK_INT(announce(1, "{}"), SC_E_CONFIG);
	for (int i = 0; i < SC_ICEBERG_VERSIONS_MAX; i++)
		add(1, 10);
	expire_all();
	CHECK_OK(sc_iceberg_destroy(store, &options, &err), &err);
	for (size_t i = 0; i < SC_COUNT(names); i++)
		CHECK_STR(contents(names[i]), "mine");
	CHECK_INT(usage("data").files + usage("metadata").files, 6);
	finish();
}

static const char *announced(void)
{
	char name[200];

	snprintf(name, sizeof(name), "trades.metadata/%.100s", contents(STREAM_HINT));
	return contents(name);
}

TEST(an_announcement_is_replaced_and_withdrawn)
{
	start();
	add(1, 10);
	for (uint64_t offset = 1; offset <= 5; offset++)
		CHECK_OK(announce(offset, "{}"), &err);
	CHECK(strstr(announced(), "\"start_offset\":5"));
	CHECK(strstr(announced(), "streamcast_ts"));
	commit((struct sc_iceberg_change){ .fields = fields, .field_count = 1 });
	CHECK_OK(announce(5, "{}"), &err);
	CHECK(!strstr(announced(), "streamcast_ts"));
	CHECK_INT(usage("trades.metadata").files, 3);
	CHECK_OK(announce(5, ""), &err);
	CHECK(!present("trades.metadata"));
	finish();
}

/* Creates a table, replaces its file, expires the old one and deletes the table. */
static int life_cycle(void)
{
	int64_t due_us;
	int rc = 0;

	counting = true;
	for (uint64_t i = 1; rc == 0 && i <= 2; i++) {
		rc = add_to(table, 1, 10 * i);
		if (rc == 0)
			rc = announce(i, "{}");
	}
	if (rc == 0)
		rc = sc_iceberg_expire(table, 0, &due_us, &err);
	return rc < 0 ? rc : sc_iceberg_destroy(store, &options, &err);
}

static void recover(bool through)
{
	check_readable();
	CHECK(!through || !table->view.version);
	CHECK_INT(table->view.rows, table->view.version < 2 ? 10 * table->view.version : 20);
	if (present(STREAM_HINT))
		CHECK(table->view.version && strstr(announced(), "live_log"));
	CHECK_OK(reopen(true), &err);
	CHECK_OK(sc_iceberg_verify(table, true, &err), &err);
	add(1, 30);
	expire_all();
	check_readable();
	CHECK_INT(usage("data").files, 1);
	CHECK_INT(usage("metadata").files, 8);
	finish();
}

TAGGED_TEST(a_kill_or_failure_at_any_step_leaves_a_readable_table, "long, asan:release")
{
	each_call(DIE, 100, start, life_cycle, recover);
	each_call(TEAR, 20, start, life_cycle, recover);
	each_call(FAIL_ONCE, 100, start, life_cycle, recover);
}

static int64_t writes;

static void count_write(void)
{
	writes++;
}

/* Returns the number of calls that changed a file. */
static int64_t rounds(int count, int64_t interval_us)
{
	writes = 0;
	before_call = count_write;
	while (count-- > 0) {
		add(1, 10);
		expire_after(interval_us);
	}
	before_call = NULL;
	return writes;
}

static void check_steady(int64_t interval_us, int64_t data_min, int64_t data_max)
{
	struct usage early, late;
	int64_t cost;

	start();
	rounds(100, interval_us);
	cost = rounds(150, interval_us);
	early = usage("metadata");
	rounds(600, interval_us);
	CHECK(rounds(150, interval_us) <= cost);
	late = usage("metadata");
	CHECK(late.files <= early.files && late.bytes <= early.bytes + early.bytes / 50);
	CHECK(usage("data").files >= data_min && usage("data").files <= data_max);
	check_readable();
	finish();
}

TAGGED_TEST(metadata_and_work_stop_growing, "release, asan:release")
{
	check_steady(1000, 1000, 1000);
	check_steady(HOUR / 60, 60, 91);
}
