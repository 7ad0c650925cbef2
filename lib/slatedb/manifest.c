/* slatedb/manifest.c: how far a database's tables reach, from the library's VersionedManifest. */
#include "slatedb/db_internal.h"

static void skip(struct sc_span *rest, size_t len)
{
	*rest = sc_span_skip(*rest, len < rest->len ? len : rest->len);
}

static void skip_bytes(struct sc_span *rest)
{
	sc_ffi_take_bytes(rest);
}

static void skip_optional_bytes(struct sc_span *rest)
{
	if (sc_ffi_take_int(rest, 1))
		skip_bytes(rest);
}

static void skip_list(struct sc_span *rest, void (*skip_item)(struct sc_span *rest))
{
	for (uint64_t count = sc_ffi_take_int(rest, 4); count > 0; count--)
		skip_item(rest);
}

static void skip_external_db(struct sc_span *rest)
{
	skip_bytes(rest);          /* path */
	skip_bytes(rest);          /* source checkpoint */
	skip_optional_bytes(rest); /* final checkpoint */
	skip_list(rest, skip_bytes);
}

static void skip_table_info(struct sc_span *rest)
{
	skip_optional_bytes(rest); /* first key */
	skip_optional_bytes(rest); /* last key */
	skip(rest, 32);            /* the extents of the index and the filter */
	if (sc_ffi_take_int(rest, 1))
		skip(rest, 4); /* compression */
	skip(rest, 24);        /* type, extent of the statistics, filter format */
}

static void skip_bound(struct sc_span *rest)
{
	skip_optional_bytes(rest);
	skip(rest, 1);
}

static void skip_table_view(struct sc_span *rest)
{
	skip_bytes(rest); /* the view's ID */
	skip_bytes(rest); /* the table's ID */
	skip_table_info(rest);
	skip(rest, 8); /* the table's size */
	if (sc_ffi_take_int(rest, 1)) {
		skip_bound(rest);
		skip_bound(rest);
	}
	skip(rest, 8); /* the view's size */
}

static void skip_sorted_run(struct sc_span *rest)
{
	skip(rest, 4); /* ID */
	skip_list(rest, skip_table_view);
	skip(rest, 8); /* size */
}

static void skip_tree(struct sc_span *rest)
{
	skip_optional_bytes(rest); /* what was compacted last */
	skip_list(rest, skip_table_view);
	skip_list(rest, skip_sorted_run);
}

static void skip_segment(struct sc_span *rest)
{
	skip_bytes(rest); /* prefix */
	skip_tree(rest);
}

static struct sc_slate_manifest parse(struct sc_span rest)
{
	struct sc_slate_manifest manifest = { .exists = sc_ffi_take_int(&rest, 1) };

	if (!manifest.exists)
		return manifest;
	skip(&rest, 24); /* its number, and two epochs */
	skip_list(&rest, skip_external_db);
	skip(&rest, 1);             /* initialized */
	skip_optional_bytes(&rest); /* the view that was compacted last */
	skip_tree(&rest);
	skip_list(&rest, skip_segment);
	skip(&rest, 8); /* the next WAL file */
	manifest.flushed_file = sc_ffi_take_int(&rest, 8);
	skip(&rest, 8); /* a time */
	manifest.flushed_sequence = sc_ffi_take_int(&rest, 8);
	return manifest;
}

int sc_slate_manifest_read(struct sc_ffi_call *call, const struct sc_place *place, uint64_t store,
			   struct sc_slate_manifest *ret_manifest)
{
	uint64_t builder = sc_slate_api.adminbuilder_new(sc_ffi_string(sc_slate_path(place)),
							 SC_FFI_CLONE(objectstore, store),
							 SC_FFI_INFALLIBLE);
	sc_ffi_status status = { 0 };
	sc_ffi_buffer latest = { 0 };
	uint64_t admin = sc_slate_api.adminbuilder_build(builder, &status);
	int rc = sc_ffi_check(call, &status);

	if (rc == 0)
		rc = sc_ffi_await_buffer(
			call, sc_slate_api.admin_read_manifest(admin, sc_ffi_int(1, false)),
			&latest);
	if (rc == 0)
		*ret_manifest = parse(sc_span(latest.data, latest.len));
	sc_ffi_free(&latest);
	return rc;
}
