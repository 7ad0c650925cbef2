/* durable/client/dspub_state.c: the producer's state file, which records each request before it is sent. */
#include <string.h>

#include "base/file.h"
#include "durable/client/dspub_internal.h"
#include "net/url.h"

#define STATE_MAX (1u << 20)

/* The path alone identifies the stream: the server may move, and the query may hold a secret. */
static struct sc_span stream_path(const char *target)
{
	return sc_span(target, strcspn(target, "?"));
}

/* Returns 1 and the state, or 0 if the file is missing or empty. TEXT receives its content. */
static int read_state(const struct sc_dspub_options *d, const char *target, struct sc_bytes *text,
		      struct sc_dspost_state *ret_state, struct sc_err *err)
{
	int rc;

	sc_bytes_init(text, STATE_MAX);
	rc = sc_read_file(d->state, text, err);
	if (rc == SC_E_NOLOG || (rc == 0 && !text->len))
		return 0;
	if (rc == 0)
		rc = sc_dspost_state_parse(sc_span(text->data, text->len), d->common->producer,
					   stream_path(target), ret_state, err);
	return rc < 0 ? sc_err_on(err, "state file", d->state) : 1;
}

int sc_dspub_load_state(struct sc_dspub *p, struct sc_err *err)
{
	int rc;

	if (!p->d->state)
		return 0;
	rc = sc_cursor_open(p->d->state, &p->state_lock, err);
	if (rc == 0)
		rc = sc_cursor_check_movable(p->state_lock, err);
	if (rc == SC_E_BUSY)
		sc_err_next(err, "stop the other process, or use another producer and state file");
	if (rc < 0)
		return sc_err_on(err, "state file", p->d->state);
	rc = read_state(p->d, p->http.url.target, &p->loaded, &p->state, err);
	p->has_state = rc == 1;
	p->sent_before = p->state.last > p->state.after;
	return rc < 0 ? rc : 0;
}

int sc_dspub_save_state(struct sc_dspub *p, struct sc_err *err)
{
	struct sc_dspost_state state;
	struct sc_bytes text;
	int rc;

	if (!p->d->state || !p->post)
		return 0;
	sc_dspost_state(p->post, &state);
	state.end = p->tail_known ? p->tail : p->state.end;
	memcpy(state.stream_id, p->state.stream_id, sizeof(state.stream_id));
	sc_bytes_init(&text, STATE_MAX);
	if (sc_dspost_state_put(&text, p->o->producer, stream_path(p->http.url.target), &state) < 0)
		rc = sc_err_nomem(err, "cannot save the producer's state");
	else
		rc = sc_replace_file(p->d->state, text.data, text.len, 0666, true, err);
	sc_bytes_done(&text);
	return rc;
}

static int other_stream(const struct sc_dspub *p, const char *reason, struct sc_err *err)
{
	sc_err_set(err, SC_E_REFUSED, "cannot use", "%s", reason);
	sc_err_on(err, "state file", p->d->state);
	sc_err_field_str(err, "why", "sequence");
	return sc_err_next(err, "if the stream was recreated, remove the file to publish again");
}

int sc_dspub_check_state(struct sc_dspub *p, struct sc_err *err)
{
	struct sc_dspost_state *state = &p->state;
	struct sc_span id;
	bool has_id;

	if (!p->d->state)
		return 0;
	has_id = sc_httphead_find(&p->http.answer.head, "Sc-Stream-Id", 0, &id) &&
		 id.len < sizeof(state->stream_id);
	if (has_id && state->stream_id[0] && !sc_span_is(id, state->stream_id))
		return other_stream(p, "it belongs to another stream with the same path", err);
	/* Older files record no end, but a stream that holds their rows cannot be empty. */
	if (p->tail_known && (p->tail < state->end || (p->tail == 0 && state->after > 0)))
		return other_stream(p, "the stream ends before the rows that it records", err);
	if (has_id)
		memcpy(state->stream_id, id.data, id.len);
	return 0;
}

int sc_dspub_reject_state(struct sc_dspub *p, struct sc_err *err)
{
	/* A request first sent in this run may have been stored: its record has to stay. */
	bool progressed = p->result->rows || (p->sent_before && p->state.last == p->state.after);
	struct sc_err cause;

	if (!p->d->state)
		return err->code;
	if (!progressed &&
	    sc_replace_file(p->d->state, p->loaded.data, p->loaded.len, 0666, true, &cause) < 0)
		sc_err_next(err, "the file could not be restored (%s); do not reuse it",
			    cause.reason);
	return sc_err_on(err, "with state file", p->d->state);
}

int sc_dspub_last(const struct sc_dspub_options *options, uint64_t *ret_number, struct sc_err *err)
{
	struct sc_dspost_state state = { 0 };
	struct sc_bytes text = { 0 };
	struct sc_url url = { 0 };
	int rc = sc_url_parse(options->common->connection.url, &url, err);

	if (rc == 0)
		rc = read_state(options, url.target, &text, &state, err);
	sc_bytes_done(&text);
	sc_url_done(&url);
	if (rc < 0)
		return rc;
	*ret_number = state.after;
	return 0;
}
