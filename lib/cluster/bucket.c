/* cluster/bucket.c: see cluster/bucket.h. */
#include "cluster/bucket.h"

#include <stdio.h>

#include "slatedb/location.h"
#include "slatedb/settings.h"
#include "store/place.h"

#define RETRY_FOR_MS 10000

int sc_bucket_check(const char *url, struct sc_err *err)
{
	if (strncmp(url, "s3://", 5) == 0 || strncmp(url, "file://", 7) == 0)
		return sc_slate_load(err);
	sc_err_set(err, SC_E_USAGE, "cannot open the store", "its URL does not begin with s3://");
	return sc_err_next(err, "use s3://BUCKET/PREFIX, and set AWS_ENDPOINT_URL for a provider "
				"other than Amazon");
}

int sc_bucket_open(struct sc_bucket *b, const char *url, const char *kind, bool (*stop)(void *arg),
		   void *stop_arg, struct sc_err *err)
{
	const struct sc_store_settings settings = {
		.tries = 4,
		.retry_for_ms = RETRY_FOR_MS,
		.stop = stop,
		.stop_arg = stop_arg,
		.noun = "store",
	};
	int rc = sc_bucket_check(url, err);

	*b = (struct sc_bucket){
		.url = url,
		.descriptor = { .kind = kind, .shards = 1 },
		.stop = stop,
		.stop_arg = stop_arg,
	};
	if (rc < 0)
		return rc;
	rc = sc_store_open(url, &settings, &b->store, err);
	if (rc == SC_E_USAGE && err) {
		snprintf(err->tried, sizeof(err->tried), "cannot use store");
		sc_err_next(err, "use s3://BUCKET/PREFIX");
	}
	return rc;
}

void sc_bucket_close(struct sc_bucket *b)
{
	sc_store_close(b->store);
	b->store = NULL;
}

bool sc_bucket_is_scattered(const char *url, struct sc_err *warning)
{
	struct sc_place manifests = { .path = NULL }, data = manifests;
	struct sc_slate_location location;
	const bool is_scattered = sc_slate_locate(url, &location, NULL) > 0 &&
				  sc_place_parse(location.manifests, &manifests, NULL) == 0 &&
				  sc_place_parse(location.data, &data, NULL) == 0;

	if (is_scattered) {
		sc_err_set(warning, SC_E_CONFIG, "the store has objects outside its prefix",
			   "SlateDB encodes some characters of its name");
		sc_err_next(warning, "a backup must also copy '%s' and '%s'",
			    manifests.path ? manifests.path : manifests.shown,
			    data.path ? data.path : data.shown);
	}
	sc_place_done(&manifests);
	sc_place_done(&data);
	return is_scattered;
}

int sc_bucket_conceal(const struct sc_bucket *b, const char *original, struct sc_err *err)
{
	char key[SC_DESCRIPTOR_KEY_SIZE];

	sc_descriptor_key(&b->descriptor, "", key);
	return sc_store_conceal(b->store, key, original, err);
}

int sc_bucket_database(const struct sc_bucket *b, unsigned shard, char ret_url[SC_STORE_URL_SIZE],
		       struct sc_err *err)
{
	char name[16], key[SC_DESCRIPTOR_KEY_SIZE];
	int len = (int)strlen(b->url);

	while (b->url[len - 1] == '/')
		len--;
	snprintf(name, sizeof(name), "%u", shard);
	sc_descriptor_key(&b->descriptor, name, key);
	if (snprintf(ret_url, SC_STORE_URL_SIZE, "%.*s/%s", len, b->url, key) >= SC_STORE_URL_SIZE)
		return sc_err_set(err, SC_E_USAGE, "cannot open the store", "its URL is too long");
	return 0;
}
