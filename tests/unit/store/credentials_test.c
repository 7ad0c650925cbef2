/*
 * Goal: credential_process runs when the credentials are about to expire, and no more often.
 * Method: a replaced clock, and a command whose result comes from the environment.
 */
#include "store/credentials.h"

#include <pthread.h>
#include <time.h>

#include "../check.h"
#include "base/clock.h"

#define MINUTE_US INT64_C(60000000)
#define PRINT_OUTPUT "printenv TEST_OUTPUT # "

static int64_t now_us;
static int warnings;
static struct sc_err err;
static char *command;

static int64_t read_clock(void)
{
	return now_us;
}

/* Jumps with read_clock, but also runs, so that waits end. */
static int64_t read_monotonic(void)
{
	struct timespec real;

	clock_gettime(CLOCK_MONOTONIC, &real);
	return now_us + real.tv_sec * 1000000 + real.tv_nsec / 1000;
}

static void count_warning(const struct sc_err *warning)
{
	CHECK_INT(warning->code, SC_E_NOAUTH);
	warnings++;
}

static const struct sc_store_settings settings = { .retry_for_ms = 60000, .warn = count_warning };

/* A different command starts with an empty cache. */
static void begin(char *new_command)
{
	command = new_command;
	now_us = 0;
	warnings = 0;
	sc_clock_set(read_clock, read_monotonic);
}

static void supply(const char *id, int expires_minute)
{
	char expiration[SC_TIME_TEXT];
	char text[200];

	sc_time_text(expires_minute * MINUTE_US, expiration);
	snprintf(text, sizeof(text),
		 "{\"Version\":1,\"AccessKeyId\":\"%s\",\"SecretAccessKey\":\"s\",\"Expiration\":"
		 "\"%s\"}",
		 id, expiration);
	setenv("TEST_OUTPUT", text, 1);
}

/* The key id that a new handle gets at that time, or the word of the error. */
static const char *id_at(int minute)
{
	static char id[32];
	struct sc_aws aws = { .process = command, .profile = "p" };
	int rc;

	now_us = minute * MINUTE_US;
	rc = sc_credentials_get(&aws, &settings, &err);
	snprintf(id, sizeof(id), "%s", rc < 0 ? sc_code_word(rc) : aws.keys.id);
	sc_keys_done(&aws.keys);
	return id;
}

TEST(renewed_five_minutes_early_or_at_half_of_a_short_life)
{
	begin(PRINT_OUTPUT "early");
	supply("A", 60);
	CHECK_STR(id_at(0), "A");
	supply("B", 59);
	CHECK_STR(id_at(54), "A");
	CHECK_STR(id_at(55), "B");
	supply("C", 120);
	CHECK_STR(id_at(56), "B");
	CHECK_STR(id_at(57), "C");
}

TEST(a_failed_renewal_is_a_warning_until_expiry)
{
	begin(PRINT_OUTPUT "failure");
	supply("A", 60);
	CHECK_STR(id_at(0), "A");
	unsetenv("TEST_OUTPUT");
	CHECK_STR(id_at(56), "A");
	CHECK_STR(id_at(57), "A");
	CHECK_INT(warnings, 1);
	CHECK_STR(id_at(60), "not_authorised");
	supply("B", 120);
	CHECK_STR(id_at(60), "B");
}

TEST(a_rejection_renews_only_the_rejected_keys)
{
	const struct sc_keys first = { .id = "A", .secret = "s" };

	begin(PRINT_OUTPUT "rejection");
	supply("A", 60);
	CHECK_STR(id_at(0), "A");
	supply("B", 60);
	sc_credentials_reject(&first, 60000, &settings);
	CHECK_STR(id_at(1), "A");
	sc_credentials_reject(&first, 60000, &settings);
	CHECK_STR(id_at(1), "B");
	supply("C", 60);
	sc_credentials_reject(&first, 0, &settings);
	CHECK_STR(id_at(2), "B");
}

static bool pass_a_minute(void *arg)
{
	(void)arg;
	now_us += MINUTE_US;
	return false;
}

TEST(a_time_out_is_not_repeated_at_once)
{
	const struct sc_store_settings ticking = { .retry_for_ms = 3600000, .stop = pass_a_minute };
	struct sc_aws aws = { .process = "sh -c 'printenv TEST_OUTPUT || sleep 3600'",
			      .profile = "p" };

	begin(aws.process);
	unsetenv("TEST_OUTPUT");
	CHECK_INT(sc_credentials_get(&aws, &ticking, &err), SC_E_TIMEOUT);
	CHECK(strstr(err.reason, "60 s"));
	supply("A", 60);
	CHECK_STR(id_at(1), "timed_out");
	CHECK_STR(id_at(10), "A");
}

static void *get_in_thread(void *aws)
{
	sc_credentials_get(aws, &settings, NULL);
	return NULL;
}

/* The key id is the command's process id, so a second run would give another. */
TEST(threads_share_one_run)
{
	struct sc_aws aws[4];
	pthread_t threads[4];

	begin("sh -c 'printf \"$TEST_OUTPUT\" $$'");
	supply("%s", 60);
	for (int i = 0; i < 4; i++) {
		aws[i] = (struct sc_aws){ .process = command, .profile = "p" };
		CHECK_INT(pthread_create(&threads[i], NULL, get_in_thread, &aws[i]), 0);
	}
	for (int i = 0; i < 4; i++)
		pthread_join(threads[i], NULL);
	for (int i = 0; i < 4; i++) {
		CHECK(aws[i].keys.id);
		CHECK_STR(aws[i].keys.id, id_at(0));
		sc_keys_done(&aws[i].keys);
	}
}
