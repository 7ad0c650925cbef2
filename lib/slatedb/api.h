/*
 * slatedb/api.h: the part of libslatedb_uniffi.so that sc uses. Valid after sc_slate_load.
 *
 * The library has no C header; slatedb.py in its wheel shows every signature and layout. A call
 * consumes its handles and buffers. One without a status argument returns a future.
 *
 * In a buffer, integers are big-endian; bytes are a 4-byte length and the data; an option is a flag
 * byte and the value; an enum is 4 bytes, from 1. A string passed by itself has no length.
 */
#ifndef SC_SLATEDB_API_H
#define SC_SLATEDB_API_H

#include <stdint.h>

typedef struct {
	uint64_t capacity, len;
	char *data;
} sc_ffi_buffer;

typedef struct {
	int8_t code;
	sc_ffi_buffer error;
} sc_ffi_status;

typedef void sc_ffi_wake(uint64_t arg, int8_t poll_again);

/* kind, name, checksum, result, arguments */
#define SC_SLATE_FUNCTIONS(X) \
	X(method, admin_read_manifest, 1383, uint64_t, uint64_t, sc_ffi_buffer) \
	X(constructor, adminbuilder_new, 41354, uint64_t, \
	  sc_ffi_buffer, uint64_t, sc_ffi_status *) \
	X(method, adminbuilder_build, 46255, uint64_t, uint64_t, sc_ffi_status *) \
	X(method, db_begin, 38869, uint64_t, uint64_t, sc_ffi_buffer) \
	X(method, db_flush, 42157, uint64_t, uint64_t) \
	X(method, db_flush_with_options, 27835, uint64_t, uint64_t, sc_ffi_buffer) \
	X(method, db_get_key_value, 35423, uint64_t, uint64_t, sc_ffi_buffer) \
	X(method, db_shutdown_with_options, 54951, uint64_t, uint64_t, sc_ffi_buffer) \
	X(method, db_snapshot, 53137, uint64_t, uint64_t) \
	X(method, db_status, 51988, sc_ffi_buffer, uint64_t, sc_ffi_status *) \
	X(constructor, dbbuilder_new, 60260, uint64_t, sc_ffi_buffer, uint64_t, sc_ffi_status *) \
	X(method, dbbuilder_build, 18005, uint64_t, uint64_t) \
	X(method, dbbuilder_with_db_cache, 47822, void, \
	  uint64_t, uint64_t, uint64_t, sc_ffi_status *) \
	X(method, dbbuilder_with_metrics_recorder, 18128, void, \
	  uint64_t, uint64_t, sc_ffi_status *) \
	X(method, dbbuilder_with_settings, 64263, void, uint64_t, uint64_t, sc_ffi_status *) \
	X(constructor, dbcache_new_moka_cache, 35589, uint64_t, sc_ffi_buffer, sc_ffi_status *) \
	X(method, dbiterator_next, 1225, uint64_t, uint64_t) \
	X(method, dbreader_get, 53337, uint64_t, uint64_t, sc_ffi_buffer) \
	X(method, dbreader_scan_with_options, 27137, uint64_t, \
	  uint64_t, sc_ffi_buffer, sc_ffi_buffer) \
	X(method, dbreader_shutdown, 34395, uint64_t, uint64_t) \
	X(constructor, dbreaderbuilder_new, 20397, uint64_t, \
	  sc_ffi_buffer, uint64_t, sc_ffi_status *) \
	X(method, dbreaderbuilder_build, 11741, uint64_t, uint64_t) \
	X(method, dbreaderbuilder_with_db_cache, 34968, void, \
	  uint64_t, uint64_t, uint64_t, sc_ffi_status *) \
	X(method, dbreaderbuilder_with_options, 46155, void, \
	  uint64_t, sc_ffi_buffer, sc_ffi_status *) \
	X(method, dbreaderbuilder_with_reader_mode, 45455, void, \
	  uint64_t, sc_ffi_buffer, sc_ffi_status *) \
	X(method, dbsnapshot_get, 52436, uint64_t, uint64_t, sc_ffi_buffer) \
	X(method, dbsnapshot_scan_with_options, 63293, uint64_t, \
	  uint64_t, sc_ffi_buffer, sc_ffi_buffer) \
	X(method, dbtransaction_commit, 56426, uint64_t, uint64_t) \
	X(method, dbtransaction_delete, 7933, uint64_t, uint64_t, sc_ffi_buffer) \
	X(method, dbtransaction_get, 4279, uint64_t, uint64_t, sc_ffi_buffer) \
	X(method, dbtransaction_put, 56350, uint64_t, uint64_t, sc_ffi_buffer, sc_ffi_buffer) \
	X(method, dbtransaction_scan_with_options, 5569, uint64_t, \
	  uint64_t, sc_ffi_buffer, sc_ffi_buffer) \
	X(constructor, defaultmetricsrecorder_new, 31165, uint64_t, sc_ffi_status *) \
	X(method, defaultmetricsrecorder_metrics_by_name, 7602, sc_ffi_buffer, \
	  uint64_t, sc_ffi_buffer, sc_ffi_status *) \
	X(method, defaultmetricsrecorder_register_counter, 33496, uint64_t, \
	  uint64_t, sc_ffi_buffer, sc_ffi_buffer, sc_ffi_buffer, sc_ffi_status *) \
	X(method, defaultmetricsrecorder_register_gauge, 11200, uint64_t, \
	  uint64_t, sc_ffi_buffer, sc_ffi_buffer, sc_ffi_buffer, sc_ffi_status *) \
	X(method, defaultmetricsrecorder_register_histogram, 43433, uint64_t, \
	  uint64_t, sc_ffi_buffer, sc_ffi_buffer, sc_ffi_buffer, sc_ffi_buffer, sc_ffi_status *) \
	X(method, defaultmetricsrecorder_register_up_down_counter, 23894, uint64_t, \
	  uint64_t, sc_ffi_buffer, sc_ffi_buffer, sc_ffi_buffer, sc_ffi_status *) \
	X(constructor, objectstorebuilder_new, 39759, uint64_t, sc_ffi_buffer, sc_ffi_status *) \
	X(method, objectstorebuilder_build, 43358, uint64_t, uint64_t, sc_ffi_status *) \
	X(method, objectstorebuilder_with_config, 61356, void, \
	  uint64_t, sc_ffi_buffer, sc_ffi_buffer, sc_ffi_status *) \
	X(constructor, settings_default, 64704, uint64_t, sc_ffi_status *) \
	X(method, settings_set, 16989, void, \
	  uint64_t, sc_ffi_buffer, sc_ffi_buffer, sc_ffi_status *) \
	X(method, slatedbwaliterator_next, 46461, uint64_t, uint64_t) \
	X(constructor, slatedbwalreader_with_options, 41949, uint64_t, \
	  sc_ffi_buffer, uint64_t, sc_ffi_buffer, sc_ffi_status *) \
	X(method, slatedbwalreader_iterator, 10327, uint64_t, uint64_t, uint64_t) \
	X(method, writehandle_await_durable, 2953, uint64_t, uint64_t)

#define SC_SLATE_OBJECTS(X) \
	X(db) X(dbbuilder) X(dbcache) X(dbiterator) X(dbreader) X(dbreaderbuilder) X(dbsnapshot) \
	X(dbtransaction) X(objectstore) X(objectstorebuilder) X(settings) X(slatedbwaliterator) \
	X(slatedbwalreader) X(writehandle) X(defaultmetricsrecorder)

struct sc_ffi_object {
	uint64_t (*clone)(uint64_t, sc_ffi_status *);
	void (*release)(uint64_t, sc_ffi_status *);
};

struct sc_ffi_future {
	void (*poll)(uint64_t, sc_ffi_wake *, uint64_t);
	void (*cancel)(uint64_t);
	void (*release)(uint64_t);
};

#define SC_SLATE_FUNCTION(kind, name, checksum, result, ...) result (*(name))(__VA_ARGS__);
#define SC_SLATE_OBJECT(name) struct sc_ffi_object name;
extern struct sc_slate_api {
	SC_SLATE_FUNCTIONS(SC_SLATE_FUNCTION)
	SC_SLATE_OBJECTS(SC_SLATE_OBJECT)
	struct sc_ffi_future future_u64, future_rust_buffer, future_void;
	uint64_t (*complete_u64)(uint64_t, sc_ffi_status *);
	sc_ffi_buffer (*complete_rust_buffer)(uint64_t, sc_ffi_status *);
	void (*complete_void)(uint64_t, sc_ffi_status *);
	sc_ffi_buffer (*buffer_alloc)(uint64_t, sc_ffi_status *);
	void (*buffer_free)(sc_ffi_buffer, sc_ffi_status *);
	void (*implement_recorder)(const void *methods);
} sc_slate_api;

#endif
