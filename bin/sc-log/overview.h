/*
 * overview.h: what info and check both show at a terminal: a log's health, and the table of a directory.
 *
 * Errors    none: a value that cannot be read is shown as unknown.
 * Safety    main thread.
 * Source    man/sc-log.1, "OUTPUT AT A TERMINAL".
 */
#ifndef SC_LOG_OVERVIEW_H
#define SC_LOG_OVERVIEW_H

#include "display.h"
#include "health/health.h"

/* One examination of a log. */
struct verdict {
	struct sc_health health;
	bool failed; /* so its health is incomplete */
	struct sc_err failure;
	char doubt[2400];    /* why its channels could not be judged, or empty */
	bool without_levels; /* a warning counts as critical */
};

enum { CHECK_OK, CHECK_WARNING, CHECK_CRITICAL, CHECK_UNKNOWN };
int verdict_status(const struct verdict *v);
const char *verdict_word(const struct verdict *v);
const char *verdict_backup(const struct verdict *v, char ret_text[DISPLAY_SIZE]);
/* Its level, and then its problems. */
void verdict_print(const struct verdict *v);

struct overview {
	struct display_table logs, archives;
	uint64_t bytes;
	size_t counts[CHECK_UNKNOWN + 1];
	FILE *problems; /* they follow the tables */
	char *text;
	size_t len;
};

struct overview_archive {
	const char *rows, *owner;
	uint64_t bytes;
	int64_t last_us; /* 0: unknown */
	bool is_empty;
};

void overview_init(struct overview *o);
/* LOG is NULL if it could not be opened. */
void overview_add_log(struct overview *o, const char *path, struct sc_log *log, const struct verdict *v);
void overview_add_archive(struct overview *o, const char *path, const struct overview_archive *archive);
void overview_add_failure(struct overview *o, const char *path, const struct sc_err *err);
/* Prints and frees it. */
void overview_finish(struct overview *o);

#endif
