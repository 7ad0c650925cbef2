/* containers_test: hash tables and arrays keep their items while they grow. */
#include "../check.h"
#include "base/err.h"
#include "base/sys.h"
#include "base/table.h"

TEST(a_table_can_be_emptied_while_iterating)
{
	struct sc_table_entry entries[200];
	struct sc_table table = { 0 };
	char keys[SC_COUNT(entries)];

	for (size_t count = 0; count <= SC_COUNT(entries); count++) {
		for (size_t i = 0; i < count; i++) {
			keys[i] = (char)i;
			sc_table_insert(&table, &entries[i], sc_span(&keys[i], 1));
		}
		for (struct sc_table_entry *e = sc_table_next(&table, NULL), *next; e; e = next) {
			next = sc_table_next(&table, e);
			CHECK(sc_table_find(&table, e->key) == e);
			sc_table_remove(&table, e);
			CHECK(!sc_table_find(&table, e->key));
		}
		CHECK_INT(table.count, 0);
	}
}

TEST(an_array_grows_and_refuses_an_overflow)
{
	size_t *items = NULL, cap = 0;

	for (size_t i = 0; i < 100; i++) {
		CHECK_INT(SC_ARRAY_RESERVE(items, cap, i + 1), 0);
		items[i] = i;
	}
	CHECK_INT(SC_ARRAY_RESERVE(items, cap, SIZE_MAX / 4), SC_E_NOMEM);
	for (size_t i = 0; i < 100; i++)
		CHECK_INT(items[i], i);
	free(items);
}
