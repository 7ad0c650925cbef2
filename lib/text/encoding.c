/* text/encoding.c: recognizes input that is not UTF-8 text by its first bytes. */
#include "text/encoding.h"

#define START(bytes) bytes, sizeof(bytes) - 1
#define UNICODE(text) .name = (text), .hint = "convert it with `iconv -f " text " -t UTF-8`"
#define COMPRESSED(tool) .name = tool "-compressed", .hint = "decompress it with `" tool " -dc`"

/* A '?' matches any ASCII character but NUL. The first match wins. */
static const struct {
	const char *start;
	size_t len;
	struct sc_encoding encoding;
} signatures[] = {
	{ START("\xff\xfe\0\0"), { UNICODE("UTF-32"), .format = SC_ENCODING_MARKED } },
	{ START("\0\0\xfe\xff"), { UNICODE("UTF-32"), .format = SC_ENCODING_MARKED } },
	{ START("\xff\xfe"), { UNICODE("UTF-16"), .format = SC_ENCODING_MARKED } },
	{ START("\xfe\xff"), { UNICODE("UTF-16"), .format = SC_ENCODING_MARKED } },
	{ START("?\0\0\0?\0\0\0"), { UNICODE("UTF-32LE") } },
	{ START("\0\0\0?\0\0\0?"), { UNICODE("UTF-32BE") } },
	{ START("?\0?\0"), { UNICODE("UTF-16LE") } },
	{ START("\0?\0?"), { UNICODE("UTF-16BE") } },
	{ START("\x1f\x8b"), { COMPRESSED("gzip"), .format = SC_ENCODING_GZIP } },
	{ START("\x28\xb5\x2f\xfd"), { COMPRESSED("zstd"), .format = SC_ENCODING_ZSTD } },
	{ START("?\x2a\x4d\x18"), { COMPRESSED("zstd"), .format = SC_ENCODING_ZSTD } },
	{ START("\3757zXZ"), { COMPRESSED("xz") } },
	{ START("BZh?1AY&SY"), { COMPRESSED("bzip2") } },
	{ START("\x04\x22\x4d\x18"), { COMPRESSED("lz4") } },
	{ START("PK\3\4"),
	  { .name = "a zip archive or an office document",
	    .hint = "extract it with `unzip -p`, or export it as text" } },
	{ START("PAR1\x15"),
	  { .name = "a Parquet file",
	    .hint = "export it with DuckDB: COPY (FROM 'FILE') TO 'rows.ndjson'",
	    .format = SC_ENCODING_PARQUET } },
	{ START("SQLite format 3\0"),
	  { .name = "an SQLite database",
	    .hint = "export it with `sqlite3 -json FILE QUERY | jq -c '.[]'`" } },
	{ START("{\\rtf"), { .name = "rich text (RTF)", .hint = "save it as plain text" } },
};

static bool matches(const char *pattern, const char *data, size_t len)
{
	for (size_t i = 0; i < len; i++)
		if (pattern[i] == '?' ? !data[i] || (data[i] & 0x80) : pattern[i] != data[i])
			return false;
	return true;
}

const struct sc_encoding *sc_encoding_detect(struct sc_span start)
{
	for (size_t i = 0; i < SC_COUNT(signatures); i++)
		if (start.len >= signatures[i].len &&
		    matches(signatures[i].start, start.data, signatures[i].len))
			return &signatures[i].encoding;
	return NULL;
}

iconv_t sc_encoding_open(const struct sc_encoding *encoding)
{
	iconv_t from;

	if (encoding->format != SC_ENCODING_MARKED)
		return NULL;
	from = iconv_open("UTF-8", encoding->name);
	return (intptr_t)from == -1 ? NULL : from;
}

size_t sc_encoding_transcode(iconv_t from, struct sc_span text, struct sc_bytes *out)
{
	char *in = (char *)text.data, *to = out->data + out->len;
	size_t left = text.len, room = out->cap - out->len;

	(void)iconv(from, &in, &left, &to, &room);
	out->len = (size_t)(to - out->data);
	return text.len - left;
}
