/* cast/client/session_archive.c: the part of a session that reads the archive, and where it ends. */
#include "base/plural.h"
#include "cast/client/session_internal.h"
#include "cast/wire/target.h"
#include "cli/meter.h"
#include "json/line.h"

/* The filter that the server would have applied. */
static int know_where(struct sc_session *s, struct sc_err *err)
{
	const struct sc_target_rules rules = { .wire = 5 };
	struct sc_refusal refusal;
	struct sc_target target;
	struct sc_bytes text;
	int rc;

	if (s->where_known)
		return 0;
	sc_bytes_init(&text, 2 << 20);
	rc = sc_session_put_target(s, false, &text, err);
	if (rc == 0) {
		rc = sc_target_parse(sc_span(text.data, text.len), &rules, &target, &refusal, err);
		if (rc == 1)
			rc = sc_err_set(err, SC_E_USAGE, "cannot catch up",
					"the URL's query is not understood, so the archive's rows "
					"cannot be filtered as the server's are");
		if (rc == 0 && target.has_where)
			rc = sc_where_parse(target.where, NULL, &s->where, err);
		sc_target_done(&target);
	}
	sc_bytes_done(&text);
	s->where_known = rc == 0;
	return rc;
}

static int refuse_gap(const struct sc_session *s, const struct sc_session_kept *kept, uint64_t next,
		      struct sc_err *err)
{
	sc_err_set(err, SC_E_REFUSED, "cannot catch up",
		   "neither the server nor the archive '%s' has the %s", kept->archive,
		   SC_ROWS_AT(s->next, next - 1));
	sc_err_next(err, "accept the loss with --from %llu", (unsigned long long)next);
	sc_err_cause(err, SC_CAUSE_GAP);
	sc_err_range(err, s->next, next - 1);
	return SC_E_REFUSED;
}

/* Who has the next offset, going by the server's refusal? The counts of another log mean nothing. */
static struct sc_boundary locate(const struct sc_session *s, struct sc_extent extent, bool same_log)
{
	const struct sc_refusal *r = &s->refusal;
	bool evicted = r->why == SC_WHY_EVICTED && (r->has & SC_HAS_EARLIEST) &&
		       r->earliest > s->next;
	struct sc_log_state server = SC_BOUNDARY_LOG_FROM(evicted ? r->earliest : UINT64_MAX);

	if (evicted && (r->has & SC_HAS_REMOVED))
		server.rows_before = r->removed;
	if (!same_log || !extent.surveyed)
		extent = (struct sc_extent){ extent.first, extent.next, true, SC_UNCOUNTED,
					     SC_UNCOUNTED };
	return sc_boundary_find(&server, &extent, s->next, 0);
}

/* The archive ends at or below what is wanted, and the server does not say where it begins. */
static int refuse_end(const struct sc_session *s, const struct sc_session_kept *kept,
		      struct sc_err *err)
{
	const struct sc_refusal *r = &s->refusal;

	sc_err_set(
		err, SC_E_REFUSED, "cannot catch up",
		"neither the server nor the archive '%s' provides offset %llu: the archive ends at "
		"%llu",
		kept->archive, (unsigned long long)s->next, (unsigned long long)kept->extent.next);
	if (r->has & SC_HAS_MAX_REPLAY)
		sc_err_next(err,
			    "the server replays at most %llu rows: raise that, or archive "
			    "more often",
			    (unsigned long long)r->max_replay);
	sc_err_cause(err, SC_CAUSE_GAP);
	sc_err_field_u64(err, "first", s->next);
	sc_err_field_u64(err, "archive_end", kept->extent.next);
	return SC_E_REFUSED;
}

int sc_session_archive_check(const struct sc_session *s, const struct sc_session_kept *kept,
			     struct sc_err *err)
{
	struct sc_span id = sc_span_str(kept->stream_id);
	bool other = s->stream_id.len && !sc_span_equal(sc_bytes_span(&s->stream_id), id);

	if (other && !kept->trusted) {
		sc_err_set(err, SC_E_CONFIG, "cannot catch up",
			   "the archive '%s' belongs to another log: its stream id is %s, the "
			   "server's %.*s",
			   kept->archive, kept->stream_id, (int)s->stream_id.len,
			   s->stream_id.data);
		return sc_err_next(err, "specify the right one with --archive");
	}
	return other;
}

int sc_session_archive_begin(struct sc_session *s, const struct sc_session_kept *kept,
			     struct sc_err *err)
{
	struct sc_span id = sc_span_str(kept->stream_id);
	int other = sc_session_archive_check(s, kept, err);
	struct sc_boundary b;

	if (other < 0)
		return other;
	if (!s->stream_id.len && !kept->trusted && id.len &&
	    sc_bytes_put(&s->stream_id, id.data, id.len) < 0)
		return sc_err_nomem(err, "cannot catch up");
	s->nothing_older = !s->next && s->rewound_from &&
			   (kept->extent.first >= kept->extent.next ||
			    kept->extent.first >= s->rewound_from);
	if (!s->next && kept->extent.first < kept->extent.next && !s->nothing_older)
		s->next = kept->extent.first;
	if (!s->next) {
		sc_err_set(err, SC_E_REFUSED, "cannot catch up", "the archive '%s' holds no row",
			   kept->archive);
		sc_err_cause(err, SC_CAUSE_GAP);
		return SC_E_REFUSED;
	}
	b = locate(s, kept->extent, s->stream_id.len && !other);
	if (b.place == SC_BOUNDARY_ARCHIVE)
		return other;
	if (b.place == SC_BOUNDARY_GAP)
		return sc_session_archive_end(s, b.next, err);
	return b.next == UINT64_MAX ? refuse_end(s, kept, err) : refuse_gap(s, kept, b.next, err);
}

int sc_session_archived(struct sc_session *s, struct sc_span line, int64_t time_us,
			enum sc_session_step *ret_step, struct sc_data *ret_row, struct sc_err *err)
{
	struct sc_data row = {
		.has_offset = true, .is_line = true, .has_ts = true, .ts_us = time_us
	};
	struct sc_line parsed;
	int rc = know_where(s, err);

	if (rc < 0)
		return rc;
	if (!sc_line_parse(line, true, &parsed))
		return sc_err_set(err, SC_E_DATA, "cannot catch up",
				  "a line of the archive is not [offset,msg]");
	row.offset = parsed.offset;
	row.msg = parsed.msg;
	rc = sc_session_take_row(s, &row, ret_step, err);
	if (rc < 0 || *ret_step == SC_STEP_PAST)
		return rc;
	s->order.has_last = true;
	s->order.last = row.offset;
	*ret_row = row;
	if (s->where) {
		rc = sc_where_match(s->where, row.msg);
		if (rc < 0)
			return sc_err_nomem(err, "cannot catch up");
		if (rc == 0) {
			*ret_step = SC_STEP_DROPPED;
			return 0;
		}
	}
	s->rows++;
	sc_meter_add(1, 0);
	return 0;
}

uint64_t sc_session_server_start(const struct sc_session *s, const char *stream_id, uint64_t rows)
{
	const struct sc_refusal *r = &s->refusal;
	const struct sc_extent intact = { 0, s->next, true, SC_UNCOUNTED, rows };
	const bool same_log = sc_span_is(sc_bytes_span(&s->stream_id), stream_id);
	const struct sc_boundary b = locate(s, intact, same_log);

	if (!s->round) /* after a rewind, it has refused nothing yet */
		return s->next;
	if (r->why == SC_WHY_EVICTED && (r->has & SC_HAS_EARLIEST) && r->earliest <= s->next)
		return s->next;
	return b.place == SC_BOUNDARY_GAP ? b.next : 0;
}

uint64_t sc_session_server_first(const struct sc_session *s, const char *stream_id)
{
	const uint64_t first = s->round ? s->refusal.earliest : s->rewound_from;

	return first > s->next && sc_span_is(sc_bytes_span(&s->stream_id), stream_id) ? first : 0;
}

bool sc_session_may_end_before(const struct sc_session *s, const char *stream_id, uint64_t offset)
{
	return offset > s->server_end &&
	       (!s->stream_id.len || sc_span_is(sc_bytes_span(&s->stream_id), stream_id));
}

bool sc_session_request_end(struct sc_session *s)
{
	s->end_is_wanted = true;
	return !s->end_is_current;
}

bool sc_session_needs_end(const struct sc_session *s)
{
	return s->end_is_wanted;
}

int sc_session_archive_end(struct sc_session *s, uint64_t next, struct sc_err *err)
{
	int rc = 0;

	if (next > s->next && !(s->o.to && s->next > s->o.to)) {
		rc = sc_session_note_gap(s, next, err);
		s->next = rc < 0 ? s->next : next;
	}
	return rc;
}
