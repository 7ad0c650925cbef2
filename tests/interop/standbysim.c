/*
 * standbysim FIRST_SEED COUNT [trace|rows] <FEED: plays a feed through capture/watch in simulated time,
 * with and without a standby. See tests/books/standby.py.
 *
 * A seed selects the heartbeats, the greeting and the state of the standby at the fault, so 56 seeds have
 * every combination. It is run without a fault, and with each fault on either connection and on both.
 * Each run prints "SEED MOMENT FAULT TARGET MODE NAME=COUNT...". With "rows", there is one run, with a stall,
 * and it first prints the lines of the feed that it has recorded.
 */
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "standbysim/sim.h"

#define AFTERMATH_US (75 * SECOND)
#define SILENT_AFTERMATH_US (190 * SECOND)
#define CALM_US (600 * SECOND)

enum purpose { TIME = 100, CHANNEL = 200, RESUBSCRIPTION = -1 };

static const char *const fault_names[] = { "none", "cut",  "stall",   "freeze", "pause",
					   "lag",  "drop", "silence", "notice" };
static const char *const target_names[] = { "neither", "active", "standby", "both" };
static const char *const moment_names[] = { "waiting", "connecting",   "trial",       "ready",
					    "closing", "second-trial", "second-ready" };

static struct result result;
static struct result *alone; /* by fault, without a standby; shared with the children */

static void finish(struct plan *plan, enum fault fault, enum target target)
{
	const struct result *reference = &alone[target & ON_ACTIVE ? fault : NONE];

	plan->fault = fault;
	plan->target = target;
	plan->end_us = MIN(plan->fault_us + (fault == SILENCE ? SILENT_AFTERMATH_US : AFTERMATH_US),
			   CALM_US);
	snprintf(plan->name, sizeof(plan->name), "%d %s %s %s %s", plan->seed,
		 moment_names[plan->seed % MOMENTS], fault_names[fault], target_names[target],
		 plan->has_standby ? "standby" : "alone");
	if (plan->is_traced && fault)
		printf("# fault at %.3f\n", (double)plan->fault_us / 1e6);
	capture_continue(plan->end_us);
	capture_kill();
	judge_run(plan, &result, plan->has_standby ? reference : NULL);
	if (!plan->has_standby)
		alone[fault] = result;
}

/* All faults of a seed share the time before them. */
static void branch(struct plan *plan, enum fault fault, enum target target)
{
	int status;

	fflush(stdout);
	if (fork() == 0) {
		finish(plan, fault, target);
		exit(EXIT_SUCCESS);
	}
	if (wait(&status) < 0 || status)
		abort();
}

static void play_calm(struct plan *plan, bool has_standby)
{
	plan->has_standby = has_standby;
	plan->fault_us = NEVER;
	capture_start(plan, &result);
	finish(plan, NONE, 0);
}

static void play_faults(struct plan *plan, bool has_standby, enum target last)
{
	plan->has_standby = has_standby;
	capture_start(plan, &result);
	capture_continue(plan->fault_us);
	for (enum fault fault = CUT; fault < FAULTS; fault++)
		for (enum target target = ON_ACTIVE; target <= last; target++)
			branch(plan, fault, target);
}

/* Half of the time, a rare channel is as likely as a busy one. */
static int pick_channel(int seed)
{
	for (int purpose = CHANNEL;; purpose += 2) {
		const int channel =
			between(seed, purpose, 0, 2)
				? (int)between(seed, purpose + 1, 0, feed.channels)
				: feed.lines[between(seed, purpose + 1, 0, feed.count)].channel;

		if (feed.first[channel] >= 0 && feed.lines[feed.first[channel]].role == DATA)
			return channel;
	}
}

static void play_seed(struct plan plan)
{
	const enum moment moment = (enum moment)(plan.seed % MOMENTS);
	int64_t from_us, until_us;

	plan.heartbeats = (enum heartbeats)(plan.seed % HEARTBEAT_FORMS);
	plan.has_greeting = plan.seed / HEARTBEAT_FORMS % 2;
	plan.resubscribes = between(plan.seed, RESUBSCRIPTION, 0, 4) == 0;
	plan.channel = pick_channel(plan.seed);
	if (plan.prints_rows) {
		plan.has_standby = true;
		plan.fault_us = feed.lap_us / 2;
		capture_start(&plan, &result);
		finish(&plan, STALL, ON_ACTIVE);
		return;
	}
	play_calm(&plan, false);
	play_calm(&plan, true);
	from_us = result.moments_us[moment];
	if (from_us == NEVER) {
		printf("%d %s none neither standby stuck=1\n", plan.seed, moment_names[moment]);
		return;
	}
	until_us = MIN(from_us + 30 * SECOND,
		       moment + 1 < MOMENTS ? result.moments_us[moment + 1] : NEVER);
	plan.ready_us = result.moments_us[moment < CLOSING ? READY : SECOND_READY];
	plan.fault_us = moment == CLOSING ? from_us : between(plan.seed, TIME, from_us, until_us);
	play_faults(&plan, false, ON_ACTIVE);
	play_faults(&plan, true, moment == WAITING || moment == CLOSING ? ON_ACTIVE : ON_BOTH);
}

int main(int argc, char **argv)
{
	const char *mode = argc > 3 ? argv[3] : "";

	alone = mmap(NULL, FAULTS * sizeof(*alone), PROT_READ | PROT_WRITE,
		     MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (alone == MAP_FAILED || argc < 3 || !feed_read())
		return EXIT_FAILURE;
	for (int i = 0; i < strtol(argv[2], NULL, 10); i++)
		play_seed((struct plan){ .seed = (int)strtol(argv[1], NULL, 10) + i,
					 .is_traced = strcmp(mode, "trace") == 0,
					 .prints_rows = strcmp(mode, "rows") == 0 });
	return EXIT_SUCCESS;
}
