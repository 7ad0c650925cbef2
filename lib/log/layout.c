/* log/layout.c: see log/layout.h. */
#include "log/layout.h"

#include <fnmatch.h>

enum { S = SC_LAYOUT_SYNCED, B = SC_LAYOUT_BACKED_UP, A = SC_LAYOUT_ARCHIVED };

/* clang-format off */
#define ROW(name, writer, form, flags, if_damaged, deletable) \
	{ name, writer, SC_FORM_##form, flags, SC_IF_DAMAGED_##if_damaged, deletable }

const struct sc_layout_file sc_layout_files[] = {
	ROW("log.json",            "writers",    ENGINE,   S|B|A, REPAIRED, "no"),
	ROW("log.copy.json",       "writers",    ENGINE,   S|B|A, REPAIRED, "no"),
	ROW("log.json.0.tmp",      "writers",    ENGINE,   S|B,   UNUSED,   "no"),
	ROW("journal/*",           "writers",    ENGINE,   S|B|A, REPAIRED, "no"),
	ROW("sealed/*",            "sc-seal",    ENGINE,   S|B|A, REPAIRED, "no"),
	ROW("index.mdb*",          "any",        ENGINE,   0,     REBUILT,  "idle"),
	ROW("index.state",         "writers",    ENGINE,   0,     REBUILT,  "no"),
	ROW(".spare.*",            "writers",    ENGINE,   0,     UNUSED,   "unless full"),
	ROW("seal.lock",           "sc-seal",    ENGINE,   0,     UNUSED,   "idle"),
	ROW("watch.lock",          "sc-seal",    ENGINE,   0,     UNUSED,   "idle"),
	ROW("restore.json",        "sc-log",     JSON,     S,     REFUSED,  "no"),
	ROW("restore.mdb*",        "sc-log",     ENGINE,   0,     UNUSED,   "idle"),
	ROW("archive.json",        "sc-seal",    JSON,     S|B,   REFUSED,  "no"),
	ROW("archive-shared.json", "replicas",   JSON,     S|B,   REFUSED,  "no"),
	ROW("archive-list.json",   "sc-seal",    CACHE,    S,     REBUILT,  "yes"),
	ROW("archive.state",       "sc-seal",    NUMBERS,  0,     REBUILT,  "yes"),
	ROW("replica.state",       "replicas",   NUMBERS,  0,     REBUILT,  "yes"),
	ROW("damage.json",         "sc-seal",    JSON,     S|B,   REPAIRED, "no"),
	ROW("damage.state",        "readers",    NUMBERS,  B,     REPAIRED, "yes"),
	ROW("scrub-*.state",       "sc-seal",    NUMBERS,  0,     REBUILT,  "yes"),
	ROW("clock.state",         "sc-seal",    NUMBERS,  S,     DELAYS,   "no"),
	ROW("table.json",          "sc-seal",    JSON,     S|B|A, REPAIRED, "--drop-table"),
	ROW("data/*",              "sc-seal",    ENGINE,   S|A,   REBUILT,  "--drop-table"),
	ROW("*metadata/*",         "sc-seal",    ENGINE,   S|A,   REBUILT,  "--drop-table"),
	ROW("table.lock",          "sc-seal",    ENGINE,   0,     UNUSED,   "idle"),
	ROW(".sc-lock",            "sc-seal",    ENGINE,   0,     UNUSED,   "idle"),
	ROW("table.tmp/*",         "sc-seal",    ENGINE,   0,     UNUSED,   "idle"),
	ROW("outages.jsonl",       "sc-capture", OUTAGES,  S|B|A, KEPT,     "no"),
	ROW("outages.state",       "sc-seal",    NUMBERS,  0,     REBUILT,  "yes"),
	ROW("refused.jsonl",       "sc-capture", MESSAGES, S|B|A, KEPT,     "no"),
	ROW("refused.recovering.jsonl", "sc-capture", MESSAGES, S|B|A, KEPT,     "no"),
	ROW(".status/capture",     "sc-capture", REPORT,   0,     UNKNOWN,  "idle"),
	ROW(".status/sequence",    "sc-capture", CACHE,    S,     REBUILT,  "yes"),
	ROW(".status/service",     "its unit",   ENGINE,   0,     UNUSED,   "if unwanted"),
	ROW(".status/maintenance", "sc-seal",    REPORT,   0,     UNKNOWN,  "yes"),
	ROW(".status/consumer.*",  "consumers",  REPORT,   0,     UNKNOWN,  "yes"),
	ROW(".status/set-aside",   "consumers",  REPORT,   0,     UNKNOWN,  "yes"),
	ROW("*.tmp",               "any",        ENGINE,   0,     UNUSED,   "idle"),
	{ .name = NULL },
};
/* clang-format on */

const struct sc_layout_file *sc_layout_find(const char *name)
{
	for (const struct sc_layout_file *file = sc_layout_files; file->name; file++)
		if (fnmatch(file->name, name, 0) == 0)
			return file;
	return NULL;
}
