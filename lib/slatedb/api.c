/* slatedb/api.c: find and load the library, and check that it is the expected release. */
#include "slatedb/api.h"

#include <pthread.h>

#include "base/bytes.h"
#include "dl/dl.h"
#include "slatedb/settings.h"

#define LIBRARY "libslatedb_uniffi.so"
#define VERSION "0.17.0"
#define CONTRACT 30
#define RECORD "UNIFFI_META_SLATEDB_UNIFFI_RECORD_"
#define TRIED "cannot load SlateDB"

#define SYMBOL(name, member) { name, &sc_slate_api.member },
#define RUNTIME(name, member) SYMBOL("ffi_slatedb_uniffi_" name, member)
#define EXPORT(name, member) SYMBOL("uniffi_slatedb_uniffi_fn_" name, member)
#define FUNCTION(kind, name, ...) EXPORT(#kind "_" #name, name)
/* NOLINTNEXTLINE(bugprone-macro-parentheses): NAME is a member */
#define OBJECT(name) EXPORT("clone_" #name, name.clone) EXPORT("free_" #name, name.release)
#define FUTURE(type) \
	RUNTIME("rust_future_poll_" #type, future_##type.poll) \
	RUNTIME("rust_future_cancel_" #type, future_##type.cancel) \
	RUNTIME("rust_future_free_" #type, future_##type.release) \
	RUNTIME("rust_future_complete_" #type, complete_##type)
#define ALL_SYMBOLS \
	SC_SLATE_FUNCTIONS(FUNCTION) \
	SC_SLATE_OBJECTS(OBJECT) \
	EXPORT("init_callback_vtable_metricsrecorder", implement_recorder) \
	FUTURE(u64) \
	FUTURE(rust_buffer) \
	FUTURE(void) \
	RUNTIME("rustbuffer_alloc", buffer_alloc) \
	RUNTIME("rustbuffer_free", buffer_free)
#define CHECKSUM(kind, name, sum, ...) { "uniffi_slatedb_uniffi_checksum_" #kind "_" #name, sum },

struct sc_slate_api sc_slate_api;
static struct sc_err failure;

static bool find(const char *file, const char *name, void *pointer)
{
	return !sc_dl_load(file, &(struct sc_dl_symbol){ name, pointer }, 1);
}

static bool functions_match(const char *file)
{
	static const struct {
		const char *name;
		uint16_t value;
	} checksums[] = { SC_SLATE_FUNCTIONS(CHECKSUM) };
	uint32_t (*contract)(void);
	uint16_t (*checksum)(void);

	if (!find(file, "ffi_slatedb_uniffi_uniffi_contract_version", &contract) ||
	    contract() != CONTRACT)
		return false;
	for (size_t i = 0; i < SC_COUNT(checksums); i++)
		if (!find(file, checksums[i].name, &checksum) || checksum() != checksums[i].value)
			return false;
	return true;
}

/*
 * Checksums do not cover records, so their fields are counted. A record's description is a type
 * byte, the module's name and its own (each after a length byte), then the number of fields.
 */
static bool records_match(const char *file)
{
	static const struct {
		const char *name;
		uint8_t fields;
	} records[] = {
		{ RECORD "CLOSEOPTIONS", 1 },  { RECORD "DBSTATUS", 3 },
		{ RECORD "FLUSHOPTIONS", 1 },  { RECORD "KEYRANGE", 4 },
		{ RECORD "KEYVALUE", 5 },      { RECORD "MOKACACHEOPTIONS", 3 },
		{ RECORD "READEROPTIONS", 5 }, { RECORD "SCANOPTIONS", 8 },
		{ RECORD "ROWENTRY", 6 },      { RECORD "SLATEDBWALREADEROPTIONS", 3 },
		{ RECORD "WALROWS", 2 },       { RECORD "VERSIONEDMANIFEST", 17 },
		{ RECORD "EXTERNALDB", 4 },    { RECORD "SSTABLEID", 1 },
		{ RECORD "SSTABLEVIEW", 4 },   { RECORD "SSTABLEHANDLE", 3 },
		{ RECORD "SSTABLEINFO", 11 },  { RECORD "SORTEDRUN", 3 },
		{ RECORD "SEGMENT", 4 },       { RECORD "METRIC", 4 },
		{ RECORD "METRICLABEL", 2 },
	};
	const uint8_t *at;

	for (size_t i = 0; i < SC_COUNT(records); i++) {
		if (!find(file, records[i].name, &at))
			return false;
		at += 2 + at[1];
		if (at[1 + at[0]] != records[i].fields)
			return false;
	}
	return true;
}

static void load(void)
{
	static const struct sc_dl_symbol symbols[] = { ALL_SYMBOLS };
	char file[PATH_MAX];
	bool given = sc_dl_find("SC_SLATEDB", LIBRARY, file);
	const char *why = sc_dl_load(file, NULL, 0);

	if (why)
		sc_err_set(&failure, SC_E_CONFIG, TRIED, "%s", why);
	else if (!functions_match(file) || !records_match(file) ||
		 sc_dl_load(file, symbols, SC_COUNT(symbols)))
		sc_err_set(&failure, SC_E_CONFIG, TRIED, "'%s' is not SlateDB " VERSION, file);
	else
		return;
	sc_err_next(&failure,
		    "%srun `make slatedb` in sc's source directory (then `make install`, if you "
		    "installed sc), use the full archive instead of the core one, or set "
		    "SC_SLATEDB to the file " LIBRARY " of SlateDB " VERSION,
		    given ? "unset SC_SLATEDB and " : "");
}

int sc_slate_load(struct sc_err *err)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	pthread_once(&once, load);
	if (failure.code && err)
		*err = failure;
	return failure.code;
}
