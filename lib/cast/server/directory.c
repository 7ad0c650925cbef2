/*
 * cast/server/directory.c: the logs of --dir.
 *
 * The directory is polled, because a subdirectory becomes a log without any event in its parent.
 * A request also checks its own entry, so a log can be used as soon as it exists.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <search.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/jsonw.h"
#include "base/peer.h"
#include "cast/server/app.h"
#include "kv/heap.h"
#include "log/directory.h"

#define SCAN_MS 1000
#define SLICE_US 5000 /* of scanning, before connections get their turn */
#define REASON_BYTES 600
#define RETRY_MIN_US 1000000
#define RETRY_MAX_US 30000000
#define INCOMPLETE_US 3000000

/* A subdirectory. One that is no log is only searched for logs below it, as often as a retry. */
struct subdir {
	char name[SC_HOST_NAME_MAX + 1]; /* first, so that an entry is also its own key */
	struct sc_host *host;            /* NULL: not served */
	struct stat identity;
	enum sc_log_presence presence;
	int error; /* the code that was reported, or 0 */
	char reason[REASON_BYTES];
	int64_t retry_us, backoff_us;
	unsigned scan; /* the last one that checked it */
	LIST_ENTRY(subdir) link;
};

struct sc_directory {
	struct sc_app *app;
	struct sc_timer *timer;
	void *by_name;
	LIST_HEAD(, subdir) entries;
	struct dirent **listing; /* of the scan in progress */
	int listed, checked;
	unsigned scan;
	bool started, unreadable;
	char reason[REASON_BYTES]; /* why it is unreadable */
};

static int compare_names(const void *a, const void *b)
{
	return strcmp(a, b);
}

static void set_error(struct sc_directory *d, struct subdir *e, int code)
{
	d->app->unavailable -= e->error != 0;
	d->app->unavailable += code != 0;
	e->error = code;
}

static void back_off(struct subdir *e)
{
	e->retry_us = sc_mono_us() + e->backoff_us;
	e->backoff_us = e->backoff_us < RETRY_MAX_US / 2 ? e->backoff_us * 2 : RETRY_MAX_US;
}

static void fail(struct sc_directory *d, struct subdir *e, const struct sc_err *err)
{
	if (e->error != err->code)
		sc_service_say_err(&d->app->service, SC_WARNING, err, "skipping this log for now");
	set_error(d, e, err->code);
	sc_peer_strip_line(err, e->reason, sizeof(e->reason));
	back_off(e);
}

static struct subdir *entry_new(struct sc_directory *d, const char *name, const struct stat *st,
				enum sc_log_presence presence)
{
	struct subdir *e = sc_malloc(sizeof(*e));

	if (!e)
		return NULL;
	*e = (struct subdir){ .identity = *st, .presence = presence, .backoff_us = RETRY_MIN_US };
	if (presence == SC_LOG_INCOMPLETE) /* so is a log that is being created or deleted */
		e->retry_us = sc_mono_us() + INCOMPLETE_US;
	sc_span_copy(e->name, sizeof(e->name), sc_span_str(name));
	if (!tsearch(e, &d->by_name, compare_names)) {
		free(e);
		return NULL;
	}
	LIST_INSERT_HEAD(&d->entries, e, link);
	return e;
}

static void entry_remove(struct sc_directory *d, struct subdir *e)
{
	if (e->host) {
		sc_app_say(d->app, SC_NOTICE, "stream '%s' was removed", e->name);
		sc_streams_remove(e->host, SC_CLOSE_SHUTDOWN, "stream removed");
	}
	set_error(d, e, 0);
	tdelete(e, &d->by_name, compare_names);
	LIST_REMOVE(e, link);
	free(e);
}

/* Logs leave a quarter of the descriptors to clients. The kernel assigns the lowest free one. */
static int check_descriptors(const char *path, struct sc_err *err)
{
	struct rlimit limit;
	int fd = open("/", O_PATH | O_CLOEXEC);
	bool enough = fd >= 0 &&
		      (getrlimit(RLIMIT_NOFILE, &limit) < 0 || (rlim_t)fd < limit.rlim_cur / 4 * 3);

	sc_close(&fd);
	if (enough)
		return 0;
	sc_err_set(err, SC_E_CONFIG, "cannot serve", "too few file descriptors are left");
	sc_err_on(err, "log", path);
	return sc_err_next(err, "raise the hard limit (ulimit -Hn, or LimitNOFILE)");
}

static void entry_open(struct sc_directory *d, struct subdir *e, const char *path)
{
	const struct sc_host *operand = sc_app_host(d->app, sc_span_str(e->name));
	struct sc_err err;
	int rc;

	if (operand && sc_same_inode(&operand->identity, &e->identity))
		return;
	rc = check_descriptors(path, &err);
	if (rc == 0)
		rc = sc_streams_add(d->app, e->name, path, &e->host, &err);
	if (rc == SC_E_USAGE)
		sc_err_next(&err, "rename its directory");
	if (rc < 0) {
		fail(d, e, &err);
		return;
	}
	set_error(d, e, 0);
	e->presence = SC_LOG_PRESENT;
	if (d->started)
		sc_app_say(d->app, SC_NOTICE, "serving stream '%s'", e->name);
}

static void entry_search(struct sc_directory *d, struct subdir *e, const char *path)
{
	struct sc_err err;

	if (sc_log_explain_nested(path, false, &err)) {
		fail(d, e, &err);
	} else {
		set_error(d, e, 0);
		back_off(e);
	}
}

/* Brings the stream NAME up to date with the file system. NULL: there is no such log. */
static struct subdir *check(struct sc_directory *d, const char *name)
{
	struct subdir **found = tfind(name, &d->by_name, compare_names), *e = found ? *found : NULL;
	struct stat st = { .st_ino = 0 };
	char path[PATH_MAX];
	enum sc_log_presence presence;

	if (!sc_log_is_listed_name(name) ||
	    snprintf(path, sizeof(path), "%s/%s", d->app->o->dir, name) >= (int)sizeof(path))
		return NULL;
	presence = sc_log_presence(path);
	if (stat(path, &st) < 0 && presence == SC_LOG_PRESENT)
		presence = SC_LOG_ABSENT;
	if (e && (presence != e->presence || !sc_same_inode(&st, &e->identity))) {
		entry_remove(d, e);
		e = NULL;
	}
	if (!e && (presence != SC_LOG_ABSENT || S_ISDIR(st.st_mode)))
		e = entry_new(d, name, &st, presence);
	if (!e)
		return NULL;
	e->scan = d->scan;
	if (e->host && e->host->failure.code) {
		fail(d, e, &e->host->failure);
		sc_streams_remove(e->host, SC_CLOSE_FAILED, SC_APP_FAILED);
		e->host = NULL;
	}
	if (!e->host && sc_mono_us() >= e->retry_us) {
		if (presence == SC_LOG_ABSENT)
			entry_search(d, e, path);
		else
			entry_open(d, e, path);
	}
	return e->presence == SC_LOG_PRESENT ? e : NULL;
}

bool sc_directory_check(struct sc_directory *d, struct sc_span name)
{
	char text[SC_HOST_NAME_MAX + 1];

	if (!d || d->app->service.closing || !name.len || name.len >= sizeof(text) ||
	    memchr(name.data, '/', name.len) || memchr(name.data, 0, name.len))
		return false;
	sc_span_copy(text, sizeof(text), name);
	return check(d, text) != NULL;
}

struct sc_host *sc_directory_host(const struct sc_app *app, struct sc_span name)
{
	sc_directory_check(app->directory, name);
	return sc_app_host(app, name);
}

static void free_listing(struct sc_directory *d)
{
	for (int i = 0; i < d->listed; i++)
		free(d->listing[i]);
	free(d->listing);
	d->listing = NULL;
	d->listed = d->checked = 0;
}

static int begin_scan(struct sc_directory *d, struct sc_err *err)
{
	const char *dir = d->app->o->dir;
	int count = scandir(dir, &d->listing, NULL, alphasort), errnum = errno;
	int code = errnum == EACCES                        ? SC_E_NOAUTH
		   : errnum == ENOENT || errnum == ENOTDIR ? SC_E_NOLOG
							   : SC_E_IO;

	d->scan++;
	if (count >= 0) {
		d->listed = count;
		return 0;
	}
	sc_err_sys(err, code, errnum, "cannot read");
	sc_err_on(err, "directory", dir);
	if (errnum == ENOENT)
		sc_err_next(err, "create it with: mkdir -p %s", SC_WORD(dir));
	return code;
}

static void continue_scan(struct sc_directory *d, int64_t deadline_us)
{
	while (d->checked < d->listed) {
		check(d, d->listing[d->checked++]->d_name);
		if (sc_mono_us() > deadline_us) {
			sc_timer_start(d->timer, 1);
			return;
		}
	}
	for (struct subdir *e = LIST_FIRST(&d->entries), *next; e; e = next) {
		next = LIST_NEXT(e, link);
		if (e->scan != d->scan) /* with a copy of the name, as the entry may be freed */
			sc_directory_check(d, sc_span_str(e->name));
	}
	free_listing(d);
	sc_timer_start(d->timer, SCAN_MS);
}

static void on_timer(void *arg)
{
	struct sc_directory *d = arg;
	struct sc_err err;

	if (d->app->service.closing)
		return;
	if (!d->listing) {
		bool failed = begin_scan(d, &err) < 0;

		if (failed && !d->unreadable)
			sc_service_say_err(&d->app->service, SC_WARNING, &err, NULL);
		if (failed)
			sc_err_line(&err, d->reason, sizeof(d->reason));
		d->app->unavailable += (size_t)failed - d->unreadable;
		d->unreadable = failed;
	}
	continue_scan(d, sc_mono_us() + SLICE_US);
}

static bool has_logs(const struct sc_directory *d)
{
	const struct subdir *e = LIST_FIRST(&d->entries);

	while (e && e->presence == SC_LOG_ABSENT && !e->error)
		e = LIST_NEXT(e, link);
	return e;
}

int sc_directory_open(struct sc_app *app, struct sc_err *err)
{
	const char *dir = app->o->dir;
	struct sc_directory *d;
	int rc;

	if (access(dir, X_OK) == 0 && sc_log_presence(dir) == SC_LOG_PRESENT) {
		sc_err_set(err, SC_E_USAGE, "cannot serve", "it is a log, not a directory of logs");
		sc_err_on(err, "directory", dir);
		return sc_err_next(err, "omit --dir, or specify the parent directory");
	}
	d = app->directory = sc_calloc(1, sizeof(*d));
	if (!d)
		return sc_err_nomem(err, "cannot serve");
	d->app = app;
	sc_kv_tune_heap();
	rc = sc_timer_new(app->service.loop, on_timer, d, &d->timer, err);
	if (rc == 0)
		rc = begin_scan(d, err);
	if (rc < 0)
		return rc;
	continue_scan(d, INT64_MAX);
	d->started = true;
	if (!has_logs(d))
		sc_app_say(app, SC_NOTICE,
			   "directory '%s' has no logs yet; add one with: sc-log create %s/NAME",
			   dir, SC_WORD(dir));
	return 0;
}

static void put_unavailable(struct sc_jsonw *w, const char *name, const char *reason)
{
	sc_jsonw_object(w, NULL);
	sc_jsonw_str(w, "name", name);
	sc_jsonw_str(w, "reason", reason);
	sc_jsonw_end(w);
}

void sc_directory_stats(const struct sc_directory *d, const struct sc_grant *grant,
			struct sc_jsonw *w)
{
	const struct subdir *first = d ? LIST_FIRST(&d->entries) : NULL;
	bool unreadable = d && d->unreadable;
	size_t count = unreadable;

	for (const struct subdir *e = first; e; e = LIST_NEXT(e, link))
		count += e->error && sc_permit_shows(grant, e->name);
	sc_jsonw_u64(w, "unavailable", count);
	sc_jsonw_array(w, "unavailable_logs");
	if (unreadable)
		put_unavailable(w, ".", d->reason);
	for (const struct subdir *e = first; e; e = LIST_NEXT(e, link))
		if (e->error && sc_permit_shows(grant, e->name))
			put_unavailable(w, e->name, e->reason);
	sc_jsonw_end(w);
}

void sc_directory_close(struct sc_directory *d)
{
	if (!d)
		return;
	tdestroy(d->by_name, free);
	free_listing(d);
	sc_timer_free(d->timer);
	free(d);
}
