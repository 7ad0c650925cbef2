/* capture/split.c: see capture/split.h. */
#include "capture/split.h"

#include "capture/capture_internal.h"
#include "capture/template.h"

#define TRIED "cannot split a frame"

/* What a shell leaves of \n or \x1e would cut messages apart at ordinary letters. */
static bool is_unquoted_escape(const char *text)
{
	return (text[0] && !text[strspn(text, "0nrt")]) || (text[0] == 'x' && strlen(text) == 3);
}

int sc_split_parse(const char *text, struct sc_bytes *separator, struct sc_err *err)
{
	if (is_unquoted_escape(text))
		return sc_opt_clash(
			err, "cannot start", "the separator of --split has no backslash",
			"put it in quotes, as in --split '\\n'; for a letter, use \\xHH");
	if (sc_template_unescape(sc_span_str(text), separator) == 0 && separator->len)
		return 0;
	sc_err_set(err, SC_E_USAGE, "cannot start", "invalid --split '%s'", text);
	return sc_err_next(err, "give one or more characters, or " SC_TEMPLATE_ESCAPES);
}

struct sc_span sc_split_next(struct sc_span *rest, struct sc_span separator)
{
	struct sc_span part = { .len = 0 };

	while (rest->len && !part.len) {
		const char *found = memmem(rest->data, rest->len, separator.data, separator.len);

		part = found ? sc_span(rest->data, (size_t)(found - rest->data)) : *rest;
		*rest = sc_span_skip(*rest, found ? part.len + separator.len : part.len);
	}
	return part;
}

static void give_up(struct sc_feed_connection *from, const struct sc_err *err)
{
	from->capture->broken = true;
	sc_pipe_give_up(from->pipe, err);
}

static void take_message(struct sc_feed_connection *from, struct sc_client_message message)
{
	struct sc_err err;

	if (sc_feed_event_name_for_rows(from, &message.payload, &err) < 0)
		give_up(from, &err);
	else if (from->o->standby)
		sc_feed_standby_take(from, &message);
	else
		sc_feed_rows_take(from->capture, &message, true);
}

/* False if the capture has ended before the last part. */
static bool take_parts(struct sc_feed_connection *from, struct sc_client_message part)
{
	struct sc_span rest = part.payload;

	while ((part.payload = sc_split_next(&rest, from->o->separator)).len) {
		struct sc_span later = rest;

		if (sc_capture_count_reached(from->capture))
			return false;
		from->capture->split.has_more = sc_split_next(&later, from->o->separator).len > 0;
		take_message(from, part);
	}
	return !from->capture->broken;
}

/*
 * The parts may share one cursor, so a commit that ends between them must keep the cursor from before
 * the frame. The mark for that precedes the rows and counts them, which is why they are held.
 */
static int take_resumable(struct sc_feed_connection *from, const struct sc_client_message *frame,
			  struct sc_err *err)
{
	struct sc_capture *c = from->capture;
	const uint64_t lines_before = c->result.lines;
	uint64_t rows;
	bool is_whole;

	if (sc_resume_begin_frame(&c->resume) < 0)
		return sc_err_nomem(err, TRIED);
	sc_bytes_clear(&c->split.output);
	is_whole = take_parts(from, *frame);
	rows = c->result.lines - lines_before;
	if (!is_whole)
		rows++; /* which never comes, so the frame stays incomplete */
	sc_feed_mark(c, sc_resume_end_frame(&c->resume, rows, &c->marks));
	return sc_feed_output(c, sc_bytes_span(&c->split.output), err);
}

/* A frame that is not decoded stays whole, and rows.c reports it. */
static int decode(struct sc_capture *c, struct sc_client_message *frame, struct sc_err *err)
{
	struct sc_span plain;
	int rc = sc_decoder_run(c->decoder, frame->payload, &plain, err);

	if (rc < 0)
		return rc == SC_E_DATA ? 0 : rc;
	sc_bytes_clear(&c->split.plain);
	if (SC_BYTES_JOIN(&c->split.plain, plain) < 0)
		return sc_err_nomem(err, TRIED);
	frame->payload = sc_bytes_span(&c->split.plain);
	frame->binary = false;
	return 0;
}

static int take_frame(struct sc_feed_connection *from, struct sc_client_message frame,
		      struct sc_err *err)
{
	struct sc_capture *c = from->capture;
	int rc = c->decoder && frame.binary ? decode(c, &frame, err) : 0;

	if (rc < 0)
		return rc;
	if (!sc_split_applies(c->o, frame.binary))
		take_message(from, frame);
	else if (c->writer && c->o->resume.program)
		rc = take_resumable(from, &frame, err);
	else
		(void)take_parts(from, frame);
	return rc;
}

void sc_feed_split_take(struct sc_feed_connection *from, const struct sc_client_message *frame)
{
	struct sc_err err;

	if (!from->o->separator.len)
		take_message(from, *frame);
	else if (take_frame(from, *frame, &err) < 0)
		give_up(from, &err);
}
