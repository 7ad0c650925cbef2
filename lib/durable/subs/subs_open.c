/* Opens the engine with the subscriptions attached. */
#include "durable/subs/subs_internal.h"

/* Every engine gets the hooks: any program that writes to a store must keep its subscriptions up to
 * date, even if it never uses them. */
int sc_ds_open_on(struct sc_kv *kv, const char *directory, const struct sc_ds_settings *settings,
		  struct sc_ds **ret_ds, struct sc_err *err)
{
	static const struct sc_ds_subs_hooks hooks = {
		.told = sc_ds_subs_told,
		.hear = sc_ds_subs_hear,
		.lapse = sc_ds_subs_lapse,
		.lease_first = sc_ds_lease_first,
		.delete_links = sc_ds_subs_delete_links,
		.verify = sc_ds_subs_verify,
		.close_keys = sc_ds_keys_close,
	};

	return sc_ds_engine_open(kv, directory, settings, &hooks, ret_ds, err);
}

int sc_ds_open(const char *folder, const struct sc_ds_settings *settings, struct sc_ds **ret_ds,
	       struct sc_err *err)
{
	return sc_ds_open_on(NULL, folder, settings, ret_ds, err);
}
