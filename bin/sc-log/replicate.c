/* sc-log replicate, attach and detach, and what the other subcommands need for --store. */
#include <inttypes.h>

#include "cli/notify.h"
#include "sc-log.h"

#define CHECK_MS 200
#define RELEASE_GRACE_MS 10000 /* to withdraw a request and release the lease */

const struct sc_opt replicate_options[] = {
	SC_OPT_GROUP("Replication"),
	STORE_OPTION(struct replicate_opts, "the replicated log, s3://BUCKET/PREFIX"),
	{ .name = "once",
	  .kind = SC_OPT_FLAG,
	  .into = offsetof(struct replicate_opts, once),
	  .help = "exit when the replica is up to date" },
	{ .name = "keep-local",
	  .kind = SC_OPT_LIST,
	  .arg = "DUR|SIZE",
	  .into = offsetof(struct replicate_opts, keep_local),
	  .help = "for a new replica, copy only the newest archived segments, up to this age "
		  "or total size" },
	SC_FOLLOWER_OPTIONS(struct replicate_opts),
	{ .name = NULL },
};

const struct sc_opt attach_options[] = {
	SC_OPT_GROUP("Replication"),
	STORE_OPTION(struct replicate_opts, "the new store, an empty s3://BUCKET/PREFIX"),
	{ .name = NULL },
};

const struct sc_opt detach_options[] = {
	SC_OPT_GROUP("Offsets"),
	{ .name = "jump",
	  .kind = SC_OPT_OFFSET,
	  .arg = "N",
	  .into = offsetof(struct detach_opts, jump),
	  .standard = "1048576",
	  .help = "skip N offsets, because the leader may have used them for rows that this "
		  "replica lacks" },
	{ .name = NULL },
};

struct defaults {
	struct sc_common common;
	struct sc_replication_options replication;
};

struct sc_replication_options replication_options(const struct sc_replication_options *given,
						  const char *path)
{
	static const struct sc_opt table[] = { SC_FOLLOWER_OPTIONS(struct defaults),
					       SC_LEADER_OPTIONS(struct defaults),
					       { .name = NULL } };
	struct sc_replication_options o = *given;
	struct defaults d = { .replication.store = NULL };

	(void)sc_opt_defaults(table, &d, NULL);
	if (!o.poll_ms) {
		o.poll_ms = d.replication.poll_ms;
		o.lag_max_ms = d.replication.lag_max_ms;
	}
	if (!o.lease_ttl_ms) {
		o.lease_ttl_ms = d.replication.lease_ttl_ms;
		o.keep_store_ms = -1; /* the regular leader may be set to keep more */
	}
	o.path = path;
	o.leader_level = o.standby_level = SC_INFO;
	o.stop = sc_stop_requested;
	o.say = sc_say_fields;
	return o;
}

int status_after_stop(int rc)
{
	return rc == SC_E_TIMEOUT && sc_stop_signal() ? 128 + sc_stop_signal() : rc;
}

int open_for_change(const struct sc_replication_options *given, const char *path, bool dry,
		    struct sc_replication **ret_replication, struct sc_err *err)
{
	struct sc_replication_options o = replication_options(given, path);
	int rc = sc_stop_begin(RELEASE_GRACE_MS, 0, err);

	o.candidate = !dry;
	return rc < 0 ? rc : sc_replication_open(&o, ret_replication, err);
}

static int require_store(const struct replicate_opts *o, const char *tried, struct sc_err *err)
{
	if (o->replication.store)
		return 0;
	return sc_opt_clash(err, tried, "--store is missing", "add --store s3://BUCKET/PREFIX");
}

static int follow(struct sc_replication *replication, struct sc_err *err)
{
	int rc = 0;

	sc_notify_ready();
	while (rc == 0 && !sc_stop_signal()) {
		sc_notify_alive();
		sc_stop_wait(CHECK_MS);
		rc = sc_replication_check(replication, err);
	}
	sc_notify_stopping();
	return rc;
}

int run_replicate(const void *given, char *const *operands, struct sc_err *err)
{
	const struct replicate_opts *o = given;
	struct sc_replication_options store = replication_options(&o->replication, operands[0]);
	struct sc_replication *replication = NULL;
	int rc = require_store(o, "cannot replicate", err);

	if (rc == 0)
		rc = sc_keep_parse(&o->keep_local, SC_RETAIN_LOCAL, &store.download, err);
	if (rc == 0)
		rc = sc_stop_begin(RELEASE_GRACE_MS, 0, err);
	if (rc < 0)
		return rc;
	if (o->once)
		sc_meter_begin("replicate", &o->common);
	else
		sc_notify_init();
	rc = sc_replication_open(&store, &replication, err);
	if (rc == 0) {
		sc_say(SC_INFO, "replica '%s' is up to date", operands[0]);
		rc = o->once ? sc_replication_sync(replication, err) : follow(replication, err);
	}
	sc_replication_close(replication);
	return !o->once && rc == SC_E_TIMEOUT && sc_stop_signal() ? 0 : status_after_stop(rc);
}

int run_attach(const void *given, char *const *operands, struct sc_err *err)
{
	const struct replicate_opts *o = given;
	struct sc_replication_options store = replication_options(&o->replication, operands[0]);
	struct sc_replication *replication = NULL;
	int rc = require_store(o, "cannot attach", err);

	sc_meter_begin("attach", &o->common);
	store.stop = NULL; /* it may be killed at any point */
	if (rc == 0)
		rc = sc_replication_attach(&store, err);
	if (rc == 0) /* proves that a node can read the store */
		rc = sc_replication_open(&store, &replication, err);
	sc_replication_close(replication);
	return rc;
}

int run_detach(const void *given, char *const *operands, struct sc_err *err)
{
	const struct detach_opts *o = given;
	struct sc_jsonw w = sc_jsonw_file(stdout);
	uint64_t next;
	int rc = sc_replication_detach(operands[0], o->jump, &next, err);

	if (rc == 0 && o->common.json) {
		sc_jsonw_object(&w, NULL);
		sc_jsonw_u64(&w, "next", next);
		sc_jsonw_finish_line(&w);
	} else if (rc == 0 && !o->common.quiet) {
		printf("detached; the next offset is %" PRIu64 "\n", next);
	}
	return rc;
}
