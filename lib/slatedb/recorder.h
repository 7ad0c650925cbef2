/*
 * slatedb/recorder.h: SlateDB's own metrics of one writer.
 *
 * Safety    any thread, after sc_slate_load. Nothing waits for the network.
 */
#ifndef SC_SLATEDB_RECORDER_H
#define SC_SLATEDB_RECORDER_H

#include <stdint.h>

#define SC_SLATE_METRICS 12

extern const struct sc_slate_metric {
	const char *name, *help; /* as exported */
	const char *source;      /* SlateDB's name; its series are summed */
	const char *result;      /* only those with this label "result"; NULL: all */
} sc_slate_metrics[SC_SLATE_METRICS];

/* For sc_slate_settings. A database has a reference of its own. */
uint64_t sc_slate_recorder_new(void);
void sc_slate_recorder_free(uint64_t *recorder); /* accepts 0 */
void sc_slate_recorder_read(uint64_t recorder, uint64_t ret_values[SC_SLATE_METRICS]);
/* A reference as the library's interface MetricsRecorder, for a builder to consume. */
uint64_t sc_slate_recorder_interface(uint64_t recorder);

#endif
