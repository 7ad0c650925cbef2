/* slatedb/txn.c: transactions, reads and scans. */
#include <poll.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/endian.h"
#include "slatedb/db_internal.h"
#include "slatedb/value.h"

#define CLOSING_MS 500
#define READ "cannot read"
#define WRITE "cannot write to"
#define BYTES_PER_TIMEOUT (16U << 20)
#define READ_AHEAD_BYTES (1U << 20)
#define CLOCK_KEY SC_SPAN("T") /* every commit writes it, so that it has the time of the last */
#define CLOCK_SLACK_MS 1000    /* SlateDB waits for twice as long */

enum { ISOLATION_SNAPSHOT = 1 };
enum { DURABILITY_MEMORY = 2 };
enum { ASCENDING = 1, DESCENDING };

/* The three kinds of transaction are different types with the same read methods. */
static const struct {
	const struct sc_ffi_object *object;
	uint64_t (**get)(uint64_t, sc_ffi_buffer);
	uint64_t (**scan)(uint64_t, sc_ffi_buffer, sc_ffi_buffer);
} kinds[] = {
#define KIND(type) \
	&sc_slate_api.type, &sc_slate_api.type##_get, &sc_slate_api.type##_scan_with_options
	[SC_SLATE_READER] = { KIND(dbreader) },
	[SC_SLATE_SNAPSHOT] = { KIND(dbsnapshot) },
	[SC_SLATE_WRITE] = { KIND(dbtransaction) },
};

static uint64_t clone_handle(const struct sc_slate_txn *txn)
{
	return kinds[txn->kind].object->clone(txn->handle, SC_FFI_INFALLIBLE);
}

/* Returns RC, or on failure the most informative error: the one that poisoned the database. */
static int result(const struct sc_slate_txn *txn, int rc, const struct sc_err *cause,
		  struct sc_err *err)
{
	if (rc >= 0)
		return rc;
	if (txn->kind == SC_SLATE_WRITE || rc == SC_E_STALE)
		sc_slate_poison(txn->db, cause);
	if (txn->db->poisoned)
		return sc_slate_failure(txn->db, err);
	if (err)
		*err = *cause;
	return rc;
}

int sc_slate_read(struct sc_slate *db, struct sc_slate_txn *ret_txn, struct sc_err *err)
{
	struct sc_ffi_call call = sc_slate_call(db, READ, err);

	*ret_txn = (struct sc_slate_txn){ .db = db, .kind = SC_SLATE_SNAPSHOT };
	if (db->poisoned)
		return sc_slate_failure(db, err);
	if (!db->read_only)
		return sc_ffi_await_handle(&call, SC_FFI_CALL(db, snapshot, db->handle),
					   &ret_txn->handle);
	ret_txn->kind = SC_SLATE_READER;
	ret_txn->handle = SC_FFI_CLONE(dbreader, db->handle);
	return 0;
}

int sc_slate_write(struct sc_slate *db, struct sc_slate_txn *ret_txn, struct sc_err *err)
{
	struct sc_err cause;
	struct sc_ffi_call call = sc_slate_call(db, WRITE, db->read_only ? err : &cause);
	int rc = sc_slate_failure(db, err);

	*ret_txn = (struct sc_slate_txn){ .db = db, .kind = SC_SLATE_WRITE };
	if (rc < 0)
		return rc;
	if (db->read_only)
		return sc_ffi_fail(&call, SC_E_USAGE, "it was opened for reading only");
	rc = sc_ffi_await_handle(
		&call, SC_FFI_CALL(db, begin, db->handle, sc_ffi_int(4, ISOLATION_SNAPSHOT)),
		&ret_txn->handle);
	return result(ret_txn, rc, &cause, err);
}

struct sc_slate_txn sc_slate_share(const struct sc_slate_txn *txn)
{
	return (struct sc_slate_txn){ .db = txn->db,
				      .handle = clone_handle(txn),
				      .kind = txn->kind };
}

void sc_slate_end(struct sc_slate_txn *txn)
{
	if (txn->handle)
		kinds[txn->kind].object->release(txn->handle, SC_FFI_INFALLIBLE);
	txn->handle = 0;
}

int64_t sc_slate_commit_delay_ms(struct sc_slate *db)
{
	int64_t left_us = db->next_commit_us - sc_mono_us();

	return left_us > 0 ? (left_us + 999) / 1000 : 0;
}

/* SlateDB's commit only reaches memory. WRITTEN is its optional WriteHandle. */
static int make_durable(struct sc_slate *db, struct sc_ffi_call *call, sc_ffi_buffer written)
{
	uint64_t handle;
	int rc;

	if (written.len != 9)
		return sc_ffi_fail(call, SC_E_INTERNAL, "the transaction is empty");
	handle = sc_get_be64(written.data + 1);
	rc = sc_ffi_await(call, SC_FFI_CALL(db, flush, db->handle));
	if (rc == 0)
		rc = sc_ffi_await(call, SC_FFI_CALL(writehandle, await_durable, handle));
	SC_FFI_FREE(writehandle, handle);
	return rc;
}

/* A call that races the end of the WAL's task gets only "wal unavailable". The real cause follows. */
static int await_closing(struct sc_slate *db, struct sc_err *cause)
{
	int rc = 0;

	for (int ms = 0; ms < CLOSING_MS && (rc = sc_slate_check(db, cause)) == 0; ms++)
		poll(NULL, 0, 1);
	return rc < 0 ? rc : SC_E_UNAVAILABLE;
}

int sc_slate_commit(struct sc_slate_txn *txn, struct sc_slate_txn *ret_snapshot, struct sc_err *err)
{
	struct sc_slate *db = txn->db;
	struct sc_err cause;
	struct sc_ffi_call call = sc_slate_call(db, "cannot commit to", &cause);
	sc_ffi_buffer written = { 0 };
	int rc = sc_slate_failure(db, &cause);

	call.timeout_ms *= (int64_t)(1 + txn->bytes / BYTES_PER_TIMEOUT);
	db->next_commit_us = sc_mono_us() + db->commit_interval_ms * 1000;
	if (rc == 0)
		rc = sc_slate_put(txn, CLOCK_KEY, SC_SPAN(""), &cause);
	if (rc == 0)
		rc = sc_ffi_await_buffer(&call, SC_FFI_CALL(dbtransaction, commit, txn->handle),
					 &written);
	/* A database can lack CLOCK_KEY, so the open may not have noticed. */
	if (rc == SC_E_TIMEOUT)
		sc_err_next(&cause, "check that the clocks of all nodes agree, and that the bucket "
				    "is reachable");
	if (rc == 0)
		rc = make_durable(db, &call, written);
	if (rc == SC_E_UNAVAILABLE)
		rc = await_closing(db, &cause);
	if (rc == 0)
		rc = sc_slate_read(db, ret_snapshot, &cause);
	if (rc == 0)
		sc_slate_memtable_add(db, txn->bytes);
	sc_ffi_free(&written);
	return result(txn, rc, &cause, err);
}

static int await_row(struct sc_slate_txn *txn, uint64_t future, bool has_key,
		     struct sc_slate_row *ret_row, struct sc_err *err)
{
	struct sc_err cause;
	struct sc_ffi_call call = sc_slate_call(txn->db, READ, &cause);
	struct sc_slate_row row = { 0 };
	struct sc_span rest;
	int rc = sc_ffi_await_buffer(&call, future, &row.memory);

	if (rc < 0 || !row.memory.data[0]) {
		sc_slate_row_done(&row);
		return result(txn, rc, &cause, err);
	}
	rest = sc_span(row.memory.data + 1, row.memory.len - 1);
	if (has_key)
		row.key = sc_ffi_take_bytes(&rest);
	rc = sc_slate_value_decode(sc_ffi_take_bytes(&rest), &row.value, &row.decompressed, &cause);
	if (rc < 0) {
		sc_slate_row_done(&row);
		return result(txn, rc, &cause, err);
	}
	sc_ffi_take_int(&rest, 8); /* its sequence number */
	row.written_ms = (int64_t)sc_ffi_take_int(&rest, 8);
	*ret_row = row;
	return 1;
}

int sc_slate_check_clock(struct sc_slate *db, int64_t wait_ms, struct sc_err *err)
{
	uint64_t future = SC_FFI_CALL(db, get_key_value, db->handle, sc_ffi_bytes(CLOCK_KEY));
	struct sc_slate_row row = { 0 };
	int rc = await_row(&(struct sc_slate_txn){ .db = db }, future, true, &row, err);
	int64_t behind_ms = row.written_ms - sc_wall_us() / 1000;
	char written[SC_TIME_TEXT];

	sc_slate_row_done(&row);
	if (rc <= 0 || behind_ms <= CLOCK_SLACK_MS)
		return rc < 0 ? rc : 0;
	sc_time_text(row.written_ms * 1000, written);
	sc_err_set(err, wait_ms && behind_ms > wait_ms ? SC_E_CONFIG : SC_E_UNAVAILABLE, WRITE,
		   "this machine's clock is behind its last commit, which is dated %s", written);
	sc_err_on(err, "database", db->place.shown);
	return sc_err_next(err, SC_SLATE_CLOCK_ADVICE);
}

int sc_slate_get(struct sc_slate_txn *txn, struct sc_span key, struct sc_slate_row *ret_row,
		 struct sc_err *err)
{
	return await_row(txn, (*kinds[txn->kind].get)(clone_handle(txn), sc_ffi_bytes(key)), false,
			 ret_row, err);
}

void sc_slate_row_done(struct sc_slate_row *row)
{
	sc_ffi_free(&row->memory);
	free(row->decompressed);
	row->decompressed = NULL;
}

/* Without a VALUE, deletes KEY. */
static int change(struct sc_slate_txn *txn, struct sc_span key, const struct sc_span *value,
		  struct sc_err *err)
{
	struct sc_err cause;
	struct sc_ffi_call call = sc_slate_call(txn->db, WRITE, &cause);
	uint64_t future;

	if (txn->kind != SC_SLATE_WRITE)
		return sc_err_set(err, SC_E_INTERNAL, "cannot write",
				  "the transaction is read-only");
	if (value)
		future = SC_FFI_CALL(dbtransaction, put, txn->handle, sc_ffi_bytes(key),
				     sc_ffi_bytes(*value));
	else
		future = SC_FFI_CALL(dbtransaction, delete, txn->handle, sc_ffi_bytes(key));
	txn->bytes += key.len + (value ? value->len : 0);
	return result(txn, sc_ffi_await(&call, future), &cause, err);
}

int sc_slate_put(struct sc_slate_txn *txn, struct sc_span key, struct sc_span value,
		 struct sc_err *err)
{
	struct sc_err cause;
	char *memory = NULL;
	int rc = sc_slate_value_encode(value, &value, &memory, &cause);

	rc = rc < 0 ? result(txn, rc, &cause, err) : change(txn, key, &value, err);
	free(memory);
	return rc;
}

int sc_slate_delete(struct sc_slate_txn *txn, struct sc_span key, struct sc_err *err)
{
	return change(txn, key, NULL, err);
}

static void put_bound(sc_ffi_buffer *bounds, struct sc_span key, bool inclusive)
{
	sc_ffi_put_int(bounds, 1, true);
	sc_ffi_put_bytes(bounds, key);
	sc_ffi_put_int(bounds, 1, inclusive);
}

int sc_slate_scan(struct sc_slate_txn *txn, const struct sc_slate_range *range, uint64_t *ret_scan,
		  struct sc_err *err)
{
	struct sc_err cause;
	struct sc_ffi_call call = sc_slate_call(txn->db, READ, &cause);
	sc_ffi_buffer bounds = sc_ffi_new(12 + range->low.len + range->high.len);
	sc_ffi_buffer options = sc_ffi_new(29);
	uint64_t future;

	put_bound(&bounds, range->low, range->with_low);
	put_bound(&bounds, range->high, range->with_high);
	sc_ffi_put_int(&options, 4, DURABILITY_MEMORY); /* the snapshot limits what is visible */
	sc_ffi_put_int(&options, 1, false);             /* uncommitted rows */
	sc_ffi_put_int(&options, 8, range->read_ahead ? READ_AHEAD_BYTES : 1);
	sc_ffi_put_int(&options, 1, true); /* cache the blocks */
	sc_ffi_put_int(&options, 8, 1);    /* concurrent fetches */
	sc_ffi_put_int(&options, 1, true);
	sc_ffi_put_int(&options, 4, range->descending ? DESCENDING : ASCENDING);
	sc_ffi_put_int(&options, 2, 0); /* no filter context, no tracing */
	future = (*kinds[txn->kind].scan)(clone_handle(txn), bounds, options);
	return result(txn, sc_ffi_await_handle(&call, future, ret_scan), &cause, err);
}

int sc_slate_next(struct sc_slate_txn *txn, uint64_t scan, struct sc_slate_row *ret_row,
		  struct sc_err *err)
{
	return await_row(txn, SC_FFI_CALL(dbiterator, next, scan), true, ret_row, err);
}

void sc_slate_scan_done(uint64_t *scan)
{
	if (*scan)
		SC_FFI_FREE(dbiterator, *scan);
	*scan = 0;
}
