/* prune.c: a segment's column statistics, tested against a jq program. */
#include "history/prune.h"

#include <stdlib.h>

#include "base/file.h"

/* Loads the schema TEXT unless the previous segment had the same. 1; 0: unusable; SC_E_NOMEM. */
static int use_schema(struct sc_prune *p, struct sc_span text)
{
	struct sc_span known = p->schema ? sc_schema_text(p->schema) : SC_SPAN("");
	struct sc_err why;
	int rc = 0;

	if (!text.len)
		return 0;
	if (known.len != text.len || memcmp(known.data, text.data, text.len) != 0) {
		sc_schema_free(p->schema);
		p->schema = NULL;
		rc = sc_schema_parse(text, &p->schema, &why);
	}
	if (rc < 0)
		return rc == SC_E_NOMEM ? rc : 0;
	rc = SC_ARRAY_RESERVE(p->columns, p->columns_cap, sc_schema_count(p->schema));
	return rc < 0 ? SC_E_NOMEM : 1;
}

/* ENTRY is [name,min,max,nulls]. */
static bool read_column(const struct sc_json *entry, const struct sc_column *column,
			struct sc_jq_column *into)
{
	struct sc_json name, nulls;
	struct sc_json_walk walk;
	uint64_t count;

	if (entry->kind != SC_JSON_ARRAY)
		return false;
	sc_json_walk_init(&walk, entry);
	if (!sc_json_walk_next(&walk, NULL, &name) || name.kind != SC_JSON_STRING ||
	    !sc_json_walk_next(&walk, NULL, &into->min) ||
	    !sc_json_walk_next(&walk, NULL, &into->max) ||
	    !sc_json_walk_next(&walk, NULL, &nulls) || !sc_json_u64(&nulls, &count))
		return false;
	into->name = column->name;
	into->nulls = count > 0;
	into->integers = column->type == SC_COL_INT64 || column->type == SC_COL_INT32 ||
			 column->unit_ns;
	return sc_json_key_is(sc_span(name.text.data + 1, name.text.len - 2), column->name);
}

/* Do the statistics in TEXT prove that no row matches? */
static bool excludes(struct sc_prune *p, struct sc_span text)
{
	size_t count = sc_schema_count(p->schema);
	struct sc_json array, entry;
	struct sc_json_walk walk;

	if (sc_json_scan(text, &array, NULL) < 0 || array.kind != SC_JSON_ARRAY)
		return false;
	sc_json_walk_init(&walk, &array);
	for (size_t i = 0; i < count; i++)
		if (!sc_json_walk_next(&walk, NULL, &entry) ||
		    !read_column(&entry, sc_schema_column(p->schema, i), &p->columns[i]))
			return false;
	return !sc_jq_may_match(p->where, p->columns, count);
}

/* Collects the entries [first,last,columns] of TEXT that have no match. SC_E_NOMEM */
static int test_groups(struct sc_prune *p, struct sc_span text)
{
	struct sc_json array, entry, item;
	struct sc_json_walk entries, walk;
	struct sc_prune_group group;

	if (!text.len || sc_json_scan(text, &array, NULL) < 0)
		return 0;
	sc_json_walk_init(&entries, &array);
	while (sc_json_walk_next(&entries, NULL, &entry) && entry.kind == SC_JSON_ARRAY) {
		sc_json_walk_init(&walk, &entry);
		if (!sc_json_walk_next(&walk, NULL, &item) || !sc_json_u64(&item, &group.first) ||
		    !sc_json_walk_next(&walk, NULL, &item) || !sc_json_u64(&item, &group.last) ||
		    !sc_json_walk_next(&walk, NULL, &item) || !excludes(p, item.text))
			continue;
		if (SC_ARRAY_RESERVE(p->groups, p->groups_cap, p->group_count + 1) < 0)
			return SC_E_NOMEM;
		p->groups[p->group_count++] = group;
	}
	return 0;
}

static int test_segment(struct sc_prune *p, const struct sc_segment_info *info)
{
	int usable = info->columns.len ? use_schema(p, info->schema) : 0;

	if (usable < 0)
		return usable;
	p->first = info->first;
	p->last = info->last;
	p->no_match = usable && excludes(p, info->columns);
	p->group_count = 0;
	p->segments++;
	p->excluded += p->no_match;
	p->unknown += !usable;
	return usable && !p->no_match ? test_groups(p, info->groups) : 0;
}

static int test_frame(void *arg, const struct sc_segment_info *info,
		      const struct sc_segment_frame *frame, struct sc_err *err)
{
	struct sc_prune *p = arg;

	if ((info->first != p->first || info->last != p->last) && test_segment(p, info) < 0)
		return sc_err_nomem(err, "cannot read segment statistics");
	if (p->range->until_given && frame->last_us >= p->range->until_us)
		return 0; /* only the frame itself has the time of each row */
	for (size_t i = 0; i < p->group_count; i++)
		if (p->groups[i].first <= frame->first && frame->last <= p->groups[i].last)
			return 1;
	return p->no_match;
}

void sc_prune_init(struct sc_prune *p, const struct sc_jq *where, const struct sc_range *range)
{
	*p = (struct sc_prune){ .skip = { .test = where ? test_frame : NULL, .arg = p },
				.where = where,
				.range = range };
}

void sc_prune_done(struct sc_prune *p)
{
	sc_schema_free(p->schema);
	free(p->columns);
	free(p->groups);
}
