/* slatedb/location.c: see slatedb/location.h. */
#include "slatedb/location.h"

#include "base/hex.h"
#include "slatedb/db_internal.h"

#define UNCHANGED "/ !$&'()+,-.:;=@_" /* by PathPart of Rust's object_store */

static int encode_again(const char *url, char ret_url[SC_STORE_URL_SIZE], struct sc_err *err)
{
	char buffer[SC_STORE_URL_SIZE];
	struct sc_bytes path = sc_bytes_fixed(buffer, sizeof(buffer));
	struct sc_bytes out = sc_bytes_fixed(ret_url, SC_STORE_URL_SIZE);
	struct sc_place place;
	struct sc_span given;
	int rc = sc_place_parse(url, &place, err);

	if (rc < 0)
		return rc;
	given = place.kind == SC_PLACE_WEB ? SC_SPAN("") : sc_span_str(sc_slate_path(&place));
	rc = sc_percent_encode(&path, given, UNCHANGED);
	if (rc == 0 && path.len == given.len)
		rc = sc_bytes_puts(&out, url);
	else if (rc == 0 && place.kind == SC_PLACE_S3)
		rc = sc_bytes_putf(&out, "s3://%s/%.*s", place.bucket, (int)path.len, path.data);
	else if (rc == 0 && (rc = sc_bytes_puts(&out, "file://")) == 0)
		rc = sc_place_encode(&out, sc_bytes_span(&path), true);
	sc_place_done(&place);
	if (rc < 0 || sc_bytes_putc(&out, '\0') < 0)
		return sc_err_set(err, SC_E_USAGE, "cannot open the store", "its URL is too long");
	return 0;
}

int sc_slate_locate(const char *url, struct sc_slate_location *ret_location, struct sc_err *err)
{
	int rc = encode_again(url, ret_location->manifests, err);

	if (rc == 0)
		rc = encode_again(ret_location->manifests, ret_location->data, err);
	return rc < 0 ? rc : strcmp(url, ret_location->data) != 0;
}
