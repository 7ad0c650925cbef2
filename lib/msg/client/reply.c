/* msg/client/reply.c: requests to a command, its output back as replies. */
#include <sys/wait.h>

#include "msg/client/hub_internal.h"
#include "msg/wire/json.h"
#include "msg/wire/pack.h"

#define ERRORS_MAX (64u << 10) /* of a command's standard error, in an exception */

struct reply {
	char *const *argv;
	bool raw;
	struct sc_bytes data; /* of the reply */
	bool ack_late;        /* of the request at hand: when its command has ended */
};

/* The subject is the request's with its last ".request" replaced by SUFFIX; cut where the whole
 * would be too long. */
static int publish(struct sc_hub *h, struct sc_span suffix, struct sc_err *err)
{
	const struct reply *r = h->arg;
	char space[SC_MSG_NAME_MAX];
	struct sc_bytes subject = sc_bytes_fixed(space, sizeof(space));
	struct sc_span stem = h->held.subject;
	struct sc_msg msg = {
		.channel = h->held.channel,
		.reference = h->held.uid,
		.data = sc_bytes_span(&r->data),
	};

	if (sc_span_ends(stem, SC_SPAN(".request")))
		stem.len -= strlen(".request");
	(void)SC_BYTES_JOIN(&subject, sc_utf8_truncate(stem, sizeof(space) - suffix.len), suffix);
	msg.subject = sc_bytes_span(&subject);
	if (sc_hub_check_size(h->o, &msg, err) < 0)
		return err->code;
	return sc_node_link_put(h->link, &msg, 0, err);
}

/* Bytes of a command as a str; what is not UTF-8 as bin, since published nodes leave a broker that
 * sends them such a str. */
static int put_text(struct sc_bytes *out, struct sc_span text)
{
	if (text.len == 0)
		text.data = "";
	return sc_utf8_valid(text) ? sc_pack_str(out, text) : sc_pack_bin(out, text);
}

/* Without the part of a character that a limit has left at the end. */
static struct sc_span whole_letters(struct sc_span text)
{
	size_t back = 1;

	while (back < 4 && back < text.len &&
	       ((unsigned char)text.data[text.len - back] & 0xc0) == 0x80)
		back++;
	if (back <= text.len && (unsigned char)text.data[text.len - back] >= 0xc0 &&
	    !sc_utf8_valid(sc_span(text.data + text.len - back, back)))
		text.len -= back;
	return text;
}

/* What it said of its failure. */
static struct sc_span said(const struct sc_child_end *end)
{
	return end->errors_cut ? whole_letters(end->errors) : end->errors;
}

/* {"exit":N,"stderr":".."}, with "error" where the command itself was content. */
static int put_exception(struct reply *r, int exit_status, const char *why, struct sc_span errors,
			 struct sc_err *err)
{
	int rc;

	sc_bytes_clear(&r->data);
	rc = sc_pack_map(&r->data, why ? 3 : 2);
	if (rc == 0)
		rc = sc_pack_str(&r->data, SC_SPAN("exit"));
	if (rc == 0)
		rc = sc_pack_i64(&r->data, exit_status);
	if (rc == 0 && why)
		rc = sc_pack_str(&r->data, SC_SPAN("error"));
	if (rc == 0 && why)
		rc = put_text(&r->data, sc_span_str(why));
	if (rc == 0)
		rc = sc_pack_str(&r->data, SC_SPAN("stderr"));
	if (rc == 0)
		rc = put_text(&r->data, errors);
	return rc < 0 ? sc_err_nomem(err, "cannot reply") : 0;
}

/* As many of its words as --max-message allows. */
static int publish_exception(struct sc_hub *h, int exit_status, const char *why,
			     struct sc_span errors, struct sc_err *err)
{
	for (;;) {
		int rc = put_exception(h->arg, exit_status, why, errors, err);

		if (rc == 0)
			rc = publish(h, SC_SPAN(".exception"), err);
		if (rc != SC_E_DATA || errors.len == 0)
			return rc;
		errors = whole_letters(sc_span(errors.data, errors.len / 2));
	}
}

/* The command's output as the reply's data. Nothing is null. */
static int make_data(struct reply *r, const struct sc_child_end *end, struct sc_err *err)
{
	struct sc_span text = sc_json_trim(end->output);
	struct sc_json value;
	int rc;

	sc_bytes_clear(&r->data);
	if (end->output_cut)
		return sc_err_set(err, SC_E_DATA, "cannot reply",
				  "the output exceeds --max-message");
	if (r->raw)
		return put_text(&r->data, end->output) < 0 ? sc_err_nomem(err, "cannot reply") : 0;
	if (text.len == 0)
		return sc_pack_nil(&r->data) < 0 ? sc_err_nomem(err, "cannot reply") : 0;
	rc = sc_json_scan(text, &value, err);
	return rc < 0 ? rc : sc_msg_json_pack(&value, &r->data, err);
}

static void tell_failure(struct sc_hub *h, int status, const char *why)
{
	const struct reply *r = h->arg;
	struct sc_err err;

	if (why)
		sc_err_set(&err, SC_E_PARTIAL, "cannot reply with the output of", "%s", why);
	else if (status > 128)
		sc_err_set(&err, SC_E_PARTIAL, "cannot reply with the output of",
			   "it was ended by signal %d", status - 128);
	else
		sc_err_set(&err, SC_E_PARTIAL, "cannot reply with the output of",
			   "it ended with status %d", status);
	sc_hub_command_failed(h, r->argv[0], &err);
}

static void tell_unanswered(struct sc_hub *h)
{
	tell_failure(h, 0, "it was still running when the connection ended");
}

/* Sends the command's output, or an exception. */
static int respond(struct sc_hub *h, const struct sc_child_end *end, struct sc_err *err)
{
	int status = WIFSIGNALED(end->status) ? 128 + WTERMSIG(end->status)
					      : WEXITSTATUS(end->status);
	const char *why = end->errnum ? "its exit status is unavailable" : NULL;
	struct sc_err cause;

	if (status == 0 && !why) {
		if (make_data(h->arg, end, err) == 0) {
			int rc = publish(h, SC_SPAN(".reply"), err);

			if (rc != SC_E_DATA)
				return rc;
		}
		cause = *err;
		why = cause.reason;
	}
	tell_failure(h, status, why);
	return publish_exception(h, status, why, said(end), err);
}

static void on_child_end(void *arg, const struct sc_child_end *end)
{
	struct sc_hub *h = arg;
	const struct reply *r = h->arg;
	struct sc_err err;

	if (h->pipe.ending) {
		tell_unanswered(h);
	} else if (respond(h, end, &err) < 0) {
		if (err.code == SC_E_DATA) /* it fits into no message at all */
			sc_hub_partial(h, &err);
		else
			sc_pipe_give_up(&h->pipe, &err);
	}
	sc_child_free(h->child);
	h->child = NULL;
	sc_hub_finish(h, r->ack_late);
}

/* A pattern such as "*" matches replies too, including our own. */
static bool is_reply(const struct sc_msg *msg)
{
	return msg->reference.len || sc_span_ends(msg->subject, SC_SPAN(".reply")) ||
	       sc_span_ends(msg->subject, SC_SPAN(".exception"));
}

static void on_message(struct sc_hub *h, const struct sc_msg *msg)
{
	struct reply *r = h->arg;
	struct sc_child_options options = {
		.argv = r->argv,
		.output_max = h->o->message_max * SC_HUB_JSON_FACTOR,
		.errors_max = ERRORS_MAX,
	};
	struct sc_err err, cause;

	if (is_reply(msg)) {
		sc_hub_ack(h);
		sc_hub_next(h);
		return;
	}
	h->wanted--;
	r->ack_late = h->o->ack == SC_HUB_ACK_EXEC || h->wanted == 0;
	if (sc_hub_execute(h, msg, SC_MSG_BARE, options, on_child_end, &cause) == 0) {
		if (!r->ack_late)
			sc_hub_ack(h);
		return;
	}
	/* who asked knows; without a command there is nothing to go on with */
	if (h->held.uid.len == 0 || publish_exception(h, 127, cause.reason, SC_SPAN(""), &err) == 0)
		sc_hub_ack(h);
	sc_pipe_give_up(&h->pipe, &cause);
}

static int on_late(struct sc_hub *h, struct sc_err *err)
{
	if (!h->o->count)
		return 0;
	return sc_err_set(err, SC_E_TIMEOUT, "cannot finish",
			  "%lld requests arrived within %lld ms", (long long)h->result->finished,
			  (long long)h->o->timeout_ms);
}

int sc_hub_reply(const struct sc_hub_options *options, char *const *argv, bool raw,
		 struct sc_hub_result *result, struct sc_err *err)
{
	static const struct sc_hub_role role = {
		.message = on_message,
		.late = on_late,
		.abandoned = tell_unanswered,
		.ignores = is_reply,
		.stays = true,
	};
	struct reply r = { .argv = argv, .raw = raw };
	int rc;

	sc_bytes_init(&r.data, SIZE_MAX / 2);
	rc = sc_hub_run(options, &role, &r, result, err);
	sc_bytes_done(&r.data);
	return rc;
}
