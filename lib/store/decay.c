/* store/decay.c: see store/decay.h. */
#include "store/decay.h"

#include <stdio.h>

#include "store/store_internal.h"

#define ATTEMPTS_MIN 3 /* fewer equal failures may be the network's */

bool sc_store_repairs_decay(const struct sc_store *store)
{
	return store->place.kind == SC_PLACE_S3 && !store->aws.endpoint;
}

void sc_store_report_decay(struct sc_store *store, const char *control)
{
	store->reports_decay = store->place.kind == SC_PLACE_S3;
	snprintf(store->control, sizeof(store->control), "%s", control ? control : "");
}

/* A server may keep descriptions apart from contents, so HEAD does not show that it can serve any. */
static bool serves_others(struct sc_store *store, const char *key)
{
	struct sc_answer answer;
	struct sc_err ignored;
	char byte;
	int rc;

	if (!store->control[0] || !strcmp(key, store->control))
		return false;
	rc = store->ops->get(store, store->control, "Range: bytes=0-0", &byte, 1, &answer,
			     &ignored);
	sc_request_answer_done(&answer);
	return rc == 0 && answer.tries == 1;
}

int sc_decay_judge(struct sc_store *store, const char *key, const struct sc_answer *failed,
		   struct sc_store_info *ret_info, struct sc_err *err)
{
	struct sc_err ignored;

	if (!store->reports_decay || failed->alike < ATTEMPTS_MIN)
		return SC_E_UNAVAILABLE;
	if (!failed->cut && (failed->status != 500 || !serves_others(store, key)))
		return SC_E_UNAVAILABLE;
	if (store->ops->head(store, key, ret_info, &ignored) < 0)
		return SC_E_UNAVAILABLE;
	if (failed->cut && strcmp(failed->etag, ret_info->etag) != 0) /* it was replaced since */
		return SC_E_UNAVAILABLE;
	sc_err_set(err, SC_E_DATA, "cannot read",
		   "it is damaged: the server answers other requests, but %u times %s",
		   failed->alike,
		   failed->cut ? "ended this response at the same byte"
			       : "failed with HTTP status 500");
	sc_store_on(store, key, err);
	sc_err_next(err, "run sc-seal --scrub 0 on its log, and check the server's disks");
	sc_err_cause(err, SC_CAUSE_DAMAGED);
	return SC_E_DATA;
}
