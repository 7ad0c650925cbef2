/* store/sigv4.c: AWS Signature Version 4 for S3 requests. */
#include "store/sigv4.h"

#include <ctype.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>
#include <stdlib.h>
#include <strings.h>
#include <time.h>

#include "store/digest.h"

#define ALGORITHM "AWS4-HMAC-SHA256"
#define SCOPE "%.8s/%s/s3/aws4_request" /* date, region */
#define TEXT_MAX (256U << 10)
#define HEX_SIZE (2 * SHA256_DIGEST_LENGTH + 1)

struct header {
	struct sc_span name, value;
};

/* The parts of a request that are signed. */
struct parts {
	struct sc_span host, path, payload_hash;
	const char *query;
	char date[sizeof("20130524T000000Z")];
	struct header headers[SC_REQUEST_HEADERS_MAX + 2];
	size_t count;
};

static void split_url(const char *url, struct parts *p)
{
	const char *host = strstr(url, "://") + 3;
	const char *path = host + strcspn(host, "/?");
	const char *query = strchrnul(path, '?');
	const char *port = memrchr(host, ':', (size_t)(path - host));
	const char *default_port = strncasecmp(url, "https:", 6) == 0 ? ":443" : ":80";

	/* A proxy may drop a default port from Host, which would invalidate the signature. */
	if (!port || !sc_span_is(sc_span(port, (size_t)(path - port)), default_port))
		port = path;
	p->host = sc_span(host, (size_t)(port - host));
	p->path = query > path ? sc_span(path, (size_t)(query - path)) : SC_SPAN("/");
	p->query = *query ? query + 1 : "";
}

static int by_name(const void *left, const void *right)
{
	struct sc_span a = ((const struct header *)left)->name;
	struct sc_span b = ((const struct header *)right)->name;
	int order = strncasecmp(a.data, b.data, a.len < b.len ? a.len : b.len);

	return order ? order : (a.len > b.len) - (a.len < b.len);
}

static void collect_headers(const struct sc_request *request, struct parts *p)
{
	p->headers[p->count++] = (struct header){ SC_SPAN("host"), p->host };
	p->headers[p->count++] = (struct header){ SC_SPAN("x-amz-date"), sc_span_str(p->date) };
	for (size_t i = 0; i < SC_REQUEST_HEADERS_MAX && request->headers[i]; i++) {
		const char *line = request->headers[i];
		const char *value = strchr(line, ':') + 1;
		struct header *header = &p->headers[p->count++];

		header->name = sc_span(line, (size_t)(value - 1 - line));
		header->value = sc_span_str(value + strspn(value, " "));
		if (sc_span_is(header->name, "x-amz-content-sha256"))
			p->payload_hash = header->value;
	}
	qsort(p->headers, p->count, sizeof(p->headers[0]), by_name);
}

/* The put functions return nonzero when memory runs out. */
static int put_lower(struct sc_bytes *out, struct sc_span text)
{
	int failed = 0;

	for (size_t i = 0; i < text.len; i++)
		failed |= sc_bytes_putc(out, (char)tolower((unsigned char)text.data[i]));
	return failed;
}

/* A run of spaces in the value counts as one, and as none at the end. */
static int put_header(struct sc_bytes *out, const struct header *header)
{
	struct sc_span value = header->value;
	int failed = put_lower(out, header->name);

	failed |= sc_bytes_putc(out, ':');
	for (size_t i = 0; i < value.len; i++)
		if (value.data[i] != ' ' || (i + 1 < value.len && value.data[i + 1] != ' '))
			failed |= sc_bytes_putc(out, value.data[i]);
	return failed | sc_bytes_putc(out, '\n');
}

static int put_names(struct sc_bytes *out, const struct parts *p)
{
	int failed = 0;

	for (size_t i = 0; i < p->count; i++) {
		if (i > 0)
			failed |= sc_bytes_putc(out, ';');
		failed |= put_lower(out, p->headers[i].name);
	}
	return failed;
}

static int put_canonical_request(struct sc_bytes *out, const char *method, const struct parts *p)
{
	int failed = sc_bytes_putf(out, "%s\n%.*s\n%s\n", method, (int)p->path.len, p->path.data,
				   p->query);

	for (size_t i = 0; i < p->count; i++)
		failed |= put_header(out, &p->headers[i]);
	failed |= sc_bytes_putc(out, '\n');
	failed |= put_names(out, p);
	failed |= sc_bytes_putc(out, '\n');
	return failed | sc_bytes_put(out, p->payload_hash.data, p->payload_hash.len);
}

/* A chain of HMACs, each keyed by the one before: over the parts of the scope, then over TEXT. */
static bool sign_text(const struct sc_aws *aws, const char *date, struct sc_span text,
		      char ret_hex[HEX_SIZE])
{
	const struct sc_span steps[] = { sc_span(date, 8), sc_span_str(aws->region), SC_SPAN("s3"),
					 SC_SPAN("aws4_request"), text };
	unsigned char mac[SHA256_DIGEST_LENGTH];
	struct sc_bytes key;
	bool ok;

	sc_bytes_init(&key, TEXT_MAX);
	ok = sc_bytes_putf(&key, "AWS4%s", aws->keys.secret) == 0;
	for (size_t i = 0; ok && i < sizeof(steps) / sizeof(steps[0]); i++) {
		ok = HMAC(EVP_sha256(), key.data, (int)key.len,
			  (const unsigned char *)steps[i].data, steps[i].len, mac, NULL) != NULL;
		sc_bytes_clear(&key);
		ok = ok && sc_bytes_put(&key, mac, sizeof(mac)) == 0;
	}
	if (ok)
		sc_digest_hex(mac, sizeof(mac), ret_hex);
	sc_keys_wipe(&key);
	return ok;
}

static bool sign_request(const struct sc_request *request, const struct parts *p,
			 char ret_hex[HEX_SIZE])
{
	unsigned char hash[SHA256_DIGEST_LENGTH];
	char hash_hex[HEX_SIZE];
	struct sc_bytes text;
	bool ok;

	sc_bytes_init(&text, TEXT_MAX);
	ok = put_canonical_request(&text, request->method, p) == 0 &&
	     SHA256((const unsigned char *)text.data, text.len, hash);
	if (ok) {
		sc_digest_hex(hash, sizeof(hash), hash_hex);
		sc_bytes_clear(&text);
		ok = sc_bytes_putf(&text, ALGORITHM "\n%s\n" SCOPE "\n%s", p->date, p->date,
				   request->sign->region, hash_hex) == 0 &&
		     sign_text(request->sign, p->date, sc_span(text.data, text.len), ret_hex);
	}
	sc_keys_wipe(&text);
	return ok;
}

int sc_sigv4_sign(const struct sc_request *request, int64_t now_us, struct sc_bytes *out)
{
	struct parts p = { .payload_hash = SC_SPAN("") };
	time_t now = (time_t)(now_us / 1000000);
	char signature[HEX_SIZE];
	struct tm utc;
	int failed;

	strftime(p.date, sizeof(p.date), "%Y%m%dT%H%M%SZ", gmtime_r(&now, &utc));
	split_url(request->url, &p);
	collect_headers(request, &p);
	if (!sign_request(request, &p, signature))
		return SC_E_NOMEM;
	failed = sc_bytes_putf(out, "Host: %.*s%c", (int)p.host.len, p.host.data, 0);
	failed |= sc_bytes_putf(out, "x-amz-date: %s%c", p.date, 0);
	failed |= sc_bytes_putf(out, "Authorization: " ALGORITHM " Credential=%s/" SCOPE,
				request->sign->keys.id, p.date, request->sign->region);
	failed |= sc_bytes_puts(out, ", SignedHeaders=");
	failed |= put_names(out, &p);
	failed |= sc_bytes_putf(out, ", Signature=%s%c", signature, 0);
	return failed ? SC_E_NOMEM : 0;
}
