/* health/verdict.c: see health/verdict.h. */
#include "health/verdict.h"

#include "base/jsonw.h"
#include "net/http/metrics.h"

/* It is here so that a server without logs does not link the log engine. */
const char *sc_health_level_word(enum sc_health_level level)
{
	static const char *const words[] = { "ok", "warning", "critical" };

	return words[level];
}

void sc_verdict_add(struct sc_verdict *verdict, const char *kind, enum sc_health_level level,
		    const char *reason)
{
	if (!reason)
		return;
	if (verdict->count == SC_VERDICT_MAX)
		verdict->is_incomplete = true;
	else
		verdict->problems[verdict->count++] = (struct sc_verdict_problem){ kind, reason,
										   level };
}

static struct sc_verdict_problem worst_of(const struct sc_verdict *verdict)
{
	struct sc_verdict_problem worst = { .level = SC_HEALTH_OK };

	for (size_t i = 0; i < verdict->count; i++)
		if (verdict->problems[i].level > worst.level)
			worst = verdict->problems[i];
	return worst;
}

int sc_verdict_status(const struct sc_verdict *verdict)
{
	const enum sc_health_level level = worst_of(verdict).level;

	return verdict->is_incomplete && level != SC_HEALTH_CRITICAL ? SC_VERDICT_UNKNOWN
								     : (int)level;
}

const char *sc_verdict_word(const struct sc_verdict *verdict)
{
	const int status = sc_verdict_status(verdict);

	return status == SC_VERDICT_UNKNOWN ? "unknown" : sc_health_level_word(status);
}

void sc_verdict_put_problem(struct sc_jsonw *w, const char *kind, const char *reason,
			    enum sc_health_level level)
{
	sc_jsonw_object(w, NULL);
	sc_jsonw_str(w, "kind", kind);
	sc_jsonw_str(w, "reason", reason);
	sc_jsonw_str(w, "level", sc_health_level_word(level));
	sc_jsonw_end(w);
}

void sc_verdict_samples(const struct sc_verdict *verdict, const char *label, const char *text,
			struct sc_metrics *m)
{
	for (size_t i = 0; i < verdict->count; i++) {
		const struct sc_verdict_problem *problem = &verdict->problems[i];

		if (label)
			sc_metrics_label(m, label, sc_span_str(text));
		sc_metrics_label(m, "kind", sc_span_str(problem->kind));
		sc_metrics_sample_by(m, "severity", sc_health_level_word(problem->level), 1);
	}
}

bool sc_verdict_changed(const struct sc_verdict *verdict, int *last, char *ret_text, size_t size)
{
	const int status = sc_verdict_status(verdict);
	const char *reason = worst_of(verdict).reason;

	if (status == *last)
		return false;
	*last = status;
	snprintf(ret_text, size, "%s%s%s", sc_verdict_word(verdict), reason ? ": " : "",
		 reason ? reason : "");
	return true;
}
