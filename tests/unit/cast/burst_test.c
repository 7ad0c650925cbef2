/* A burst that nobody waits for does not enter the ring, and no subscriber or counter can tell. */
#include "cast/sample.h"
#include "stream_model.h"

static constexpr uint64_t BURST = 256;

static struct sc_stream_stats stats()
{
	struct sc_stream_stats now;

	CHECK_INT(sc_stream_stats(m.stream, &now, nullptr), 0);
	return now;
}

static void store(uint64_t rows)
{
	for (; rows > 64; rows -= 64)
		append(64);
	append(rows);
}

static void commit(uint64_t rows)
{
	store(rows);
	drain();
}

/* The first rows of a burst enter the ring. */
static void begin(int wire, uint64_t max_backlog)
{
	seed = 88172645463325252U;
	open_model(1 << 20, wire, max_backlog, true);
	commit(BURST);
	CHECK_INT(stats().ring_messages, BURST);
}

/* FROM 0: live. */
static struct consumer *subscribe(uint64_t from, int wire)
{
	const struct sc_target target = {
		.has_offset = from != 0, .offset = from, .wire = wire, .wants_mark = true
	};
	struct consumer *c = &m.subs[m.attaches++];
	struct sc_refusal refusal;
	struct sc_err err;

	*c = (struct consumer){ .next = from ? from : m.next, .mark_at = m.next, .wire = wire };
	CHECK_INT(sc_stream_attach(m.stream, &target, c, &c->sub, &refusal, &err), 0);
	return c;
}

static void check_counters()
{
	uint64_t bytes = 0;

	for (uint64_t i = 1; i < m.next; i++) {
		bytes += (uint64_t)snprintf(nullptr, 0, "[%" PRIu64 ",%s]", i, m.rows[i]);
		if (m.triples)
			bytes += (uint64_t)snprintf(nullptr, 0, "%" PRId64 ",", m.times[i]);
	}
	CHECK_INT(stats().messages_in, m.next - 1);
	CHECK_INT(stats().bytes_in, bytes);
	CHECK_INT(stats().lag_rows, 0);
	CHECK_INT(sc_sample_activity(m.stream).last_row_us, m.times[m.next - 1]);
}

TEST(skipped_rows_are_counted_in_either_form)
{
	for (int wire = 1; wire <= 5; wire += 4) {
		begin(wire, 0);
		for (int i = 0; i < 3; i++) {
			commit(BURST);
			CHECK_INT(stats().ring_messages, 0);
			check_counters();
		}
		close_model();
	}
}

TEST(rows_that_were_read_but_not_framed_are_counted_once)
{
	int wait;

	seed = 77;
	open_model(1 << 20, 1, 0, true);
	store(8 * BURST);
	CHECK_INT(sc_stream_pump(m.stream, 60 << 10, &wait, nullptr), 1);
	CHECK(stats().ring_messages >= BURST);
	drain();
	CHECK_INT(stats().ring_messages, 0);
	commit(1);
	check_counters();
	close_model();
}

TEST(a_trickle_after_a_burst_enters_the_ring)
{
	begin(1, 0);
	commit(BURST);
	commit(BURST - 1);
	commit(1);
	CHECK_INT(stats().ring_messages, BURST);
	check_counters();
	commit(BURST); /* the next burst begins */
	CHECK_INT(stats().ring_messages, 2 * BURST);
	commit(BURST);
	CHECK_INT(stats().ring_messages, 0);
	commit(3);
	check_counters();
	subscribe(1, 0);
	drain();
	close_model();
}

TEST(subscribers_that_attach_in_a_burst_get_every_row)
{
	begin(1, 0);
	commit(BURST);
	store(BURST); /* the stream has not seen these */
	subscribe(0, 0);
	subscribe(0, 5);
	for (uint64_t from = 1; from <= m.next; from += BURST / 2)
		subscribe(from, 0);
	commit(BURST);
	commit(BURST);
	CHECK_INT(stats().ring_messages, 3 * BURST);
	CHECK_INT(m.drops + m.evictions, 0);
	check_counters();
	close_model();
}

TEST(the_ring_of_another_protocol_stays_in_step)
{
	struct consumer *c;

	begin(1, 0);
	c = subscribe(0, 5);
	sc_subscriber_free(c->sub); /* its ring remains until the next tick */
	c->sub = nullptr;
	commit(BURST);
	commit(1);
	subscribe(BURST + 1, 5);
	drain();
	sc_subscriber_free(m.subs[1].sub);
	m.subs[1].sub = nullptr;
	sc_stream_tick(m.stream);
	commit(BURST);
	commit(BURST);
	CHECK_INT(stats().ring_messages, 0);
	close_model();
}

TEST(a_backlog_limit_needs_every_row_in_the_ring)
{
	begin(1, 100000);
	commit(BURST);
	CHECK_INT(stats().ring_messages, 2 * BURST);
	close_model();
}

static void expect_next(void *arg, uint64_t position, struct sc_span message)
{
	uint64_t *last = arg;

	*last += 1;
	CHECK_INT(position, *last);
	CHECK_MEM(message.data, message.len, m.rows[position]);
}

static void check_sample()
{
	uint64_t last = m.next - 1 - SC_SAMPLE_ROWS;

	CHECK_INT(sc_sample_rows(m.stream, 0, expect_next, &last, nullptr), 0);
	CHECK_INT(last, m.next - 1);
}

TEST(the_sample_has_the_last_rows_of_a_burst)
{
	begin(1, 0);
	commit(BURST);
	check_sample();
	commit(3);
	check_sample();
	close_model();
}
