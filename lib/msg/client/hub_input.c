/* msg/client/hub_input.c: input lines become messages or acknowledgements, as the window allows. */
#include <unistd.h>

#include "json/scan.h"
#include "msg/client/hub_internal.h"

/* Of a line of input, in JSON. */
static size_t line_max(const struct sc_hub_options *o)
{
	return o->message_max * SC_HUB_JSON_FACTOR + 1024;
}

void sc_hub_name_line(struct sc_err *err, uint64_t number)
{
	char text[24];

	text[sc_u64_digits(text, number)] = '\0';
	sc_err_on(err, "line", text);
	sc_err_field_int(err, "line", (int64_t)number);
}

static int refuse_long_line(const struct sc_hub *h, struct sc_err *err)
{
	sc_err_set(err, SC_E_DATA, "cannot send a message", "it is longer than %llu bytes",
		   (unsigned long long)line_max(h->o));
	return sc_err_next(err, "raise --max-message if the broker's is larger");
}

void sc_hub_read(struct sc_hub *h, bool on)
{
	if (!h->pipe.input || h->reading == on)
		return;
	h->reading = on && !h->pipe.signo && !h->pipe.ending;
	if (h->reading)
		sc_timer_start(h->read_timer, 0);
	else
		sc_input_pause(h->pipe.input);
}

static int use_line(struct sc_hub *h, struct sc_span text, uint64_t number, struct sc_err *err)
{
	struct sc_msg msg;
	bool ack;

	if (sc_form_next(&h->form, &text, err) < 0)
		return err->code;
	if (sc_json_trim(text).len == 0)
		return 0;
	text.len -= text.data[text.len - 1] == '\r';
	if (sc_msg_line_parse(text, &h->parsed, &msg, &ack, err) < 0) {
		if (err->code == SC_E_DATA)
			sc_form_explain(&h->form, text, err);
		return err->code;
	}
	if (ack && h->role->ack_line)
		return h->role->ack_line(h, msg.uid, err);
	if (ack)
		return sc_err_set(err, SC_E_DATA, "cannot send a message",
				  "acknowledgements are not published");
	if (!h->role->publishes) {
		sc_err_set(err, SC_E_DATA, "cannot use input", "expected {\"ack\":UID}");
		return sc_err_next(err, "use sc-node node to publish as well");
	}
	if (sc_hub_check_size(h->o, &msg, err) < 0)
		return err->code;
	sc_hub_send(h, &msg, number);
	/* a listener reserves one slot for what a failed command publishes */
	if (sc_node_room(h->node) <= (h->role->stays ? 1 : 0))
		sc_hub_read(h, false);
	return 0;
}

static void bad_line(struct sc_hub *h, struct sc_err *err, uint64_t number)
{
	sc_hub_name_line(err, number);
	sc_hub_partial(h, err);
	if (!h->o->strict && !h->form.encoding)
		return;
	sc_hub_read(h, false);
	sc_hub_drain(h);
}

static void on_input(void *arg)
{
	struct sc_hub *h = arg;
	struct sc_input_line line;
	struct sc_err err;

	while (h->reading && sc_input_next(h->pipe.input, &line)) {
		int rc = line.too_long ? refuse_long_line(h, &err)
				       : use_line(h, line.text, line.number, &err);

		if (rc == SC_E_DATA)
			bad_line(h, &err, line.number);
		else if (rc < 0)
			sc_pipe_give_up(&h->pipe, &err);
	}
	if (!h->reading)
		return;
	if (sc_input_ended(h->pipe.input) && h->role->ends_at_eof)
		sc_hub_drain(h);
	else if (sc_input_resume(h->pipe.input, &err) < 0)
		sc_pipe_give_up(&h->pipe, &err);
}

static void on_failed(void *arg, const struct sc_err *err)
{
	sc_pipe_give_up(arg, err);
}

int sc_hub_input_open(struct sc_hub *h, struct sc_err *err)
{
	static const struct sc_input_hooks hooks = { .ready = on_input, .failed = on_failed };

	if (sc_timer_new(h->pipe.loop, on_input, h, &h->read_timer, err) < 0)
		return err->code;
	return sc_input_open(h->pipe.loop, STDIN_FILENO, line_max(h->o), &hooks, h, &h->pipe.input,
			     err);
}
