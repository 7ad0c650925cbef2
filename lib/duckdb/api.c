/* duckdb/api.c: find and load libduckdb. */
#include "duckdb/api.h"

#include <errno.h>
#include <limits.h>
#include <pthread.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/bytes.h"
#include "dl/dl.h"

#define LIBRARY "libduckdb.so"

struct sc_duckdb sc_duckdb;
static struct sc_err failure;

static bool is_old_processor(void)
{
#ifdef __x86_64__
	return !__builtin_cpu_supports("avx2") || !__builtin_cpu_supports("bmi2");
#else
	return false;
#endif
}

/*
 * DuckDB 2.0's own build uses AVX2 and BMI2 already while it is loaded, but other builds need neither.
 * A child process finds out, because dlopen cannot be abandoned half way.
 */
static bool needs_newer_processor(const char *file)
{
	int status = 0;
	pid_t child;

	if (!is_old_processor())
		return false;
	(void)signal(SIGCHLD, SIG_DFL); /* if it was ignored, the child would leave no status */
	child = fork();
	if (child == 0) {
		(void)signal(SIGILL, _exit);
		sc_dl_load(file, NULL, 0);
		_exit(0);
	}
	while (child > 0 && waitpid(child, &status, 0) < 0 && errno == EINTR)
		continue;
	return WEXITSTATUS(status) == SIGILL;
}

static void load(void)
{
#define SYMBOL(result, name, ...) { "duckdb_" #name, &sc_duckdb.name },
	static const struct sc_dl_symbol symbols[] = { SC_DUCKDB_EACH(SYMBOL) };
	static const struct sc_dl_symbol deprecated = { "duckdb_pending_prepared_streaming",
							&sc_duckdb.pending_prepared_streaming };
	char file[PATH_MAX];
	bool given = sc_dl_find("SC_DUCKDB", LIBRARY, file);
	const char *why;

	if (needs_newer_processor(file)) {
		sc_err_set(&failure, SC_E_CONFIG, "cannot load DuckDB",
			   "it needs a processor with AVX2 and BMI2");
		sc_err_next(&failure, "give a virtual machine the host's processor type, or set "
				      "SC_DUCKDB to the file " LIBRARY " of DuckDB 1.5");
		return;
	}
	why = sc_dl_load(file, symbols, SC_COUNT(symbols));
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
