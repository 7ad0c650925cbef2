/*
 * A program written against durable/engine.h as first released. It must build and run unchanged
 * with every later release, so do not adapt it to a changed API.
 */
#include <inttypes.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>

#include "durable/engine.h"

static struct sc_err err;

static void must(int rc)
{
	char line[1024];

	if (rc >= 0)
		return;
	sc_err_line(&err, line, sizeof(line));
	fprintf(stderr, "%s\n", line);
	exit(1);
}

static void done(struct sc_ds_call *call)
{
	sem_post(call->arg);
}

static void woken(struct sc_ds_waiter *waiter, enum sc_ds_woken why)
{
	if (why == SC_DS_WOKEN_CHANGED)
		sem_post(waiter->arg);
}

static int print_stream(void *arg, const struct sc_ds_stream *stream)
{
	fprintf(arg, "list %.*s\n", (int)stream->path.len, stream->path.data);
	return 0;
}

static void print_fault(void *arg, const char *what)
{
	fprintf(arg, "fault %s\n", what);
}

static void print_read(struct sc_ds *ds, struct sc_ds_reader *reader)
{
	struct sc_ds_request get = { .method = SC_DS_GET,
				     .path = SC_SPAN("/a"),
				     .query.offset = SC_SPAN("-1") };
	struct sc_ds_answer answer;

	sc_ds_answer_init(&answer);
	must(sc_ds_read(ds, &get, reader, false, &answer, &err));
	if (reader->loan)
		must(sc_ds_loan_end(reader->loan, 0, &answer));
	printf("get %d %.*s\n", answer.status, (int)answer.body.len, answer.body.data);
	sc_ds_answer_done(&answer);
}

int main(int argc, char **argv)
{
	static struct sc_ds_loan loan;
	sem_t events;
	struct sc_ds_settings settings = { .size_max = 1 << 26, .sweep_ms = -1, .repair_ms = -1 };
	struct sc_ds_call call = { .op = SC_DS_OP_REQUEST,
				   .request = { .method = SC_DS_PUT,
						.path = SC_SPAN("/a"),
						.content_type = SC_SPAN("application/json"),
						.body = SC_SPAN("[1.0]") } };
	struct sc_ds_waiter waiter = { .woken = woken, .arg = &events };
	struct sc_ds_verified verified;
	struct sc_ds_reader reader;
	struct sc_ds_stats stats;
	struct sc_ds *ds;

	if (argc != 2 || sem_init(&events, 0, 0))
		return 64;
	must(sc_ds_open(argv[1], &settings, &ds, &err));
	sc_ds_answer_init(&call.answer);
	sc_ds_call(ds, &call);
	printf("put %d\n", call.answer.status);
	sc_ds_reader_init(&reader);
	print_read(ds, &reader);

	printf("wait %d\n", sc_ds_wait(ds, &reader, &waiter, &err));
	call.request.method = SC_DS_POST;
	call.request.body = SC_SPAN("2");
	call.done = done;
	call.arg = &events;
	if (sc_ds_submit(ds, &call))
		return 1;
	sem_wait(&events);
	sem_wait(&events);
	sc_ds_unwait(ds, &waiter);
	printf("post %d\n", call.answer.status);
	reader = (struct sc_ds_reader){ .loan = &loan };
	print_read(ds, &reader);

	must(sc_ds_head(ds, SC_SPAN("/missing"), &call.answer, &err));
	printf("head %d\n", call.answer.status);
	must(sc_ds_list(ds, SC_SPAN("/"), print_stream, stdout, &err));
	must(sc_ds_upkeep(ds, &err));
	must(sc_ds_verify(ds, print_fault, stdout, &verified, &err));
	must(sc_ds_stats(ds, &stats, &err));
	printf("%" PRIu64 " messages, %" PRIu64 " appended\n", verified.messages, stats.appended);
	sc_ds_answer_done(&call.answer);
	sc_ds_stop(ds);
	sc_ds_close(ds);
	return 0;
}
