/* archive_table.c: what an archive provides for the Iceberg table that is stored in it. */
#include "base/sys.h"
#include "archive/archive_internal.h"
#include "log/seal/table_record.h"

#define ASSUMED_COMPRESSION 8

struct sc_archive_host sc_archive_host(const struct sc_archive *archive)
{
	const struct sc_archive_items *lost = &archive->unseen;
	struct sc_archive_host host = { .log = archive->log,
					.store = archive->store,
					.prefix = archive->prefix,
					.owner = archive->record.owner };

	host.first = archive->epoch.floor ? archive->epoch.floor : 1;
	if (archive->count && archive->items[0].first > host.first)
		host.first = archive->items[0].first;
	host.next = archive->count ? archive->items[archive->count - 1].last + 1 : host.first;
	/* The table may have the last copy of lost rows, so it keeps them until --accept-loss. */
	if (lost->count && lost->items[0].first < host.first)
		host.first = lost->items[0].first;
	if (lost->count && lost->items[lost->count - 1].last >= host.next)
		host.next = lost->items[lost->count - 1].last + 1;
	return host;
}

uint64_t sc_archive_count_offsets(const struct sc_archive *archive)
{
	uint64_t offsets = 0;

	for (size_t i = 0; i < archive->count; i++) {
		const struct sc_archive_item *item = &archive->items[i];

		offsets += item->folded ? sc_pages_of(archive, item)->offsets
					: item->last - item->first + 1;
		if (item->first < archive->epoch.floor)
			offsets -= archive->epoch.floor - item->first;
	}
	return offsets;
}

int sc_archive_segments(const struct sc_archive *archive, struct sc_sealed **ret_segments,
			size_t *ret_count, struct sc_err *err)
{
	struct sc_sealed *segments = sc_calloc(archive->count + 1, sizeof(*segments));

	if (!segments)
		return sc_err_nomem(err, "cannot list the archive");
	for (size_t i = 0; i < archive->count; i++) {
		SC_EXPECT(!archive->items[i].folded);
		segments[i].first = archive->items[i].first;
		segments[i].last = archive->items[i].last;
		segments[i].file_bytes = archive->items[i].bytes;
		segments[i].bytes = archive->items[i].bytes * ASSUMED_COMPRESSION;
	}
	*ret_segments = segments;
	*ret_count = archive->count;
	return 0;
}

bool sc_archive_skipped(const struct sc_archive *archive, uint64_t offset)
{
	return sc_archive_past(&archive->epoch, offset) != offset;
}

uint64_t sc_archive_unskipped(const struct sc_archive *archive, uint64_t offset)
{
	while (sc_archive_skipped(archive, offset))
		offset = sc_archive_past(&archive->epoch, offset);
	return offset;
}

int sc_archive_get_table_settings(struct sc_archive *archive,
				  struct sc_tables_settings *ret_settings, struct sc_err *err)
{
	struct sc_tables_record record = { .settings.times = false };
	struct sc_bytes text = { .max = SC_TABLES_RECORD_MAX };
	int rc;

	rc = sc_store_get(archive->store, SC_NAME_KEY(archive, SC_TABLES_RECORD), &text, NULL, err);
	if (rc == 0)
		rc = sc_tables_record_parse(sc_bytes_span(&text), archive->stream_id, &record);
	sc_bytes_done(&text);
	*ret_settings = record.settings;
	return rc == SC_E_NOLOG || rc == SC_E_DATA ? 0 : rc;
}
