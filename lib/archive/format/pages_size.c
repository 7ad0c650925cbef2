/* pages_size.c: the sizes of an archive's list, which tests can shrink. Readers accept any. */
#include <stdlib.h>

#include "archive/format/format_internal.h"

struct sc_page_sizes sc_page_sizes(void)
{
#ifdef SC_TEST_HOOKS
	const char *setting = getenv("SC_TEST_PAGE_SEGMENTS");
	size_t segments = setting ? strtoul(setting, NULL, 10) : 0;

	if (segments)
		return (struct sc_page_sizes){ segments, segments, 1 };
#endif
	return (struct sc_page_sizes){ .flat_max = 32768, .page_max = 4096, .head_min = 64 };
}
