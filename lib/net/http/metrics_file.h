/*
 * net/http/metrics_file.h: metrics in a file, for the textfile collector of node_exporter.
 *
 * Owns      a buffer and the lock PATH.lock, until it is closed; PATH is borrowed.
 * Errors    SC_E_CONFIG: the path is unusable; SC_E_BUSY: another process writes it; SC_E_IO.
 * Safety    one thread. The file is replaced atomically, and is not synced.
 */
#ifndef SC_NET_HTTP_METRICS_FILE_H
#define SC_NET_HTTP_METRICS_FILE_H

#include "base/err.h"
#include "net/http/metrics.h"

struct sc_metrics_file {
	const char *path; /* NULL: not open */
	int lock_fd;
	struct sc_bytes text;
};

int sc_metrics_file_open(struct sc_metrics_file *file, const char *path, struct sc_err *err);
void sc_metrics_file_close(struct sc_metrics_file *file); /* accepts a zeroed one */
/* Every sample gets the label `name`: the file's name without ".prom". The collector merges the
 * files of a directory, and rejects series that occur twice. */
struct sc_metrics sc_metrics_file_begin(struct sc_metrics_file *file, const char *prefix);
int sc_metrics_file_commit(struct sc_metrics_file *file, const struct sc_metrics *m,
			   struct sc_err *err);

#endif
