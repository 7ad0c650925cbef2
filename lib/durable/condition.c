/* durable/condition.c: see durable/condition.h. */
#include "durable/condition.h"

#include <errno.h>
#include <sys/statvfs.h>

#include "durable/engine_internal.h"

#define LOW_DISK_BYTES (2U << 20) /* more than the claim of an empty write, with the reserve */

struct sc_ds_condition sc_ds_condition_of(struct sc_ds *ds)
{
	struct sc_ds_condition condition = { .is_broken = ds->broken,
					     .is_full = ds->rejected_bytes != 0 };

	pthread_mutex_lock(&ds->lock);
	condition.has_set_aside = ds->stats.set_aside != 0;
	pthread_mutex_unlock(&ds->lock);
	return condition;
}

void sc_ds_condition_note(struct sc_ds *ds, const struct sc_ds_call *call, const struct sc_err *err)
{
	const uint64_t smallest = ds->rejected_bytes;
	const bool lacks_space = err->errnum == ENOSPC || err->errnum == EDQUOT;

	if (lacks_space && (!smallest || call->bytes < smallest))
		ds->rejected_bytes = call->bytes;
}

/* A first failure is that of any write: it is logged, and releases the pages of deleted data. */
static int try_first(struct sc_ds_call *call, struct sc_ds_work *work, struct sc_err *err)
{
	call->answer.status = 204;
	return sc_ds_work_claim(work, 0, err);
}

/* It also writes, because a copy-on-write file system can reject what it has granted. */
static int try_again(struct sc_ds_call *call, struct sc_ds_work *work, struct sc_err *err)
{
	struct sc_ds_work trial = *work; /* its claim must not count against the other calls */

	if (sc_ds_work_claim(&trial, work->ds->rejected_bytes, &(struct sc_err){ 0 }) < 0) {
		call->answer.status = 503;
		return 0;
	}
	call->answer.status = 204;
	return sc_kv_put(work->txn, SC_DS_META, SC_SPAN("turn"), SC_SPAN("."), err);
}

static bool disk_is_low(const struct sc_ds *ds)
{
	struct statvfs disk;

	return statvfs(ds->folder, &disk) == 0 && disk.f_blocks &&
	       (uint64_t)disk.f_bavail * disk.f_frsize < LOW_DISK_BYTES;
}

void sc_ds_condition_probe(struct sc_ds *ds)
{
	uint64_t rejected = ds->rejected_bytes;
	struct sc_ds_call call = { .op = SC_DS_OP_WORK,
				   .request.path = SC_SPAN(""),
				   .work = rejected ? try_again : try_first };

	if (!rejected && !disk_is_low(ds))
		return;
	sc_ds_answer_init(&call.answer);
	sc_ds_call(ds, &call);
	if (call.answer.status == 204)
		atomic_compare_exchange_strong(&ds->rejected_bytes, &rejected, 0);
	sc_ds_answer_done(&call.answer);
}
