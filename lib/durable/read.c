/*
 * read.c: GET and HEAD, in the caller's thread.
 *
 * The official Yjs server adds 1 to the offset of a snapshot. A read therefore treats the position
 * one byte after a message boundary or the tail as that boundary. No real offset is there, because
 * a frame begins with four bytes of length.
 */
#include "base/clock.h"
#include "durable/engine_internal.h"

#define READ_STANDARD (1u << 20)

/* What a read failed with is for the operator; the client may try again. */
static int fail(struct sc_ds_answer *answer, int rc)
{
	sc_ds_answer_busy(answer, "the stream cannot be read now");
	return rc;
}

struct lookup {
	struct sc_span path;
	uint64_t sid; /* 0: by path */
	int64_t now_us;
	/* The results. */
	struct sc_kv_txn *txn;
	struct sc_ds_stream stream, *there; /* NULL: it does not exist */
	int64_t stored_us;                  /* its last access, as stored */
};

static int look_up_once(struct sc_ds *ds, struct lookup *l, struct sc_err *err)
{
	int rc = sc_kv_read(ds->kv, &l->txn, err);

	if (rc == 0)
		rc = l->sid ? sc_ds_load_sid(l->txn, l->sid, &l->stream, err)
			    : sc_ds_load_path(l->txn, l->path, &l->stream, err);
	l->there = rc == 1 ? &l->stream : NULL;
	if (l->there) {
		l->stored_us = l->stream.accessed_us;
		sc_ds_access_see(ds, l->there, l->now_us);
	}
	return rc < 0 ? rc : 0;
}

/* An access leaves memory when it is stored, which can be just after the transaction began. A
 * second transaction then has it. */
static int look_up(struct sc_ds *ds, struct lookup *l, struct sc_err *err)
{
	int rc = look_up_once(ds, l, err);

	if (!l->there || !l->there->life.has_ttl || !sc_ds_stream_expired(l->there, l->now_us))
		return rc;
	sc_kv_abort(&l->txn);
	return look_up_once(ds, l, err);
}

static bool is_just_after_tail(struct sc_span offset, const struct sc_ds_stream *stream)
{
	enum sc_ds_offset_kind kind;
	uint64_t position;

	return offset.data && sc_ds_offset_parse(offset, &kind, &position) &&
	       kind == SC_DS_OFFSET_AT && position == stream->tail + 1;
}

/* The first read: path and offset are settled. true = go on. */
static bool begin(const struct sc_ds_request *request, const struct sc_ds_stream *stream,
		  int64_t now_us, struct sc_ds_reader *reader, struct sc_ds_answer *answer)
{
	struct sc_ds_request corrected = *request;
	char tail[SC_DS_OFFSET_TEXT];
	struct sc_ds_read_plan plan;

	if (stream && is_just_after_tail(request->query.offset, stream)) {
		sc_ds_offset_format(stream->tail, tail);
		corrected.query.offset = sc_span_str(tail);
	}
	if (!sc_ds_read_decide(&corrected, stream, now_us, &plan, answer))
		return false;
	*reader = (struct sc_ds_reader){
		.live = plan.live,
		.now = plan.now,
		.json = sc_ds_type_is_json(stream->type),
		.base64 = !sc_ds_type_is_text(stream->type),
		.sid = stream->sid,
		.at = plan.start,
		.read_bytes = reader->read_bytes,
		.loan = plan.live == SC_DS_SSE ? NULL : reader->loan,
	};
	return true;
}

/* A later read: the stream may have gone. An SSE response just ends then. */
static bool resume(const struct sc_ds_stream *stream, int64_t now_us, struct sc_ds_reader *reader,
		   struct sc_ds_answer *answer)
{
	sc_ds_answer_clear(answer);
	if (stream && !stream->gone && !sc_ds_stream_expired(stream, now_us) &&
	    reader->at >= stream->first)
		return true;
	if (reader->live == SC_DS_SSE) {
		answer->status = 200;
		answer->end = true;
	} else if (stream && !sc_ds_stream_expired(stream, now_us) && !stream->gone) {
		sc_ds_answer_error(answer, 410, "what is at this offset was trimmed");
	} else {
		sc_ds_answer_error(answer, 404, "there is no such stream");
	}
	return false;
}

static int answer_it(const struct sc_ds_request *request, const struct sc_ds_stream *stream,
		     uint64_t end, bool last, int64_t now_us, struct sc_ds_reader *reader,
		     struct sc_ds_answer *answer)
{
	char cursor[SC_DS_CURSOR_TEXT] = "";
	struct sc_ds_read_found found = {
		.live = reader->live,
		.now = reader->now && reader->live == SC_DS_CATCH_UP,
		.start = reader->at,
		.end = end,
		.last = last,
		.again = reader->moved,
		.cursor = cursor,
		.if_none_match = request->if_none_match,
	};
	struct sc_bytes payload = answer->body;
	int rc;

	if (reader->live != SC_DS_CATCH_UP)
		sc_ds_cursor_next(request->query.cursor, now_us, sc_random_below(1u << 30), cursor);
	reader->at = end;
	if (reader->live != SC_DS_SSE)
		return sc_ds_read_answer(stream, &found, answer);
	answer->body.data = NULL;
	answer->body.len = answer->body.cap = 0;
	rc = sc_ds_read_events(stream, &found, sc_span(payload.data, payload.len), answer);
	sc_bytes_done(&payload);
	reader->moved = true;
	return rc;
}

static int read_in(struct sc_ds *ds, const struct lookup *l, const struct sc_ds_request *request,
		   struct sc_ds_reader *reader, bool last, struct sc_ds_answer *answer,
		   struct sc_err *err)
{
	struct sc_ds_pages pages = { .body = &answer->body };
	uint64_t end;
	const struct sc_ds_stream *there = l->there;
	int64_t now_us = l->now_us;
	int rc;

	if (reader->started ? !resume(there, now_us, reader, answer)
			    : !begin(request, there, now_us, reader, answer))
		return 0;
	/* A remote cursor frees each run when it moves on. */
	pages.loan = sc_kv_is_remote(ds->kv) ? NULL : reader->loan;
	pages.json = reader->json;
	pages.limit = ds->set.read_bytes ? ds->set.read_bytes : READ_STANDARD;
	if (reader->read_bytes && reader->read_bytes < pages.limit)
		pages.limit = reader->read_bytes;
	rc = sc_ds_runs_read(l->txn, there, reader->at, &pages, &end, err);
	if (rc == 0 && !reader->started && reader->at > there->first) {
		reader->at--; /* perhaps one byte after a boundary */
		rc = sc_ds_runs_read(l->txn, there, reader->at, &pages, &end, err);
	}
	if (rc == 0) {
		sc_ds_answer_error(answer, 400, "offset is inside a message");
		return 0;
	}
	if (rc > 0)
		rc = sc_ds_access_note(ds, there, l->stored_us, now_us, err);
	if (rc < 0)
		return rc;
	reader->started = true;
	atomic_fetch_add(&ds->reads, 1);
	atomic_fetch_add(&ds->read_bytes, pages.loan ? pages.loan->bytes : answer->body.len);
	rc = answer_it(request, there, end, last, now_us, reader, answer);
	return rc < 0 ? sc_err_nomem(err, "cannot read a stream") : 0;
}

/* A loan that stands takes the transaction along. Where the body is not sent, it was empty. */
static void settle_loan(struct sc_ds_reader *reader, bool sent, const struct sc_ds_answer *answer,
			struct sc_kv_txn **txn)
{
	struct sc_ds_loan *loan = reader->loan;

	if (!loan)
		return;
	if (!sent)
		loan->bytes = loan->count = 0;
	if (!sc_ds_loan_settle(loan, &answer->body))
		return;
	loan->txn = *txn;
	*txn = NULL;
}

int sc_ds_read(struct sc_ds *ds, const struct sc_ds_request *request, struct sc_ds_reader *reader,
	       bool last, struct sc_ds_answer *answer, struct sc_err *err)
{
	struct lookup l = { .path = request->path,
			    .sid = reader->started ? reader->sid : 0,
			    .now_us = request->now_us ? request->now_us : sc_wall_us() };
	int rc;

	sc_ds_answer_clear(answer);
	if (reader->loan)
		reader->loan->bytes = reader->loan->count = 0;
	rc = look_up(ds, &l, err);
	if (rc == 0)
		rc = read_in(ds, &l, request, reader, last, answer, err);
	rc = sc_kv_confirm(ds->kv, rc, err);
	settle_loan(reader, rc == 0 && answer->status == 200, answer, &l.txn);
	sc_kv_abort(&l.txn);
	return rc < 0 ? fail(answer, rc) : 0;
}

int sc_ds_head(struct sc_ds *ds, struct sc_span path, struct sc_ds_answer *answer,
	       struct sc_err *err)
{
	struct lookup l = { .path = path, .now_us = sc_wall_us() };
	int rc = look_up(ds, &l, err);

	if (rc == 0 && sc_ds_head_answer(l.there, l.now_us, answer) < 0)
		rc = sc_err_nomem(err, "cannot read a stream's metadata");
	sc_kv_abort(&l.txn);
	rc = sc_kv_confirm(ds->kv, rc, err);
	return rc < 0 ? fail(answer, rc) : 0;
}
