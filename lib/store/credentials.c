/* store/credentials.c: credentials from a profile's credential_process, cached and renewed. */
#include "store/credentials.h"

#include <pthread.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/parse.h"
#include "base/unit.h"
#include "json/scan.h"
#include "store/command.h"
#include "store/request.h"

#define TRIED SC_COMMAND_TRIED
#define OUTPUT_MAX (64U << 10)
#define RENEW_AHEAD_US (INT64_C(300) * 1000000)

enum member { KEY_ID, SECRET, TOKEN, EXPIRATION, MEMBER_COUNT };

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct cache {
	char *command;
	struct sc_keys keys;
	int64_t renew_us, expires_us; /* wall clock */
	int64_t ran_us, retry_us; /* monotonic: the last run, and the earliest after a failure */
	struct sc_err failure;
} cache;

static int invalid(const char *problem, const char *member, struct sc_err *err)
{
	return sc_err_set(err, SC_E_CONFIG, TRIED, "the output of credential_process %s%s", problem,
			  member);
}

/* TEXT stays empty for an optional member that is missing or null. */
static int read_member(const struct sc_json *root, enum member which, struct sc_bytes *text,
		       struct sc_err *err)
{
	static const char *const names[MEMBER_COUNT] = { "AccessKeyId", "SecretAccessKey",
							 "SessionToken", "Expiration" };
	struct sc_json value;

	if (sc_json_get(root, names[which], &value) && value.kind != SC_JSON_NULL) {
		if (value.kind != SC_JSON_STRING)
			return invalid("must have a string as ", names[which], err);
		if (sc_json_unescape(value.text, text) < 0)
			return sc_err_nomem(err, TRIED);
	}
	if (text->len == 0 && (which == KEY_ID || which == SECRET))
		return invalid("lacks ", names[which], err);
	return 0;
}

static int read_expiration(struct sc_bytes *text, int64_t *ret_us, struct sc_err *err)
{
	char shown[SC_TIME_TEXT];

	if (!sc_bytes_str(text))
		return sc_err_nomem(err, TRIED);
	if (!sc_parse_timestamp(text->data, ret_us))
		return invalid("must have an RFC 3339 time as ", "Expiration", err);
	if (*ret_us > sc_wall_us())
		return 0;
	sc_time_text(*ret_us, shown);
	return sc_err_set(err, SC_E_NOAUTH, TRIED,
			  "credential_process returned credentials that expired at %s", shown);
}

/* The cache changes only if all of OUTPUT is valid. */
static int store_output(struct sc_span output, struct sc_err *err)
{
	struct sc_bytes text[MEMBER_COUNT];
	struct sc_json root;
	struct sc_json version;
	int64_t expires_us = INT64_MAX;
	int rc = 0;

	if (sc_json_scan(output, &root, NULL) < 0 || root.kind != SC_JSON_OBJECT)
		return invalid("is not a JSON object", "", err);
	if (!sc_json_get(&root, "Version", &version) || !sc_span_is(version.text, "1"))
		return invalid("must have 1 as ", "Version", err);
	for (enum member i = KEY_ID; i < MEMBER_COUNT; i++) {
		sc_bytes_init(&text[i], OUTPUT_MAX);
		if (rc == 0)
			rc = read_member(&root, i, &text[i], err);
	}
	if (rc == 0 && text[EXPIRATION].len)
		rc = read_expiration(&text[EXPIRATION], &expires_us, err);
	if (rc == 0)
		rc = sc_keys_set(&cache.keys, sc_span(text[KEY_ID].data, text[KEY_ID].len),
				 sc_span(text[SECRET].data, text[SECRET].len),
				 sc_span(text[TOKEN].data, text[TOKEN].len), "credential_process",
				 err);
	for (enum member i = KEY_ID; i < MEMBER_COUNT; i++)
		sc_bytes_wipe(&text[i]);
	if (rc < 0)
		return rc;
	cache.expires_us = expires_us;
	return 0;
}

static int fetch(const struct sc_aws *aws, const struct sc_store_settings *settings,
		 struct sc_err *err)
{
	struct sc_bytes output;
	int rc;

	sc_bytes_init(&output, OUTPUT_MAX);
	/* Allocated at once, because growing would leave copies of the secrets in freed memory. */
	if (sc_bytes_reserve(&output, OUTPUT_MAX) < 0)
		rc = sc_err_nomem(err, TRIED);
	else
		rc = sc_command_run(aws->process, settings, &output, err);
	if (rc == 0)
		rc = store_output(sc_span(output.data, output.len), err);
	sc_bytes_wipe(&output);
	/* The command fails alike for a rejected login and for a token service that is down. */
	if (rc == SC_E_NOAUTH && sc_unit_is_service()) {
		rc = SC_E_UNAVAILABLE;
		err->code = rc;
	}
	if (rc < 0) {
		sc_err_on(err, "AWS profile", aws->profile);
		sc_err_next(err, "run the command as this user to see its messages; see sc-s3(7)");
	}
	return rc;
}

static int renew(const struct sc_aws *aws, const struct sc_store_settings *settings)
{
	int64_t started_us = sc_mono_us();
	int64_t left_us;
	int rc;

	if (started_us < cache.retry_us)
		return sc_wall_us() < cache.expires_us ? 0 : cache.failure.code;
	rc = fetch(aws, settings, &cache.failure);
	cache.ran_us = sc_mono_us();
	left_us = cache.expires_us - sc_wall_us();
	if (rc < 0 && settings->stop && settings->stop(settings->stop_arg))
		return left_us > 0 ? 0 : rc;
	/* After a time-out, pause equally long, so that not every archive waits for its own. */
	if (rc == SC_E_TIMEOUT)
		cache.retry_us = cache.ran_us + (cache.ran_us - started_us);
	if (left_us <= 0)
		return rc;
	cache.renew_us = cache.expires_us -
			 (left_us / 2 < RENEW_AHEAD_US ? left_us / 2 : RENEW_AHEAD_US);
	if (rc < 0 && settings->warn)
		settings->warn(&cache.failure);
	return 0;
}

/* Another thread may be running the command, so the wait must be stoppable. false: stopped. */
static bool lock(const struct sc_store_settings *settings)
{
	while (pthread_mutex_trylock(&mutex) != 0)
		if (!sc_request_wait(settings, 50))
			return false;
	return true;
}

/* Empties the cache if it belongs to another command. */
static int select_command(const char *command, struct sc_err *err)
{
	if (cache.command && strcmp(cache.command, command) == 0)
		return 0;
	free(cache.command);
	sc_keys_done(&cache.keys);
	cache = (struct cache){ .command = strdup(command) };
	return cache.command ? 0 : sc_err_nomem(err, TRIED);
}

int sc_credentials_get(struct sc_aws *aws, const struct sc_store_settings *settings,
		       struct sc_err *err)
{
	int rc;

	if (!lock(settings))
		return sc_err_set(err, SC_E_TIMEOUT, "cannot get credentials",
				  "stopped on request");
	rc = select_command(aws->process, err);
	if (rc == 0 && sc_wall_us() >= cache.renew_us) {
		rc = renew(aws, settings);
		if (rc < 0 && err)
			*err = cache.failure;
	}
	if (rc == 0 && !sc_keys_equal(&aws->keys, &cache.keys))
		rc = sc_keys_copy(&aws->keys, &cache.keys, err);
	pthread_mutex_unlock(&mutex);
	return rc;
}

void sc_credentials_reject(const struct sc_keys *keys, int64_t min_age_ms,
			   const struct sc_store_settings *settings)
{
	if (!lock(settings))
		return;
	if (sc_keys_equal(keys, &cache.keys) && sc_mono_us() - cache.ran_us >= min_age_ms * 1000)
		cache.renew_us = 0;
	pthread_mutex_unlock(&mutex);
}
