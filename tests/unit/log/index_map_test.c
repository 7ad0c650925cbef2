/*
 * index_map_test: the address space that an index reserves. Goal: thousands of logs fit into any
 * address space, and each index can grow.
 */
#include "../check.h"

#include "log/log_internal.h"

#define MIB (UINT64_C(1) << 20)
#define GIB (UINT64_C(1) << 30)
#define UNLIMITED UINT64_MAX

TEST(a_large_address_space_gives_the_full_map)
{
	CHECK_INT(sc_index_map_bytes(UINT64_C(1) << 47, UNLIMITED, 0), 8 * GIB);
	CHECK_INT(sc_index_map_bytes(UINT64_C(1) << 48, UNLIMITED, GIB), 8 * GIB);
}

TEST(thousands_of_logs_fit_into_a_small_address_space)
{
	for (int bits = 39; bits <= 42; bits++) {
		uint64_t addresses = UINT64_C(1) << bits;
		uint64_t bytes = sc_index_map_bytes(addresses, UNLIMITED, MIB);

		CHECK(bytes >= 128 * MIB && 3000 * bytes < addresses);
	}
}

TEST(a_limit_counts_if_it_is_tighter)
{
	CHECK_INT(sc_index_map_bytes(UINT64_C(1) << 47, 2 * GIB, 0), 16 * MIB);
	CHECK_INT(sc_index_map_bytes(UINT64_C(1) << 39, 2 * GIB, 0), 16 * MIB);
	CHECK_INT(sc_index_map_bytes(UINT64_C(1) << 39, 1024 * GIB, 0), 144 * MIB);
}

TEST(a_large_index_can_still_grow)
{
	CHECK(sc_index_map_bytes(UINT64_C(1) << 47, UNLIMITED, 8 * GIB) >= 12 * GIB);
	CHECK(sc_index_map_bytes(UINT64_C(1) << 39, UNLIMITED, GIB) >= GIB + 128 * MIB);
}
