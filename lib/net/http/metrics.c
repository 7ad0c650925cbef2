/* net/http/metrics.c: the Prometheus text format. */
#include "net/http/metrics.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>

#include "base/utf8.h"

#define PUT(m, ...) ((m)->rc = (m)->rc < 0 ? (m)->rc : sc_bytes_putf((m)->out, __VA_ARGS__))
#define JOIN(m, ...) ((m)->rc = (m)->rc < 0 ? (m)->rc : SC_BYTES_JOIN((m)->out, __VA_ARGS__))

bool sc_metrics_is_health(struct sc_span path)
{
	return sc_span_is(path, "/health") || sc_span_is(path, "/healthz");
}

static void put_family(struct sc_metrics *m, const char *name, const char *type, const char *help)
{
	m->family = name;
	PUT(m, "# HELP %s%s %s\n# TYPE %s%s %s\n", m->prefix, name, help, m->prefix, name, type);
}

void sc_metrics_family(struct sc_metrics *m, const char *name, const char *help)
{
	const char *suffix = strrchr(name, '_');

	put_family(m, name, suffix && !strcmp(suffix, "_total") ? "counter" : "gauge", help);
}

void sc_metrics_put_credentials(struct sc_metrics *m, bool tokens_unusable, bool tls_unusable)
{
	sc_metrics_put(m, "token_file_unusable",
		       "1 while a token file is unusable, so that only its valid lines apply.",
		       tokens_unusable);
	sc_metrics_put(m, "certificate_unusable",
		       "1 while the certificate cannot be reloaded, or is not valid at this time.",
		       tls_unusable);
}

void sc_metrics_histogram_family(struct sc_metrics *m, const char *name, const char *help)
{
	put_family(m, name, "histogram", help);
}

void sc_metrics_label(struct sc_metrics *m, const char *name, struct sc_span value)
{
	assert(m->label_count < SC_METRICS_LABELS_MAX);
	m->labels[m->label_count].name = name;
	m->labels[m->label_count++].value = value;
}

/* Unlike JSON, the format has only three escapes. */
static void put_escaped(struct sc_metrics *m, struct sc_span text)
{
	for (size_t i = 0; i < text.len && m->rc == 0;) {
		int len = sc_utf8_char(text.data + i, text.len - i);
		char c = text.data[i];

		if (len < 0)
			PUT(m, SC_UTF8_REPLACEMENT);
		else if (c == '"' || c == '\\' || c == '\n')
			PUT(m, "\\%c", c == '\n' ? 'n' : c);
		else
			m->rc = sc_bytes_put(m->out, text.data + i, (size_t)len);
		i += len < 0 ? 1 : (size_t)len;
	}
}

/* A sample up to its value. The first KEEP labels also apply to the next one. */
static void put_series(struct sc_metrics *m, const char *suffix, size_t keep)
{
	JOIN(m, sc_span_str(m->prefix), sc_span_str(m->family), sc_span_str(suffix));
	for (size_t i = 0; i < m->label_count; i++) {
		JOIN(m, sc_span_str(i ? "\"," : "{"), sc_span_str(m->labels[i].name),
		     SC_SPAN("=\""));
		put_escaped(m, m->labels[i].value);
	}
	JOIN(m, sc_span_str(m->label_count ? "\"} " : " "));
	m->label_count = keep;
}

void sc_metrics_sample(struct sc_metrics *m, uint64_t value)
{
	put_series(m, "", m->common_labels);
	PUT(m, "%" PRIu64 "\n", value);
}

void sc_metrics_sample_by(struct sc_metrics *m, const char *label, const char *text, uint64_t value)
{
	sc_metrics_label(m, label, sc_span_str(text));
	sc_metrics_sample(m, value);
}

void sc_metrics_sample_seconds(struct sc_metrics *m, int64_t us)
{
	put_series(m, "", m->common_labels);
	PUT(m, "%.3f\n", (double)us / 1e6);
}

void sc_metrics_put(struct sc_metrics *m, const char *name, const char *help, uint64_t value)
{
	sc_metrics_family(m, name, help);
	sc_metrics_sample(m, value);
}

void sc_metrics_histogram(struct sc_metrics *m, const int64_t *bounds_us, size_t bound_count,
			  const uint64_t *buckets, uint64_t sum_us)
{
	size_t labels = m->label_count;
	uint64_t total = 0;

	for (size_t i = 0; i <= bound_count; i++) {
		char bound[32] = "+Inf";

		if (i < bound_count)
			snprintf(bound, sizeof(bound), "%g", (double)bounds_us[i] / 1e6);
		total += buckets[i];
		sc_metrics_label(m, "le", sc_span_str(bound));
		put_series(m, "_bucket", labels);
		PUT(m, "%" PRIu64 "\n", total);
	}
	put_series(m, "_sum", labels);
	PUT(m, "%.6f\n", (double)sum_us / 1e6);
	put_series(m, "_count", m->common_labels);
	/* NOLINTNEXTLINE(clang-analyzer-core.StackAddressEscape): put_series drops the label */
	PUT(m, "%" PRIu64 "\n", total);
}
