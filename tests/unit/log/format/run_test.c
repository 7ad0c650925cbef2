/* Cutting runs by offset and size, with and without gaps between their offsets. */
#include "log/format/run.h"

#include "../../check.h"

#define DENSE ((struct sc_run){ SC_SPAN("[9,0]\n[10,1]\n[11,2]\n"), 9, 11, .rows = 3 })
#define SPARSE ((struct sc_run){ SC_SPAN("[2,0]\n[10,1]\n[30,2]\n"), 2, 30, .rows = 3 })

static bool is(struct sc_run run, const char *lines, uint64_t first, uint64_t last, uint64_t rows)
{
	return sc_span_is(run.lines, lines) && run.first == first && run.last == last &&
	       run.rows == rows;
}

TEST(drop_starts_at_the_next_row)
{
	struct sc_run dense = DENSE, sparse = SPARSE;

	sc_run_drop(&dense, 11);
	CHECK(is(dense, "[11,2]\n", 11, 11, 1));
	sc_run_drop(&sparse, 3);
	CHECK(is(sparse, "[10,1]\n[30,2]\n", 10, 30, 2));
	sc_run_drop(&sparse, 31);
	CHECK_INT(sparse.rows, 0);
}

TEST(truncate_excludes_the_end)
{
	struct sc_run run = SPARSE;

	sc_run_truncate(&run, 31);
	CHECK_INT(run.rows, 3);
	sc_run_truncate(&run, 30);
	CHECK(is(run, "[2,0]\n[10,1]\n", 2, 10, 2));
	sc_run_truncate(&run, 2);
	CHECK_INT(run.rows, 0);
}

TEST(take_returns_whole_lines_and_at_least_one)
{
	struct sc_run rest = SPARSE, run;

	sc_run_take(&rest, 1, &run);
	CHECK(is(run, "[2,0]\n", 2, 2, 1));
	sc_run_take(&rest, 13, &run);
	CHECK(is(run, "[10,1]\n", 10, 10, 1));
	sc_run_take(&rest, 0, &run);
	CHECK(is(run, "[30,2]\n", 30, 30, 1));
	CHECK_INT(rest.rows, 0);
}

TEST(offset_of_the_nth_row)
{
	CHECK_INT(sc_run_offset(&DENSE, 2), 11);
	CHECK_INT(sc_run_offset(&SPARSE, 0), 2);
	CHECK_INT(sc_run_offset(&SPARSE, 1), 10);
}
