/*
 * regions.c: the bounds of a remote table's rows as SQL. Unusable statistics only omit a bound.
 *
 * DuckDB's stable API gives a table function no statistics, but its optimizer derives them from a
 * CASE of two constants. A TRY_CAST to a narrower type adds that the value may be NULL, but only if
 * the constants differ: otherwise the whole expression is folded.
 */
#include <inttypes.h>
#include <math.h>
#include <stdlib.h>

#include "base/endian.h"
#include "base/hex.h"
#include "base/sys.h"
#include "log/format/segment.h"
#include "sql/sql_internal.h"

#define EITHER "(CASE WHEN " SC_COLUMNS_OFFSET " = 0 THEN "
#define DECIMAL_DIGITS 18                  /* those that fit in 64 bits */
#define SEGMENT_COST (8 * SC_SEGMENT_TAIL) /* statistics may cost an eighth of the file */

struct split {
	struct sc_sql_view *view;
	struct sc_archive *archive;
	struct sc_sql_region pieces, *last; /* the first is empty */
	uint64_t next, budget;
};

struct bounds {
	long double lower, upper; /* holds any int64_t or double exactly */
	struct sc_span low, high; /* of a string, in hexadecimal */
	bool nulls;
};

static struct sc_span unquoted(const struct sc_json *value)
{
	return sc_span(value->text.data + 1, value->text.len - 2);
}

/* HEX is in Iceberg's encoding. */
static bool decode(const struct sc_iceberg_field *field, struct sc_span hex, long double *ret_value)
{
	size_t len = hex.len / 2, unused = 64 - 8 * len;
	union {
		float narrow;
		double wide;
	} v;

	if (!len || len > sizeof(v) || !sc_hex_decode(&v, len, hex))
		return false;
	if (field->type == SC_ICEBERG_FLOAT || field->type == SC_ICEBERG_DOUBLE)
		*ret_value = len == sizeof(v) ? v.wide : v.narrow;
	else if (field->type == SC_ICEBERG_DECIMAL)
		*ret_value = (int64_t)(sc_get_be(&v, len) << unused) >> unused;
	else
		*ret_value = (int64_t)(sc_get_le(&v, len) << unused) >> unused;
	return isfinite(*ret_value);
}

static bool read_bounds(const struct sc_sql_region *region, const struct sc_iceberg_field *field,
			struct bounds *b)
{
	struct sc_json entry, item[5]; /* id, nulls, NaNs, lower, upper */
	struct sc_json_walk walk = { region->stats.data, region->stats.data + region->stats.len,
				     false };
	uint64_t id, nulls;

	while (sc_json_walk_next(&walk, NULL, &entry)) {
		if (sc_json_items(&entry, item, 5) != 5 || !sc_json_u64(&item[0], &id) ||
		    id != (uint64_t)field->id || !sc_json_u64(&item[1], &nulls) ||
		    item[3].kind != SC_JSON_STRING || item[4].kind != SC_JSON_STRING)
			continue;
		*b = (struct bounds){ .low = unquoted(&item[3]),
				      .high = unquoted(&item[4]),
				      .nulls = nulls };
		return field->type == SC_ICEBERG_STRING ||
		       (decode(field, b->low, &b->lower) && decode(field, b->high, &b->upper));
	}
	return false;
}

/* The bounds of all regions in the group that begins with REGION. */
static bool group_bounds(const struct sc_sql_region *region, const struct sc_iceberg_field *field,
			 struct bounds *all)
{
	size_t count = region->group;
	bool known = read_bounds(region, field, all);
	struct bounds b;

	while (known && --count && (known = read_bounds(region = region->next, field, &b))) {
		all->lower = fminl(all->lower, b.lower);
		all->upper = fmaxl(all->upper, b.upper);
		all->low = sc_span_compare(&b.low, &all->low) < 0 ? b.low : all->low;
		all->high = sc_span_compare(&b.high, &all->high) > 0 ? b.high : all->high;
		all->nulls |= b.nulls;
	}
	return known;
}

static void put_number(struct sc_db_text *text, const struct sc_iceberg_field *field,
		       struct bounds b)
{
	bool time = field->type == SC_ICEBERG_TIMESTAMPTZ;
	bool real = field->type == SC_ICEBERG_FLOAT || field->type == SC_ICEBERG_DOUBLE;

	if (time) { /* in whole seconds, because make_timestamptz passes on no statistics */
		b.lower = floorl(b.lower / 1000000);
		b.upper = ceill(b.upper / 1000000);
	}
	if (real) { /* includes both signs of zero, and survives rounding to a FLOAT */
		b.lower -= 1e-37 + (b.nulls ? fabsl(b.lower) * 1e-6 : 0);
		b.upper += 1e-37 + (b.nulls ? fabsl(b.upper) * 1e-6 : 0);
	} else if (b.nulls && b.lower == b.upper) {
		b.lower -= b.lower > 0;
		b.upper += b.upper <= 0;
	}
	sc_db_putf(text, "%s(%sCAST" EITHER, time ? "system.to_timestamp" : "",
		   b.nulls ? "TRY_" : "");
	if (real)
		sc_db_putf(text, "%.17Le ELSE %.17Le END AS %s)::%s)", b.lower, b.upper,
			   b.nulls ? "FLOAT" : "DOUBLE",
			   field->type == SC_ICEBERG_FLOAT ? "FLOAT" : "DOUBLE");
	else if (field->type == SC_ICEBERG_DECIMAL)
		sc_db_putf(text,
			   "'%.0Lfe-%d'::DECIMAL(38, %d) ELSE '%.0Lfe-%d' END AS DECIMAL(%d, %d)))",
			   b.lower, field->scale, field->scale, b.upper, field->scale,
			   field->precision, field->scale);
	else
		sc_db_putf(text, "(%.0Lf)::HUGEINT ELSE %.0Lf END AS %s))", b.lower, b.upper,
			   field->type == SC_ICEBERG_INT ? "INT" : "BIGINT");
	sc_db_putf(text, " AS ");
	sc_db_put_name(text, field->name);
	sc_db_putf(text, ", ");
}

/* Bounds cost planning time, so only columns whose name or key occurs in the query get them. */
static bool is_bounded(const struct sc_sql_view *view, const struct sc_iceberg_field *field)
{
	const char *script = view->sql->script;
	bool has_key = field->source && memmem(script, strlen(script), field->source->name.data,
					       field->source->name.len);

	return field->type >= SC_ICEBERG_INT && field->type <= SC_ICEBERG_STRING &&
	       (field->type != SC_ICEBERG_DECIMAL || field->precision <= DECIMAL_DIGITS) &&
	       (has_key || strcasestr(script, field->name));
}

static struct sc_sql_region *append(struct sc_sql_region *last, uint64_t from, uint64_t end)
{
	last->next = sc_malloc(sizeof(*last));
	if (last->next)
		*last->next = (struct sc_sql_region){
			.from = from, .end = end, .stats.max = SIZE_MAX, .group = 1
		};
	return last->next;
}

void sc_sql_regions_free(struct sc_sql_region *region)
{
	for (struct sc_sql_region *next; region; region = next) {
		next = region->next;
		sc_bytes_done(&region->stats);
		free(region);
	}
}

int sc_sql_region_add(struct sc_sql_view *view, const struct sc_sql_part *part,
		      const struct sc_iceberg_file *file, struct sc_err *err)
{
	struct sc_sql_region *region = &view->regions;

	while (region->next)
		region = region->next;
	region = append(region, part->from, part->end);
	if (!region || SC_BYTES_JOIN(&region->stats, file->stats) < 0)
		return sc_err_nomem(err, SC_SQL_TRIED);
	region->min_us = file->min_us;
	region->max_us = file->max_us;
	region->file_bytes = file->size;
	return 0;
}

/* Only integers: a segment may have a column's former type, and orders RFC 3339 times as text. */
static bool read_bound(const struct sc_iceberg_field *field, const struct sc_json *value,
		       union sc_iceberg_value *ret_bound)
{
	int64_t bound = 0;
	bool ok = field->type == SC_ICEBERG_TIMESTAMPTZ
			  ? field->source->unit_ns &&
				    sc_column_time_us(field->source, value, &bound)
			  : (field->type == SC_ICEBERG_INT || field->type == SC_ICEBERG_LONG) &&
				    sc_json_i64(value, &bound);

	ret_bound->integer = bound;
	return ok;
}

/* Gives REGION the end and the bounds of the group of frames in which it begins. */
static void bound_piece(struct sc_sql_view *view, struct sc_sql_region *region,
			const struct sc_segment_info *info)
{
	struct sc_json list = { .kind = SC_JSON_ARRAY, .text = info->groups }, entry, item[4];
	struct sc_json_walk walk;
	uint64_t first, last, nulls;
	union sc_iceberg_value lower, upper;

	sc_json_walk_init(&walk, &list);
	list.text = info->columns;
	while (sc_json_walk_next(&walk, NULL, &entry))
		if (sc_json_items(&entry, item, 3) == 3 && sc_json_u64(&item[0], &first) &&
		    sc_json_u64(&item[1], &last) && first <= region->from && region->from <= last) {
			region->end = last + 1;
			list = item[2];
		}
	if (view->columns->inference.len)
		return; /* the statistics omit rows without a schema */
	sc_json_walk_init(&walk, &list);
	while (sc_json_walk_next(&walk, NULL, &entry) && sc_json_items(&entry, item, 4) == 4 &&
	       item[0].kind == SC_JSON_STRING)
		for (size_t i = 2; i < view->columns->count; i++) {
			const struct sc_iceberg_field *field = &view->columns->fields[i];

			if (field->source &&
			    sc_json_key_is(unquoted(&item[0]), field->source->name) &&
			    read_bound(field, &item[1], &lower) &&
			    read_bound(field, &item[2], &upper) && sc_json_u64(&item[3], &nulls) &&
			    sc_iceberg_stats_add(&region->stats, field, nulls, &lower, &upper) < 0)
				sc_bytes_clear(&region->stats);
		}
}

/* Skips the frame. An error abandons the split. */
static int add_frame(void *arg, const struct sc_segment_info *info,
		     const struct sc_segment_frame *frame, struct sc_err *err)
{
	struct split *s = arg;

	if (frame->first > s->next || frame->last - frame->first >= frame->rows ||
	    (frame->first == info->first && !s->budget--))
		return sc_err_set(err, SC_E_STALE, SC_SQL_TRIED, "the statistics cost too much");
	if (s->next >= s->last->end) {
		s->last = append(s->last, s->next, info->last + 1);
		if (!s->last)
			return sc_err_nomem(err, SC_SQL_TRIED);
		s->last->min_us = sc_archive_time(s->archive, frame->first, frame->first_us);
		bound_piece(s->view, s->last, info);
	}
	s->last->max_us = sc_archive_time(s->archive, frame->last, frame->last_us);
	s->next = frame->last + 1;
	return 1;
}

bool sc_sql_region_split(struct sc_sql_view *view, struct sc_sql_region *before,
			 struct sc_sql_region **ret_last)
{
	struct sc_sql_region *region = before->next;
	struct split s = { .view = view,
			   .last = &s.pieces,
			   .next = region->from,
			   .budget = region->file_bytes / SEGMENT_COST };
	struct sc_segment_skip skip = { .test = add_frame, .arg = &s };
	struct sc_err ignored;
	struct sc_run run;
	bool ok = s.budget && sc_history_archive(view->history, &s.archive, &ignored) == 0 &&
		  sc_history_begin(view->history, region->from, region->end, &ignored) == 0;

	sc_history_skip(view->history, &skip);
	while (ok && s.next < region->end)
		ok = sc_history_next(view->history, 0, &run, &ignored) == 1 && !run.lines.len;
	sc_history_skip(view->history, NULL);
	region->file_bytes = 0;
	if (ok) {
		s.last->end = region->end;
		s.last->next = region->next;
		before->next = s.pieces.next;
		region->next = NULL;
		*ret_last = s.last;
	}
	sc_sql_regions_free(ok ? region : s.pieces.next);
	return ok;
}

void sc_sql_region_mark(const struct sc_sql_view *view, const struct sc_sql_region *region,
			char ret_mark[SC_SQL_MARK_SIZE])
{
	snprintf(ret_mark, SC_SQL_MARK_SIZE, "%s_%" PRIu64 "_unread", view->function, region->from);
}

void sc_sql_region_put_placeholder(const struct sc_sql_view *view,
				   const struct sc_sql_region *region, struct sc_db_text *text)
{
	const struct sc_iceberg_field *fields = view->columns->fields,
				      *end = fields + view->columns->count;
	const struct sc_sql_region *last = region;
	struct bounds b = { .lower = region->min_us, .upper = region->max_us };
	char mark[SC_SQL_MARK_SIZE];

	for (size_t i = 1; i < region->group; i++) {
		last = last->next;
		b.lower = fminl(b.lower, last->min_us);
		b.upper = fmaxl(b.upper, last->max_us);
	}
	sc_db_putf(text, "SELECT * REPLACE (");
	put_number(text, &fields[0],
		   (struct bounds){ .lower = region->from, .upper = last->end - 1 });
	put_number(text, &fields[1], b);
	for (const struct sc_iceberg_field *f = fields + 2; f < end; f++)
		if (f->type != SC_ICEBERG_STRING && is_bounded(view, f) &&
		    group_bounds(region, f, &b))
			put_number(text, f, b);
	sc_sql_region_mark(view, region, mark);
	sc_db_putf(text, ") FROM %s" SC_SQL_REMOTE "(1, 0) WHERE " SC_SQL_NO_COLUMN " <> '%s'",
		   view->function, mark);
	/* For a string, the statistics of a CASE would also limit the length and the characters. */
	for (const struct sc_iceberg_field *f = fields + 2; f < end; f++) {
		if (f->type != SC_ICEBERG_STRING || !is_bounded(view, f) ||
		    !group_bounds(region, f, &b) || b.nulls)
			continue;
		sc_db_putf(text, " AND ");
		sc_db_put_name(text, f->name);
		sc_db_putf(text,
			   " BETWEEN system.decode(system.unhex('%.*s')) AND "
			   "system.decode(system.unhex('%.*s'))",
			   (int)b.low.len, b.low.data, (int)b.high.len, b.high.data);
	}
}
