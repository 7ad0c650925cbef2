/* http_reply.c: answers and refusals. */
#include <time.h>

#include "base/clock.h"
#include "durable/server/http_internal.h"

#define SEND_RATE 16384 /* bytes a second: the least a reader must take */
#define PEER_WARNING_INTERVAL_US 10000000

_Static_assert(SC_DS_LOAN_PARTS <= SC_HTTP_PARTS_MAX, "a loan is sent with one call");

void sc_ds_http_warn(const struct sc_ds_http *http, const struct sc_err *err, const char *suffix)
{
	char line[1200];

	if (!http->o.say)
		return;
	sc_err_line(err, line, sizeof(line));
	http->o.say(SC_WARNING, NULL, "%s%s", line, suffix);
}

bool sc_ds_http_may_warn_of_peer(struct sc_ds_http *http)
{
	int64_t now_us = sc_mono_us(), next_us = http->next_warning_us;

	return now_us >= next_us &&
	       atomic_compare_exchange_strong(&http->next_warning_us, &next_us,
					      now_us + PEER_WARNING_INTERVAL_US);
}

void sc_ds_conn_refuse(struct sc_ds_conn *conn, int status, const char *error)
{
	sc_ds_answer_error(&conn->call.answer, status, error);
	conn->route = SC_DS_ROUTE_REFUSED;
}

void sc_ds_conn_mark_in_doubt(struct sc_ds_conn *conn)
{
	if (strcmp(conn->method, "GET") != 0 && strcmp(conn->method, "HEAD") != 0)
		sc_ds_answer_error(
			&conn->call.answer, 503,
			"the owner of the store was lost; the write may have been stored");
}

void sc_ds_conn_charge(struct sc_ds_conn *conn)
{
	uint64_t now = conn->call.answer.body.cap;

	if (now <= SC_DS_KEEP_BYTES)
		now = 0;
	atomic_fetch_add_explicit(&conn->worker->http->held_out, now - conn->held_out,
				  memory_order_relaxed);
	conn->held_out = now;
}

/* What the proxy next to the client said, of a list that each one made longer. */
static struct sc_span first_of(struct sc_span list)
{
	return sc_span_trim(sc_span_split(&list, ','));
}

int sc_ds_conn_put_base(struct sc_ds_conn *conn, struct sc_bytes *out)
{
	struct sc_ds_http *http = conn->worker->http;
	struct sc_span host = conn->host, scheme = SC_SPAN("http");
	struct sc_span proxy_host = first_of(conn->forwarded_host);
	struct sc_span proxy_scheme = first_of(conn->forwarded_proto);

	if (conn->from_peer && conn->hop.len)
		return sc_bytes_put(out, conn->hop.data, conn->hop.len);
	if (http->o.cert)
		scheme = SC_SPAN("https");
	if (http->o.trust_forwarded && sc_ds_filled(proxy_host))
		host = proxy_host;
	if (http->o.trust_forwarded && sc_span_is(proxy_scheme, "https"))
		scheme = SC_SPAN("https");
	if (http->o.trust_forwarded && sc_span_is(proxy_scheme, "http"))
		scheme = SC_SPAN("http");
	if (!sc_ds_filled(host) || !sc_ds_value_clean(host))
		host = sc_span_str(http->listen.count ? http->listen.sockets[0].name : "localhost");
	return SC_BYTES_JOIN(out, scheme, SC_SPAN("://"), host);
}

/* http://HOST/PATH of what was created; NULL where nobody says which host. */
static const char *location(struct sc_ds_conn *conn)
{
	struct sc_span path = conn->call.request.path;
	struct sc_bytes *text = &conn->location;

	sc_bytes_clear(text);
	if (sc_ds_conn_put_base(conn, text) < 0 || sc_bytes_put(text, path.data, path.len) < 0)
		return NULL;
	return sc_bytes_str(text);
}

/* An error without a body gets its words. */
static void word_it(struct sc_ds_answer *answer)
{
	const char *words = answer->error ? answer->error : sc_http_reason(answer->status);

	if (answer->body.len || answer->status < 400)
		return;
	if (sc_bytes_puts(&answer->body, words) == 0)
		(void)sc_bytes_putc(&answer->body, '\n');
}

/* "Date: ...", made once a second. */
static const char *date(struct sc_ds_worker *worker)
{
	time_t now = time(NULL);
	struct tm tm;

	if (now != worker->date_s && gmtime_r(&now, &tm) &&
	    strftime(worker->date, sizeof(worker->date), "Date: %a, %d %b %Y %T GMT\r\n", &tm))
		worker->date_s = now;
	return worker->date;
}

void sc_ds_conn_put_head(struct sc_ds_conn *conn)
{
	struct sc_ds_http *http = conn->worker->http;
	struct sc_ds_answer *answer = &conn->call.answer;
	struct sc_ds_fields fields;

	conn->status = answer->status;
	sc_ds_fields_make(&fields, &http->face, answer, answer->created ? location(conn) : NULL);
	if (conn->not_owner)
		sc_ds_fields_add(&fields, SC_DS_NOT_OWNER_FIELD, "true");
	sc_http_put_status(&conn->net, answer->status);
	sc_http_put(&conn->net, sc_span_str(date(conn->worker)));
	sc_http_put(&conn->net, sc_bytes_span(&http->every));
	if (sc_ds_fields_put(&fields, &conn->net.out) < 0)
		sc_http_conn_abort(&conn->net);
}

void sc_ds_conn_time_send(struct sc_ds_conn *conn, uint64_t len)
{
	sc_timer_start(conn->net.timer,
		       conn->worker->http->o.idle_ms + (int64_t)(len / SEND_RATE) * 1000);
}

/* What the socket does not take now is copied: a slow reader holds nothing of the store. */
static void send_loan(struct sc_ds_conn *conn, struct sc_ds_loan *loan)
{
	uint64_t sent = sc_http_conn_writev(&conn->net, loan->parts, loan->count);

	/* of one that has left, or whose pages cannot be read, nothing is copied */
	if (conn->net.state == SC_HTTP_ABORTED)
		sent = loan->bytes;
	if (sc_ds_loan_end(loan, sent, &conn->call.answer) < 0)
		sc_http_conn_abort(&conn->net);
	sc_ds_conn_charge(conn);
}

void sc_ds_conn_reply(struct sc_ds_conn *conn)
{
	struct sc_ds_answer *answer = &conn->call.answer;
	struct sc_ds_loan *loan = &conn->worker->loan;
	bool heads = conn->net.exchange.head_only;
	bool bodiless = answer->status == 204 || answer->status == 304;
	uint64_t length;

	word_it(answer);
	if (atomic_load_explicit(&conn->worker->http->stopping, memory_order_relaxed))
		conn->net.exchange.close = true;
	length = loan->count ? loan->bytes : answer->body.len;
	sc_ds_conn_put_head(conn);
	/* what a GET would have had, a HEAD of a stream does not know */
	if (!bodiless && !(heads && answer->status == 200 && !length))
		sc_http_put_length(&conn->net, length);
	sc_http_end_head(&conn->net, false);
	if (loan->count)
		send_loan(conn, loan);
	if (!bodiless && !heads) {
		sc_http_put_body(&conn->net, sc_bytes_span(&answer->body));
		conn->sent_bytes = length;
	}
	sc_ds_conn_time_send(conn, conn->sent_bytes);
	sc_http_finish(&conn->net);
}
