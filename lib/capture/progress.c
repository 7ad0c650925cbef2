/* capture/progress.c: see capture/progress.h. */
#include "capture/progress.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "archive/owner/gate.h"
#include "base/advice.h"
#include "base/file.h"
#include "json/line.h"
#include "log/report/side.h"

static int compare(const void *a, const void *b)
{
	const uint64_t *x = a, *y = b;

	return (*x > *y) - (*x < *y);
}

static int add(struct sc_recovery_set *set, uint64_t item)
{
	if (SC_ARRAY_RESERVE(set->items, set->cap, set->count + 1) < 0)
		return SC_E_NOMEM;
	set->items[set->count++] = item;
	return 0;
}

static void sort(struct sc_recovery_set *set)
{
	if (set->count)
		qsort(set->items, set->count, sizeof(*set->items), compare);
}

static bool has(const struct sc_recovery_set *set, uint64_t item)
{
	return set->count && bsearch(&item, set->items, set->count, sizeof(item), compare);
}

/* REASON is a JSON string. */
static bool parse_origin(struct sc_span reason, const char *source, uint64_t *ret_offset)
{
	const char *bracket = memrchr(reason.data, '[', reason.len);
	struct sc_span origin;

	if (!bracket)
		return false;
	origin = sc_span_skip(reason, (size_t)(bracket - reason.data) + 1);
	return sc_span_is(sc_span_split(&origin, ':'), source) &&
	       sc_u64_parse(sc_span_split(&origin, ']'), ret_offset);
}

static int take_line(struct sc_recovery_progress *p, struct sc_span line, const char *source)
{
	struct sc_refused record;
	uint64_t offset;

	if (!sc_refused_parse(line, &record) || !parse_origin(record.reason, source, &offset))
		return 0;
	if (record.message.len)
		return add(&p->messages, offset >> SC_RECOVERY_ROW_BITS);
	return add(&p->rows, offset) < 0 ? SC_E_NOMEM
					 : add(&p->begun, offset >> SC_RECOVERY_ROW_BITS);
}

/* Closes FD. The records are synced first, because their originals are about to be deleted. */
static int read_side_file(struct sc_recovery_progress *p, int fd, const char *source,
			  struct sc_err *err)
{
	FILE *file = sc_sys_fdatasync(fd) == 0 ? fdopen(fd, "r") : NULL;
	char *line = NULL;
	size_t cap = 0;
	ssize_t len;
	int rc = 0;

	if (!file) {
		rc = sc_err_sys(err, SC_E_IO, errno, "cannot read");
		sc_close(&fd);
		return rc;
	}
	if (fseeko(file, 0, SEEK_SET) < 0)
		rc = sc_err_sys(err, SC_E_IO, errno, "cannot rewind");
	while (rc == 0 && (len = getline(&line, &cap, file)) > 0)
		if (take_line(p, sc_json_trim(sc_span(line, (size_t)len)), source) < 0)
			rc = sc_err_nomem(err, "cannot read");
	if (rc == 0 && !feof(file))
		rc = sc_err_sys(err, SC_E_IO, errno, "cannot read");
	free(line);
	fclose(file);
	return rc;
}

/* The records of the stored rows will be skipped, and then deleted. */
static int verify_stored(struct sc_log *log, struct sc_err *err)
{
	const int rc = sc_gate_verify_recovered(log, NULL, UINT64_MAX, err);

	if (rc != 0)
		return rc;
	sc_err_set(err, SC_E_DATA, "cannot resume the recovery of",
		   "recovered rows are damaged or missing, and its " SC_RECOVERING_FILE
		   " may be their only copy");
	sc_log_err(log, err);
	sc_err_cause(err, SC_CAUSE_DAMAGED);
	return sc_err_next(err,
			   "copy that file, and before you retry, run: " SC_CMD
			   "sc-seal %s --scrub 0" SC_CMD_END,
			   SC_WORD(sc_log_path(log)));
}

int sc_recovery_progress_read(struct sc_recovery_progress *p, const char *log_path,
			      const char *source, struct sc_err *err)
{
	struct sc_log *log = NULL;
	char path[PATH_MAX];
	int fd = -1, rc = sc_log_open(log_path, SC_LOG_READ, &log, err);

	if (rc == 0)
		rc = sc_log_source(log, sc_span_str(source), &p->stored, err);
	if (rc == 1)
		rc = verify_stored(log, err);
	if (rc >= 0)
		rc = sc_side_open(log, SC_REFUSED_FILE, path, &fd, err);
	sc_log_close(log);
	if (rc < 0)
		return rc;
	if (read_side_file(p, fd, source, err) < 0)
		return sc_err_on(err, "file", path);
	sort(&p->messages);
	sort(&p->rows);
	sort(&p->begun);
	return sc_sync_dir(log_path, err);
}

void sc_recovery_progress_done(struct sc_recovery_progress *p)
{
	free(p->messages.items);
	free(p->rows.items);
	free(p->begun.items);
	*p = (struct sc_recovery_progress){ .stored = 0 };
}

/* Before a commit, everything that precedes its rows is set aside durably. */
enum sc_recovery_state sc_recovery_state_of(const struct sc_recovery_progress *p, uint64_t record)
{
	const uint64_t last_stored = p->stored >> SC_RECOVERY_ROW_BITS;

	if (record < last_stored || has(&p->messages, record))
		return SC_RECOVERY_DONE;
	return record == last_stored || has(&p->begun, record) ? SC_RECOVERY_BEGUN
							       : SC_RECOVERY_UNTOUCHED;
}

bool sc_recovery_was_refused(const struct sc_recovery_progress *p, uint64_t row)
{
	return has(&p->rows, row);
}
