/* Numbers convert to the same bits as with the C library. */
#include "json/real.h"

#include <math.h>

#include "../check.h"

static void check_number(const char *text)
{
	double wide;
	float narrow;

	if (!sc_real_double(sc_span_str(text), &wide) ||
	    !sc_real_float(sc_span_str(text), &narrow) || wide != strtod(text, NULL) ||
	    narrow != strtof(text, NULL) || !signbit(wide) != (*text != '-'))
		FAIL("%s is converted wrongly", text);
}

TEST(edges)
{
	double value;

	check_number("-0");
	check_number("-1e-400");
	check_number("5e-324");
	check_number("1.7976931348623158e308");
	check_number("9007199254740993");
	/* As doubles, these are halfway between two floats. */
	check_number("16777217.000000000001");
	check_number("340282356779733661637539395458142568447.9");
	check_number("7.0064923216240854e-46");
	CHECK(!sc_real_double(SC_SPAN("true"), &value));
}

TEST(every_length_and_position_of_the_point)
{
	uint64_t state = 1;
	char digits[24], text[48];

	for (int i = 0; i < 20000; i++) {
		int whole = 1 + i % 17;

		state = state * 6364136223846793005u + 1442695040888963407u;
		snprintf(digits, sizeof(digits), "%020" PRIu64, state);
		snprintf(text, sizeof(text), "%.*s.%.*s", whole, digits, 1 + i % 19,
			 digits + whole);
		check_number(text);
	}
}
