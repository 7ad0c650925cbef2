/*
 * sql/printer.h: rows of text values, printed as JSON lines, CSV, a table or a log's lines.
 *
 * Owns      its buffers. The options and columns are borrowed until sc_printer_free.
 * Errors    SC_E_NOMEM; SC_E_DATA for a row that a log would misread; the write callback's error.
 * Source    RFC 4180; man/sc-sql.1, "OUTPUT".
 */
#ifndef SC_SQL_PRINTER_H
#define SC_SQL_PRINTER_H

#include "base/bytes.h"
#include "base/err.h"

enum sc_print_format { SC_PRINT_JSON, SC_PRINT_CSV, SC_PRINT_TABLE,
		       SC_PRINT_ROWS, SC_PRINT_PARQUET, SC_PRINT_ARROW /* these hold one result */ };
#define SC_PRINT_IS_BINARY(format) ((format) >= SC_PRINT_PARQUET)

enum sc_print_kind {
	SC_PRINT_TEXT,
	SC_PRINT_NUMBER,   /* a JSON number, NaN, Infinity or -Infinity */
	SC_PRINT_DOCUMENT, /* JSON; treated as text if it is invalid */
};

struct sc_print_column {
	const char *name;
	enum sc_print_kind kind;
};

struct sc_print_options {
	enum sc_print_format format; /* the printer writes no binary format */
	bool terminal;               /* escape control characters in every format */
	bool keep_formulas;
};

typedef int sc_printer_write(void *arg, struct sc_span data, struct sc_err *err);

struct sc_printer;

/* COUNT is at least 1; for SC_PRINT_ROWS, 2 means an offset and a message. NULL without memory. */
struct sc_printer *sc_printer_new(const struct sc_print_options *options,
				  const struct sc_print_column *columns, size_t count,
				  sc_printer_write *write, void *arg);
void sc_printer_free(struct sc_printer *printer);
/* One value per column; a value whose data is NULL is SQL's NULL. */
int sc_printer_row(struct sc_printer *printer, const struct sc_span *values, struct sc_err *err);
/* Writes the buffered rows, or the header if there were none. */
int sc_printer_flush(struct sc_printer *printer, struct sc_err *err);

/* Appends TEXT with its control characters escaped, except for tabs and line feeds. */
int sc_printer_escape_lines(struct sc_bytes *out, struct sc_span text);

#endif
