/*
 * health/verdict.h: a list of problems, as a server reports it in JSON, in metrics and in its messages.
 *
 * It does not depend on what the problems are about, so any server can use it.
 *
 * Owns      nothing; kinds and reasons are borrowed. A zeroed verdict is healthy.
 * Errors    stay in the writer.
 * Safety    any thread.
 */
#ifndef SC_HEALTH_VERDICT_H
#define SC_HEALTH_VERDICT_H

#include "health/health.h"

#define SC_VERDICT_MAX 32
#define SC_VERDICT_UNKNOWN 3
#define SC_VERDICT_HELP "0: ok, 1: warning, 2: critical, 3: unknown."

struct sc_metrics;

struct sc_verdict {
	struct sc_verdict_problem {
		const char *kind, *reason; /* each kind occurs once */
		enum sc_health_level level;
	} problems[SC_VERDICT_MAX];
	size_t count;
	bool is_incomplete; /* there may be more problems */
};

/* Does nothing if REASON is NULL. */
void sc_verdict_add(struct sc_verdict *verdict, const char *kind, enum sc_health_level level,
		    const char *reason);
/* The worst level; SC_VERDICT_UNKNOWN if a worse one may have been missed. */
int sc_verdict_status(const struct sc_verdict *verdict);
const char *sc_verdict_word(const struct sc_verdict *verdict); /* of that status */
/* One element of the JSON array "problems". */
void sc_verdict_put_problem(struct sc_jsonw *w, const char *kind, const char *reason,
			    enum sc_health_level level);
/* A sample of the current family for each problem, by kind and severity. LABEL may be NULL. */
void sc_verdict_samples(const struct sc_verdict *verdict, const char *label, const char *text,
			struct sc_metrics *m);
/* If the status differs from *LAST, which starts at 0: updates that, and describes the new one. */
bool sc_verdict_changed(const struct sc_verdict *verdict, int *last, char *ret_text, size_t size);

#endif
