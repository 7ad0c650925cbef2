/* sub_keys.c: see durable/subs/sub_keys.h. */
#include "durable/subs/sub_keys.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/base64.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/hex.h"
#include "base/jsonw.h"
#include "crypto/sign.h"
#include "json/scan.h"

#define FILE_NAME "subscription-keys"
#define FILE_MAX 4096
#define TOKEN_MAX 4096
#define SECRET_BYTES 32
#define KEY_TEXT 48 /* 32 bytes in base64url, and a NUL */

struct sc_ds_keys {
	struct sc_sign_key *sign;
	unsigned char secret[SECRET_BYTES]; /* of the tokens */
	char id[64];                        /* "ds_" and 43 letters */
	char x[KEY_TEXT];                   /* the public key */
};

static const char tried[] = "cannot use the subscription keys";

static int bad(struct sc_err *err, const char *path, const char *why, const char *next)
{
	sc_err_set(err, SC_E_CONFIG, tried, "%s", why);
	sc_err_on(err, "file", path);
	return sc_err_next(err, "%s", next);
}

/* Returns RET_TEXT. */
static const char *encode_key(char ret_text[KEY_TEXT], const unsigned char bytes[32])
{
	struct sc_bytes text = sc_bytes_fixed(ret_text, KEY_TEXT);

	(void)sc_base64url_put(&text, sc_span((const char *)bytes, 32));
	ret_text[text.len] = 0;
	return ret_text;
}

static bool get_secret(const struct sc_json *top, const char *name, unsigned char ret_bytes[32])
{
	char room[36];
	struct sc_bytes out = { .data = room, .cap = sizeof(room), .max = sizeof(room) };
	struct sc_json value;
	bool good = sc_json_get(top, name, &value) && value.kind == SC_JSON_STRING &&
		    value.text.len == 45 &&
		    sc_base64url_get(&out, sc_span(value.text.data + 1, 43)) == 0 && out.len == 32;

	if (good)
		memcpy(ret_bytes, room, 32);
	explicit_bzero(room, sizeof(room));
	return good;
}

static int make_file(const char *path, struct sc_bytes *text, struct sc_err *err)
{
	unsigned char both[SC_SIGN_SEED + SECRET_BYTES];
	struct sc_jsonw w = sc_jsonw_bytes(text);
	char encoded[KEY_TEXT];

	sc_random(both, sizeof(both));
	sc_jsonw_object(&w, NULL);
	sc_jsonw_str(&w, "ed25519", encode_key(encoded, both));
	sc_jsonw_str(&w, "hmac", encode_key(encoded, both + SC_SIGN_SEED));
	explicit_bzero(both, sizeof(both));
	explicit_bzero(encoded, sizeof(encoded));
	if (sc_jsonw_finish_line(&w) < 0)
		return sc_err_nomem(err, tried);
	return sc_replace_file(path, text->data, text->len, 0600, true, err);
}

static int read_file(const char *path, struct sc_bytes *text, struct sc_err *err)
{
	struct stat st;

	if (stat(path, &st) < 0) {
		if (errno == ENOENT)
			return make_file(path, text, err);
		sc_err_sys(err, SC_E_IO, errno, tried);
		return sc_err_on(err, "file", path);
	}
	if (st.st_mode & 077)
		return bad(err, path, "other users can access it",
			   "chmod 600 it, or remove it to generate new keys");
	return sc_read_file(path, text, err);
}

static int name_key(struct sc_ds_keys *keys, struct sc_err *err)
{
	unsigned char public[SC_SIGN_PUBLIC], sum[SC_SHA256_BYTES];
	char thumb[128];
	struct sc_jsonw w = sc_jsonw_fixed(thumb, sizeof(thumb));
	int rc;

	sc_sign_public(keys->sign, public);
	sc_jsonw_object(&w, NULL);
	sc_jsonw_str(&w, "crv", "Ed25519");
	sc_jsonw_str(&w, "kty", "OKP");
	sc_jsonw_str(&w, "x", encode_key(keys->x, public));
	sc_jsonw_end(&w);
	rc = sc_sha256(sc_span_str(thumb), sum, err);
	if (rc == 0)
		encode_key(stpcpy(keys->id, "ds_"), sum);
	return rc;
}

static int take_keys(struct sc_ds_keys *keys, const char *path, struct sc_span text,
		     struct sc_err *err)
{
	unsigned char seed[SC_SIGN_SEED];
	struct sc_json top;
	int rc;

	if (sc_json_scan(text, &top, NULL) < 0 || !get_secret(&top, "ed25519", seed) ||
	    !get_secret(&top, "hmac", keys->secret))
		return bad(err, path, "it is not a key file",
			   "restore it from a backup, or remove it to generate new keys");
	rc = sc_sign_key_new(seed, &keys->sign, err);
	explicit_bzero(seed, sizeof(seed));
	return rc < 0 ? rc : name_key(keys, err);
}

int sc_ds_keys_open(const char *folder, struct sc_ds_keys **ret_keys, struct sc_err *err)
{
	struct sc_ds_keys *keys = sc_calloc(1, sizeof(*keys));
	struct sc_bytes text;
	char path[PATH_MAX];
	int rc;

	if (!keys)
		return sc_err_nomem(err, tried);
	sc_bytes_init(&text, FILE_MAX);
	if (snprintf(path, sizeof(path), "%s/" FILE_NAME, folder) >= (int)sizeof(path))
		rc = bad(err, folder, "its path is too long", "use a shorter one");
	else
		rc = read_file(path, &text, err);
	if (rc == 0)
		rc = take_keys(keys, path, sc_span(text.data, text.len), err);
	sc_bytes_wipe(&text);
	if (rc < 0)
		sc_ds_keys_close(keys);
	else
		*ret_keys = keys;
	return rc;
}

void sc_ds_keys_close(struct sc_ds_keys *keys)
{
	if (!keys)
		return;
	sc_sign_key_free(keys->sign);
	explicit_bzero(keys, sizeof(*keys));
	free(keys);
}

const char *sc_ds_keys_id(const struct sc_ds_keys *keys)
{
	return keys->id;
}

int sc_ds_keys_put_set(const struct sc_ds_keys *keys, struct sc_bytes *out)
{
	struct sc_jsonw w = sc_jsonw_bytes(out);

	sc_jsonw_object(&w, NULL);
	sc_jsonw_array(&w, "keys");
	sc_jsonw_object(&w, NULL);
	sc_jsonw_str(&w, "kty", "OKP");
	sc_jsonw_str(&w, "crv", "Ed25519");
	sc_jsonw_str(&w, "x", keys->x);
	sc_jsonw_str(&w, "kid", keys->id);
	sc_jsonw_str(&w, "use", "sig");
	sc_jsonw_str(&w, "alg", "EdDSA");
	return sc_jsonw_finish_line(&w);
}

int sc_ds_keys_sign(const struct sc_ds_keys *keys, struct sc_span body, int64_t now_us,
		    struct sc_bytes *out, struct sc_err *err)
{
	unsigned char signature[SC_SIGN_BYTES];
	long long t = (long long)(now_us / 1000000);
	struct sc_bytes text;
	int rc;

	sc_bytes_init(&text, body.len + 64);
	rc = sc_bytes_putf(&text, "%lld.", t);
	if (rc == 0)
		rc = sc_bytes_put(&text, body.data, body.len);
	if (rc < 0)
		rc = sc_err_nomem(err, "cannot sign");
	else
		rc = sc_sign(keys->sign, sc_span(text.data, text.len), signature, err);
	sc_bytes_done(&text);
	if (rc < 0)
		return rc;
	rc = sc_bytes_putf(out, "t=%lld,kid=%s,ed25519=", t, keys->id);
	if (rc == 0)
		rc = sc_base64url_put(out, sc_span((const char *)signature, sizeof(signature)));
	return rc < 0 ? sc_err_nomem(err, "cannot sign") : 0;
}

/* -- tokens: base64url(JSON) "." base64url(HMAC of what is before the dot) -- */

static int put_claims(struct sc_span id, uint64_t generation, int64_t now_us, struct sc_bytes *out)
{
	struct sc_jsonw w = sc_jsonw_bytes(out);
	char random[8], nonce[2 * sizeof(random) + 1];

	sc_random(random, sizeof(random));
	sc_hex_encode(nonce, random, sizeof(random));
	sc_jsonw_object(&w, NULL);
	sc_jsonw_utf8(&w, "sub", id);
	sc_jsonw_u64(&w, "epoch", generation);
	sc_jsonw_i64(&w, "exp", now_us / 1000000 + SC_DS_TOKEN_S);
	sc_jsonw_str(&w, "jti", nonce);
	return sc_jsonw_finish(&w);
}

int sc_ds_token_put(const struct sc_ds_keys *keys, struct sc_span id, uint64_t generation,
		    int64_t now_us, struct sc_bytes *out, struct sc_err *err)
{
	unsigned char mac[SC_HMAC_BYTES];
	size_t start = out->len;
	struct sc_bytes claims;
	int rc;

	sc_bytes_init(&claims, TOKEN_MAX);
	rc = put_claims(id, generation, now_us, &claims);
	if (rc == 0)
		rc = sc_base64url_put(out, sc_span(claims.data, claims.len));
	sc_bytes_done(&claims);
	if (rc < 0)
		return sc_err_nomem(err, "cannot generate a token");
	rc = sc_hmac(keys->secret, sc_span(out->data + start, out->len - start), mac, err);
	if (rc < 0)
		return rc;
	if (sc_bytes_putc(out, '.') < 0 ||
	    sc_base64url_put(out, sc_span((const char *)mac, sizeof(mac))) < 0)
		return sc_err_nomem(err, "cannot generate a token");
	return 0;
}

static bool has_mac(const struct sc_ds_keys *keys, struct sc_span claims, struct sc_span mac)
{
	unsigned char right[SC_HMAC_BYTES];
	char room[48];
	struct sc_bytes given = { .data = room, .cap = sizeof(room), .max = sizeof(room) };

	return mac.len == 43 && sc_base64url_get(&given, mac) == 0 && given.len == SC_HMAC_BYTES &&
	       sc_hmac(keys->secret, claims, right, NULL) == 0 &&
	       sc_same_secret(right, room, SC_HMAC_BYTES);
}

static bool is_subject(const struct sc_json *top, struct sc_span id)
{
	char subject[TOKEN_MAX];

	return sc_json_get_text(top, "sub", subject, sizeof(subject)) && sc_span_is(id, subject);
}

enum sc_ds_token sc_ds_token_check(const struct sc_ds_keys *keys, struct sc_span id,
				   struct sc_span token, int64_t now_us, uint64_t *ret_generation)
{
	struct sc_span mac = token, encoded = sc_span_split(&mac, '.');
	char text[TOKEN_MAX];
	struct sc_bytes claims = sc_bytes_fixed(text, sizeof(text));
	struct sc_json top;
	uint64_t until_s;

	if (token.len > TOKEN_MAX || !has_mac(keys, encoded, mac))
		return SC_DS_TOKEN_INVALID;
	if (sc_base64url_get(&claims, encoded) < 0 ||
	    sc_json_scan(sc_bytes_span(&claims), &top, NULL) < 0 ||
	    (id.data && !is_subject(&top, id)) || !sc_json_get_u64(&top, "exp", &until_s) ||
	    !sc_json_get_u64(&top, "epoch", ret_generation))
		return SC_DS_TOKEN_INVALID;
	return now_us / 1000000 > (int64_t)until_s ? SC_DS_TOKEN_EXPIRED : SC_DS_TOKEN_GOOD;
}
