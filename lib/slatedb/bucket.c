/*
 * slatedb/bucket.c: sc's S3 settings as an ObjectStore. Credentials are always given, because the
 * library would otherwise ask the instance metadata service.
 */
#include <stdio.h>
#include <stdlib.h>

#include "base/file.h"
#include "slatedb/db_internal.h"
#include "slatedb/renewal.h"
#include "store/credentials.h"

#define CA_FILE_MAX (4U << 20)

enum { STORE_S3 = 1, STORE_LOCAL = 4 };

struct builder {
	struct sc_ffi_call *call;
	uint64_t handle;
	int rc; /* the first error */
};

static void set(struct builder *b, const char *key, const char *value)
{
	sc_ffi_status status = { 0 };

	if (b->rc < 0 || !value)
		return;
	SC_FFI_CALL(objectstorebuilder, with_config, b->handle, sc_ffi_string(key),
		    sc_ffi_string(value), &status);
	b->rc = sc_ffi_check(b->call, &status);
}

static const char *variable(const char *lower, const char *upper)
{
	const char *value = getenv(lower);

	if (!value || !*value)
		value = getenv(upper);
	return value && *value ? value : NULL;
}

/*
 * The only setting for extra certificates belongs to the proxy, although they apply to every
 * connection. So a proxy is always named; if the user has none, all hosts are excluded from it.
 */
static void set_proxy(struct builder *b, const char *endpoint, bool tls)
{
	const char *proxy = tls ? variable("https_proxy", "HTTPS_PROXY") : getenv("http_proxy");
	const char *direct = variable("no_proxy", "NO_PROXY");
	char *excludes;

	if (!proxy || !*proxy)
		proxy = variable("all_proxy", "ALL_PROXY");
	if (!proxy || (direct && strcmp(direct, "*") == 0))
		direct = "*,0.0.0.0/0,::/0";
	if (asprintf(&excludes, SC_SLATE_RENEWAL_HOST ",%s", direct ? direct : "") < 0) {
		b->rc = sc_err_nomem(b->call->err, b->call->tried);
		return;
	}
	set(b, "proxy_url", proxy ? proxy : endpoint);
	set(b, "proxy_excludes", excludes);
	free(excludes);
}

static void set_ca(struct builder *b, const char *file)
{
	struct sc_bytes pem;

	sc_bytes_init(&pem, CA_FILE_MAX);
	b->rc = sc_read_file(file, &pem, b->call->err);
	if (b->rc >= 0 && !sc_bytes_str(&pem))
		b->rc = sc_err_nomem(b->call->err, b->call->tried);
	set(b, "proxy_ca_certificate", pem.data);
	sc_bytes_done(&pem);
}

static void set_renewal(struct builder *b)
{
	struct sc_slate_renewal renewal;

	b->rc = sc_slate_renewal_start(&renewal, b->call->err);
	set(b, "aws_container_credentials_full_uri", renewal.url);
	set(b, "aws_container_authorization_token_file", renewal.token_file);
	set(b, "metadata_endpoint", renewal.url); /* leaves no fallback to the real one */
}

static void set_credentials(struct builder *b, struct sc_aws *aws)
{
	const struct sc_store_settings settings = { .retry_for_ms = SC_SLATE_COMMAND_MS,
						    .stop = b->call->stop,
						    .stop_arg = b->call->stop_arg };

	if (b->rc == 0 && aws->process)
		b->rc = sc_credentials_get(aws, &settings, b->call->err);
	/* The protocol requires a session token. Keys without one are renewed by reopening. */
	if (b->rc == 0 && aws->process && aws->keys.token) {
		set_renewal(b);
		return;
	}
	set(b, "skip_signature", aws->keys.id ? "false" : "true");
	set(b, "access_key_id", aws->keys.id ? aws->keys.id : "anonymous");
	set(b, "secret_access_key", aws->keys.id ? aws->keys.secret : "anonymous");
	set(b, "token", aws->keys.token);
}

static void set_s3(struct builder *b, const char *bucket)
{
	struct sc_aws aws = { 0 };
	struct sc_bytes url;
	bool tls;

	sc_bytes_init(&url, SC_STORE_URL_SIZE);
	b->rc = sc_aws_load(false, &aws, b->call->err);
	if (b->rc == 0)
		b->rc = sc_aws_bucket_url(&aws, bucket, &url, b->call->err);
	if (b->rc == 0 && !sc_bytes_str(&url))
		b->rc = sc_err_nomem(b->call->err, b->call->tried);
	set(b, "bucket", bucket);
	set(b, "region", aws.region);
	set(b, "endpoint", url.data);
	set(b, "virtual_hosted_style_request", "true"); /* the endpoint includes the bucket */
	set(b, "allow_http", "true");
	set_credentials(b, &aws);
	tls = sc_span_starts_nocase(sc_bytes_span(&url), "https:");
	set_proxy(b, url.data, tls);
	if (b->rc == 0 && tls && aws.ca_file)
		set_ca(b, aws.ca_file);
	sc_bytes_done(&url);
	sc_aws_done(&aws);
}

int sc_slate_bucket(struct sc_ffi_call *call, const struct sc_place *place, uint64_t *ret_store)
{
	bool s3 = place->kind == SC_PLACE_S3;
	struct builder b = { .call = call };
	sc_ffi_status status = { 0 };

	if (place->kind == SC_PLACE_WEB)
		return sc_ffi_fail(call, SC_E_USAGE, "its URL must begin with s3:// or file://");
	b.handle = sc_slate_api.objectstorebuilder_new(sc_ffi_int(4, s3 ? STORE_S3 : STORE_LOCAL),
						       SC_FFI_INFALLIBLE);
	if (s3)
		set_s3(&b, place->bucket);
	else
		set(&b, "local_path", "/");
	if (b.rc == 0)
		*ret_store = SC_FFI_CALL(objectstorebuilder, build, b.handle, &status);
	SC_FFI_FREE(objectstorebuilder, b.handle);
	return b.rc < 0 ? b.rc : sc_ffi_check(call, &status);
}
