/* duckdb/api.c: find and load libduckdb. */
#include "duckdb/api.h"

#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/file.h"
#include "dl/dl.h"

#define LIBRARY "libduckdb.so"

struct sc_duckdb sc_duckdb;
static struct sc_err failure;

static bool find_installed(char ret_path[PATH_MAX])
{
	char program[PATH_MAX], bin[PATH_MAX];

	return realpath("/proc/self/exe", program) && sc_path_parent(program, bin) >= 0 &&
	       snprintf(ret_path, PATH_MAX, "%s/../lib/sc/" LIBRARY, bin) < PATH_MAX &&
	       access(ret_path, F_OK) == 0;
}

static void load(void)
{
#define SYMBOL(result, name, ...) { "duckdb_" #name, &sc_duckdb.name },
	static const struct sc_dl_symbol symbols[] = { SC_DUCKDB_EACH(SYMBOL) };
	const char *file = secure_getenv("SC_DUCKDB"), *why;
	bool given = file && *file;
	char path[PATH_MAX];

	/* dlopen would not look for a bare name in the working directory. */
	if (given ? realpath(file, path) != NULL : find_installed(path))
		file = path;
	else if (!given)
		file = LIBRARY;
	why = sc_dl_load(file, symbols, SC_COUNT(symbols));
	if (!why)
		return;
	sc_err_set(&failure, SC_E_CONFIG, "cannot load DuckDB", "%s", why);
	sc_err_next(&failure,
		    "%srun `make duckdb` in sc's source directory (then `make install`, if you "
		    "installed sc), or set SC_DUCKDB to the file " LIBRARY
		    " of DuckDB 1.5 or later",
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
