/*
 * channels.h: check --channel and --expect: which of the listed channels have no recent row.
 *
 * Owns      the list and the program, until channels_done.
 * Errors    those of the list's file and of the program. A log that cannot be read gives a doubt.
 * Safety    main thread.
 * Source    man/sc-log.1, "check".
 */
#ifndef SC_LOG_CHANNELS_H
#define SC_LOG_CHANNELS_H

#include "base/jsonw.h"
#include "base/table.h"
#include "overview.h"

#define CHANNELS_SHOWN 5

/* All zero is one without a list, which tests nothing. */
struct channels {
	size_t count, silent;
	bool were_tested;
	bool is_too_early; /* the log is younger than the limit */
	/* Private. */
	struct sc_jq *program;
	struct channel *listed;
	struct sc_table by_name; /* in lower case, so that a name in another case is noticed */
	struct sc_bytes names, result, key;
	char *seen[CHANNELS_SHOWN]; /* the first of the log's that are not listed */
	struct sc_err failure;      /* of the program, on any row */
};

int channels_load(struct channels *c, const char *program, const char *path, struct sc_err *err);
/* Adds a problem or a doubt to V, which has the health of the log at PATH. */
void channels_test(struct channels *c, const char *path, int64_t max_age_ms, struct verdict *v);
/* The array "silent_channels", if they were tested. */
void channels_put(const struct channels *c, struct sc_jsonw *w);
void channels_done(struct channels *c);

#endif
