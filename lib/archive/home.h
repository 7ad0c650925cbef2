/*
 * archive/home.h: tells the directory that has claimed an archive, its home, from a copy of that directory.
 *
 * cp, tar and rsync copy the claim in archive.json, but cannot copy a directory's birth time. A log with another
 * birth time than the recorded one is a copy, unless it is on the same host and no other log is at the recorded
 * path: then it has moved. Inode numbers would not do, because fresh volumes repeat them and FUSE changes them.
 *
 * Errors    where the file system has no birth times, every log counts as the home.
 * Safety    only sc_home_note writes, and its caller holds the seal lock.
 * Source    lib/formats.md, "Local state".
 */
#ifndef SC_ARCHIVE_HOME_H
#define SC_ARCHIVE_HOME_H

#include "archive/record.h"

enum sc_home_kind {
	SC_HOME_ORIGINAL, /* also a log that has moved on its host, or that has no claim */
	SC_HOME_COPY,     /* or a log that has moved to another host */
	SC_HOME_COPY_BESIDE_ORIGINAL,
};

enum sc_home_kind sc_home_kind_of(const struct sc_archive_record *record, const struct sc_log *log);
/* By LOG's own record. False if that is damaged, which opening the archive reports. */
bool sc_home_is_copy(const struct sc_log *log);
/* Makes LOG's directory the home in RECORD. True if that has changed RECORD. */
bool sc_home_adopt(struct sc_archive_record *record, const struct sc_log *log);
/* Stores LOG's present host and path, or that it is a copy. A failure is left to the next call. */
void sc_home_note(const struct sc_log *log);
/* For a record that was stored without a home. Gives it an unknown one if it was copied into LOG. */
void sc_home_infer(struct sc_archive_record *record, const struct sc_log *log);

/* Each of these returns SC_E_NOAUTH. OPTIONS are those with which sc-seal leaves the archive alone. */
int sc_home_refuse_write(const struct sc_log *log, const char *options, struct sc_err *err);
int sc_home_refuse_limit(const struct sc_archive_record *record, const struct sc_log *log, struct sc_err *err);

#endif
