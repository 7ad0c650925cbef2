/* net/http/client/rotation.c: see net/http/client/rotation.h. */
#include "net/http/client/rotation.h"

#include <stdlib.h>
#include <string.h>

#include "base/file.h"

static int server_init(struct sc_rotation_server *server, const char *text, struct sc_err *err)
{
	struct sc_url url;
	int rc = sc_url_parse(text, &url, err);

	if (rc < 0)
		return rc;
	sc_url_where(&url, server->where, sizeof(server->where));
	sc_url_done(&url);
	server->url = sc_span_dup(sc_span_str(text));
	return server->url ? 0 : sc_err_nomem(err, "cannot set up the client");
}

int sc_rotation_init(struct sc_rotation *r, const char *const *urls, size_t count,
		     struct sc_err *err)
{
	int rc = 0;

	*r = (struct sc_rotation){ .servers = sc_calloc(count, sizeof(*r->servers)) };
	if (!r->servers)
		return sc_err_nomem(err, "cannot set up the client");
	r->count = count;
	for (size_t i = 0; i < count && rc == 0; i++)
		rc = server_init(&r->servers[i], urls[i], err);
	return rc;
}

void sc_rotation_done(struct sc_rotation *r)
{
	for (size_t i = 0; i < r->count; i++) {
		char *url = r->servers[i].url;

		if (url)
			explicit_bzero(url, strlen(url)); /* it may hold a password */
		free(url);
	}
	free(r->servers);
	*r = (struct sc_rotation){ 0 };
}

static struct sc_rotation_server *after(const struct sc_rotation *r, size_t steps)
{
	return &r->servers[(r->current + steps) % r->count];
}

struct sc_rotation_server *sc_rotation_current(const struct sc_rotation *r)
{
	return r->count ? &r->servers[r->current] : NULL;
}

const struct sc_rotation_server *sc_rotation_next(const struct sc_rotation *r, int64_t now_ms)
{
	for (size_t i = 1; i < r->count; i++)
		if (!after(r, i)->failed && after(r, i)->held_until_ms <= now_ms)
			return after(r, i);
	return NULL;
}

int64_t sc_rotation_hold_ms(const struct sc_rotation *r, int64_t hold_ms, int64_t now_ms)
{
	for (size_t i = 1; i < r->count; i++)
		if (after(r, i)->held_until_ms - now_ms < hold_ms)
			hold_ms = after(r, i)->held_until_ms - now_ms;
	return hold_ms > 0 ? hold_ms : 0;
}

bool sc_rotation_others_refused(const struct sc_rotation *r)
{
	for (size_t i = 1; i < r->count; i++)
		if (!after(r, i)->refused)
			return false;
	return true;
}

/* Begins a round with the first server after the current one that may be tried at START_MS. */
static void begin_round(struct sc_rotation *r, int64_t start_ms)
{
	size_t steps = 1;

	for (size_t i = 0; i < r->count; i++)
		r->servers[i].failed = false;
	while (steps < r->count && after(r, steps)->held_until_ms > start_ms)
		steps++;
	r->current = (size_t)(after(r, steps) - r->servers);
}

int64_t sc_rotation_fail(struct sc_rotation *r, const struct sc_rotation_failure *failure,
			 int64_t now_ms)
{
	struct sc_rotation_server *server = sc_rotation_current(r);
	const struct sc_rotation_server *next = sc_rotation_next(r, now_ms);
	int64_t wait_ms = sc_rotation_hold_ms(r, failure->hold_ms, now_ms);

	if (!server)
		return failure->backoff_ms;
	server->failed = true;
	server->refused = failure->refused;
	server->held_until_ms = now_ms + failure->hold_ms;
	if (next) {
		r->current = (size_t)(next - r->servers);
		return 0;
	}
	if (wait_ms < failure->backoff_ms)
		wait_ms = failure->backoff_ms;
	begin_round(r, now_ms + wait_ms);
	return wait_ms;
}

void sc_rotation_restart(struct sc_rotation *r)
{
	for (size_t i = 0; i < r->count; i++) {
		r->servers[i].failed = false;
		r->servers[i].held_until_ms = 0;
	}
}

void sc_rotation_forget_refusals(struct sc_rotation *r)
{
	for (size_t i = 0; i < r->count; i++)
		r->servers[i].refused = false;
}
