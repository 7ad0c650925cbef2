/*
 * archive/pages_notice.h: the notices that an archive's list is going to get pages, or has got them.
 * Early releases cannot read such an archive, and the change cannot be undone.
 *
 * Errors    none: a list that cannot be measured gives no notice.
 * Safety    the thread of the handle. No request is sent.
 * Source    man/sc-upgrade.7.
 */
#ifndef SC_ARCHIVE_PAGES_NOTICE_H
#define SC_ARCHIVE_PAGES_NOTICE_H

#include "archive/archive.h"

/* If the log's copy of the list is nearly full. */
void sc_pages_notice_near(const struct sc_log *log, void (*warn)(const struct sc_err *warning));
/* For a dry run, after sc_archive_foresee: if a real one would convert the list. */
void sc_pages_notice_foreseen(const struct sc_archive *archive);
void sc_pages_notice_converted(const struct sc_archive *archive);

#endif
