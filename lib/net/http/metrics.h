/*
 * net/http/metrics.h: what monitoring systems request: health checks and Prometheus metrics.
 *
 * Owns      nothing; a family's name and a sample's labels are borrowed until they are written.
 * Errors    the first failure (SC_E_NOMEM) stays in `rc`, and later calls write nothing.
 * Source    the Prometheus text exposition format, version 0.0.4.
 *
 *     struct sc_metrics m = { .out = body, .prefix = "sc_" };
 *
 *     sc_metrics_put(&m, "connections", "Open sockets.", 3);
 *     sc_metrics_family(&m, "rows_total", "Rows stored.");
 *     sc_metrics_sample_by(&m, "stream", "trades", 812);
 *     return m.rc;
 */
#ifndef SC_NET_HTTP_METRICS_H
#define SC_NET_HTTP_METRICS_H

#include "base/bytes.h"

#define SC_METRICS_TYPE "text/plain; version=0.0.4; charset=utf-8"
#define SC_METRICS_LABELS_MAX 3 /* of one sample; a histogram uses one itself */

struct sc_metrics {
	struct sc_bytes *out;
	const char *prefix; /* of every name */
	int rc;
	const char *family;
	struct {
		const char *name;
		struct sc_span value;
	} labels[SC_METRICS_LABELS_MAX];
	size_t label_count;
	size_t common_labels; /* the first labels, which apply to every sample */
};

/* True for /health and /healthz, which every server serves without a token. */
bool sc_metrics_is_health(struct sc_span path);

/* Begins a family: a counter if NAME ends in "_total", otherwise a gauge. */
void sc_metrics_family(struct sc_metrics *m, const char *name, const char *help);
/* Adds a label to the next sample or histogram. Invalid UTF-8 becomes U+FFFD. */
void sc_metrics_label(struct sc_metrics *m, const char *name, struct sc_span value);
void sc_metrics_sample(struct sc_metrics *m, uint64_t value);
void sc_metrics_sample_by(struct sc_metrics *m, const char *label, const char *text, uint64_t value);
void sc_metrics_sample_seconds(struct sc_metrics *m, int64_t us); /* to the millisecond */
/* A family with a single sample. */
void sc_metrics_put(struct sc_metrics *m, const char *name, const char *help, uint64_t value);
/* The state of a server's token files and certificate, under the same names in every server. */
void sc_metrics_put_credentials(struct sc_metrics *m, bool tokens_unusable, bool tls_unusable);

void sc_metrics_histogram_family(struct sc_metrics *m, const char *name, const char *help);
/* Durations, written in seconds. BUCKETS holds BOUND_COUNT + 1 counts and is not cumulative. */
void sc_metrics_histogram(struct sc_metrics *m, const int64_t *bounds_us, size_t bound_count,
			  const uint64_t *buckets, uint64_t sum_us);

#endif
