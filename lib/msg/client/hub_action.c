/* msg/client/hub_action.c: what a role does with a message: send, print, execute, acknowledge. */
#include <errno.h>
#include <stdio.h>

#include "msg/client/hub_internal.h"
#include "msg/wire/ulid.h"
#include "pipe/output.h"

void sc_hub_partial(struct sc_hub *h, const struct sc_err *err)
{
	h->result->partial = true;
	h->o->say_err(SC_ERROR, err);
}

int sc_hub_check_size(const struct sc_hub_options *o, const struct sc_msg *msg, struct sc_err *err)
{
	size_t size = sc_msg_size(msg) + (msg->uid.len ? 0 : SC_ULID_BYTES);

	if (size <= o->message_max)
		return 0;
	sc_err_set(err, SC_E_DATA, "cannot send a message",
		   "it has %zu bytes, and the limit is %llu", size,
		   (unsigned long long)o->message_max);
	return sc_err_next(err, "raise --max-message if the broker's is larger");
}

void sc_hub_send(struct sc_hub *h, const struct sc_msg *msg, uint64_t line)
{
	struct sc_err err;

	if (sc_node_link_put(h->link, msg, line, &err) < 0)
		sc_pipe_give_up(&h->pipe, &err);
	else
		h->result->sent++;
}

void sc_hub_output_failed(void *hub, const struct sc_err *err)
{
	struct sc_hub *h = hub;

	/* the reader has left: that is an end, and the line at hand stays unacknowledged */
	if (err->errnum == EPIPE)
		h->reader_left = true;
	else
		sc_pipe_note(&h->pipe, err);
	sc_pipe_end(&h->pipe);
}

int sc_hub_format(struct sc_hub *h, const struct sc_msg *msg, enum sc_msg_form form,
		  struct sc_err *err)
{
	sc_bytes_clear(&h->text);
	return sc_msg_line_print(msg, form, &h->text, err);
}

int sc_hub_print(struct sc_hub *h, const struct sc_msg *msg, enum sc_msg_form form)
{
	struct sc_err err;

	if (sc_hub_format(h, msg, form, &err) < 0 ||
	    sc_sink_put(h->pipe.sink, sc_bytes_span(&h->text), 0, &err) < 0 ||
	    sc_sink_flush(h->pipe.sink, &err) < 0) {
		sc_hub_output_failed(h, &err);
		return err.code;
	}
	return sc_output_empty(sc_sink_output(h->pipe.sink));
}

int sc_hub_execute(struct sc_hub *h, const struct sc_msg *msg, enum sc_msg_form form,
		   struct sc_child_options options,
		   void (*ended)(void *hub, const struct sc_child_end *end), struct sc_err *err)
{
	char uid[SC_MSG_UID_TEXT], vars[4][SC_MSG_NAME_MAX + 16];
	const char *env[] = { vars[0], vars[1], vars[2], vars[3], NULL };

	h->held = (struct sc_msg){ 0 };
	sc_bytes_clear(&h->held_store);
	if (sc_msg_copy(&h->held_store, msg, SC_MSG_DOCUMENT, &h->held) < 0)
		return sc_err_nomem(err, "cannot buffer a message");
	if (sc_hub_format(h, msg, form, err) < 0)
		return err->code;
	/* a NUL ends a variable early: names may hold one, a variable cannot */
	snprintf(vars[0], sizeof(vars[0]), "SC_CHANNEL=%.*s", (int)msg->channel.len,
		 msg->channel.data);
	snprintf(vars[1], sizeof(vars[1]), "SC_SUBJECT=%.*s", (int)msg->subject.len,
		 msg->subject.data);
	sc_msg_uid_text(msg->uid, uid);
	snprintf(vars[2], sizeof(vars[2]), "SC_UID=%s", uid);
	sc_msg_uid_text(msg->reference, uid);
	snprintf(vars[3], sizeof(vars[3]), "SC_REFERENCE=%s", msg->reference.len ? uid : "");
	options.input = sc_bytes_span(&h->text);
	options.env = env;
	return sc_child_start(h->pipe.loop, &options, ended, h, &h->child, err);
}

void sc_hub_command_failed(struct sc_hub *h, const char *command, struct sc_err *cause)
{
	char uid[SC_MSG_UID_TEXT];

	sc_msg_uid_text(h->held.uid, uid);
	cause->code = SC_E_PARTIAL;
	sc_err_on(cause, "command", command);
	sc_err_field_str(cause, "uid", uid);
	sc_hub_partial(h, cause);
}

/* Without an ack, so that the others stay where they are. */
void sc_hub_lose(struct sc_hub *h, const struct sc_msg *msg)
{
	char uid[SC_MSG_UID_TEXT];

	sc_msg_uid_text(msg->uid, uid);
	h->result->partial = true;
	h->o->say(SC_ERROR, NULL,
		  "message %s of endpoint '%s' was delivered here and is lost; use a shared "
		  "--endpoint only with sub, node and reply",
		  uid, h->result->endpoint);
}

void sc_hub_ack(struct sc_hub *h)
{
	struct sc_err err;

	if (sc_node_link_ack(h->link, &err) < 0)
		sc_pipe_give_up(&h->pipe, &err);
}

static void end(struct sc_hub *h)
{
	if (h->ack_due && !h->pipe.ending)
		sc_hub_ack(h);
	sc_pipe_end(&h->pipe);
}

void sc_hub_drain(struct sc_hub *h)
{
	h->finishing = true;
	if (!h->child && sc_node_waiting(h->node) == 0)
		end(h);
}

void sc_hub_next(struct sc_hub *h)
{
	if (h->pipe.signo) {
		end(h);
	} else if (h->finishing) {
		sc_hub_drain(h);
	} else {
		h->next_due = sc_node_room(h->node) == 0;
		if (!h->next_due)
			sc_node_link_done(h->link);
	}
}

void sc_hub_finish(struct sc_hub *h, bool ack)
{
	if (h->pipe.ending)
		return;
	if (++h->result->finished == h->o->count)
		h->finishing = true;
	h->ack_due = ack && (h->finishing || h->pipe.signo);
	if (ack && !h->ack_due)
		sc_hub_ack(h);
	sc_hub_next(h);
}
