/* text.c: the small texts of Durable Streams. */
#include "durable/wire/text.h"

#include <stdio.h>
#include <time.h>

#include "base/parse.h"

#define TIME_MIN_S (-62167219200ll) /* 0000-01-01T00:00:00Z */
#define TIME_MAX_S 253402300799ll   /* 9999-12-31T23:59:59Z */
#define OFFSET_DIGITS 16
#define CURSOR_EPOCH_US 1728432000000000ll /* 2024-10-09T00:00:00Z */
#define CURSOR_STEP_US 20000000ll
#define CURSOR_JITTER_MAX 180u
#define CURSOR_DIGITS_MAX 15

static bool digit(char c)
{
	return c >= '0' && c <= '9';
}

static char lower(char c)
{
	return c >= 'A' && c <= 'Z' ? (char)(c + 32) : c;
}

void sc_ds_offset_format(uint64_t position, char ret_text[SC_DS_OFFSET_TEXT])
{
	memset(ret_text, '0', SC_DS_OFFSET_LEN);
	ret_text[OFFSET_DIGITS] = '_';
	ret_text[SC_DS_OFFSET_LEN] = 0;
	for (char *at = ret_text + SC_DS_OFFSET_LEN; position && at > ret_text; position /= 10)
		if (*--at != '_')
			*at = (char)('0' + position % 10);
}

bool sc_ds_offset_parse(struct sc_span text, enum sc_ds_offset_kind *ret_kind,
			uint64_t *ret_position)
{
	uint64_t position = 0;

	if (!text.data)
		return false;
	if (sc_span_is(text, "-1") || sc_span_is(text, "now")) {
		*ret_kind = text.data[0] == '-' ? SC_DS_OFFSET_START : SC_DS_OFFSET_NOW;
		*ret_position = 0;
		return true;
	}
	if (text.len != SC_DS_OFFSET_LEN || text.data[OFFSET_DIGITS] != '_')
		return false;
	for (size_t i = 0; i < SC_DS_OFFSET_LEN; i++) {
		char c = text.data[i];

		if (i == OFFSET_DIGITS)
			continue;
		if (!digit(c) || (i < OFFSET_DIGITS && c != '0'))
			return false;
		position = position * 10 + (uint64_t)(c - '0');
	}
	*ret_kind = SC_DS_OFFSET_AT;
	*ret_position = position;
	return true;
}

/* "0", or digits that do not begin with it; CUT when there are too many of them for MAX. */
static bool plain_number(struct sc_span text, uint64_t max, uint64_t *ret_number, bool *ret_cut)
{
	uint64_t number = 0;

	*ret_cut = false;
	if (!sc_ds_filled(text) || (text.data[0] == '0' && text.len > 1))
		return false;
	for (size_t i = 0; i < text.len; i++) {
		if (!digit(text.data[i]))
			return false;
		if (!*ret_cut)
			number = number * 10 + (uint64_t)(text.data[i] - '0');
		*ret_cut |= number > max;
	}
	*ret_number = *ret_cut ? max : number;
	return true;
}

bool sc_ds_ttl_parse(struct sc_span text, uint64_t *ret_seconds)
{
	bool cut;

	return plain_number(text, SC_DS_TTL_MAX, ret_seconds, &cut);
}

bool sc_ds_count_parse(struct sc_span text, uint64_t *ret_count)
{
	uint64_t count;
	bool cut;

	/* the largest that stays countable when one more digit was added on the way */
	if (!plain_number(text, (uint64_t)INT64_MAX / 10, &count, &cut) || cut)
		return false;
	*ret_count = count;
	return true;
}

bool sc_ds_producer_number(struct sc_span text, uint64_t *ret_number)
{
	uint64_t number;

	if (!sc_u64_parse(text, &number) || number > SC_DS_PRODUCER_MAX)
		return false;
	*ret_number = number;
	return true;
}

bool sc_ds_is_true(struct sc_span text)
{
	return text.data && sc_span_is_nocase(text, "true");
}

bool sc_ds_time_parse(struct sc_span text, int64_t *ret_us)
{
	return text.data && sc_parse_rfc3339(text, ret_us);
}

void sc_ds_time_format(int64_t us, char ret_text[SC_DS_TIME_TEXT])
{
	time_t seconds = us / 1000000 - (us % 1000000 < 0);
	struct tm tm;

	/* what the parser takes has four digits, but for a zone at either end of the time */
	seconds = seconds < TIME_MIN_S ? TIME_MIN_S : seconds > TIME_MAX_S ? TIME_MAX_S : seconds;
	gmtime_r(&seconds, &tm);
	snprintf(ret_text, SC_DS_TIME_TEXT, "%04d", tm.tm_year + 1900);
	strftime(ret_text + 4, SC_DS_TIME_TEXT - 4, "-%m-%dT%H:%M:%SZ", &tm);
}

static struct sc_span essence(struct sc_span type)
{
	return sc_span_trim(sc_span_split(&type, ';'));
}

bool sc_ds_type_same(struct sc_span a, struct sc_span b)
{
	a = essence(a);
	b = essence(b);
	if (a.len != b.len)
		return false;
	for (size_t i = 0; i < a.len; i++)
		if (lower(a.data[i]) != lower(b.data[i]))
			return false;
	return true;
}

bool sc_ds_type_is_json(struct sc_span type)
{
	return sc_ds_type_same(type, SC_SPAN("application/json"));
}

bool sc_ds_type_is_text(struct sc_span type)
{
	return sc_span_starts_nocase(essence(type), "text/") || sc_ds_type_is_json(type);
}

bool sc_ds_value_clean(struct sc_span value)
{
	for (size_t i = 0; i < value.len; i++) {
		unsigned char c = (unsigned char)value.data[i];

		if ((c < 0x20 && c != '\t') || c == 0x7f)
			return false;
	}
	return true;
}

void sc_ds_etag_format(uint64_t sid, uint64_t start, uint64_t end, bool closed,
		       char ret_text[SC_DS_ETAG_TEXT])
{
	snprintf(ret_text, SC_DS_ETAG_TEXT, "\"%llx:%llu:%llu%s\"", (unsigned long long)sid,
		 (unsigned long long)start, (unsigned long long)end, closed ? ":c" : "");
}

bool sc_ds_etag_matches(struct sc_span list, const char *etag)
{
	struct sc_span want = sc_span_str(etag), at = sc_span_trim(list);

	if (!sc_ds_filled(list) || !want.len)
		return false;
	if (sc_span_is(at, "*"))
		return true;
	while (at.len) {
		const char *end;

		if (at.data[0] == ' ' || at.data[0] == '\t' || at.data[0] == ',') {
			at = sc_span(at.data + 1, at.len - 1);
			continue;
		}
		if (at.len > 2 && at.data[0] == 'W' && at.data[1] == '/')
			at = sc_span(at.data + 2, at.len - 2);
		end = at.data[0] == '"' ? memchr(at.data + 1, '"', at.len - 1) : NULL;
		if (!end)
			return false; /* not a list of tags: nothing in it can be told apart */
		end++;
		if ((size_t)(end - at.data) == want.len && !memcmp(at.data, want.data, want.len))
			return true;
		at = sc_span(end, at.len - (size_t)(end - at.data));
	}
	return false;
}

void sc_ds_cursor_next(struct sc_span client, int64_t now_us, uint64_t jitter,
		       char ret_text[SC_DS_CURSOR_TEXT])
{
	uint64_t interval = 0, theirs = 0;
	size_t len;

	if (now_us > CURSOR_EPOCH_US)
		interval = (uint64_t)((now_us - CURSOR_EPOCH_US) / CURSOR_STEP_US);
	if (sc_ds_filled(client) && client.len <= CURSOR_DIGITS_MAX &&
	    sc_u64_parse(client, &theirs) && theirs >= interval)
		interval = theirs + 1 + jitter % CURSOR_JITTER_MAX;
	len = sc_u64_digits(ret_text, interval);
	ret_text[len] = 0;
}

bool sc_ds_path_valid(struct sc_span path)
{
	return path.data && path.len > 1 && path.len <= SC_DS_PATH_MAX && path.data[0] == '/';
}

struct sc_span sc_ds_path_group(struct sc_span path)
{
	for (size_t i = 0; i + 1 < path.len; i++)
		if (path.data[i] == '/' && path.data[i + 1] == '.')
			return sc_span(path.data, i);
	return path;
}
