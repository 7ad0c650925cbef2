/* outages.c: the outages of a log or an archive, as a view. */
#include "history/outages.h"
#include "log/report/outages.h"
#include "sql/sql_internal.h"

#define SUFFIX "_outages"
#define COLUMNS \
	"[{\"kind\":\"VARCHAR\",\"began\":\"TIMESTAMPTZ\",\"ended\":\"TIMESTAMPTZ\"," \
	"\"next_offset\":\"UBIGINT\",\"last_offset\":\"UBIGINT\",\"key\":\"JSON\",\"reason\":" \
	"\"VARCHAR\"}]"

/* It is in a schema that is searched last, so a query may use the name for a table of its own. */
int sc_sql_outages_define(struct sc_sql_view *view, const char *query, struct sc_err *err)
{
	struct sc_bytes lines = SC_OUTAGES_TEXT;
	struct sc_db_text text = SC_DB_TEXT;
	char name[SC_SQL_NAME_SIZE + sizeof(SUFFIX)];
	int rc;

	snprintf(name, sizeof(name), "%s" SUFFIX, view->name);
	if (!strcasestr(query, name))
		return 0;
	for (size_t i = 0; i < view->sql->options->input_count; i++)
		if (!strcasecmp(view->sql->options->inputs[i].name, name))
			return 0;
	rc = sc_history_outages(view->history, &lines, err);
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
