/* cast/client/outbox.c: rows on their way to a streamcast server. */
#include "cast/client/outbox.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/jsonw.h"
#include "cast/wire/publish.h"

/* As SC_OUTBOX_FRAME_BYTES, this excludes the last LF. */
#define BLOCK_BYTES (SC_PUBLISH_BLOCK_MAX - SC_PUBLISH_BLOCK_HEAD - 1)

#define QUICK_US 200000 /* from sending a block to its reply */
#define SPARE_BYTES (2u << 20)

static const char tried[] = "cannot publish";

struct note {
	uint64_t line, number;
	uint32_t len;
};

struct frame {
	struct frame *next;
	struct sc_bytes buffer; /* space for the head of a block, then the text; len stays 0 */
	struct sc_span text;    /* rows, each followed by a LF */
	struct note *notes;
	size_t count, cap;
	bool sent;
	bool block;    /* the form in which it was sent last */
	bool doubtful; /* an earlier attempt may have stored it */
	bool failed;   /* its reply refused it */
	uint64_t prev; /* producers: the number before its first row's, or 0 */
	uint64_t seq;  /* as it was told; 0 = not yet */
	int64_t sent_us;
};

struct sc_outbox {
	struct sc_outbox_options o;
	struct frame *first, *last;
	size_t frames, sent; /* in the list; of them without a reply */
	size_t held;         /* bytes of rows */
	struct sc_bytes out;
	struct frame *spare; /* a list of acknowledged ones, whose memory is reused */
	size_t spare_bytes;
	/* the frame that was stored: in the list until it is dropped */
	struct frame *stored;
	uint64_t stored_first;
	uint64_t last_offset; /* of the last row acknowledged */
	uint64_t last_number; /* of the last row put */
	uint64_t line;        /* acknowledged up to here, with all before it */
	uint64_t moved;
	/* producers: the last number that the server had when it greeted us */
	uint64_t known, acked;
	/* a frame was refused: nothing is sent until all replies are in */
	bool trouble, later_stored;
	char word[33], detail[SC_PUBLISH_DETAIL_MAX];
	size_t narrow; /* rows of a refused group that are left: sent in parts, one at a time */
	bool blocks;   /* they are in use */
	size_t block_bytes; /* their current limit */
	bool sent_block;    /* the last message was one */
	uint64_t unchecked; /* the rows from this line on; 0: none */
	uint64_t invalid;   /* the rows from this line on must not be stored; 0: none */
	bool has_fenced;
	uint64_t fenced_at, fenced_known;
};

int sc_outbox_new(const struct sc_outbox_options *options, struct sc_outbox **ret_outbox,
		  struct sc_err *err)
{
	struct sc_outbox *b = sc_calloc(1, sizeof(*b));

	if (!b)
		return sc_err_nomem(err, tried);
	b->o = *options;
	sc_bytes_init(&b->out, SIZE_MAX / 2);
	*ret_outbox = b;
	return 0;
}

static void frame_free(struct frame *f)
{
	if (!f)
		return;
	sc_bytes_done(&f->buffer);
	free(f->notes);
	free(f);
}

static void frames_free(struct frame *f)
{
	while (f) {
		struct frame *next = f->next;

		frame_free(f);
		f = next;
	}
}

void sc_outbox_free(struct sc_outbox *b)
{
	if (!b)
		return;
	frames_free(b->first);
	frames_free(b->spare);
	sc_bytes_done(&b->out);
	free(b);
}

static struct frame *frame_new(struct sc_outbox *b)
{
	struct frame *f = b->spare;

	if (f) {
		b->spare = f->next;
		b->spare_bytes -= f->buffer.cap;
		*f = (struct frame){ .buffer = f->buffer, .notes = f->notes, .cap = f->cap };
		return f;
	}
	f = sc_calloc(1, sizeof(*f));
	if (f)
		sc_bytes_init(&f->buffer, SIZE_MAX / 2);
	return f;
}

/* Keeps F for reuse, unless it and the other spare ones would hold too much. */
static void frame_release(struct sc_outbox *b, struct frame *f)
{
	if (b->spare_bytes + f->buffer.cap > SPARE_BYTES) {
		frame_free(f);
		return;
	}
	b->spare_bytes += f->buffer.cap;
	f->next = b->spare;
	b->spare = f;
}

static size_t bytes_max(const struct sc_outbox *b)
{
	return b->blocks ? b->block_bytes : SC_OUTBOX_FRAME_BYTES;
}

static bool open_for_more(const struct sc_outbox *b, const struct frame *f)
{
	return f && !f->sent && !f->failed && f->count < b->o.batch && f->text.len < bytes_max(b);
}

bool sc_outbox_full(const struct sc_outbox *b)
{
	if (b->held >= SC_OUTBOX_HELD_BYTES || b->trouble || b->narrow)
		return true;
	return b->frames >= b->o.window && !open_for_more(b, b->last);
}

bool sc_outbox_empty(const struct sc_outbox *b)
{
	return !b->first;
}

static int add_row(struct frame *f, const char *row, const struct note *note)
{
	size_t at = SC_PUBLISH_BLOCK_HEAD + f->text.len, end = at + note->len + 1;

	if ((f->count == f->cap && SC_ARRAY_RESERVE(f->notes, f->cap, f->count + 1) < 0) ||
	    (end > f->buffer.cap && sc_bytes_reserve(&f->buffer, end) < 0))
		return SC_E_NOMEM;
	memcpy(f->buffer.data + at, row, note->len);
	f->buffer.data[end - 1] = '\n';
	f->text = sc_span(f->buffer.data + SC_PUBLISH_BLOCK_HEAD, end - SC_PUBLISH_BLOCK_HEAD);
	f->notes[f->count++] = *note;
	return 0;
}

int sc_outbox_put(struct sc_outbox *b, struct sc_span row, uint64_t line, uint64_t number,
		  struct sc_err *err)
{
	struct note note = { line, number, (uint32_t)row.len };
	struct frame *f = b->last;

	if (row.len > UINT32_MAX)
		return sc_err_set(err, SC_E_DATA, tried, "the row is longer than 4 GiB");
	if (!open_for_more(b, f) || (f->count && f->text.len + row.len > bytes_max(b))) {
		f = frame_new(b);
		if (!f)
			return sc_err_nomem(err, tried);
		f->prev = b->last_number;
		if (b->last)
			b->last->next = f;
		else
			b->first = f;
		b->last = f;
		b->frames++;
	}
	if (add_row(f, row.data, &note) < 0)
		return sc_err_nomem(err, tried);
	b->held += row.len + 1;
	b->last_number = number;
	return 0;
}

/* The rows of F from KEEP on become a frame of their own behind it. */
static int cut(struct sc_outbox *b, struct frame *f, size_t keep, struct sc_err *err)
{
	struct frame *rest = frame_new(b);
	size_t bytes = 0;

	for (size_t i = 0; i < keep; i++)
		bytes += f->notes[i].len + 1;
	for (size_t i = keep, at = bytes; i < f->count; at += f->notes[i++].len + 1)
		if (!rest || add_row(rest, f->text.data + at, &f->notes[i]) < 0) {
			frame_free(rest);
			return sc_err_nomem(err, tried);
		}
	rest->doubtful = f->doubtful;
	rest->prev = f->notes[keep - 1].number;
	f->text.len = bytes;
	f->count = keep;
	rest->next = f->next;
	f->next = rest;
	if (b->last == f)
		b->last = rest;
	b->frames++;
	return 0;
}

/* Frames that were built as blocks may be too long for a server without them. */
static int cut_to_fit(struct sc_outbox *b, struct frame *f, struct sc_err *err)
{
	size_t keep = f->count;

	for (size_t len = f->text.len - 1; keep > 1 && len > bytes_max(b);)
		len -= f->notes[--keep].len + 1;
	return keep < f->count ? cut(b, f, keep, err) : 0;
}

/* The number of F's rows before LINE, and their bytes. */
static size_t rows_before(const struct frame *f, uint64_t line, size_t *ret_bytes)
{
	size_t count = f->count;

	*ret_bytes = f->text.len;
	while (count && f->notes[count - 1].line >= line)
		*ret_bytes -= f->notes[--count].len + 1;
	return count;
}

/* Removes the invalid row and all later ones, except from frames whose replies are AWAITED. */
static void drop_invalid(struct sc_outbox *b, bool awaited)
{
	struct frame **link = &b->first;

	if (!b->invalid)
		return;
	b->last = NULL;
	for (struct frame *f = *link; f; f = *link) {
		if (!awaited || (!f->sent && !f->failed)) {
			size_t bytes;

			f->count = rows_before(f, b->invalid, &bytes);
			b->held -= f->text.len - bytes;
			f->text.len = bytes;
		}
		if (f->count) {
			b->last = f;
			link = &f->next;
		} else {
			*link = f->next;
			b->frames--;
			b->sent -= f->sent;
			frame_free(f);
		}
	}
}

void sc_outbox_unchecked(struct sc_outbox *b)
{
	if (!b->unchecked)
		b->unchecked = b->last->notes[b->last->count - 1].line;
}

void sc_outbox_check(struct sc_outbox *b)
{
	if (!b->unchecked)
		return;
	for (const struct frame *f = b->first; f; f = f->next) {
		size_t at, i = rows_before(f, b->unchecked, &at);

		for (; f != b->stored && i < f->count; at += f->notes[i++].len + 1) {
			struct sc_span row = sc_span(f->text.data + at, f->notes[i].len);

			if (!b->o.check(b->o.arg, row, f->notes[i].line) && !b->invalid)
				b->invalid = f->notes[i].line;
		}
	}
	b->unchecked = 0;
	drop_invalid(b, true);
}

void sc_outbox_use_blocks(struct sc_outbox *b)
{
	b->blocks = true;
	b->block_bytes = SC_OUTBOX_FRAME_BYTES;
}

bool sc_outbox_has_blocks(const struct sc_outbox *b)
{
	return b->blocks;
}

static void leave_blocks(struct sc_outbox *b)
{
	b->blocks = false;
	sc_outbox_check(b);
}

void sc_outbox_disconnected(struct sc_outbox *b)
{
	leave_blocks(b);
	drop_invalid(b, false);
}

void sc_outbox_resend(struct sc_outbox *b)
{
	drop_invalid(b, false);
	for (struct frame *f = b->first; f; f = f->next) {
		f->doubtful |= f->sent;
		f->sent = f->failed = false;
	}
	b->sent = 0;
	b->trouble = b->later_stored = false;
}

int sc_outbox_connected(struct sc_outbox *b, uint64_t stored, struct sc_err *err)
{
	sc_outbox_resend(b);
	if (!b->o.producer)
		return 0;
	if (stored < b->acked) {
		sc_err_set(err, SC_E_REFUSED, "cannot continue",
			   "the server has the producer's rows up to number %llu now, and had "
			   "acknowledged %llu",
			   (unsigned long long)stored, (unsigned long long)b->acked);
		sc_err_field_str(err, "why", "other_log");
		return sc_err_next(err, "check whether the log was recreated or restored");
	}
	b->known = stored;
	for (struct frame *f = b->first; f; f = f->next) {
		size_t n = 0;

		while (n < f->count && f->notes[n].number <= stored)
			n++;
		if (n > 0 && n < f->count && cut(b, f, n, err) < 0)
			return SC_E_NOMEM;
	}
	return 0;
}

/*
 * The number that a frame begins with: the one that follows what the server has, so that numbers
 * without a row belong to the frame behind them. A frame that it has already is told as before.
 */
static uint64_t begins_with(const struct sc_outbox *b, struct frame *f)
{
	uint64_t number = f->notes[0].number, before = f->prev;

	if (number <= b->known && f->seq)
		return f->seq;
	if (number > b->known && b->known > before)
		before = b->known;
	f->seq = before ? before + 1 : number;
	return f->seq;
}

/* A plain group holds only objects. */
static bool needs_tag(const struct frame *f)
{
	const char *at = f->text.data;

	for (size_t i = 0; i < f->count; at += f->notes[i++].len + 1)
		if (*at != '{')
			return true;
	return false;
}

/* {"seq":N,"last":L,"rows":[...]}, or the rows alone. */
static int spell(struct sc_outbox *b, struct frame *f)
{
	const struct note *last = &f->notes[f->count - 1];
	bool tagged = !b->o.producer && needs_tag(f), group = f->count > 1 || tagged;
	struct sc_jsonw w;

	sc_bytes_clear(&b->out);
	w = sc_jsonw_bytes(&b->out);
	if (b->o.producer) {
		uint64_t seq = begins_with(b, f);

		sc_jsonw_object(&w, NULL);
		sc_jsonw_u64(&w, "seq", seq);
		if (last->number - seq + 1 != f->count)
			sc_jsonw_u64(&w, "last", last->number);
		sc_jsonw_array(&w, "rows");
	} else if (group) {
		sc_jsonw_array(&w, NULL);
	}
	if (tagged)
		sc_jsonw_raw(&w, NULL, SC_SPAN(SC_PUBLISH_ROWS_TAG));
	for (size_t i = 0, at = 0; i < f->count; at += f->notes[i++].len + 1)
		sc_jsonw_raw(&w, NULL, sc_span(f->text.data + at, f->notes[i].len));
	return sc_jsonw_finish(&w);
}

static struct sc_span spell_block(const struct sc_outbox *b, struct frame *f)
{
	size_t len = SC_PUBLISH_BLOCK_HEAD + f->text.len;

	if (b->o.producer)
		sc_publish_block(f->buffer.data, len, begins_with(b, f),
				 f->notes[f->count - 1].number);
	else
		sc_publish_block(f->buffer.data, len, 0, 0);
	return sc_span(f->buffer.data, len);
}

static struct frame *first_unsent(const struct sc_outbox *b)
{
	struct frame *f = b->first;

	while (f && (f->sent || f->failed))
		f = f->next;
	return f;
}

bool sc_outbox_filling(const struct sc_outbox *b)
{
	return b->blocks && open_for_more(b, b->last) && !sc_outbox_full(b) &&
	       first_unsent(b) == b->last;
}

static bool fits_block(const struct sc_outbox *b, const struct frame *f)
{
	bool has_valid_numbers = !b->o.producer || f->notes[f->count - 1].number <= INT64_MAX;

	return has_valid_numbers && f->text.len - 1 <= BLOCK_BYTES;
}

int sc_outbox_next(struct sc_outbox *b, struct sc_span *ret_frame, struct sc_err *err)
{
	struct frame *f = first_unsent(b);
	/* A new producer may begin at any number, so a second frame could replace a failed first. */
	bool singly = b->narrow || (b->o.producer && !b->acked);

	if (!f || b->trouble || b->sent >= (singly ? 1 : b->o.window))
		return 0;
	if (cut_to_fit(b, f, err) < 0)
		return SC_E_NOMEM;
	f->block = b->blocks && fits_block(b, f);
	/* Unlike a block, a frame would be stored even if a block before it is refused. */
	if (!f->block && b->sent && b->sent_block)
		return 0;
	if (!f->block && spell(b, f) < 0)
		return sc_err_nomem(err, tried);
	*ret_frame = f->block ? spell_block(b, f) : sc_bytes_span(&b->out);
	return 1;
}

void sc_outbox_sent(struct sc_outbox *b)
{
	struct frame *f = first_unsent(b);

	if (!f)
		return;
	f->sent = true;
	f->sent_us = sc_mono_us();
	b->sent_block = f->block;
	b->sent++;
}

static void lines_of(const struct frame *f, uint64_t *ret_first, uint64_t *ret_last)
{
	*ret_first = f->notes[0].line;
	*ret_last = f->notes[f->count - 1].line;
}

static void put_lines(struct sc_err *err, uint64_t first, uint64_t last)
{
	char text[48];

	if (first == last) {
		text[sc_u64_digits(text, first)] = '\0';
		sc_err_on(err, "on line", text);
	}
	sc_err_field_u64(err, "line", first);
	if (first != last)
		sc_err_field_u64(err, "last_line", last);
}

/* A row was refused for good: which one, and what became of those behind it. */
static int refused(struct sc_outbox *b, const struct frame *f, struct sc_err *err)
{
	uint64_t first = 0, last = 0;

	lines_of(f, &first, &last);
	if (first == last)
		sc_err_set(err, SC_E_DATA, tried, "the server refused the row: %s",
			   b->detail[0] ? b->detail : b->word);
	else
		sc_err_set(err, SC_E_DATA, tried,
			   "the server refused one of the lines %llu to %llu: %s",
			   (unsigned long long)first, (unsigned long long)last,
			   b->detail[0] ? b->detail : b->word);
	put_lines(err, first, last);
	sc_err_field_str(err, "refused", b->word);
	if (b->later_stored)
		return sc_err_next(err, "later rows were already in flight and are stored; "
					"--window 1 prevents this");
	if (!b->o.producer && needs_tag(f) && !strcmp(b->word, SC_PUBLISH_BAD_FRAME))
		return sc_err_next(err, "this server accepts only objects; convert the rows with "
					"jq -c '{value: .}'");
	return sc_err_next(err, "fix it and resume from that line; the rows before it are stored");
}

/* Producers: the numbers do not follow what the server has. It is asked once; then that is an
 * error. */
static int fenced(struct sc_outbox *b, const struct frame *f, enum sc_outbox_step *ret_step,
		  struct sc_err *err)
{
	uint64_t at = f->notes[0].number;

	if (b->has_fenced && b->fenced_at == at && b->fenced_known == b->known) {
		sc_err_set(err, SC_E_REFUSED, tried,
			   "the server refuses the producer's row %llu: %s", (unsigned long long)at,
			   b->detail);
		sc_err_field_str(err, "why", b->word);
		put_lines(err, f->notes[0].line, f->notes[f->count - 1].line);
		return sc_err_next(err, "does another process publish as this producer?");
	}
	b->has_fenced = true;
	b->fenced_at = at;
	b->fenced_known = b->known;
	*ret_step = SC_OUTBOX_RECONNECT;
	return 0;
}

static bool is_word(const struct sc_outbox *b, const char *word)
{
	return strcmp(b->word, word) == 0;
}

/* All replies are in: what is done about the first refused frame? */
static int decide(struct sc_outbox *b, enum sc_outbox_step *ret_step, struct sc_err *err)
{
	struct frame *f = b->first;

	while (f && !f->failed)
		f = f->next;
	if (!f)
		return sc_err_set(err, SC_E_INTERNAL, tried, "no frame was refused");
	*ret_step = SC_OUTBOX_WAIT;
	if (is_word(b, SC_PUBLISH_FENCED) && b->o.producer)
		return fenced(b, f, ret_step, err);
	if (is_word(b, SC_PUBLISH_FAILED)) {
		if (b->o.producer || (b->o.again && !b->later_stored)) {
			*ret_step = SC_OUTBOX_LATER;
			return 0;
		}
		sc_err_set(err, SC_E_BUSY, tried, "the server cannot store rows now: %s",
			   b->detail[0] ? b->detail : b->word);
		put_lines(err, f->notes[0].line, f->notes[f->count - 1].line);
		return sc_err_next(err, "check the server's disk, then resume from that line");
	}
	if (!is_word(b, SC_PUBLISH_REJECTED) && !is_word(b, SC_PUBLISH_BAD_FRAME)) {
		sc_err_set(err, SC_E_PROTOCOL, tried, "the server replied '%s': %s", b->word,
			   b->detail);
		put_lines(err, f->notes[0].line, f->notes[f->count - 1].line);
		return err ? err->code : SC_E_PROTOCOL;
	}
	if (f->block && !b->later_stored) {
		sc_outbox_resend(b);
		return 0;
	}
	if (f->count == 1 || b->later_stored)
		return refused(b, f, err);
	/* Which of its rows is it? Sent again in halves, the row is found in a few steps, and those
	 * before it are stored. */
	b->narrow = f->count;
	sc_outbox_resend(b);
	return cut(b, f, (f->count + 1) / 2, err);
}

int sc_outbox_settle(struct sc_outbox *b, enum sc_outbox_step *ret_step, struct sc_err *err)
{
	*ret_step = SC_OUTBOX_WAIT;
	return b->trouble && !b->sent ? decide(b, ret_step, err) : 0;
}

/* The oldest frame without a reply. */
static struct frame *awaited(const struct sc_outbox *b)
{
	struct frame *f = b->first;

	while (f && !f->sent)
		f = f->next;
	return f;
}

static int check_offsets(struct sc_outbox *b, const struct frame *f,
			 const struct sc_publish_reply *r, struct sc_err *err)
{
	if (r->count != f->count) {
		sc_err_set(err, SC_E_PROTOCOL, tried, "%zu rows were acknowledged with %zu offsets",
			   f->count, r->count);
		put_lines(err, f->notes[0].line, f->notes[f->count - 1].line);
		return sc_err_next(err, "report it to the server's operator");
	}
	if (!r->has_offsets)
		return 0;
	if (r->first == 0 || r->last - r->first != f->count - 1 ||
	    (!r->duplicate && r->first <= b->last_offset)) {
		sc_err_set(err, SC_E_PROTOCOL, tried,
			   "rows were acknowledged with the offsets %llu to %llu after %llu",
			   (unsigned long long)r->first, (unsigned long long)r->last,
			   (unsigned long long)b->last_offset);
		put_lines(err, f->notes[0].line, f->notes[f->count - 1].line);
		return sc_err_next(err, "report it to the server's operator");
	}
	if (r->last > b->last_offset)
		b->last_offset = r->last;
	return 0;
}

/* Another process stored its own rows under the numbers of F, so the server ignored ours. */
static int collided(const struct frame *f, struct sc_err *err)
{
	sc_err_set(err, SC_E_REFUSED, tried,
		   "the server ignored new rows because another process used their numbers");
	sc_err_field_str(err, "why", "sequence");
	put_lines(err, f->notes[0].line, f->notes[f->count - 1].line);
	return sc_err_next(err, "give each process its own --producer");
}

/* A ping waits behind the blocks in flight, so they grow beyond a frame only while replies are quick. */
static void adapt_block_size(struct sc_outbox *b, const struct frame *f)
{
	if (sc_mono_us() - f->sent_us > QUICK_US)
		b->block_bytes = SC_OUTBOX_FRAME_BYTES;
	else
		b->block_bytes = MAX(b->block_bytes, MIN(2 * f->text.len, BLOCK_BYTES));
}

int sc_outbox_reply(struct sc_outbox *b, struct sc_span text, enum sc_outbox_step *ret_step,
		    struct sc_err *err)
{
	struct sc_publish_reply r;
	struct frame *f = awaited(b);
	int rc = sc_publish_reply_parse(text, &r, err);

	if (rc < 0)
		return rc;
	if (!f) {
		sc_err_set(err, SC_E_PROTOCOL, tried, "the server sent an unexpected reply");
		return sc_err_next(err, "report it to the server's operator");
	}
	if (r.duplicate && b->o.fresh && !f->doubtful)
		return collided(f, err);
	if (r.ok && b->invalid && f->notes[f->count - 1].line >= b->invalid)
		return sc_err_set(err, SC_E_PROTOCOL, tried, "the server stored an invalid row");
	if (r.ok)
		rc = check_offsets(b, f, &r, err);
	if (rc < 0)
		return rc;
	f->sent = false;
	b->sent--;
	if (r.ok) {
		adapt_block_size(b, f);
		b->later_stored |= b->trouble;
		b->stored = f;
		b->stored_first = r.has_offsets ? r.first : 0;
		*ret_step = SC_OUTBOX_STORED;
		return 0;
	}
	f->failed = true;
	f->doubtful |= strcmp(r.word, SC_PUBLISH_FAILED) == 0;
	if (!b->trouble) {
		b->trouble = true;
		memcpy(b->word, r.word, sizeof(b->word));
		memcpy(b->detail, r.detail, sizeof(b->detail));
	}
	leave_blocks(b);
	*ret_step = SC_OUTBOX_WAIT;
	return sc_outbox_settle(b, ret_step, err);
}

bool sc_outbox_stored(const struct sc_outbox *b, size_t index, struct sc_outbox_row *ret_row)
{
	const struct frame *f = b->stored;
	const char *at;

	if (!f || index >= f->count)
		return false;
	/* asked in order: the place of the one before is in its own span */
	at = index ? ret_row->text.data + ret_row->text.len + 1 : f->text.data;
	*ret_row = (struct sc_outbox_row){
		.text = sc_span(at, f->notes[index].len),
		.line = f->notes[index].line,
		.number = f->notes[index].number,
		.offset = b->stored_first ? b->stored_first + index : 0,
	};
	return true;
}

void sc_outbox_drop(struct sc_outbox *b)
{
	struct frame *f = b->stored, *before = NULL;

	if (!f)
		return;
	b->stored = NULL;
	if (f == b->first) {
		b->line = f->notes[f->count - 1].line;
		b->first = f->next;
	} else {
		before = b->first;
		while (before->next != f)
			before = before->next;
		before->next = f->next;
	}
	if (b->last == f)
		b->last = before;
	b->acked = f->notes[f->count - 1].number;
	b->held -= f->text.len;
	b->frames--;
	b->moved++;
	b->narrow -= f->count < b->narrow ? f->count : b->narrow;
	b->has_fenced = false;
	frame_release(b, f);
}

bool sc_outbox_in_doubt(const struct sc_outbox *b, uint64_t *ret_first, uint64_t *ret_last)
{
	bool any = false;

	for (const struct frame *f = b->first; f; f = f->next) {
		uint64_t first, last;

		if (!f->sent)
			continue;
		lines_of(f, &first, &last);
		if (!any)
			*ret_first = first;
		*ret_last = last;
		any = true;
	}
	return any;
}

int sc_outbox_lost(struct sc_outbox *b, struct sc_err *err)
{
	uint64_t first = 0, last = 0;

	if (b->o.producer || b->o.again || !sc_outbox_in_doubt(b, &first, &last))
		return 0;
	if (first == last)
		sc_err_set(err, SC_E_UNAVAILABLE, "lost the connection",
			   "line %llu was sent and not acknowledged: it may or may not be stored",
			   (unsigned long long)first);
	else
		sc_err_set(err, SC_E_UNAVAILABLE, "lost the connection",
			   "the lines %llu to %llu were sent and not acknowledged: they may or may "
			   "not be stored",
			   (unsigned long long)first, (unsigned long long)last);
	put_lines(err, first, last);
	sc_err_field_u64(err, "stored_line", b->line);
	return sc_err_next(err, "check the stream and resume after its last row; --producer does "
				"this automatically");
}

uint64_t sc_outbox_line(const struct sc_outbox *b)
{
	return b->line;
}

uint64_t sc_outbox_oldest_line(const struct sc_outbox *b)
{
	return b->first && b->first->count ? b->first->notes[0].line : 0;
}

const char *sc_outbox_reason(const struct sc_outbox *b)
{
	return b->detail;
}

uint64_t sc_outbox_moved(const struct sc_outbox *b)
{
	return b->moved;
}
