/* pipe/acks.c: see pipe/acks.h. */
#include "pipe/acks.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/sys.h"
#include "cli/say.h"
#include "net/loop/input.h"

#define ACK_LINE_MAX 32
/* A consumer that lags by more rows than the output and a pipe can hold does not acknowledge lines. */
#define SPLIT_ROWS_MAX (1u << 17)
/* The silence that finishes an open row. It is longer if the last one was acknowledged by line. */
#define SILENCE_MS 1000
#define SILENCE_BY_LINE_MS 60000

/* A row of several lines. */
struct split_row {
	uint64_t offset, previous; /* offsets need not be consecutive */
	uint64_t lines, acks;
};

struct sc_acks {
	struct sc_input *input;
	struct sc_output *output;
	struct sc_timer *silence;
	void (*changed)(void *arg, const struct sc_err *failure);
	void *arg;
	uint64_t done, delivered, passed; /* `passed` includes rows without a line */
	bool ends_unnumbered;             /* only a later line can acknowledge the last one */
	bool is_by_line;                  /* the last split row was acknowledged line by line */
	uint64_t silenced;                /* the last row that silence has finished */
	size_t first, count;
	struct split_row split[SPLIT_ROWS_MAX]; /* a ring of the unfinished ones */
};

static struct split_row *open_row(struct sc_acks *a)
{
	return a->count && a->split[a->first].acks ? &a->split[a->first] : NULL;
}

static void drop_first(struct sc_acks *a)
{
	a->is_by_line = a->split[a->first].acks == a->split[a->first].lines;
	a->first = (a->first + 1) % SPLIT_ROWS_MAX;
	a->count--;
}

static void finish(struct sc_acks *a, uint64_t offset)
{
	while (a->count && a->split[a->first].offset <= offset)
		drop_first(a);
	a->done = MAX(a->done, offset);
}

void sc_acks_expect(struct sc_acks *a, uint64_t offset, uint64_t lines)
{
	if (lines)
		a->ends_unnumbered = !offset;
	if (offset <= a->passed || a->ends_unnumbered)
		return;
	if (lines > 1 && a->count == SPLIT_ROWS_MAX)
		drop_first(a);
	if (lines > 1)
		a->split[(a->first + a->count++) % SPLIT_ROWS_MAX] = (struct split_row){
			.offset = offset, .previous = a->passed, .lines = lines
		};
	if (lines)
		a->delivered = offset;
	a->passed = offset;
}

static void count_ack(struct sc_acks *a, uint64_t offset)
{
	struct split_row *row;

	while (a->count && a->split[a->first].offset < offset)
		drop_first(a);
	row = &a->split[a->first];
	if (!a->count || row->offset != offset || ++row->acks == row->lines) {
		finish(a, offset);
		return;
	}
	finish(a, row->previous);
	sc_timer_start(a->silence, a->is_by_line ? SILENCE_BY_LINE_MS : SILENCE_MS);
}

static void on_silence(void *arg)
{
	struct sc_acks *a = arg;
	const struct split_row *row = open_row(a);

	if (!row)
		return;
	if (!sc_output_all_taken(a->output)) {
		sc_timer_start(a->silence, SILENCE_MS);
		return;
	}
	a->silenced = row->offset;
	finish(a, row->offset);
	a->changed(a->arg, NULL);
}

/* A consumer may read one row, acknowledge it once and exit. It must not get that row in every run. */
void sc_acks_end(struct sc_acks *a)
{
	const struct split_row *row = open_row(a);

	sc_timer_stop(a->silence);
	sc_output_finish(a->output);
	if (!row || row->acks > 1 || a->is_by_line || sc_output_taken(a->output) < row->offset)
		return;
	sc_say(SC_WARNING,
	       "the consumer left after one acknowledgement for the %" PRIu64
	       " lines of offset %" PRIu64 ", which all count as finished; "
	       "to avoid that, let --filter give one line for each row",
	       row->lines, row->offset);
	finish(a, row->offset);
}

static int take_ack(struct sc_acks *a, const struct sc_input_line *ack, struct sc_err *err)
{
	static const char advice[] = "write the decimal offset of a finished row, one per line";
	struct sc_span line = ack->text;
	uint64_t offset;

	if (ack->too_long) {
		sc_err_set(err, SC_E_DATA, "cannot accept an acknowledgement",
			   "the line is too long");
		return sc_err_next(err, advice);
	}
	if (line.len > 0 && line.data[line.len - 1] == '\r')
		line.len--;
	if (line.len == 0 || ack->unterminated)
		return 0;
	if (!sc_u64_parse(line, &offset)) {
		sc_err_set(err, SC_E_DATA, "cannot accept an acknowledgement",
			   "'%.*s' is not an offset", (int)line.len, line.data);
		return sc_err_next(err, advice);
	}
	if (offset > a->delivered) {
		sc_err_set(err, SC_E_DATA, "cannot accept an acknowledgement",
			   "offset %llu was not delivered, the last one is %llu",
			   (unsigned long long)offset, (unsigned long long)a->delivered);
		return sc_err_next(err, "acknowledge the first element of lines that arrived");
	}
	if (offset > a->done)
		count_ack(a, offset);
	else if (offset && offset == a->silenced)
		a->is_by_line = true;
	return 0;
}

/* End of file (no CAUSE) counts as if the reader of the output had left. */
static void on_lost(void *arg, const struct sc_err *cause)
{
	struct sc_acks *a = arg;
	struct sc_err err;

	sc_err_sys(&err, SC_E_IO, cause ? cause->errnum : EPIPE, "cannot read acknowledgements");
	a->changed(a->arg, &err);
}

static void on_input(void *arg)
{
	struct sc_acks *a = arg;
	const uint64_t before = a->done;
	struct sc_input_line line;
	struct sc_err err;

	while (sc_input_next(a->input, &line))
		if (take_ack(a, &line, &err) < 0) {
			sc_input_pause(a->input);
			a->changed(a->arg, &err);
			return;
		}
	if (sc_input_ended(a->input))
		on_lost(a, NULL);
	else if (a->done > before)
		a->changed(a->arg, NULL);
}

int sc_acks_new(struct sc_loop *loop, int fd, struct sc_output *output,
		void (*changed)(void *arg, const struct sc_err *failure), void *arg,
		struct sc_acks **ret_acks, struct sc_err *err)
{
	static const struct sc_input_hooks hooks = { on_input, on_lost };
	struct sc_acks *a = sc_calloc(1, sizeof(*a));
	int rc;

	if (!a)
		return sc_err_nomem(err, "cannot read acknowledgements");
	a->output = output;
	a->changed = changed;
	a->arg = arg;
	rc = sc_timer_new(loop, on_silence, a, &a->silence, err);
	if (rc == 0)
		rc = sc_input_open(loop, fd, ACK_LINE_MAX, &hooks, a, &a->input, err);
	if (rc == 0)
		rc = sc_input_resume(a->input, err);
	if (rc < 0)
		sc_acks_free(a);
	else
		*ret_acks = a;
	return rc;
}

void sc_acks_free(struct sc_acks *a)
{
	if (!a)
		return;
	sc_input_close(a->input);
	sc_timer_free(a->silence);
	free(a);
}

/* An outage among the rows without a line has been delivered once it was read. */
uint64_t sc_acks_done(struct sc_acks *a)
{
	if (a->done < a->passed && sc_acks_idle(a) && sc_output_all_taken(a->output))
		a->done = a->passed;
	return a->done;
}

bool sc_acks_idle(const struct sc_acks *a)
{
	return a->done >= a->delivered;
}
