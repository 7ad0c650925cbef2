/* cast/writer.c: publishers, and the queues between the loop and the writer's thread. */
#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "base/file.h"
#include "base/thread.h"
#include "cast/wire/target.h"
#include "cast/writer_internal.h"
#include "log/pending.h"

#define TEXT_KEEP (256u << 10) /* an idle writer frees a larger batch */
#define IDLE_MS 100
#define FULL_BYTES (1u << 20)       /* of frames, which then do not wait for the interval */
#define LOOP_PARSE_MAX (256u << 10) /* parsing a longer frame would delay other clients */
/* Keeps exactly-once publishers apart from producers, which number their rows differently. */
#define NUMBERED_PREFIX "streamcast:"

static void request_free(struct request *r)
{
	if (!r)
		return;
	sc_bytes_done(&r->frame);
	sc_bytes_done(&r->reply);
	free(r->failure);
	free(r);
}

static void give(struct sc_writer *w, struct list *taken)
{
	struct sc_writer_stats *s = &w->stats, *m = &w->moved;

	pthread_mutex_lock(&w->lock);
	STAILQ_CONCAT(&w->done, taken);
	w->busy = !STAILQ_EMPTY(&w->queue);
	pthread_cond_signal(&w->changed); /* for sc_writer_flush */
	s->rows += m->rows;
	s->commits += m->commits;
	s->duplicates += m->duplicates;
	s->refused += m->refused;
	s->failed += m->failed;
	pthread_mutex_unlock(&w->lock);
	memset(m, 0, sizeof(*m));
	w->wake(w->arg);
}

/* With the lock. */
static void await_interval(struct sc_writer *w)
{
	int left_ms;

	while (!w->stop && !w->urgent && (left_ms = sc_interval_left_ms(&w->interval)) > 0)
		sc_cond_wait_ms(&w->changed, &w->lock, left_ms);
	/* A greeting must not delay the first row. */
	if (!STAILQ_EMPTY(&w->queue) && STAILQ_FIRST(&w->queue)->frame.len)
		sc_interval_start(&w->interval);
	w->urgent = false;
}

static void *work(void *given)
{
	struct sc_writer *w = given;
	bool stop = false;

	while (!stop) {
		struct list taken;

		STAILQ_INIT(&taken);
		pthread_mutex_lock(&w->lock);
		if (STAILQ_EMPTY(&w->queue) && !w->stop && w->batch.text.cap > TEXT_KEEP)
			sc_cond_wait_ms(&w->changed, &w->lock, IDLE_MS);
		while (STAILQ_EMPTY(&w->queue) && !w->stop) {
			if (w->batch.text.cap > TEXT_KEEP)
				sc_batch_done(&w->batch);
			pthread_cond_wait(&w->changed, &w->lock);
		}
		await_interval(w);
		stop = w->stop && STAILQ_EMPTY(&w->queue);
		STAILQ_CONCAT(&taken, &w->queue);
		pthread_mutex_unlock(&w->lock);
		/* All that came while the last commit was on its way is one commit now. */
		sc_writer_commit(w, &taken);
		if (!STAILQ_EMPTY(&taken))
			give(w, &taken);
	}
	return NULL;
}

static int start(struct sc_writer *w, struct sc_err *err)
{
	int rc = sc_writer_open_log(w, err);

	if (rc < 0)
		return rc;
	rc = sc_thread_start(&w->thread, work, w); /* signals are the loop's */
	w->started = rc == 0;
	return rc ? sc_err_sys(err, SC_E_INTERNAL, rc, "cannot start the writer") : 0;
}

int sc_writer_open(const char *log_path, struct sc_replication *replication,
		   void (*wake)(void *arg), void *arg, struct sc_writer **ret_writer,
		   struct sc_err *err)
{
	struct sc_writer *w = sc_calloc(1, sizeof(*w));
	int rc;

	if (!w)
		return sc_err_nomem(err, "cannot start the writer");
	w->replication = replication;
	w->pending_fd = -1;
	w->wake = wake;
	w->arg = arg;
	pthread_mutex_init(&w->lock, NULL);
	pthread_cond_init(&w->changed, NULL);
	STAILQ_INIT(&w->queue);
	STAILQ_INIT(&w->done);
	sc_batch_init(&w->batch, SIZE_MAX, sc_writer_readd, w);
	w->path = strdup(log_path);
	rc = w->path ? start(w, err) : sc_err_nomem(err, "cannot start the writer");
	if (rc < 0) {
		sc_writer_close(w);
		return rc;
	}
	*ret_writer = w;
	return 0;
}

void sc_writer_set_interval(struct sc_writer *w, int64_t interval_ms)
{
	if (w->pending_fd < 0)
		w->pending_fd = sc_pending_announce(w->path, interval_ms);
	pthread_mutex_lock(&w->lock);
	w->interval.length_ms = interval_ms;
	pthread_mutex_unlock(&w->lock);
}

void sc_writer_flush(struct sc_writer *w, const struct sc_interval *limit)
{
	if (!w->interval.length_ms)
		return;
	pthread_mutex_lock(&w->lock);
	w->interval.length_ms = 0;
	pthread_cond_signal(&w->changed);
	while (w->busy && sc_interval_left_ms(limit) > 0)
		sc_cond_wait_ms(&w->changed, &w->lock, sc_interval_left_ms(limit));
	pthread_mutex_unlock(&w->lock);
}

static void release(struct sc_publisher *p)
{
	if (!p->gone || p->outstanding)
		return;
	sc_bytes_done(&p->id);
	free(p);
}

/* The next reply that somebody waits for. */
static struct request *next_done(struct sc_writer *w)
{
	struct request *r;

	pthread_mutex_lock(&w->lock);
	r = STAILQ_FIRST(&w->done);
	if (r)
		STAILQ_REMOVE_HEAD(&w->done, link);
	pthread_mutex_unlock(&w->lock);
	if (r) {
		w->queued_bytes -= r->frame.len;
		w->waiting--;
		r->publisher->outstanding--;
	}
	return r;
}

void sc_writer_close(struct sc_writer *w)
{
	struct request *r;

	if (!w)
		return;
	if (w->started) {
		pthread_mutex_lock(&w->lock);
		w->stop = true;
		pthread_cond_broadcast(&w->changed);
		pthread_mutex_unlock(&w->lock);
		pthread_join(w->thread, NULL);
	}
	while ((r = next_done(w))) {
		release(r->publisher);
		request_free(r);
	}
	sc_close(&w->pending_fd);
	request_free(w->given);
	sc_log_close(w->log);
	sc_batch_done(&w->batch);
	free(w->path);
	pthread_cond_destroy(&w->changed);
	pthread_mutex_destroy(&w->lock);
	free(w);
}

int sc_publisher_new(struct sc_writer *writer, struct sc_span producer, uint64_t epoch, void *arg,
		     struct sc_publisher **ret_publisher, struct sc_err *err)
{
	struct sc_publisher *p = sc_calloc(1, sizeof(*p));

	if (!p)
		return sc_err_nomem(err, "cannot accept a publisher");
	p->writer = writer;
	p->arg = arg;
	p->epoch = epoch;
	sc_bytes_init(&p->id, SIZE_MAX);
	if (producer.len && sc_bytes_put(&p->id, producer.data, producer.len) < 0) {
		free(p);
		return sc_err_nomem(err, "cannot accept a publisher");
	}
	LIST_INSERT_HEAD(&writer->publishers, p, link);
	writer->stats.publishers++;
	*ret_publisher = p;
	return 0;
}

int sc_publisher_new_numbered(struct sc_writer *writer, struct sc_span id, void *arg,
			      struct sc_publisher **ret_publisher, struct sc_err *err)
{
	char name[sizeof(NUMBERED_PREFIX) + SC_PUBLISHER_ID_MAX];
	int rc;

	snprintf(name, sizeof(name), NUMBERED_PREFIX "%.*s", (int)id.len, id.data);
	rc = sc_publisher_new(writer, sc_span_str(name), 0, arg, ret_publisher, err);
	if (rc == 0)
		(*ret_publisher)->numbered = true;
	return rc;
}

void sc_publisher_accept_blocks(struct sc_publisher *p, const struct sc_log *log)
{
	p->block_schema = sc_log_schema_version(log);
	p->has_schema = sc_log_schema(log) != NULL;
}

void sc_publisher_free(struct sc_publisher *p)
{
	if (!p)
		return;
	LIST_REMOVE(p, link);
	p->writer->stats.publishers--;
	p->gone = true;
	release(p);
}

struct sc_span sc_publisher_name(const struct sc_publisher *p)
{
	return p ? sc_span(p->id.data, p->id.len) : sc_span("", 0);
}

struct sc_span sc_publisher_id(const struct sc_publisher *p)
{
	return p && p->numbered ? sc_span_skip(sc_publisher_name(p), strlen(NUMBERED_PREFIX))
				: SC_SPAN("");
}

static bool must_pause(const struct sc_publisher *p)
{
	return p->outstanding >= SC_WRITER_FRAMES_MAX ||
	       p->writer->queued_bytes >= SC_WRITER_BYTES_MAX;
}

static int submit(struct sc_publisher *p, enum request_kind kind, struct sc_span frame,
		  struct sc_err *err)
{
	struct sc_writer *w = p->writer;
	size_t slots = kind == FRAME ? frame.len / FRAME_BYTES_PER_SLOT : 0;
	struct request *r = sc_calloc(1, sizeof(*r) + slots * sizeof(r->slots[0]));
	size_t parse_max = kind == BLOCK ? SC_PUBLISH_BLOCK_MAX : LOOP_PARSE_MAX;
	bool has_rows = kind == FRAME || kind == BLOCK, wakes;

	if (!r)
		return sc_err_nomem(err, "cannot publish");
	sc_bytes_init(&r->frame, SIZE_MAX);
	sc_bytes_init(&r->reply, SIZE_MAX);
	if (sc_bytes_put(&r->frame, frame.data, frame.len) < 0) {
		request_free(r);
		return sc_err_nomem(err, "cannot publish");
	}
	r->kind = kind;
	r->publisher = p;
	r->arrived_us = w->interval.length_ms ? sc_wall_us() : 0;
	/* This overlaps the running commit. The thread reports an invalid frame, in its turn. */
	if (has_rows && frame.len <= parse_max)
		(void)sc_writer_parse(r, NULL);
	p->outstanding++;
	w->queued_bytes += frame.len;
	w->waiting++;
	pthread_mutex_lock(&w->lock);
	w->stats.frames += has_rows;
	w->busy = true;
	w->urgent |= !has_rows || must_pause(p) || w->queued_bytes >= FULL_BYTES;
	wakes = w->urgent || STAILQ_EMPTY(&w->queue);
	STAILQ_INSERT_TAIL(&w->queue, r, link);
	pthread_mutex_unlock(&w->lock);
	if (wakes)
		pthread_cond_signal(&w->changed);
	return 0;
}

int sc_publisher_claim(struct sc_publisher *p, struct sc_err *err)
{
	/* The list starts with the newest. */
	for (struct sc_publisher *old = LIST_NEXT(p, link); old; old = LIST_NEXT(old, link)) {
		struct sc_span a = sc_publisher_id(old), b = sc_publisher_id(p);

		if (sc_span_compare(&a, &b) == 0 && submit(old, SUPERSEDE, SC_SPAN(""), err) < 0)
			return SC_E_NOMEM;
	}
	return submit(p, GREET, SC_SPAN(""), err);
}

int sc_publisher_dismiss(struct sc_publisher *p)
{
	return submit(p, DISMISS, SC_SPAN(""), NULL);
}

int sc_publisher_frame(struct sc_publisher *p, struct sc_span frame, struct sc_err *err)
{
	int rc = submit(p, p->block_schema && sc_envelope_is(frame) ? BLOCK : FRAME, frame, err);

	if (rc < 0)
		return rc;
	if (must_pause(p))
		p->paused = true;
	return p->paused;
}

bool sc_writer_next(struct sc_writer *w, struct sc_writer_reply *ret_reply)
{
	struct request *r;

	request_free(w->given);
	w->given = NULL;
	while ((r = next_done(w))) {
		if (!r->publisher->gone) {
			w->given = r;
			*ret_reply = (struct sc_writer_reply){
				.arg = r->publisher->arg,
				.text = sc_bytes_span(&r->reply),
				.failure = r->failure,
				.greet = r->kind == GREET,
				.close_code = r->close_code,
			};
			return true;
		}
		release(r->publisher);
		request_free(r);
	}
	if (w->queued_bytes >= SC_WRITER_BYTES_MAX / 2 && w->waiting)
		return false;
	for (struct sc_publisher *p = LIST_FIRST(&w->publishers); p; p = LIST_NEXT(p, link)) {
		if (!p->paused || p->outstanding > SC_WRITER_FRAMES_MAX / 2)
			continue;
		p->paused = false;
		*ret_reply = (struct sc_writer_reply){ .arg = p->arg, .resume = true };
		return true;
	}
	return false;
}

uint64_t sc_writer_queued_bytes(const struct sc_writer *w)
{
	return w->queued_bytes;
}

void sc_writer_stats(struct sc_writer *w, struct sc_writer_stats *ret_stats)
{
	pthread_mutex_lock(&w->lock);
	*ret_stats = w->stats;
	pthread_mutex_unlock(&w->lock);
	ret_stats->queued_bytes = w->queued_bytes;
}
