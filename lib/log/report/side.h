/*
 * log/report/side.h: files of JSON lines in a log's directory that several processes append to, and that
 * one of them may replace or move away.
 *
 * Errors    SC_E_IO, SC_E_NOAUTH.
 * Safety    any thread and process.
 */
#ifndef SC_LOG_REPORT_SIDE_H
#define SC_LOG_REPORT_SIDE_H

#include <inttypes.h>
#include <stdio.h>

#include "log/log.h"

#define SC_REFUSED_FILE "refused.jsonl"
#define SC_RECOVERING_FILE "refused.recovering.jsonl" /* its name while sc-capture recovers it */

/* Creates or opens NAME for appending, and locks it until *RET_FD is closed. Its last line is complete. */
int sc_side_open(const struct sc_log *log, const char *name, char ret_path[PATH_MAX], int *ret_fd,
		 struct sc_err *err);

/* Appends LINES to NAME durably. *RET_BYTES, unless that is NULL, gets the file's new size. */
int sc_side_append(const struct sc_log *log, const char *name, struct sc_span lines,
		   uint64_t *ret_bytes, struct sc_err *err);

/* The files of set-aside messages that a log had at one moment. Zero it first, and always close it. */
struct sc_side_files {
	struct sc_side_file {
		const char *name;
		char path[PATH_MAX];
		FILE *stream;
		uint64_t bytes;
	} items[2];
	size_t count;
};
int sc_side_files_open(const struct sc_log *log, struct sc_side_files *files, struct sc_err *err);
void sc_side_files_close(struct sc_side_files *files);
/* Changes whenever they do; 0 if there are none. */
uint64_t sc_side_files_stamp(const struct sc_log *log);
/* Reads whole lines from position AT until TEXT has BYTES or more. 1, or 0 at the end. */
int sc_side_read(struct sc_side_file *file, uint64_t at, uint64_t bytes, struct sc_bytes *text,
		 struct sc_err *err);

/* Adds messages from another copy. The caller sets only `log`. */
struct sc_side_merger {
	const struct sc_log *log;
	bool has_begun;
	uint64_t *hashes; /* of the lines that the log had then, sorted */
	size_t count, cap;
};
/* Appends to NAME those of LINES that no such file had before the first call. */
int sc_side_merge(struct sc_side_merger *merger, const char *name, struct sc_span lines,
		  struct sc_err *err);
void sc_side_merger_done(struct sc_side_merger *merger);

/* A line of SC_REFUSED_FILE. The spans are JSON, and exactly one of the last two is not empty. */
struct sc_refused {
	int64_t time_us;
	struct sc_span reason;
	struct sc_span row;     /* that the log refused */
	struct sc_span message; /* that gave no row, as sc_wrap_message wrote it */
	bool is_text;           /* a large text message, although it is wrapped as binary */
};
bool sc_refused_parse(struct sc_span line, struct sc_refused *ret_record);

/* A recovered file is a source of the log, named after the hash of its lines. That starts at 0. */
#define SC_REFUSED_SOURCE "refused-%016" PRIx64
/* A note with the hashes that the last recovered file had before each of its last records. */
#define SC_NOTE_RECOVERED "recovered"
#define SC_RECOVERED_HASH "%016" PRIx64
#define SC_RECOVERED_DIGITS 16
#define SC_RECOVERED_HASHES 64 /* they fill a note */
/* HASH, continued with line NUMBER, which is trimmed and not empty. */
uint64_t sc_refused_hash(uint64_t hash, struct sc_span line, uint64_t number);

#endif
