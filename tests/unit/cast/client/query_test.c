/* How a query reacts to servers that refuse its extensions. cli/readers/vocabulary.bats covers the rest. */
#include "cast/client/query.h"

#include "../../check.h"

static struct sc_err err;

static int refuse(struct sc_query *q)
{
	return sc_query_closed(
		q, 4400, SC_SPAN("{\"error\":\"bad_request\",\"detail\":\"unknown: sc_key\"}"),
		&err);
}

TEST(times_fall_back_to_those_of_protocol_4)
{
	struct sc_greeting greeting = { .wire = 4, .durable = true };
	struct sc_query q;

	sc_query_init(&q, &(struct sc_selection){ .times = true }, NULL, NULL, false);
	CHECK_INT(refuse(&q), 1);
	CHECK_INT(refuse(&q), 0); /* a second refusal has another cause */
	CHECK_OK(sc_query_greeting(&q, &greeting, &err), &err);
	CHECK_INT(sc_query_row(&q, &(struct sc_data){ .has_ts = true }, &err), 1);
	CHECK_INT(sc_query_row(&q, &(struct sc_data){ .has_ts = false }, &err), SC_E_USAGE);
	greeting.wire = 2;
	CHECK_INT(sc_query_greeting(&q, &greeting, &err), SC_E_USAGE);
}

TEST(a_refusal_names_the_option)
{
	struct sc_query q;

	sc_query_init(&q, &(struct sc_selection){ .last = 3 }, NULL, NULL, false);
	CHECK_INT(sc_query_closed(&q, 1001, SC_SPAN(""), &err), 0);
	CHECK_INT(refuse(&q), SC_E_USAGE);
	CHECK_STR(err.reason, "the server does not support --last");
	sc_query_init(&q, &(struct sc_selection){ .range.until_given = true }, NULL, NULL, false);
	CHECK_INT(refuse(&q), SC_E_USAGE);
	CHECK_STR(err.reason, "the server does not support --until");
	q.end = 7; /* after its lookup, the request has nothing for --until */
	CHECK_INT(refuse(&q), 0);
}
