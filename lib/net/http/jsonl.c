/* net/http/jsonl.c: see net/http/jsonl.h. */
#include "net/http/jsonl.h"

#include "json/scan.h"
#include "text/encoding.h"

#define TRIED "cannot read a line of"

bool sc_jsonl_is_type(struct sc_span type)
{
	char name[128];

	if (!sc_span_copy(name, sizeof(name), type) || !strcasestr(name, "json"))
		return false;
	return strcasestr(name, "ndjson") || strcasestr(name, "jsonl") ||
	       strcasestr(name, "stream");
}

void sc_jsonl_init(struct sc_jsonl *reader, size_t line_max)
{
	sc_bytes_init(&reader->line, line_max);
	reader->terminated = false;
}

void sc_jsonl_done(struct sc_jsonl *reader)
{
	sc_bytes_done(&reader->line);
}

void sc_jsonl_begin(struct sc_jsonl *reader)
{
	sc_bytes_clear(&reader->line);
	reader->terminated = false;
}

/* The buffered line without a byte order mark or CR; empty if it is blank. */
static struct sc_span content(const struct sc_jsonl *reader)
{
	struct sc_span line = sc_encoding_skip_bom(sc_bytes_span(&reader->line));

	if (!line.len || !sc_json_trim(line).len)
		return SC_SPAN("");
	if (sc_span_ends(line, SC_SPAN("\r")))
		line.len--;
	return line;
}

static int buffer(struct sc_jsonl *reader, struct sc_span part, struct sc_err *err)
{
	if (sc_bytes_put(&reader->line, part.data, part.len) == 0)
		return 0;
	if (!reader->line.full)
		return sc_err_nomem(err, TRIED);
	sc_err_set(err, SC_E_PROTOCOL, TRIED, "it is longer than %zu bytes", reader->line.max);
	sc_err_next(err, "allow longer ones with --max-message");
	return SC_E_PROTOCOL;
}

int sc_jsonl_read(struct sc_jsonl *reader, struct sc_span *input, struct sc_span *ret_line,
		  struct sc_err *err)
{
	while (input->len) {
		size_t available = input->len;
		struct sc_span part = sc_span_split(input, '\n');
		int rc;

		if (reader->terminated)
			sc_jsonl_begin(reader);
		rc = buffer(reader, part, err);
		if (rc < 0)
			return rc;
		reader->terminated = part.len < available;
		if (reader->terminated && content(reader).len) {
			*ret_line = content(reader);
			return 1;
		}
	}
	return 0;
}

/* HTTP framing cannot decide this: a proxy may end a response properly after its source was cut. */
enum sc_jsonl_end sc_jsonl_finish(const struct sc_jsonl *reader, struct sc_span *ret_line)
{
	struct sc_span line = content(reader);
	struct sc_json value;

	if (reader->terminated || !line.len)
		return SC_JSONL_NOTHING;
	/* The start of a number is a number too. */
	if (sc_json_scan(line, &value, NULL) < 0 || value.kind == SC_JSON_INTEGER ||
	    value.kind == SC_JSON_NUMBER)
		return SC_JSONL_CUT;
	*ret_line = line;
	return SC_JSONL_WHOLE;
}
