/* cast/producer_start.c: see cast/producer_start.h. */
#include "cast/producer_start.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>
#include <xxhash.h>

#include "log/format/block.h"

#define NAME_SIZE 40

struct search {
	struct sc_span name;
	uint64_t first;
};

/* A producer's own name may be too long for a note. */
static struct sc_span note_name(struct sc_span producer, char name[NAME_SIZE])
{
	snprintf(name, NAME_SIZE, "producer first %016" PRIx64,
		 XXH3_64bits(producer.data, producer.len));
	return sc_span_str(name);
}

static int match(void *arg, const struct sc_note *note, struct sc_err *)
{
	struct search *search = arg;

	if (sc_span_equal(note->name, search->name))
		sc_u64_parse(note->value, &search->first);
	return 0;
}

int sc_producer_start_read(struct sc_log *log, struct sc_span producer, uint64_t *ret_first,
			   struct sc_err *err)
{
	char name[NAME_SIZE];
	struct search search = { .name = note_name(producer, name) };
	const int rc = sc_log_notes(log, match, &search, err);

	if (rc < 0)
		return rc;
	*ret_first = search.first;
	return 0;
}

/* 1 if ROWS begin a numbering: the log has never known or has forgotten their producer, or they go back. */
static int begins_numbering(struct sc_log *log, const struct sc_log_rows *rows, struct sc_err *err)
{
	struct sc_log_produced stored;
	const int rc = sc_log_producer(log, rows->producer, &stored, err);

	if (rc != 1)
		return rc < 0 ? rc : 1;
	return rows->producer_epoch > stored.epoch && rows->producer_seq <= stored.seq_last;
}

int sc_producer_start_note(struct sc_log *log, const struct sc_log_rows *rows,
			   struct sc_bytes *notes, struct sc_err *err)
{
	const uint64_t first = MAX(rows->producer_seq, 1);
	char name[NAME_SIZE], digits[24];
	const struct sc_note note = { .name = note_name(rows->producer, name),
				      .value = sc_span(digits, sc_u64_digits(digits, first)) };
	uint64_t noted = 0;
	int rc = begins_numbering(log, rows, err);

	if (rc != 1)
		return rc;
	rc = sc_producer_start_read(log, rows->producer, &noted, err);
	/* A log keeps a limited number of notes, so the usual start at 1 gets none. */
	if (rc < 0 || first == MAX(noted, 1))
		return rc;
	return sc_ext_put_note(notes, &note) < 0 ? sc_err_nomem(err, "cannot append") : 0;
}
