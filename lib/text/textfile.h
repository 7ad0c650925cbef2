/*
 * text/textfile.h: the reader for small files that people save: options, tokens, headers, schemas.
 *
 * UTF-16 and UTF-32 become UTF-8, byte order marks are dropped, and CRLF and CR become LF. Other
 * bytes and the line numbers are kept.
 *
 * Owns      the text, until sc_textfile_done wipes it; spans point into it. PATH and KIND are borrowed.
 * Errors    those of sc_read_file, or SC_E_CONFIG for unusable content. They name the file and
 *           never quote it, since it may hold a secret.
 */
#ifndef SC_TEXT_TEXTFILE_H
#define SC_TEXT_TEXTFILE_H

#include "base/bytes.h"
#include "base/err.h"

struct sc_textfile {
	const char *path, *kind;
	struct sc_bytes text;
	size_t position; /* of the next line in text */
	unsigned line;   /* the number of the line last returned; 0 before the first */
};

/* KIND is for errors: "token file". A PATH of "-" is not special. Call sc_textfile_done after
 * success; it is harmless after a failure and on a zeroed struct. */
int sc_textfile_read(struct sc_textfile *file, const char *path, const char *kind, size_t max_bytes,
		     struct sc_err *err);
/* The same for a copy of TEXT, such as a command's output. */
int sc_textfile_init(struct sc_textfile *file, struct sc_span text, const char *path,
		     const char *kind, struct sc_err *err);
void sc_textfile_done(struct sc_textfile *file);

/* The next line that is not blank, as it is written; false at the end. */
bool sc_textfile_line(struct sc_textfile *file, struct sc_span *ret_line);
/* The next line that is neither blank nor a '#' comment, trimmed. */
bool sc_textfile_entry(struct sc_textfile *file, struct sc_span *ret_entry);
/* The only line that is not blank, trimmed. None, several or a control character is an error. */
int sc_textfile_value(struct sc_textfile *file, struct sc_span *ret_value, struct sc_err *err);

/* Sets "cannot use KIND 'PATH': line N: REASON" for file->line, if not 0. Returns CODE. */
int sc_textfile_error(const struct sc_textfile *file, struct sc_err *err, int code,
		      const char *reason, ...) __attribute__((format(printf, 4, 5)));
/* The number of the line that holds byte POSITION of the text. */
unsigned sc_textfile_line_at(const struct sc_textfile *file, size_t position);

/* Trims spaces and tabs, and the no-break and zero-width spaces that come with pasted text. */
struct sc_span sc_textfile_trim(struct sc_span text);

#endif
