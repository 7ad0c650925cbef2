/* A cursor is synced, and so are its directory, its stream id and the rows that it passes. */
#include "../calls.h"
#include "../log/help.h"

#include "pipe/delivery.h"

TEST(a_cursor_after_its_directory_and_its_id)
{
	struct sc_cursor *cursor = NULL;

	log_new(0);
	RECORD(sc_cursor_open(in_log("state/cursor"), &cursor, &err), &err);
	CHECK_CALLS("mkdir */state", "sync */trades");
	copy_file("/dev/null", in_log("state/cursor.stream-id"));
	RECORD(sc_cursor_bind(cursor, SC_SPAN(""), &err), &err);
	CHECK_CALLS("unlink */cursor.stream-id", "sync */state");
	RECORD(sc_cursor_bind(cursor, SC_SPAN("id"), &err), &err);
	CHECK_CALLS(REPLACED("state", "cursor.stream-id"));
	RECORD(sc_cursor_move(cursor, 1, &err), &err);
	CHECK_CALLS(REPLACED("state", "cursor"));
	RECORD(sc_cursor_move(cursor, 2, &err), &err);
	CHECK_CALLS("write */cursor", "sync */cursor");
	sc_cursor_close(cursor);
	log_done();
}

static void finish(void *pipe)
{
	sc_pipe_finished(pipe, &(struct sc_err){ .code = 0 });
}

TEST(a_row_before_it_counts_as_finished)
{
	const struct sc_data row = { .has_offset = true, .offset = 1, .msg = SC_SPAN("1") };
	struct sc_delivery_options options = { .ack_fd = -1, .idle_ms = 1 };
	struct sc_delivery *delivery = NULL;
	struct sc_pipe pipe = { 0 };

	log_new(0);
	options.fd = open(in_log("out"), O_WRONLY | O_CREAT, 0600);
	options.cursor = in_log("cursor");
	CHECK_OK(sc_pipe_open(&pipe, &(struct sc_events_options){ .fd = -1 }, finish, &err), &err);
	CHECK_OK(sc_delivery_new(&pipe, &options, &(struct sc_delivery_hooks){ 0 }, &delivery,
				 &err),
		 &err);
	RECORD(sc_delivery_row(delivery, &row, 1, &err), &err);
	CHECK(sc_sink_push(pipe.sink));
	CHECK_INT(sc_delivery_unfinished(delivery), 2);
	CHECK_CALLS("write */out", "sync */out", "sync */trades");
	sc_delivery_free(delivery);
	sc_pipe_done(&pipe);
	close(options.fd);
	log_done();
}
