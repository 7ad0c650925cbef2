/* store/request.c: one HTTP request and its answer, tried again where that can help. */
#include "store/request.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/param.h>
#include <time.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/version.h"
#include "json/scan.h"
#include "net/http/libcurl.h"

#define BODY_MAX (4u << 20) /* a listing of 1,000 keys of 1 KiB, escaped, has less */
#define SLOW_MS 300000
#define RATE_LIMIT_MS 1000 /* Cloudflare R2 allows one write to a key per second */
#define TRANSFER_BUFFER (128L << 10)
#define TRANSFER_ERROR_MAX 4096 /* nobody reads the text of its error */
#define UNSENT_MAX (64 << 10)

struct sc_link {
	const struct sc_libcurl *lib;
	CURL *curl;
	const struct sc_store_settings *settings;
	char *ca_file;
	bool has_worked;
	char words[CURL_ERROR_SIZE];
};

/* One try. */
struct turn {
	struct sc_link *link;
	const struct sc_request *request;
	struct sc_answer *answer;
	uint64_t sent;            /* of the body */
	_Atomic curl_off_t moved; /* in both directions, the most of any try */
	bool overflow, nomem;
	int source;         /* sc_code of what was wrong with the local file */
	struct sc_err *err; /* told there */
	bool stopped;
};

struct sc_transfer {
	struct sc_store_settings settings; /* without the caller's callbacks */
	struct sc_request request;
	struct sc_answer answer;
	struct turn turn;
	struct curl_slist *headers;
	sc_request_judge *judge;
};

enum sc_store_patience sc_store_patience_of(bool has_retry, bool has_retry_for)
{
	if (has_retry)
		return SC_PATIENCE_NONE;
	return has_retry_for ? SC_PATIENCE_ALWAYS : SC_PATIENCE_UNDER_WAY;
}

void sc_request_defaults(struct sc_store_settings *s)
{
	if (s->tries == 0)
		s->tries = 6;
	if (s->retry_for_ms <= 0)
		s->retry_for_ms = 120000;
	if (s->backoff_ms <= 0)
		s->backoff_ms = 200;
	if (s->backoff_max_ms <= 0)
		s->backoff_max_ms = 20000;
	if (s->connect_ms <= 0)
		s->connect_ms = 10000;
	if (s->stall_ms <= 0)
		s->stall_ms = 30000;
	/* who gives up early does not wait longer for the first try */
	if (s->connect_ms > s->retry_for_ms)
		s->connect_ms = s->retry_for_ms;
	if (s->stall_ms > s->retry_for_ms)
		s->stall_ms = s->retry_for_ms;
	if (s->multipart_bytes == 0)
		s->multipart_bytes = UINT64_C(64) << 20;
	if (s->part_bytes == 0)
		s->part_bytes = UINT64_C(16) << 20;
	if (s->part_bytes < UINT64_C(5) << 20)
		s->part_bytes = UINT64_C(5) << 20;
}

int sc_request_link_new(const struct sc_store_settings *settings, const char *ca_file,
			struct sc_link **ret_link, struct sc_err *err)
{
	const struct sc_libcurl *lib;
	struct sc_link *link;
	int code = sc_libcurl_load(&lib, err);

	if (code < 0)
		return code;
	link = sc_calloc(1, sizeof(*link));
	if (!link)
		return sc_err_nomem(err, "cannot open an archive");
	link->settings = settings;
	if (settings->ca_file)
		ca_file = settings->ca_file;
	if (!ca_file)
		ca_file = lib->ca_file;
	link->lib = lib;
	link->curl = lib->easy_init();
	if (ca_file)
		link->ca_file = strdup(ca_file);
	if (!link->curl || (ca_file && !link->ca_file)) {
		sc_request_link_free(link);
		return sc_err_nomem(err, "cannot open an archive");
	}
	*ret_link = link;
	return 0;
}

void sc_request_link_free(struct sc_link *link)
{
	if (!link)
		return;
	link->lib->easy_cleanup(link->curl);
	free(link->ca_file);
	free(link);
}

const char *sc_request_plus_bug(const struct sc_link *link)
{
	const curl_version_info_data *info = link->lib->version_info(CURLVERSION_NOW);

	return info->version_num >= 0x080e00 && info->version_num < 0x081300 ? info->version : NULL;
}

void sc_request_answer_done(struct sc_answer *answer)
{
	sc_bytes_done(&answer->body);
}

static void answer_clear(struct sc_answer *a)
{
	sc_bytes_clear(&a->body);
	*a = (struct sc_answer){
		.body = a->body, .tries = a->tries, .length = -1, .retry_after_ms = -1
	};
}

bool sc_request_content_range(struct sc_span value, struct sc_answer *ret_answer)
{
	uint64_t first, last, total;

	if (!sc_span_starts_nocase(value, "bytes "))
		return false;
	value = sc_span_trim(sc_span_skip(value, 6));
	if (!sc_u64_parse(sc_span_split(&value, '-'), &first) ||
	    !sc_u64_parse(sc_span_split(&value, '/'), &last) || !sc_u64_parse(value, &total))
		return false;
	if (first > last || last >= total || total > INT64_MAX)
		return false;
	ret_answer->ranged = true;
	ret_answer->first = first;
	ret_answer->last = last;
	ret_answer->total = total;
	return true;
}

static int64_t date_us(const struct sc_libcurl *lib, struct sc_span value)
{
	char text[64] = "";
	time_t t;

	sc_span_copy(text, sizeof(text), value);
	t = lib->getdate(text, NULL);
	return t > 0 ? (int64_t)t * 1000000 : 0;
}

static void take_header(const struct turn *t, struct sc_span name, struct sc_span value)
{
	const struct sc_libcurl *lib = t->link->lib;
	struct sc_answer *a = t->answer;
	uint64_t n;

	if (sc_span_is_nocase(name, "content-length")) {
		a->length = sc_u64_parse(value, &n) && n <= INT64_MAX ? (int64_t)n : -1;
	} else if (sc_span_is_nocase(name, "content-range")) {
		sc_request_content_range(value, a);
	} else if (sc_span_is_nocase(name, "etag")) {
		sc_span_copy(a->etag, sizeof(a->etag), value);
	} else if (sc_span_is_nocase(name, "last-modified")) {
		a->modified_us = date_us(lib, value);
	} else if (sc_span_is_nocase(name, "retry-after")) {
		if (sc_u64_parse(value, &n))
			a->retry_after_ms = n < 86400 ? (int64_t)n * 1000 : 86400000;
		else if (date_us(lib, value) > 0)
			a->retry_after_ms = (date_us(lib, value) - sc_wall_us()) / 1000;
	} else if (sc_span_is_nocase(name, "x-amz-checksum-sha256")) {
		sc_span_copy(a->sha256, sizeof(a->sha256), value);
	} else if (sc_span_is_nocase(name, SC_REQUEST_UPLOADED)) {
		sc_span_copy(a->uploaded, sizeof(a->uploaded), value);
	} else if (sc_span_is_nocase(name, "x-amz-bucket-region")) {
		sc_span_copy(a->region, sizeof(a->region), value);
	} else if (sc_span_is_nocase(name, "content-encoding")) {
		/* aws-chunked is how a body went up; some servers keep the word */
		a->encoded = value.len > 0 && !sc_span_is_nocase(value, "identity") &&
			     !sc_span_is_nocase(value, "aws-chunked");
	}
}

static size_t on_header(char *data, size_t size, size_t count, void *arg)
{
	struct turn *t = arg;
	struct sc_span value = sc_span(data, size * count), name = sc_span_split(&value, ':');

	if (sc_span_starts(name, SC_SPAN("HTTP/"))) /* the next response, after 100 or a redirect */
		answer_clear(t->answer);
	else
		take_header(t, sc_span_trim(name), sc_json_trim(value));
	return size * count;
}

static size_t on_data(char *data, size_t size, size_t count, void *arg)
{
	struct turn *t = arg;
	struct sc_answer *a = t->answer;
	size_t len = size * count;
	long status = 0;

	t->link->lib->easy_getinfo(t->link->curl, CURLINFO_RESPONSE_CODE, &status);
	if (t->request->into && status / 100 == 2) {
		if (len > t->request->into_size - a->into_len) {
			t->overflow = true;
			return 0;
		}
		memcpy(t->request->into + a->into_len, data, len);
		a->into_len += len;
		return len;
	}
	if (sc_bytes_put(&a->body, data, len) < 0) {
		t->overflow = a->body.full;
		t->nomem = !a->body.full;
		return 0;
	}
	return len;
}

static size_t on_read(char *data, size_t size, size_t count, void *arg)
{
	struct turn *t = arg;
	const struct sc_source *body = t->request->body;
	uint64_t rest = body->len - t->sent;
	size_t len = size * count, got;

	if (len > rest)
		len = (size_t)rest;
	if (body->fd < 0) {
		if (len)
			memcpy(data, body->data + t->sent, len);
	} else if (len > 0) {
		t->source = sc_pread_all(body->fd, data, len, (off_t)(body->at + t->sent), &got,
					 "to upload", t->err);
		if (t->source == 0 && got < len)
			t->source = sc_err_set(t->err, SC_E_DATA, "cannot upload",
					       "the file shrank during the upload");
		if (t->source < 0)
			return CURL_READFUNC_ABORT;
	}
	t->sent += len;
	return len;
}

static int on_seek(void *arg, curl_off_t to, int origin)
{
	struct turn *t = arg;

	if (origin != SEEK_SET || to < 0 || (uint64_t)to > t->request->body->len)
		return CURL_SEEKFUNC_FAIL;
	t->sent = (uint64_t)to;
	return CURL_SEEKFUNC_OK;
}

static int on_progress(void *arg, curl_off_t down_total, curl_off_t down, curl_off_t up_total,
		       curl_off_t up)
{
	struct turn *t = arg;
	const struct sc_store_settings *s = t->link->settings;

	(void)down_total;
	(void)up_total;
	if (down + up > t->moved) {
		t->moved = down + up;
		sc_store_watch_moved(s->watch);
	}
	if (!t->request->once && s->stop && s->stop(s->stop_arg))
		t->stopped = true;
	return t->stopped;
}

/* Without a limit the kernel accepts megabytes at once, and a slow upload seems to stand still. */
static int on_socket(void *arg, curl_socket_t fd, curlsocktype purpose)
{
	const struct turn *t = arg;

	(void)purpose;
	(void)fcntl(fd, F_SETFD, FD_CLOEXEC);
	if (t->link->settings->watch)
		(void)setsockopt(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &(int){ UNSENT_MAX },
				 sizeof(int));
	return CURL_SOCKOPT_OK;
}

static CURLcode set_method(CURL *curl, struct turn *t)
{
	const struct sc_libcurl *lib = t->link->lib;
	const struct sc_request *r = t->request;
	CURLcode rc = CURLE_OK;

	if (r->body) {
		SC_CURL_SET(CURLOPT_UPLOAD, 1L);
		SC_CURL_SET(CURLOPT_INFILESIZE_LARGE, (curl_off_t)r->body->len);
		SC_CURL_SET(CURLOPT_READFUNCTION, on_read);
		SC_CURL_SET(CURLOPT_READDATA, t);
		SC_CURL_SET(CURLOPT_SEEKFUNCTION, on_seek);
		SC_CURL_SET(CURLOPT_SEEKDATA, t);
	} else if (!strcmp(r->method, "HEAD")) {
		SC_CURL_SET(CURLOPT_NOBODY, 1L);
	} else {
		SC_CURL_SET(CURLOPT_HTTPGET, 1L);
	}
	SC_CURL_SET(CURLOPT_CUSTOMREQUEST,
		    strcmp(r->method, "GET") && strcmp(r->method, "HEAD") ? r->method : NULL);
	return rc;
}

static CURLcode set_sign(CURL *curl, const struct turn *t)
{
	const struct sc_libcurl *lib = t->link->lib;
	const struct sc_request *r = t->request;
	char scheme[96];
	CURLcode rc = CURLE_OK;

	if (r->sign) {
		snprintf(scheme, sizeof(scheme), "aws:amz:%s:s3", r->sign->region);
		SC_CURL_SET(CURLOPT_AWS_SIGV4, scheme);
		SC_CURL_SET(CURLOPT_USERNAME, r->sign->keys.id);
		SC_CURL_SET(CURLOPT_PASSWORD, r->sign->keys.secret);
	} else if (r->user) {
		SC_CURL_SET(CURLOPT_HTTPAUTH, CURLAUTH_BASIC);
		SC_CURL_SET(CURLOPT_USERPWD, r->user);
	}
	return rc;
}

static CURLcode set_all(struct turn *t, struct curl_slist *headers)
{
	const struct sc_libcurl *lib = t->link->lib;
	CURL *curl = t->link->curl;
	const struct sc_store_settings *s = t->link->settings;
	int64_t stall_ms = t->request->slow && s->stall_ms < SLOW_MS ? SLOW_MS : s->stall_ms;
	CURLcode rc = CURLE_OK;

	lib->easy_reset(curl); /* keeps the connection */
	t->link->words[0] = 0;
	SC_CURL_SET(CURLOPT_ERRORBUFFER, t->link->words);
	SC_CURL_SET(CURLOPT_URL, t->request->url);
	/* libcurl 8.14 and later refuse to sign with this option; no key has a "." or ".." part. */
	SC_CURL_SET(CURLOPT_PATH_AS_IS, t->request->sign ? 0L : 1L);
	SC_CURL_SET(CURLOPT_NOSIGNAL, 1L);
	SC_CURL_SET(CURLOPT_PROTOCOLS_STR, "http,https");
	SC_CURL_SET(CURLOPT_REDIR_PROTOCOLS_STR,
		    strncasecmp(t->request->url, "https:", 6) ? "http,https" : "https");
	SC_CURL_SET(CURLOPT_FOLLOWLOCATION, t->request->follow ? 1L : 0L);
	SC_CURL_SET(CURLOPT_MAXREDIRS, 5L);
	SC_CURL_SET(CURLOPT_USERAGENT, sc_version_user_agent());
	SC_CURL_SET(CURLOPT_CONNECTTIMEOUT_MS, (long)s->connect_ms);
	SC_CURL_SET(CURLOPT_LOW_SPEED_LIMIT, 1024L);
	SC_CURL_SET(CURLOPT_LOW_SPEED_TIME, (long)((stall_ms + 999) / 1000));
	SC_CURL_SET(CURLOPT_HEADERFUNCTION, on_header);
	SC_CURL_SET(CURLOPT_HEADERDATA, t);
	SC_CURL_SET(CURLOPT_WRITEFUNCTION, on_data);
	SC_CURL_SET(CURLOPT_WRITEDATA, t);
	SC_CURL_SET(CURLOPT_NOPROGRESS, 0L);
	SC_CURL_SET(CURLOPT_XFERINFOFUNCTION, on_progress);
	SC_CURL_SET(CURLOPT_XFERINFODATA, t);
	SC_CURL_SET(CURLOPT_SOCKOPTFUNCTION, on_socket);
	SC_CURL_SET(CURLOPT_SOCKOPTDATA, t);
	if (headers)
		SC_CURL_SET(CURLOPT_HTTPHEADER, headers);
	if (t->link->ca_file)
		SC_CURL_SET(CURLOPT_CAINFO, t->link->ca_file);
	if (rc == CURLE_OK)
		rc = set_method(curl, t);
	if (rc == CURLE_OK)
		rc = set_sign(curl, t);
	return rc;
}

static int told(const struct turn *t, int code, const char *why)
{
	return sc_err_set(t->err, code, t->request->tried, "%s", why);
}

/* libcurl's words may quote the URL; ours is the shown one, so take only the code's own words for
 * those. */
static const char *words_of(const struct turn *t, CURLcode rc)
{
	const char *words = t->link->words;

	return words[0] && !strstr(words, "://") && !strchr(words, '?')
		       ? words
		       : t->link->lib->easy_strerror(rc);
}

static enum sc_verdict finally(const struct turn *t, int code, const char *why)
{
	told(t, code, why);
	return SC_VERDICT_FINAL;
}

/* A try that brought no whole answer. */
static enum sc_verdict judge_transport(struct turn *t, CURLcode rc)
{
	if (t->source < 0)
		return SC_VERDICT_FINAL;
	if (t->stopped)
		return finally(t, SC_E_TIMEOUT, "stopped on request");
	if (t->nomem || rc == CURLE_OUT_OF_MEMORY)
		return finally(t, SC_E_NOMEM, "out of memory");
	if (t->overflow)
		return finally(t, SC_E_PROTOCOL, "the server sent more data than requested");
	switch (rc) {
	case CURLE_OPERATION_TIMEDOUT:
		told(t, SC_E_TIMEOUT, words_of(t, rc));
		sc_err_next(t->err, "check that the server is reachable and not overloaded");
		return SC_VERDICT_RETRY;
	case CURLE_COULDNT_RESOLVE_HOST:
	case CURLE_COULDNT_RESOLVE_PROXY:
	case CURLE_COULDNT_CONNECT:
		told(t, SC_E_UNAVAILABLE, words_of(t, rc));
		sc_err_next(t->err, "check the endpoint's host and port, and the network");
		return SC_VERDICT_RETRY;
	case CURLE_PEER_FAILED_VERIFICATION:
	case CURLE_SSL_CACERT_BADFILE:
	case CURLE_SSL_ISSUER_ERROR:
		told(t, SC_E_UNAVAILABLE, words_of(t, rc));
		sc_err_next(
			t->err,
			"set AWS_CA_BUNDLE to the authority that signed the server's certificate");
		return SC_VERDICT_FINAL;
	case CURLE_URL_MALFORMAT:
	case CURLE_UNSUPPORTED_PROTOCOL:
	case CURLE_TOO_MANY_REDIRECTS:
	case CURLE_NOT_BUILT_IN:
	case CURLE_UNKNOWN_OPTION:
	case CURLE_BAD_FUNCTION_ARGUMENT:
		return finally(t, SC_E_CONFIG, words_of(t, rc));
	default: /* reset, cut short, garbled, TLS ended: the next one may go through */
		t->answer->cut = t->answer->ranged &&
				 (rc == CURLE_PARTIAL_FILE || rc == CURLE_HTTP2_STREAM);
		told(t, SC_E_UNAVAILABLE, words_of(t, rc));
		sc_err_next(t->err, "check the endpoint and the network");
		return SC_VERDICT_RETRY;
	}
}

static enum sc_verdict run_once(struct turn *t, sc_request_judge *judge)
{
	struct curl_slist *headers = NULL;
	long status = 0;
	CURLcode rc = CURLE_OUT_OF_MEMORY;

	answer_clear(t->answer);
	if (sc_libcurl_append(&headers, t->request->headers)) {
		rc = set_all(t, headers);
		if (rc == CURLE_OK)
			rc = t->link->lib->easy_perform(t->link->curl);
	}
	t->link->lib->easy_setopt(t->link->curl, CURLOPT_HTTPHEADER, NULL);
	t->link->lib->slist_free_all(headers);
	if (rc != CURLE_OK)
		return judge_transport(t, rc);
	t->link->lib->easy_getinfo(t->link->curl, CURLINFO_RESPONSE_CODE, &status);
	t->answer->status = (int)status;
	return judge(t->request, t->answer, t->err);
}

bool sc_request_wait(const struct sc_store_settings *settings, int64_t wait_ms)
{
	int64_t until = sc_mono_us() + wait_ms * 1000;

	for (;;) {
		int64_t rest = until - sc_mono_us();
		struct timespec pause = { 0, 50000000 };

		if (settings->stop && settings->stop(settings->stop_arg))
			return false;
		if (rest <= 0)
			return true;
		if (rest < 50000)
			pause.tv_nsec = rest * 1000;
		nanosleep(&pause, NULL);
	}
}

/* Exponential, with full jitter, and not before the server wants to be asked again. */
static int64_t wait_of(const struct sc_store_settings *s, unsigned tries, const struct sc_answer *a)
{
	int64_t limit = s->backoff_ms, wait;

	for (unsigned i = 1; i < tries && limit < s->backoff_max_ms; i++)
		limit *= 2;
	if (limit > s->backoff_max_ms)
		limit = s->backoff_max_ms;
	wait = (int64_t)sc_random_below((uint64_t)limit + 1);
	if (a->status == 429)
		wait += RATE_LIMIT_MS;
	if (a->retry_after_ms > wait)
		wait = a->retry_after_ms;
	return wait < s->backoff_max_ms ? wait : s->backoff_max_ms;
}

static int prepare(const struct sc_link *link, const struct sc_request *request,
		   sc_request_judge *judge, struct sc_err *err)
{
	struct sc_transfer *t = sc_calloc(1, sizeof(*t));

	if (!t)
		return sc_err_nomem(err, request->tried);
	t->settings.connect_ms = link->settings->connect_ms;
	t->settings.stall_ms = link->settings->stall_ms;
	t->judge = judge;
	t->turn.request = request;
	t->turn.answer = &t->answer;
	sc_bytes_init(&t->answer.body, TRANSFER_ERROR_MAX);
	if (sc_request_link_new(&t->settings, link->ca_file, &t->turn.link, err) < 0 ||
	    !sc_libcurl_append(&t->headers, request->headers) ||
	    set_all(&t->turn, t->headers) != CURLE_OK) {
		sc_request_transfer_free(t);
		return sc_err_nomem(err, request->tried);
	}
	link->lib->easy_setopt(t->turn.link->curl, CURLOPT_BUFFERSIZE, TRANSFER_BUFFER);
	/* libcurl has copied the rest. */
	t->request = (struct sc_request){ .method = "GET",
					  .tried = "cannot read",
					  .into = request->into,
					  .into_size = request->into_size };
	t->turn.request = &t->request;
	*request->prepare = t;
	return 0;
}

void *sc_request_transfer_handle(const struct sc_transfer *t)
{
	return t->turn.link->curl;
}

uint64_t sc_request_transfer_moved(const struct sc_transfer *t)
{
	return (uint64_t)t->turn.moved;
}

const struct sc_answer *sc_request_transfer_answer(struct sc_transfer *t)
{
	struct sc_err ignored;
	long status = 0;

	t->turn.link->lib->easy_getinfo(t->turn.link->curl, CURLINFO_RESPONSE_CODE, &status);
	t->answer.status = (int)status;
	if (status / 100 != 2 || t->judge(&t->request, &t->answer, &ignored) != SC_VERDICT_DONE)
		return NULL;
	return &t->answer;
}

void sc_request_transfer_free(struct sc_transfer *t)
{
	if (!t)
		return;
	if (t->turn.link)
		t->turn.link->lib->slist_free_all(t->headers);
	sc_request_link_free(t->turn.link);
	sc_request_answer_done(&t->answer);
	free(t);
}

static bool failed_alike(const struct sc_answer *a, const struct sc_answer *b)
{
	return a->status == b->status && a->cut == b->cut && a->into_len == b->into_len;
}

/* No wait helps if every response ends at the same byte; see store/decay.h. */
static bool is_withheld(const struct sc_store_settings *s, const struct sc_answer *a)
{
	return a->cut && a->alike >= s->tries;
}

/* Whether only the time limit ends the retries after the failure A. */
static bool is_patient(const struct sc_link *link, const struct sc_answer *a)
{
	const enum sc_store_patience patience = link->settings->patience;
	const bool is_busy = a->status == 429 || (a->status >= 502 && a->status <= 504);
	const bool is_unreachable = a->status == 0;

	if (link->has_worked && (is_busy || is_unreachable))
		return patience >= SC_PATIENCE_UNDER_WAY;
	return patience >= (is_busy ? SC_PATIENCE_BUSY : SC_PATIENCE_ALWAYS);
}

int sc_request_run(struct sc_link *link, const struct sc_request *request, sc_request_judge *judge,
		   struct sc_answer *ret_answer, struct sc_err *err)
{
	const struct sc_store_settings *s = link->settings;
	struct sc_err own;
	struct turn t = {
		.link = link, .request = request, .answer = ret_answer, .err = err ? err : &own
	};
	int64_t end = sc_mono_us() + s->retry_for_ms * 1000;
	unsigned counted = 0; /* the failures that count against s->tries */

	memset(ret_answer, 0, sizeof(*ret_answer));
	sc_bytes_init(&ret_answer->body, BODY_MAX);
	if (request->prepare)
		return prepare(link, request, judge, t.err);
	for (unsigned tries = 1;; tries++) {
		const struct sc_answer previous = *ret_answer;
		enum sc_verdict verdict;
		int64_t wait_ms, left_ms;
		bool is_spent;

		t.sent = 0;
		t.overflow = t.nomem = false;
		ret_answer->tries = tries;
		verdict = run_once(&t, judge);
		link->has_worked |= verdict == SC_VERDICT_DONE;
		if (verdict == SC_VERDICT_DONE)
			return 0;
		ret_answer->alike = failed_alike(&previous, ret_answer) ? previous.alike + 1 : 1;
		/* A server that stops at the same byte again is not overloaded. */
		wait_ms = wait_of(s, ret_answer->cut && ret_answer->alike > 1 ? 1 : tries,
				  ret_answer);
		left_ms = (end - sc_mono_us()) / 1000;
		if (is_patient(link, ret_answer))
			is_spent = left_ms <= 0;
		else
			is_spent = ++counted == s->tries || wait_ms > left_ms;
		if (verdict == SC_VERDICT_FINAL || request->once || is_spent ||
		    is_withheld(s, ret_answer)) {
			sc_err_field_int(t.err, "tries", tries);
			return t.err->code;
		}
		if (!sc_request_wait(s, MIN(wait_ms, left_ms)))
			return told(&t, SC_E_TIMEOUT, "stopped on request");
	}
}
