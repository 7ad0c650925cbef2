/* cast/server/routes.c: which page or stream a request without a WebSocket gets. */
#include "cast/server/app.h"
#include "net/http/http.h"
#include "net/http/metrics.h"

/* A stream named "health" keeps its path; /healthz is always the health check. */
bool sc_routes_is_health(void *app, struct sc_span path)
{
	return sc_metrics_is_health(path) &&
	       !(sc_span_is(path, "/health") && sc_app_host(app, SC_SPAN("health")));
}

/* For every page that does not filter by stream: only a token without a prefix may see it. */
static void serve_unfiltered(struct sc_app *app, const struct sc_grant *grant, const char *type,
			     int (*write)(void *app, struct sc_bytes *out), struct sc_reply *reply)
{
	if (grant->everywhere & SC_MAY_READ) {
		sc_service_page(&app->service, type, write, reply);
	} else {
		reply->status = 403;
		reply->body = SC_SPAN(SC_GRANT_REFUSED_ROUTE "\n");
	}
}

static void serve_stats(struct sc_app *app, const struct sc_grant *grant,
			const struct sc_request *request, struct sc_reply *reply)
{
	sc_bytes_clear(&app->service.body);
	sc_service_respond(&app->service, sc_report_stats(app, grant, request, &app->service.body),
			   200, "application/json", reply);
}

/* The routes for a token that may read some streams. Each one must apply GRANT. */
static void serve_reader(struct sc_app *app, struct sc_conn *conn, const struct sc_request *request,
			 const struct sc_grant *grant, struct sc_reply *reply)
{
	struct sc_span path = sc_http_path(request->target);

	if (sc_span_is(request->method, "DELETE"))
		*reply = sc_consumers_delete(app, grant, path);
	else if (sc_status_serve(app, grant, request, reply))
		return;
	else if (sc_span_is(path, "/metrics"))
		serve_unfiltered(app, grant, SC_METRICS_TYPE, sc_report_metrics, reply);
	else if (sc_span_is(path, "/stats"))
		serve_stats(app, grant, request, reply);
	else
		sc_visit_serve_events(app, conn, request, grant, reply);
}

void sc_routes_serve(void *arg, struct sc_conn *conn, const struct sc_request *request,
		     struct sc_reply *reply)
{
	struct sc_app *app = arg;
	struct sc_span path = sc_http_path(request->target);
	bool is_delete = sc_span_is(request->method, "DELETE");
	struct sc_grant grant = { 0 };

	if (!is_delete && sc_routes_is_health(app, path)) {
		sc_service_health(&app->service,
				  app->service.closing ? "ending"
						       : sc_replica_problem(app, request->target),
				  reply);
		return;
	}
	if (sc_permit_request(app, request, &grant, reply) && (grant.somewhere & SC_MAY_READ)) {
		serve_reader(app, conn, request, &grant, reply);
		sc_service_soften_refusal(&app->service, request, reply);
	} else {
		reply->status = reply->status ? reply->status : 403;
		sc_service_soften_refusal(&app->service, request, reply);
		sc_status_refuse(app, request, reply);
	}
	sc_grant_done(&grant);
}
