/* queue.c: calls from their submission to their completion, and the limits on those in flight. */
#include <stdlib.h>

#include "base/clock.h"
#include "base/file.h"
#include "durable/engine_internal.h"

#define CALL_COST 512u /* of memory, beside its body */

const int64_t sc_ds_bounds_us[SC_DS_BOUNDS] = {
	1000, 2500, 5000, 10000, 25000, 50000, 100000, 250000, 500000, 1000000, 2500000, 10000000
};

/* -- what is in flight -- */

static const char *take_load(struct sc_ds *ds, struct sc_ds_call *call)
{
	struct sc_span path = call->request.path;
	struct sc_ds_load *load = (struct sc_ds_load *)sc_table_find(&ds->loads, path);

	if (load && (load->bytes + call->bytes > ds->set.stream_inflight_max ||
		     ds->stats.inflight_bytes + call->bytes > ds->set.inflight_max))
		return "too much is being written";
	/* an idle stream is let in once, beyond the limit of all */
	if (!load) {
		load = sc_malloc(sizeof(*load) + path.len);
		if (!load)
			return "out of memory";
		load->bytes = load->calls = 0;
		memcpy(load->path, path.data, path.len);
		sc_table_insert(&ds->loads, &load->by_path, sc_span(load->path, path.len));
	}
	load->bytes += call->bytes;
	load->calls++;
	call->load = load;
	ds->stats.inflight_bytes += call->bytes;
	ds->stats.inflight_calls++;
	return NULL;
}

static void drop_load(struct sc_ds *ds, struct sc_ds_call *call)
{
	struct sc_ds_load *load = call->load;

	ds->stats.inflight_bytes -= call->bytes;
	ds->stats.inflight_calls--;
	load->bytes -= call->bytes;
	if (--load->calls)
		return;
	sc_table_remove(&ds->loads, &load->by_path);
	free(load);
}

static void count(struct sc_ds_histogram *h, int64_t us)
{
	int i = 0;

	while (i < SC_DS_BOUNDS && us > sc_ds_bounds_us[i])
		i++;
	h->buckets[i]++;
	h->count++;
	h->sum_us += us > 0 ? (uint64_t)us : 0;
}

void sc_ds_finish(struct sc_ds *ds, struct sc_ds_call *calls)
{
	int64_t now_us = sc_mono_us();

	/* the lock is taken once, not once a call: submitters want it too */
	pthread_mutex_lock(&ds->lock);
	for (struct sc_ds_call *call = calls; call; call = call->next) {
		drop_load(ds, call);
		ds->stats.calls++;
		if (call->op == SC_DS_OP_REQUEST && call->request.method == SC_DS_POST &&
		    call->answer.status < 300)
			count(&ds->stats.append_us, now_us - call->taken_us);
	}
	pthread_mutex_unlock(&ds->lock);
	while (calls) {
		struct sc_ds_call *call = calls;

		calls = call->next; /* the call is its owner's again from `done` on */
		call->done(call);
	}
}

/* -- the queue -- */

static int refuse(struct sc_ds_call *call, const char *why)
{
	sc_ds_answer_busy(&call->answer, why);
	return 1;
}

/* JSON is read in the caller's thread, whatever becomes of the call. */
static void split_ahead(struct sc_ds_call *call)
{
	call->has_split = call->op == SC_DS_OP_REQUEST && call->request.body.len > 0 &&
			  sc_ds_filled(call->request.content_type) &&
			  sc_ds_type_is_json(call->request.content_type);
	if (call->has_split)
		call->split.result = sc_ds_messages_split(call->request.body, true,
							  &call->split.messages);
}

int sc_ds_submit(struct sc_ds *ds, struct sc_ds_call *call)
{
	bool append = call->op == SC_DS_OP_REQUEST && call->request.method == SC_DS_POST, stopping;
	const char *why;

	if (atomic_load(&ds->stopping) || !ds->has_writer)
		return refuse(call, "the server is stopping");
	if (atomic_load(&ds->broken))
		return refuse(call, "the store takes no writes");
	split_ahead(call);
	call->next = NULL;
	call->bytes = call->request.body.len + CALL_COST;
	call->taken_us = sc_mono_us();
	pthread_mutex_lock(&ds->lock);
	stopping = atomic_load(&ds->stopping);
	why = stopping ? "the server is stopping" : take_load(ds, call);
	if (why) {
		ds->stats.overloaded += append && !stopping;
		pthread_mutex_unlock(&ds->lock);
		return refuse(call, why);
	}
	*ds->end = call;
	ds->end = &call->next;
	pthread_cond_signal(&ds->more);
	pthread_mutex_unlock(&ds->lock);
	return 0;
}

struct blocked {
	pthread_mutex_t lock;
	pthread_cond_t done;
	bool is_done;
};

static void unblock(struct sc_ds_call *call)
{
	struct blocked *b = call->arg;

	pthread_mutex_lock(&b->lock);
	b->is_done = true;
	pthread_cond_signal(&b->done);
	pthread_mutex_unlock(&b->lock);
}

void sc_ds_call(struct sc_ds *ds, struct sc_ds_call *call)
{
	struct blocked b = { PTHREAD_MUTEX_INITIALIZER, PTHREAD_COND_INITIALIZER, false };
	void (*done)(struct sc_ds_call *) = call->done;
	void *arg = call->arg;

	call->done = unblock;
	call->arg = &b;
	if (sc_ds_submit(ds, call) == 0) {
		pthread_mutex_lock(&b.lock);
		while (!b.is_done)
			pthread_cond_wait(&b.done, &b.lock);
		pthread_mutex_unlock(&b.lock);
	}
	call->done = done;
	call->arg = arg;
	pthread_cond_destroy(&b.done);
	pthread_mutex_destroy(&b.lock);
}

void sc_ds_call_work(struct sc_ds *ds, struct sc_ds_call *call, struct sc_ds_answer *answer)
{
	call->op = SC_DS_OP_WORK;
	call->answer = *answer;
	sc_ds_call(ds, call);
	*answer = call->answer;
}
