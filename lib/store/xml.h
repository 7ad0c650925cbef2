/*
 * store/xml.h: the elements of an S3 response, parsed by expat.
 *
 * Owns      nothing; an event and its strings are valid during the callback.
 * Errors    SC_E_PROTOCOL: not well-formed, nested deeper than SC_XML_DEPTH, text longer than
 *           SC_XML_TEXT bytes, or a DOCTYPE (S3 sends none, and it could define entities).
 * Safety    any bytes, any thread.
 */
#ifndef SC_STORE_XML_H
#define SC_STORE_XML_H

#include "base/bytes.h"
#include "base/err.h"

#define SC_XML_DEPTH 16
#define SC_XML_TEXT 65536

/* The start or end of an element. Attributes and namespace prefixes are dropped. */
struct sc_xml {
	bool end;
	int depth; /* 1 is the root */
	const char *name;
	const char *path;    /* below the root: "Contents/Key" */
	struct sc_span text; /* since the previous tag; NUL-terminated */
};

static inline bool sc_xml_ends(const struct sc_xml *xml, const char *path)
{
	return xml->end && strcmp(xml->path, path) == 0;
}

/* Any result but 0 stops sc_xml_read, which returns it. */
typedef int sc_xml_each(void *arg, const struct sc_xml *xml, struct sc_err *err);
int sc_xml_read(struct sc_span input, sc_xml_each *each, void *arg, struct sc_err *err);

#endif
