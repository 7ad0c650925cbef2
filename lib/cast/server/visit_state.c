/* cast/server/visit_state.c: the memory and output buffer of a connection of any kind. */
#include <stdlib.h>

#include "base/sys.h"
#include "cast/server/app.h"
#include "cast/wire/where.h"

#define SLOW_MS 10000 /* a dropped subscriber may take what was sent before for so long */

void sc_visit_weigh(struct sc_visit *v)
{
	sc_conn_holds(v->conn, v->filter_bytes + v->out.cap);
}

struct sc_visit *sc_visit_new(struct sc_app *app, struct sc_conn *conn,
			      const struct sc_target *target, struct sc_reply *reply)
{
	size_t filter_bytes = target->where.len ? SC_WHERE_BYTES(target->where.len) : 0;
	struct sc_visit *v = NULL;

	if (!filter_bytes || sc_conn_has_room(conn, filter_bytes)) {
		v = sc_malloc(sizeof(*v));
	} else {
		sc_conn_refused(conn);
		reply->fields = "Retry-After: 5\r\n";
		reply->body = SC_SPAN(
			"connections hold as much as they may (--max-memory); try again later\n");
	}
	if (!v) {
		reply->status = 503;
		return NULL;
	}
	*v = (struct sc_visit){
		.app = app, .conn = conn, .wire = target->wire, .filter_bytes = filter_bytes
	};
	sc_bytes_init(&v->out, SIZE_MAX / 4);
	sc_conn_set_user(conn, v);
	sc_visit_weigh(v);
	return v;
}

void sc_visit_detach(struct sc_visit *v)
{
	if (v->host)
		LIST_REMOVE(v, host_link);
	if (v->subscriber)
		LIST_REMOVE(v, link);
	sc_subscriber_free(v->subscriber);
	sc_publisher_free(v->publisher);
	v->host = NULL;
	v->subscriber = NULL;
	v->publisher = NULL;
	v->kind = SC_VISIT_REFUSED;
}

void sc_visit_dismiss(struct sc_visit *v, int code, const char *reason)
{
	sc_visit_detach(v);
	v->close = sc_close_with(code, reason);
	if (v->deferred)
		sc_conn_abort(v->conn);
	else
		sc_conn_close(v->conn, code, sc_span_str(reason));
}

void sc_visit_free(struct sc_visit *v)
{
	sc_visit_detach(v);
	sc_timer_free(v->slow);
	sc_bytes_done(&v->out);
	sc_conn_set_user(v->conn, NULL);
	free(v);
}

bool sc_visit_flush(struct sc_visit *v, size_t keep_bytes)
{
	struct sc_span rest = sc_span_skip(sc_bytes_span(&v->out), v->out_at);

	if (rest.len && v->kind == SC_VISIT_EVENTS)
		v->out_at += sc_conn_write_stream(v->conn, rest.data, rest.len);
	else if (rest.len)
		v->out_at += sc_conn_write_frames(v->conn, rest.data, rest.len);
	if (v->out_at < v->out.len) {
		sc_conn_want_write(v->conn);
		return false;
	}
	if (v->out.cap > keep_bytes)
		sc_bytes_done(&v->out);
	sc_bytes_clear(&v->out);
	v->out_at = 0;
	sc_visit_weigh(v);
	return true;
}

void sc_visit_wake(void *arg)
{
	sc_conn_want_write(((struct sc_visit *)arg)->conn);
}

static void on_slow(void *arg)
{
	sc_conn_abort(((struct sc_visit *)arg)->conn);
}

void sc_visit_dropped(void *arg)
{
	struct sc_visit *v = arg;

	sc_conn_want_write(v->conn);
	if (!v->slow && sc_timer_new(v->app->service.loop, on_slow, v, &v->slow, NULL) == 0)
		sc_timer_start(v->slow, SLOW_MS);
}
