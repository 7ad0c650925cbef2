/* Subscribers that share chunks of the log get the model's bytes, whatever happens to the log. */
#include "cast/stream_internal.h"
#include "log/seal/seal.h"
#include "stream_model.h"

#define SCHEMA(more) \
	"{\"type\":\"object\",\"required\":[\"k\",\"p\"],\"properties\":{" \
	"\"k\":{\"type\":\"integer\"},\"p\":{\"type\":\"string\"}" more "}}"

static void append_and_pump(int commits)
{
	struct sc_err err;
	int wait;

	for (int i = 0; i < commits; i++)
		append(50);
	CHECK_OK(sc_stream_pump(m.stream, SIZE_MAX, &wait, &err), &err);
}

/* Subscriber I starts at offset I + 1. They cover filters, single messages, both and neither. */
static void open_mixed(int wire, unsigned times_mask)
{
	seed = 1234567u + (unsigned)wire;
	open_model(SC_RING_MIN, wire, 0, true);
	append_and_pump(100);
	for (unsigned i = 0; i < SUBS; i++) {
		struct consumer *c = &m.subs[i];
		struct sc_target target = { .has_offset = true,
					    .offset = i + 1,
					    .has_where = i & 1,
					    .times = i & times_mask,
					    .where = SC_SPAN("{\"k\":1}") };
		struct sc_refusal refusal;
		struct sc_err err;

		*c = (struct consumer){ .next = i + 1, .filtered = i & 1, .messages = i & 2 };
		CHECK_INT(sc_stream_attach(m.stream, &target, c, &c->sub, &refusal, &err), 0);
	}
}

static void open_lagging(int wire)
{
	open_mixed(wire, 0);
}

static void advance(struct consumer *c, uint64_t offset)
{
	while (c->next < offset)
		CHECK(step(c) != SC_NEXT_CLOSE);
}

static void seal(void)
{
	struct sc_seal_options options = { .force = true };
	struct sc_seal *handle = NULL;
	struct sc_err err;

	CHECK_OK(sc_seal_open(m.writer, false, &handle, &err), &err);
	CHECK_OK(sc_seal_run(handle, &options, &err), &err);
	sc_seal_close(handle);
}

static void migrate(const char *schema)
{
	struct sc_log_migration migration = { .schema = sc_span_str(schema) };
	struct sc_log_migrated migrated;
	struct sc_err err;

	CHECK_OK(sc_log_migrate(m.writer, &migration, &migrated, &err), &err);
	CHECK_OK(sc_log_reload(m.writer, &err), &err);
}

TEST(only_the_first_subscriber_reads_the_log)
{
	size_t chunks;

	open_lagging(1);
	advance(&m.subs[0], m.next);
	chunks = m.stream->chunks.count;
	for (int i = 1; i < SUBS; i++) {
		advance(&m.subs[i], 1000);
		CHECK(!m.subs[i].sub->reader);
	}
	CHECK_INT(m.stream->chunks.count, chunks);
	sc_stream_tick(m.stream);
	sc_stream_tick(m.stream);
	CHECK_INT(m.stream->chunks.bytes, 0);
	drain();
	close_model();
}

TEST(every_wire_version_across_seal_and_migration)
{
	static const int wires[] = { 1, 2, 4, 5 };

	for (size_t i = 0; i < sizeof(wires) / sizeof(*wires); i++) {
		log_schema = SC_SPAN(SCHEMA(""));
		open_lagging(wires[i]);
		log_schema = sc_span(NULL, 0);
		advance(&m.subs[0], 1000);
		seal();
		advance(&m.subs[3], 2500);
		migrate(SCHEMA(",\"q\":{\"type\":[\"string\",\"null\"]}"));
		append_and_pump(20);
		advance(&m.subs[2], 5200);
		seal();
		drain();
		CHECK_INT(m.evictions + m.drops, 0);
		close_model();
	}
}

TEST(a_trim_ends_the_replay_without_a_gap)
{
	struct sc_target target = { .has_offset = true, .offset = 1 };
	struct sc_subscriber *late = NULL;
	struct sc_refusal refusal;
	struct sc_err err;

	open_lagging(1);
	advance(&m.subs[0], 500);
	m.floor = 4000;
	CHECK_OK(sc_log_trim(m.writer, m.floor, &err), &err);
	/* Cached rows do not admit a new subscriber below the floor. */
	CHECK_INT(sc_stream_attach(m.stream, &target, NULL, &late, &refusal, &err), 1);
	CHECK_INT(refusal.why, SC_WHY_EVICTED);
	drain();
	CHECK_INT(m.evictions, SUBS);
	close_model();
}

TEST(subscribers_with_and_without_times_get_their_own_frames)
{
	open_mixed(1, 4);
	for (int i = 0; i < SUBS; i++) {
		m.triples = i & 4;
		advance(&m.subs[i], m.next - 50);
	}
	close_model();
}
