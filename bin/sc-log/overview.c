/* overview.c: see overview.h. */
#include "overview.h"

#include <dirent.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/clock.h"
#include "health/coverage.h"
#include "log/directory.h"
#include "log/meta.h"
#include "log/report/side.h"

static const struct display_column log_columns[] = {
	{ "NAME", DISPLAY_NAME },       { "ROWS", DISPLAY_NUMBER },
	{ "SIZE", DISPLAY_NUMBER },     { "LAST ROW", DISPLAY_NUMBER },
	{ "RECORDED", DISPLAY_NUMBER }, { "BACKUP", DISPLAY_TEXT },
	{ "HEALTH", DISPLAY_LEVEL },    { .title = NULL },
};

static const struct display_column archive_columns[] = {
	{ "ARCHIVE", DISPLAY_NAME },    { "ROWS", DISPLAY_NUMBER }, { "SIZE", DISPLAY_NUMBER },
	{ "LAST ROW", DISPLAY_NUMBER }, { "OWNER", DISPLAY_TEXT },  { .title = NULL },
};

static const char *status_word(int status)
{
	return status == CHECK_UNKNOWN ? "unknown"
				       : sc_health_level_word((enum sc_health_level)status);
}

static int status_of(const struct verdict *v, enum sc_health_level level)
{
	return level == SC_HEALTH_WARNING && v->without_levels ? CHECK_CRITICAL : (int)level;
}

int verdict_status(const struct verdict *v)
{
	const int status = status_of(v, sc_health_worst(&v->health));

	if (v->failed || sc_health_is_unknown(&v->health))
		return CHECK_UNKNOWN;
	return v->doubt[0] && status != CHECK_CRITICAL ? CHECK_UNKNOWN : status;
}

const char *verdict_word(const struct verdict *v)
{
	return status_word(verdict_status(v));
}

const char *verdict_backup(const struct verdict *v, char ret_text[DISPLAY_SIZE])
{
	const struct sc_health *h = &v->health;

	if (v->failed || h->archive_hangs)
		return DISPLAY_UNKNOWN;
	if (h->problems[SC_PROBLEM_LOST])
		return "incomplete";
	if (sc_health_is_archive_unseen(h))
		return DISPLAY_UNKNOWN;
	if (h->problems[SC_PROBLEM_ARCHIVE] || h->archive.problem)
		return "failing";
	if (!h->archive.has_archive)
		return "none";
	if (h->problems[SC_PROBLEM_DAMAGE]) /* it may be in either copy */
		return DISPLAY_UNKNOWN;
	if (!h->archive.unarchived_rows)
		return "up to date";
	snprintf(ret_text, DISPLAY_SIZE, "%s behind", SC_DURATION(h->unarchived_ms));
	return ret_text;
}

static void print_failure(FILE *out, const struct sc_err *err)
{
	char text[sizeof(*err)];

	sc_err_line(err, text, sizeof(text));
	display_problem(out, status_word(CHECK_UNKNOWN), text, sc_err_commands(err));
}

static void print_problems(FILE *out, const struct verdict *v)
{
	const struct sc_health *h = &v->health;

	if (v->failed)
		print_failure(out, &v->failure);
	if (h->archive_hangs)
		display_problem(out, status_word(CHECK_UNKNOWN),
				"the archive does not respond; check its mount",
				(struct sc_commands){ .edges = 0 });
	if (v->doubt[0])
		display_problem(out, status_word(CHECK_UNKNOWN), v->doubt,
				(struct sc_commands){ .edges = 0 });
	for (int status = CHECK_CRITICAL; status > CHECK_OK; status--)
		for (int i = 0; i < SC_PROBLEM_COUNT; i++)
			if (h->problems[i] && status_of(v, h->levels[i]) == status)
				display_problem(out, status_word(status), h->problems[i],
						h->commands[i]);
}

void verdict_print(const struct verdict *v)
{
	display_health(verdict_word(v));
	if (verdict_status(v) != CHECK_OK)
		putchar('\n');
	print_problems(stdout, v);
}

void overview_init(struct overview *o)
{
	*o = (struct overview){ .logs.columns = log_columns, .archives.columns = archive_columns };
	o->problems = open_memstream(&o->text, &o->len);
	if (!o->problems)
		o->problems = stdout;
}

static const char *name_of(const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash ? slash + 1 : path;
}

static const char *age_text(int64_t last_us, char ret_text[DISPLAY_SIZE])
{
	const int64_t age_ms = (sc_wall_us() - last_us) / 1000;

	if (!last_us)
		return DISPLAY_UNKNOWN;
	return age_ms < -1000 ? "future" : sc_health_duration(age_ms, ret_text);
}

static const char *last_row_text(const struct sc_health *h, char ret_text[DISPLAY_SIZE])
{
	if (h->retired)
		return "retired";
	if (h->state.rows)
		return age_text(h->state.last_us, ret_text);
	return h->state.rows_before ? sc_health_duration(h->age_ms, ret_text) : DISPLAY_ABSENT;
}

static const char *share_text(struct sc_log *log, const struct sc_health *h,
			      char ret_text[DISPLAY_SIZE])
{
	const struct sc_coverage coverage = sc_coverage_read(log, h);
	const bool was_captured = h->capture.started_us || coverage.month.known_us;
	char percent[SC_PERCENT_SIZE];

	if (!coverage.day.known_us)
		return was_captured && !h->retired ? DISPLAY_UNKNOWN : DISPLAY_ABSENT;
	snprintf(ret_text, DISPLAY_SIZE, "%s%%", sc_coverage_percent(&coverage.day, percent));
	return ret_text;
}

static uint64_t directory_bytes(const struct sc_log *log, const char *name)
{
	const struct dirent *entry;
	char path[PATH_MAX];
	uint64_t bytes = 0;
	struct stat st;
	DIR *dir;

	sc_log_file(log, path, name);
	dir = opendir(path);
	if (!dir)
		return 0;
	while ((entry = readdir(dir)))
		if (fstatat(dirfd(dir), entry->d_name, &st, 0) == 0 && S_ISREG(st.st_mode))
			bytes += (uint64_t)st.st_size;
	closedir(dir);
	return bytes;
}

static bool read_size(struct sc_log *log, uint64_t *ret_bytes)
{
	struct sc_log_usage usage;
	struct sc_err ignored;

	if (sc_log_usage(log, &usage, &ignored) < 0)
		return false;
	*ret_bytes = usage.journal_bytes + usage.segment_bytes + usage.index_bytes;
	*ret_bytes += sc_log_file_bytes(log, SC_REFUSED_FILE);
	*ret_bytes += sc_log_file_bytes(log, SC_RECOVERING_FILE);
	/* The table's own total omits replaced files, which stay for an hour or more. */
	*ret_bytes += directory_bytes(log, "data") + directory_bytes(log, "metadata");
	return true;
}

void overview_add_log(struct overview *o, const char *path, struct sc_log *log,
		      const struct verdict *v)
{
	char age[DISPLAY_SIZE], share[DISPLAY_SIZE], backup[DISPLAY_SIZE];
	uint64_t bytes = 0;
	const bool has_size = log && read_size(log, &bytes);
	const char *const cells[DISPLAY_COLUMNS_MAX] = {
		name_of(path),
		v->failed ? DISPLAY_UNKNOWN : COUNT_TEXT(v->health.state.rows),
		has_size ? BYTES_TEXT(bytes) : DISPLAY_UNKNOWN,
		v->failed ? DISPLAY_UNKNOWN : last_row_text(&v->health, age),
		v->failed ? DISPLAY_UNKNOWN : share_text(log, &v->health, share),
		verdict_backup(v, backup),
		verdict_word(v),
	};

	display_table_add(&o->logs, cells);
	o->bytes += bytes;
	o->counts[verdict_status(v)]++;
	if (verdict_status(v) != CHECK_OK) {
		display_heading(o->problems, name_of(path));
		print_problems(o->problems, v);
	}
}

void overview_add_archive(struct overview *o, const char *path,
			  const struct overview_archive *archive)
{
	char age[DISPLAY_SIZE];
	const char *const cells[DISPLAY_COLUMNS_MAX] = {
		name_of(path),
		archive->rows,
		BYTES_TEXT(archive->bytes),
		archive->is_empty ? DISPLAY_ABSENT : age_text(archive->last_us, age),
		archive->owner[0] ? archive->owner : DISPLAY_ABSENT,
	};

	display_table_add(&o->archives, cells);
}

void overview_add_failure(struct overview *o, const char *path, const struct sc_err *err)
{
	const char *const cells[DISPLAY_COLUMNS_MAX] = {
		name_of(path), DISPLAY_UNKNOWN, DISPLAY_UNKNOWN, DISPLAY_UNKNOWN, DISPLAY_UNKNOWN,
	};

	if (!sc_log_is_archive(path)) {
		overview_add_log(o, path, NULL,
				 &(struct verdict){ .failed = true, .failure = *err });
		return;
	}
	display_table_add(&o->archives, cells);
	display_heading(o->problems, name_of(path));
	print_failure(o->problems, err);
}

static void print_totals(const struct overview *o)
{
	const char *separator = ":";

	printf("\n%zu logs, %s%s", o->logs.rows, o->counts[CHECK_UNKNOWN] ? "at least " : "",
	       BYTES_TEXT(o->bytes));
	for (int status = CHECK_OK; status <= CHECK_UNKNOWN; status++) {
		if (!o->counts[status])
			continue;
		printf("%s %zu %s", separator, o->counts[status], status_word(status));
		separator = ",";
	}
	putchar('\n');
}

void overview_finish(struct overview *o)
{
	display_table_finish(&o->logs);
	if (o->logs.rows > 1)
		print_totals(o);
	if (o->logs.rows && o->archives.rows)
		putchar('\n');
	display_table_finish(&o->archives);
	if (o->problems != stdout && fclose(o->problems) == 0 && o->text)
		fputs(o->text, stdout);
	free(o->text);
}
