/* The scanner's tests again, linked with scan_portable.c. */
// run: tags asan:release
/* NOLINTBEGIN(bugprone-suspicious-include) */
#include "scan_test.c"

#include "scan_property_test.c"
/* NOLINTEND(bugprone-suspicious-include) */
