/*
 * net/ws/ws_internal.h: the three stages of a connection's input. ws_screen.c decides which bytes
 * libwebsockets gets, and in which pieces; ws.c runs the library; ws_queue.c holds what it parsed.
 */
#ifndef SC_NET_WS_WS_INTERNAL_H
#define SC_NET_WS_WS_INTERNAL_H

#include "net/ws/deflate.h"
#include "net/ws/ws.h"

struct sc_ws {
	struct sc_ws_options options;
	bool client;
	bool ended;                  /* no more input is accepted */
	uint16_t close_code;         /* the peer's, or 0 */
	uint16_t fault_code;         /* or 0 */
	const char *fault_reason;

	/* ws_screen.c */
	unsigned char frame[16];     /* the first bytes of the current frame */
	uint64_t frame_at, frame_len; /* frame_len is 0 until the header is complete */
	uint64_t message_len;        /* announced by the fragments so far */
	size_t block_min_bytes;      /* 0 unless blocks are expected */

	/* ws.c */
	char key[24];                /* a client's Sec-WebSocket-Key */
	unsigned char header[14], header_at; /* of the frame to which a client is adding a mask */
	uint64_t payload_left;       /* of that frame */
	struct sc_ws_pool *pool;
	struct lws *wsi;             /* NULL once libwebsockets has closed its descriptor */
	int bridge;                  /* our end */
	int *socket;                 /* with a shared bridge: the descriptor that lends its number */
	bool established, received;
	size_t block_left;           /* payload of the current block that is still to come */

	/* ws_queue.c */
	struct sc_bytes queue, partial;
	size_t queue_at;
	struct sc_inflate **inflate; /* the pool's */
	bool takeover, discard;
};

struct sc_ws_plan {
	size_t len;                        /* how much of the input libwebsockets gets */
	size_t ping_ends[SC_WS_PONGS_MAX]; /* where it has a Pong to send */
	size_t ping_count;
	bool empty_pong;
	bool block;                        /* at LEN are a block's valid header and some of its payload */
	uint16_t fault_code;               /* the frame at LEN is refused */
	const char *fault_reason;
};

void sc_ws_screen(struct sc_ws *ws, struct sc_span input, struct sc_ws_plan *ret_plan);
/* The code of the Close frame at which the plan ended, as the peer sent it. */
uint16_t sc_ws_screen_close_code(const struct sc_ws *ws);

void sc_ws_queue(struct sc_ws *ws, enum sc_frame_kind kind, struct sc_span data);
/* A piece of a message. KIND and COMPRESSED are taken from the first piece. */
void sc_ws_queue_piece(struct sc_ws *ws, enum sc_frame_kind kind, bool compressed, bool last, struct sc_span data);
void sc_ws_queue_close(struct sc_ws *ws, uint16_t code, struct sc_span payload);
/* Ends the input, unless it has ended. REASON is a constant; codes 1009 and 1011 need none. */
void sc_ws_queue_fault(struct sc_ws *ws, uint16_t code, const char *reason);

#endif
