/* log/seal/damage.c: see log/seal/damage.h. */
#include "log/seal/damage.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/absolute.h"
#include "base/advice.h"
#include "base/file.h"
#include "base/plural.h"
#include "log/hole.h"
#include "log/log_internal.h"
#include "log/stored.h"

#define HINTS "damage.state"
#define FORMAT 1
#define HINT_NUMBERS ((size_t)2 * SC_RETAIN_TIERS)

static const char *const found_names[SC_RETAIN_TIERS] = { "local", "archive" };
static const char *const rest_names[SC_RETAIN_TIERS] = { "local_rest", "archive_rest" };

void sc_damage_done(struct sc_damage *damage)
{
	for (int tier = 0; tier < SC_RETAIN_TIERS; tier++) {
		sc_ranges_done(&damage->found[tier]);
		sc_ranges_done(&damage->rest[tier]);
	}
	sc_ranges_done(&damage->accepted);
	damage->hash = 0;
}

bool sc_damage_is_accepted(const struct sc_damage *damage, uint64_t first, uint64_t next)
{
	return sc_ranges_reach(&damage->accepted, first) >= next;
}

bool sc_damage_tolerates(const struct sc_damage *damage, int tier, uint64_t first, uint64_t next)
{
	/* An object without a given-up row is the copy of the rest, not the damaged one. */
	if (tier == SC_RETAIN_ARCHIVE && !sc_ranges_overlap(&damage->accepted, first, next))
		return false;
	while (first < next) {
		const uint64_t reach = MAX(sc_ranges_reach(&damage->accepted, first),
					   sc_ranges_reach(&damage->rest[tier], first));

		if (reach == first)
			return false;
		first = reach;
	}
	return true;
}

/* Keeps the ranges of REST that touch given-up rows. Any other belongs to a file that can be repaired. */
static void prune_rest(const struct sc_damage *damage, struct sc_ranges *rest)
{
	size_t kept = 0;

	for (size_t i = 0; i < rest->count; i++) {
		const struct sc_offsets rows = rest->items[i];

		if (sc_ranges_overlap(&damage->accepted, rows.first - 1, rows.next + 1))
			rest->items[kept++] = rows;
	}
	rest->count = kept;
}

int sc_damage_note_copy(struct sc_damage *damage, uint64_t first, uint64_t next, struct sc_err *err)
{
	struct sc_ranges copied = { .items = NULL };
	int rc = sc_ranges_add_all(&copied, &damage->accepted, err);

	sc_ranges_clip(&copied, first, next);
	if (rc == 0)
		rc = sc_ranges_remove(&damage->accepted, first, next, err);
	for (int tier = 0; rc == 0 && tier < SC_RETAIN_TIERS; tier++) {
		rc = sc_ranges_add_all(&damage->rest[tier], &copied, err);
		prune_rest(damage, &damage->rest[tier]);
	}
	sc_ranges_done(&copied);
	return rc;
}

int sc_damage_note_intact(struct sc_damage *damage, int tier, uint64_t first, uint64_t next,
			  struct sc_err *err)
{
	int rc = sc_damage_note_copy(damage, first, next, err);

	if (rc == 0)
		rc = sc_ranges_remove(&damage->rest[tier], first, next, err);
	prune_rest(damage, &damage->rest[tier]);
	return rc;
}

static void read_hints(const struct sc_log *log, struct sc_offsets ret_hints[SC_RETAIN_TIERS])
{
	uint64_t numbers[HINT_NUMBERS];
	const int stored = sc_stored_read_numbers(log, HINTS, sc_log_stream_id(log), numbers,
						  HINT_NUMBERS);

	memcpy(ret_hints, numbers, sizeof(numbers));
	for (int tier = 0; stored == SC_STORED_DAMAGED && tier < SC_RETAIN_TIERS; tier++)
		ret_hints[tier] = (struct sc_offsets){ 1, UINT64_MAX - 1 };
}

static void write_hints(const struct sc_log *log, const struct sc_offsets hints[SC_RETAIN_TIERS])
{
	uint64_t numbers[HINT_NUMBERS];

	memcpy(numbers, hints, sizeof(numbers));
	sc_stored_write_numbers(log, HINTS, sc_log_stream_id(log), numbers, HINT_NUMBERS);
}

static int parse(struct sc_span text, struct sc_damage *damage, struct sc_err *err)
{
	struct sc_json root;
	int rc = 0;

	if (sc_json_scan(text, &root, NULL) < 0)
		return SC_E_DATA;
	for (int tier = 0; rc == 0 && tier < SC_RETAIN_TIERS; tier++) {
		rc = sc_ranges_parse(&damage->found[tier], &root, found_names[tier], err);
		if (rc == 0)
			rc = sc_ranges_parse(&damage->rest[tier], &root, rest_names[tier], err);
	}
	return rc < 0 ? rc : sc_ranges_parse(&damage->accepted, &root, "accepted", err);
}

static int read_record(const struct sc_log *log, struct sc_damage *damage, struct sc_err *err)
{
	struct sc_bytes text = { .max = SC_DAMAGE_RECORD_MAX };
	const int stored = sc_stored_read(log->path, SC_DAMAGE_RECORD, NULL, &text, err);
	int rc = stored == SC_STORED_DAMAGED ? SC_E_DATA : MIN(stored, 0);

	if (stored == SC_STORED_VALID)
		rc = parse(sc_bytes_span(&text), damage, err);
	if (rc == SC_E_DATA) {
		sc_damage_done(damage);
		rc = 0;
		for (int tier = 0; rc == 0 && tier < SC_RETAIN_TIERS; tier++)
			rc = sc_ranges_add(&damage->found[tier], 1, UINT64_MAX - 1, err);
	}
	damage->hash = stored == SC_STORED_ABSENT ? 0 : XXH3_64bits(text.data, text.len);
	sc_bytes_done(&text);
	return rc;
}

static bool is_tolerated(const struct sc_log *log, int tier, uint64_t first, uint64_t next)
{
	struct sc_damage damage = { .hash = 0 };
	const bool tolerated = read_record(log, &damage, NULL) == 0 &&
			       sc_damage_tolerates(&damage, tier, first, next);

	sc_damage_done(&damage);
	return tolerated;
}

void sc_damage_hint(const struct sc_log *log, int tier, uint64_t first, uint64_t next)
{
	struct sc_offsets hints[SC_RETAIN_TIERS], *hint = &hints[tier];

	if (!first || first >= next || sc_log_check_owner(log, NULL) < 0)
		return;
	read_hints(log, hints);
	if (hint->first && hint->first <= first && next <= hint->next)
		return;
	if (is_tolerated(log, tier, first, next)) /* it would absorb later hints */
		return;
	hint->first = hint->first ? MIN(hint->first, first) : first;
	hint->next = MAX(hint->next, next);
	write_hints(log, hints);
}

int sc_damage_read(const struct sc_log *log, struct sc_damage *damage, struct sc_err *err)
{
	int rc;

	sc_damage_done(damage);
	read_hints(log, damage->hints);
	rc = read_record(log, damage, err);
	for (int tier = 0; rc == 0 && tier < SC_RETAIN_TIERS; tier++) {
		const struct sc_offsets *hint = &damage->hints[tier];

		/* The damage may have been accepted since. */
		if (!sc_damage_tolerates(damage, tier, hint->first, hint->next))
			rc = sc_ranges_add(&damage->found[tier], hint->first, hint->next, err);
	}
	return rc;
}

/* Leaves TEXT empty if there is nothing to record. */
static int format(const struct sc_log *log, const struct sc_damage *damage, struct sc_bytes *text)
{
	struct sc_jsonw w;
	size_t count = damage->accepted.count;

	for (int tier = 0; tier < SC_RETAIN_TIERS; tier++)
		count += damage->found[tier].count;
	if (!count)
		return 0;
	w = sc_meta_begin(text, FORMAT, sc_log_stream_id(log));
	for (int tier = 0; tier < SC_RETAIN_TIERS; tier++)
		sc_ranges_put(&damage->found[tier], &w, found_names[tier]);
	sc_ranges_put(&damage->accepted, &w, "accepted");
	for (int tier = 0; tier < SC_RETAIN_TIERS; tier++)
		if (damage->rest[tier].count)
			sc_ranges_put(&damage->rest[tier], &w, rest_names[tier]);
	sc_meta_put_checksum(&w, text);
	return sc_jsonw_finish_line(&w);
}

/* Unless a reader has added to them since. */
static void clear_hints(const struct sc_log *log, struct sc_damage *damage)
{
	const struct sc_offsets none[SC_RETAIN_TIERS] = { { 0, 0 } };
	struct sc_offsets now[SC_RETAIN_TIERS];

	if (memcmp(damage->hints, none, sizeof(none)) == 0)
		return;
	read_hints(log, now);
	if (memcmp(now, damage->hints, sizeof(now)) == 0)
		write_hints(log, none);
	memcpy(damage->hints, none, sizeof(none));
}

int sc_damage_write(const struct sc_log *log, struct sc_damage *damage, struct sc_err *err)
{
	struct sc_bytes text = { .max = SC_DAMAGE_RECORD_MAX };
	char path[PATH_MAX];
	int rc = format(log, damage, &text) < 0 ? sc_err_nomem(err, "cannot record the damage") : 0;
	uint64_t hash = text.len ? XXH3_64bits(text.data, text.len) : 0;

	sc_log_file(log, path, SC_DAMAGE_RECORD);
	if (rc == 0 && hash != damage->hash && text.len)
		rc = sc_log_replace_file(log, path, sc_bytes_span(&text), err);
	else if (rc == 0 && hash != damage->hash && sc_sys_unlink(path) < 0 && errno != ENOENT)
		rc = sc_log_sys_err(err, SC_E_IO, "cannot remove", "file", path);
	sc_bytes_done(&text);
	if (rc < 0)
		return rc;
	damage->hash = hash;
	clear_hints(log, damage);
	return 0;
}

int sc_damage_add(const struct sc_log *log, struct sc_damage *damage, struct sc_err *err)
{
	struct sc_damage all = { .hash = 0 };
	int rc;

	if (!damage->found[SC_RETAIN_LOCAL].count && !damage->found[SC_RETAIN_ARCHIVE].count)
		return 0;
	rc = read_record(log, &all, err);
	for (int tier = 0; rc == 0 && tier < SC_RETAIN_TIERS; tier++)
		rc = sc_ranges_add_all(&all.found[tier], &damage->found[tier], err);
	if (rc == 0)
		rc = sc_damage_write(log, &all, err);
	if (rc == 0)
		damage->hash = all.hash;
	sc_damage_done(&all);
	return rc;
}

void sc_damage_hint_unsealed(struct sc_log *log)
{
	struct sc_err why = { .first = 0 };
	struct sc_state state;

	if (sc_index_now(log, &state, NULL) == 0 &&
	    sc_hole_read(log, MAX(state.sealed_next, state.floor), UINT64_MAX, &why) == SC_E_DATA &&
	    why.first)
		sc_damage_hint(log, SC_RETAIN_LOCAL, why.first, why.last + 1);
}

bool sc_damage_caused(const struct sc_err *err)
{
	return err->code == SC_E_DATA || sc_err_is_bad_sector(err);
}

static int add_holes(struct sc_log *log, struct sc_damage *damage, struct sc_err *err)
{
	struct sc_hole *holes = NULL;
	size_t count = 0;
	int rc = sc_hole_list(log, &holes, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++)
		if (!holes[i].accepted &&
		    !sc_damage_is_accepted(damage, holes[i].first, holes[i].next))
			rc = sc_ranges_add(&damage->found[SC_RETAIN_LOCAL], holes[i].first,
					   holes[i].next, err);
	free(holes);
	return rc;
}

/* Names the first range that was found, a local one if there is any. 1; 0: there is none. */
static int describe(const struct sc_log *log, const struct sc_damage *damage,
		    struct sc_err *problem)
{
	const size_t local = damage->found[SC_RETAIN_LOCAL].count;
	const size_t count = local + damage->found[SC_RETAIN_ARCHIVE].count;
	const int tier = local ? SC_RETAIN_LOCAL : SC_RETAIN_ARCHIVE;
	const struct sc_offsets *range = damage->found[tier].items;

	if (!count)
		return 0;
	sc_err_set(problem, SC_E_DATA, "damage in", "%s with %s%s is damaged or missing",
		   tier == SC_RETAIN_LOCAL ? "a local file" : "an archived object",
		   SC_NUMBERED("offset", range->first, range->next - 1),
		   count > 1 ? ", among others," : "");
	sc_log_err(log, problem);
	sc_err_next(problem, "repair it with: " SC_CMD "sc-seal %s --scrub 0" SC_CMD_END,
		    SC_WORD(SC_ABSOLUTE(sc_log_path(log))));
	sc_err_cause(problem, SC_CAUSE_DAMAGED);
	sc_err_range(problem, range->first, range->next - 1);
	return 1;
}

int sc_damage_check(struct sc_log *log, bool look, struct sc_err *ret_problem, struct sc_err *err)
{
	struct sc_damage damage = { .hash = 0 };
	struct sc_log_state state;
	int rc = sc_log_state(log, &state, err);

	if (rc == 0)
		rc = sc_damage_read(log, &damage, err);
	if (rc == 0 && look)
		rc = add_holes(log, &damage, err);
	for (int tier = 0; rc == 0 && tier < SC_RETAIN_TIERS; tier++)
		sc_ranges_clip(&damage.found[tier], tier == SC_RETAIN_LOCAL ? state.floor : 1,
			       state.next_offset);
	if (rc == 0)
		rc = describe(log, &damage, ret_problem);
	sc_damage_done(&damage);
	return rc;
}

int sc_damage_check_holes(struct sc_log *log, struct sc_err *ret_problem, struct sc_err *err)
{
	struct sc_damage damage = { .hash = 0 };
	int rc = sc_damage_read(log, &damage, err);

	for (int tier = 0; tier < SC_RETAIN_TIERS; tier++)
		damage.found[tier].count = 0;
	if (rc == 0)
		rc = add_holes(log, &damage, err);
	if (rc == 0)
		rc = describe(log, &damage, ret_problem);
	sc_damage_done(&damage);
	return rc;
}
