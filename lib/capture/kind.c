/* capture/kind.c: see capture/kind.h. */
#include "capture/kind.h"

#include <sys/param.h>

#define WORDS 10
#define BYTES 256
#define PROBES 4
#define FNV_PRIME 0x100000001b3U

static bool is_digit(char c)
{
	return c >= '0' && c <= '9';
}

static bool is_in_word(char c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || is_digit(c) || c == '-' ||
	       c == '_';
}

/* A word with a digit is a value, such as a number or a UUID, and is omitted. */
uint64_t sc_kind_of(struct sc_span message)
{
	const size_t len = MIN(message.len, BYTES);
	uint64_t id = 1;

	for (size_t at = 0, words = 0; at < len && words < WORDS; at++) {
		const size_t start = at;
		uint64_t with_word = id;
		bool is_value = false;

		for (; at < len && is_in_word(message.data[at]); at++) {
			with_word = (with_word ^ (unsigned char)message.data[at]) * FNV_PRIME;
			is_value |= is_digit(message.data[at]);
		}
		if (at > start && at < BYTES && !is_value) {
			id = with_word;
			words++;
		}
	}
	return id;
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

bool sc_kind_has_digit(struct sc_span message)
{
	for (size_t i = 0; i < message.len; i++)
		if (is_digit(message.data[i]))
			return true;
	return false;
}
