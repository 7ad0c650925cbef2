/*
 * The mark at the end of a replay, in the states that the random runs of stream_test.c and
 * archive_test.c cannot tell apart. The model checks its place and its bytes.
 */
#include "stream_model.h"

static struct consumer *subscribe(uint64_t offset, const char *where)
{
	const struct sc_target target = { .has_offset = true,
					  .offset = offset,
					  .has_where = where != nullptr,
					  .where = sc_span_str(where ? where : ""),
					  .wants_mark = true };
	struct consumer *c = &m.subs[m.attaches++];
	struct sc_refusal refusal;
	struct sc_err err;

	*c = (struct consumer){ .next = offset, .mark_at = m.next, .filtered = target.has_where };
	CHECK_INT(sc_stream_attach(m.stream, &target, c, &c->sub, &refusal, &err), 0);
	return c;
}

static void pump_all()
{
	struct sc_err err;
	int wait;

	CHECK_INT(sc_stream_pump(m.stream, 1 << 20, &wait, &err), 0);
}

static enum sc_next run_until_quiet(struct consumer *c)
{
	enum sc_next next;

	do
		next = step(c);
	while (next == SC_NEXT_DATA || next == SC_NEXT_AGAIN);
	return next;
}

static void begin()
{
	seed = 88172645463325252U;
	open_model(SC_RING_MIN, 1, 0, true);
}

TEST(a_filter_that_rejects_the_last_rows_does_not_delay_it)
{
	struct consumer *c;

	begin();
	do
		append(1);
	while (m.next < 10 || strncmp(m.rows[m.next - 1], "{\"k\":1,", 7) == 0);
	pump_all();
	c = subscribe(1, "{\"k\":1}");
	CHECK_INT(run_until_quiet(c), SC_NEXT_IDLE);
	CHECK_INT(c->mark_at, 0);
	close_model();
}

TEST(it_waits_for_a_ring_that_lags_behind_the_log)
{
	struct consumer *c;

	begin();
	append(10);
	c = subscribe(5, nullptr);
	CHECK_INT(run_until_quiet(c), SC_NEXT_IDLE);
	CHECK_INT(c->mark_at, 11);
	append(10);
	drain();
	close_model();
}

TEST(it_cuts_a_shared_run_only_for_its_subscriber)
{
	struct sc_stream_stats stats;
	struct sc_err err;

	begin();
	for (int i = 0; i < SUBS; i++) {
		append(7);
		subscribe(1, nullptr)->messages = i % 3 == 0;
	}
	for (int i = 0; i < 40; i++) { /* the ring drops those rows, so they come from one chunk */
		append(50);
		pump_all();
	}
	drain();
	CHECK_OK(sc_stream_stats(m.stream, &stats, &err), &err);
	CHECK_INT(stats.messages_out, SUBS * (m.next - 1));
	close_model();
}

TEST(a_replay_that_retention_has_overtaken_gets_none)
{
	struct sc_err err;
	struct consumer *c;

	begin();
	for (int i = 0; i < 40; i++) {
		append(50);
		pump_all();
	}
	c = subscribe(1, nullptr);
	m.floor = m.next;
	CHECK_OK(sc_log_trim(m.writer, m.floor, &err), &err);
	CHECK_INT(run_until_quiet(c), SC_NEXT_CLOSE);
	CHECK_INT(c->mark_at, m.next);
	close_model();
}
