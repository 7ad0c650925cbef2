/*
 * archive_blocks.c: blocks of a journal in the archive, read by ranges.
 *
 * An object is a piece of one journal as it lay there: whole blocks, back to back, which end with a
 * commit. It is read a window at a time; every later range is held against the ETag of the first.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "archive/forecast.h"

#define TRIED "cannot read"
#define WINDOW SC_FORECAST_CHUNK

struct sc_archive_blocks {
	struct sc_store *store;
	struct sc_forecast *ahead;
	struct sc_archive_item item;
	char key[SC_ARCHIVE_KEY];
	char etag[SC_STORE_ETAG_SIZE];
	char name[1024]; /* for messages */
	uint64_t size;   /* of the object */
	uint64_t at;     /* of what is in BUF */
	size_t len, cap;
	char *buf;
	uint64_t pos; /* of the next block */
	struct sc_hash hash;
	uint64_t last_good;
	uint64_t sealed; /* where the first segment with any of its rows begins, or a later one */
	bool begun;
};

/* As sc_store_range, from the next block into the buffer. */
static int read_window(struct sc_archive_blocks *b, size_t want, size_t *ret_len,
		       struct sc_store_info *ret_info, struct sc_err *err)
{
	memcpy(ret_info->etag, b->etag, sizeof(b->etag));
	ret_info->size = b->item.bytes;
	*ret_len = sc_forecast_read(b->ahead, b->pos, want, ret_info->etag, b->buf);
	if (*ret_len == want || (*ret_len && b->pos + *ret_len == b->item.bytes))
		return 0;
	return sc_store_range(b->store, b->key, b->etag, b->pos, want, b->buf, ret_len, ret_info,
			      err);
}

/* NEED bytes at the next block, or as many as there are: the first call tells the size. */
static int fill(struct sc_archive_blocks *b, size_t need, struct sc_err *err)
{
	size_t want = need > WINDOW ? need : WINDOW, got = 0;
	struct sc_store_info info;
	int rc;

	if (b->pos >= b->at && b->pos - b->at <= b->len && b->len - (b->pos - b->at) >= need)
		return 0;
	if (b->begun && want > b->size - b->pos)
		want = (size_t)(b->size - b->pos);
	if (want > b->cap) {
		char *buf = sc_malloc(want);

		if (!buf)
			return sc_err_nomem(err, TRIED);
		free(b->buf);
		b->buf = buf;
		b->cap = want;
	}
	b->len = 0;
	b->at = b->pos;
	if (want == 0)
		return 0;
	rc = read_window(b, want, &got, &info, err);
	if (rc == SC_E_DATA)
		return sc_archive_blocks_damaged(b, "the server withholds its contents", err);
	if (rc < 0)
		return rc;
	if (!b->begun) {
		memcpy(b->etag, info.etag, sizeof(b->etag));
		b->size = info.size;
		b->begun = true;
	}
	b->len = got;
	return 0;
}

int sc_archive_blocks_open(struct sc_archive *archive, const struct sc_archive_item *item,
			   struct sc_forecast *ahead, struct sc_archive_blocks **ret_blocks,
			   struct sc_err *err)
{
	struct sc_archive_blocks *b = sc_calloc(1, sizeof(*b));
	const size_t segment = sc_archive_item_of(archive, item->first);
	int rc;

	if (!b)
		return sc_err_nomem(err, TRIED);
	b->store = archive->store;
	b->item = *item;
	b->sealed = segment < archive->count ? archive->items[segment].first : UINT64_MAX;
	b->ahead = ahead;
	sc_forecast_enter(ahead, SC_FORECAST_SHIPPED, item);
	b->last_good = item->first - 1;
	sc_archive_key(archive, item, b->key);
	snprintf(b->name, sizeof(b->name), "%s/%s", sc_store_url(archive->store), b->key);
	rc = fill(b, SC_BLOCK_HEAD, err);
	if (rc < 0) {
		sc_archive_blocks_close(b);
		return rc;
	}
	*ret_blocks = b;
	return 0;
}

void sc_archive_blocks_close(struct sc_archive_blocks *b)
{
	if (!b)
		return;
	free(b->buf);
	free(b);
}

const char *sc_archive_blocks_name(const struct sc_archive_blocks *b)
{
	return b->name;
}

int sc_archive_blocks_damaged(const struct sc_archive_blocks *b, const char *what,
			      struct sc_err *err)
{
	const uint64_t last = b->sealed > b->last_good + 1 ? MIN(b->sealed - 1, b->item.last)
							   : b->item.last;

	sc_err_set(err, SC_E_DATA, TRIED, "%s at byte %llu; the last good offset is %llu", what,
		   (unsigned long long)b->pos, (unsigned long long)b->last_good);
	sc_err_on(err, "file", b->name);
	sc_err_next(err,
		    "replace the file with an intact copy, or continue after it with --from %llu",
		    (unsigned long long)last + 1);
	sc_err_field_str(err, "file", b->name);
	sc_err_field_u64(err, "position", b->pos);
	sc_err_field_u64(err, "last_good", b->last_good);
	if (b->last_good < b->item.last)
		sc_err_range(err, b->last_good + 1, last);
	return SC_E_DATA;
}

int sc_archive_blocks_next(struct sc_archive_blocks *b, struct sc_block *ret_block,
			   const char **ret_data, struct sc_err *err)
{
	struct sc_block block;
	const char *data;
	int rc;

	if (b->pos == b->size) {
		if (b->last_good != b->item.last)
			return sc_archive_blocks_damaged(
				b, "its last offset does not match its name", err);
		return 0;
	}
	rc = fill(b, SC_BLOCK_HEAD, err);
	if (rc < 0)
		return rc;
	data = b->buf + (b->pos - b->at);
	if (b->size - b->pos < SC_BLOCK_HEAD || b->len - (b->pos - b->at) < SC_BLOCK_HEAD ||
	    !sc_block_parse(data, &block) || sc_block_size(&block) > b->size - b->pos)
		return sc_archive_blocks_damaged(b, "no valid block begins here", err);
	rc = fill(b, sc_block_size(&block), err);
	if (rc < 0)
		return rc;
	data = b->buf + (b->pos - b->at);
	if (b->len - (b->pos - b->at) < sc_block_size(&block) || !sc_block_check(data, &block))
		return sc_archive_blocks_damaged(b, "the block's checksum does not match", err);
	if (b->pos && !sc_hash_same(&block.prev, &b->hash))
		return sc_archive_blocks_damaged(b, "the chain is broken", err);
	if (block.rows && (block.first <= b->last_good || block.last > b->item.last))
		return sc_archive_blocks_damaged(b, "its offsets do not match its name", err);
	b->hash = block.hash;
	b->pos += sc_block_size(&block);
	if (block.rows)
		b->last_good = block.last;
	*ret_block = block;
	*ret_data = data;
	return 1;
}

int sc_archive_blocks_chain(struct sc_archive *archive, const struct sc_archive_item *item,
			    struct sc_hash *ret_hash, struct sc_err *err)
{
	struct sc_archive_blocks *b = NULL;
	struct sc_block block;
	const char *data;
	int rc = sc_archive_blocks_open(archive, item, NULL, &b, err);

	while (b && (rc = sc_archive_blocks_next(b, &block, &data, err)) == 1)
		*ret_hash = b->hash;
	sc_archive_blocks_close(b);
	return rc;
}

int sc_archive_rows_shipped(struct sc_archive *archive, uint64_t from, uint64_t end,
			    uint64_t *ret_rows, struct sc_err *err)
{
	const struct sc_archive_items *ships = &archive->ships;
	struct sc_archive_blocks *blocks;
	struct sc_block block;
	const char *data;
	uint64_t rows = 0;
	int rc = 0;

	for (size_t j = sc_archive_at(ships->items, ships->count, from);
	     rc >= 0 && j < ships->count && ships->items[j].first < end; j++) {
		blocks = NULL;
		rc = sc_archive_blocks_open(archive, &ships->items[j], NULL, &blocks, err);
		while (rc >= 0 && (rc = sc_archive_blocks_next(blocks, &block, &data, err)) == 1) {
			struct sc_run run = sc_block_run(&block, data);

			if (!block.rows || block.last < from || block.first >= end)
				continue;
			sc_run_drop(&run, from);
			sc_run_truncate(&run, end);
			rows += run.rows;
			from = run.rows ? run.last + 1 : from;
		}
		/* Its offsets stand in. If they have a gap, the count is too high, and matches nothing. */
		if (rc == SC_E_DATA) {
			uint64_t next = MIN(ships->items[j].last + 1, end);

			rows += next - MIN(MAX(from, ships->items[j].first), next);
			from = MAX(from, next);
			rc = 0;
		}
		sc_archive_blocks_close(blocks);
	}
	*ret_rows = rows;
	return rc < 0 ? rc : 0;
}
