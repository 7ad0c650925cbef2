/* health/records.c: whether a state file is damaged. log/layout.c says what that means for each. */
#include "health/exam_internal.h"
#include "log/layout.h"
#include "log/meta.h"
#include "log/report/outages.h"
#include "log/stored.h"

#define RECORD_BYTES_MAX (64U << 20)

static void add(struct sc_exam *e, const struct sc_layout_file *file, const char *name)
{
	const char *log = SC_WORD(e->path);

	if (file->if_damaged == SC_IF_DAMAGED_UNKNOWN)
		sc_exam_add(e, SC_FOUND_DAMAGE,
			    "%s is damaged and may hide a failure; check that job, and restart it "
			    "or run: " SC_CMD "rm %s/%s" SC_CMD_END,
			    name, log, name);
	else if (file->if_damaged == SC_IF_DAMAGED_DELAYS)
		sc_exam_add(e, SC_FOUND_DAMAGE,
			    "%s is damaged, which delays expiry; check the clock, and run: " SC_CMD
			    "sc-seal %s" SC_CMD_END,
			    name, log);
	else if (file->if_damaged == SC_IF_DAMAGED_KEPT)
		sc_exam_add(e, SC_FOUND_DAMAGE,
			    "%s cannot be read; move it away, and run: " SC_CMD
			    "sc-seal %s --scrub 0" SC_CMD_END,
			    name, log);
	else
		sc_exam_add(e, SC_FOUND_DAMAGE,
			    "%s is damaged; run: " SC_CMD "sc-seal %s --scrub 0" SC_CMD_END, name,
			    log);
}

static void examine(struct sc_exam *e, const char *name)
{
	const struct sc_layout_file *file = sc_layout_find(name);
	struct sc_bytes text = { .max = RECORD_BYTES_MAX };
	struct sc_err why;
	int rc = sc_stored_read(e->path, name, sc_log_stream_id(e->log), &text, &why);

	if (rc == SC_STORED_DAMAGED)
		add(e, file, name);
	else if (rc == SC_E_NOMEM)
		e->short_of_memory = true;
	else if (rc < 0)
		sc_exam_add(e, SC_FOUND_DAMAGE, "cannot read %s: %s; %s", name, why.reason,
			    rc == SC_E_NOAUTH ? "give it the owner and mode of log.json"
					      : "correct that, and check again");
	else if (file->form == SC_FORM_OUTAGES &&
		 sc_outages_check(e->log, sc_bytes_span(&text), &why) < 0)
		sc_exam_add_error(e, SC_FOUND_DAMAGE, &why);
	sc_bytes_done(&text);
}

static void examine_consumer(void *e, const char *consumer)
{
	char report[SC_STATUS_NAME_SIZE], name[sizeof(SC_STATUS_DIR) + SC_STATUS_NAME_SIZE];

	snprintf(name, sizeof(name), SC_STATUS_DIR "/%s", sc_status_of_consumer(consumer, report));
	examine(e, name);
}

void sc_exam_records(struct sc_exam *e)
{
	for (const struct sc_layout_file *file = sc_layout_files; file->name; file++) {
		/* Rows have their own rules, and set-aside messages are a problem even when intact. */
		const bool is_record = file->form != SC_FORM_ENGINE &&
				       file->form != SC_FORM_MESSAGES;

		if (file->form == SC_FORM_OUTAGES && !e->o->look) /* it grows with the log's age */
			continue;
		if (is_record && file->if_damaged >= SC_IF_DAMAGED_REPAIRED &&
		    !strchr(file->name, '*'))
			examine(e, file->name);
	}
	sc_status_each_consumer(e->path, examine_consumer, e);
}
