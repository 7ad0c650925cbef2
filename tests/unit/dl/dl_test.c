/* Loading a library, with the C math library as the example. */
#include "dl/dl.h"

#include "../check.h"

TEST(functions_are_resolved_and_failures_name_what_is_missing)
{
	double (*root)(double) = NULL, (*other)(double) = NULL;
	const struct sc_dl_symbol symbols[] = { { "sqrt", &root }, { "sc_absent", &other } };

	CHECK(!sc_dl_load("libm.so.6", symbols, 1));
	CHECK(root && root(9) == 3);
	CHECK(strstr(sc_dl_load("libm.so.6", symbols, 2), "sc_absent"));
	CHECK(strstr(sc_dl_load("libsc-absent.so", symbols, 1), "libsc-absent.so"));
}
