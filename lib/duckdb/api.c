/* duckdb/api.c: find and load libduckdb. */
#include "duckdb/api.h"

#include <limits.h>
#include <pthread.h>

#include "base/bytes.h"
#include "dl/dl.h"

#define LIBRARY "libduckdb.so"

struct sc_duckdb sc_duckdb;
static struct sc_err failure;

static void load(void)
{
#define SYMBOL(result, name, ...) { "duckdb_" #name, &sc_duckdb.name },
	static const struct sc_dl_symbol symbols[] = { SC_DUCKDB_EACH(SYMBOL) };
	static const struct sc_dl_symbol deprecated = { "duckdb_pending_prepared_streaming",
							&sc_duckdb.pending_prepared_streaming };
	char file[PATH_MAX];
	bool given = sc_dl_find("SC_DUCKDB", LIBRARY, file);
	const char *why = sc_dl_load(file, symbols, SC_COUNT(symbols));

	if (!why) {
		if (sc_dl_load(file, &deprecated, 1))
			sc_duckdb.pending_prepared_streaming = sc_duckdb.pending_prepared;
		return;
	}
	sc_err_set(&failure, SC_E_CONFIG, "cannot load DuckDB", "%s", why);
	sc_err_next(&failure,
		    "%srun `make duckdb` in sc's source directory (then `make install`, if you "
		    "installed sc), use the full archive instead of the core one, or set SC_DUCKDB "
		    "to the file " LIBRARY " of DuckDB " SC_DUCKDB_VERSIONS,
		    given ? "unset SC_DUCKDB and " : "");
}

int sc_duckdb_load(struct sc_err *err)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	pthread_once(&once, load);
	if (failure.code && err)
		*err = failure;
	return failure.code;
}

bool sc_duckdb_is_version_1(void)
{
	return strncmp(sc_duckdb.library_version(), "v1.", 3) == 0;
}
