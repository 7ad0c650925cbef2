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

struct sc_kind {
	uint64_t id;
	int64_t used_us;
	/* For the caller; zero in a new one. */
	uint64_t paired_key; /* of its latest pair */
	int64_t paired_us;
	uint32_t opening;  /* messages that came only around a subscription */
	uint32_t alone[2]; /* those that only this connection got */
	uint8_t faults;    /* connections that were given up for it since its latest pair */
	bool is_shared;    /* different messages of it have reached both connections */
};

uint64_t sc_kind_of(struct sc_span message);
/* Adds it if necessary, in place of one that has not been used lately. */
struct sc_kind *sc_kind_find(struct sc_kind kinds[SC_KINDS], uint64_t id, int64_t now_us);
/* Data has ids, prices or times. A message without a digit may be only a heartbeat. */
bool sc_kind_has_digit(struct sc_span message);

#endif
