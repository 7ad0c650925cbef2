/* pipe/pubrow.c: a line of input as the row that is published. */
#include "pipe/pubrow.h"

#include <stdlib.h>

#include "base/file.h"
#include "json/form.h"
#include "json/line.h"
#include "json/schema.h"
#include "log/report/outage_line.h"
#include "pipe/rows.h"

#define GAPS_MAX 1024
#define OUTAGE_ADVICE "omit the reader's --outages, or copy with sc-log append --mirror"

static const char tried[] = "cannot publish";

struct sc_pubrow {
	struct sc_pubrow_options o;
	struct sc_schema *schema;
	struct sc_bytes schema_text; /* as the server said it */
	struct sc_bytes row, check;
	uint64_t last; /* number of the last row taken, or that the server has */
	/* The latest ranges of numbers that the input omitted, as a ring. A row that arrives late for
	 * one of them is not a duplicate. */
	struct {
		uint64_t first, last;
	} gaps[GAPS_MAX];
	size_t gap_count;
	uint64_t previous_offset; /* of the latest pair, whether it was taken or skipped */
	struct sc_bytes previous_msg;
	bool ambiguous, warned_whole, shares_offset;
	struct sc_form form;
	struct sc_err warning;
};

int sc_pubrow_new(const struct sc_pubrow_options *options, struct sc_pubrow **ret_pubrow,
		  struct sc_err *err)
{
	struct sc_pubrow *p = sc_calloc(1, sizeof(*p));

	if (!p)
		return sc_err_nomem(err, tried);
	p->o = *options;
	sc_bytes_init(&p->schema_text, 16u << 20);
	sc_bytes_init(&p->row, SIZE_MAX / 4);
	sc_bytes_init(&p->check, SIZE_MAX / 4);
	sc_bytes_init(&p->previous_msg, SIZE_MAX / 4);
	*ret_pubrow = p;
	return 0;
}

void sc_pubrow_free(struct sc_pubrow *p)
{
	if (!p)
		return;
	sc_schema_free(p->schema);
	sc_bytes_done(&p->schema_text);
	sc_bytes_done(&p->row);
	sc_bytes_done(&p->check);
	sc_bytes_done(&p->previous_msg);
	free(p);
}

int sc_pubrow_schema(struct sc_pubrow *p, struct sc_span text, struct sc_err *err)
{
	struct sc_err why;

	if (sc_span_equal(sc_bytes_span(&p->schema_text), text))
		return 0;
	sc_schema_free(p->schema);
	p->schema = NULL;
	sc_bytes_clear(&p->schema_text);
	if (sc_bytes_put(&p->schema_text, text.data, text.len) < 0)
		return sc_err_nomem(err, tried);
	if (text.len && sc_schema_parse(text, &p->schema, &why) == SC_E_NOMEM)
		return sc_err_nomem(err, tried);
	return 0; /* a schema of a newer kind than ours: the server checks */
}

void sc_pubrow_stored(struct sc_pubrow *p, uint64_t number)
{
	if (number > p->last)
		p->last = number;
}

static int on_line(struct sc_err *err, uint64_t line)
{
	char digits[24];

	digits[sc_u64_digits(digits, line)] = '\0';
	sc_err_on(err, "on line", digits);
	return sc_err_field_u64(err, "line", line);
}

static void warn_if_whole(struct sc_pubrow *p, struct sc_span text)
{
	struct sc_line_parts parts;

	if (p->warned_whole)
		return;
	if (sc_line_recognize(text, &parts) == SC_LINE_TIMED)
		sc_err_set(&p->warning, SC_E_DATA, tried,
			   "it looks like [offset,time,msg] and is published "
			   "whole; " SC_LINE_TIMED_ADVICE);
	else if (sc_line_is_merged(text))
		sc_err_set(&p->warning, SC_E_DATA, tried,
			   "it looks like [name,offset,msg] and is published "
			   "whole; " SC_LINE_MERGED_ADVICE);
	else if (sc_outage_line_value(text).len)
		sc_err_set(&p->warning, SC_E_DATA, tried,
			   "it looks like an outage and is published as a message; " OUTAGE_ADVICE);
	p->warned_whole = p->warning.code != 0;
}

/* The message of a line; 1 and its offset when it is a pair. */
static int unpair(struct sc_pubrow *p, struct sc_span text, struct sc_line *ret_pair,
		  struct sc_err *err)
{
	if (p->o.form == SC_PUBROW_BARE || p->o.form == SC_PUBROW_LINES)
		return 0;
	if (!sc_line_parse(text, false, ret_pair)) {
		struct sc_err form;

		if (p->o.form == SC_PUBROW_AUTO) {
			warn_if_whole(p, text);
			return 0;
		}
		sc_err_clear(&form);
		sc_err_next(&form, "for rows without offsets, use --bare or --numbered");
		sc_form_explain(&p->form, text, &form);
		if (sc_outage_line_value(text).len)
			sc_err_next(&form, OUTAGE_ADVICE);
		sc_err_set(err, SC_E_DATA, tried, "it is not a pair [offset,msg]");
		return sc_err_next(err, "%s",
				   sc_line_is_merged(text) ? SC_LINE_MERGED_REMEDY : form.next);
	}
	if (p->o.form == SC_PUBROW_AUTO && !p->schema_text.len) {
		p->ambiguous = true;
		return ret_pair->msg.data[0] == '{';
	}
	if (p->o.form == SC_PUBROW_PAIRS && ret_pair->null_offset)
		return sc_err_set(err, SC_E_DATA, tried,
				  "its offset is null: it is from a stream that is not durable");
	return 1;
}

static int check(struct sc_pubrow *p, struct sc_span line, struct sc_span *row, struct sc_err *err)
{
	struct sc_json value;
	int rc = sc_json_scan(*row, &value, err);

	if (rc == SC_E_DATA && p->o.wrap && !p->schema) {
		rc = sc_form_wrap(&p->form, *row, err);
		if (rc < 0)
			return rc;
		if (rc == 1)
			p->warning = *err;
		sc_bytes_clear(&p->row);
		if (sc_wrap_message(sc_form_text(line), false, &p->row) < 0)
			return sc_err_nomem(err, tried);
		*row = sc_span(p->row.data, p->row.len);
		return 0;
	}
	if (rc < 0)
		return rc;
	if (p->schema_text.len && value.kind != SC_JSON_OBJECT) {
		sc_err_set(err, SC_E_DATA, tried, "a row is an object, not %s",
			   sc_json_kind_name(value.kind));
		return SC_E_DATA;
	}
	if (!p->schema)
		return 0;
	sc_bytes_clear(&p->check);
	return sc_row_project(p->schema, *row, &p->check, err);
}

static int check_line(struct sc_pubrow *p, struct sc_span line, struct sc_span *row,
		      struct sc_err *err)
{
	int rc = check(p, line, row, err);

	if (rc != SC_E_DATA)
		return rc;
	sc_form_explain(&p->form, line, err);
	if (!p->schema_text.len && !err->next[0] && sc_err_has_cause(err, SC_CAUSE_SYNTAX))
		sc_err_next(err, "fix the line, or publish plain text with --wrap");
	return rc;
}

/* A reader that restarts may repeat its last line, but unchanged. */
static void compare_with_previous(struct sc_pubrow *p, const struct sc_line *pair)
{
	if (pair->offset == p->previous_offset &&
	    !sc_span_equal(sc_bytes_span(&p->previous_msg), pair->msg))
		p->shares_offset = true;
	p->previous_offset = pair->offset;
	sc_bytes_clear(&p->previous_msg);
	/* Without memory, a repeat counts as another message. */
	(void)sc_bytes_put(&p->previous_msg, pair->msg.data, pair->msg.len);
}

/* Its number; false: the server has it, or a later one. */
static bool number_it(struct sc_pubrow *p, const struct sc_line *pair, uint64_t line,
		      uint64_t *ret_number)
{
	uint64_t number = p->last + 1;

	if (p->o.form == SC_PUBROW_PAIRS) {
		number = pair->offset;
		compare_with_previous(p, pair);
	} else if (p->o.form == SC_PUBROW_LINES) {
		number = line;
	}
	if (number <= p->last)
		return false;
	*ret_number = number;
	return true;
}

static void advance(struct sc_pubrow *p, uint64_t number)
{
	if (number - p->last > 1) {
		size_t at = p->gap_count++ % GAPS_MAX;

		p->gaps[at].first = p->last + 1;
		p->gaps[at].last = number - 1;
	}
	p->last = number;
}

static bool in_gap(const struct sc_pubrow *p, uint64_t number)
{
	for (size_t i = 0; i < p->gap_count && i < GAPS_MAX; i++)
		if (number >= p->gaps[i].first && number <= p->gaps[i].last)
			return true;
	return false;
}

static int not_above(const struct sc_pubrow *p, uint64_t offset, struct sc_err *err)
{
	sc_err_set(err, SC_E_DATA, tried, "its offset is %llu, and %llu came before it",
		   (unsigned long long)offset, (unsigned long long)p->last);
	return sc_err_next(err,
			   offset == p->last ? SC_PUBROW_ONE_LINE : "sort the input by offset");
}

int sc_pubrow_take(struct sc_pubrow *p, struct sc_span line, uint64_t line_number,
		   struct sc_span *ret_row, uint64_t *ret_number, struct sc_err *err)
{
	struct sc_span text;
	struct sc_line pair = { 0 };
	int rc;

	p->warning.code = 0;
	if (sc_form_next(&p->form, &line, err) < 0)
		return on_line(err, line_number);
	text = sc_json_trim(line);
	if (text.len == 0)
		return 0;
	rc = unpair(p, text, &pair, err);
	if (rc == 1)
		text = pair.msg;
	if (rc >= 0 && !number_it(p, &pair, line_number, ret_number)) {
		if (!p->o.rising && !in_gap(p, pair.offset))
			return 2;
		rc = not_above(p, pair.offset, err);
	}
	if (rc >= 0)
		rc = check_line(p, line, &text, err);
	if (rc < 0) {
		on_line(err, line_number);
		return rc;
	}
	advance(p, *ret_number);
	*ret_row = text;
	return 1;
}

static bool needs_pairs(const struct sc_pubrow *p)
{
	return p->o.form == SC_PUBROW_PAIRS || p->o.form == SC_PUBROW_MSGS;
}

bool sc_pubrow_take_unchecked(struct sc_pubrow *p, struct sc_span line, uint64_t line_number,
			      struct sc_span *ret_row, uint64_t *ret_number)
{
	struct sc_line pair = { .msg = line };

	/* The first line shows the encoding. */
	if (p->o.wrap || !p->form.started)
		return false;
	if (needs_pairs(p) && (!sc_line_parse(line, true, &pair) || pair.null_offset))
		return false;
	if (!pair.msg.len || pair.msg.data[0] != '{' || pair.msg.data[pair.msg.len - 1] != '}')
		return false;
	if (!number_it(p, &pair, line_number, ret_number) || *ret_number > INT64_MAX)
		return false;
	advance(p, *ret_number);
	*ret_row = pair.msg;
	return true;
}

int sc_pubrow_check(struct sc_pubrow *p, struct sc_span row, uint64_t line_number,
		    struct sc_err *err)
{
	struct sc_span line = row;
	struct sc_line pair;
	int rc = 0;

	if (needs_pairs(p)) { /* no error depends on the offset */
		sc_bytes_clear(&p->row);
		if (sc_rows_put_line(&p->row, true, 1, row) < 0)
			return sc_err_nomem(err, tried);
		line = sc_json_trim(sc_bytes_span(&p->row));
		rc = unpair(p, line, &pair, err);
	}
	if (rc >= 0)
		rc = check_line(p, line, &row, err);
	if (rc < 0)
		on_line(err, line_number);
	return rc;
}

const char *sc_pubrow_warning(const struct sc_pubrow *p)
{
	return p->warning.code ? p->warning.reason : NULL;
}

bool sc_pubrow_shares_offset(const struct sc_pubrow *p)
{
	return p->shares_offset;
}

bool sc_pubrow_ambiguous(const struct sc_pubrow *p)
{
	return p->ambiguous;
}

int sc_pubrow_line(struct sc_pubrow *p, struct sc_span row, uint64_t offset, struct sc_bytes *out)
{
	sc_bytes_clear(&p->check);
	/* A row that was judged by another schema stays as it was sent. */
	if (p->schema && sc_row_project(p->schema, row, &p->check, NULL) >= 0)
		row = sc_bytes_span(&p->check);
	return sc_rows_put_line(out, offset != 0, offset, row);
}
