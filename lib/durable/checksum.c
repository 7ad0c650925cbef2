/* durable/checksum.c: see durable/checksum.h. */
#include "durable/checksum.h"

#include <xxhash.h>

#define CHECKED_RECORD 2 /* in place of the record's version */
#define RECORD_HEADER 5

/* The same hash with the processor's widest vectors. Only some builds of libxxhash have it. */
extern XXH64_hash_t XXH3_64bits_dispatch(const void *data, size_t len) __attribute__((weak));

static uint64_t hash(const void *data, size_t len)
{
	return XXH3_64bits_dispatch ? XXH3_64bits_dispatch(data, len) : XXH3_64bits(data, len);
}

/* The first frame header is added as a number, so that a long message is hashed where it lies. */
static uint32_t run_checksum(const char *key, uint64_t first_len, struct sc_span rest)
{
	return (uint32_t)(hash(rest.data, rest.len) + XXH3_64bits(key, SC_DS_RUN_KEY) + first_len);
}

void sc_ds_run_key(const struct sc_ds *ds, uint64_t sid, uint64_t at, uint64_t first_len,
		   struct sc_span rest, struct sc_ds_key *ret_key)
{
	char *key = ret_key->data;

	sc_put_be64(key, sid);
	sc_put_be64(key + 8, at);
	ret_key->len = SC_DS_RUN_KEY;
	if (!ds->checksums)
		return;
	sc_put_be(key + SC_DS_RUN_KEY, 4, (uint32_t)(SC_DS_FRAME_HEAD + rest.len));
	sc_put_be(key + SC_DS_RUN_KEY + 4, 4, run_checksum(key, first_len, rest));
	ret_key->len = SC_DS_CHECKED_RUN_KEY;
}

bool sc_ds_run_fetch(struct sc_span key, struct sc_span run)
{
	bool checked = key.len == SC_DS_CHECKED_RUN_KEY;

	/* With a damaged length, the run could reach beyond the file. */
	if (checked &&
	    (run.len < SC_DS_FRAME_HEAD || run.len != sc_get_be(key.data + SC_DS_RUN_KEY, 4)))
		return false;
	sc_kv_fetch(run);
	return !checked || sc_get_be(key.data + SC_DS_RUN_KEY + 4, 4) ==
				   run_checksum(key.data, sc_get_be(run.data, 4),
						sc_span_skip(run, SC_DS_FRAME_HEAD));
}

static uint32_t record_checksum(struct sc_span row)
{
	return (uint32_t)hash(row.data + RECORD_HEADER, row.len - RECORD_HEADER);
}

int sc_ds_record_put(struct sc_kv_txn *txn, const struct sc_ds_stream *stream, bool with_checksum,
		     struct sc_bytes *scratch, struct sc_err *err)
{
	static const char header[RECORD_HEADER] = { CHECKED_RECORD };

	sc_bytes_clear(scratch);
	if ((with_checksum && sc_bytes_put(scratch, header, sizeof(header)) < 0) ||
	    sc_ds_stream_encode(stream, scratch) < 0)
		return sc_err_nomem(err, "cannot store a stream");
	if (with_checksum)
		sc_put_be(scratch->data + 1, 4, record_checksum(sc_bytes_span(scratch)));
	return sc_kv_put(txn, SC_DS_STREAMS, SC_DS_KEY1(stream->sid), sc_bytes_span(scratch), err);
}

int sc_ds_record_read(uint64_t sid, struct sc_span row, struct sc_ds_stream *ret_stream,
		      struct sc_err *err)
{
	bool checked = row.len > RECORD_HEADER && row.data[0] == CHECKED_RECORD;
	/* Decoding comes first, because it confirms the length. */
	int rc = sc_ds_stream_decode(sc_span_skip(row, checked ? RECORD_HEADER : 0), ret_stream,
				     err);

	if (rc < 0)
		return rc;
	if (ret_stream->sid != sid ||
	    (checked && sc_get_be(row.data + 1, 4) != record_checksum(row)))
		return sc_ds_damaged(err, "its record is corrupt", sid);
	return 0;
}
