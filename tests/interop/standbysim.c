/*
 * standbysim one|both FIRST_SEED RUNS: plays a feed through capture/pairing.h in simulated time,
 * and acts on it as capture/standby.c does. See tests/books/standby.py.
 *
 * An input line is "TIME_US CHANNEL ROLE MESSAGE". The data repeats in laps, with new keys.
 * With "one", a fault waits until the previous one is over and a standby is ready.
 * An output line is "SEED TIME_US EVENT INPUT_LINE". The first runs also print the rows of lap 1.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <xxhash.h>

#include "capture/pairing.h"

#define MS INT64_C(1000)
#define SECOND (1000 * MS)
#define NEVER (INT64_MAX / 2)
#define CHANNELS 128
#define POSITIONS (1 << 20)
#define FAULTS 5 /* in a run */
#define RUNS_WITH_ROWS 8
#define RUN_MAX_US (400 * SECOND)
#define PONG (-1)

enum role { ACKNOWLEDGEMENT = 'a', SNAPSHOT = 's', DATA = 'd', HEARTBEAT = 'h' };
enum fault { CUT, STALL, NOTICE, SILENCE, FAULT_KINDS };

struct line {
	int64_t at_us;
	int channel, step; /* to the next data of its channel */
	enum role role;
	uint64_t key;
	struct sc_span text;
};

/* A position counts the lines of all laps. */
struct subscription {
	int position, opening; /* each -1 if there is none */
	int first;             /* the position after its snapshot */
	int64_t due_us, delay_us, end_us;
};

struct connection {
	struct subscription channels[CHANNELS];
	int64_t opened_us, subscribed_us, lag_us, ping_us, pong_us, stalled_us, closed_us;
	uint64_t salt;
	bool is_faulty, has_notice;
};

static struct line lines[20000];
static int line_count, channel_count, first_data[CHANNELS], openings[CHANNELS];
static int64_t lap_us;

static struct run {
	struct sc_pairing *pairing;
	struct connection sides[2];
	int seed, faults, expected[CHANNELS];
	int64_t now_us, fault_us, unproven_us, data_us, ping_every_us;
	uint8_t received[POSITIONS / NBBY]; /* by either connection */
	bool on_both, prints_rows, is_ready, is_in_doubt;
} run;

static int64_t between(int64_t low, int64_t high)
{
	return low + lrand48() % (high - low);
}

static const struct line *line_at(int position)
{
	return &lines[position % line_count];
}

static int64_t time_at(int position)
{
	return line_at(position)->at_us + position / line_count * lap_us;
}

static uint64_t key_at(int position)
{
	const struct line *line = line_at(position);

	return line->key + (line->role == DATA ? (uint64_t)(position / line_count) : 0);
}

static void print(int64_t at_us, const char *event, int position)
{
	printf("%d %" PRId64 " %s %d\n", run.seed, at_us, event, position % line_count);
}

static void outage(const char *event)
{
	const int64_t subscribed_us = run.sides[SC_SIDE_ACTIVE].subscribed_us;

	print(run.now_us, event, 0);
	print(run.unproven_us, "from", 0);
	print(MAX(run.now_us, subscribed_us), "until", 0);
}

/* Channels begin as they did in the recording. On every fourth connection, one begins later. */
static void open_connection(enum sc_side side, int64_t at_us)
{
	struct connection *c = &run.sides[side];
	const int64_t late = between(0, 4 * (int64_t)channel_count);

	*c = (struct connection){ .opened_us = at_us,
				  .lag_us = between(10 * MS, 800 * MS),
				  .ping_us = at_us + run.ping_every_us,
				  .pong_us = NEVER,
				  .stalled_us = NEVER,
				  .closed_us = NEVER,
				  .salt = run.seed % 2 ? (uint64_t)lrand48() : 0 };
	for (int i = 0; i < channel_count; i++) {
		struct subscription *s = &c->channels[i];
		int64_t start_us = at_us;

		*s = (struct subscription){ .position = first_data[i],
					    .opening = openings[i],
					    .delay_us = c->lag_us + between(0, 50 * MS),
					    .end_us = NEVER };
		if (s->opening >= 0)
			start_us += time_at(s->opening);
		if (s->opening >= 0 && i == late && at_us)
			start_us += between(0, 5 * SECOND);
		while (s->position >= 0 && time_at(s->position) < start_us)
			s->position += line_at(s->position)->step;
		s->first = s->position;
		s->due_us = (s->opening >= 0 ? start_us : time_at(s->position)) + s->delay_us;
		c->subscribed_us = MAX(c->subscribed_us, start_us);
	}
}

static void lose_until(int *expected, int position)
{
	for (; *expected < position; *expected += line_at(*expected)->step)
		print(time_at(*expected),
		      isset(run.received, *expected % POSITIONS) ? "lost" : "unseen", *expected);
}

/* The position travels as the time of receipt. */
static void record(void *arg, const struct sc_pairing_message *message)
{
	const struct connection *from = arg;
	const int position = (int)message->received_us;
	const struct line *line = line_at(MAX(position, 0));
	int *expected = &run.expected[line->channel];

	if (position == PONG || line->role == ACKNOWLEDGEMENT)
		return;
	if (run.prints_rows && position < line_count &&
	    (line->role != SNAPSHOT || !from->opened_us))
		print(run.now_us, "row", position);
	if (line->role == SNAPSHOT) {
		if (from->channels[line->channel].first < *expected)
			print(run.now_us, "stale", position);
		return;
	}
	if (line->role == DATA)
		run.data_us = run.now_us - from->lag_us;
	if (message->key != key_at(*expected))
		lose_until(expected, position);
	if (message->key == key_at(*expected))
		*expected += line_at(*expected)->step;
	else
		print(time_at(position), "repeated", position);
}

static void deliver(enum sc_side side, int position, uint64_t key, struct sc_span text)
{
	const struct sc_pairing_message message = { key, text, true, false, position };

	if (run.now_us >= run.sides[side].stalled_us)
		return;
	if (position != PONG)
		setbit(run.received, position % POSITIONS);
	if (side == SC_SIDE_ACTIVE) {
		if (sc_pairing_is_recorded(run.pairing, key))
			return;
		record(&run.sides[side], &message);
	}
	sc_pairing_add(run.pairing, side, &message);
}

static void deliver_next(enum sc_side side, struct subscription *s)
{
	const int position = s->opening >= 0 ? s->opening : s->position;
	const struct line *line = line_at(position);
	uint64_t key = key_at(position);

	if (s->opening >= 0)
		key += run.sides[side].salt + (uint64_t)s->first;
	else
		s->position += line->step;
	if (run.now_us < s->end_us)
		deliver(side, position, key, line->text);
	s->opening = -1;
	s->due_us = NEVER;
	if (s->position >= 0)
		s->due_us = time_at(s->position) + s->delay_us + between(0, 5 * MS);
}

/* Depending on the seed, pongs are constant, numbered, or have the time. */
static void ping(enum sc_side side)
{
	struct connection *c = &run.sides[side];
	const int64_t number = (run.now_us - c->opened_us) / run.ping_every_us;
	char text[64] = "pong";

	if (run.now_us >= c->pong_us) {
		if (run.seed % 3)
			snprintf(text, sizeof(text), "{\"pong\":%" PRId64 "}",
				 run.seed % 3 == 1 ? number : c->pong_us);
		deliver(side, PONG, XXH3_64bits(text, strlen(text)), sc_span(text, strlen(text)));
		c->pong_us = NEVER;
	}
	if (run.now_us >= c->ping_us) {
		sc_pairing_sent_heartbeat(run.pairing, side);
		c->pong_us = c->ping_us + c->lag_us;
		c->ping_us += run.ping_every_us;
	}
}

static void note_readiness(void)
{
	if (run.is_ready == sc_pairing_is_ready(run.pairing))
		return;
	run.is_ready = !run.is_ready;
	if (run.is_ready)
		print(run.now_us, "ready", 0);
}

static void replace_standby(void)
{
	const bool has_surplus = sc_pairing_has_surplus(run.pairing, SECOND);
	const bool was_seamless = run.is_ready && sc_pairing_is_seamless(run.pairing);
	const struct connection *active = &run.sides[SC_SIDE_ACTIVE];
	const bool has_old_surplus = sc_pairing_has_surplus(run.pairing, SC_PAIRING_GRACE_US);

	sc_pairing_leave(run.pairing);
	note_readiness();
	if (has_surplus && was_seamless && !run.is_in_doubt && !has_old_surplus)
		run.unproven_us = run.now_us - SC_PAIRING_GRACE_US - SECOND;
	run.is_in_doubt |= has_surplus;
	if (has_surplus)
		outage("outage-surplus");
	open_connection(SC_SIDE_STANDBY, MAX(run.now_us, active->opened_us + active->lag_us) +
						 between(50 * MS, SECOND));
}

static void replace_active(void)
{
	if (sc_pairing_is_ready(run.pairing)) {
		run.sides[SC_SIDE_ACTIVE] = run.sides[SC_SIDE_STANDBY];
		print(run.now_us, "switch", 0);
		if (run.is_in_doubt || !sc_pairing_is_seamless(run.pairing))
			outage("outage-doubt");
		run.unproven_us = run.now_us - SC_PAIRING_GRACE_US - SECOND;
		sc_pairing_switch(run.pairing, record, &run.sides[SC_SIDE_ACTIVE]);
	} else {
		if (!run.is_in_doubt && !sc_pairing_has_surplus(run.pairing, SECOND))
			run.unproven_us = MIN(run.data_us, MAX(run.unproven_us,
							       run.now_us - SC_PAIRING_RARE_US));
		sc_pairing_restart(run.pairing);
		open_connection(SC_SIDE_ACTIVE, run.now_us + between(50 * MS, SECOND));
		outage("outage-unready");
		run.unproven_us = run.now_us;
	}
	run.is_in_doubt = false;
	replace_standby();
}

static void judge(void)
{
	const enum sc_pairing_verdict verdict = sc_pairing_judge(run.pairing);
	const struct connection *active = &run.sides[SC_SIDE_ACTIVE];
	const struct connection *standby = &run.sides[SC_SIDE_STANDBY];

	note_readiness();
	if (verdict == SC_PAIRING_GAP) {
		outage("outage-gap");
	} else if (verdict == SC_PAIRING_DIFFERENT || verdict == SC_PAIRING_FULL) {
		outage("outage-different");
		replace_standby();
	} else if (verdict == SC_PAIRING_STANDBY_FAILS || run.now_us >= standby->closed_us) {
		print(run.now_us, standby->is_faulty ? "close" : "needless-close", 0);
		replace_standby();
	} else if (verdict == SC_PAIRING_ACTIVE_FAILS || run.now_us >= active->closed_us ||
		   (active->has_notice && run.is_ready)) {
		if (!active->is_faulty)
			print(run.now_us, "needless-switch", 0);
		replace_active();
	}
}

/* Half of the time, a rare channel is as likely as a busy one. */
static int pick_channel(void)
{
	for (;;) {
		const int channel = between(0, 2) ? (int)between(0, channel_count)
						  : lines[between(0, line_count)].channel;

		if (first_data[channel] >= 0 && lines[first_data[channel]].role == DATA)
			return channel;
	}
}

static void inject_fault(void)
{
	static const char *const names[2][FAULT_KINDS] = {
		{ "fault-cut", "fault-stall", "fault-notice", "fault-silence" },
		{ "fault-standby-cut", "fault-standby-stall", "fault-standby-notice",
		  "fault-standby-silence" },
	};
	const enum sc_side side = between(0, 3) ? SC_SIDE_ACTIVE : SC_SIDE_STANDBY;
	const enum fault fault = (enum fault)between(0, FAULT_KINDS);
	const int channel = pick_channel();
	struct connection *c = &run.sides[side];

	print(run.now_us, names[side][fault], first_data[channel]);
	run.faults++;
	c->is_faulty = true;
	if (fault == SILENCE) {
		c->channels[channel].end_us = run.now_us;
	} else if (fault == NOTICE) {
		c->has_notice = true;
		c->closed_us = run.now_us + (side == SC_SIDE_ACTIVE ? 10 * SECOND : 0);
	} else {
		c->stalled_us = run.now_us;
		c->closed_us = run.now_us + (fault == CUT ? between(0, SECOND) : 60 * SECOND);
	}
}

static void advance_to(int64_t at_us)
{
	sc_pairing_advance(run.pairing, MAX(at_us - run.now_us, 0));
	run.now_us = MAX(run.now_us, at_us);
}

static void deliver_until(int64_t end_us)
{
	for (;;) {
		struct subscription *next = run.sides[SC_SIDE_ACTIVE].channels;
		enum sc_side from = SC_SIDE_ACTIVE;

		for (enum sc_side side = 0; side <= SC_SIDE_STANDBY; side++)
			for (int i = 0; i < channel_count; i++)
				if (run.sides[side].channels[i].due_us < next->due_us) {
					next = &run.sides[side].channels[i];
					from = side;
				}
		advance_to(MIN(next->due_us, end_us));
		if (next->due_us > end_us)
			return;
		deliver_next(from, next);
	}
}

static void play(void)
{
	run.ping_every_us = between(SECOND, 20 * SECOND);
	run.fault_us = NEVER;
	open_connection(SC_SIDE_ACTIVE, 0);
	for (int i = 0; i < channel_count; i++)
		run.expected[i] = run.sides[SC_SIDE_ACTIVE].channels[i].first;
	replace_standby();
	while (run.now_us < RUN_MAX_US) {
		const bool is_healthy = run.is_ready && !run.sides[SC_SIDE_ACTIVE].is_faulty &&
					!run.sides[SC_SIDE_STANDBY].is_faulty;

		if (!is_healthy && !(run.on_both && run.faults < FAULTS)) {
			run.fault_us = NEVER;
		} else if (run.fault_us == NEVER) {
			run.fault_us = run.now_us + between(0, 8 * SECOND);
		} else if (run.now_us >= run.fault_us) {
			if (run.faults == FAULTS)
				break;
			inject_fault();
			run.fault_us = NEVER;
		}
		deliver_until(run.now_us + 50 * MS);
		ping(SC_SIDE_ACTIVE);
		ping(SC_SIDE_STANDBY);
		judge();
	}
	if (run.now_us >= RUN_MAX_US)
		print(run.now_us, "stuck", 0);
	for (int i = 0; i < channel_count; i++)
		lose_until(&run.expected[i], run.sides[SC_SIDE_ACTIVE].channels[i].position);
}

static void read_feed(void)
{
	char *text = NULL, *at;
	size_t size = 0;

	while (line_count < (int)SC_COUNT(lines) && getline(&text, &size, stdin) > 0) {
		struct line *line = &lines[line_count++];

		line->at_us = lap_us = strtoll(text, &at, 10);
		line->channel = (int)strtol(at, &at, 10);
		line->role = (enum role)at[1];
		line->text = sc_span(strdup(at + 3), strlen(at + 3) - 1);
		line->key = XXH3_64bits(line->text.data, line->text.len);
		channel_count = MAX(channel_count, line->channel + 1);
	}
	free(text);
}

static void link_channels(void)
{
	memset(first_data, -1, sizeof(first_data));
	memset(openings, -1, sizeof(openings));
	for (int position = 2 * line_count - 1; position >= 0; position--) {
		struct line *line = &lines[position % line_count];

		if (line->role == ACKNOWLEDGEMENT || line->role == SNAPSHOT) {
			openings[line->channel] = position;
		} else {
			line->step = first_data[line->channel] - position;
			first_data[line->channel] = position;
		}
	}
}

int main(int argc, char **argv)
{
	read_feed();
	if (argc != 4 || !line_count || !feof(stdin) || channel_count > CHANNELS)
		return EXIT_FAILURE;
	link_channels();
	for (int i = 0; i < strtol(argv[3], NULL, 10); i++) {
		run = (struct run){ .pairing = sc_pairing_new(),
				    .seed = (int)strtol(argv[2], NULL, 10) + i,
				    .on_both = strcmp(argv[1], "both") == 0,
				    .prints_rows = i < RUNS_WITH_ROWS };
		if (!run.pairing)
			return EXIT_FAILURE;
		run.prints_rows &= !run.on_both;
		srand48(run.seed);
		play();
		sc_pairing_free(run.pairing);
	}
	return EXIT_SUCCESS;
}
