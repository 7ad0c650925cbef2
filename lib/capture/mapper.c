/* capture/mapper.c: messages of a feed made into lines. */
#include "capture/mapper.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/file.h"
#include "base/jsonw.h"
#include "capture/program.h"
#include "json/form.h"
#include "json/line.h"
#include "json/scan.h"

/* Enough to get past the greetings and acknowledgements, which lack the keys of the data. */
#define CHECKED_RESULTS 20
#define SPLIT_ADVICE "if a frame has several messages, add --split '%s'"

struct sc_mapper {
	struct sc_mapper_options o;
	struct sc_feed_program program;
	struct sc_bytes wrapped, row; /* scratch */
	uint64_t skipped;
	bool warned, warned_of_form;
	unsigned nulls, booleans; /* among the first results */
	bool checked;             /* those had data, or have been reported */
};

/* What one run of the program gives. */
struct run {
	struct sc_mapper *mapper;
	struct sc_bytes *out;
	int64_t received_us;
	uint64_t lines;
};

int sc_mapper_new(const struct sc_mapper_options *options, struct sc_mapper **ret_mapper,
		  struct sc_err *err)
{
	struct sc_mapper *m = sc_calloc(1, sizeof(*m));
	int rc;

	if (!m)
		return sc_err_nomem(err, "cannot set up rows");
	m->o = *options;
	sc_bytes_init(&m->wrapped, SIZE_MAX / 4);
	sc_bytes_init(&m->row, SIZE_MAX / 4);
	if (options->program) {
		rc = sc_feed_program_init(&m->program, options->program, options->cursor,
					  options->text, err);
		if (rc < 0) {
			sc_mapper_free(m);
			return rc;
		}
	}
	*ret_mapper = m;
	return 0;
}

void sc_mapper_free(struct sc_mapper *m)
{
	if (!m)
		return;
	sc_feed_program_done(&m->program);
	sc_bytes_done(&m->wrapped);
	sc_bytes_done(&m->row);
	free(m);
}

uint64_t sc_mapper_skipped(const struct sc_mapper *m)
{
	return m->skipped;
}

const struct sc_feed_program *sc_mapper_program(const struct sc_mapper *m)
{
	return &m->program;
}

/* The key of a value that cannot hold the stamp itself. */
static const char *nesting_key(const struct sc_mapper *m)
{
	return strcmp(m->o.stamp, "message") ? "message" : "value";
}

/* With a duplicate key, readers would see only one of the two values. */
static bool stamp_collides(struct sc_mapper *m, const struct sc_json *object)
{
	struct sc_json member;
	char text[300];

	if (!sc_json_get(object, m->o.stamp, &member))
		return false;
	if (!m->warned && m->o.warning) {
		snprintf(text, sizeof(text),
			 "a row already has the key '%.100s'; such rows are nested under '%s'; "
			 "choose another name for --stamp",
			 m->o.stamp, nesting_key(m));
		m->o.warning(m->o.arg, text);
	}
	m->warned = true;
	return true;
}

/* VALUE on a line, with the time of receipt as the first member where that was asked for: an
 * object gets it among its own members, unless it has that key; anything else is nested. */
static int put_value(struct sc_mapper *m, struct sc_span value, int64_t received_us,
		     struct sc_bytes *out)
{
	struct sc_json object = { .kind = SC_JSON_OBJECT, .text = value };
	struct sc_jsonw w;

	if (!m->o.stamp)
		return SC_BYTES_JOIN(out, value, SC_SPAN("\n"));
	w = sc_jsonw_bytes(out);
	sc_jsonw_object(&w, NULL);
	sc_jsonw_i64(&w, m->o.stamp, received_us);
	if (value.data[0] == '{' && !stamp_collides(m, &object)) {
		struct sc_span rest = sc_json_trim(sc_span_skip(value, 1));

		if (rest.len > 1) /* members before the closing brace */
			sc_jsonw_raw(&w, NULL, sc_span(rest.data, rest.len - 1));
	} else {
		sc_jsonw_raw(&w, nesting_key(m), value);
	}
	return sc_jsonw_finish_line(&w);
}

/* The argument of --split for the separator that follows the first value of MESSAGE, or NULL. */
static const char *find_separator(struct sc_span message)
{
	struct sc_json value;
	struct sc_span rest;
	struct sc_err why;

	if (sc_json_scan(message, &value, &why) == 0 || why.first >= message.len ||
	    sc_json_scan(sc_span(message.data, why.first), &value, NULL) < 0)
		return NULL;
	rest = sc_span_skip(message, (size_t)(value.text.data - message.data) + value.text.len);
	if (sc_span_starts(rest, SC_SPAN("\r\n")))
		return "\\r\\n";
	switch (rest.data[0]) {
	case '\n':
		return "\\n";
	case '\x1e':
		return "\\x1e";
	case '\0':
		return "\\0";
	default:
		return NULL;
	}
}

/* Filters and queries do not look inside a wrapper, so they would omit such rows in silence. */
static void warn_of_form(struct sc_mapper *m, struct sc_span message)
{
	const bool opens = sc_span_starts(message, SC_SPAN("{")) ||
			   sc_span_starts(message, SC_SPAN("["));
	const char *separator = opens ? find_separator(message) : NULL;
	struct sc_json value;
	struct sc_err why;
	char line[1200];

	if (separator) {
		sc_err_set(&why, SC_E_DATA, "", "more follows its first JSON value");
		sc_err_next(&why, SPLIT_ADVICE, separator);
	} else if (!sc_form_is_nearly_json(message, &why) ||
		   sc_json_scan(message, &value, NULL) == 0) {
		return;
	} else if (!m->o.is_command) {
		sc_err_next(&why, "to convert such messages, use --text with --map");
	}
	snprintf(line, sizeof(line), "a message is wrapped as text: %s; %s", why.reason, why.next);
	m->warned_of_form = true;
	m->o.warning(m->o.arg, line);
}

/* The message itself as a line's value. */
static int put_message(struct sc_mapper *m, struct sc_span message, bool binary,
		       int64_t received_us, struct sc_bytes *out, struct sc_err *err)
{
	const bool is_opaque = binary && m->o.binary == SC_BINARY_BASE64;
	int rc;

	sc_bytes_clear(&m->wrapped);
	rc = sc_wrap_message(message, is_opaque, &m->wrapped);
	/* Only a wrapper makes it longer. */
	if (m->wrapped.len > message.len && !is_opaque && m->o.warning && !m->warned_of_form)
		warn_of_form(m, message);
	if (rc == 0)
		rc = put_value(m, sc_bytes_span(&m->wrapped), received_us, out);
	return rc < 0 ? sc_err_nomem(err, "cannot keep a message") : 0;
}

/* {"raw":"..."}: the text as a string; of bytes that are not UTF-8 the wrapped form is the text. */
static int put_raw(struct sc_mapper *m, struct sc_span message, bool binary, int64_t received_us,
		   struct sc_bytes *out, struct sc_err *err)
{
	struct sc_jsonw w;

	sc_bytes_clear(&m->row);
	sc_bytes_clear(&m->wrapped);
	w = sc_jsonw_bytes(&m->row);
	if (!sc_utf8_valid(message) || (binary && m->o.binary == SC_BINARY_BASE64)) {
		sc_jsonw_check(&w, sc_wrap_message(message, true, &m->wrapped));
		message = sc_bytes_span(&m->wrapped);
	}
	sc_jsonw_object(&w, NULL);
	sc_jsonw_utf8(&w, m->o.raw, message);
	if (sc_jsonw_finish(&w) < 0 || put_value(m, sc_bytes_span(&m->row), received_us, out) < 0)
		return sc_err_nomem(err, "cannot keep a message");
	return 0;
}

void sc_mapper_check_results(struct sc_mapper *m)
{
	if (m->checked || !(m->nulls + m->booleans))
		return;
	m->checked = true;
	if (!m->o.warning)
		return;
	if (m->booleans)
		m->o.warning(m->o.arg,
			     "--map has produced only true, false or null so far, in place of the "
			     "messages; to filter them, write select(CONDITION)");
	else
		m->o.warning(m->o.arg,
			     "--map has produced only nulls so far, in place of the messages; run "
			     "without --map to check the names of their keys");
}

/* Null, or an object or array of nulls, as a program builds from keys that do not exist. */
static bool has_only_nulls(const struct sc_json *value)
{
	struct sc_json member = { .kind = value->kind };
	struct sc_json_walk walk;
	struct sc_span key;

	if (value->kind == SC_JSON_OBJECT || value->kind == SC_JSON_ARRAY) {
		sc_json_walk_init(&walk, value);
		while (sc_json_walk_next(&walk, &key, &member))
			if (member.kind != SC_JSON_NULL)
				return false;
	}
	return member.kind == SC_JSON_NULL;
}

static void note_result(struct sc_mapper *m, struct sc_span result)
{
	struct sc_json value;

	if (m->checked || sc_json_scan(result, &value, NULL) < 0)
		return;
	if (value.kind == SC_JSON_TRUE || value.kind == SC_JSON_FALSE)
		m->booleans++;
	else if (has_only_nulls(&value))
		m->nulls++;
	else
		m->checked = true;
	if (m->nulls + m->booleans == CHECKED_RESULTS)
		sc_mapper_check_results(m);
}

static int take_result(void *arg, struct sc_span result, struct sc_err *err)
{
	struct run *run = arg;

	if (run->mapper->o.raw && (result.len == 0 || result.data[0] != '{')) {
		sc_err_set(err, SC_E_DATA, "cannot map a message", "the result is not an object");
		return SC_E_DATA;
	}
	if (put_value(run->mapper, result, run->received_us, run->out) < 0)
		return sc_err_nomem(err, "cannot keep a row");
	note_result(run->mapper, result);
	run->lines++;
	return 0;
}

static void advise(const struct sc_mapper *m, struct sc_span message, struct sc_err *why)
{
	const char *separator = find_separator(message);
	struct sc_json value;

	if (separator)
		sc_err_next(why, SPLIT_ADVICE, separator);
	else if (!m->o.text && sc_json_scan(message, &value, NULL) < 0)
		sc_err_next(why, "--text passes such messages to jq as strings");
}

/* Rows by the program; what it gave before it failed is not kept, so that a message gives its rows
 * or none. */
static int put_rows(struct sc_mapper *m, struct sc_span message, bool binary, struct run *run,
		    struct sc_err *err)
{
	struct sc_err why;
	size_t before = run->out->len;
	int rc;

	if (binary && m->o.binary == SC_BINARY_BASE64) {
		rc = sc_err_set(&why, SC_E_DATA, "cannot map a message", "the frame is binary");
		sc_err_next(&why, "use --decode if it is compressed, or --binary text");
	} else {
		rc = sc_feed_program_run(&m->program, message, take_result, run, &why);
	}
	if (rc == 0 && (run->lines > 0 || !m->o.raw))
		return 0;
	run->out->len = before;
	run->lines = 0;
	if (rc < 0 && rc != SC_E_DATA) {
		if (err)
			*err = why;
		return rc;
	}
	if (m->o.raw) {
		rc = put_raw(m, message, binary, run->received_us, run->out, err);
		run->lines = rc == 0;
		return rc;
	}
	if (!why.next[0])
		advise(m, message, &why);
	m->skipped++;
	if (m->o.skipped)
		m->o.skipped(m->o.arg, message, &why);
	return 0;
}

int sc_mapper_lines(struct sc_mapper *m, struct sc_span message, bool binary, int64_t received_us,
		    struct sc_bytes *out, uint64_t *ret_lines, struct sc_err *err)
{
	struct run run = { m, out, received_us, 0 };
	int rc;

	*ret_lines = 0;
	if (binary && m->o.binary == SC_BINARY_DROP)
		return 0;
	if (m->program.jq) {
		rc = put_rows(m, message, binary, &run, err);
		*ret_lines = run.lines;
		return rc;
	}
	rc = put_message(m, message, binary, received_us, out, err);
	if (rc == 0)
		*ret_lines = 1;
	return rc;
}

static int note_row(void *arg, struct sc_span result, struct sc_err *err)
{
	bool *has_row = arg;

	(void)result;
	(void)err;
	*has_row = true;
	return 0;
}

bool sc_mapper_gives_row(struct sc_mapper *m, struct sc_span message, bool binary)
{
	struct sc_err ignored;
	bool has_row = false;

	if (binary && m->o.binary == SC_BINARY_DROP)
		return false;
	if (!m->program.jq || m->o.raw)
		return true;
	return sc_feed_program_run(&m->program, message, note_row, &has_row, &ignored) == 0 &&
	       has_row;
}
