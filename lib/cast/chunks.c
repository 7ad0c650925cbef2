/* cast/chunks.c: an unordered array, since one linear search serves a whole chunk of frames. */
#include "cast/chunks.h"

#include <malloc.h>
#include <stdlib.h>

#include "base/err.h"
#include "base/sys.h"
#include "json/line.h"
#include "net/ws/frame.h"

#define TRIM_BYTES (256u << 10)

static void evict(struct sc_chunks *cache, size_t slot)
{
	cache->bytes -= cache->items[slot].frames.cap;
	sc_bytes_done(&cache->items[slot].frames);
	cache->items[slot] = cache->items[--cache->count];
}

static size_t least_recent(const struct sc_chunks *cache)
{
	size_t slot = 0;

	for (size_t i = 1; i < cache->count; i++)
		if (cache->items[i].used < cache->items[slot].used)
			slot = i;
	return slot;
}

int sc_chunks_add(struct sc_chunks *cache, struct sc_chunk *chunk)
{
	while (cache->count == SC_CHUNKS_MAX ||
	       (cache->count && cache->bytes + chunk->frames.cap > SC_CHUNKS_BYTES))
		evict(cache, least_recent(cache));
	if (SC_ARRAY_RESERVE(cache->items, cache->cap, cache->count + 1) < 0) {
		sc_bytes_done(&chunk->frames);
		return SC_E_NOMEM;
	}
	chunk->id = chunk->used = ++cache->clock;
	cache->items[cache->count++] = *chunk;
	cache->bytes += chunk->frames.cap;
	if (cache->peak_bytes < cache->bytes)
		cache->peak_bytes = cache->bytes;
	return 0;
}

static bool covers(const struct sc_chunk *chunk, uint64_t offset, bool triples)
{
	return chunk->from <= offset && offset < chunk->next && chunk->triples == triples;
}

/* Chunks may overlap. The one that starts last has the fewest frames to skip. */
static struct sc_chunk *search(struct sc_chunks *cache, uint64_t offset, bool triples)
{
	struct sc_chunk *best = NULL;

	for (size_t i = 0; i < cache->count; i++) {
		struct sc_chunk *chunk = &cache->items[i];

		if (covers(chunk, offset, triples) && (!best || chunk->from > best->from))
			best = chunk;
	}
	return best;
}

bool sc_chunks_find(struct sc_chunks *cache, uint64_t offset, bool triples,
		    struct sc_chunk_hint *hint, struct sc_chunk_view *ret_view)
{
	struct sc_chunk *chunk;
	struct sc_span frames;

	if (hint->slot < cache->count && cache->items[hint->slot].id == hint->id &&
	    offset >= hint->offset && covers(&cache->items[hint->slot], offset, triples)) {
		chunk = &cache->items[hint->slot];
	} else {
		chunk = search(cache, offset, triples);
		if (!chunk)
			return false;
		*hint = (struct sc_chunk_hint){ .id = chunk->id,
						.slot = (size_t)(chunk - cache->items) };
	}
	for (;;) {
		size_t header, len;

		frames = sc_span_skip(sc_bytes_span(&chunk->frames), hint->skipped_bytes);
		len = (size_t)sc_frame_payload_len((const unsigned char *)frames.data, &header);
		if (sc_line_offset(sc_span(frames.data + header, len)) >= offset)
			break;
		hint->skipped_bytes += header + len;
		hint->skipped_count++;
	}
	hint->offset = offset;
	chunk->used = ++cache->clock;
	*ret_view = (struct sc_chunk_view){ frames, chunk->count - hint->skipped_count,
					    chunk->next };
	return true;
}

void sc_chunks_expire(struct sc_chunks *cache)
{
	for (size_t i = cache->count; i > 0; i--)
		if (cache->items[i - 1].used <= cache->expired_at)
			evict(cache, i - 1);
	cache->expired_at = cache->clock;
	/* Freed chunks lie between live allocations, where free() alone keeps them resident. */
	if (cache->peak_bytes >= 2 * cache->bytes + TRIM_BYTES) {
		(void)malloc_trim(0);
		cache->peak_bytes = cache->bytes;
	}
}

void sc_chunks_clear(struct sc_chunks *cache)
{
	while (cache->count)
		evict(cache, cache->count - 1);
	free(cache->items);
	cache->items = NULL;
	cache->cap = 0;
}
