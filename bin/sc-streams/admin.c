/* admin.c: ls, trim, seal, verify: on a folder, whether a server runs on it or not. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/jsonw.h"
#include "base/utf8.h"
#include "cli/say.h"
#include "net/http/http.h"
#include "sc-streams.h"

const struct sc_opt plain_options[] = {
	SC_OPT_SHORT_HELP("json"),
	{ .name = NULL },
};

static int open_to_read(const char *folder, struct sc_ds **ret_ds, struct sc_err *err)
{
	struct sc_ds_settings settings = { .read_only = true };

	return sc_ds_open(folder, &settings, ret_ds, err);
}

/* ls */

struct listing {
	bool json;
};

/* How many bytes of REST are one character that can be shown; 0: none. */
static size_t character(struct sc_span rest)
{
	int len = sc_utf8_char(rest.data, rest.len);

	return len < 0 || rest.data[0] == ' ' || sc_control_len(rest.data, rest.len) ? 0
										     : (size_t)len;
}

/* A path for people: control bytes and what is no UTF-8 as %XX, as a request may write them. */
static int put_shown(struct sc_bytes *out, struct sc_span path)
{
	int rc = 0;

	for (size_t i = 0, len; rc == 0 && i < path.len; i += len ? len : 1) {
		len = character(sc_span(path.data + i, path.len - i));
		rc = len ? sc_bytes_put(out, path.data + i, len)
			 : sc_bytes_putf(out, "%%%02X", (unsigned char)path.data[i]);
	}
	return rc;
}

/* The texts of one stream. */
struct entry {
	struct sc_bytes shown; /* the path */
	char first[SC_DS_OFFSET_TEXT], tail[SC_DS_OFFSET_TEXT], expires[SC_DS_TIME_TEXT];
};

static void print_json(const struct sc_ds_stream *s, const struct entry *e)
{
	struct sc_jsonw w = sc_jsonw_file(stdout);
	bool binary = !sc_utf8_valid(s->path);

	sc_jsonw_object(&w, NULL);
	sc_jsonw_span(&w, "path", binary ? sc_bytes_span(&e->shown) : s->path);
	if (binary)
		sc_jsonw_base64(&w, "path_base64", s->path);
	sc_jsonw_span(&w, "type", s->type);
	sc_jsonw_str(&w, "first", e->first);
	sc_jsonw_str(&w, "next", e->tail);
	sc_jsonw_bool(&w, "closed", s->closed);
	if (s->life.has_ttl)
		sc_jsonw_u64(&w, "ttl", s->life.ttl_s);
	if (s->life.has_expiry)
		sc_jsonw_str(&w, "expires", e->expires);
	sc_jsonw_u64(&w, "forks", s->forks);
	(void)sc_jsonw_finish_line(&w);
}

/* PATH NEXT TYPE, and what else there is to say. */
static void print_text(const struct sc_ds_stream *s, const struct entry *e)
{
	printf("%.*s %s %.*s", (int)e->shown.len, e->shown.data, e->tail, (int)s->type.len,
	       s->type.data);
	if (s->closed)
		printf(" closed");
	if (s->first)
		printf(" trimmed");
	if (s->life.has_ttl)
		printf(" ttl=%" PRIu64, s->life.ttl_s);
	if (s->life.has_expiry)
		printf(" expires=%s", e->expires);
	putchar('\n');
}

static int each(void *arg, const struct sc_ds_stream *s)
{
	const struct listing *l = arg;
	struct entry e = { .shown.max = 4096 };
	int rc = put_shown(&e.shown, s->path);

	sc_ds_offset_format(s->first, e.first);
	sc_ds_offset_format(s->tail, e.tail);
	if (s->life.has_expiry)
		sc_ds_time_format(s->life.expires_us, e.expires);
	if (rc == 0 && l->json)
		print_json(s, &e);
	else if (rc == 0)
		print_text(s, &e);
	sc_bytes_done(&e.shown);
	return rc < 0 ? rc : ferror(stdout) ? SC_E_IO : 0;
}

int run_ls(const void *given, char *const *operands, struct sc_err *err)
{
	const struct plain_opts *o = given;
	struct listing l = { o->common.json };
	struct sc_ds *ds = NULL;
	int rc = 0;

	if (operands[1] && operands[1][0] && operands[1][0] != '/') {
		sc_err_set(err, SC_E_USAGE, "cannot list", "invalid path prefix '%s'", operands[1]);
		return sc_err_next(err, "begin it with a '/', as in /v1/stream/chat/");
	}
	rc = open_to_read(operands[0], &ds, err);
	if (rc == 0)
		rc = sc_ds_list(ds, operands[1] ? sc_span_str(operands[1]) : SC_SPAN(""), each, &l,
				err);
	if (rc == SC_E_NOMEM)
		sc_err_nomem(err, "cannot list the streams");
	sc_ds_close(ds);
	/* what stdout did not take is told by the frame */
	return rc == SC_E_IO && ferror(stdout) ? 0 : rc;
}

/* trim and seal */

static int tell(const struct sc_ds_answer *answer, const char *tried, const char *kind,
		const char *name, struct sc_err *err)
{
	char next[SC_DS_OFFSET_TEXT];
	int code = SC_E_IO;
	const char *why;

	if (answer->status >= 200 && answer->status < 300)
		return 0;
	if (answer->status == 404 || answer->status == 410)
		code = SC_E_NOLOG;
	else if (answer->status == 400)
		code = strcmp(kind, "group") == 0 ? SC_E_USAGE : SC_E_REFUSED;
	else if (answer->status == 503)
		code = SC_E_BUSY;
	why = answer->error ? answer->error : sc_http_reason(answer->status);
	if (answer->has_next) {
		sc_ds_offset_format(answer->next, next);
		sc_err_set(err, code, tried, "%s, %s", why, next);
	} else {
		sc_err_set(err, code, tried, "%s", why);
	}
	sc_err_on(err, kind, name);
	return code == SC_E_USAGE
		       ? sc_err_next(err, "specify a stream path up to its first segment that "
					  "begins with a dot, such as /v1/stream/orders")
		       : code;
}

void on_trouble(void *arg, const struct sc_err *err)
{
	(void)arg;
	sc_say_err(SC_WARNING, err);
}

static int call_it(const char *folder, struct sc_ds_call *call, const char *tried, const char *kind,
		   const char *name, struct sc_err *err)
{
	/* upkeep is the server's, or the next one's */
	struct sc_ds_settings settings = { .sweep_ms = -1, .repair_ms = -1, .trouble = on_trouble };
	struct sc_ds *ds = NULL;
	int rc = open_to_read(folder, &ds, err); /* the folder must be there */

	sc_ds_close(ds);
	ds = NULL;
	if (rc == 0)
		rc = sc_ds_open(folder, &settings, &ds, err);
	if (rc < 0)
		return rc;
	sc_ds_answer_init(&call->answer);
	sc_ds_call(ds, call);
	rc = tell(&call->answer, tried, kind, name, err);
	sc_ds_answer_done(&call->answer);
	sc_ds_close(ds);
	return rc;
}

int run_trim(const void *given, char *const *operands, struct sc_err *err)
{
	struct sc_ds_call call = { .op = SC_DS_OP_TRIM };
	enum sc_ds_offset_kind kind;

	(void)given;
	call.request.path = sc_span_str(operands[1]);
	if (!sc_ds_offset_parse(sc_span_str(operands[2]), &kind, &call.position) ||
	    kind == SC_DS_OFFSET_NOW) {
		sc_err_set(err, SC_E_USAGE, "cannot trim", "invalid offset '%s'", operands[2]);
		return sc_err_next(
			err,
			"copy it from Stream-Next-Offset or sc-streams ls, with all its zeros");
	}
	return call_it(operands[0], &call, "cannot trim", "stream", operands[1], err);
}

int run_seal(const void *given, char *const *operands, struct sc_err *err)
{
	struct sc_ds_call call = { .op = SC_DS_OP_SEAL };

	(void)given;
	call.request.path = sc_span_str(operands[1]);
	return call_it(operands[0], &call, "cannot seal", "group", operands[1], err);
}

/* verify */

static void on_fault(void *arg, const char *what)
{
	(void)arg;
	sc_say(SC_ERROR, "%s", what);
}

static void print_verified_json(const struct sc_ds_verified *v)
{
	struct sc_jsonw w = sc_jsonw_file(stdout);

	sc_jsonw_object(&w, NULL);
	sc_jsonw_u64(&w, "streams", v->streams);
	sc_jsonw_u64(&w, "gone", v->gone);
	sc_jsonw_u64(&w, "messages", v->messages);
	sc_jsonw_u64(&w, "bytes", v->bytes);
	sc_jsonw_u64(&w, "producers", v->producers);
	sc_jsonw_u64(&w, "subscriptions", v->subs);
	sc_jsonw_u64(&w, "links", v->links);
	sc_jsonw_u64(&w, "faults", v->faults);
	(void)sc_jsonw_finish_line(&w);
}

static void print_verified(const struct sc_ds_verified *v)
{
	printf("%" PRIu64 " streams (%" PRIu64 " gone), %" PRIu64 " messages, %" PRIu64
	       " bytes, %" PRIu64 " producers",
	       v->streams, v->gone, v->messages, v->bytes, v->producers);
	if (v->subs)
		printf(", %" PRIu64 " subscriptions (%" PRIu64 " links)", v->subs, v->links);
	printf(": %s\n", v->faults ? "NOT in order" : "in order");
}

int run_verify(const void *given, char *const *operands, struct sc_err *err)
{
	const struct plain_opts *o = given;
	struct sc_ds_verified v = { 0 };
	struct sc_ds *ds = NULL;
	int rc = open_to_read(operands[0], &ds, err);

	if (rc == 0)
		rc = sc_ds_verify(ds, on_fault, NULL, &v, err);
	sc_ds_close(ds);
	if (rc < 0)
		return rc;
	if (o->common.json)
		print_verified_json(&v);
	else
		print_verified(&v);
	if (v.faults == 0)
		return 0;
	sc_err_set(err, SC_E_DATA, "verification failed for", "%" PRIu64 " faults were found",
		   v.faults);
	return sc_err_on(err, "directory", operands[0]);
}
