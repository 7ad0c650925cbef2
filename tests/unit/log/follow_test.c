/* Followers that share one inotify instance. */
#include "log/follow.h"

#include "help.h"

static void count_call(void *arg)
{
	++*(int *)arg;
}

TEST(a_group_notifies_only_the_followers_of_the_changed_log)
{
	const struct sc_log_settings settings = { .journal_bytes = 0 };
	struct sc_follow *follows[3] = { NULL };
	struct sc_follow_group *group = NULL;
	struct sc_log *busy, *idle = NULL;
	char idle_path[PATH_MAX];
	int calls[3] = { 0 };

	log_new(0);
	busy = open_log(SC_LOG_APPEND);
	snprintf(idle_path, sizeof(idle_path), "%s/idle", log_dir);
	CHECK_OK(sc_log_create(idle_path, &settings, &err), &err);
	CHECK_OK(sc_log_open(idle_path, SC_LOG_READ, &idle, &err), &err);
	CHECK_OK(sc_follow_group_open(&group, &err), &err);
	for (int i = 0; i < 3; i++)
		CHECK_OK(sc_follow_join(group, i < 2 ? busy : idle, count_call, &calls[i],
					&follows[i], &err),
			 &err);
	CHECK_OK(append_n(busy, 1, 1, NULL), &err);
	sc_follow_group_dispatch(group);
	CHECK(calls[0] == 1 && calls[1] == 1 && calls[2] == 0);

	/* the watches that two followers share outlive the first of them */
	sc_follow_close(follows[0]);
	sc_follow_group_dispatch(group);
	CHECK_INT(calls[1], 1);
	CHECK_OK(append_n(busy, 2, 1, NULL), &err);
	sc_follow_group_dispatch(group);
	CHECK(calls[0] == 1 && calls[1] == 2 && calls[2] == 0);

	sc_follow_close(follows[1]);
	sc_follow_close(follows[2]);
	sc_follow_group_close(group);
	sc_log_close(idle);
	sc_log_close(busy);
	log_done();
}
