/* The SlateDB back end: random operations compared with LMDB, then fencing and visibility. */
#include "../../durable/folder.h"
#include "fixture.h"

#define WRITER ((struct sc_slate_settings){ 0 })
#define READER ((struct sc_slate_settings){ .read_only = true })
#define KEY SC_SPAN("key")

static struct sc_err err;

static void begin(void)
{
	SKIP_UNLESS(sc_slate_load(NULL) == 0);
	folder_new();
}

static void end(struct sc_kv *kv)
{
	sc_kv_close(kv);
	slate_empty_directory(folder);
	rmdir(folder);
}

static struct sc_kv *open_kv(struct sc_slate_settings settings)
{
	struct sc_kv *kv = NULL;

	CHECK_OK(slate_open(folder, 3, settings, &kv, &err), &err);
	return kv;
}

static int store(struct sc_kv *kv, const char *value)
{
	struct sc_kv_txn *txn = NULL;
	int rc = sc_kv_write(kv, &txn, &err);

	if (rc == 0)
		rc = sc_kv_put(txn, 0, KEY, sc_span_str(value), &err);
	if (rc == 0)
		rc = sc_kv_commit(&txn, &err);
	sc_kv_abort(&txn);
	return rc;
}

static void expect(struct sc_kv *kv, const char *want)
{
	struct sc_kv_txn *txn = NULL;
	struct sc_span value;

	CHECK_OK(sc_kv_read(kv, &txn, &err), &err);
	CHECK_INT(sc_kv_get(txn, 0, KEY, &value, &err), 1);
	CHECK_SPAN(value, want);
	CHECK_INT(sc_kv_count(txn, 0), 1);
	sc_kv_abort(&txn);
}

static void walk(struct sc_kv_txn *txn, int table, struct sc_span key, unsigned *seed,
		 struct sc_bytes *trace)
{
	struct sc_kv_cursor *cursor = NULL;
	struct sc_span value;
	int rc;

	CHECK_OK(sc_kv_cursor_open(txn, table, &cursor, &err), &err);
	rc = (rand_r(seed) % 2 ? sc_kv_cursor_seek : sc_kv_cursor_floor)(cursor, key, &key, &value,
									 &err);
	for (int i = 0; i < 4 && rc == 1; i++) {
		SC_BYTES_JOIN(trace, key, SC_SPAN("="), value, SC_SPAN(" "));
		rc = sc_kv_cursor_move(cursor, (enum sc_kv_move)(rand_r(seed) % 4), &key, &value,
				       &err);
	}
	CHECK_OK(rc, &err);
	sc_kv_cursor_close(cursor);
}

static void random_transaction(struct sc_kv *kv, unsigned seed, struct sc_bytes *trace)
{
	bool writes = rand_r(&seed) % 4;
	struct sc_kv_txn *txn = NULL;

	CHECK_OK((writes ? sc_kv_write : sc_kv_read)(kv, &txn, &err), &err);
	for (int i = 0; i < 12; i++) {
		char name = (char)('a' + rand_r(&seed) % 12), *data;
		struct sc_span key = sc_span(&name, 1), value = sc_span("abcdefgh", seed % 8);
		int table = rand_r(&seed) % 2, rc = 0;

		switch (rand_r(&seed) % (writes ? 7 : 3)) {
		case 0:
			rc = sc_kv_get(txn, table, key, &value, &err);
			SC_BYTES_JOIN(trace, value);
			break;
		case 1:
		case 2:
			walk(txn, table, key, &seed, trace);
			break;
		case 3:
			rc = sc_kv_put(txn, table, key, value, &err);
			break;
		case 4:
			CHECK_OK(sc_kv_reserve(txn, table, key, value.len, &data, &err), &err);
			memcpy(data, value.data, value.len);
			break;
		default:
			rc = sc_kv_del(txn, table, key, &err);
		}
		sc_bytes_putf(trace, "(%d %d)", rc, (int)sc_kv_count(txn, table));
	}
	if (rand_r(&seed) % 4)
		CHECK_OK(sc_kv_commit(&txn, &err), &err);
	sc_kv_abort(&txn);
}

TEST(random_transactions_match_lmdb)
{
	static const char *const tables[] = { "a", "b", NULL };
	struct sc_kv *lmdb = NULL, *kv;
	char path[300];

	begin();
	(void)snprintf(path, sizeof(path), "%s/lmdb", folder);
	CHECK_OK(sc_kv_open(path, &(struct sc_kv_options){ .tables = tables }, &lmdb, &err), &err);
	kv = open_kv(WRITER);
	for (unsigned seed = 1; seed <= 300; seed++) {
		char want[2000] = "", got[2000] = "";
		struct sc_bytes trace = sc_bytes_fixed(want, sizeof(want));

		random_transaction(lmdb, seed, &trace);
		trace = sc_bytes_fixed(got, sizeof(got));
		random_transaction(kv, seed, &trace);
		CHECK_STR(got, want);
		if (seed % 110 == 0) {
			sc_kv_close(kv);
			kv = open_kv(WRITER);
		}
	}
	sc_kv_close(lmdb);
	end(kv);
}

TEST(a_second_writer_fences_the_first)
{
	struct sc_kv_txn *txn = NULL;
	struct sc_kv *first, *second;

	begin();
	first = open_kv(WRITER);
	CHECK_OK(store(first, "one"), &err);
	second = open_kv(WRITER);
	CHECK_INT(store(first, "lost"), SC_E_STALE);
	CHECK_INT(sc_kv_slate_check(first, NULL), SC_E_STALE);
	CHECK_INT(sc_kv_read(first, &txn, &err), SC_E_STALE);
	sc_kv_close(first);
	expect(second, "one");
	end(second);
}

TEST(a_reader_sees_commits_and_fences_nobody)
{
	struct sc_kv *writer, *reader;

	begin();
	CHECK_INT(slate_open(folder, 3, READER, &reader, &err), SC_E_NOLOG);
	writer = open_kv(WRITER);
	CHECK_OK(store(writer, "one"), &err);
	CHECK_OK(store(writer, "two"), &err);
	reader = open_kv(READER);
	expect(reader, "two");
	CHECK_INT(store(reader, "no"), SC_E_USAGE);
	CHECK_OK(store(writer, "three"), &err);
	sc_kv_close(reader);
	end(writer);
}

TEST(an_abandoned_write_is_never_visible)
{
	struct sc_kv_txn *txn = NULL;
	struct sc_kv *kv;

	begin();
	kv = open_kv(WRITER);
	CHECK_OK(store(kv, "one"), &err);
	CHECK_OK(sc_kv_write(kv, &txn, &err), &err);
	CHECK_OK(sc_kv_put(txn, 0, KEY, SC_SPAN("two"), &err), &err);
	expect(kv, "one");
	sc_kv_slate_abandon(kv);
	CHECK_INT(sc_kv_commit(&txn, &err), SC_E_UNAVAILABLE);
	sc_kv_close(kv);
	kv = open_kv(WRITER);
	expect(kv, "one");
	end(kv);
}

TEST(only_a_commit_that_writes_starts_the_interval)
{
	struct sc_kv_txn *txn = NULL;
	struct sc_kv *kv;

	begin();
	kv = open_kv((struct sc_slate_settings){ .commit_interval_ms = 3600000 });
	CHECK_OK(sc_kv_write(kv, &txn, &err), &err);
	CHECK_INT(sc_kv_del(txn, 0, KEY, &err), 0);
	CHECK_OK(sc_kv_commit(&txn, &err), &err);
	CHECK_INT(sc_kv_commit_delay_ms(kv), 0);
	CHECK_OK(store(kv, "one"), &err);
	CHECK(sc_kv_commit_delay_ms(kv) > 0);
	end(kv);
}
