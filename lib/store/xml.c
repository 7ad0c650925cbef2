/* store/xml.c: see store/xml.h. */
#include "store/xml.h"

#include <expat.h>
#include <limits.h>

#include "json/scan.h"

#define TRIED "cannot read the server's XML"

struct reader {
	XML_Parser parser;
	sc_xml_each *each;
	void *arg;
	struct sc_err *err;
	int rc; /* once set, events are ignored: expat may deliver some after it was stopped */
	int depth;
	struct sc_bytes path; /* "/Root/Contents/Key" */
	struct sc_bytes text;
};

static void stop_if(struct reader *r, int rc)
{
	r->rc = rc;
	if (rc != 0)
		XML_StopParser(r->parser, XML_FALSE);
}

static void reject(struct reader *r, const char *why)
{
	if (r->rc == 0)
		stop_if(r, sc_err_set(r->err, SC_E_PROTOCOL, TRIED, "%s", why));
}

static void append(struct reader *r, struct sc_bytes *to, struct sc_span text)
{
	if (to->len + text.len > SC_XML_TEXT)
		reject(r, "an element's text is too long");
	if (r->rc == 0 && (sc_bytes_put(to, text.data, text.len) < 0 || !sc_bytes_str(to)))
		stop_if(r, sc_err_nomem(r->err, TRIED));
}

static void emit(struct reader *r, bool end)
{
	struct sc_xml xml = { .end = end, .depth = r->depth };
	char *last;

	if (r->rc != 0)
		return;
	last = strrchr(r->path.data, '/');
	xml.name = last + 1;
	xml.path = r->depth > 1 ? strchr(r->path.data + 1, '/') + 1 : "";
	xml.text = r->text.len ? sc_bytes_span(&r->text) : SC_SPAN("");
	stop_if(r, r->each(r->arg, &xml, r->err));
	sc_bytes_clear(&r->text);
	if (end) {
		*last = '\0';
		r->path.len = (size_t)(last - r->path.data);
		r->depth--;
	}
}

static void on_start(void *arg, const char *name, const char **attributes)
{
	const char *colon = strrchr(name, ':');
	struct reader *r = arg;

	(void)attributes;
	if (++r->depth > SC_XML_DEPTH)
		reject(r, "it is nested too deep");
	append(r, &r->path, SC_SPAN("/"));
	append(r, &r->path, sc_span_str(colon ? colon + 1 : name));
	emit(r, false);
}

static void on_end(void *reader, const char *name)
{
	(void)name;
	emit(reader, true);
}

static void on_text(void *arg, const char *data, int len)
{
	struct reader *r = arg;

	append(r, &r->text, sc_span(data, (size_t)len));
}

static void on_doctype(void *reader, const char *name, const char *system_id, const char *public_id,
		       int has_subset)
{
	(void)name;
	(void)system_id;
	(void)public_id;
	(void)has_subset;
	reject(reader, "it has a document type");
}

int sc_xml_read(struct sc_span input, sc_xml_each *each, void *arg, struct sc_err *err)
{
	struct reader r = {
		.parser = XML_ParserCreate("UTF-8"), .each = each, .arg = arg, .err = err
	};

	if (!r.parser)
		return sc_err_nomem(err, TRIED);
	/* Some servers send whitespace before the XML declaration to keep a slow request alive. */
	input = sc_json_trim(input);
	sc_bytes_init(&r.path, SC_XML_TEXT + 1);
	sc_bytes_init(&r.text, SC_XML_TEXT + 1);
	XML_SetUserData(r.parser, &r);
	XML_SetElementHandler(r.parser, on_start, on_end);
	XML_SetCharacterDataHandler(r.parser, on_text);
	XML_SetStartDoctypeDeclHandler(r.parser, on_doctype);
	if (input.len > INT_MAX)
		reject(&r, "it is too long");
	else if (XML_Parse(r.parser, input.data, (int)input.len, XML_TRUE) != XML_STATUS_OK)
		reject(&r, XML_ErrorString(XML_GetErrorCode(r.parser)));
	XML_ParserFree(r.parser);
	sc_bytes_done(&r.path);
	sc_bytes_done(&r.text);
	return r.rc;
}
