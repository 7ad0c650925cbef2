/* monitor.c: a thread that cancels the query and shows its progress, and the output it shares. */
#include <errno.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/stat.h>

#include "base/file.h"
#include "base/thread.h"
#include "cli/append.h"
#include "sql/sql_internal.h"

#define TICK_MS 50
#define LABEL "running"

int sc_sql_cancelled(const struct sc_sql *sql, struct sc_err *err)
{
	if (sql->options->store.stop(sql->options->store.stop_arg))
		return sc_err_set(err, SC_E_TIMEOUT, SC_SQL_TRIED, "interrupted");
	if (sql->reader_gone)
		return sc_err_sys(err, SC_E_IO, EPIPE, "cannot write to standard output");
	return 0;
}

/* DuckDB has no estimate for a query that reads our table function. */
static int percent_done(const struct sc_sql *sql)
{
	double percent = sc_duckdb.query_progress(sc_db_connection(sql->db)).percentage;
	double read = 0, total = 0;

	if (percent > 0)
		return (int)percent;
	for (size_t i = 0; i < sql->options->input_count; i++) {
		read += (double)sql->views[i].rows.offsets_read;
		total += (double)sql->views[i].segment_offsets;
	}
	return read > 0 && read < total ? (int)(100 * read / total) : -1;
}

static void *watch(void *arg)
{
	struct sc_sql *sql = arg;
	struct pollfd end = { .fd = sql->monitor_fd, .events = POLLIN };
	struct pollfd out = { .fd = sql->options->out_fd };

	while (poll(&end, 1, TICK_MS) <= 0) {
		if (sql->printed && poll(&out, 1, 0) > 0)
			sql->reader_gone = true;
		/* Repeated, because DuckDB forgets an interrupt when a statement begins. */
		if (sc_sql_cancelled(sql, NULL) < 0)
			sc_db_interrupt(sql->db);
		pthread_mutex_lock(&sql->terminal);
		if (!sql->downloading && !(sql->printed && sql->output_visible))
			sc_progress_show_percent(&sql->progress, percent_done(sql));
		pthread_mutex_unlock(&sql->terminal);
	}
	return NULL;
}

int sc_sql_monitor_start(struct sc_sql *sql, struct sc_err *err)
{
	struct stat st;
	int errnum;

	sql->output_visible = fstat(sql->options->out_fd, &st) < 0 || !S_ISREG(st.st_mode);
	sc_progress_begin(&sql->progress, LABEL);
	sql->monitor_fd = eventfd(0, EFD_CLOEXEC);
	errnum = sql->monitor_fd < 0 ? errno : sc_thread_start(&sql->monitor, watch, sql);
	if (!errnum)
		return 0;
	sc_close(&sql->monitor_fd);
	return sc_err_sys(err, SC_E_INTERNAL, errnum, SC_SQL_TRIED);
}

void sc_sql_monitor_stop(struct sc_sql *sql)
{
	if (sql->monitor_fd < 0)
		return;
	eventfd_write(sql->monitor_fd, 1);
	pthread_join(sql->monitor, NULL);
	sc_close(&sql->monitor_fd);
	sc_progress_clear(&sql->progress);
}

void sc_sql_show_download(struct sc_sql *sql, uint64_t done, uint64_t total)
{
	pthread_mutex_lock(&sql->terminal);
	if (sql->downloading != (total > 0))
		sc_progress_begin(&sql->progress, total ? "downloading" : LABEL);
	sql->downloading = total > 0;
	if (total)
		sc_progress_show(&sql->progress, done, total);
	pthread_mutex_unlock(&sql->terminal);
}

void sc_sql_warn(struct sc_sql *sql, const struct sc_err *warning)
{
	struct sc_bytes *list = &sql->reported->bytes;
	size_t known;

	pthread_mutex_lock(&sql->terminal);
	known = list->len;
	sc_db_putf(sql->reported, "\n%s: %s\n", warning->object, warning->reason);
	if (list->len > known && memmem(list->data, known, list->data + known, list->len - known)) {
		list->len = known;
	} else {
		sc_progress_clear(&sql->progress);
		sql->options->store.warn(warning);
	}
	pthread_mutex_unlock(&sql->terminal);
}

int sc_sql_write(void *arg, struct sc_span data, struct sc_err *err)
{
	struct sc_sql *sql = arg;
	int fd = sql->options->out_fd;
	bool text = !SC_PRINT_IS_BINARY(sql->options->print.format);
	int rc = sc_sql_pipes_check(sql, sc_sql_cancelled(sql, err), err);

	if (rc == 0 && !sql->printed) {
		pthread_mutex_lock(&sql->terminal);
		sc_progress_clear(&sql->progress);
		sql->printed = true;
		pthread_mutex_unlock(&sql->terminal);
		rc = text ? sc_append_begin(fd, "standard output", err) : 0;
		if (rc == 0 && sql->printed_earlier && sql->options->print.format != SC_PRINT_JSON)
			rc = sc_write_all(fd, "\n", 1, "standard output", err);
	}
	if (rc == 0 && text)
		return sc_append_lines(fd, data, "standard output", err);
	return rc < 0 ? rc : sc_write_all(fd, data.data, data.len, "standard output", err);
}
