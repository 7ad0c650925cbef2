/*
 * cast/writer.h: commits of publishers' rows, in a thread of their own, many publishers in one
 * commit.
 *
 * Owns      the thread, its log handle and the queue until sc_writer_close; a reply's text is good
 *           until the next sc_writer_next.
 * Units     sizes in bytes; rows.
 * Errors    SC_E_NOMEM; what a publisher did wrong is told in its reply.
 * Safety    everything here in the loop's thread. Only `wake` is called from the writer's thread.
 * Source    streamcast-wire 10; man/sc-wire.7, "PUBLISHING".
 *
 * Replies come in the order of each publisher's frames, and only after its rows are durable. Frames
 * of one publisher stay in order, and rows of one frame stay together, all or none.
 */
#ifndef SC_CAST_WRITER_H
#define SC_CAST_WRITER_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/interval.h"

#define SC_WRITER_BYTES_MAX (8u << 20) /* queued frames of a stream: then publishers wait */
#define SC_WRITER_ROWS_MAX 65536u      /* in one commit, unless one frame has more */
#define SC_WRITER_FRAMES_MAX 64u       /* of one publisher without a reply */

#define SC_WRITER_NOT_LEADER "this node is not the leader"

struct sc_log;
struct sc_replication;
struct sc_writer;
struct sc_publisher;

/* WAKE(arg), from the writer's thread, when sc_writer_next has something. With a
 * REPLICATION, which outlives the writer, publishers are closed with 1013 unless it leads. */
int sc_writer_open(const char *log_path, struct sc_replication *replication,
		   void (*wake)(void *arg), void *arg, struct sc_writer **ret_writer,
		   struct sc_err *err);
/* Commit at most this often, unless the queue is full. Rows get their frame's arrival time. */
void sc_writer_set_interval(struct sc_writer *writer, int64_t interval_ms);
/* Ends the interval, if there is one, and waits until every frame has its reply or LIMIT is over. */
void sc_writer_flush(struct sc_writer *writer, const struct sc_interval *limit);
/* Commits what was accepted, ends the thread. All publishers must be freed before. */
void sc_writer_close(struct sc_writer *writer);

/* PRODUCER empty: an ordinary one. ARG comes back with the replies. */
int sc_publisher_new(struct sc_writer *writer, struct sc_span producer, uint64_t epoch, void *arg,
		     struct sc_publisher **ret_publisher, struct sc_err *err);
/* An exactly-once publisher of streamcast. Call sc_publisher_claim before its first frame. */
int sc_publisher_new_numbered(struct sc_writer *writer, struct sc_span id, void *arg,
			      struct sc_publisher **ret_publisher, struct sc_err *err);
/* Accepts its blocks, while LOG keeps the schema that it has now and until one of them fails. */
void sc_publisher_accept_blocks(struct sc_publisher *publisher, const struct sc_log *log);
/* Closes earlier publishers with its id. Once their frames are committed, a reply sets `greet`. */
int sc_publisher_claim(struct sc_publisher *publisher, struct sc_err *err);
/* After the replies to its frames, one closes it because this node is not the leader. */
int sc_publisher_dismiss(struct sc_publisher *publisher);
/* Its frames are still committed; replies to them are dropped. */
void sc_publisher_free(struct sc_publisher *publisher);
struct sc_span sc_publisher_name(const struct sc_publisher *publisher); /* empty: no producer */
struct sc_span sc_publisher_id(const struct sc_publisher *publisher); /* empty: not exactly-once */
/* 0: taken. 1: taken, and stop reading from it until a reply says resume. */
int sc_publisher_frame(struct sc_publisher *publisher, struct sc_span frame, struct sc_err *err);

struct sc_writer_reply {
	void *arg;           /* of the publisher */
	struct sc_span text; /* the frame to send; empty when there is only a resume */
	const char *failure; /* why rows cannot be stored, at most once a minute; or NULL */
	bool resume;         /* read from it again */
	bool greet;          /* send the greeting now; there is no text */
	int close_code; /* not 0: close with the text as the reason; later frames are not stored */
};
bool sc_writer_next(struct sc_writer *writer, struct sc_writer_reply *ret_reply);
uint64_t sc_writer_queued_bytes(const struct sc_writer *writer); /* of frames whose replies are not taken */

struct sc_writer_stats {
	uint64_t publishers, frames, rows, commits, duplicates, refused, failed, queued_bytes;
};
void sc_writer_stats(struct sc_writer *writer, struct sc_writer_stats *ret_stats);

#endif
