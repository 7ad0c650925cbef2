/*
 * capture/kind.h: sorts the messages of an unknown feed into kinds, by their first words.
 *
 * Those are the keys, the channel and the type, so a snapshot, an update and a pong are different kinds,
 * while two updates of one channel are usually the same. This is only a hint; see capture/pairing.h.
 */
#ifndef SC_CAPTURE_KIND_H
#define SC_CAPTURE_KIND_H

#include "base/bytes.h"

#define SC_KINDS 16384

/* Its messages on one connection. */
struct sc_kind_side {
	int64_t latest_us, interval_us;
	uint32_t count;
	uint32_t opening;   /* those that came soon after the subscription */
	uint32_t alone;     /* those that stayed unpaired, since the latest pair */
	uint32_t heartbeat; /* how many had been sent before the latest */
};

struct sc_kind {
	uint64_t id;
	int64_t used_us;
	/* For the caller; zero in a new one. */
	uint64_t paired_key; /* of its latest pair */
	int64_t paired_us;
	struct sc_kind_side sides[2];
	uint16_t irregular; /* private messages that came on no timer, less those that did */
	bool is_unprompted; /* it has come more often than heartbeats were sent */
	bool is_shared;     /* different messages of it have reached both connections */
	bool is_broadcast;  /* a pair of it cannot have been two replies, or two timers */
};

uint64_t sc_kind_of(struct sc_span message);
/* Adds it if necessary, in place of one that has not been used lately. */
struct sc_kind *sc_kind_find(struct sc_kind kinds[SC_KINDS], uint64_t id, int64_t now_us);
bool sc_kind_has_digit(struct sc_span text);
/* Data has ids, prices or times. A short text without a digit may be only a heartbeat. */
bool sc_kind_has_value(struct sc_span message);

#endif
