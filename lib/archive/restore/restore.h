/*
 * archive/restore/restore.h: a log made anew from its archive, when the machine that had it is lost.
 *
 * Owns      nothing afterwards; what a callback gets is borrowed for the call.
 * Units     offsets count rows from 1; sizes in bytes; times in us since 1970 UTC.
 * Errors    as archive/archive.h and log/log.h, and: SC_E_CANTCREAT there is a log, or something else;
 *           SC_E_BUSY another restore works there; SC_E_NOAUTH another machine took the archive
 *           over meanwhile; SC_E_DATA damage or a hole in the archive, with file and last_good.
 * Safety    may be killed at any instruction: until it has returned there is no log, every other
 *           program refuses what is there, and the next call goes on with it. From the take-over on
 *           the machine that had the archive cannot write there.
 * Source    lib/formats.md, "Restore".
 */
#ifndef SC_ARCHIVE_RESTORE_RESTORE_H
#define SC_ARCHIVE_RESTORE_RESTORE_H

#include "archive/archive.h"

struct sc_restore_options {
	/* how much is downloaded: the newest segments, one at least; 0 = no limit. The others stay
	 * in the archive only. */
	int64_t keep_age_us;
	uint64_t keep_bytes;
	uint64_t jump;            /* offsets left out, at least; less than SC_RESTORE_JUMP is that */
	bool detach;              /* allow the archive of a replicated log, and make a local log of it */
	bool copy;                /* only read the archive: the log will not own it. URL may be the archive itself */
	bool partial;             /* where there is a hole, take what is behind it (segments) or before it (the rest) */
	bool force_network_fs;    /* as in struct sc_log_settings */
	const char *backup;       /* or NULL: the log gets the access of this directory */
	const char *command;      /* or NULL: how to resume, instead of sc-log restore --archive */
	int64_t now_us;           /* 0 = the clock's */
	const struct sc_store_settings *settings; /* or NULL */
	void *arg;                /* of progress, which may be NULL; false: stop, SC_E_TIMEOUT; the next call goes on */
	bool (*progress)(void *arg, uint64_t done, uint64_t total);
};
struct sc_restore_report {
	char url[1024];           /* of the archive, to show */
	char stream_id[40];
	char host[80];            /* who had it, and since when; empty: nobody */
	int64_t since_us;
	uint64_t epoch;           /* ours */
	bool resumed;             /* one that was not finished went on */
	uint64_t rows;            /* the log holds now */
	uint64_t first, last;     /* offsets of them; 0 when there are none */
	int64_t last_us;          /* when the last one was appended: what came later is lost */
	uint64_t next;            /* the log goes on there */
	uint64_t segments, segment_bytes; /* that were downloaded, or were there already */
	uint64_t left;            /* segments that stay in the archive only */
	uint64_t shipped;         /* rows that were in no segment */
	/* of sc_log_restore_backup */
	char backup[PATH_MAX];    /* where the backup is now */
	bool from_backup;         /* the rows are the backup's, not the archive's */
	bool reverted;            /* the archive had later settings than the backup, besides limits */
	/* Whose retention limits the log has, if those of the backup and the archive differed. */
	enum { SC_LIMITS_AGREED, SC_LIMITS_OF_ARCHIVE, SC_LIMITS_OF_BACKUP } limits;
	struct sc_retention retention;
	uint64_t archive_floor;   /* the archive's rows below it have expired */
	uint64_t fork;            /* the backup's rows from here on are not in the log; 0: none */
};
int sc_log_restore(const char *path, const char *url, const struct sc_restore_options *options,
		   struct sc_restore_report *ret_report, struct sc_err *err);
/* Whether the log at PATH is the owner of the archive at URL, and not behind it. False after any failure. */
bool sc_log_owns_archive(const char *path, const char *url, const struct sc_store_settings *settings);
/* Copies LOG, which may be in use, to the new directory PATH. The copy does not own the archive. */
int sc_log_backup(struct sc_log *log, const char *path, struct sc_err *err);
/*
 * Returns to BACKUP, a copy of the log's directory, and skips the offsets that the log may have
 * assigned since. The log takes over the archive at URL (NULL: the recorded one; "": none), and is
 * restored from that if it has later rows. If BACKUP is at PATH, it is used in place or else renamed
 * to .NAME.old in its directory.
 */
int sc_log_restore_backup(const char *path, const char *backup, const char *url,
			  const struct sc_restore_options *options, struct sc_restore_report *ret_report,
			  struct sc_err *err);
/*
 * Whether sc_log_backup made LOG from a log that owns an archive or records a local limit, and nothing has
 * restored it or appended to it since.
 */
bool sc_log_is_backup(struct sc_log *log);

#endif
