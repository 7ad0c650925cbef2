/* sql/csv_column.h: how the values of a CSV column are spelled, and what follows for a query. */
#ifndef SC_SQL_CSV_COLUMN_H
#define SC_SQL_CSV_COLUMN_H

#include "json/schema.h"

#define SC_CSV_SPACES " \u00a0\u202f" /* they may separate thousands */

/* The kinds of value. An empty field has none. */
enum {
	SC_CSV_SMALL = 1 << 0,         /* an integer that a DOUBLE holds exactly */
	SC_CSV_LARGE = 1 << 1,         /* another BIGINT */
	SC_CSV_POINT = 1 << 2,         /* 1.5 or 1e3 */
	SC_CSV_COMMA = 1 << 3,         /* 1,5 or 1.234,50 */
	SC_CSV_POINT_OR_1000 = 1 << 4, /* 1.200 */
	SC_CSV_COMMA_OR_1000 = 1 << 5, /* 1,200 */
	SC_CSV_GROUPED = 1 << 6,       /* 1.200.000 or 1 200 */
	SC_CSV_DECORATED = 1 << 7,     /* $5, 5% or 1,200.50 */
	SC_CSV_DIGITS = 1 << 8,        /* 007, or too many digits for any of those */
	SC_CSV_ROUNDED = 1 << 9,       /* with POINT or COMMA: more digits than a DOUBLE has */
	SC_CSV_BOOLEAN = 1 << 10,
	SC_CSV_WORD = 1 << 11, /* all else, including dates */
};

/* It starts as zeros. */
struct sc_csv_column {
	unsigned kinds;
	size_t numbers, dates, codes, words; /* a code is any other value with a digit */
	size_t first_len;
	bool needs_trim; /* some field has spaces at an end, or is "" */
	bool varies_in_length;
	bool has_short_dates;  /* without leading zeros */
	uint8_t strings;       /* json/strings.h */
	uint32_t widths;       /* likewise */
	uint32_t date_formats; /* a bit for each that fits the dates */
	const char *time_format;
	char number[32], date[40]; /* examples */
	char symbols[24];          /* in the numbers, other than signs, points and commas */
};

/* FIELD is valid UTF-8 without NUL, and without its quotes. */
void sc_csv_column_add(struct sc_csv_column *column, struct sc_span field, bool quoted);
/* After the last value. DECIMAL_POINT: the file shows that 1.200 is a fraction. */
void sc_csv_column_settle(struct sc_csv_column *column, char delimiter, bool decimal_point);
/* The SQL type, or NULL for text. */
const char *sc_csv_column_type(const struct sc_csv_column *column);
/* Whether it has dates in another spelling than SQL's, such as 15/03/2024. */
bool sc_csv_column_has_local_dates(const struct sc_csv_column *column);

/* The uses of a text column that would give a wrong result. */
enum {
	SC_CSV_ORDER = 1,    /* also a range, and arithmetic */
	SC_CSV_CONSTANT = 2, /* a comparison with a number, or with a date in SQL's spelling */
	SC_CSV_CAST = 4,
};
unsigned sc_csv_column_misleads(const struct sc_csv_column *column);
/* The refusal of such a use. The script spells the value as TEXT. */
void sc_csv_column_refuse(const struct sc_csv_column *column, struct sc_span name, struct sc_span text,
			  struct sc_err *err);

#endif
