/* tests/fuzz/xml.c: XML of any bytes: nothing outside it is read, depth and text stay within their
 * limits, and it ends. */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "store/xml.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct seen {
	int depth;
	size_t events;
};

static int check(void *arg, const struct sc_xml *xml, struct sc_err *err)
{
	struct seen *seen = arg;

	(void)err;
	seen->events++;
	seen->depth += !xml->end;
	if (xml->depth != seen->depth || xml->depth < 1 || xml->depth > SC_XML_DEPTH ||
	    xml->text.len > SC_XML_TEXT || strlen(xml->text.data) != xml->text.len)
		abort();
	if (xml->depth > 1 && !sc_span_ends(sc_span_str(xml->path), sc_span_str(xml->name)))
		abort();
	seen->depth -= xml->end;
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *copy = malloc(size ? size : 1); /* so that the sanitizer sees each byte too far */
	struct seen seen = { 0 };
	int rc;

	if (!copy)
		abort();
	if (size)
		memcpy(copy, data, size);
	rc = sc_xml_read(sc_span(copy, size), check, &seen, NULL);
	if (seen.events > size * 2 || (rc == 0 && (seen.depth != 0 || seen.events < 2)))
		abort();
	free(copy);
	return 0;
}
