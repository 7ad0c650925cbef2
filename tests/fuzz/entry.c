/* Any bytes as a record of a replicated log's store: an accepted one encodes to the same bytes. */
#include <stdlib.h>

#include "log/replica/entry.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check(int rc, const struct sc_bytes *out, struct sc_span value)
{
	if (rc < 0 || !sc_span_equal(sc_bytes_span(out), value))
		abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct sc_span value = sc_span((const char *)data, size);
	struct sc_bytes out = { .max = size + 1024 };
	struct sc_revision revision = { .number = 0 };
	struct sc_entry entry;
	struct sc_base base;
	struct sc_run run;

	if (sc_entry_parse(value, &entry, NULL) == 0) {
		int rc = sc_entry_begin(&out, &entry);

		while (rc == 0 && sc_entry_next_run(&entry.runs, &run))
			rc = sc_entry_put_run(&out, &run);
		check(rc, &out, value);
	}
	if (sc_base_parse(value, &base, NULL) == 0)
		check(sc_base_put(&out, &base), &out, value);
	(void)sc_revision_update(&revision, value, NULL);
	sc_settings_done(&revision.settings);
	sc_bytes_done(&out);
	return 0;
}
