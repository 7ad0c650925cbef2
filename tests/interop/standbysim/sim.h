/*
 * The parts of standbysim.c. feed.c has the messages, and server.c delivers them on connections that can
 * fail. capture.c passes that to capture/watch and carries out its actions, and decides nothing itself.
 * judge.c compares the result with the feed.
 */
#ifndef SC_TESTS_STANDBYSIM_H
#define SC_TESTS_STANDBYSIM_H

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "capture/watch/watch.h"

#define MS INT64_C(1000)
#define SECOND (1000 * MS)
#define NEVER (INT64_MAX / 4)
#define TICK_US (SC_WATCH_TICK_MS * MS)
#define PING_US (20 * SECOND) /* the default of --ping and --pong-timeout */
#define SKEW_MAX_US (50 * MS) /* between the channels of a connection */
#define CHANNELS 512
#define POSITIONS (1 << 19)
#define IN_FLIGHT (1 << 15)
#define OUTAGES 64

/* See tests/books/timed.py. The numbered ones are not in a feed. */
enum role {
	GREETING,
	OWN_HEARTBEAT,
	PONG,
	NOTICE_TEXT,
	ACKNOWLEDGEMENT = 'a',
	BEGINNING = 'b',
	SNAPSHOT = 's',
	DATA = 'd',
	HEARTBEAT = 'h',
	TICKER = 't',
	STAMPED_TICKER = 'o',
};
enum heartbeats { NO_HEARTBEATS, CONSTANT, TIMED, REPLIES, HEARTBEAT_FORMS };
enum fault { NONE, CUT, STALL, FREEZE, PAUSE, LAG, DROP, SILENCE, NOTICE, FAULTS };
enum target { ON_ACTIVE = 1, ON_STANDBY, ON_BOTH };
/* The second standby replaces the first after five minutes. */
enum moment {
	WAITING,
	CONNECTING,
	ON_TRIAL,
	READY,
	CLOSING,
	SECOND_ON_TRIAL,
	SECOND_READY,
	MOMENTS
};

struct line {
	int64_t at_us;
	int channel, step; /* to the next update of its channel */
	enum role role;
	bool recurs;
	bool is_numbered; /* another channel has messages of its kind */
	uint64_t hash, kind;
	char *text;
};

/* It repeats in laps, with new bytes. A position counts the lines of all laps. */
extern struct feed {
	struct line lines[20000];
	int count, channels;
	int first[CHANNELS], opening[CHANNELS]; /* lines, or -1 */
	int64_t lap_us;
} feed;

struct plan {
	char name[80];
	int seed;
	enum heartbeats heartbeats;
	bool has_greeting, has_standby, resubscribes, is_traced, prints_rows;
	enum fault fault;
	enum target target;
	int channel; /* that falls silent */
	int64_t fault_us, end_us;
	int64_t ready_us; /* the standby that is open at the fault, if nothing happens */
};

struct item {
	int64_t sent_us, number; /* the latter is the time of a ping, or what differs in a text */
	enum role role;
	int position;
	int follows; /* the first position after a snapshot */
};

struct connection {
	int id, data;
	bool is_open, has_delivered, has_notice, was_closed;
	int64_t open_us, end_us, latency_us, handshake_us;
	int64_t ping_us, unanswered_us, heartbeat_us, ticker_us;
	enum fault fault;
	int position;
	struct subscription {
		int64_t start_us, delay_us;
		int changed; /* a ticker's unsent position, or -1 */
	} channels[CHANNELS];
	size_t head, tail;
	struct item items[IN_FLIGHT];
};

struct result {
	int64_t moments_us[MOMENTS]; /* NEVER if it did not come */
	int64_t recovered_us, round_trip_us;
	int reconnects, switches, closed_standbys, outage_count;
	int disordered, disordered_recurring;
	bool has_early_switch; /* to a standby on trial */
	bool was_ready;        /* at the fault */
	struct period {
		int64_t began_us, ended_us;
	} outages[OUTAGES];
	int first[CHANNELS], expected[CHANNELS];
	uint8_t recorded[POSITIONS / NBBY];
	uint8_t on_standby[POSITIONS / NBBY];
	uint8_t is_late[POSITIONS /
			NBBY]; /* its channel began over ten seconds after a connection */
};

/* The same arguments give the same number, so that runs with and without a standby are comparable. */
int64_t between(int seed, int purpose, int64_t low, int64_t high);

bool feed_read(void);
const struct line *line_at(int position);
int64_t time_at(int position);
int first_after(int channel, int64_t at_us); /* a position, or -1 */
bool is_same_message(int position, int other);

void server_connect(struct connection *c, const struct plan *plan, int id, int64_t now_us);
void server_send(struct connection *c, struct item item);
void server_play(struct connection *c, const struct plan *plan, int64_t until_us);
void server_fail(struct connection *c, const struct plan *plan);
int64_t server_due_us(struct connection *c, const struct plan *plan); /* of the item at `head` */
/* Valid until the next call. */
struct sc_span server_text(const struct item *item, const struct plan *plan);

void capture_start(const struct plan *plan, struct result *result);
void capture_continue(int64_t until_us);
void capture_kill(void);

void judge_opening(struct result *r, const struct connection *c);
void judge_row(struct result *r, const struct plan *plan, const struct item *item);
/* Prints the findings. ALONE is the same run without a standby, or NULL if this is that one. */
void judge_run(const struct plan *plan, const struct result *r, const struct result *alone);

#endif
