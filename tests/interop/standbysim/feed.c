/* The feed, from lines of the form "TIME_US CHANNEL ROLE RECURS MESSAGE" on standard input. */
#include <xxhash.h>

#include "sim.h"

struct feed feed;

int64_t between(int seed, int purpose, int64_t low, int64_t high)
{
	const uint64_t hash = XXH3_64bits_withSeed(&purpose, sizeof(purpose), (uint64_t)seed);

	return low + (int64_t)(hash % (uint64_t)MAX(high - low, 1));
}

const struct line *line_at(int position)
{
	return &feed.lines[position % feed.count];
}

int64_t time_at(int position)
{
	return line_at(position)->at_us + position / feed.count * feed.lap_us;
}

int first_after(int channel, int64_t at_us)
{
	int position = feed.first[channel];

	if (position < 0)
		return -1;
	position += (int)(at_us / feed.lap_us) * feed.count;
	while (time_at(position) < at_us)
		position += line_at(position)->step;
	return position;
}

bool is_same_message(int position, int other)
{
	return line_at(position)->hash == line_at(other)->hash &&
	       position / feed.count == other / feed.count;
}

static void link_channels(void)
{
	memset(feed.first, -1, sizeof(feed.first));
	memset(feed.opening, -1, sizeof(feed.opening));
	for (int position = 2 * feed.count - 1; position >= 0; position--) {
		struct line *line = &feed.lines[position % feed.count];

		if (line->role == ACKNOWLEDGEMENT || line->role == SNAPSHOT ||
		    line->role == BEGINNING) {
			feed.opening[line->channel] = position;
		} else {
			line->step = feed.first[line->channel] - position;
			feed.first[line->channel] = position;
		}
	}
}

static void find_numbered(void)
{
	for (struct line *line = feed.lines; line < feed.lines + feed.count; line++)
		for (const struct line *other = feed.lines;
		     other < feed.lines + feed.count && !line->is_numbered; other++)
			line->is_numbered = other->kind == line->kind &&
					    other->channel != line->channel;
}

bool feed_read(void)
{
	char *text = NULL, *at;
	size_t size = 0;

	while (feed.count < (int)SC_COUNT(feed.lines) && getline(&text, &size, stdin) > 0) {
		struct line *line = &feed.lines[feed.count++];

		line->at_us = strtoll(text, &at, 10);
		line->channel = (int)strtol(at, &at, 10);
		line->role = (enum role)at[1];
		line->recurs = at[3] == '1';
		line->text = strndup(at + 5, strlen(at + 5) - 1);
		line->hash = XXH3_64bits(line->text, strlen(line->text));
		line->kind = sc_kind_of(sc_span_str(line->text));
		feed.channels = MAX(feed.channels, line->channel + 1);
		feed.lap_us = line->at_us + 1;
	}
	free(text);
	if (!feed.count || !feof(stdin) || feed.channels > CHANNELS)
		return false;
	link_channels();
	find_numbered();
	return true;
}
