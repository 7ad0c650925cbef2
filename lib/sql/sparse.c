/* sparse.c: downloads the extents of a file that a scan needs and the cache lacks. */
#include "sql/sparse.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/file.h"
#include "store/prefetch.h"
#include "table/extents.h"

#define TAIL_GUESS_BYTES (64U << 10)
#define REQUESTS_AHEAD 16
#define REQUEST_COST_BYTES (32U << 10) /* as which each counts against a whole download */

struct copy {
	const struct sc_sql_cache *cache;
	const struct sc_sql_cache_object *file;
	int fd;
	struct sc_bytes end; /* the last bytes of the file */
	struct sc_extents extents;
	char *buffer;                       /* for one request */
	struct sc_prefetch_range *requests; /* each for adjacent extents */
	size_t request_count, request_capacity;
};

typedef bool reader(const struct copy *c, uint64_t at, size_t len, char *ret_data);

static bool read_cached(const struct copy *c, uint64_t at, size_t len, char *ret_data)
{
	return pread(c->fd, ret_data, len, (off_t)at) == (ssize_t)len;
}

static bool read_remote(const struct copy *c, uint64_t at, size_t len, char *ret_data)
{
	struct sc_store_info info;
	struct sc_err ignored;
	size_t got;

	return sc_store_range(c->file->store, c->file->key, NULL, at, len, ret_data, &got, &info,
			      &ignored) == 0 &&
	       got == len && info.size == c->file->size;
}

static bool store(const struct copy *c, uint64_t at, struct sc_span data)
{
	return sc_pwrite_all(c->fd, data.data, data.len, (off_t)at, c->file->key, NULL) == 0;
}

/* Returns the verified tail, or an empty one. */
static struct sc_span read_tail(struct copy *c, reader *read_bytes, uint64_t first)
{
	struct sc_bytes *end = &c->end;
	size_t size = TAIL_GUESS_BYTES;
	struct sc_span tail;

	sc_bytes_clear(end);
	while (size > end->len) {
		size_t more = size - end->len;

		if (size > c->file->size || sc_bytes_reserve(end, more) < 0)
			return SC_SPAN("");
		memmove(end->data + more, end->data, end->len);
		if (!read_bytes(c, c->file->size - size, more, end->data))
			return SC_SPAN("");
		end->len = size;
		size = sc_extents_tail_size(sc_bytes_span(end));
	}
	tail = sc_span_skip(sc_bytes_span(end), end->len - size);
	return sc_extents_read(tail, c->file->size, first, &c->extents) ? tail : SC_SPAN("");
}

static bool load_extents(struct copy *c, uint64_t first)
{
	struct sc_span tail = read_tail(c, read_cached, first);

	if (tail.len)
		return true;
	tail = read_tail(c, read_remote, first);
	return tail.len && store(c, c->file->size - tail.len, tail);
}

static bool has_id(const struct sc_iceberg_field *fields, size_t count, uint32_t id)
{
	for (size_t i = 0; i < count; i++)
		if ((uint32_t)fields[i].id == id ||
		    has_id(fields[i].children, fields[i].child_count, id))
			return true;
	return false;
}

static bool add_request(struct copy *c, uint64_t at, size_t len)
{
	if (c->request_count) {
		struct sc_prefetch_range *last = &c->requests[c->request_count - 1];

		if (last->at + last->len == at && last->len + len <= SC_EXTENT_BYTES_MAX) {
			last->len += len;
			return true;
		}
	}
	if (SC_ARRAY_RESERVE(c->requests, c->request_capacity, c->request_count + 1) < 0)
		return false;
	c->requests[c->request_count++] = (struct sc_prefetch_range){
		.key = c->file->key, .size = c->file->size, .at = at, .len = len
	};
	return true;
}

/* False if the whole file is the better download. */
static bool plan_requests(struct copy *c, struct sc_sparse_fields fields)
{
	uint64_t at = 0, missing_bytes = 0;

	for (size_t i = 0; i < c->extents.count; i++) {
		struct sc_extent_entry entry = sc_extents_get(&c->extents, i);
		bool needed = !entry.field_id || has_id(fields.items, fields.count, entry.field_id);

		if (needed && !(read_cached(c, at, entry.size, c->buffer) &&
				sc_extents_match(entry, c->buffer))) {
			missing_bytes += entry.size;
			if (!add_request(c, at, entry.size) ||
			    missing_bytes + c->request_count * REQUEST_COST_BYTES >
				    c->file->size / 2)
				return false;
		}
		at += entry.size;
	}
	return true;
}

/* Fills the buffer with request INDEX, and starts the following ones. */
static bool receive(struct copy *c, struct sc_prefetch *prefetch, size_t index)
{
	const struct sc_prefetch_range *request = &c->requests[index];
	char etag[SC_STORE_ETAG_SIZE] = "";

	if (prefetch) {
		sc_prefetch_expect(prefetch, request,
				   MIN(c->request_count - index, REQUESTS_AHEAD));
		if (sc_prefetch_read(prefetch, request, etag, c->buffer) == request->len)
			return true;
	}
	return read_remote(c, request->at, request->len, c->buffer);
}

static bool download(struct copy *c)
{
	struct sc_prefetch *prefetch = sc_prefetch_new(c->file->store);
	size_t extent = 0;
	uint64_t at = 0;
	bool ok = true;

	for (size_t i = 0; ok && i < c->request_count; i++) {
		const struct sc_prefetch_range *request = &c->requests[i];

		c->cache->progress(c->cache->arg, request->at + request->len - at);
		ok = receive(c, prefetch, i);
		while (ok && at < request->at + request->len) {
			struct sc_extent_entry entry = sc_extents_get(&c->extents, extent++);

			if (at >= request->at)
				ok = sc_extents_match(entry, c->buffer + (at - request->at));
			at += entry.size;
		}
		ok = ok && store(c, request->at, sc_span(c->buffer, request->len));
	}
	sc_prefetch_free(prefetch);
	return ok;
}

int sc_sparse_open(const struct sc_sql_cache *cache, const struct sc_sql_cache_object *file,
		   uint64_t first, struct sc_sparse_fields fields)
{
	struct copy c = { .cache = cache, .file = file, .end.max = SC_EXTENTS_TAIL_MAX };

	c.fd = file->size < SC_EXTENTS_FILE_MIN ? -1 : sc_sql_cache_open_sparse(cache, file);
	if (c.fd < 0)
		return -1;
	c.buffer = sc_malloc(SC_EXTENT_BYTES_MAX);
	if (!c.buffer || !load_extents(&c, first) || !plan_requests(&c, fields) || !download(&c)) {
		char path[PATH_MAX];

		if (sc_sql_cache_sparse_path(cache, file, path))
			sc_sys_unlink(path);
		sc_close(&c.fd);
	}
	sc_bytes_done(&c.end);
	free(c.requests);
	free(c.buffer);
	return c.fd;
}

/* DuckDB caches footers by the descriptor's number, so no other file may get it. */
void sc_sparse_close(int *fd)
{
	int filler = *fd < 0 ? -1 : open("/", O_PATH | O_CLOEXEC);

	if (filler >= 0)
		dup3(filler, *fd, O_CLOEXEC);
	sc_close(&filler);
	*fd = -1;
}
