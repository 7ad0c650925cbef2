/* slatedb/value.c: see slatedb/value.h. */
#include "slatedb/value.h"

#include <stdlib.h>
#include <zstd.h>

#include "base/endian.h"
#include "base/sys.h"

#define COMPRESS_FROM_BYTES 1024
#define LEVEL 1

static bool looks_compressed(struct sc_span bytes)
{
	return bytes.len >= 4 && sc_get_le32(bytes.data) == ZSTD_MAGICNUMBER;
}

int sc_slate_value_encode(struct sc_span value, struct sc_span *ret_stored, char **ret_memory,
			  struct sc_err *err)
{
	bool ambiguous = looks_compressed(value);
	size_t len = ZSTD_compressBound(value.len);
	char *frame = NULL;

	if (ambiguous || value.len >= COMPRESS_FROM_BYTES) {
		frame = sc_malloc(len);
		if (frame)
			len = ZSTD_compress(frame, len, value.data, value.len, LEVEL);
		if (!frame || ZSTD_isError(len)) {
			free(frame);
			return sc_err_nomem(err, "cannot write to the store");
		}
	}
	*ret_stored = frame && (ambiguous || len < value.len) ? sc_span(frame, len) : value;
	*ret_memory = frame;
	return 0;
}

int sc_slate_value_decode(struct sc_span stored, struct sc_span *ret_value, char **ret_memory,
			  struct sc_err *err)
{
	struct sc_span value = stored;
	char *memory = NULL;

	if (looks_compressed(stored)) {
		unsigned long long len = ZSTD_getFrameContentSize(stored.data, stored.len);
		bool valid = len > 0 && len <= INT32_MAX; /* its error values are larger */

		memory = valid ? sc_malloc(len) : NULL;
		if (valid && !memory)
			return sc_err_nomem(err, "cannot read the store");
		if (!valid || ZSTD_decompress(memory, len, stored.data, stored.len) != len) {
			free(memory);
			return sc_err_set(err, SC_E_DATA, "cannot read the store",
					  "a compressed value is corrupt");
		}
		value = sc_span(memory, len);
	}
	*ret_value = value;
	*ret_memory = memory;
	return 0;
}
