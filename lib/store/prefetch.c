/* store/prefetch.c: see store/prefetch.h. */
#include "store/prefetch.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/sys.h"
#include "store/background.h"
#include "store/store_internal.h"

#define PAUSE_MIN 4U
#define PAUSE_MAX 1024U

struct part {
	char *key;
	uint64_t at;
	size_t len;
	struct sc_download *download;
};

struct sc_prefetch {
	struct sc_store *store;
	bool opened; /* the background thread */
	struct part parts[SC_PREFETCH_RANGES_MAX];
	size_t count, bytes;
	unsigned pause;   /* calls of sc_prefetch_expect that are still to be ignored */
	unsigned penalty; /* the last pause; a failure doubles it, and a success subtracts one */
};

struct sc_prefetch *sc_prefetch_new(struct sc_store *store)
{
	struct sc_prefetch *p = store->ops->prepare ? sc_calloc(1, sizeof(*p)) : NULL;

	if (p)
		p->store = store;
	return p;
}

static bool covers(const struct part *part, const struct sc_prefetch_range *range)
{
	return part->at <= range->at && range->at + range->len <= part->at + part->len &&
	       strcmp(part->key, range->key) == 0;
}

static const struct part *find(const struct sc_prefetch *p, const struct sc_prefetch_range *range)
{
	for (size_t i = 0; i < p->count; i++)
		if (covers(&p->parts[i], range))
			return &p->parts[i];
	return NULL;
}

static void keep_only(struct sc_prefetch *p, const struct sc_prefetch_range *ranges, size_t count)
{
	size_t kept = 0;

	for (size_t i = 0; i < p->count; i++) {
		struct part part = p->parts[i];
		bool needed = false;

		for (size_t k = 0; k < count && !needed; k++)
			needed = covers(&part, &ranges[k]);
		if (needed) {
			p->parts[kept++] = part;
			continue;
		}
		p->bytes -= part.len;
		sc_background_drop(part.download);
		free(part.key);
	}
	p->count = kept;
}

void sc_prefetch_free(struct sc_prefetch *p)
{
	if (!p)
		return;
	keep_only(p, NULL, 0);
	if (p->opened)
		sc_background_close();
	free(p);
}

static bool start(struct sc_prefetch *p, const struct sc_prefetch_range *range)
{
	struct part part = { .at = range->at, .len = range->len };

	p->opened = p->opened || sc_background_open();
	if (!p->opened || p->count == SC_PREFETCH_RANGES_MAX)
		return false;
	part.key = sc_span_dup(sc_span_str(range->key));
	if (part.key)
		part.download = sc_background_start(p->store, part.key, part.at, part.len,
						    p->bytes);
	if (!part.download) {
		free(part.key);
		return false;
	}
	p->parts[p->count++] = part;
	p->bytes += part.len;
	return true;
}

void sc_prefetch_expect(struct sc_prefetch *p, const struct sc_prefetch_range *ranges, size_t count)
{
	if (p->pause) {
		p->pause--;
		return;
	}
	keep_only(p, ranges, count);
	for (size_t i = 0; i < count; i++)
		if (!find(p, &ranges[i]) && !start(p, &ranges[i]))
			break;
}

/* The bytes of PART, if they arrive and are of an object with SIZE and ETAG. */
static const char *await(const struct sc_prefetch *p, const struct part *part, uint64_t size,
			 char etag[SC_STORE_ETAG_SIZE])
{
	const struct sc_store_settings *settings = &p->store->settings;
	const struct sc_window window = { .at = part->at, .len = part->len };
	const struct sc_answer *answer = NULL;
	struct sc_store_info info;
	const char *data;

	sc_store_watch_begin(settings->watch, sc_store_url(p->store));
	data = sc_background_wait(part->download, settings, &answer);
	sc_store_watch_end(settings->watch, data ? 0 : SC_E_UNAVAILABLE);
	if (!data || !sc_fetch_is_window(answer, &window, &info) || answer->into_len != part->len)
		return NULL;
	if (info.size != size || (etag[0] && strcmp(etag, info.etag) != 0))
		return NULL;
	memcpy(etag, info.etag, sizeof(info.etag));
	return data;
}

/* The server or the network may be overloaded, so the reader's own requests get them alone. */
static void back_off(struct sc_prefetch *p)
{
	keep_only(p, NULL, 0);
	p->penalty = MIN(MAX(2 * p->penalty, PAUSE_MIN), PAUSE_MAX);
	p->pause = p->penalty;
}

size_t sc_prefetch_read(struct sc_prefetch *p, const struct sc_prefetch_range *range,
			char etag[SC_STORE_ETAG_SIZE], void *ret_data)
{
	size_t done = 0;

	while (done < range->len) {
		const struct sc_prefetch_range byte = { range->key, range->size, range->at + done,
							1 };
		const struct part *part = find(p, &byte);
		const char *data = part ? await(p, part, range->size, etag) : NULL;
		size_t len;

		if (part && !data)
			back_off(p);
		if (!data)
			break;
		len = MIN(range->len - done, part->at + part->len - byte.at);
		memcpy((char *)ret_data + done, data + (byte.at - part->at), len);
		done += len;
		if (p->penalty)
			p->penalty--;
	}
	return done;
}
