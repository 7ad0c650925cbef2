/*
 * table/stats.c: count the values of each field, and find their bounds.
 *
 * SQL aggregates would take quadratic time, because DuckDB plans each reference to a member of a
 * struct in a time that grows with the whole struct.
 */
#include <math.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/sys.h"
#include "table/stats_internal.h"

#define TEXT_MAX (16u << 20)

struct node {
	const struct sc_iceberg_field *field;
	struct node *children;
	bool bounded;    /* it is primitive, and outside lists and maps */
	uint64_t values; /* those that are not null */
	union sc_iceberg_value lower, upper;
	struct sc_bytes lower_copy, upper_copy; /* hold bounds that are bytes */
};

struct sc_file_stats {
	struct sc_iceberg_field columns; /* as a struct */
	struct node row;
	struct sc_bytes text, all_null;
};

/* The first COUNT values of a vector. */
struct values {
	const void *data;
	const uint64_t *validity;
	idx_t count;
};

static int node_init(struct node *node, const struct sc_iceberg_field *field, bool repeated)
{
	int rc = 0;

	node->field = field;
	node->bounded = !repeated && !field->children;
	node->lower_copy.max = node->upper_copy.max = SIZE_MAX / 2;
	if (!field->children)
		return 0;
	node->children = sc_calloc(field->child_count, sizeof(*node));
	if (!node->children)
		return SC_E_NOMEM;
	for (size_t i = 0; rc == 0 && i < field->child_count; i++)
		rc = node_init(&node->children[i], &field->children[i],
			       repeated || field->type != SC_ICEBERG_STRUCT);
	return rc;
}

static void node_done(struct node *node)
{
	for (size_t i = 0; node->children && i < node->field->child_count; i++)
		node_done(&node->children[i]);
	free(node->children);
	sc_bytes_done(&node->lower_copy);
	sc_bytes_done(&node->upper_copy);
}

struct sc_file_stats *sc_file_stats_new(const struct sc_columns *columns)
{
	struct sc_file_stats *stats = sc_calloc(1, sizeof(*stats));

	if (!stats)
		return NULL;
	stats->columns = (struct sc_iceberg_field){ .type = SC_ICEBERG_STRUCT,
						    .children = columns->fields,
						    .child_count = columns->count };
	stats->text.max = stats->all_null.max = TEXT_MAX;
	if (node_init(&stats->row, &stats->columns, false) == 0)
		return stats;
	sc_file_stats_free(stats);
	return NULL;
}

void sc_file_stats_free(struct sc_file_stats *stats)
{
	if (!stats)
		return;
	node_done(&stats->row);
	sc_bytes_done(&stats->text);
	sc_bytes_done(&stats->all_null);
	free(stats);
}

static uint64_t count_values(struct values v)
{
	uint64_t count = 0;

	if (!v.validity)
		return v.count;
	for (idx_t word = 0; word < v.count / 64; word++)
		count += (uint64_t)__builtin_popcountll(v.validity[word]);
	for (idx_t row = v.count - v.count % 64; row < v.count; row++)
		count += !sc_db_is_null(v.validity, row);
	return count;
}

static __int128 integer_at(const void *data, size_t size, idx_t row)
{
	__int128 wide;

	switch (size) {
	case 1:
		return ((const uint8_t *)data)[row];
	case 2:
		return ((const int16_t *)data)[row];
	case 4:
		return ((const int32_t *)data)[row];
	case 8:
		return ((const int64_t *)data)[row];
	default: /* DuckDB aligns it to only 8 bytes */
		memcpy(&wide, (const char *)data + row * size, sizeof(wide));
		return wide;
	}
}

static void bound_integers(struct node *node, struct values v, size_t size)
{
	bool first = !node->values;

	for (idx_t row = 0; row < v.count; row++) {
		__int128 value;

		if (sc_db_is_null(v.validity, row))
			continue;
		value = integer_at(v.data, size, row);
		if (first || value < node->lower.integer)
			node->lower.integer = value;
		if (first || value > node->upper.integer)
			node->upper.integer = value;
		first = false;
	}
}

static void bound_reals(struct node *node, struct values v)
{
	const bool wide = node->field->type == SC_ICEBERG_DOUBLE;
	double lower = node->values ? node->lower.real : INFINITY;
	double upper = node->values ? node->upper.real : -INFINITY;

	for (idx_t row = 0; row < v.count; row++) {
		double value;

		if (sc_db_is_null(v.validity, row))
			continue;
		value = wide ? ((const double *)v.data)[row] : ((const float *)v.data)[row];
		lower = MIN(lower, value);
		upper = MAX(upper, value);
	}
	node->lower.real = lower;
	node->upper.real = upper;
}

/* Makes *BOUND outlive its chunk. */
static int keep(struct sc_span *bound, struct sc_bytes *copy)
{
	if (bound->data == copy->data)
		return 0;
	sc_bytes_clear(copy);
	if (sc_bytes_reserve(copy, 1) < 0 || SC_BYTES_JOIN(copy, *bound) < 0)
		return SC_E_NOMEM;
	*bound = sc_bytes_span(copy);
	return 0;
}

static int bound_bytes(struct node *node, struct values v)
{
	bool first = !node->values;

	for (idx_t row = 0; row < v.count; row++) {
		struct sc_span value;

		if (sc_db_is_null(v.validity, row))
			continue;
		value = sc_db_string(v.data, row);
		if (first || sc_span_compare(&value, &node->lower.bytes) < 0)
			node->lower.bytes = value;
		if (first || sc_span_compare(&value, &node->upper.bytes) > 0)
			node->upper.bytes = value;
		first = false;
	}
	if (keep(&node->lower.bytes, &node->lower_copy) < 0)
		return SC_E_NOMEM;
	return keep(&node->upper.bytes, &node->upper_copy);
}

static int extend_bounds(struct node *node, struct values v)
{
	switch (node->field->type) {
	case SC_ICEBERG_BOOLEAN:
		bound_integers(node, v, sizeof(bool));
		return 0;
	case SC_ICEBERG_INT:
		bound_integers(node, v, sizeof(int32_t));
		return 0;
	case SC_ICEBERG_LONG:
	case SC_ICEBERG_TIMESTAMPTZ:
		bound_integers(node, v, sizeof(int64_t));
		return 0;
	case SC_ICEBERG_DECIMAL:
		bound_integers(node, v, sc_db_decimal_size(node->field->precision));
		return 0;
	case SC_ICEBERG_FLOAT:
	case SC_ICEBERG_DOUBLE:
		bound_reals(node, v);
		return 0;
	default:
		return bound_bytes(node, v);
	}
}

/* How much of the child vector these lists or maps use. */
static idx_t count_items(struct values v)
{
	const duckdb_list_entry *lists = v.data;
	idx_t end = 0;

	for (idx_t row = 0; row < v.count; row++)
		if (!sc_db_is_null(v.validity, row) && lists[row].length)
			end = MAX(end, lists[row].offset + lists[row].length);
	return end;
}

static int add_vector(struct node *node, duckdb_vector vector, idx_t count)
{
	const enum sc_iceberg_type type = node->field->type;
	struct values v = { .validity = sc_duckdb.vector_get_validity(vector), .count = count };
	const uint64_t values = count_values(v);
	int rc = 0;

	if (!values)
		return 0;
	if (node->bounded) {
		v.data = sc_duckdb.vector_get_data(vector);
		rc = extend_bounds(node, v);
	}
	node->values += values;
	/* A map is a list of structs with a key and a value. */
	if (type == SC_ICEBERG_LIST || type == SC_ICEBERG_MAP) {
		v.data = sc_duckdb.vector_get_data(vector);
		vector = sc_duckdb.list_vector_get_child(vector);
		count = count_items(v);
	}
	if (type == SC_ICEBERG_LIST)
		return add_vector(node->children, vector, count);
	for (size_t i = 0; rc == 0 && i < node->field->child_count; i++)
		rc = add_vector(&node->children[i], sc_duckdb.struct_vector_get_child(vector, i),
				count);
	return rc;
}

int sc_file_stats_add(struct sc_file_stats *stats, duckdb_data_chunk chunk)
{
	const idx_t rows = sc_duckdb.data_chunk_get_size(chunk);
	int rc = 0;

	stats->row.values += rows;
	for (size_t i = 0; rc == 0 && i < stats->columns.child_count; i++)
		rc = add_vector(&stats->row.children[i], sc_duckdb.data_chunk_get_vector(chunk, i),
				rows);
	return rc;
}

static int write_node(struct sc_file_stats *stats, const struct node *node)
{
	int rc = 0;

	if (node->bounded)
		return sc_iceberg_stats_add(&stats->text, node->field,
					    stats->row.values - node->values,
					    node->values ? &node->lower : NULL, &node->upper);
	if (!node->values)
		rc = sc_bytes_putf(&stats->all_null, "%s%d", stats->all_null.len ? "," : "",
				   node->field->id);
	for (size_t i = 0; rc == 0 && i < node->field->child_count; i++)
		rc = write_node(stats, &node->children[i]);
	return rc;
}

int sc_file_stats_finish(struct sc_file_stats *stats, struct sc_iceberg_file *file)
{
	for (size_t i = 0; i < stats->columns.child_count; i++) {
		const struct node *column = &stats->row.children[i];

		if (write_node(stats, column) < 0)
			return SC_E_NOMEM;
		if (column->field->id == SC_COLUMNS_TIME_ID && column->values) {
			file->min_us = (int64_t)column->lower.integer;
			file->max_us = (int64_t)column->upper.integer;
		}
	}
	file->rows = stats->row.values;
	file->stats = sc_bytes_span(&stats->text);
	file->all_null = sc_bytes_span(&stats->all_null);
	return 0;
}
