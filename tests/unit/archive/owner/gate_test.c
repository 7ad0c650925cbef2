/*
 * gate_test: the gate itself refuses an intact object that has other rows than the log. The object is
 * replaced after the archive was opened, because opening compares the two as well.
 */
#include "../archive_help.h"

#include "archive/owner/gate.h"

static int note_removal(void *arg, uint64_t next, struct sc_err *unused)
{
	(void)unused;
	*(uint64_t *)arg = next;
	return 0;
}

/* Seals one row {"n":N}, and returns the path of its segment. */
static const char *seal_row(const char *path, uint64_t n)
{
	struct sc_seal *seal = NULL;
	struct sc_log *log = NULL;
	char sealed[600];

	CHECK_OK(sc_log_open(path, SC_LOG_APPEND, &log, &err), &err);
	CHECK_OK(append_n(log, n, 1, NULL), &err);
	CHECK_OK(sc_seal_open(log, false, &seal, &err), &err);
	CHECK_OK(seal_small(seal), &err);
	sc_seal_close(seal);
	sc_log_close(log);
	snprintf(sealed, sizeof(sealed), "%s/sealed", path);
	return file_of(sealed, 0);
}

TEST(an_object_with_other_rows_is_no_copy)
{
	uint64_t removed = 0, next;
	struct sc_removal removal = { .copy = SC_COPY_LOCAL,
				      .first = 1,
				      .next = 2,
				      .remove = note_removal,
				      .arg = &removed };
	char twin[500], archived[1000];
	struct archiver a;

	begin(0);
	snprintf(twin, sizeof(twin), "%s/twin", log_dir);
	copy_tree(log_path, twin);
	grow_archived(1, 1, 1, 2048);
	CHECK_OK(archiver_open(log_path, OWNS, &a), &err);
	snprintf(archived, sizeof(archived), "%s", object("sealed", 0));
	CHECK_INT(rename(seal_row(twin, 2), archived), 0);

	removal.log = a.log;
	removal.archiver = a.archive;
	CHECK_INT(sc_gate_remove(&removal, &next, &err), SC_E_DATA);
	CHECK_INT(err.cause, SC_CAUSE_DIVERGED);
	CHECK_INT(next, 1);
	CHECK_INT(removed, 0);
	archiver_close(&a);
	log_done();
}
