/* durable/client/dssub_deliver.c: messages to the consumer, and what it has finished into the cursor. */
#include <stdlib.h>
#include <string.h>

#include "base/file.h"
#include "cli/meter.h"
#include "durable/client/dssub_internal.h"

struct sc_dssub_mark { /* offsets that are no numbers: which key stands for which */
	struct sc_dssub_mark *next;
	uint64_t key;
	char offset[SC_DS_OFFSET_MAX];
};

/* The offset behind the last message that the consumer has finished; NULL: not moved. */
static const char *finished_offset(struct sc_dssub *s, uint64_t done, char text[SC_DS_OFFSET_MAX])
{
	const char *found = NULL;

	if (!s->keys) {
		sc_ds_position_text(done, text);
		return text;
	}
	while (s->first_mark && s->first_mark->key <= done) {
		struct sc_dssub_mark *m = s->first_mark;

		memcpy(text, m->offset, sizeof(m->offset));
		found = text;
		s->first_mark = m->next;
		if (!s->first_mark)
			s->end_mark = &s->first_mark;
		free(m);
	}
	return found;
}

int sc_dssub_keep(void *arg, struct sc_cursor *cursor, uint64_t done, struct sc_err *err)
{
	char text[SC_DS_OFFSET_MAX];
	const char *offset = finished_offset(arg, done, text);

	return offset ? sc_cursor_move_text(cursor, offset, err) : 0;
}

int sc_dssub_identify(struct sc_dssub *s, const struct sc_httphead *head, struct sc_err *err)
{
	struct sc_cursor *cursor = sc_delivery_cursor(s->delivery);
	struct sc_span id;

	if (!sc_httphead_find(head, "Sc-Stream-Id", 0, &id) || id.len >= sizeof(s->stream_id))
		id = sc_span("", 0);
	if (cursor && !s->needs_start)
		return sc_cursor_bind(cursor, id, err);
	if (!s->stream_id[0])
		memcpy(s->stream_id, id.data, id.len);
	if (!id.len || sc_span_is(id, s->stream_id))
		return 0;
	sc_err_set(err, SC_E_REFUSED, "cannot resume",
		   "it was recreated (stream id %.*s, previously %s)", (int)id.len, id.data,
		   s->stream_id);
	sc_err_field_str(err, "why", "other_log");
	return sc_err_next(err, "read the new stream with --from earliest");
}

void sc_dssub_answered(struct sc_dssub *s)
{
	if (!s->answered)
		sc_pipe_watch(&s->pipe, !sc_pipe_full(&s->pipe));
	s->answered = true;
}

/* Save what "now" resolved to, or a restart before the first finished row would begin later. */
static int save_start(struct sc_dssub *s, struct sc_err *err)
{
	struct sc_cursor *cursor = sc_delivery_cursor(s->delivery);
	struct sc_span offset;

	if (!cursor || !s->served || s->result.rows || s->o->offset)
		return 0;
	if (s->needs_start && !sc_dsread_waits(s->read))
		return 0;
	if (s->needs_start && sc_cursor_bind(cursor, sc_span_str(s->stream_id), err) < 0)
		return err->code;
	s->needs_start = false;
	offset = sc_dsread_offset(s->read);
	if (sc_span_is(offset, "now") || sc_span_is(offset, "-1"))
		return 0;
	return sc_cursor_move_text(cursor, offset.data, err);
}

static int add_mark(struct sc_dssub *s, uint64_t *ret_key, struct sc_err *err)
{
	struct sc_span offset = sc_dsread_offset(s->read);
	struct sc_dssub_mark *m;

	*ret_key = ++s->keys;
	if (!sc_delivery_cursor(s->delivery))
		return 0;
	m = sc_calloc(1, sizeof(*m));
	if (!m)
		return sc_err_nomem(err, "cannot store an offset");
	m->key = s->keys;
	memcpy(m->offset, offset.data, offset.len);
	*s->end_mark = m;
	s->end_mark = &m->next;
	return 0;
}

static int deliver(struct sc_dssub *s, const struct sc_ds_message *m, struct sc_err *err)
{
	struct sc_data row = { .has_offset = m->position != 0,
			       .offset = m->position,
			       .msg = m->msg,
			       .newlines = m->newlines };
	uint64_t key = m->position;
	int rc = 0;

	if (s->needs_start)
		return sc_delivery_require_start(s->delivery, err);
	s->result.rows++;
	sc_meter_add(1, 0);
	sc_client_proved(s->pipe.client);
	if (m->position)
		s->result.last = s->result.resume = m->position;
	else if (m->last)
		rc = add_mark(s, &key, err);
	if (rc == 0)
		rc = sc_delivery_row(s->delivery, &row, key, err);
	if (rc == 0)
		sc_pipe_watch(&s->pipe, true);
	return rc;
}

/* Of the messages that are there, as many as the consumer takes: true when none is left. */
bool sc_dssub_deliver(struct sc_dssub *s)
{
	struct sc_ds_message m;
	struct sc_err err;

	if (!s->pipe.ending && save_start(s, &err) < 0)
		sc_pipe_give_up(&s->pipe, &err);
	while (!s->pipe.ending && !sc_pipe_full(&s->pipe)) {
		if (!sc_dsread_next(s->read, &m)) {
			if (sc_dsread_finished(s->read))
				sc_pipe_end(&s->pipe);
			return !s->pipe.ending;
		}
		if (deliver(s, &m, &err) < 0)
			sc_pipe_give_up(&s->pipe, &err);
		else if (sc_delivery_complete(s->delivery))
			sc_pipe_end(&s->pipe);
	}
	return false;
}

uint64_t sc_dssub_undelivered(struct sc_dssub *s)
{
	uint64_t count = sc_delivery_undelivered(s->delivery);
	struct sc_ds_message m;

	while (!s->needs_start && !sc_delivery_complete(s->delivery) && sc_dsread_next(s->read, &m))
		count++;
	return count;
}

void sc_dssub_forget(struct sc_dssub *s)
{
	while (s->first_mark) {
		struct sc_dssub_mark *m = s->first_mark;

		s->first_mark = m->next;
		free(m);
	}
	s->end_mark = &s->first_mark;
}
