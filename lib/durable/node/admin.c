/* durable/node/admin.c: trim and seal. Both are idempotent, so any failed attempt can be retried. */
#include "durable/node/admin.h"

#include <poll.h>
#include <stdio.h>

#include "durable/node/node.h"
#include "durable/node/peer.h"
#include "text/textfile.h"

#define LEASE_TTL_MS 15000
#define RETRY_MS 200
#define OPEN_MS 5000 /* allowed for a new owner to open the store */
#define REQUEST_MS 15000
#define TEXT_MAX 65536

struct admin {
	const struct sc_ds_admin_options *o;
	struct sc_ds_call *call;
	struct sc_ds_node *node;
	unsigned shard;
	struct sc_ds_peer *peer;
};

static int open_peer(struct admin *a, struct sc_err *err)
{
	const char *headers[] = { NULL, NULL };
	const struct sc_ds_peer_options options = {
		.node = a->node,
		.tls = { .ca = a->o->ca, .cert = a->o->cert, .key = a->o->key },
		.headers = headers,
		.timeout_ms = REQUEST_MS,
	};
	struct sc_bytes line = { .max = 2 * TEXT_MAX };
	struct sc_textfile file = { 0 };
	struct sc_span token;
	int rc = 0;

	if (a->o->token_file) {
		rc = sc_textfile_read(&file, a->o->token_file, "token file", TEXT_MAX, err);
		if (rc == 0)
			rc = sc_textfile_value(&file, &token, err);
		if (rc == 0 && sc_bytes_putf(&line, "Authorization: Bearer %.*s", (int)token.len,
					     token.data) == 0)
			headers[0] = sc_bytes_str(&line);
		if (rc == 0 && !headers[0])
			rc = sc_err_nomem(err, "cannot prepare the request");
	}
	if (rc == 0)
		rc = sc_ds_peer_open(&options, &a->peer, err);
	sc_textfile_done(&file);
	sc_bytes_wipe(&line);
	return rc;
}

static int call_owner(struct admin *a, const struct sc_ds_shard_status *status, struct sc_err *err)
{
	struct sc_ds_answer *answer = &a->call->answer;
	char target[128] = "/__ds/seal", offset[SC_DS_OFFSET_TEXT];
	struct sc_span text;
	int rc;

	sc_ds_offset_format(a->call->position, offset);
	if (a->call->op == SC_DS_OP_TRIM)
		snprintf(target, sizeof(target), "/__ds/trim?offset=%s", offset);
	rc = sc_ds_peer_post(a->peer, status, target, a->call->request.path, answer, err);
	if (rc < 0)
		return sc_err_next(
			err, "%s",
			rc == SC_E_CONFIG
				? "check --ca, --cert and --key"
				: "run this command on a machine that can connect to the owner");
	text = sc_bytes_span(&answer->body);
	answer->body.len = text.len ? sc_span_split(&text, '\n').len : 0;
	if (answer->body.len)
		answer->error = sc_bytes_str(&answer->body);
	if (answer->status != 401 && answer->status != 403)
		return 0;
	sc_err_set(err, SC_E_NOAUTH, "cannot send the request to", "%s",
		   answer->error ? answer->error : "access denied");
	sc_err_on(err, "the owner", status->owner);
	return sc_err_next(err, "specify --token-file with a file that holds only an admin token");
}

/* SC_E_UNAVAILABLE or status 503: another attempt may succeed. */
static int attempt(struct admin *a, const struct sc_ds_shard_status *status, struct sc_err *err)
{
	struct sc_ds *ds = sc_ds_node_acquire(a->node, a->shard);

	sc_ds_answer_clear(&a->call->answer);
	if (ds) {
		bool valid;

		sc_ds_call(ds, a->call);
		valid = sc_ds_node_valid(a->node, a->shard);
		sc_ds_node_release(a->node, a->shard);
		if (valid)
			return 0;
	} else if (status->owner[0]) {
		return call_owner(a, status, err);
	}
	sc_err_set(err, SC_E_UNAVAILABLE, "cannot write to", "%s",
		   status->problem ? status->problem
				   : "another command or a libsc program holds its lease");
	return sc_err_on(err, "store", a->o->store);
}

/* Keeps trying for as long as a failover can take. */
static int run(struct admin *a, struct sc_err *err)
{
	int64_t began_ms = sc_lease_clock_ms();

	a->shard = sc_ds_node_place(a->node, a->call->request.path);
	for (bool first = true;; first = false) {
		struct sc_ds_shard_status status;
		bool last;
		int rc;

		sc_ds_node_shard_status(a->node, a->shard, &status);
		last = status.tenure.role != SC_TENURE_OPENING &&
		       sc_lease_clock_ms() - began_ms >
			       status.tenure.record.ttl_ms * 7 / 5 + OPEN_MS;
		rc = attempt(a, &status, err);
		if (last || (rc < 0 ? rc != SC_E_UNAVAILABLE : a->call->answer.status != 503))
			return rc;
		if (first && status.owner[0])
			a->o->say(SC_NOTICE, NULL,
				  "the owner %s is unavailable; waiting for it, or for its lease "
				  "of %g s to expire",
				  status.owner, (double)status.tenure.record.ttl_ms / 1000);
		sc_ds_node_refresh(a->node, a->shard);
		poll(NULL, 0, RETRY_MS);
	}
}

int sc_ds_admin_call(const struct sc_ds_admin_options *options, struct sc_ds_call *call,
		     struct sc_err *err)
{
	const struct sc_ds_node_options node = {
		.store = options->store,
		.advertise = "",
		.path = call->request.path,
		.lease_ttl_ms = LEASE_TTL_MS,
		.engine = { .sweep_ms = -1, .repair_ms = -1 },
		.say = options->say,
	};
	struct admin a = { .o = options, .call = call };
	int rc = sc_ds_node_open(&node, &a.node, err);

	if (rc == 0)
		rc = open_peer(&a, err);
	if (rc == 0)
		rc = sc_ds_node_start(a.node, &(struct sc_ds_node_hooks){ 0 }, err);
	if (rc == 0)
		rc = run(&a, err);
	sc_ds_peer_close(a.peer);
	sc_ds_node_close(a.node);
	return rc;
}
