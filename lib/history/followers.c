/* history/followers.c: see history/followers.h. */
#include "history/followers.h"

#include <malloc.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/sys.h"
#include "cli/say.h"
#include "history/source.h"
#include "log/follow.h"

#define RELEASE_US 1000000 /* a log gives up its buffers at most this often */

struct member {
	struct sc_follow *follow;
	bool is_suspended;
	uint64_t released_offset;
	int64_t release_due_us;
};

struct sc_followers {
	const struct sc_replay *replay;
	struct sc_follow_group *group;
	int64_t due_us; /* when all sources wake */
	bool has_released;
	struct member members[]; /* one for each source */
};

static void on_commit(void *arg)
{
	struct member *m = arg;

	m->is_suspended = false;
}

static void warn_of_polling(const struct sc_followers *f)
{
	struct sc_err warning;

	for (size_t i = 0; i < f->replay->count; i++) {
		if (sc_follow_polling(f->members[i].follow, &warning)) {
			sc_say_err(SC_WARNING, &warning);
			return;
		}
	}
}

static void wake_all(struct sc_followers *f)
{
	int wait_ms = INT_MAX;

	for (struct member *m = f->members; m < f->members + f->replay->count; m++) {
		sc_follow_clear(m->follow);
		m->is_suspended = false;
		wait_ms = MIN(wait_ms, sc_follow_poll_ms(m->follow));
	}
	f->due_us = sc_mono_us() + wait_ms * INT64_C(1000);
}

int sc_followers_open(const struct sc_replay *replay, struct sc_followers **ret_followers,
		      struct sc_err *err)
{
	struct sc_followers *f = sc_calloc(1, sizeof(*f) + replay->count * sizeof(*f->members));
	int rc;

	if (!f)
		return sc_err_nomem(err, "cannot follow the log");
	f->replay = replay;
	rc = sc_follow_group_open(&f->group, err);
	for (size_t i = 0; rc == 0 && i < replay->count; i++)
		rc = sc_follow_join(f->group, sc_history_log(replay->sources[i].history), on_commit,
				    &f->members[i], &f->members[i].follow, err);
	if (rc < 0) {
		sc_followers_close(f);
		return rc;
	}
	warn_of_polling(f);
	wake_all(f);
	*ret_followers = f;
	return 0;
}

void sc_followers_close(struct sc_followers *f)
{
	if (!f)
		return;
	for (size_t i = 0; i < f->replay->count; i++)
		sc_follow_close(f->members[i].follow);
	sc_follow_group_close(f->group);
	free(f);
}

int sc_followers_fd(const struct sc_followers *f)
{
	return sc_follow_group_fd(f->group);
}

int64_t sc_followers_wait_us(const struct sc_followers *f)
{
	const int64_t wait_us = f->due_us - sc_mono_us();

	return MAX(wait_us, 0);
}

void sc_followers_wake(struct sc_followers *f)
{
	sc_follow_group_dispatch(f->group);
	if (sc_followers_wait_us(f) > 0)
		return;
	wake_all(f);
	if (f->has_released)
		(void)malloc_trim(0);
	f->has_released = false;
}

bool sc_followers_is_awake(const struct sc_followers *f, const struct sc_source *s)
{
	return !s->done && !f->members[s - f->replay->sources].is_suspended;
}

int sc_followers_suspend(struct sc_followers *f, struct sc_source *s, struct sc_err *err)
{
	struct member *m = &f->members[s - f->replay->sources];
	const uint64_t offset = sc_history_offset(s->history);

	m->is_suspended = true;
	s->run.rows = 0;
	if (offset == m->released_offset || sc_mono_us() < m->release_due_us)
		return 0;
	m->released_offset = offset;
	m->release_due_us = sc_mono_us() + RELEASE_US;
	f->has_released = true;
	/* A new reader at the end of a log has no buffer, and keeps no deleted journal open. */
	sc_ahead_done(&s->ahead);
	return sc_source_explain(s, false, sc_history_begin(s->history, offset, s->end, err), err);
}
