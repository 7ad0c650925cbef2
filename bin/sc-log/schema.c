/* schema.c: reads schema files, and infers a schema from sample rows. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <poll.h>
#include <unistd.h>

#include "base/file.h"
#include "json/form.h"
#include "json/line.h"
#include "json/schema_import.h"
#include "sc-log.h"

#define CHUNK_BYTES (64u << 10)
#define TRIED "cannot infer a schema"

struct sample {
	struct sc_schema_infer *infer;
	struct sc_form form;
	struct sc_bytes line;
	uint64_t number; /* of that line */
};

static int add_line(struct sample *s, struct sc_err *err)
{
	struct sc_span text = s->line.len ? sc_bytes_span(&s->line) : SC_SPAN("");
	struct sc_line_parts parts;
	enum sc_line_form form;
	struct sc_json row;
	int rc = sc_form_next(&s->form, &text, err);

	if (rc < 0 || sc_json_trim(text).len == 0)
		return rc;
	form = sc_line_recognize(text, &parts);
	if (form == SC_LINE_PAIR || form == SC_LINE_TIMED)
		return sc_schema_infer_add(s->infer, &parts.msg, err);
	rc = sc_json_scan(text, &row, err);
	if (rc == 0)
		return sc_schema_infer_add(s->infer, &row, err);
	sc_form_explain(&s->form, text, err);
	return rc;
}

static int add_chunk(struct sample *s, struct sc_span rest, struct sc_err *err)
{
	while (rest.len) {
		size_t available = rest.len;
		struct sc_span part = sc_span_split(&rest, '\n');
		int rc;

		if (sc_bytes_put(&s->line, part.data, part.len) < 0)
			return s->line.full
				       ? sc_err_set(
						 err, SC_E_DATA, TRIED,
						 "it exceeds the largest message limit, %u bytes",
						 SC_MESSAGE_MAX)
				       : sc_err_nomem(err, TRIED);
		if (part.len == available)
			break;
		rc = add_line(s, err);
		if (rc < 0)
			return rc;
		sc_bytes_clear(&s->line);
		s->number++;
		sc_meter_add(1, 0);
	}
	return 0;
}

static int read_failed(const char *path, struct sc_err *err)
{
	int code = errno == ENOENT || errno == EISDIR ? SC_E_NOLOG
		   : errno == EACCES                  ? SC_E_NOAUTH
						      : SC_E_IO;

	sc_err_sys(err, code, errno, "cannot read");
	if (sc_log_exists(path))
		sc_err_next(err,
			    "sc-log info prints a log's schema; to infer one, run: sc-log read %s "
			    "| sc-log schema",
			    path);
	return sc_err_on(err, "sample file", path);
}

static int read_sample(struct sample *s, int fd, const char *path, struct sc_err *err)
{
	struct pollfd readable = { .fd = fd, .events = POLLIN };
	char chunk[CHUNK_BYTES], digits[24];
	ssize_t len;
	int rc = 0;

	while (rc == 0 && (len = read(fd, chunk, sizeof(chunk))) != 0) {
		if (len > 0)
			rc = add_chunk(s, sc_span(chunk, (size_t)len), err);
		else if (errno == EAGAIN)
			poll(&readable, 1, -1);
		else if (errno != EINTR)
			return read_failed(path, err);
	}
	if (rc == 0)
		rc = add_line(s, err);
	if (rc == SC_E_DATA) {
		digits[sc_u64_digits(digits, s->number)] = '\0';
		snprintf(err->tried, sizeof(err->tried), TRIED);
		sc_err_on(err, "on line", digits);
		sc_err_field_u64(err, "line", s->number);
	}
	return rc;
}

int run_schema(const void *given, char *const *operands, struct sc_err *err)
{
	const char *path = operands[0] ? operands[0] : "-";
	int fd = strcmp(path, "-") ? open(path, O_RDONLY | O_CLOEXEC) : STDIN_FILENO;
	struct sample s = { .number = 1 };
	struct sc_schema *schema = NULL;
	int rc;

	if (fd < 0)
		return read_failed(path, err);
	if (isatty(fd))
		sc_say(SC_NOTICE, "reading sample rows from the terminal; end with Ctrl-D");
	else
		sc_meter_begin("schema", given);
	sc_bytes_init(&s.line, SC_MESSAGE_MAX + SC_LINE_HEAD_MAX + sizeof("]\r"));
	s.infer = sc_schema_infer_new(SC_USE_STORE);
	rc = s.infer ? read_sample(&s, fd, path, err) : sc_err_nomem(err, TRIED);
	if (rc == 0)
		rc = sc_schema_infer_finish(s.infer, sc_schema_file_note, &schema, err);
	sc_meter_end();
	if (rc == 0)
		printf("%.*s\n", (int)sc_schema_text(schema).len, sc_schema_text(schema).data);
	sc_schema_free(schema);
	sc_schema_infer_free(s.infer);
	sc_bytes_done(&s.line);
	if (fd != STDIN_FILENO)
		sc_close(&fd);
	return rc;
}
