/* retention.c: see log/retention.h. */
#include "log/retention.h"

#include "log/log_internal.h"

static const char *const tier_names[SC_RETAIN_TIERS] = { "local", "archive" };

int sc_log_limits(struct sc_log *log, struct sc_keep *local, struct sc_keep *archive,
		  struct sc_err *err)
{
	struct sc_keep *limits[SC_RETAIN_TIERS] = { local, archive };
	int rc = sc_settings_check(log, err);

	for (size_t i = 0; i < SC_RETAIN_TIERS; i++) {
		if (rc < 0)
			*limits[i] = (struct sc_keep){ 0 };
		else if (log->settings.retention.tiers[i].recorded)
			*limits[i] = log->settings.retention.tiers[i].keep;
	}
	return rc;
}

bool sc_retention_is_empty(const struct sc_retention *retention)
{
	return sc_retention_same(retention, &(struct sc_retention){ 0 });
}

bool sc_retention_same(const struct sc_retention *a, const struct sc_retention *b)
{
	for (size_t i = 0; i < SC_RETAIN_TIERS; i++) {
		const struct sc_retention_tier *x = &a->tiers[i], *y = &b->tiers[i];

		if (x->recorded != y->recorded || x->removed != y->removed ||
		    memcmp(&x->keep, &y->keep, sizeof(x->keep)) != 0)
			return false;
	}
	return true;
}

struct sc_retention sc_retention_changed(struct sc_retention retention,
					 const struct sc_retention *change)
{
	for (size_t i = 0; i < SC_RETAIN_TIERS; i++) {
		if (change->tiers[i].removed)
			retention.tiers[i] = (struct sc_retention_tier){ 0 };
		else if (change->tiers[i].recorded)
			retention.tiers[i] = change->tiers[i];
	}
	return retention;
}

static bool is_looser(uint64_t limit, uint64_t other)
{
	return !limit || (other && limit >= other);
}

bool sc_retention_keeps_all_of(const struct sc_retention *a, const struct sc_retention *b)
{
	for (size_t i = 0; i < SC_RETAIN_TIERS; i++) {
		const struct sc_retention_tier *x = &a->tiers[i], *y = &b->tiers[i];

		/* Unrecorded limits are those of some command line, which may have none or any. */
		if ((y->recorded && !x->recorded) ||
		    !is_looser((uint64_t)x->keep.age_us, (uint64_t)y->keep.age_us) ||
		    !is_looser(x->keep.bytes, y->keep.bytes) ||
		    !is_looser(x->keep.rows, y->keep.rows))
			return false;
	}
	return true;
}

bool sc_retention_supersedes(const struct sc_retention *theirs, int64_t theirs_us,
			     const struct sc_retention *ours, int64_t ours_us)
{
	bool ever_recorded = theirs_us || !sc_retention_is_empty(theirs);
	bool is_unordered = !ours_us || ours_us == theirs_us; /* stored limits can lack a stamp */

	if (is_unordered && sc_retention_keeps_all_of(ours, theirs))
		return false;
	return ever_recorded && !sc_retention_same(theirs, ours) && theirs_us >= ours_us;
}

int64_t sc_retention_stamp_after(int64_t stamp_us)
{
	return stamp_us < INT64_MAX ? stamp_us + 1 : stamp_us;
}

void sc_retention_put(const struct sc_retention *retention, struct sc_jsonw *w)
{
	if (sc_retention_is_empty(retention))
		return;
	sc_jsonw_object(w, "retention");
	for (size_t i = 0; i < SC_RETAIN_TIERS; i++) {
		const struct sc_retention_tier *tier = &retention->tiers[i];

		if (tier->removed)
			sc_jsonw_null(w, tier_names[i]);
		if (!tier->recorded)
			continue;
		sc_jsonw_object(w, tier_names[i]);
		if (tier->keep.age_us)
			sc_jsonw_i64(w, "age_us", tier->keep.age_us);
		if (tier->keep.bytes)
			sc_jsonw_u64(w, "bytes", tier->keep.bytes);
		if (tier->keep.rows)
			sc_jsonw_u64(w, "rows", tier->keep.rows);
		sc_jsonw_end(w);
	}
	sc_jsonw_end(w);
}

/* -1 if VALUE is no object. */
static int count_members(const struct sc_json *value)
{
	struct sc_json_walk walk;
	struct sc_json member;
	struct sc_span key;
	int count = 0;

	if (value->kind != SC_JSON_OBJECT)
		return -1;
	sc_json_walk_init(&walk, value);
	while (sc_json_walk_next(&walk, &key, &member))
		count++;
	return count;
}

static bool read_limits(const struct sc_json *object, bool local, struct sc_keep *keep)
{
	sc_json_get_i64(object, "age_us", &keep->age_us);
	sc_json_get_u64(object, "bytes", &keep->bytes);
	if (local)
		sc_json_get_u64(object, "rows", &keep->rows);
	return count_members(object) == (keep->age_us > 0) + (keep->bytes > 0) + (keep->rows > 0);
}

bool sc_retention_read(const struct sc_json *root, struct sc_retention *retention)
{
	struct sc_json object, member;
	int known = 0;

	*retention = (struct sc_retention){ 0 };
	if (!sc_json_get(root, "retention", &object))
		return true;
	for (size_t i = 0; i < SC_RETAIN_TIERS; i++) {
		struct sc_retention_tier *tier = &retention->tiers[i];

		if (!sc_json_get(&object, tier_names[i], &member))
			continue;
		tier->removed = member.kind == SC_JSON_NULL;
		tier->recorded = !tier->removed;
		known += tier->removed || read_limits(&member, i == SC_RETAIN_LOCAL, &tier->keep);
	}
	return count_members(&object) == known;
}
