/*
 * cast/announce.c: where streamcast clients find the log's Iceberg table.
 *
 * Every greeting reads sc-seal's small local record. A new table is therefore announced at once,
 * and the loop never waits for the archive.
 */
#include "cast/stream_internal.h"
#include "log/seal/table_record.h"
#include "store/store.h"

/* Clients of protocols 1 and 2 read only S3, and append a name to the URL themselves. */
static int announce_parent(const char *location, const char *name, struct sc_greeting *g,
			   struct sc_bytes *store)
{
	const char *slash = strrchr(location, '/');

	if (!sc_store_is_s3(location) || strcmp(slash + 1, name) != 0)
		return 0;
	if (g->wire == 1 && !sc_span_is(g->stream, name)) /* it appends the stream's name */
		return 0;
	if (sc_bytes_put(store, location, (size_t)(slash - location)) < 0)
		return SC_E_NOMEM;
	g->archive = sc_bytes_span(store);
	g->log_name = sc_span_str(name);
	return 0;
}

int sc_stream_announce(const struct sc_stream *s, struct sc_greeting *g, struct sc_bytes *store)
{
	struct sc_tables_record record;
	const struct sc_tables_summary *table;
	int rc = s->log ? sc_tables_record_read(s->log, &record, NULL) : 0;

	/* A corrupt record must not cost a subscription; sc-seal reports it. */
	if (rc <= 0)
		return rc == SC_E_NOMEM ? rc : 0;
	table = record.archive.streamcast ? &record.archive : &record.local;
	if (!table->streamcast)
		return 0;
	g->table_times = record.settings.times;
	if (g->wire <= 2)
		return announce_parent(table->location, sc_log_name(s->log), g, store);
	rc = sc_bytes_putf(store, "%s/%s.metadata/version-hint.text", table->location,
			   sc_log_name(s->log));
	g->metadata = sc_bytes_span(store);
	return rc;
}
