/* store/place.c: where a store is: its URL taken apart, and put together with a key. */
#include "store/place.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/absolute.h"
#include "base/file.h"
#include "base/hex.h"
#include "store/store.h"

#define TRIED "cannot use archive"
#define URL_MAX SC_STORE_URL_SIZE

static int refused(struct sc_err *err, const char *shown, const char *why)
{
	sc_err_set(err, SC_E_USAGE, TRIED, "%s", why);
	if (shown)
		sc_err_on(err, "URL", shown);
	sc_err_next(err, "use a directory, file:///PATH, s3://BUCKET/PREFIX or (read-only) "
			 "https://HOST/PATH");
	return SC_E_USAGE;
}

int sc_place_encode(struct sc_bytes *out, struct sc_span text, bool slash)
{
	return sc_percent_encode(out, text,
				 slash ? SC_PERCENT_UNRESERVED "/" : SC_PERCENT_UNRESERVED);
}

/* Why a text is no key or prefix; NULL: it is one. */
static const char *key_fault(const char *key, size_t max, bool dots)
{
	size_t len = strlen(key);

	if (len == 0)
		return "it is empty";
	if (len > max)
		return "it is too long";
	for (const char *part = key;; part++) {
		size_t n = strcspn(part, "/");

		if (n == 0)
			return "it has an empty path segment";
		if ((n == 1 && part[0] == '.') || (n == 2 && !memcmp(part, "..", 2)))
			return "it has a path segment '.' or '..'";
		if (!dots && part[0] == '.')
			return "a path segment begins with '.'";
		part += n;
		if (!*part)
			break;
	}
	for (size_t i = 0; i < len; i++)
		if ((unsigned char)key[i] < 0x20 || key[i] == 0x7f)
			return "it has a control byte";
	return NULL;
}

static int check_key(const char *key, bool dots, struct sc_err *err)
{
	const char *why = key_fault(key, SC_STORE_KEY_MAX, dots);

	if (!why)
		return 0;
	sc_err_set(err, SC_E_USAGE, "cannot use key", "%s", why);
	sc_err_on(err, "object", key);
	return SC_E_USAGE;
}

int sc_place_check_key(const char *key, struct sc_err *err)
{
	return check_key(key, false, err);
}

int sc_place_check_object(const struct sc_place *place, const char *key, struct sc_err *err)
{
	return check_key(key, place->kind == SC_PLACE_S3, err);
}

int sc_place_show(const struct sc_place *place, const char *key, struct sc_bytes *out)
{
	size_t len = strlen(place->shown);
	int rc = sc_bytes_put(out, place->shown, len);

	if (rc == 0 && *key && place->shown[len - 1] != '/')
		rc = sc_bytes_putc(out, '/');
	return rc == 0 ? sc_bytes_puts(out, key) : rc;
}

static struct sc_span trim_slashes(struct sc_span text)
{
	while (text.len > 0 && text.data[text.len - 1] == '/')
		text.len--;
	return text;
}

static int parse_folder(const char *url, const char *rest, struct sc_place *p, struct sc_err *err)
{
	struct sc_span path;
	struct sc_bytes decoded;
	int rc = 0;

	if (!strncmp(rest, "//localhost/", 12))
		rest += 11;
	else if (!strncmp(rest, "///", 3))
		rest += 2;
	else
		return refused(err, url, "a file URL needs an absolute path and no host");
	path = trim_slashes(sc_span_str(rest));
	sc_bytes_init(&decoded, URL_MAX);
	if (path.len == 0)
		path = SC_SPAN("/");
	if (sc_percent_decode(&decoded, path, 0) < 0 || memchr(decoded.data, 0, decoded.len)) {
		rc = refused(err, url,
			     "a '%' in it is not followed by two hexadecimal digits of a byte");
	} else {
		p->path = sc_span_dup(sc_span(decoded.data, decoded.len));
		p->shown = sc_malloc(path.len + 8);
		if (p->shown) {
			memcpy(p->shown, "file://", 7);
			memcpy(p->shown + 7, path.data, path.len);
			p->shown[7 + path.len] = 0;
		}
		if (!p->path || !p->shown)
			rc = sc_err_nomem(err, TRIED);
	}
	sc_bytes_done(&decoded);
	return rc;
}

static const char *bucket_fault(struct sc_span name)
{
	if (name.len == 0)
		return "it names no bucket";
	if (name.len < 3 || name.len > 255)
		return "a bucket's name has 3 to 63 characters";
	for (size_t i = 0; i < name.len; i++) {
		char c = name.data[i];

		if (!((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
		      c == '-' || c == '.' || c == '_'))
			return "a bucket's name has letters, digits, '-' and '.' only";
	}
	if (name.data[0] == '.' || name.data[0] == '-' || memmem(name.data, name.len, "..", 2))
		return "a bucket's name begins with a letter or digit, and has no '..'";
	return NULL;
}

static int parse_s3(const char *url, const char *rest, struct sc_place *p, struct sc_err *err)
{
	struct sc_span name, prefix = { "", 0 };
	const char *why;

	if (strncmp(rest, "//", 2) != 0)
		return refused(err, url, "it has no '//'");
	rest += 2;
	name = sc_span(rest, strcspn(rest, "/"));
	if (rest[name.len] == '/')
		prefix = trim_slashes(sc_span_str(rest + name.len + 1));
	why = bucket_fault(name);
	if (why)
		return refused(err, url, why);
	p->bucket = sc_span_dup(name);
	p->prefix = sc_span_dup(prefix);
	p->shown = sc_span_dup(trim_slashes(sc_span_str(url)));
	if (!p->bucket || !p->prefix || !p->shown)
		return sc_err_nomem(err, TRIED);
	/* a key of S3 has at most 1,024 bytes, all told */
	why = prefix.len ? key_fault(p->prefix, 1023 - SC_STORE_KEY_MAX, true) : NULL;
	return why ? refused(err, url, why) : 0;
}

static int parse_web(const char *url, const char *rest, struct sc_place *p, struct sc_err *err)
{
	struct sc_bytes text;
	struct sc_span host, path, user = { NULL, 0 };
	const char *query, *at;
	int rc = 0;

	if (strncmp(rest, "//", 2) != 0 || strchr(rest, '#'))
		return refused(err, NULL, "it has no '//', or a '#'");
	rest += 2;
	query = rest + strcspn(rest, "?");
	host = sc_span(rest, strcspn(rest, "/?"));
	path = trim_slashes(sc_span(rest + host.len, (size_t)(query - rest) - host.len));
	at = memrchr(host.data, '@', host.len);
	if (at) {
		user = sc_span(host.data, (size_t)(at - host.data));
		host = sc_span(at + 1, host.len - user.len - 1);
	}
	if (host.len == 0)
		return refused(err, NULL, "it has no host");
	for (const char *c = url; *c; c++)
		if ((unsigned char)*c <= 0x20 || *c == 0x7f)
			return refused(err, NULL, "it contains a space or a control character");
	sc_bytes_init(&text, URL_MAX);
	if (sc_bytes_putf(&text, "%s://%.*s%.*s", strncasecmp(url, "https:", 6) ? "http" : "https",
			  (int)host.len, host.data, (int)path.len, path.data) == 0)
		p->base = sc_span_dup(sc_span(text.data, text.len));
	p->shown = p->base ? sc_span_dup(sc_span_str(p->base)) : NULL;
	p->query = sc_span_dup(sc_span_str(query));
	sc_bytes_clear(&text);
	if (user.data && sc_percent_decode(&text, user, 0) == 0 && sc_bytes_putc(&text, 0) == 0)
		p->user = sc_span_dup(sc_span(text.data, text.len - 1));
	if (!p->base || !p->shown || !p->query)
		rc = sc_err_nomem(err, TRIED);
	else if (user.data && (!p->user || strlen(p->user) != text.len - 1))
		rc = refused(err, p->shown, "its user and password are not percent-encoded text");
	sc_bytes_wipe(&text);
	return rc;
}

bool sc_store_is_url(const char *text)
{
	size_t len = 0;

	while ((text[len] >= 'a' && text[len] <= 'z') || (text[len] >= 'A' && text[len] <= 'Z') ||
	       (len > 0 && text[len] >= '0' && text[len] <= '9'))
		len++;
	return len > 1 && text[len] == ':' && text[len + 1] == '/';
}

static const struct scheme {
	const char *prefix;
	enum sc_place_kind kind;
	int (*parse)(const char *url, const char *rest, struct sc_place *p, struct sc_err *err);
} known_schemes[] = {
	{ "file:", SC_PLACE_FOLDER, parse_folder },
	{ "s3:", SC_PLACE_S3, parse_s3 },
	{ "https:", SC_PLACE_WEB, parse_web },
	{ "http:", SC_PLACE_WEB, parse_web },
};

static const struct scheme *scheme_of(const char *url)
{
	for (size_t i = 0; i < SC_COUNT(known_schemes); i++)
		if (sc_span_starts_nocase(sc_span_str(url), known_schemes[i].prefix))
			return &known_schemes[i];
	return NULL;
}

static bool is_kind(const char *url, enum sc_place_kind kind)
{
	const struct scheme *scheme = scheme_of(url);

	return scheme && scheme->kind == kind;
}

bool sc_store_is_directory(const char *url)
{
	return is_kind(url, SC_PLACE_FOLDER);
}

bool sc_store_is_s3(const char *url)
{
	return is_kind(url, SC_PLACE_S3);
}

bool sc_store_is_web(const char *url)
{
	return is_kind(url, SC_PLACE_WEB);
}

int sc_place_parse(const char *url, struct sc_place *ret_place, struct sc_err *err)
{
	const struct scheme *scheme = scheme_of(url);
	struct sc_place place = { 0 };
	int rc;

	if (strlen(url) >= URL_MAX)
		return refused(err, NULL, "it is too long");
	if (!strncasecmp(url, "ws:", 3) || !strncasecmp(url, "wss:", 4)) {
		sc_err_set(err, SC_E_USAGE, "cannot use a WebSocket URL",
			   "it names a stream, not a log or an archive");
		return sc_err_next(
			err,
			"specify the log's directory or its archive, or subscribe with: sc-sub %s",
			strpbrk(url, "@?") ? "URL" : SC_WORD(url)); /* it may hold a secret */
	}
	if (!scheme) /* not shown: it may hold a password */
		return refused(err, NULL, "its scheme must be file, s3, https or http");
	place.kind = scheme->kind;
	rc = scheme->parse(url, url + strlen(scheme->prefix), &place, err);
	if (rc < 0)
		sc_place_done(&place);
	else
		*ret_place = place;
	return rc;
}

void sc_place_done(struct sc_place *place)
{
	if (place->user)
		explicit_bzero(place->user, strlen(place->user));
	if (place->query)
		explicit_bzero(place->query, strlen(place->query));
	free(place->shown);
	free(place->path);
	free(place->bucket);
	free(place->prefix);
	free(place->base);
	free(place->query);
	free(place->user);
	memset(place, 0, sizeof(*place));
}

/* A colon in the first component (s3:bucket, host:dir), or a scheme without one (s3//bucket). */
static bool resembles_url(const char *text)
{
	static const char *const schemes[] = { "file", "s3", "http", "https" };
	size_t first = strcspn(text, "/"), word = strcspn(text, "/;");

	if (memchr(text, ':', first) || strstr(text, "://"))
		return true;
	for (size_t i = 0; i < SC_COUNT(schemes); i++)
		if (word == strlen(schemes[i]) && !strncasecmp(text, schemes[i], word))
			return !strncmp(text + first, "//", 2);
	return false;
}

int sc_store_locate(const char **location, char buffer[SC_STORE_URL_SIZE], struct sc_err *err)
{
	struct sc_bytes url = sc_bytes_fixed(buffer, SC_STORE_URL_SIZE);
	const char *text = *location;
	char path[PATH_MAX];

	if (!text || sc_store_is_url(text))
		return 0;
	if (!*text)
		return refused(err, NULL, "the location is empty");
	if (resembles_url(text)) {
		/* User information and queries may be secret. */
		refused(err, strpbrk(text, "@?") ? NULL : text, "it looks like a mistyped URL");
		return sc_err_next(err,
				   "use s3://BUCKET/PREFIX, https://HOST/PATH or file:///PATH, "
				   "or start a directory name with ./");
	}
	if (!strncmp(text, "~/", 2)) {
		refused(err, NULL, "'~' was not expanded by a shell");
		return sc_err_next(err, "specify the full path");
	}
	if (!sc_absolute_path(text, path)) {
		sc_err_sys(err, SC_E_NOLOG, errno, TRIED);
		return sc_err_on(err, "directory", text);
	}
	if (sc_bytes_puts(&url, "file://") < 0 ||
	    sc_place_encode(&url, sc_span_str(path), true) < 0 || sc_bytes_putc(&url, 0) < 0)
		return refused(err, NULL, "the path is too long");
	*location = buffer;
	return 0;
}
