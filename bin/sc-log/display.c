/* display.c: see display.h. */
#include "display.h"

#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/utf8.h"
#include "cli/say.h"
#include "text/width.h"

#define LABEL_WIDTH 13
#define GAP 2
#define DEFAULT_WIDTH 80
#define TABLE_BYTES_MAX (64U << 20)

static struct {
	size_t width; /* 0: it is no terminal */
	bool has_colour;
	locale_t utf8;
} screen;

void display_init(bool json)
{
	const char *term = getenv("TERM"), *no_colour = getenv("NO_COLOR");
	const bool can_colour = term && *term && strcmp(term, "dumb") != 0;
	struct winsize size = { .ws_col = 0 };

	if (json || !isatty(STDOUT_FILENO))
		return;
	(void)ioctl(STDOUT_FILENO, TIOCGWINSZ, &size);
	screen.width = size.ws_col ? size.ws_col : DEFAULT_WIDTH;
	screen.has_colour = can_colour && !(no_colour && *no_colour);
	screen.utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", NULL);
}

bool display_is_terminal(void)
{
	return screen.width != 0;
}

const char *display_count(uint64_t count, char ret_text[DISPLAY_SIZE])
{
	char digits[DISPLAY_SIZE], *out = ret_text;
	const size_t len = sc_u64_digits(digits, count);

	for (size_t i = 0; i < len; i++) {
		if (display_is_terminal() && i && (len - i) % 3 == 0)
			*out++ = ',';
		*out++ = digits[i];
	}
	*out = '\0';
	return ret_text;
}

const char *display_bytes(uint64_t bytes, char ret_text[DISPLAY_SIZE])
{
	const char *prefix = "KMGTPE";
	double size = (double)bytes / 1024;

	while (size >= 999.5) {
		size /= 1024;
		prefix++;
	}
	if (!display_is_terminal())
		snprintf(ret_text, DISPLAY_SIZE, "%" PRIu64 " bytes", bytes);
	else if (bytes < 1000)
		snprintf(ret_text, DISPLAY_SIZE, "%" PRIu64 " B", bytes);
	else
		snprintf(ret_text, DISPLAY_SIZE, "%.*f %ciB", size < 9.95 ? 1 : 0, size, *prefix);
	return ret_text;
}

const char *display_time(int64_t wall_us, char ret_text[DISPLAY_SIZE])
{
	const time_t seconds = (time_t)(wall_us / 1000000);
	struct tm local;

	if (!display_is_terminal() || !localtime_r(&seconds, &local) ||
	    !strftime(ret_text, DISPLAY_SIZE, "%Y-%m-%d %H:%M:%S %Z", &local))
		sc_time_text(wall_us, ret_text);
	return ret_text;
}

static size_t width_of(struct sc_span text)
{
	return sc_width(screen.utf8, text);
}

static void pad(FILE *out, size_t columns)
{
	fprintf(out, "%*s", (int)columns, "");
}

/* Names and the words of a feed must not control the terminal. */
static void put_text(FILE *out, struct sc_span text)
{
	while (text.len) {
		const int len = sc_utf8_char(text.data, text.len);

		if (len < 0 || sc_control_len(text.data, text.len))
			fputs(SC_UTF8_REPLACEMENT, out);
		else
			fwrite(text.data, 1, (size_t)len, out);
		text = sc_span_skip(text, (size_t)abs(len));
	}
}

/* The cursor is at INDENT. A long word, such as a path, stays whole. */
static void put_wrapped(FILE *out, size_t indent, struct sc_span text)
{
	size_t column = indent;

	while (text.len) {
		const struct sc_span word = sc_span_split(&text, ' ');

		if (column > indent && column + 1 + width_of(word) > screen.width) {
			putc('\n', out);
			pad(out, indent);
			column = indent;
		} else if (column > indent) {
			putc(' ', out);
			column++;
		}
		put_text(out, word);
		column += width_of(word);
	}
}

static void put_level(FILE *out, struct sc_span level)
{
	static const struct {
		const char *level, *code;
	} colours[] = {
		{ "ok", "32" },
		{ "warning", "33" },
		{ "critical", "1;31" },
		{ "unknown", "35" },
	};

	for (size_t i = 0; screen.has_colour && i < SC_COUNT(colours); i++) {
		if (sc_span_is(level, colours[i].level)) {
			fprintf(out, "\033[%sm%s\033[0m", colours[i].code, colours[i].level);
			return;
		}
	}
	put_text(out, level);
}

void display_field(const char *label, const char *format, ...)
{
	char text[2 * PATH_MAX];
	va_list args;

	printf("%-*s", LABEL_WIDTH, label);
	va_start(args, format);
	if (display_is_terminal()) {
		vsnprintf(text, sizeof(text), format, args);
		put_wrapped(stdout, LABEL_WIDTH, sc_span_str(text));
	} else {
		vprintf(format, args);
	}
	va_end(args);
	putchar('\n');
}

void display_unwrapped(const char *label, struct sc_span value)
{
	printf("%-*s", LABEL_WIDTH, label);
	if (display_is_terminal())
		put_text(stdout, value);
	else
		fwrite(value.data, 1, value.len, stdout);
	putchar('\n');
}

void display_text(FILE *out, const char *text)
{
	put_text(out, sc_span_str(text));
}

void display_health(const char *level)
{
	printf("%-*s", LABEL_WIDTH, "health");
	put_level(stdout, sc_span_str(level));
	putchar('\n');
}

void display_heading(FILE *out, const char *text)
{
	putc('\n', out);
	put_text(out, sc_span_str(text));
	putc('\n', out);
}

void display_problem(FILE *out, const char *level, const char *text, struct sc_commands commands)
{
	const char *end = text + strlen(text);

	pad(out, GAP);
	put_level(out, sc_span_str(level));
	for (size_t i = 0; i <= commands.edges && text < end; i++) {
		const char *edge = i < commands.edges ? MAX(text, end - commands.from_end[i]) : end;
		const struct sc_span part = sc_span(text, (size_t)(edge - text));
		const bool is_command = i % 2;

		if (is_command) {
			pad(out, LABEL_WIDTH + GAP);
			put_text(out, part);
			edge += strspn(edge, ";, ");
		} else {
			pad(out, i ? LABEL_WIDTH : LABEL_WIDTH - GAP - strlen(level));
			put_wrapped(out, LABEL_WIDTH, part);
		}
		putc('\n', out);
		text = edge;
	}
}

static void add_cell(struct display_table *table, const char *text)
{
	table->cells.max = TABLE_BYTES_MAX;
	table->short_of_memory |= sc_bytes_put(&table->cells, text, strlen(text) + 1) < 0;
}

void display_table_add(struct display_table *table, const char *const cells[DISPLAY_COLUMNS_MAX])
{
	for (size_t i = 0; !table->rows && table->columns[i].title; i++)
		add_cell(table, table->columns[i].title);
	for (size_t i = 0; table->columns[i].title; i++)
		add_cell(table, cells[i]);
	table->rows++;
}

/* Ignores names that are wider than NAME_WIDTH_MAX. Returns the width of the table. */
static size_t measure(const struct display_table *table, size_t name_width_max, size_t *widths)
{
	size_t total = table->indent;

	for (struct sc_span rest = sc_bytes_span(&table->cells); rest.len;) {
		for (size_t i = 0; table->columns[i].title; i++) {
			const size_t width = width_of(sc_span_split(&rest, '\0'));
			const bool is_title = !widths[i];

			if (is_title || table->columns[i].kind != DISPLAY_NAME ||
			    width <= name_width_max)
				widths[i] = MAX(widths[i], width);
		}
	}
	for (size_t i = 0; table->columns[i].title; i++)
		total += widths[i] + (i ? GAP : 0);
	return total;
}

static void put_note(size_t indent, struct sc_span note)
{
	if (!note.len)
		return;
	putchar('\n');
	pad(stdout, indent);
	put_wrapped(stdout, indent, note);
}

static void put_row(const struct display_table *table, const size_t *widths, struct sc_span *cells)
{
	size_t cursor = 0, left = table->indent;

	for (size_t i = 0; table->columns[i].title; i++) {
		const struct display_column *column = &table->columns[i];
		const struct sc_span cell = sc_span_split(cells, '\0');
		const size_t width = width_of(cell);
		const size_t start = column->kind == DISPLAY_NUMBER ? left + widths[i] - width
								    : left;

		if (column->kind == DISPLAY_NOTE) {
			put_note(table->indent + GAP, cell);
			break;
		}
		pad(stdout, start - cursor);
		if (column->kind == DISPLAY_LEVEL)
			put_level(stdout, cell);
		else
			put_text(stdout, cell);
		cursor = start + width;
		if (width > widths[i]) {
			putchar('\n');
			cursor = 0;
		}
		left += widths[i] + GAP;
	}
	putchar('\n');
}

void display_table_finish(struct display_table *table)
{
	size_t widths[DISPLAY_COLUMNS_MAX] = { 0 };
	const size_t without_names = measure(table, 0, widths);

	if (without_names < screen.width)
		measure(table, widths[0] + screen.width - without_names, widths);
	if (table->short_of_memory)
		sc_say(SC_WARNING, "no memory for the table; send the output to a pipe");
	else
		for (struct sc_span rest = sc_bytes_span(&table->cells); rest.len;)
			put_row(table, widths, &rest);
	sc_bytes_done(&table->cells);
}
