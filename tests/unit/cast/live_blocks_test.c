/* Who gets the rows of the ring in a block, and who in frames. The model checks the bytes of both. */
#include "cast/wire/lines.h"
#include "stream_model.h"

static void pump_all()
{
	struct sc_err err;
	int wait, rc;

	do
		rc = sc_stream_pump(m.stream, 1 << 20, &wait, &err);
	while (rc == 1);
	CHECK_OK(rc, &err);
}

static void commit(uint64_t rows)
{
	append(rows);
	pump_all();
}

static bool is_block(struct sc_span frames)
{
	return (unsigned char)frames.data[0] == (SC_FRAME_FIN | SC_FRAME_BINARY);
}

static void check_block(struct consumer *c, struct sc_span frame)
{
	struct sc_lines_decoder decoder = {};
	struct sc_span lines;
	struct sc_err err;
	size_t head;
	const uint64_t size = sc_frame_payload_len((const unsigned char *)frame.data, &head);

	CHECK_INT(head + size, frame.len);
	CHECK_OK(sc_lines_decode(&decoder, sc_span_skip(frame, head), &lines, &err), &err);
	while (lines.len)
		check_payload(c, sc_span_split(&lines, '\n'));
	sc_lines_done(&decoder);
}

/* Takes all that is due, and returns the number of blocks in it. */
static int receive(struct consumer *c)
{
	struct sc_span frames;
	struct sc_err err;
	enum sc_next next;
	int blocks = 0;

	while ((next = sc_subscriber_next(c->sub, SC_SUBSCRIBER_WRITE, &frames, &err)) !=
	       SC_NEXT_IDLE) {
		CHECK(next != SC_NEXT_CLOSE);
		if (next == SC_NEXT_AGAIN)
			continue;
		blocks += is_block(frames);
		(is_block(frames) ? check_block : check_frames)(c, frames);
		sc_subscriber_sent(c->sub);
	}
	CHECK(c->filtered || c->next == m.next);
	return blocks;
}

static struct consumer *subscribe(struct sc_target target, bool offers_blocks)
{
	struct consumer *c = &m.subs[m.attaches++];
	struct sc_refusal refusal;
	struct sc_err err;

	*c = (struct consumer){ .next = m.next, .filtered = target.has_where, .wire = target.wire };
	CHECK_INT(sc_stream_attach(m.stream, &target, c, &c->sub, &refusal, &err), 0);
	sc_subscriber_allow_blocks(c->sub, offers_blocks);
	CHECK_INT(receive(c), 0);
	return c;
}

/* A stream with one live subscriber that offers blocks. */
static struct consumer *begin(uint64_t ring_bytes)
{
	seed = 88172645463325252U;
	open_model(ring_bytes, 1, 0, true);
	return subscribe((struct sc_target){}, true);
}

TEST(a_block_has_at_least_32_rows)
{
	struct consumer *c = begin(1 << 20);
	struct sc_stream_stats stats;

	commit(31);
	CHECK_INT(receive(c), 0);
	commit(32);
	CHECK_INT(receive(c), 1);
	commit(31);
	commit(1);
	CHECK_INT(receive(c), 1);
	CHECK_INT(sc_stream_stats(m.stream, &stats, nullptr), 0);
	CHECK_INT(stats.messages_out, m.next - 1);
	close_model();
}

TEST(a_ninth_subscriber_of_any_kind_returns_all_to_frames)
{
	struct consumer *ninth;

	begin(1 << 20);
	while (m.attaches < 8)
		subscribe((struct sc_target){}, true);
	commit(64);
	for (int i = 0; i < 8; i++)
		CHECK_INT(receive(&m.subs[i]), 1);
	ninth = subscribe((struct sc_target){}, false);
	commit(64);
	for (int i = 0; i < 9; i++)
		CHECK_INT(receive(&m.subs[i]), 0);
	sc_subscriber_free(ninth->sub);
	ninth->sub = nullptr;
	commit(64);
	CHECK_INT(receive(&m.subs[0]), 1);
	close_model();
}

TEST(a_subscriber_with_times_a_filter_or_no_offer_gets_frames)
{
	struct consumer *plain = begin(1 << 20);
	struct consumer *others[] = {
		subscribe((struct sc_target){}, false),
		subscribe((struct sc_target){ .wire = 5 }, true),
		subscribe((struct sc_target){ .has_where = true, .where = SC_SPAN("{\"k\":1}") },
			  true),
	};

	for (int i = 0; i < 4; i++)
		commit(64);
	CHECK_INT(receive(plain), 1);
	for (int i = 0; i < 3; i++)
		CHECK_INT(receive(others[i]), 0);
	close_model();
}

TEST(a_stream_without_a_log_has_no_blocks)
{
	struct sc_span frames;
	struct consumer *c;

	open_model(1 << 20, 1, 0, false);
	c = subscribe((struct sc_target){}, true);
	for (int i = 0; i < 64; i++)
		CHECK_INT(sc_stream_add(m.stream, SC_SPAN("1"), nullptr), 0);
	CHECK_INT(sc_subscriber_next(c->sub, SC_SUBSCRIBER_WRITE, &frames, nullptr), SC_NEXT_DATA);
	CHECK(!is_block(frames));
	close_model();
}

static void refuse_block(struct consumer *c)
{
	struct sc_span frames;

	CHECK_INT(sc_subscriber_next(c->sub, SC_SUBSCRIBER_WRITE, &frames, nullptr), SC_NEXT_DATA);
	CHECK(is_block(frames));
	sc_subscriber_sent_part(c->sub, 0);
}

TEST(the_rows_of_a_block_that_was_not_sent_come_again)
{
	struct consumer *c = begin(SC_RING_MIN);

	commit(40);
	refuse_block(c);
	CHECK_INT(receive(c), 1);

	commit(40);
	refuse_block(c);
	sc_subscriber_allow_blocks(c->sub, false); /* the server is short of memory */
	CHECK_INT(receive(c), 0);

	sc_subscriber_allow_blocks(c->sub, true);
	commit(40);
	refuse_block(c);
	for (int i = 0; i < 20; i++) /* the ring passes it */
		commit(64);
	CHECK(receive(c) > 0);
	close_model();
}

TEST(a_long_run_is_cut_into_blocks_that_a_client_accepts)
{
	struct consumer *c = begin(4 << 20);

	for (int i = 0; i < 100; i++)
		commit(64);
	CHECK(receive(c) > 1);
	close_model();
}
