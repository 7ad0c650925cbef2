/*
 * archive/archive_url.h: where the archive of a log is: told by a person, or noted in the log.
 *
 * Owns      texts are the caller's, in its buffers; a note until sc_archive_note_done.
 * Units     none.
 * Errors    SC_E_USAGE: what is not such a URL; SC_E_DATA: a note that is none; SC_E_IO,
 *           SC_E_NOAUTH.
 * Safety    one thread a note; asks nothing of the network.
 * Source    man/sc-format.5, "Archive"; store/store.h, URLs.
 */
#ifndef SC_ARCHIVE_ARCHIVE_URL_H
#define SC_ARCHIVE_ARCHIVE_URL_H

#include <sys/stat.h>

#include "log/log.h"

/* SC_E_USAGE: a log of that name can have no archive. */
int sc_archive_check_name(const char *name, struct sc_err *err);

/* FOLDER is the URL of the folder of archives, as sc-seal --archive takes it: URL is that of NAME's
 * archive in it, SHOWN the same without password and query. Both are emptied first. */
int sc_archive_url(const char *folder, const char *name, struct sc_bytes *url, struct sc_bytes *shown,
		   struct sc_err *err);

/*
 * Sets the hint for a new log at PATH that was started in place of a lost one. RESTORE is the command
 * that brings the lost one back. HAS_SCHEMA: that one has a schema, which the new rows may not fit.
 */
void sc_archive_advise_restore(const char *path, const char *restore, bool has_schema, struct sc_err *err);

/* What sc-seal --archive noted in the log's archive.json. */
struct sc_archive_note {
	char *url;           /* of the archive; no secrets; NULL: none is noted */
	struct stat seen, seen_shared; /* of the record's two files */
};
/* Whether the record may have changed since the last call of this or sc_archive_note_read. */
bool sc_archive_note_is_stale(const struct sc_log *log, struct sc_archive_note *note);
/* Look again. 1: *NOTE is another one now; 0: it is the same, or the file is the same. */
int sc_archive_note_read(struct sc_log *log, struct sc_archive_note *note, struct sc_err *err);
void sc_archive_note_done(struct sc_archive_note *note);

#endif
