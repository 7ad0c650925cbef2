/* durable/node/bucket.c: see durable/node/bucket.h. */
#include "durable/node/bucket.h"

#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "base/file.h"
#include "cluster/lease.h"
#include "durable/backend.h"
#include "durable/subs/sub_keys.h"
#include "slatedb/wal.h"

#define KEYS "subscription-keys"
#define KEYS_MAX 4096
#define CHECK_MS 10000
#define MARKER "store-url"
#define LOCAL_STORE "streams.mdb"

static int join(char ret_path[PATH_MAX], const char *directory, const char *name,
		struct sc_err *err)
{
	if (*directory && snprintf(ret_path, PATH_MAX, "%s/%s", directory, name) < PATH_MAX)
		return 0;
	sc_err_set(err, SC_E_USAGE, "cannot use", "its path is %s",
		   *directory ? "too long" : "empty");
	sc_err_on(err, "directory", directory);
	return SC_E_USAGE;
}

static bool find(char ret_path[PATH_MAX], const char *directory, const char *name)
{
	return join(ret_path, directory, name, NULL) == 0 && access(ret_path, F_OK) == 0;
}

int sc_ds_bucket_open(struct sc_bucket *b, const char *url, unsigned shards, struct sc_err *err)
{
	int rc = sc_bucket_open(b, url, SC_DS_BUCKET_KIND, NULL, NULL, err);

	b->descriptor.shards = shards;
	return rc;
}

static int refuse_lost(const struct sc_bucket *b, unsigned shard, struct sc_err *err)
{
	sc_err_set(err, SC_E_NOLOG, "cannot open",
		   "the database of shard %u is lost: data/%s/%u does not exist", shard,
		   b->descriptor.id, shard);
	sc_err_on(err, "store", b->url);
	sc_err_next(err,
		    "restore it from a backup, as sc-streams(5) describes; to start without its "
		    "streams, stop all nodes and delete leases/%u",
		    shard);
	return SC_E_NOLOG;
}

int sc_ds_bucket_check_shard(const struct sc_bucket *b, unsigned shard, struct sc_err *err)
{
	const struct sc_slate_settings settings = {
		.open_timeout_ms = CHECK_MS,
		.stop = b->stop,
		.stop_arg = b->stop_arg,
	};
	struct sc_lease_record lease;
	char url[SC_STORE_URL_SIZE];
	/* The lease comes first, because a node may be creating the database. */
	int rc = sc_lease_read(b->store, shard, &lease, err);

	if (rc == 0)
		rc = sc_bucket_database(b, shard, url, err);
	if (rc == 0)
		rc = sc_slate_wal_check(url, &settings, err);
	if (rc == 0 && lease.opened)
		return refuse_lost(b, shard, err);
	return rc < 0 ? rc : 0;
}

int sc_ds_bucket_open_kv(const struct sc_bucket *b, unsigned shard,
			 const struct sc_slate_settings *settings, struct sc_kv **ret_kv,
			 struct sc_err *err)
{
	char url[SC_STORE_URL_SIZE];
	int rc = sc_bucket_database(b, shard, url, err);

	if (rc == 0)
		rc = sc_kv_slate_open(url, sc_ds_counted_tables, settings, ret_kv, err);
	return rc == SC_E_NOLOG && settings->must_exist ? refuse_lost(b, shard, err) : rc;
}

/* Generates the keys of DIRECTORY if it has none. */
static int check_keys(const char *directory, struct sc_err *err)
{
	struct sc_ds_keys *keys = NULL;
	int rc = sc_ds_keys_open(directory, &keys, err);

	sc_ds_keys_close(keys);
	return rc;
}

int sc_ds_bucket_offer_keys(struct sc_bucket *b, const char *directory, struct sc_err *err)
{
	char path[PATH_MAX], key[SC_DESCRIPTOR_KEY_SIZE];
	struct sc_bytes text = { .max = KEYS_MAX };
	int rc;

	if (!find(path, directory, KEYS))
		return 0;
	sc_descriptor_key(&b->descriptor, KEYS, key);
	rc = check_keys(directory, err);
	if (rc == 0)
		rc = sc_read_file(path, &text, err);
	if (rc == 0)
		rc = sc_store_put(b->store, key, text.data, text.len, SC_STORE_ABSENT, NULL, err);
	sc_bytes_wipe(&text);
	return rc == SC_E_BUSY ? 0 : rc;
}

int sc_ds_bucket_share_keys(struct sc_bucket *b, const char *directory, struct sc_err *err)
{
	char path[PATH_MAX], key[SC_DESCRIPTOR_KEY_SIZE];
	struct sc_bytes text = { .max = KEYS_MAX };
	int rc = join(path, directory, KEYS, err);

	if (rc < 0)
		return rc;
	(void)unlink(path); /* a cached copy may be another store's, or revoked */
	sc_descriptor_key(&b->descriptor, KEYS, key);
	rc = sc_store_get(b->store, key, &text, NULL, err);
	if (rc == SC_E_NOLOG) {
		rc = check_keys(directory, err);
		if (rc == 0)
			rc = sc_ds_bucket_offer_keys(b, directory, err);
		if (rc == 0)
			rc = sc_store_get(b->store, key, &text, NULL, err);
	}
	if (rc == 0)
		rc = sc_replace_file(path, text.data, text.len, 0600, false, err);
	sc_bytes_wipe(&text);
	if (rc == 0 && check_keys(directory, err) < 0)
		rc = sc_err_on(err, "object", key);
	return rc;
}

int sc_ds_cache_check(const char *directory, struct sc_err *err)
{
	char path[PATH_MAX];

	if (!find(path, directory, LOCAL_STORE))
		return 0;
	sc_err_set(err, SC_E_CONFIG, "cannot use --store with", "it holds a local store");
	sc_err_on(err, "directory", directory);
	return sc_err_next(err, "specify another directory as the cache; to copy these streams to "
				"the bucket, first run sc-streams import");
}

int sc_ds_cache_create(const char *directory, struct sc_err *err)
{
	char path[PATH_MAX];
	int rc = join(path, directory, SC_DS_CACHE_BLOCKS, err);

	if (rc == 0)
		rc = sc_ds_cache_check(directory, err);
	return rc < 0 ? rc : sc_make_parents(path, false, err);
}

int sc_ds_cache_mark(const char *directory, const struct sc_bucket *b, struct sc_err *err)
{
	char path[PATH_MAX], line[SC_STORE_URL_SIZE];
	int rc = join(path, directory, MARKER, err);

	snprintf(line, sizeof(line), "%s\n", b->url);
	return rc < 0 ? rc : sc_replace_file(path, line, strlen(line), 0644, true, err);
}

int sc_ds_cache_refuse(const char *directory, struct sc_err *err)
{
	struct sc_bytes text = { .max = SC_STORE_URL_SIZE };
	struct sc_span url = SC_SPAN("URL");
	char path[PATH_MAX];

	if (find(path, directory, LOCAL_STORE) || !find(path, directory, MARKER))
		return 0;
	if (sc_read_file(path, &text, NULL) == 0 && text.len > 1)
		url = sc_span(text.data, text.len - 1);
	sc_err_set(err, SC_E_CONFIG, "cannot use", "it is only the cache of a store in a bucket");
	sc_err_on(err, "directory", directory);
	sc_err_next(err, "add --store %.*s", (int)url.len, url.data);
	sc_bytes_done(&text);
	return SC_E_CONFIG;
}
