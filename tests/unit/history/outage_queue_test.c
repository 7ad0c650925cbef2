/*
 * outage_queue_test: a follower's memory stays bounded, and it still gets each outage once.
 * Method: several times as many outages as a record holds, with rows between them and without.
 */
// run: tags asan:release
#include "history/outage_queue.h"

#include "../check.h"

#define MANY 100000
#define SECOND_US INT64_C(1000000)

static void add(struct sc_outage_queue *q, struct sc_outage o, int64_t began_s, int64_t ended_s)
{
	struct sc_bytes line = SC_OUTAGES_TEXT;

	o.began_us = began_s * SECOND_US;
	o.ended_us = ended_s * SECOND_US;
	CHECK_INT(sc_outage_put(&o, &line), 0);
	CHECK_INT(sc_outage_queue_add(q, sc_bytes_span(&line), NULL), 0);
	sc_bytes_done(&line);
}

TEST(passed_outages_are_forgotten_and_do_not_return)
{
	struct sc_outage_queue q = { .start = 1 };

	for (int n = 2; n < MANY; n++) {
		add(&q, (struct sc_outage){ .kind = "disconnect", .next_offset = n }, n, n + 1);
		CHECK(!sc_outage_queue_take(&q, n - 1, 0));
		CHECK(sc_outage_queue_take(&q, n, 0));
	}
	CHECK(q.known.count < MANY / 2);
	add(&q, (struct sc_outage){ .kind = "disconnect", .next_offset = 2 }, 2, 3);
	add(&q, (struct sc_outage){ .kind = "merged", .next_offset = 2, .last_offset = MANY - 1 },
	    2, MANY);
	CHECK(!sc_outage_queue_take(&q, MANY, 0));
	sc_outage_queue_done(&q);
}

TEST(a_merged_outage_replaces_its_waiting_parts)
{
	struct sc_outage_queue q = { .start = 1 };
	const struct sc_outage *o;

	for (int n = 1; n <= MANY; n++)
		add(&q, (struct sc_outage){ .kind = "disconnect", .next_offset = 5 }, n, n + 1);
	add(&q, (struct sc_outage){ .kind = "merged", .next_offset = 5, .last_offset = 5 }, 1,
	    MANY);
	o = sc_outage_queue_take(&q, 5, 0);
	CHECK(o && sc_outage_is_merged(o));
	o = sc_outage_queue_take(&q, 5, 0);
	CHECK(o && o->began_us == MANY * SECOND_US);
	CHECK(!sc_outage_queue_take(&q, 5, 0));
	sc_outage_queue_done(&q);
}
