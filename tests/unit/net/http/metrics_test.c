/* The exact text of the metrics writer. */
#include "net/http/metrics.h"

#include "../../check.h"
#include "base/file.h"
#include "net/http/metrics_file.h"

static char text[1024];
static struct sc_bytes out;

static struct sc_metrics writer(size_t max)
{
	out = sc_bytes_fixed(text, max);
	return (struct sc_metrics){ .out = &out, .prefix = "p_" };
}

TEST(the_name_decides_the_type)
{
	struct sc_metrics m = writer(sizeof(text));

	sc_metrics_put(&m, "rows_total", "Rows.", UINT64_MAX);
	sc_metrics_family(&m, "age", "Age.");
	sc_metrics_sample_seconds(&m, 1500000);
	CHECK_SPAN(out, "# HELP p_rows_total Rows.\n# TYPE p_rows_total counter\n"
			"p_rows_total 18446744073709551615\n"
			"# HELP p_age Age.\n# TYPE p_age gauge\n"
			"p_age 1.500\n");
}

TEST(labels_are_escaped_and_apply_to_one_sample)
{
	struct sc_metrics m = writer(sizeof(text));

	sc_metrics_family(&m, "n", "N.");
	sc_bytes_clear(&out);
	sc_metrics_label(&m, "a", SC_SPAN("\"\\\n\t\xc3\xa9\xff"));
	sc_metrics_sample_by(&m, "b", "", 1);
	sc_metrics_sample(&m, 2);
	CHECK_SPAN(out, "p_n{a=\"\\\"\\\\\\n\t\xc3\xa9\xef\xbf\xbd\",b=\"\"} 1\np_n 2\n");
}

TEST(histogram_buckets_are_cumulative)
{
	struct sc_metrics m = writer(sizeof(text));

	sc_metrics_histogram_family(&m, "h", "H.");
	sc_metrics_label(&m, "a", SC_SPAN("x"));
	sc_metrics_histogram(&m, (int64_t[]){ 500, 2000000 }, 2, (uint64_t[]){ 1, 2, 4 }, 12000001);
	CHECK_SPAN(out, "# HELP p_h H.\n# TYPE p_h histogram\n"
			"p_h_bucket{a=\"x\",le=\"0.0005\"} 1\n"
			"p_h_bucket{a=\"x\",le=\"2\"} 3\n"
			"p_h_bucket{a=\"x\",le=\"+Inf\"} 7\n"
			"p_h_sum{a=\"x\"} 12.000001\n"
			"p_h_count{a=\"x\"} 7\n");
	CHECK_INT(m.label_count, 0);
}

TEST(nothing_is_written_after_a_failure)
{
	struct sc_metrics m = writer(10);

	sc_metrics_put(&m, "n", "N.", 1);
	CHECK_INT(m.rc, SC_E_NOMEM);
	CHECK_INT(out.len, 0);
}

TEST(a_file_labels_every_sample_and_survives_a_failed_update)
{
	char directory[] = "/tmp/sc-metrics.XXXXXX", path[64];
	struct sc_metrics_file file;
	struct sc_bytes stored;
	struct sc_metrics m;
	struct sc_err err;

	CHECK(mkdtemp(directory));
	CHECK_INT(sc_metrics_file_open(&file, directory, &err), SC_E_CONFIG);
	snprintf(path, sizeof(path), "%s/f.prom", directory);
	CHECK_OK(sc_metrics_file_open(&file, path, &err), &err);
	m = sc_metrics_file_begin(&file, "");
	sc_metrics_put(&m, "n", "N.", 1);
	sc_metrics_sample_by(&m, "a", "x", 2);
	CHECK_OK(sc_metrics_file_commit(&file, &m, &err), &err);
	m = sc_metrics_file_begin(&file, "");
	m.rc = SC_E_NOMEM;
	CHECK_INT(sc_metrics_file_commit(&file, &m, &err), SC_E_NOMEM);
	sc_metrics_file_close(&file);

	sc_bytes_init(&stored, sizeof(text));
	CHECK_OK(sc_read_file(path, &stored, &err), &err);
	CHECK_SPAN(stored,
		   "# HELP n N.\n# TYPE n gauge\nn{name=\"f\"} 1\nn{name=\"f\",a=\"x\"} 2\n");
	sc_bytes_done(&stored);
	CHECK_INT(remove(path), 0);
	snprintf(path, sizeof(path), "%s/f.prom.lock", directory);
	CHECK_INT(remove(path), 0);
	CHECK_INT(remove(directory), 0);
}
