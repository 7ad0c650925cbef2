/* epoch.c: the text of epoch.json, and the rules for the offset gaps that it records. */
#include <stdio.h>

#include "archive/format/format_internal.h"

/* EPOCH must have room. Earlier skips then end at burn.from, because its owner may have rows from there on. */
static void append_burn(struct sc_archive_epoch *epoch, struct sc_archive_burn burn)
{
	for (size_t i = 0; i < epoch->burn_count; i++) {
		struct sc_archive_burn *earlier = &epoch->burns[i];

		if (earlier->from > burn.from || earlier->next <= burn.from)
			continue;
		earlier->next = burn.from;
		if (earlier->first > burn.from)
			earlier->first = burn.from;
	}
	if (burn.from <= epoch->start) /* the new owner may not have that row */
		epoch->start = 0;
	epoch->burns[epoch->burn_count++] = burn;
}

/* [[epoch,first,next,from],...]; from is first where it is not said */
static bool read_burns(const struct sc_json *root, struct sc_archive_epoch *now)
{
	struct sc_json list, one;
	struct sc_json_walk walk;
	struct sc_span key;
	uint64_t above = 0;

	if (!sc_json_get(root, "burned", &list))
		return true;
	if (list.kind != SC_JSON_ARRAY)
		return false;
	sc_json_walk_init(&walk, &list);
	while (sc_json_walk_next(&walk, &key, &one)) {
		uint64_t n[4];
		size_t count = sc_meta_numbers(&one, n, 4);

		if (now->burn_count == SC_ARCHIVE_BURNS_MAX)
			return false;
		if (count == 3)
			n[count++] = n[1];
		if (count != 4 || n[1] == 0 || n[1] < above || n[2] < n[1] ||
		    n[2] >= UINT64_MAX - 1 || n[3] == 0 || n[3] > n[1])
			return false;
		above = n[2];
		append_burn(now, (struct sc_archive_burn){ n[0], n[1], n[2], n[3] });
	}
	return true;
}

/* A number that is not there is 0. */
static bool read_number(const struct sc_json *root, const char *name, uint64_t *ret_number)
{
	struct sc_json member;

	*ret_number = 0;
	return !sc_json_get(root, name, &member) || sc_json_u64(&member, ret_number);
}

bool sc_archive_epoch_parse(const struct sc_json *root, struct sc_archive_epoch *now)
{
	if (!sc_meta_text(root, "host", now->host, sizeof(now->host)))
		snprintf(now->host, sizeof(now->host), "another machine");
	sc_json_get_i64(root, "since_us", &now->since_us);
	sc_json_get_i64(root, "floor_us", &now->floor_us);
	return sc_meta_text(root, "stream_id", now->stream_id, sizeof(now->stream_id)) &&
	       sc_meta_text(root, "owner", now->owner, sizeof(now->owner)) &&
	       sc_json_get_u64(root, "epoch", &now->epoch) && now->epoch != 0 &&
	       sc_json_get_u64(root, "floor", &now->floor) &&
	       read_number(root, "named", &now->named) &&
	       read_number(root, "lowest", &now->lowest) && read_burns(root, now) &&
	       read_number(root, "start", &now->start);
}

void sc_archive_epoch_put(struct sc_jsonw *w, const struct sc_archive_epoch *now)
{
	sc_jsonw_u64(sc_jsonw_newline(w), "epoch", now->epoch);
	sc_jsonw_str(sc_jsonw_newline(w), "owner", now->owner);
	sc_jsonw_str(sc_jsonw_newline(w), "host", now->host);
	sc_jsonw_time(sc_jsonw_newline(w), "since", now->since_us);
	sc_jsonw_i64(sc_jsonw_newline(w), "since_us", now->since_us);
	sc_jsonw_u64(sc_jsonw_newline(w), "floor", now->floor);
	if (now->floor_us)
		sc_jsonw_i64(sc_jsonw_newline(w), "floor_us", now->floor_us);
	if (now->start)
		sc_jsonw_u64(sc_jsonw_newline(w), "start", now->start);
	if (now->named)
		sc_jsonw_u64(sc_jsonw_newline(w), "named", now->named);
	if (now->lowest)
		sc_jsonw_u64(sc_jsonw_newline(w), "lowest", now->lowest);
	if (!now->burn_count)
		return;
	sc_jsonw_array(sc_jsonw_newline(w), "burned");
	for (const struct sc_archive_burn *b = now->burns; b < now->burns + now->burn_count; b++)
		sc_meta_put_tuple(w, (uint64_t[]){ b->epoch, b->first, b->next, b->from }, 4);
	sc_jsonw_end(w);
}

uint64_t sc_archive_past(const struct sc_archive_epoch *epoch, uint64_t offset)
{
	for (size_t i = 0; i < epoch->burn_count; i++)
		if (offset >= epoch->burns[i].first && offset < epoch->burns[i].next)
			return epoch->burns[i].next;
	return offset;
}

/* A name that says no epoch is of one before they did. Of those that never do, what ends or begins
 * in a burned range is known to be late. */
bool sc_archive_is_late(const struct sc_archive_epoch *epoch, const struct sc_archive_item *item)
{
	uint64_t from = item->epoch ? item->epoch : epoch->named ? epoch->named - 1 : epoch->epoch;

	if (!epoch->epoch)
		return false; /* nobody ever was replaced */
	if (item->folded)
		return false; /* its entries are judged when it is unfolded */
	if (from < epoch->lowest || from > epoch->epoch)
		return true;
	for (size_t i = 0; i < epoch->burn_count; i++)
		if (from < epoch->burns[i].epoch && item->last >= epoch->burns[i].from)
			return true;
	return !item->epoch && (sc_archive_past(epoch, item->first) != item->first ||
				sc_archive_past(epoch, item->last) != item->last);
}

bool sc_archive_burn_add(struct sc_archive_epoch *now, const struct sc_archive_burn *burn)
{
	size_t kept = 0;

	for (size_t i = 0; i < now->burn_count; i++) {
		struct sc_archive_burn b = now->burns[i];

		if (b.from >= burn->from)
			continue; /* the new one says it of more */
		if (b.next <= now->floor) {
			/* what it says is said of all that is held: nothing of before is */
			if (b.epoch > now->lowest)
				now->lowest = b.epoch;
			continue;
		}
		now->burns[kept++] = b;
	}
	now->burn_count = kept;
	if (kept == SC_ARCHIVE_BURNS_MAX)
		return false;
	append_burn(now, *burn);
	return true;
}

uint64_t sc_archive_jump(int64_t now_us, int64_t last_us, int64_t pace_us, uint64_t pace_rows,
			 uint64_t least)
{
	/* the times are those of files: any number */
	double last = (double)last_us, span = last - (double)pace_us, since = (double)now_us - last,
	       rows;
	uint64_t jump = least > SC_RESTORE_JUMP ? least : SC_RESTORE_JUMP;

	if (span < 1e6)
		span = 1e6; /* a burst is no pace */
	rows = since > 0 ? 2 * since / span * (double)pace_rows : 0;
	if (rows > (double)SC_ARCHIVE_JUMP_MAX)
		rows = (double)SC_ARCHIVE_JUMP_MAX;
	if (rows > (double)jump)
		jump = ((uint64_t)rows / SC_RESTORE_JUMP + 1) * SC_RESTORE_JUMP;
	return jump;
}
