/*
 * tests/fault/feed.h: a WebSocket feed on loopback, for one client at a time, driven step by step.
 *
 * Errors    a failure, or a minute without progress, ends the test program with a message.
 */
#ifndef SC_FAULT_FEED_H
#define SC_FAULT_FEED_H

#include <stdint.h>

struct feed {
	int listener, connection;
	unsigned port;
	char target[128]; /* of the last request */
};

void feed_open(struct feed *feed);
void feed_accept(struct feed *feed); /* drops the previous connection first */
/* Messages are held back until the next feed_receive_number, or for 200 ms,
 * so that they arrive together. */
void feed_send(struct feed *feed, const char *text);
uint64_t feed_receive_number(struct feed *feed);
void feed_close(struct feed *feed);

#endif
