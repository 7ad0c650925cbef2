/* iceberg/objects.c: the store, with names relative to the table. */
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/sys.h"
#include "iceberg/iceberg_internal.h"

const char *sc_iceberg_key(struct sc_iceberg *t, const char *name)
{
	char *end = stpcpy(t->key, t->prefix);

	snprintf(end, sizeof(t->key) - (size_t)(end - t->key), "%s", name);
	return t->key;
}

int sc_iceberg_put(struct sc_iceberg *t, const char *name, struct sc_span data, const char *only_if,
		   struct sc_store_info *ret_info, struct sc_err *err)
{
	return sc_store_put(t->store, sc_iceberg_key(t, name), data.data, data.len, only_if,
			    ret_info, err);
}

int sc_iceberg_delete(struct sc_iceberg *t, const char *name, struct sc_err *err)
{
	return sc_store_delete(t->store, sc_iceberg_key(t, name), err);
}

void sc_iceberg_remove_if_empty(struct sc_iceberg *t, const char *directory)
{
	const char *root = sc_store_folder(t->store);
	char path[PATH_MAX];

	if (root && snprintf(path, PATH_MAX, "%s/%s%s", root, t->prefix, directory) < PATH_MAX)
		rmdir(path);
}

int sc_iceberg_fence(struct sc_iceberg *t, struct sc_err *err)
{
	int rc = t->options.fence ? t->options.fence(t->options.arg, err) : 0;

	return rc < 0 ? rc : 0;
}

struct collector {
	struct sc_iceberg_listing *listing;
	struct sc_span directory; /* as a key */
	size_t prefix_len;
};

static int collect(void *arg, const struct sc_store_item *item, struct sc_err *err)
{
	const struct collector *c = arg;
	struct sc_iceberg_listing *l = c->listing;
	char *name = NULL;

	if (!sc_span_starts(sc_span_str(item->key), c->directory))
		return 0;
	if (SC_ARRAY_RESERVE(l->entries, l->cap, l->count + 1) == 0)
		name = sc_span_dup(sc_span_str(item->key + c->prefix_len));
	if (!name)
		return sc_err_nomem(err, "cannot list the table's files");
	l->entries[l->count++] = (struct sc_iceberg_entry){ name, item->modified_us };
	return 0;
}

int sc_iceberg_list(struct sc_iceberg *t, const char *directory, struct sc_iceberg_listing *listing,
		    struct sc_err *err)
{
	struct sc_store_listing what = { .prefix = sc_iceberg_key(t, directory), .folders = true };
	struct collector c = { listing, sc_span_str(what.prefix), strlen(t->prefix) };

	return sc_store_list(t->store, &what, collect, &c, err);
}

void sc_iceberg_listing_done(struct sc_iceberg_listing *listing)
{
	for (size_t i = 0; i < listing->count; i++)
		free(listing->entries[i].name);
	free(listing->entries);
}
