/*
 * net/http/post.h: HTTP POST requests to untrusted URLs, made by libcurl on the event loop.
 *
 * Owns      a post copies its request. Free all posts before their poster, and that before the loop.
 * Errors    SC_E_NOAUTH: the host has no allowed address; SC_E_TIMEOUT; SC_E_PROTOCOL: ambiguous or
 *           oversized headers; SC_E_UNAVAILABLE: any other failed transfer; SC_E_CONFIG: libcurl or
 *           the CA file is unusable.
 * Safety    the loop's thread. No call blocks, even while a name is being resolved.
 * Source    libcurl-multi(3).
 *
 * There are no retries, redirects, proxies or reused connections, so that `allow` sees every address.
 */
#ifndef SC_NET_HTTP_POST_H
#define SC_NET_HTTP_POST_H

#include <sys/socket.h>

#include "base/bytes.h"
#include "base/err.h"
#include "net/loop/loop.h"
#include "net/url.h"

#define SC_POST_HEAD_MAX 32768 /* bytes of response headers, including interim responses */

struct sc_poster;
struct sc_post;

struct sc_post_request {
	const struct sc_url *url;
	const char *const *headers; /* "Name: value"; NULL-terminated */
	struct sc_span body;
	int64_t limit_ms;        /* for all of it */
	size_t answer_max;       /* of the answer's body: what is longer is cut there */
	bool (*allow)(const struct sockaddr *address); /* asked before each connection attempt */
};

struct sc_post_answer {
	int status;
	struct sc_span body;     /* good during the call */
	bool cut;                /* there was more than answer_max */
};

/* ANSWER is NULL when there was none: *err says why. Told once, never from within sc_post_new; the
 * post may be freed in it. */
typedef void sc_post_done(void *arg, const struct sc_post_answer *answer, const struct sc_err *err);

/* Only the certificates in CA_FILE, which is read now, are trusted. NULL: the system's. */
int sc_poster_new(struct sc_loop *loop, const char *ca_file, struct sc_poster **ret_poster,
		  struct sc_err *err);
void sc_poster_free(struct sc_poster *poster);

int sc_post_new(struct sc_poster *poster, const struct sc_post_request *request, sc_post_done *done,
		void *arg, struct sc_post **ret_post, struct sc_err *err);
/* Cancels the request if it is still running. */
void sc_post_free(struct sc_post *post);

#endif
