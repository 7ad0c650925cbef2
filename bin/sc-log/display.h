/*
 * display.h: the layout of info and check: values, labelled lines, problems and tables.
 *
 * Values and labelled lines have two forms. Scripts parse the one for a pipe, so it never changes.
 * A terminal gets rounded values, and prose that is wrapped between words.
 *
 * Safety    main thread.
 * Source    man/sc-log.1, "OUTPUT AT A TERMINAL".
 */
#ifndef SC_LOG_DISPLAY_H
#define SC_LOG_DISPLAY_H

#include <stdio.h>

#include "base/advice.h"
#include "base/bytes.h"

#define DISPLAY_UNKNOWN "?"
#define DISPLAY_ABSENT "-"

/* Call it first. With JSON, standard output counts as a pipe. */
void display_init(bool json);
bool display_is_terminal(void);

/* A macro's result lasts until the end of its block. */
#define DISPLAY_SIZE 64
const char *display_count(uint64_t count, char ret_text[DISPLAY_SIZE]);
const char *display_bytes(uint64_t bytes, char ret_text[DISPLAY_SIZE]);
const char *display_time(int64_t wall_us, char ret_text[DISPLAY_SIZE]);
#define COUNT_TEXT(count) display_count(count, (char[DISPLAY_SIZE]){ 0 })
#define BYTES_TEXT(bytes) display_bytes(bytes, (char[DISPLAY_SIZE]){ 0 })
#define TIME_TEXT(wall_us) display_time(wall_us, (char[DISPLAY_SIZE]){ 0 })

__attribute__((format(printf, 2, 3))) void display_field(const char *label, const char *format, ...);
/* The same for a value of any length that must not be wrapped. */
void display_unwrapped(const char *label, struct sc_span value);

/* The rest is for terminals only. A LEVEL is a status of check, in the word of its JSON. */
void display_text(FILE *out, const char *text); /* without its control characters */
void display_health(const char *level);
void display_heading(FILE *out, const char *text);
/* Each command gets its own line, which is never wrapped, so that it can be pasted. */
void display_problem(FILE *out, const char *level, const char *text, struct sc_commands commands);

#define DISPLAY_COLUMNS_MAX 7
struct display_column {
	const char *title; /* NULL ends the list */
	enum {
		DISPLAY_TEXT,
		DISPLAY_NAME, /* first; one that does not fit gets its own line */
		DISPLAY_NUMBER,
		DISPLAY_LEVEL,
		DISPLAY_NOTE, /* last; unless it is empty, it is printed below its row */
	} kind;
};

struct display_table {
	const struct display_column *columns; /* set these two, and zero the rest */
	size_t indent;
	size_t rows;
	struct sc_bytes cells; /* each ends with a NUL */
	bool short_of_memory;
};

void display_table_add(struct display_table *table, const char *const cells[DISPLAY_COLUMNS_MAX]);
/* Prints the table if it has rows, and frees its cells. */
void display_table_finish(struct display_table *table);

#endif
