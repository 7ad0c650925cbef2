/* store/decay.c: see store/decay.h. */
#include "store/decay.h"

#include <stdio.h>
#include <stdlib.h>

#include "store/store_internal.h"

#define ATTEMPTS_MIN 3 /* fewer equal failures may be the network's */

bool sc_store_repairs_decay(const struct sc_store *store)
{
#ifdef SC_TEST_HOOKS
	if (getenv("SC_TEST_AMAZON")) /* a mock stands in for it */
		return store->place.kind == SC_PLACE_S3;
#endif
	return store->place.kind == SC_PLACE_S3 && !store->aws.endpoint;
}

void sc_store_report_decay(struct sc_store *store, const char *control, const char *spare,
			   bool counts_500)
{
	store->reports_decay = store->place.kind == SC_PLACE_S3;
	store->counts_500 = counts_500;
	snprintf(store->controls[0], sizeof(store->controls[0]), "%s", control);
	snprintf(store->controls[1], sizeof(store->controls[1]), "%s", spare);
}

/* A server may keep descriptions apart from contents, so HEAD does not show that it can serve any. */
static bool serves_others(struct sc_store *store, const char *key)
{
	for (size_t i = 0; i < SC_COUNT(store->controls); i++) {
		struct sc_answer answer;
		struct sc_err ignored;
		char byte;
		int rc;

		if (!strcmp(key, store->controls[i]))
			continue;
		rc = store->ops->get(store, store->controls[i], "Range: bytes=0-0", &byte, 1,
				     &answer, &ignored);
		sc_request_answer_done(&answer);
		if (!answer.cut || rc == 0) /* otherwise this one may have decayed too */
			return rc == 0 && answer.tries == 1;
	}
	return false;
}

int sc_decay_judge(struct sc_store *store, const char *key, const struct sc_answer *failed,
		   struct sc_store_info *ret_info, struct sc_err *err)
{
	struct sc_err ignored;

	if (!store->reports_decay || failed->alike < ATTEMPTS_MIN)
		return SC_E_UNAVAILABLE;
	if (!failed->cut && (failed->status != 500 || !store->counts_500))
		return SC_E_UNAVAILABLE;
	if (!serves_others(store, key))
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
