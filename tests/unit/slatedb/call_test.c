/* Errors of the library get the advice that fits them. */
#include "../check.h"
#include "slatedb/call.h"

/* SlateDB gives this error only if it wins a race, so its text stands in for it. */
TEST(a_clock_that_slatedb_refuses_gets_advice)
{
	struct sc_err err;
	struct sc_ffi_call call = { .tried = "cannot open", .url = "file:///store", .err = &err };

	sc_ffi_fail(&call, SC_E_CONFIG,
		    "Invalid error: invalid clock tick, must be monotonic. "
		    "last_tick=`1830047401075`, next_tick=`1798511534024`");
	CHECK(strstr(err.next, "synchronize the clocks"));
	sc_ffi_fail(&call, SC_E_CONFIG, "Invalid error: another reason");
	CHECK_STR(err.next, "");
}
