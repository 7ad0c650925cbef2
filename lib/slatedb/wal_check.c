/*
 * slatedb/wal_check.c: finding lost commits before a database is opened.
 *
 * SlateDB takes a missing WAL file for the end of the WAL, and an emptied one for a fence, which is
 * the empty file that each new writer adds. Only the files after the manifest's last flush matter:
 * garbage collection deletes earlier ones.
 */
#include <sys/param.h>

#include "slatedb/wal_internal.h"

struct check {
	struct sc_slate_wal *wal;
	struct sc_ffi_call call;
	struct sc_slate_manifest manifest;
	uint64_t last;        /* the files up to here exist */
	uint64_t last_commit; /* of those, the last that is not empty, or the last flushed one */
	uint64_t missing;     /* a file that the listing skipped */
};

static int refuse_file(const struct check *c, uint64_t number, const char *state,
		       struct sc_err *err)
{
	char key[SC_SLATE_WAL_KEY_SIZE];

	sc_err_set(err, SC_E_DATA, "cannot open",
		   "a commit is lost: %s is %s, but later ones exist",
		   sc_slate_wal_key(number, key), state);
	sc_err_on(err, "database", c->wal->place.shown);
	sc_err_next(err, "put that object back, or see DAMAGE in sc-streams(5), also for a log");
	return SC_E_DATA;
}

/* Commits have consecutive sequence numbers, and a fence has none. */
static int check_fences(struct check *c, uint64_t next_commit, struct sc_err *err)
{
	uint64_t before = c->manifest.flushed_sequence;
	int rc = 0;

	if (c->last_commit > c->manifest.flushed_file) {
		rc = sc_slate_wal_read(c->wal, c->last_commit, c->last_commit, NULL, NULL, err);
		before = MAX(before, c->wal->sequence);
	}
	if (rc == 0)
		rc = sc_slate_wal_read(c->wal, next_commit, next_commit, NULL, NULL, err);
	if (rc < 0 || c->wal->sequence <= before + 1)
		return rc;
	return refuse_file(c, c->last_commit + 1,
			   c->last == c->last_commit + 1 ? "empty"
							 : "the first of several empty objects",
			   err);
}

static int check_file(void *arg, const struct sc_store_item *item, struct sc_err *err)
{
	uint64_t number = sc_slate_wal_number(item->key);
	struct check *c = arg;
	int rc = 0;

	if (!number)
		return 0;
	if (!c->manifest.exists)
		return sc_ffi_fail(&c->call, SC_E_DATA, "it has commits, but no manifest");
	if (number != c->last + 1) {
		c->missing = c->last + 1;
		return 1;
	}
	if (item->size && c->last_commit != c->last)
		rc = check_fences(c, number, err);
	if (item->size)
		c->last_commit = number;
	c->last = number;
	return rc;
}

static int list_rest(struct check *c, struct sc_err *err)
{
	char key[SC_SLATE_WAL_KEY_SIZE];
	const struct sc_store_listing rest = { .prefix = SC_SLATE_WAL_PREFIX,
					       .after = sc_slate_wal_key(c->last, key) };

	c->missing = 0;
	return sc_store_list(c->wal->names, &rest, check_file, c, err);
}

/* A listing may skip a file that is written meanwhile. The next listing then has it. */
static int check_files(struct check *c, struct sc_err *err)
{
	uint64_t suspect;
	int rc;

	c->last = c->last_commit = c->manifest.flushed_file;
	c->missing = 0;
	do {
		suspect = c->missing;
		rc = list_rest(c, err);
	} while (rc >= 0 && c->missing && c->missing != suspect);
	if (rc < 0)
		return rc;
	return c->missing ? refuse_file(c, c->missing, "missing", err) : 0;
}

static int read_manifest(struct check *c)
{
	return sc_slate_manifest_read(&c->call, &c->wal->place, c->wal->store, &c->manifest);
}

/* Damage counts only if the manifest still needs the same files afterwards. */
static int check_until_settled(struct check *c, struct sc_err *err)
{
	int rc = read_manifest(c);

	while (rc == 0 && (rc = check_files(c, err)) == SC_E_DATA) {
		const struct sc_slate_manifest used = c->manifest;

		rc = read_manifest(c);
		if (rc == 0 && used.exists == c->manifest.exists &&
		    used.flushed_file == c->manifest.flushed_file)
			return SC_E_DATA;
	}
	return rc;
}

int sc_slate_wal_check(const char *url, const struct sc_slate_settings *settings,
		       struct sc_err *err)
{
	struct check c = { .call = sc_slate_opening(settings, err) };
	int rc = sc_slate_wal_open(url, settings, &c.wal, err);

	if (rc == 0) {
		c.call.url = c.wal->place.shown;
		rc = check_until_settled(&c, err);
	}
	sc_slate_wal_close(c.wal);
	if (rc == SC_E_NOLOG) /* the directory of a file:// URL */
		return 0;
	return rc < 0 ? rc : c.manifest.exists;
}
