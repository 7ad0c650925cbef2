/*
 * access.c: last accesses of streams with a sliding TTL. Each is kept in memory, and stored when
 * a tenth of the TTL has passed since the stored one, and at the end. So a crash shortens a life by
 * a tenth at most, and a stream that is read all day costs ten writes a window. Where very many are
 * kept, the next ones are stored at once, and when that is too slow their reads have to wait.
 */
#include <stdlib.h>

#include "base/file.h"
#include "durable/engine_internal.h"

#define KEEP_MAX 65536u     /* more are stored at once, */
#define WAIT_MAX (1u << 20) /* and of streams that are not kept yet no more than that */

static struct sc_ds_visit *find(struct sc_ds *ds, uint64_t sid)
{
	return (struct sc_ds_visit *)sc_table_find(&ds->visits, sc_ds_sid_key(&sid));
}

/* false: it was queued already. */
static bool enqueue(struct sc_ds *ds, struct sc_ds_visit *visit)
{
	if (visit->queued)
		return false;
	visit->queued = true;
	visit->next_queued = ds->queued;
	ds->queued = visit;
	atomic_store(&ds->has_queued, true);
	return true;
}

void sc_ds_access_see(struct sc_ds *ds, struct sc_ds_stream *stream, int64_t now_us)
{
	struct sc_ds_visit *visit;

	if (!stream->life.has_ttl || stream->gone)
		return;
	pthread_mutex_lock(&ds->access_lock);
	visit = find(ds, stream->sid);
	if (visit && visit->accessed_us > stream->accessed_us)
		stream->accessed_us = visit->accessed_us;
	pthread_mutex_unlock(&ds->access_lock);
	if (stream->accessed_us < now_us && sc_ds_waited(ds, stream->sid))
		stream->accessed_us = now_us;
}

int sc_ds_access_note(struct sc_ds *ds, const struct sc_ds_stream *stream, int64_t stored_us,
		      int64_t now_us, struct sc_err *err)
{
	int64_t tenth = (int64_t)stream->life.ttl_s * 100000;
	struct sc_ds_visit *visit;
	bool wake = false;
	int rc = 0;

	if (!stream->life.has_ttl || ds->set.read_only)
		return 0;
	pthread_mutex_lock(&ds->access_lock);
	visit = find(ds, stream->sid);
	if (!visit && ds->visits.count >= WAIT_MAX) {
		sc_err_set(err, SC_E_BUSY, "cannot record a stream's last access",
			   "too many updates are pending");
		sc_err_next(err, "try again");
		rc = SC_E_BUSY;
		goto out;
	}
	if (!visit) {
		visit = sc_calloc(1, sizeof(*visit));
		if (!visit) {
			rc = sc_err_nomem(err, "cannot record a stream's last access");
			goto out;
		}
		visit->sid = stream->sid;
		sc_table_insert(&ds->visits, &visit->by_sid, sc_ds_sid_key(&visit->sid));
	}
	if (visit->accessed_us < now_us)
		visit->accessed_us = now_us;
	if (now_us - stored_us >= tenth || ds->visits.count > KEEP_MAX)
		wake = enqueue(ds, visit);
out:
	pthread_mutex_unlock(&ds->access_lock);
	if (wake) {
		pthread_mutex_lock(&ds->lock);
		pthread_cond_signal(&ds->more);
		pthread_mutex_unlock(&ds->lock);
	}
	return rc;
}

bool sc_ds_access_take(struct sc_ds *ds, uint64_t *ret_sid, int64_t *ret_accessed_us)
{
	struct sc_ds_visit *visit;

	if (!atomic_load(&ds->has_queued))
		return false;
	pthread_mutex_lock(&ds->access_lock);
	visit = ds->queued;
	ds->queued = visit->next_queued;
	visit->queued = false;
	*ret_sid = visit->sid;
	*ret_accessed_us = visit->accessed_us;
	atomic_store(&ds->has_queued, ds->queued != NULL);
	pthread_mutex_unlock(&ds->access_lock);
	return true;
}

void sc_ds_access_press(struct sc_ds *ds, bool always)
{
	struct sc_table_entry *entry = NULL;

	pthread_mutex_lock(&ds->access_lock);
	if (always || ds->visits.count > KEEP_MAX)
		while ((entry = sc_table_next(&ds->visits, entry)))
			enqueue(ds, (struct sc_ds_visit *)entry);
	pthread_mutex_unlock(&ds->access_lock);
}

void sc_ds_access_stored(struct sc_ds *ds, uint64_t sid, int64_t accessed_us)
{
	struct sc_ds_visit *visit;

	pthread_mutex_lock(&ds->access_lock);
	visit = find(ds, sid);
	if (visit && !visit->queued && visit->accessed_us <= accessed_us) {
		sc_table_remove(&ds->visits, &visit->by_sid);
		free(visit);
	}
	pthread_mutex_unlock(&ds->access_lock);
}

void sc_ds_access_free(struct sc_ds *ds)
{
	for (struct sc_table_entry *entry = sc_table_next(&ds->visits, NULL), *next; entry;
	     entry = next) {
		next = sc_table_next(&ds->visits, entry);
		free(entry);
	}
	sc_table_done(&ds->visits);
	ds->queued = NULL;
}
