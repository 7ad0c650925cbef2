/* damage.c: noting the objects that cannot be read, and finding those that they hide. */
#include <stdlib.h>

#include "archive/archive_internal.h"

void sc_archive_suspect(struct sc_archive *archive, const struct sc_archive_item *item,
			const struct sc_err *err)
{
	if (sc_damage_caused(err) && !sc_err_has_cause(err, SC_CAUSE_GAP))
		(void)sc_ranges_add(&archive->suspects, item->first, item->last + 1, NULL);
}

void sc_archive_leave_hints(struct sc_archive *archive, const struct sc_log *log)
{
	for (size_t i = 0; i < archive->suspects.count; i++)
		sc_damage_hint(log, SC_RETAIN_ARCHIVE, archive->suspects.items[i].first,
			       archive->suspects.items[i].next);
	archive->suspects.count = 0;
}

static int read_segment(struct sc_archive *archive, struct sc_archive_item *item,
			struct sc_err *err)
{
	struct sc_archive_segment *segment = NULL;
	int rc = sc_archive_segment_open(archive, item, &segment, err);

	if (rc == 0)
		rc = sc_segment_verify(sc_archive_segment_inner(segment), err);
	sc_archive_segment_close(segment);
	return rc;
}

int sc_archive_note_damaged(struct sc_archive *archive, const struct sc_archive_item *item,
			    struct sc_err *err)
{
	archive->outdated |= !item->piece && !sc_archive_observes(archive);
	return sc_archive_append(&archive->damaged, item, err);
}

static int add_finding(const struct sc_archive_item *item, struct sc_damage *damage,
		       struct sc_err *err)
{
	if (sc_damage_tolerates(damage, SC_RETAIN_ARCHIVE, item->first, item->last + 1))
		return 0;
	return sc_ranges_add(&damage->found[SC_RETAIN_ARCHIVE], item->first, item->last + 1, err);
}

int sc_archive_add_findings(const struct sc_archive *archive, struct sc_damage *damage,
			    struct sc_err *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < archive->damaged.count; i++)
		rc = add_finding(&archive->damaged.items[i], damage, err);
	for (size_t i = 0; rc == 0 && i < archive->unseen.count; i++) {
		const struct sc_archive_item *item = &archive->unseen.items[i];

		if (sc_ranges_reach(&archive->record.lost, item->first) <= item->last)
			rc = add_finding(item, damage, err);
	}
	return rc;
}

int sc_archive_verify_item(struct sc_archive *archive, struct sc_archive_item item,
			   struct sc_err *err)
{
	struct sc_hash chain;
	int rc;

	if (sc_archive_has_item(&archive->damaged, &item))
		return SC_E_DATA;
	sc_store_uncache(archive->store, SC_ITEM_KEY(archive, &item));
	rc = item.piece ? sc_archive_blocks_chain(archive, &item, &chain, err)
			: read_segment(archive, &item, err);
	/* An observer lists a lost segment among the others. */
	archive->outdated |= rc == SC_E_NOLOG && !item.unseen;
	if (rc == 0 || !sc_damage_caused(err))
		return rc;
	rc = sc_archive_note_damaged(archive, &item, err);
	return rc < 0 ? rc : SC_E_DATA;
}

uint64_t sc_archive_hole_start(const struct sc_archive *archive, struct sc_log *log, uint64_t from,
			       uint64_t end)
{
	const uint64_t next = sc_archive_past(&archive->epoch, from);
	uint64_t with, without;

	if (next == from || next >= end || sc_log_count_from(log, from, &with, NULL) < 0 ||
	    sc_log_count_from(log, end, &without, NULL) < 0)
		return from;
	return with - without == end - next ? next : from;
}

int sc_hidden_list(const struct sc_archive *archive, struct sc_archive_item damaged,
		   struct sc_archive_items *hidden, struct sc_err *err)
{
	struct sc_archive_items listed = { .items = NULL };
	int rc;

	if (damaged.piece || !archive->can_list)
		return 0;
	rc = sc_archive_list_range(archive, damaged.first, damaged.last + 1, &listed, err);
	sc_archive_drop_items(&listed, &(struct sc_archive_items){ &damaged, 1, 1 });
	for (size_t i = 0; rc == 0 && i < listed.count; i++) {
		const struct sc_archive_item *item = &listed.items[i];
		const bool counts = item->last >= archive->epoch.floor &&
				    !sc_archive_is_late(&archive->epoch, item);

		if (counts && item->last <= damaged.last)
			rc = sc_archive_append(hidden, item, err);
	}
	free(listed.items);
	return rc;
}

int sc_hidden_verify(struct sc_archive *archive, struct sc_archive_item damaged,
		     struct sc_ranges *intact, struct sc_err *err)
{
	struct sc_archive_items hidden = { .items = NULL };
	int rc = sc_hidden_list(archive, damaged, &hidden, err);

	for (size_t i = 0; rc == 0 && i < hidden.count; i++) {
		const struct sc_archive_item *item = &hidden.items[i];

		rc = sc_archive_verify_item(archive, *item, err);
		if (rc < 0 && sc_err_has_cause(err, SC_CAUSE_OFFLINE))
			rc = 0; /* its upload was verified */
		if (rc == 0 && intact)
			rc = sc_ranges_add(intact, item->first, item->last + 1, err);
		else if (rc == SC_E_DATA || rc == SC_E_NOLOG)
			rc = 0;
	}
	free(hidden.items);
	return rc;
}
