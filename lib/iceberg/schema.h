/*
 * iceberg/schema.h: the columns of an Iceberg table, and their statistics in one data file.
 *
 * Owns      nothing; the caller builds and frees the tree.
 * Source    the Apache Iceberg table specification, appendices C and D.
 */
#ifndef SC_ICEBERG_SCHEMA_H
#define SC_ICEBERG_SCHEMA_H

#include "base/jsonw.h"

struct sc_column;

enum sc_iceberg_type {
	SC_ICEBERG_BOOLEAN,
	SC_ICEBERG_INT,
	SC_ICEBERG_LONG,
	SC_ICEBERG_TIMESTAMPTZ, /* us since 1970 UTC */
	SC_ICEBERG_FLOAT,
	SC_ICEBERG_DOUBLE,
	SC_ICEBERG_DECIMAL,
	SC_ICEBERG_STRING,
	SC_ICEBERG_JSON, /* a string that holds JSON text */
	SC_ICEBERG_BINARY,
	SC_ICEBERG_LIST,   /* one child: the element */
	SC_ICEBERG_MAP,    /* two children: the key and the value */
	SC_ICEBERG_STRUCT, /* one child for each member */
};

struct sc_iceberg_field {
	int id;           /* from 1, unique in the whole tree */
	const char *name; /* unused for the children of a list or map */
	enum sc_iceberg_type type;
	bool required;
	struct sc_iceberg_field *children;
	size_t child_count;
	uint8_t precision, scale;       /* of a decimal */
	const struct sc_column *source; /* for the caller: the log's newest column in it, or NULL */
	bool partial;                   /* for the caller: a struct with only some of its members */
};

/* Writes FIELDS as the "fields" array of a schema. Returns the highest id in the tree. */
int sc_iceberg_fields_write(struct sc_jsonw *w, const char *key,
			    const struct sc_iceberg_field *fields, size_t count);

union sc_iceberg_value {
	__int128 integer;     /* boolean, int, long, timestamptz; a decimal times 10^scale */
	double real;          /* float, double; a file never contains NaN */
	struct sc_span bytes; /* string, JSON, binary; of any length */
};

/*
 * Appends the statistics of one primitive column, not inside a list or map, to STATS. A NULL
 * LOWER or UPPER means no bounds. Long values are shortened to valid bounds. 0 or SC_E_NOMEM.
 */
int sc_iceberg_stats_add(struct sc_bytes *stats, const struct sc_iceberg_field *field,
			 uint64_t nulls, const union sc_iceberg_value *lower,
			 const union sc_iceberg_value *upper);

#endif
