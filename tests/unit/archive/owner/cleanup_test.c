/* Clean-up frees space, so a very long listing must not block it. */
// run: tags long, asan:release
#include "../archive_help.h"

#include "archive/archive_internal.h"
#include "archive/owner/owner_internal.h"
#include "store/store_internal.h"

static char listed_key[SC_ARCHIVE_KEY];

static int list_too_many(struct sc_store *store, const struct sc_store_listing *what,
			 sc_store_each *each, void *arg, struct sc_err *error)
{
	struct sc_store_item item = { .key = listed_key };
	int rc = 0;

	(void)store;
	(void)what;
	for (size_t i = 0; rc == 0 && i <= 2U << 20; i++)
		rc = each(arg, &item, error);
	return rc;
}

/* Ends the clean-up at its first deletion. */
static int delete_and_stop(struct sc_store *store, const char *key, struct sc_err *error)
{
	CHECK_OK(sc_folder_ops.drop(store, key, error), error);
	return sc_err_set(error, SC_E_TIMEOUT, "cannot delete", "stopped");
}

TEST(deletion_starts_above_the_object_limit)
{
	struct sc_archive_options options = { .arg = NULL };
	struct sc_archive_item oldest;
	struct sc_store_ops ops = sc_folder_ops;
	struct sc_keep keep = { .bytes = 1 };
	struct archiver a;

	begin(4096);
	grow_archived(1, 10, 10, 2048);
	grow_archived(11, 20, 10, 2048);
	CHECK_OK(archiver_open(log_path, OWNS, &a), &err);
	oldest = sc_archive_of(a.archive)->items[0];
	ops.list = list_too_many;
	ops.drop = delete_and_stop;
	sc_archive_of(a.archive)->store->ops = &ops;

	sc_archive_key(sc_archive_of(a.archive), &oldest, listed_key);
	CHECK_INT(sc_archive_keep(a.archive, &keep, &options, &err), SC_E_TIMEOUT);
	CHECK_INT(objects("sealed"), 1);

	oldest.piece = true;
	sc_archive_key(sc_archive_of(a.archive), &oldest, listed_key);
	sc_archive_of(a.archive)->strays = true;
	CHECK_INT(sc_archive_unship(a.archive, &err), SC_E_TIMEOUT);
	archiver_close(&a);
	log_done();
}
