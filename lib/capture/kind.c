/* capture/kind.c: see capture/kind.h. */
#include "capture/kind.h"

#include <ctype.h>
#include <sys/param.h>

#define WORDS 10
#define BYTES 256
#define SHORT_BYTES 64
#define PROBES 4
#define FNV_PRIME 0x100000001b3U

static bool is_digit(char c)
{
	return c >= '0' && c <= '9';
}

static bool is_letter(char c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

static bool is_in_word(char c)
{
	return is_letter(c) || is_digit(c) || c == '-' || c == '_';
}

static bool is_binary(struct sc_span message)
{
	for (size_t i = 0; i < MIN(message.len, SHORT_BYTES); i++)
		if ((unsigned char)message.data[i] < ' ' && !isspace(message.data[i]))
			return true;
	return false;
}

static bool is_channel_key(struct sc_span word)
{
	static const char *const keys[] = { "channel", "instId", "product_id", "s",
					    "stream",  "symbol", "topic" };

	for (size_t i = 0; i < SC_COUNT(keys); i++)
		if (word.data[0] == keys[i][0] && sc_span_is(word, keys[i]))
			return true;
	return false;
}

bool sc_kind_has_digit(struct sc_span text)
{
	for (size_t i = 0; i < text.len; i++)
		if (is_digit(text.data[i]))
			return true;
	return false;
}

/* The string that follows a key, such as 1INCH-USD, unless it is a number. Else it is empty. */
static struct sc_span name_at(const char *at, const char *end)
{
	const char *start;
	bool has_letter = false;

	while (at < end && (*at == '"' || *at == ':' || *at == ' '))
		at++;
	for (start = at; start[-1] == '"' && at < end && *at != '"'; at++)
		has_letter |= is_letter(*at);
	return sc_span(start, has_letter && at < end ? (size_t)(at - start) : 0);
}

static uint64_t mix(uint64_t id, struct sc_span text)
{
	for (size_t i = 0; i < text.len; i++)
		id = (id ^ (unsigned char)text.data[i]) * FNV_PRIME;
	return id;
}

/* A word with a digit is a value, such as a number or a UUID, unless it names a channel. */
uint64_t sc_kind_of(struct sc_span message)
{
	const size_t len = MIN(message.len, BYTES);
	uint64_t id = 1;
	size_t words = 0;

	if (!len || is_binary(message))
		return id;
	for (size_t at = 0; at < len && words < WORDS; at++) {
		struct sc_span word = sc_span(message.data + at, 0);

		for (; at < len && is_in_word(message.data[at]); at++)
			word.len++;
		if (!word.len || at == BYTES || sc_kind_has_digit(word))
			continue;
		id = mix(id, word);
		words++;
		if (is_channel_key(word))
			id = mix(id, name_at(message.data + at, message.data + len));
	}
	/* In a feed of bare arrays, a snapshot is a list of updates. */
	return id + (!words && memmem(message.data, len, "[[", 2));
}

struct sc_kind *sc_kind_find(struct sc_kind kinds[SC_KINDS], uint64_t id, int64_t now_us)
{
	const size_t first = (id ^ id >> 32) % SC_KINDS;
	struct sc_kind *found = &kinds[first];

	for (size_t i = 1; i < PROBES && found->id != id; i++) {
		struct sc_kind *kind = &kinds[(first + i) % SC_KINDS];

		if (kind->id == id || kind->used_us < found->used_us)
			found = kind;
	}
	if (found->id != id)
		*found = (struct sc_kind){ .id = id };
	found->used_us = now_us;
	return found;
}

bool sc_kind_has_value(struct sc_span message)
{
	return message.len > SHORT_BYTES || sc_kind_has_digit(message) || is_binary(message);
}
