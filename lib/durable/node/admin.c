/* durable/node/admin.c: trim and seal. Both are idempotent, so any failed attempt can be retried. */
#include "durable/node/admin.h"

#include <poll.h>
#include <stdio.h>

#include "cluster/lease.h"
#include "durable/node/node.h"
#include "net/http/client/httphead.h"
#include "net/http/libcurl.h"
#include "text/textfile.h"

#define LEASE_TTL_MS 15000
#define RETRY_MS 200
#define OPEN_MS 5000 /* allowed for a new owner to open the store */
#define CONNECT_MS 3000L
#define REQUEST_MS 15000L
#define TEXT_MAX 65536

struct admin {
	const struct sc_ds_admin_options *o;
	struct sc_ds_call *call;
	struct sc_ds_node *node;
	const struct sc_libcurl *lib;
	struct curl_slist *headers;
	struct sc_bytes response; /* headers and body */
	char failure[CURL_ERROR_SIZE];
};

static const char tried[] = "cannot send the request to";

static int prepare_headers(struct admin *a, struct sc_err *err)
{
	const char *lines[] = { "Content-Type: text/plain", "Expect:", NULL, NULL };
	struct sc_bytes line = { .max = 2 * TEXT_MAX };
	struct sc_textfile file = { 0 };
	struct sc_span token;
	int rc = sc_libcurl_load(&a->lib, err);

	if (rc == 0 && a->o->token_file) {
		rc = sc_textfile_read(&file, a->o->token_file, "token file", TEXT_MAX, err);
		if (rc == 0)
			rc = sc_textfile_value(&file, &token, err);
		if (rc == 0 && sc_bytes_putf(&line, "Authorization: Bearer %.*s", (int)token.len,
					     token.data) == 0)
			lines[2] = sc_bytes_str(&line);
	}
	if (rc == 0 && ((a->o->token_file && !lines[2]) || !sc_libcurl_append(&a->headers, lines)))
		rc = sc_err_nomem(err, "cannot prepare the request");
	sc_textfile_done(&file);
	sc_bytes_wipe(&line);
	return rc;
}

static size_t collect(char *data, size_t size, size_t count, void *response)
{
	return sc_bytes_put(response, data, size * count) < 0 ? 0 : size * count;
}

static CURLcode post(struct admin *a, const char *url)
{
	const struct sc_libcurl *lib = a->lib;
	CURL *curl = lib->easy_init();
	CURLcode rc = curl ? CURLE_OK : CURLE_OUT_OF_MEMORY;

	sc_bytes_clear(&a->response);
	a->failure[0] = 0;
	SC_CURL_SET(CURLOPT_ERRORBUFFER, a->failure);
	SC_CURL_SET(CURLOPT_URL, url);
#if LIBCURL_VERSION_NUM >= 0x075500
	SC_CURL_SET(CURLOPT_PROTOCOLS_STR, "http,https");
#endif
	SC_CURL_SET(CURLOPT_PROXY, "");
	SC_CURL_SET(CURLOPT_NOSIGNAL, 1L);
	SC_CURL_SET(CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
	SC_CURL_SET(CURLOPT_CONNECTTIMEOUT_MS, CONNECT_MS);
	SC_CURL_SET(CURLOPT_TIMEOUT_MS, REQUEST_MS);
	SC_CURL_SET(CURLOPT_HTTPHEADER, a->headers);
	SC_CURL_SET(CURLOPT_POSTFIELDSIZE, (long)a->call->request.path.len);
	SC_CURL_SET(CURLOPT_POSTFIELDS, a->call->request.path.data);
	SC_CURL_SET(CURLOPT_HEADER, 1L);
	SC_CURL_SET(CURLOPT_WRITEFUNCTION, collect);
	SC_CURL_SET(CURLOPT_WRITEDATA, &a->response);
	SC_CURL_SET(CURLOPT_SSLCERT, a->o->cert);
	SC_CURL_SET(CURLOPT_SSLKEY, a->o->key);
	if (a->o->ca) {
		SC_CURL_SET(CURLOPT_CAINFO, a->o->ca);
		SC_CURL_SET(CURLOPT_CAPATH, NULL);
	}
	if (rc == CURLE_OK)
		rc = lib->easy_perform(curl);
	lib->easy_cleanup(curl);
	return rc;
}

static int read_response(struct admin *a, struct sc_err *err)
{
	struct sc_ds_answer *answer = &a->call->answer;
	struct sc_span text = sc_bytes_span(&a->response), next, reason;
	enum sc_ds_offset_kind kind;
	struct sc_httphead head;
	int64_t len = sc_httphead_parse(text.data, text.len, TEXT_MAX, &head, NULL);

	if (len <= 0)
		return sc_err_set(err, SC_E_UNAVAILABLE, tried, "its response is malformed");
	text = sc_span_skip(text, (size_t)len);
	reason = sc_span_split(&text, '\n');
	if (sc_bytes_put(&answer->body, reason.data, reason.len) == 0 && reason.len)
		answer->error = sc_bytes_str(&answer->body);
	answer->status = head.status;
	answer->has_next = sc_httphead_find(&head, "Stream-Next-Offset", 0, &next) &&
			   sc_ds_offset_parse(next, &kind, &answer->next);
	if (head.status != 401 && head.status != 403)
		return 0;
	sc_err_set(err, SC_E_NOAUTH, tried, "%s", answer->error ? answer->error : "access denied");
	return sc_err_next(err, "specify --token-file with a file that holds only an admin token");
}

static int call_owner(struct admin *a, const char *owner, struct sc_err *err)
{
	char url[SC_DS_NODE_URL_SIZE + 128], offset[SC_DS_OFFSET_TEXT];
	CURLcode code;
	bool tls;

	sc_ds_offset_format(a->call->position, offset);
	if (a->call->op == SC_DS_OP_TRIM)
		snprintf(url, sizeof(url), "%s/__ds/trim?offset=%s", owner, offset);
	else
		snprintf(url, sizeof(url), "%s/__ds/seal", owner);
	code = post(a, url);
	if (code == CURLE_OK)
		return read_response(a, err) < 0 ? sc_err_on(err, "the owner", owner) : 0;
	tls = code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE ||
	      code == CURLE_SSL_CERTPROBLEM || strstr(a->failure, " alert ");
	sc_err_set(err, tls ? SC_E_CONFIG : SC_E_UNAVAILABLE, tried, "%s",
		   a->failure[0] ? a->failure : a->lib->easy_strerror(code));
	sc_err_on(err, "the owner", owner);
	return sc_err_next(err, "%s",
			   tls ? "check --ca, --cert and --key"
			       : "run this command on a machine that can connect to the owner");
}

/* SC_E_UNAVAILABLE or status 503: another attempt may succeed. */
static int attempt(struct admin *a, const struct sc_ds_node_status *status, struct sc_err *err)
{
	struct sc_ds *ds = sc_ds_node_acquire(a->node);

	sc_ds_answer_clear(&a->call->answer);
	if (ds) {
		bool valid;

		sc_ds_call(ds, a->call);
		valid = sc_ds_node_valid(a->node, ds);
		sc_ds_node_release(a->node, ds);
		if (valid)
			return 0;
	} else if (status->owner[0]) {
		return call_owner(a, status->owner, err);
	}
	sc_err_set(err, SC_E_UNAVAILABLE, "cannot write to", "%s",
		   status->problem ? status->problem : "another command holds its lease");
	return sc_err_on(err, "store", a->o->store);
}

/* Keeps trying for as long as a failover can take. */
static int run(struct admin *a, struct sc_err *err)
{
	int64_t began_ms = sc_lease_clock_ms();

	for (bool first = true;; first = false) {
		struct sc_ds_node_status status;
		bool last;
		int rc;

		sc_ds_node_status(a->node, &status);
		last = status.role != SC_DS_OPENING &&
		       sc_lease_clock_ms() - began_ms > status.owner_ttl_ms * 7 / 5 + OPEN_MS;
		rc = attempt(a, &status, err);
		if (last || (rc < 0 ? rc != SC_E_UNAVAILABLE : a->call->answer.status != 503))
			return rc;
		if (first && status.owner[0])
			a->o->say(SC_NOTICE, NULL,
				  "the owner %s is unavailable; waiting for it, or for its lease "
				  "of %g s to expire",
				  status.owner, (double)status.owner_ttl_ms / 1000);
		sc_ds_node_refresh(a->node);
		poll(NULL, 0, RETRY_MS);
	}
}

int sc_ds_admin_call(const struct sc_ds_admin_options *options, struct sc_ds_call *call,
		     struct sc_err *err)
{
	const struct sc_ds_node_options node = {
		.store = options->store,
		.advertise = "",
		.lease_ttl_ms = LEASE_TTL_MS,
		.engine = { .sweep_ms = -1, .repair_ms = -1 },
		.say = options->say,
	};
	struct admin a = { .o = options, .call = call, .response.max = TEXT_MAX };
	int rc = prepare_headers(&a, err);

	if (rc == 0)
		rc = sc_ds_node_open(&node, &a.node, err);
	if (rc == 0)
		rc = sc_ds_node_start(a.node, &(struct sc_ds_node_hooks){ 0 }, err);
	if (rc == 0)
		rc = run(&a, err);
	sc_ds_node_close(a.node);
	if (a.headers)
		a.lib->slist_free_all(a.headers);
	sc_bytes_done(&a.response);
	return rc;
}
