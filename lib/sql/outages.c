/* outages.c: the outages of a log or an archive, as a view. */
#include "cli/say.h"
#include "history/outages.h"
#include "history/source.h"
#include "log/report/outages.h"
#include "sql/sql_internal.h"

#define SUFFIX "_outages"
#define COLUMNS \
	"[{\"kind\":\"VARCHAR\",\"began\":\"TIMESTAMPTZ\",\"ended\":\"TIMESTAMPTZ\"," \
	"\"next_offset\":\"UBIGINT\",\"last_offset\":\"UBIGINT\",\"key\":\"JSON\",\"reason\":" \
	"\"VARCHAR\"}]"

/* As after a replay of all the view's rows. */
static void warn_of_outages(const struct sc_sql_view *view)
{
	const struct sc_sql_options *o = view->sql->options;
	struct sc_replay replay = { .rows = &o->rows, .count = 1, .warn = sc_say_loss };
	struct sc_source source = { .o = &replay,
				    .history = view->history,
				    .from = view->from,
				    .end = view->end,
				    .gaps.next = view->end,
				    .done = true };

	replay.sources = &source;
	sc_history_warn_of_outages(&replay, false);
}

static void warn_if_unrecorded(const struct sc_sql_view *view, const char *name,
			       struct sc_span lines)
{
	struct sc_outage outage;
	struct sc_err warning;

	if (sc_outages_next(&lines, &outage))
		return;
	sc_err_set(&warning, SC_E_REFUSED, "cannot list outages in", SC_OUTAGES_NO_RECORD);
	sc_err_on(&warning, "view", name);
	sc_sql_warn(view->sql, &warning);
}

/* It is in a schema that is searched last, so a query may use the name for a table of its own. */
int sc_sql_outages_define(struct sc_sql_view *view, const char *query, struct sc_err *err)
{
	struct sc_bytes lines = SC_OUTAGES_TEXT;
	struct sc_db_text text = SC_DB_TEXT;
	char name[SC_SQL_NAME_SIZE + sizeof(SUFFIX)];
	int rc;

	snprintf(name, sizeof(name), "%s" SUFFIX, view->name);
	if (!strcasestr(query, name)) {
		if (!view->sql->is_rerun)
			warn_of_outages(view);
		return 0;
	}
	for (size_t i = 0; i < view->sql->options->input_count; i++)
		if (!strcasecmp(view->sql->options->inputs[i].name, name))
			return 0;
	rc = sc_history_outages(view->history, &lines, err);
	if (rc == 0)
		warn_if_unrecorded(view, name, sc_bytes_span(&lines));
	for (size_t i = 0; i < lines.len; i++)
		if (lines.data[i] == '\n')
			lines.data[i] = i + 1 < lines.len ? ',' : ' ';
	if (rc == 0 && !sc_bytes_str(&lines))
		rc = sc_err_nomem(err, SC_SQL_TRIED);
	if (rc == 0) {
		sc_db_putf(&text, "CREATE SCHEMA IF NOT EXISTS sc; CREATE VIEW sc.");
		sc_db_put_name(&text, name);
		sc_db_putf(&text, " AS SELECT unnest(from_json('[' || ");
		sc_db_put_string(&text, sc_bytes_str(&lines));
		sc_db_putf(&text, " || ']', '%s'), max_depth := 2); SET search_path = 'main,sc'",
			   COLUMNS);
		rc = sc_db_run_text(view->sql->db, &text, SC_SQL_TRIED, NULL, err);
	}
	sc_bytes_done(&lines);
	return rc;
}
