/*
 * store/credentials.h: credentials from a profile's credential_process, cached and renewed.
 *
 * Owns      one cache for the process, so that a thousand archives run the command once.
 * Errors    those of store/command.h; SC_E_CONFIG: invalid output; SC_E_NOAUTH: the credentials
 *           have already expired. In an installed unit, SC_E_UNAVAILABLE replaces SC_E_NOAUTH.
 *           No secret is in an error.
 * Safety    any thread; blocks while the command runs.
 * Source    AWS SDKs and Tools Reference Guide, "Process credential provider"; man/sc-s3.7.
 */
#ifndef SC_STORE_CREDENTIALS_H
#define SC_STORE_CREDENTIALS_H

#include "store/aws.h"
#include "store/store.h"

/* Sets aws->keys to unexpired credentials from aws->process. If a renewal fails while the cached
 * ones are still valid, they are used and the failure is a warning. */
int sc_credentials_get(struct sc_aws *aws, const struct sc_store_settings *settings,
		       struct sc_err *err);
/* The server rejected KEYS. If they are the cached ones and the command last ran at least
 * MIN_AGE_MS ago, the next sc_credentials_get runs it again. */
void sc_credentials_reject(const struct sc_keys *keys, int64_t min_age_ms,
			   const struct sc_store_settings *settings);

#endif
