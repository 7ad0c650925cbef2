/* cluster/roster.c: see cluster/roster.h. */
#include "cluster/roster.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <xxhash.h>

#include "base/file.h"
#include "base/jsonw.h"
#include "cluster/lease.h"

#define LEASES "leases/"
#define NODES LEASES "nodes/"

struct sc_roster_member {
	char key[SC_ROSTER_KEY_SIZE]; /* first, for bsearch */
	int64_t ttl_ms;
	struct sc_roster_version version;
};

struct listing {
	const struct sc_roster *roster;
	struct sc_roster_version *leases;
	struct sc_roster_member *members;
	size_t count, cap;
};

/* A listing shows the TTL, and a restarted node replaces its own object. */
static void format_key(const char *url, int64_t ttl_ms, char ret_key[SC_ROSTER_KEY_SIZE])
{
	snprintf(ret_key, SC_ROSTER_KEY_SIZE, NODES "%" PRId64 "-%016" PRIx64, ttl_ms,
		 (uint64_t)XXH64(url, strlen(url), 0));
}

int sc_roster_init(struct sc_roster *roster, struct sc_store *store, unsigned shards,
		   const char *url, int64_t ttl_ms, struct sc_err *err)
{
	*roster = (struct sc_roster){
		.leases = sc_calloc(shards, sizeof(*roster->leases)),
		.live = 1,
		.clock_ms = sc_lease_clock_ms,
		.store = store,
		.url = url,
		.ttl_ms = ttl_ms,
		.shards = shards,
	};
	format_key(url, ttl_ms, roster->key);
	return roster->leases ? 0 : sc_err_nomem(err, "cannot open the store");
}

void sc_roster_done(struct sc_roster *roster)
{
	free(roster->leases);
	free(roster->members);
}

int sc_roster_announce(struct sc_roster *roster, struct sc_err *err)
{
	char text[8 * SC_LEASE_URL_SIZE], nonce[SC_UUID_TEXT];
	struct sc_jsonw w = sc_jsonw_fixed(text, sizeof(text));

	sc_uuid(nonce);
	sc_jsonw_object(&w, NULL);
	sc_jsonw_str(&w, "url", roster->url);
	sc_jsonw_str(&w, "nonce", nonce);
	(void)sc_jsonw_finish_line(&w);
	return sc_store_put(roster->store, roster->key, text, strlen(text), SC_STORE_ALWAYS, NULL,
			    err);
}

int sc_roster_withdraw(struct sc_roster *roster, struct sc_err *err)
{
	return sc_store_delete(roster->store, roster->key, err);
}

static void set_version(struct sc_roster_version *version, const char *etag, uint64_t size)
{
	snprintf(version->etag, sizeof(version->etag), "%s", etag);
	version->size = size;
}

static int note_member(struct listing *l, const struct sc_store_item *item, struct sc_err *err)
{
	struct sc_span name = sc_span_str(item->key + strlen(NODES));
	struct sc_roster_member member = { .ttl_ms = 0 };

	if (!sc_i64_parse(sc_span_split(&name, '-'), &member.ttl_ms) || member.ttl_ms <= 0 ||
	    member.ttl_ms > SC_LEASE_TTL_MAX_MS || strcmp(item->key, l->roster->key) == 0 ||
	    !sc_span_copy(member.key, sizeof(member.key), sc_span_str(item->key)))
		return 0;
	if (SC_ARRAY_RESERVE(l->members, l->cap, l->count + 1) < 0)
		return sc_err_nomem(err, "cannot list the nodes");
	set_version(&member.version, item->etag, item->size);
	l->members[l->count++] = member;
	return 0;
}

static int note_item(void *arg, const struct sc_store_item *item, struct sc_err *err)
{
	struct sc_span key = sc_span_str(item->key);
	struct listing *l = arg;
	uint64_t shard;

	if (sc_span_starts(key, SC_SPAN(NODES)))
		return note_member(l, item, err);
	if (sc_span_starts(key, SC_SPAN(LEASES)) &&
	    sc_u64_parse(sc_span_skip(key, strlen(LEASES)), &shard) && shard < l->roster->shards)
		set_version(&l->leases[shard], item->etag, item->size);
	return 0;
}

static void date(struct sc_roster_version *version, const struct sc_roster_version *before,
		 int64_t now_ms)
{
	version->since_ms = before && !strcmp(version->etag, before->etag) ? before->since_ms
									   : now_ms;
}

static int compare_keys(const void *a, const void *b)
{
	return strcmp(a, b);
}

/* A node counts as dead before its leases expire, so that the others have room for them by then. */
static void adopt_listing(struct sc_roster *roster, const struct listing *l)
{
	int64_t now_ms = roster->clock_ms();

	for (unsigned i = 0; i < roster->shards; i++) {
		date(&l->leases[i], &roster->leases[i], now_ms);
		roster->leases[i] = l->leases[i];
	}
	roster->live = 1;
	for (size_t i = 0; i < l->count; i++) {
		struct sc_roster_member *member = &l->members[i], *before = NULL;

		if (roster->member_count)
			before = bsearch(member, roster->members, roster->member_count,
					 sizeof(*member), compare_keys);
		date(&member->version, before ? &before->version : NULL, now_ms);
		roster->live += now_ms - member->version.since_ms < member->ttl_ms * 7 / 10;
	}
	free(roster->members);
	roster->members = l->members;
	roster->member_count = l->count;
	roster->listed_ms = now_ms;
}

/* One at a time, so that this node's own announcement is not delayed. */
static void delete_dead_member(struct sc_roster *roster)
{
	for (size_t i = 0; i < roster->member_count; i++) {
		const struct sc_roster_member *member = &roster->members[i];

		if (roster->listed_ms - member->version.since_ms >= member->ttl_ms) {
			(void)sc_store_delete(roster->store, member->key, NULL);
			return;
		}
	}
}

int sc_roster_list(struct sc_roster *roster, struct sc_err *err)
{
	struct listing l = { roster, sc_calloc(roster->shards, sizeof(*l.leases)), NULL, 0, 0 };
	int rc;

	if (!l.leases)
		return sc_err_nomem(err, "cannot list the nodes");
	for (unsigned i = 0; i < roster->shards; i++)
		set_version(&l.leases[i], SC_STORE_ABSENT, 0);
	rc = sc_store_list(roster->store, &(struct sc_store_listing){ .prefix = LEASES }, note_item,
			   &l, err);
	if (rc < 0) {
		free(l.members);
	} else {
		adopt_listing(roster, &l);
		delete_dead_member(roster);
	}
	free(l.leases);
	return rc < 0 ? rc : 0;
}

void sc_roster_dismiss(struct sc_roster *roster, const char *url, int64_t ttl_ms)
{
	char key[SC_ROSTER_KEY_SIZE];

	format_key(url, ttl_ms, key);
	for (size_t i = 0; i < roster->member_count; i++)
		if (strcmp(roster->members[i].key, key) == 0)
			roster->members[i].version.since_ms = roster->listed_ms - ttl_ms;
}
