/* archive/owner/rebuild.c: see archive/owner/rebuild.h. */
#include "archive/owner/rebuild.h"

#include <errno.h>
#include <sys/mman.h>

#include "base/file.h"

#define TRIED "cannot rebuild a segment"
#define NAME "memory"

struct rebuild {
	struct sc_archive *archive;
	const struct sc_archive_item *item;
	struct sc_segment_writer *writer;
	struct sc_segment_tie tie; /* up to the last block; without a journal before the first */
	struct sc_bytes facts;     /* the sources, producers and notes so far */
	bool complete;
};

/* The order of a log's checkpoint, so that the segment gets the bytes of the lost one. */
static int compare_facts(const struct sc_ext *a, const struct sc_ext *b)
{
	if (a->kind != b->kind)
		return (int)a->kind - (int)b->kind;
	return a->kind == SC_EXT_NOTE ? sc_span_compare(&a->note.name, &b->note.name)
				      : sc_span_compare(&a->name, &b->name);
}

/* Puts FACT, which is encoded as BYTES, in its place, where it replaces an earlier value. */
static int set_fact(struct sc_bytes *facts, const struct sc_ext *fact, struct sc_span bytes)
{
	struct sc_span rest = sc_bytes_span(facts);
	size_t at = 0, old_len = 0, tail_len;
	struct sc_ext old;
	int order = 1;

	while (sc_ext_next(&rest, &old) && (order = compare_facts(fact, &old)) > 0)
		at = facts->len - rest.len;
	if (order == 0)
		old_len = facts->len - rest.len - at;
	if (bytes.len > old_len && sc_bytes_reserve(facts, bytes.len - old_len) < 0)
		return -1;
	tail_len = facts->len - at - old_len;
	memmove(facts->data + at + bytes.len, facts->data + at + old_len, tail_len);
	memcpy(facts->data + at, bytes.data, bytes.len);
	facts->len = at + bytes.len + tail_len;
	return 0;
}

static int learn_facts(struct sc_bytes *facts, struct sc_span exts, struct sc_err *err)
{
	struct sc_ext ext;

	for (const char *start = exts.data; sc_ext_next(&exts, &ext); start = exts.data) {
		if (ext.kind == SC_EXT_ANCHOR || ext.kind == SC_EXT_SCHEMA)
			continue;
		if (set_fact(facts, &ext, sc_span(start, (size_t)(exts.data - start))) < 0)
			return sc_err_nomem(err, TRIED);
	}
	return 0;
}

/* BLOCK has no rows. */
static void begin_journal(struct rebuild *b, const struct sc_block *block, struct sc_span exts)
{
	struct sc_ext ext;

	if (!sc_ext_next(&exts, &ext) || ext.kind != SC_EXT_ANCHOR)
		return;
	if (!b->tie.journal)
		b->tie = (struct sc_segment_tie){ .before = block->prev,
						  .rows_before = ext.anchor.rows,
						  .bytes_before = ext.anchor.bytes };
	b->tie.journal = block->first;
	b->tie.journal_end = 0;
	sc_bytes_clear(&b->facts);
}

static int add_block(struct rebuild *b, const struct sc_block *block, const char *data,
		     struct sc_err *err)
{
	struct sc_run run = sc_block_run(block, data);
	int rc;

	/* A piece may repeat blocks. After a real break, no block follows and none completes it. */
	if (b->tie.journal && !sc_hash_same(&block->prev, &b->tie.after))
		return 0;
	if (!block->rows)
		begin_journal(b, block, sc_block_exts(block, data));
	else if (!b->tie.next && block->first != b->item->first)
		b->tie.journal = 0; /* this is a journal of another segment */
	if (!b->tie.journal)
		return 0;
	b->tie.after = block->hash;
	b->tie.commit = block->commit;
	b->tie.journal_end += sc_block_size(block);
	rc = learn_facts(&b->facts, sc_block_exts(block, data), err);
	if (rc < 0 || !block->rows)
		return rc;
	b->tie.next = block->last + 1;
	b->complete = block->last == b->item->last && !block->more;
	run.appended_us = sc_log_time(b->archive->log, run.last, run.appended_us);
	return sc_segment_write_add(b->writer, &run, err);
}

static int add_piece(struct rebuild *b, const struct sc_archive_item *piece, struct sc_err *err)
{
	struct sc_archive_blocks *blocks = NULL;
	struct sc_block block;
	const char *data;
	int rc = sc_archive_blocks_open(b->archive, piece, NULL, &blocks, err);

	while (rc == 0 && !b->complete &&
	       (rc = sc_archive_blocks_next(blocks, &block, &data, err)) == 1)
		rc = add_block(b, &block, data, err);
	sc_archive_blocks_close(blocks);
	return rc;
}

static int write_segment(struct rebuild *b, int fd, struct sc_err *err)
{
	const struct sc_settings *settings = sc_settings_of(b->archive->log);
	const struct sc_span text = sc_settings_schema_at(settings, b->item->first).text;
	const struct sc_archive_items *ships = &b->archive->ships;
	struct sc_segment_begin begin = { .fd = fd,
					  .name = NAME,
					  .stream_id = settings->stream_id };
	struct sc_schema *schema = NULL;
	struct sc_segment_info info;
	int rc = text.len ? sc_schema_parse(text, &schema, err) : 0;

	begin.schema = schema;
	if (rc == 0)
		rc = sc_segment_write_begin(&begin, &b->writer, err);
	for (size_t i = sc_archive_at(ships->items, ships->count, b->item->first);
	     rc == 0 && !b->complete && i < ships->count && ships->items[i].first <= b->item->last;
	     i++)
		rc = add_piece(b, &ships->items[i], err);
	b->tie.checkpoint = sc_bytes_span(&b->facts);
	if (rc == 0 && b->complete)
		rc = sc_segment_write_finish(b->writer, &b->tie, &info, err);
	sc_segment_write_free(b->writer);
	sc_schema_free(schema);
	return rc;
}

int sc_rebuilt_open(struct sc_archive *archive, const struct sc_archive_item *item,
		    struct sc_rebuilt *ret_rebuilt, struct sc_err *err)
{
	struct rebuild b = { .archive = archive, .item = item, .facts.max = SC_BLOCK_EXT_MAX };
	struct sc_err why;
	int fd, rc;

	if (sc_archive_shipped_reach(archive, item->first) <= item->last)
		return 0;
	fd = memfd_create("sc-rebuild", MFD_CLOEXEC);
	if (fd < 0)
		return sc_err_sys(err, SC_E_IO, errno, TRIED);
	rc = write_segment(&b, fd, &why);
	sc_bytes_done(&b.facts);
	if (rc == 0 && b.complete)
		rc = sc_segment_verify_fd(fd, NAME, &why);
	if (rc == 0 && b.complete)
		rc = sc_segment_open_fd(fd, NAME, &ret_rebuilt->segment, &why);
	if (rc == 0 && b.complete) {
		ret_rebuilt->fd = fd;
		return 1;
	}
	sc_close(&fd);
	return sc_archive_tolerate(rc, &why, err);
}

void sc_rebuilt_close(struct sc_rebuilt *rebuilt)
{
	if (!rebuilt->segment)
		return;
	sc_segment_close(rebuilt->segment);
	rebuilt->segment = NULL;
	sc_close(&rebuilt->fd);
}
