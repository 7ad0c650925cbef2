/* cast/writer_internal.h: the state that writer.c and writer_commit.c share; see cast/writer.h. */
#ifndef SC_CAST_WRITER_INTERNAL_H
#define SC_CAST_WRITER_INTERNAL_H

#include <pthread.h>
#include <sys/queue.h>

#include "base/interval.h"
#include "cast/wire/publish.h"
#include "cast/writer.h"
#include "log/batch.h"

struct sc_publisher {
	struct sc_writer *writer;
	LIST_ENTRY(sc_publisher) link;
	void *arg;
	struct sc_bytes id; /* empty: no producer */
	uint64_t epoch;
	size_t outstanding;
	bool numbered; /* an exactly-once publisher */
	bool paused, gone;
	uint64_t block_schema; /* the schema version that its blocks need; 0: it has no blocks */
	bool has_schema;       /* in that version */
	int close_code;        /* the thread's; not 0: its frames are dropped */
	bool block_failed;     /* the thread's */
	bool has_stored;       /* the thread's; so it has begun its numbering */
};

#define FRAME_BYTES_PER_SLOT 32 /* limits the index of a frame to a quarter of its size */

enum request_kind { FRAME, BLOCK, GREET, SUPERSEDE, DISMISS };

struct request {
	STAILQ_ENTRY(request) link;
	struct sc_publisher *publisher;
	enum request_kind kind;
	int close_code;
	struct sc_publish_repeat repeat;
	struct sc_bytes frame;
	struct sc_publish publish; /* of the frame; its count is 0 until that is parsed */
	struct sc_bytes reply;
	char *failure;      /* see sc_writer_reply */
	int64_t arrived_us; /* 0 without an interval */
	uint64_t seq, seq_last;
	size_t count;        /* of its rows in the batch */
	const char *slots[]; /* for the index of its rows */
};

STAILQ_HEAD(list, request);

struct sc_writer {
	void (*wake)(void *arg);
	void *arg;
	char *path;
	struct sc_replication *replication; /* or NULL */
	pthread_t thread;
	bool started;

	pthread_mutex_t lock; /* guards what follows, up to the blank line */
	pthread_cond_t changed;
	struct list queue, done;
	bool stop;
	struct sc_interval interval; /* only the loop sets its length */
	int pending_fd;              /* announces it to readers */
	bool busy;                   /* a request is not yet in `done` */
	bool urgent;                 /* the queue does not wait for it */
	struct sc_writer_stats stats;

	/* the loop's */
	LIST_HEAD(, sc_publisher) publishers;
	struct request *given; /* whose reply was handed out last */
	uint64_t queued_bytes; /* without a reply taken */
	size_t waiting;        /* frames without a reply taken */

	/* the thread's */
	struct sc_log *log;
	struct sc_batch batch; /* a group is a request; not empty only while the log is open */
	unsigned singly;       /* not 0: each request gets its own commit */
	int64_t report_due_us; /* monotonic; no failure is reported before it */
	struct sc_writer_stats moved; /* added to stats when the replies are given over */
};

/* The readd function of the batch. */
sc_batch_readd sc_writer_readd;
/* Sets request->publish. Called by the thread that holds the request. */
int sc_writer_parse(struct request *request, struct sc_err *err);
/* Unless it is open. */
int sc_writer_open_log(struct sc_writer *writer, struct sc_err *err);
/* In the writer's thread: stores the frames in as few commits as possible, and sets every reply. */
void sc_writer_commit(struct sc_writer *writer, struct list *requests);

#endif
