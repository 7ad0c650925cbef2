/* msg/server/daemon_health.c: the one list of problems behind /health, /stats, the metrics and the log. */
#include <stdarg.h>
#include <stdio.h>

#include "msg/server/daemon_internal.h"
#include "msg/state.h"

#define US_PER_S INT64_C(1000000)
#define LOSS_LASTS_S 3600 /* a loss cannot be repaired, so it expires */
#define REPEAT_S 60       /* between the log lines of a continuing loss */

static const struct {
	const char *name, *loss;
} kinds[SC_DAEMON_PROBLEMS] = {
	[SC_BROKER_DROPPED] = { "dropped", "a queue was full; start a worker, or enlarge the queue "
					   "with sc-node ctl endpoint size NAME N" },
	[SC_BROKER_EXPIRED] = { "expired", "no node was ready within --max-age" },
	[SC_BROKER_ABANDONED] = { "abandoned", "no node connected within --endpoint-idle" },
	[SC_BROKER_UNACKED] = { "unacked", "a node disconnected without acknowledging" },
	[SC_DAEMON_MEMORY] = { "memory", NULL },
	[SC_DAEMON_LIMIT] = { "limit", NULL },
	[SC_DAEMON_STATE] = { "state", NULL },
	[SC_DAEMON_RESTART] = { "restart", NULL },
};

__attribute__((format(printf, 3, 4))) static void report(struct sc_daemon_problem *p,
							 enum sc_health_level level,
							 const char *format, ...)
{
	va_list args;

	p->level = level;
	va_start(args, format);
	vsnprintf(p->reason, sizeof(p->reason), format, args);
	va_end(args);
}

static void examine_loss(struct sc_daemon *d, enum sc_broker_loss_kind kind, int64_t now_us)
{
	const struct sc_broker_loss *loss = sc_broker_loss(d->broker, kind);
	struct sc_daemon_problem *p = &d->problems[kind];
	char where[SC_MSG_NAME_MAX + 40] = "";

	if (loss->count != p->count)
		p->lost_us = now_us;
	p->count = loss->count;
	if (p->count == 0 || now_us - p->lost_us >= LOSS_LASTS_S * US_PER_S)
		return;
	if (loss->endpoint[0])
		snprintf(where, sizeof(where), ", most recently at endpoint '%s'", loss->endpoint);
	report(p, SC_HEALTH_WARNING, "%llu message%s lost since the start%s: %s",
	       (unsigned long long)p->count, p->count == 1 ? "" : "s", where, kinds[kind].loss);
}

static void examine_memory(struct sc_daemon *d)
{
	const enum sc_broker_pressure pressure = sc_broker_pressure(d->broker);
	struct sc_daemon_problem *p = &d->problems[SC_DAEMON_MEMORY];

	if (pressure == SC_BROKER_REFUSING)
		report(p, SC_HEALTH_CRITICAL, "messages are refused: %s",
		       sc_broker_memory_advice(d->broker));
	else if (pressure == SC_BROKER_NEARLY_FULL)
		report(p, SC_HEALTH_WARNING, "%s", sc_broker_memory_advice(d->broker));
}

static void examine_limits(struct sc_daemon *d, const struct sc_broker_stats *s)
{
	struct sc_daemon_problem *p = &d->problems[SC_DAEMON_LIMIT];

	if (s->endpoints >= d->o->broker.endpoints_max)
		report(p, SC_HEALTH_WARNING,
		       "new endpoints are refused; /stats lists the %llu in use",
		       (unsigned long long)s->endpoints);
	else if (s->channels >= d->o->broker.channels_max)
		report(p, SC_HEALTH_WARNING,
		       "new channels are refused: %llu are in use; vary the subject instead",
		       (unsigned long long)s->channels);
}

static void examine_state(struct sc_daemon *d, const struct sc_broker_stats *s)
{
	const char *obstacle = sc_state_obstacle(d->state, s->memory_bytes);

	if (obstacle)
		report(&d->problems[SC_DAEMON_STATE], SC_HEALTH_WARNING,
		       "state file '%s' cannot be saved: %s before the broker stops", d->state,
		       obstacle);
	if (d->state_vanished && s->uptime_s < LOSS_LASTS_S)
		report(&d->problems[SC_DAEMON_RESTART], SC_HEALTH_WARNING,
		       "any earlier queues and subscriptions are lost: the last run did not save "
		       "'%s', or it was removed; subscribe again",
		       d->state);
}

static void log_problem(struct sc_daemon *d, struct sc_daemon_problem *p, int64_t now_us)
{
	const bool may_repeat = d->stopping || now_us - p->logged_us >= REPEAT_S * US_PER_S;

	if (p->level > p->logged_level || (p->count > p->logged_count && may_repeat)) {
		sc_service_say(&d->service, SC_WARNING, "%s", p->reason);
		p->logged_count = p->count;
		p->logged_us = now_us;
	}
	p->logged_level = p->level;
}

/* A channel without subscribers is normal for fan-out, so this is not among the problems. */
static void log_unrouted(struct sc_daemon *d, const struct sc_broker_stats *s)
{
	if (s->unrouted == 0 || d->logged_unrouted)
		return;
	d->logged_unrouted = true;
	sc_service_say(&d->service, SC_WARNING,
		       "a message matched no subscription and was discarded; further ones are only "
		       "counted, as 'unrouted' in /stats");
}

struct sc_verdict sc_daemon_examine(struct sc_daemon *d)
{
	const int64_t now_us = sc_mono_us();
	struct sc_verdict verdict = { .count = 0 };
	struct sc_broker_stats s;
	char text[700];

	sc_broker_stats(d->broker, &s);
	for (int kind = 0; kind < SC_DAEMON_PROBLEMS; kind++)
		d->problems[kind].level = SC_HEALTH_OK;
	for (enum sc_broker_loss_kind kind = 0; kind < SC_BROKER_LOSS_KINDS; kind++)
		examine_loss(d, kind, now_us);
	examine_memory(d);
	examine_limits(d, &s);
	if (d->state)
		examine_state(d, &s);

	for (int kind = 0; kind < SC_DAEMON_PROBLEMS; kind++) {
		struct sc_daemon_problem *p = &d->problems[kind];

		log_problem(d, p, now_us);
		if (p->level != SC_HEALTH_OK)
			sc_verdict_add(&verdict, kinds[kind].name, p->level, p->reason);
	}
	log_unrouted(d, &s);
	if (sc_verdict_changed(&verdict, &d->logged_status, text, sizeof(text)))
		sc_service_say(&d->service, SC_INFO, "health: %s", text);
	return verdict;
}
