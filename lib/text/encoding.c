/* text/encoding.c: recognizes input that is not UTF-8 text by its first bytes. */
#include "text/encoding.h"

#define START(bytes) bytes, sizeof(bytes) - 1
#define UNICODE(name) name, "convert it with `iconv -f " name " -t UTF-8`"
#define COMPRESSED(tool) tool "-compressed", "decompress it with `" tool " -dc`", 0, false

/* A '?' matches any ASCII character but NUL. The first match wins. */
static const struct {
	const char *start;
	size_t len;
	struct sc_encoding encoding;
} signatures[] = {
	{ START("\xff\xfe\0\0"), { UNICODE("UTF-32"), 4, false } },
	{ START("\0\0\xfe\xff"), { UNICODE("UTF-32"), 4, true } },
	{ START("\xff\xfe"), { UNICODE("UTF-16"), 2, false } },
	{ START("\xfe\xff"), { UNICODE("UTF-16"), 2, true } },
	{ START("?\0\0\0?\0\0\0"), { UNICODE("UTF-32LE"), 4, false } },
	{ START("\0\0\0?\0\0\0?"), { UNICODE("UTF-32BE"), 4, true } },
	{ START("?\0?\0"), { UNICODE("UTF-16LE"), 2, false } },
	{ START("\0?\0?"), { UNICODE("UTF-16BE"), 2, true } },
	{ START("\x1f\x8b"), { COMPRESSED("gzip") } },
	{ START("\x28\xb5\x2f\xfd"), { COMPRESSED("zstd") } },
	{ START("?\x2a\x4d\x18"), { COMPRESSED("zstd") } },
	{ START("\3757zXZ"), { COMPRESSED("xz") } },
	{ START("BZh?1AY&SY"), { COMPRESSED("bzip2") } },
	{ START("\x04\x22\x4d\x18"), { COMPRESSED("lz4") } },
	{ START("PK\3\4"),
	  { "a zip archive or an office document",
	    "extract it with `unzip -p`, or export it as text", 0, false } },
	{ START("PAR1\x15"),
	  { "a Parquet file", "export it with DuckDB: COPY (FROM 'FILE') TO 'rows.ndjson'", 0,
	    false } },
	{ START("SQLite format 3\0"),
	  { "an SQLite database", "export it with `sqlite3 -json FILE QUERY | jq -c '.[]'`", 0,
	    false } },
	{ START("{\\rtf"), { "rich text (RTF)", "save it as plain text", 0, false } },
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
