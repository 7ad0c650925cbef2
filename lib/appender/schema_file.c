/* appender/schema_file.c: see appender/schema_file.h. */
#include "appender/schema_file.h"

#include <stdio.h>

#include "cli/say.h"
#include "json/schema_import.h"
#include "text/textfile.h"

#define SCHEMA_MAX (4u << 20)

void sc_schema_file_note(bool warning, const char *text)
{
	sc_say(warning ? SC_WARNING : SC_NOTICE, "%s", text);
}

/* The scanner ends its reason with a byte position, but editors count lines. */
static void locate_syntax_error(struct sc_textfile *file, struct sc_err *err)
{
	size_t used = strlen(err->reason);
	struct sc_json value;
	struct sc_span first;
	struct sc_err syntax;

	if (sc_json_scan(sc_bytes_span(&file->text), &value, &syntax) == 0)
		return;
	snprintf(err->reason + used, sizeof(err->reason) - used, " (line %u)",
		 sc_textfile_line_at(file, syntax.first));
	if (sc_textfile_line(file, &first) && sc_json_scan(first, &value, NULL) == 0)
		sc_err_next(err, "if these are rows, infer a schema with: sc-log schema %s",
			    SC_WORD(file->path));
	else if (sc_span_starts(sc_bytes_span(&file->text), SC_SPAN("{'")))
		sc_err_next(err, "if this is a Python dict, write it with json.dumps");
	else if (syntax.first < file->text.len && strchr("/#`}]", file->text.data[syntax.first]))
		sc_err_next(err, "JSON allows no comments, trailing commas or Markdown fences");
}

int sc_schema_file_load(const char *path, bool notes, struct sc_schema **ret_schema,
			struct sc_err *err)
{
	struct sc_textfile file;
	int rc = sc_textfile_read(&file, strcmp(path, "-") ? path : "/dev/stdin", "schema file",
				  SCHEMA_MAX, err);

	if (rc < 0)
		return rc;
	if (file.text.len == 0)
		rc = sc_err_set(err, SC_E_CONFIG, "cannot read the schema", "it is empty");
	else
		rc = sc_schema_import(sc_bytes_span(&file.text), notes ? sc_schema_file_note : NULL,
				      ret_schema, err);
	if (rc == SC_E_CONFIG) {
		sc_err_on(err, "file", path);
		if (file.text.len)
			locate_syntax_error(&file, err);
		if (file.text.len && !err->next[0])
			sc_err_next(err, "see sc-log(5), SCHEMA");
	}
	sc_textfile_done(&file);
	return rc;
}
