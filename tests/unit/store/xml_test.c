/* Goal: S3's XML is read to the letter, and nothing else. Method: documents against what they mean,
 * and malformed ones. */
#include "store/xml.h"

#include "../check.h"

/* Long texts are cut. */
static int note(void *out, const struct sc_xml *xml, struct sc_err *err)
{
	(void)err;
	return sc_bytes_putf(out, "%c%s%d%s%.100s;", xml->end ? '-' : '+', xml->name, xml->depth,
			     xml->end && xml->text.len ? "=" : "", xml->end ? xml->text.data : "");
}

/* "START NAME DEPTH;END NAME DEPTH TEXT;...", or "ERROR". */
static const char *events(const char *text, size_t len)
{
	static char all[4096];
	struct sc_bytes out = sc_bytes_fixed(all, sizeof(all) - 1);
	int rc = sc_xml_read(sc_span(text, len), note, &out, NULL);

	all[out.len] = 0;
	return rc < 0 ? "ERROR" : all;
}

#define READS(TEXT, WANT) CHECK_STR(events(TEXT, sizeof(TEXT) - 1), WANT)

TEST(reads_what_s3_sends)
{
	READS("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<Error><Code>SlowDown</Code>\n "
	      "<Message>a &lt;b&gt; &#38; "
	      "&#x26;&quot;&apos;</Message><Empty/></Error>\n",
	      "+Error1;+Code2;-Code2=SlowDown;+Message2;-Message2=a <b> & "
	      "&\"';+Empty2;-Empty2;-Error1;");
	READS("<a xmlns='x' b = \"1>2\" ><!-- <no> --><s:b x='\"'/><![CDATA[<c>&amp;]]></a >",
	      "+a1;+b2;-b2;-a1=<c>&amp;;");
	READS("\xef\xbb\xbf<a>\xc3\xa9&#233;&#x1d11e;</a>",
	      "+a1;-a1=\xc3\xa9\xc3\xa9\xf0\x9d\x84\x9e;");
}

TEST(refuses_what_is_not_well_formed)
{
	static const char *const wrong[] = {
		"",
		" ",
		"text",
		"<a>",
		"<a></b>",
		"<a><b></a></b>",
		"</a>",
		"<a/><b/>",
		"<a/>text",
		"<a>&nbsp;</a>",
		"<a>&#0;</a>",
		"<a>&#xd800;</a>",
		"<a>&#x110000;</a>",
		"<a>&#;</a>",
		"<a>&#x;</a>",
		"<a>&#99999999999;</a>",
		"<a>&lt</a>",
		"<a>& </a>",
		"<a b/>",
		"<a b=c/>",
		"<a b='c/>",
		"<a b='<'/>",
		"<1/>",
		"< a/>",
		"<a",
		"<a ",
		"<a/",
		"<!DOCTYPE a><a/>",
		"<a><!-- </a>",
		"<a><![CDATA[</a>",
		"<![CDATA[x]]>",
		"<a>\x01</a>",
		"<?xml <a/>",
		"<a>]",
		"<a></a",
		"<a></a x>",
	};

	for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++)
		if (strcmp(events(wrong[i], strlen(wrong[i])), "ERROR") != 0)
			FAIL("taken: %s", wrong[i]);
	READS("<a>\0</a>", "ERROR");
	/* 16 deep is taken, 17 is not */
	READS("<a><b><c><d><e><f><g><h><i><j><k><l><m><n><o><p><q/>", "ERROR");
	CHECK(strcmp(events("<a><a><a><a><a><a><a><a><a><a><a><a><a><a><a><a/></a></a></a></a></"
			    "a></a></a></a></a></a></a>"
			    "</a></a></a></a>",
			    15 * 3 + 4 + 15 * 4),
		     "ERROR"));
}

TEST(a_text_has_a_limit)
{
	char *text = malloc(SC_XML_TEXT + 8);

	CHECK(text);
	memset(text, 'x', SC_XML_TEXT + 8);
	memcpy(text, "<a>", 3);
	memcpy(text + SC_XML_TEXT + 3, "</a>", 4);
	CHECK(strcmp(events(text, SC_XML_TEXT + 7), "ERROR") != 0);
	memcpy(text + SC_XML_TEXT + 3, "x</a>", 5);
	CHECK_STR(events(text, SC_XML_TEXT + 8), "ERROR");
	free(text);
}

TEST(keep_alive_whitespace_may_precede_the_declaration)
{
	READS(" \n<?xml version=\"1.0\"?> <Error/>", "+Error1;-Error1;");
}

TEST(entities_cannot_be_defined)
{
	READS("<!DOCTYPE a [<!ENTITY e 'x'>]><a>&e;</a>", "ERROR");
}

static int stop_at_key(void *calls, const struct sc_xml *xml, struct sc_err *err)
{
	(void)err;
	++*(int *)calls;
	return strcmp(xml->path, "Contents/Key") == 0 ? 7 : 0;
}

TEST(the_callback_sees_paths_and_can_stop)
{
	int calls = 0;

	CHECK_INT(sc_xml_read(SC_SPAN("<r><Key/><s:Contents><Key/><"), stop_at_key, &calls, NULL),
		  7);
	CHECK_INT(calls, 5);
}
