/* printer.c: JSON lines, CSV, aligned tables and a log's lines. */
#include "sql/printer.h"

#include <locale.h>
#include <stdlib.h>

#include "base/sys.h"
#include "base/utf8.h"
#include "json/line.h"
#include "text/width.h"

#define TRIED "cannot print the result"
#define BUFFER_BYTES (64U << 10)
#define PAGE_BYTES (1U << 20) /* of a table: the rows that are measured together */
#define WIDTH_MAX 80          /* one long value must not pad every row */

struct column_state {
	struct sc_bytes label; /* the name as a JSON key or a table heading */
	size_t width;
};

struct sc_printer {
	const struct sc_print_options *options;
	const struct sc_print_column *columns;
	size_t count;
	sc_printer_write *write;
	void *arg;
	struct sc_bytes out, scratch;
	struct sc_bytes page; /* escaped table cells, each followed by a line feed */
	locale_t utf8;
	uint64_t rows, offset; /* of SC_PRINT_ROWS: how many, and the last offset */
	bool needs_header, has_header, failed;
	struct column_state state[];
};

static void check(struct sc_printer *p, int rc)
{
	p->failed |= rc < 0;
}

static void put(struct sc_printer *p, struct sc_span text)
{
	check(p, sc_bytes_put(&p->out, text.data, text.len));
}

/* Includes the line separators and bidirectional controls, which rearrange what is displayed. */
static bool is_control(uint32_t c)
{
	return c < 0x20 || (c >= 0x7f && c < 0xa0) || (c >= 0x2028 && c <= 0x202e) ||
	       (c >= 0x2066 && c <= 0x2069);
}

/* The escapes are valid in a JSON string. */
static int escape(struct sc_bytes *out, struct sc_span text, bool keep_layout)
{
	int rc = 0;

	while (rc == 0 && text.len) {
		int len = sc_utf8_char(text.data, text.len);
		uint32_t c = len > 0 ? sc_utf8_code_point(text.data, (size_t)len) : 0;

		if (len < 0)
			rc = sc_bytes_puts(out, SC_UTF8_REPLACEMENT);
		else if (!is_control(c) || (keep_layout && (c == '\n' || c == '\t')))
			rc = sc_bytes_put(out, text.data, (size_t)len);
		else if (c == '\n')
			rc = sc_bytes_puts(out, "\\n");
		else if (c == '\t')
			rc = sc_bytes_puts(out, "\\t");
		else
			rc = sc_bytes_putf(out, "\\u%04x", c);
		text = sc_span_skip(text, (size_t)abs(len));
	}
	return rc;
}

int sc_printer_escape_lines(struct sc_bytes *out, struct sc_span text)
{
	return escape(out, text, true);
}

static void end_line(struct sc_printer *p, size_t start)
{
	if (p->options->terminal && p->out.len > start) {
		sc_bytes_clear(&p->scratch);
		check(p, escape(&p->scratch, sc_span_skip(sc_bytes_span(&p->out), start), false));
		p->out.len = start;
		put(p, sc_bytes_span(&p->scratch));
	}
	put(p, SC_SPAN("\n"));
}

static bool is_json(enum sc_print_kind kind, struct sc_span value)
{
	struct sc_json parsed;

	if (kind == SC_PRINT_NUMBER)
		return value.len && value.data[value.len - 1] <= '9';
	return kind == SC_PRINT_DOCUMENT && sc_json_scan(value, &parsed, NULL) == 0;
}

static void put_json_value(struct sc_printer *p, enum sc_print_kind kind, struct sc_span value)
{
	size_t start = p->out.len;

	if (!is_json(kind, value)) {
		check(p, sc_bytes_put_json(&p->out, value));
		return;
	}
	put(p, value);
	/* In valid JSON, these bytes can only be whitespace. */
	for (size_t i = start; kind == SC_PRINT_DOCUMENT && i < p->out.len; i++)
		if ((unsigned char)p->out.data[i] < ' ')
			p->out.data[i] = ' ';
}

static void put_json_row(struct sc_printer *p, const struct sc_span *values)
{
	size_t start = p->out.len;

	for (size_t i = 0; i < p->count; i++) {
		put(p, sc_bytes_span(&p->state[i].label));
		if (values[i].data)
			put_json_value(p, p->columns[i].kind, values[i]);
		else
			put(p, SC_SPAN("null"));
	}
	put(p, SC_SPAN("}"));
	end_line(p, start);
}

static int refuse(const struct sc_printer *p, const char *why, const char *hint, struct sc_err *err)
{
	sc_err_set(err, SC_E_DATA, TRIED, "row %llu %s", (unsigned long long)p->rows, why);
	return sc_err_next(err, "%s", hint);
}

static int put_log_line(struct sc_printer *p, const struct sc_span *values, struct sc_err *err)
{
	bool pair = p->count == 2, has_offset = pair && values[0].data;
	struct sc_span text = values[p->count - 1];
	uint64_t previous = p->offset;
	size_t start = p->out.len;
	char head[SC_LINE_HEAD_MAX];
	struct sc_json msg;

	p->rows++;
	if (!text.data)
		return refuse(p, "is NULL", "omit it, or select coalesce(to_json(X), 'null')", err);
	if (sc_json_scan(text, &msg, NULL) < 0)
		return refuse(p, "is not valid JSON", "for a string, select to_json(X)", err);
	if (!pair && sc_line_parse(msg.text, false, &(struct sc_line){ 0 }))
		return refuse(p, "would be read as [offset,msg]",
			      "select row_number() OVER () AS sc_offset first, then append --pairs",
			      err);
	/* sc-log append --source would skip the row. */
	if (has_offset && (!sc_u64_parse(values[0], &p->offset) || p->offset <= previous))
		return refuse(p, "has an offset that is not a positive, increasing integer",
			      "add ORDER BY 1, or omit the offset column", err);
	if (pair)
		put(p,
		    has_offset ? sc_span(head, sc_line_head(head, p->offset)) : SC_SPAN("[null,"));
	check(p, sc_json_put_line(&msg, &p->out));
	put(p, sc_span("]", pair));
	end_line(p, start);
	return 0;
}

static bool is_formula(struct sc_span text)
{
	struct sc_json parsed;

	while (text.len && text.data[0] == ' ')
		text = sc_span_skip(text, 1);
	if (!text.len || !text.data[0] || !strchr("=+-@\t\r\n", text.data[0]))
		return false;
	return text.data[0] != '-' || sc_json_scan(text, &parsed, NULL) < 0; /* not a number */
}

/* Spreadsheets also split at semicolons and tabs. Quotes distinguish empty text from NULL. */
static bool needs_quotes(struct sc_span text)
{
	for (size_t i = 0; i < text.len; i++) {
		unsigned char c = (unsigned char)text.data[i];

		if (c == ',' || c == '"' || c == ';' || c < ' ')
			return true;
	}
	return text.len == 0;
}

static void put_csv_text(struct sc_printer *p, struct sc_span text)
{
	bool guard = !p->options->keep_formulas && is_formula(text);
	const char *quote;

	if (!guard && !needs_quotes(text)) {
		put(p, text);
		return;
	}
	put(p, guard ? SC_SPAN("\"'") : SC_SPAN("\""));
	while ((quote = memchr(text.data, '"', text.len))) {
		size_t len = (size_t)(quote - text.data) + 1;

		put(p, sc_span(text.data, len));
		put(p, SC_SPAN("\""));
		text = sc_span_skip(text, len);
	}
	put(p, text);
	put(p, SC_SPAN("\""));
}

/* The header if VALUES is NULL. */
static void put_csv_row(struct sc_printer *p, const struct sc_span *values)
{
	size_t start = p->out.len;

	for (size_t i = 0; i < p->count; i++) {
		if (i)
			put(p, SC_SPAN(","));
		if (!values)
			put_csv_text(p, sc_span_str(p->columns[i].name));
		else if (p->columns[i].kind == SC_PRINT_NUMBER)
			put(p, values[i]);
		else if (values[i].data)
			put_csv_text(p, values[i]);
	}
	end_line(p, start);
}

static void widen(struct sc_printer *p, size_t column, struct sc_span cell)
{
	size_t width = sc_width(p->utf8, cell);

	if (width > WIDTH_MAX)
		width = WIDTH_MAX;
	if (width > p->state[column].width) {
		p->state[column].width = width;
		p->needs_header = true;
	}
}

static void add_table_row(struct sc_printer *p, const struct sc_span *values)
{
	for (size_t i = 0; i < p->count; i++) {
		size_t start = p->page.len;

		check(p, escape(&p->page, values[i].data ? values[i] : SC_SPAN("NULL"), false));
		widen(p, i, sc_span_skip(sc_bytes_span(&p->page), start));
		check(p, sc_bytes_putc(&p->page, '\n'));
	}
}

static void put_cell(struct sc_printer *p, size_t column, struct sc_span cell)
{
	size_t width = sc_width(p->utf8, cell);
	int padding = width < p->state[column].width ? (int)(p->state[column].width - width) : 0;
	bool right = p->columns[column].kind == SC_PRINT_NUMBER;

	if (right)
		check(p, sc_bytes_putf(&p->out, "%*s", padding, ""));
	put(p, cell);
	if (column + 1 == p->count)
		put(p, SC_SPAN("\n"));
	else
		check(p, sc_bytes_putf(&p->out, "%*s  ", right ? 0 : padding, ""));
}

static void put_table_header(struct sc_printer *p)
{
	char rule[WIDTH_MAX];

	memset(rule, '-', sizeof(rule));
	if (p->has_header)
		put(p, SC_SPAN("\n"));
	for (size_t i = 0; i < p->count; i++)
		put_cell(p, i, sc_bytes_span(&p->state[i].label));
	for (size_t i = 0; i < p->count; i++)
		put_cell(p, i, sc_span(rule, p->state[i].width));
	p->needs_header = false;
	p->has_header = true;
}

int sc_printer_flush(struct sc_printer *p, struct sc_err *err)
{
	struct sc_span cells = sc_bytes_span(&p->page);
	int rc;

	if (p->needs_header)
		put_table_header(p);
	while (cells.len && !p->failed)
		for (size_t i = 0; i < p->count; i++)
			put_cell(p, i, sc_span_split(&cells, '\n'));
	rc = p->failed ? sc_err_nomem(err, TRIED) : p->write(p->arg, sc_bytes_span(&p->out), err);
	sc_bytes_clear(&p->page);
	sc_bytes_clear(&p->out);
	return rc;
}

int sc_printer_row(struct sc_printer *p, const struct sc_span *values, struct sc_err *err)
{
	if (p->options->format == SC_PRINT_JSON)
		put_json_row(p, values);
	else if (p->options->format == SC_PRINT_CSV)
		put_csv_row(p, values);
	else if (p->options->format == SC_PRINT_TABLE)
		add_table_row(p, values);
	else if (put_log_line(p, values, err) < 0)
		return SC_E_DATA;
	if (p->failed || p->out.len >= BUFFER_BYTES || p->page.len >= PAGE_BYTES)
		return sc_printer_flush(p, err);
	return 0;
}

static void set_label(struct sc_printer *p, size_t column)
{
	struct sc_span name = sc_span_str(p->columns[column].name);
	struct sc_bytes *label = &p->state[column].label;

	sc_bytes_init(label, SIZE_MAX / 2);
	if (p->options->format == SC_PRINT_TABLE) {
		check(p, escape(label, name, false));
		widen(p, column, sc_bytes_span(label));
	} else if (p->options->format == SC_PRINT_JSON) {
		check(p, sc_bytes_putc(label, column ? ',' : '{'));
		check(p, sc_bytes_put_json(label, name));
		check(p, sc_bytes_putc(label, ':'));
	}
}

struct sc_printer *sc_printer_new(const struct sc_print_options *options,
				  const struct sc_print_column *columns, size_t count,
				  sc_printer_write *write, void *arg)
{
	struct sc_printer *p = sc_calloc(1, sizeof(*p) + count * sizeof(p->state[0]));

	if (!p)
		return NULL;
	p->options = options;
	p->columns = columns;
	p->count = count;
	p->write = write;
	p->arg = arg;
	sc_bytes_init(&p->out, SIZE_MAX / 2);
	sc_bytes_init(&p->scratch, SIZE_MAX / 2);
	sc_bytes_init(&p->page, SIZE_MAX / 2);
	if (options->format == SC_PRINT_TABLE) /* if it is missing, every width is 1 */
		p->utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", NULL);
	for (size_t i = 0; i < count; i++)
		set_label(p, i);
	if (options->format == SC_PRINT_CSV)
		put_csv_row(p, NULL);
	return p;
}

void sc_printer_free(struct sc_printer *p)
{
	if (!p)
		return;
	for (size_t i = 0; i < p->count; i++)
		sc_bytes_done(&p->state[i].label);
	if (p->utf8)
		freelocale(p->utf8);
	sc_bytes_done(&p->page);
	sc_bytes_done(&p->scratch);
	sc_bytes_done(&p->out);
	free(p);
}
