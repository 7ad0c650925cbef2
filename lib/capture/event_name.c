/*
 * capture/event_name.c: decides who gets the name of a server-sent event.
 *
 * Normally it becomes a member of the message. A fixed schema without that column would refuse such
 * rows, so then only the programs that mention the name get it.
 */
#include "capture/capture_internal.h"

/* In jq, the member cannot be named without its quotes. */
static bool reads_name(const char *program)
{
	return program && strstr(program, "\"" SC_EVENT_NAME_KEY "\"");
}

static bool has_name(const struct sc_feed_connection *c)
{
	const char *name = c->stream.sse.name;

	return name[0] && strcmp(name, "message") != 0 && !c->o->envelope;
}

static bool rows_omit_name(const struct sc_feed_connection *c)
{
	const struct sc_feed_writer *writer = c->capture->writer;

	return writer && sc_feed_writer_refuses_name(writer) && !reads_name(c->o->rows.program);
}

/* --resume reads rows, and with a standby, --sequence reads messages that were held without a name. */
static const char *deprived_option(const struct sc_capture_options *o)
{
	for (size_t i = 0; o->standby && i < o->sequences.count; i++)
		if (reads_name(o->sequences.items[i]))
			return "--sequence";
	return reads_name(o->resume.program) ? "--resume" : NULL;
}

int sc_feed_event_name_for_rows(struct sc_feed_connection *c, struct sc_span *message,
				struct sc_err *err)
{
	const char *option;

	if (!has_name(c))
		return 0;
	if (!rows_omit_name(c))
		return sc_feed_stream_add_name(c, message, err);
	option = deprived_option(c->o);
	if (!option)
		return 0;
	sc_err_set(err, SC_E_CONFIG, "cannot record into",
		   "%s reads " SC_EVENT_NAME_KEY ", and the schema has no such column", option);
	sc_err_on(err, "log", c->o->store.path);
	return sc_err_next(err, "add --evolve");
}

int sc_feed_event_name_for(struct sc_feed_connection *c, const char *program,
			   struct sc_span *message, struct sc_err *err)
{
	const bool lacks_name = has_name(c) && rows_omit_name(c) && reads_name(program);

	return lacks_name ? sc_feed_stream_add_name(c, message, err) : 0;
}
