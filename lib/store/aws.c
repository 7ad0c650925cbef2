/* store/aws.c: who asks S3, and where it is: environment and profile files. */
#include "store/aws.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/file.h"
#include "store/ini.h"
#include "text/textfile.h"

#define TRIED "cannot use the AWS settings"
#define FILE_MAX (1u << 20)

/* The profile's files, and which sections are its own. */
struct files {
	const char *profile;
	struct sc_bytes credentials, config;
	char section[300]; /* of the config file */
};

static const char *variable(const char *name)
{
	const char *value = getenv(name);

	return value && *value ? value : NULL;
}

static int keep(char **into, struct sc_span text, struct sc_err *err)
{
	char *made = sc_span_dup(text);

	if (!made)
		return sc_err_nomem(err, TRIED);
	free(*into);
	*into = made;
	return 0;
}

/* A file named by VARIABLE must be there; the usual one below the home folder may be missing. */
static int read_profile_file(const char *name, const char *usual, struct sc_bytes *into,
			     struct sc_err *err)
{
	const char *path = variable(name), *home = variable("HOME");
	struct sc_textfile file;
	struct sc_bytes made;
	int rc;

	sc_bytes_init(&made, 8192);
	if (!path && home && sc_bytes_putf(&made, "%s/.aws/%s", home, usual) == 0)
		path = sc_bytes_str(&made);
	if (!path) {
		sc_bytes_done(&made);
		return 0;
	}
	rc = sc_textfile_read(&file, path, "AWS profile file", FILE_MAX, err);
	if (rc == SC_E_NOLOG && !variable(name)) {
		sc_err_clear(err);
		rc = 0;
	} else if (rc == SC_E_NOLOG) {
		rc = sc_err_set(err, SC_E_CONFIG, TRIED, "%s names a file that does not exist",
				name);
		sc_err_on(err, "file", path);
	} else if (rc == 0) {
		*into = file.text;
	}
	sc_bytes_done(&made);
	return rc;
}

static void files_done(struct files *f)
{
	sc_bytes_wipe(&f->credentials);
	sc_bytes_wipe(&f->config);
}

static int files_read(struct files *f, struct sc_err *err)
{
	int n, rc;

	sc_bytes_init(&f->credentials, FILE_MAX);
	sc_bytes_init(&f->config, FILE_MAX);
	f->profile = variable("AWS_PROFILE");
	if (!f->profile)
		f->profile = variable("AWS_DEFAULT_PROFILE");
	if (!f->profile)
		f->profile = "default";
	n = snprintf(f->section, sizeof(f->section), "%s%s",
		     strcmp(f->profile, "default") ? "profile " : "", f->profile);
	if (n < 0 || (size_t)n >= sizeof(f->section))
		return sc_err_set(err, SC_E_CONFIG, TRIED, "the profile's name is too long");
	rc = read_profile_file("AWS_SHARED_CREDENTIALS_FILE", "credentials", &f->credentials, err);
	return rc < 0 ? rc : read_profile_file("AWS_CONFIG_FILE", "config", &f->config, err);
}

static bool config_value(const struct files *f, const char *key, const char *sub,
			 struct sc_span *ret_value)
{
	struct sc_span value = SC_SPAN("");

	if (!sc_ini_get(sc_bytes_span(&f->config), f->section, key, sub, &value) &&
	    !strcmp(f->profile, "default"))
		sc_ini_get(sc_bytes_span(&f->config), "profile default", key, sub, &value);
	if (value.len > 0)
		*ret_value = value;
	return value.len > 0;
}

static int keys_of_environment(struct sc_aws *aws, struct sc_err *err)
{
	const char *id = variable("AWS_ACCESS_KEY_ID"), *secret = variable("AWS_SECRET_ACCESS_KEY");
	const char *token = variable("AWS_SESSION_TOKEN");

	return sc_keys_set(&aws->keys, sc_span_str(id ? id : ""), sc_span_str(secret ? secret : ""),
			   sc_span_str(token ? token : ""), "the environment", err);
}

static int keys_of_files(struct sc_aws *aws, const struct files *f, struct sc_err *err)
{
	static const char *const names[3] = { "aws_access_key_id", "aws_secret_access_key",
					      "aws_session_token" };
	struct sc_span found[3] = { { "", 0 }, { "", 0 }, { "", 0 } };
	int rc;

	for (int i = 0; i < 3; i++)
		sc_ini_get(sc_bytes_span(&f->credentials), f->profile, names[i], NULL, &found[i]);
	rc = sc_keys_set(&aws->keys, found[0], found[1], found[2],
			 "the profile in the credentials file", err);
	if (rc != 0)
		return rc;
	for (int i = 0; i < 3; i++)
		if (!config_value(f, names[i], NULL, &found[i]))
			found[i] = SC_SPAN("");
	return sc_keys_set(&aws->keys, found[0], found[1], found[2],
			   "the profile in the config file", err);
}

static bool credentials_value(const struct files *f, const char *key, const char *sub,
			      struct sc_span *ret_value)
{
	struct sc_span value = SC_SPAN("");

	if (sc_ini_get(sc_bytes_span(&f->credentials), f->profile, key, sub, &value) && value.len)
		*ret_value = value;
	return value.len > 0;
}

/* The config file comes first, because scripts rely on that, although the AWS CLI prefers the other. */
static bool connection_value(const struct files *f, const char *key, const char *sub,
			     struct sc_span *ret_value)
{
	return config_value(f, key, sub, ret_value) || credentials_value(f, key, sub, ret_value);
}

/* A setting that may be in either file. */
static bool profile_value(const struct files *f, const char *key, struct sc_span *ret_value)
{
	return credentials_value(f, key, NULL, ret_value) || config_value(f, key, NULL, ret_value);
}

/* 1: taken, 0: there is none. */
static int take_process(struct sc_aws *aws, const struct files *f, struct sc_err *err)
{
	struct sc_span value;
	int rc;

	if (!profile_value(f, "credential_process", &value))
		return 0;
	rc = keep(&aws->process, value, err);
	if (rc == 0)
		rc = keep(&aws->profile, sc_span_str(f->profile), err);
	return rc < 0 ? rc : 1;
}

/* Why a profile has no keys that we could use. */
static int no_keys(const struct files *f, struct sc_err *err)
{
	static const char *const elsewhere[] = {
		"role_arn",      "source_profile",          "sso_session",
		"sso_start_url", "web_identity_token_file", "credential_source",
		"login_session"
	};
	struct sc_span value;

	for (size_t i = 0; i < sizeof(elsewhere) / sizeof(elsewhere[0]); i++) {
		if (!profile_value(f, elsewhere[i], &value))
			continue;
		sc_err_set(err, SC_E_CONFIG, TRIED,
			   "profile '%s' uses %s, which is not supported directly", f->profile,
			   elsewhere[i]);
		return sc_err_next(err,
				   "use a second profile with \"credential_process = aws configure "
				   "export-credentials --profile %s\"; see sc-s3(7)",
				   f->profile);
	}
	sc_err_set(err, SC_E_NOAUTH, "cannot sign in to S3",
		   "there are no credentials (profile '%s')", f->profile);
	return sc_err_next(err, "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE; "
				"SC_S3_ANONYMOUS=1 for a public bucket; for roles see sc-s3(7)");
}

static int take_region(struct sc_aws *aws, const struct files *f, struct sc_err *err)
{
	const char *given = variable("AWS_REGION");
	struct sc_span value = SC_SPAN("us-east-1");

	if (!given)
		given = variable("AWS_DEFAULT_REGION");
	if (given)
		value = sc_span_str(given);
	else
		connection_value(f, "region", NULL, &value);
	/* it becomes part of a host name and of a signature's scope */
	for (size_t i = 0; i < value.len; i++) {
		char c = value.data[i];

		if (!((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
		      c == '-' || c == '_'))
			return sc_err_set(err, SC_E_CONFIG, TRIED,
					  "a region has letters, digits and '-' only");
	}
	return value.len > 64 ? sc_err_set(err, SC_E_CONFIG, TRIED, "the region's name is too long")
			      : keep(&aws->region, value, err);
}

static bool find_endpoint(const struct files *f, struct sc_span *ret_value)
{
	const char *given = variable("AWS_ENDPOINT_URL_S3"),
		   *ignore = variable("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS");
	struct sc_span services;
	char section[300];
	int n;

	if (ignore && !strcasecmp(ignore, "true"))
		return false;
	if (!given)
		given = variable("AWS_ENDPOINT_URL");
	if (given) {
		*ret_value = sc_span_str(given);
		return true;
	}
	if (config_value(f, "services", NULL, &services)) {
		n = snprintf(section, sizeof(section), "services %.*s", (int)services.len,
			     services.data);
		if (n > 0 && (size_t)n < sizeof(section) &&
		    sc_ini_get(sc_bytes_span(&f->config), section, "s3", "endpoint_url",
			       ret_value) &&
		    ret_value->len)
			return true;
	}
	return config_value(f, "s3", "endpoint_url", ret_value) ||
	       config_value(f, "endpoint_url", NULL, ret_value) ||
	       credentials_value(f, "s3", "endpoint_url", ret_value) ||
	       credentials_value(f, "endpoint_url", NULL, ret_value);
}

static int take_endpoint(struct sc_aws *aws, const struct files *f, struct sc_err *err)
{
	struct sc_span value, host;
	size_t scheme;

	if (!find_endpoint(f, &value))
		return 0;
	while (value.len > 0 && value.data[value.len - 1] == '/')
		value.len--;
	scheme = value.len > 8 && !strncasecmp(value.data, "https://", 8)  ? 8
		 : value.len > 7 && !strncasecmp(value.data, "http://", 7) ? 7
									   : 0;
	host = sc_span(value.data + scheme, value.len - scheme);
	for (size_t i = 0; i < host.len; i++)
		if ((unsigned char)host.data[i] <= 0x20 || strchr("?#@\"<>\\", host.data[i]))
			scheme = 0;
	if (scheme == 0) {
		sc_err_set(err, SC_E_CONFIG, TRIED,
			   "the endpoint is not an http:// or https:// URL with a host");
		return sc_err_next(err, "write AWS_ENDPOINT_URL like http://127.0.0.1:9000");
	}
	return keep(&aws->endpoint, value, err);
}

static int take_style(struct sc_aws *aws, const struct files *f, struct sc_err *err)
{
	const char *given = variable("SC_S3_PATH_STYLE");
	struct sc_span value = SC_SPAN("auto");

	if (given)
		value = sc_span_str(given);
	else
		connection_value(f, "s3", "addressing_style", &value);
	if (sc_span_is(value, "auto"))
		aws->style = SC_AWS_AUTO;
	else if (sc_span_is(value, given ? "yes" : "path"))
		aws->style = SC_AWS_PATH;
	else if (sc_span_is(value, given ? "no" : "virtual"))
		aws->style = SC_AWS_VIRTUAL;
	else
		return sc_err_set(err, SC_E_CONFIG, TRIED, "%s is '%.*s', not one of auto, %s",
				  given ? "SC_S3_PATH_STYLE" : "addressing_style", (int)value.len,
				  value.data, given ? "yes and no" : "path and virtual");
	return 0;
}

/* Amazon verifies and stores a SHA-256. Other servers may ignore it, but nearly all verify an MD5. */
static int take_checksum(struct sc_aws *aws, struct sc_err *err)
{
	const char *given = variable("SC_S3_CHECKSUM");

	if (given && strcasecmp(given, "md5") && strcasecmp(given, "sha256"))
		return sc_err_set(err, SC_E_CONFIG, TRIED,
				  "SC_S3_CHECKSUM is '%s', not md5 or sha256", given);
	aws->send_md5 = given ? !strcasecmp(given, "md5") : aws->endpoint != NULL;
	return 0;
}

int sc_aws_load(bool anonymous, struct sc_aws *ret_aws, struct sc_err *err)
{
	const char *anyone = variable("SC_S3_ANONYMOUS"), *bundle = variable("AWS_CA_BUNDLE");
	struct sc_aws aws = { 0 };
	struct files f;
	struct sc_span value;
	int rc = files_read(&f, err);

	if (rc == 0 && !anonymous && !(anyone && !strcmp(anyone, "1"))) {
		rc = keys_of_environment(&aws, err);
		/* A role's keys or command are only its source, and another identity than the role. */
		if (rc == 0 && !profile_value(&f, "role_arn", &value)) {
			rc = keys_of_files(&aws, &f, err);
			if (rc == 0)
				rc = take_process(&aws, &f, err);
		}
		rc = rc == 0 ? no_keys(&f, err) : rc < 0 ? rc : 0;
	}
	if (rc == 0)
		rc = take_region(&aws, &f, err);
	if (rc == 0)
		rc = take_endpoint(&aws, &f, err);
	if (rc == 0)
		rc = take_style(&aws, &f, err);
	if (rc == 0)
		rc = take_checksum(&aws, err);
	if (rc == 0 && bundle)
		rc = keep(&aws.ca_file, sc_span_str(bundle), err);
	else if (rc == 0 && connection_value(&f, "ca_bundle", NULL, &value))
		rc = keep(&aws.ca_file, value, err);
	files_done(&f);
	if (rc < 0)
		sc_aws_done(&aws);
	else
		*ret_aws = aws;
	return rc;
}

void sc_aws_done(struct sc_aws *aws)
{
	sc_keys_done(&aws->keys);
	free(aws->process);
	free(aws->profile);
	free(aws->region);
	free(aws->endpoint);
	free(aws->ca_file);
	memset(aws, 0, sizeof(*aws));
}

/* Can be the first part of a host's name, also under a certificate for "*.". */
static bool is_host_label(const char *bucket)
{
	size_t len = strlen(bucket);

	return len <= 63 && strspn(bucket, "abcdefghijklmnopqrstuvwxyz0123456789-") == len;
}

/* Each AWS partition has its own domain. */
static const char *domain_of(const char *region)
{
	static const struct {
		const char *prefix, *domain;
	} partitions[] = {
		{ "cn-", "amazonaws.com.cn" },    { "eusc-", "amazonaws.eu" },
		{ "us-iso-", "c2s.ic.gov" },      { "us-isob-", "sc2s.sgov.gov" },
		{ "us-isof-", "csp.hci.ic.gov" }, { "eu-isoe-", "cloud.adc-e.uk" },
	};

	for (size_t i = 0; i < SC_COUNT(partitions); i++)
		if (sc_span_starts(sc_span_str(region), sc_span_str(partitions[i].prefix)))
			return partitions[i].domain;
	return "amazonaws.com";
}

int sc_aws_bucket_url(const struct sc_aws *aws, const char *bucket, struct sc_bytes *out,
		      struct sc_err *err)
{
	bool path = aws->style == SC_AWS_PATH ||
		    (aws->style == SC_AWS_AUTO && (aws->endpoint || !is_host_label(bucket)));
	struct sc_bytes made;
	const char *host, *endpoint = aws->endpoint;
	int rc = 0;

	sc_bytes_init(&made, 4096);
	if (!endpoint) {
		rc = sc_bytes_putf(&made, "https://s3.%s.%s", aws->region, domain_of(aws->region));
		endpoint = rc == 0 ? sc_bytes_str(&made) : NULL;
	}
	if (endpoint && path) {
		rc = sc_bytes_putf(out, "%s/%s", endpoint, bucket);
	} else if (endpoint) {
		host = strstr(endpoint, "://") + 3;
		rc = sc_bytes_putf(out, "%.*s%s.%s", (int)(host - endpoint), endpoint, bucket,
				   host);
	}
	sc_bytes_done(&made);
	return rc < 0 || !endpoint ? sc_err_nomem(err, TRIED) : 0;
}
