/* store/keys.c: one set of AWS credentials. */
#include "store/keys.h"

#include <stdlib.h>

#define TRIED "cannot use the AWS settings"

static bool has_control(struct sc_span text)
{
	for (size_t i = 0; i < text.len; i++)
		if (sc_control_len(text.data + i, text.len - i))
			return true;
	return false;
}

static int replace(struct sc_keys *keys, struct sc_span id, struct sc_span secret,
		   struct sc_span token, struct sc_err *err)
{
	struct sc_keys copy = { .id = sc_span_dup(id),
				.secret = sc_span_dup(secret),
				.token = token.len ? sc_span_dup(token) : NULL };

	if (!copy.id || !copy.secret || (token.len && !copy.token)) {
		sc_keys_done(&copy);
		return sc_err_nomem(err, TRIED);
	}
	sc_keys_done(keys);
	*keys = copy;
	return 0;
}

int sc_keys_set(struct sc_keys *keys, struct sc_span id, struct sc_span secret,
		struct sc_span token, const char *origin, struct sc_err *err)
{
	int rc;

	if (id.len == 0 && secret.len == 0)
		return 0;
	if (id.len == 0 || secret.len == 0) {
		sc_err_set(err, SC_E_CONFIG, TRIED, "%s has incomplete credentials: %s without %s",
			   origin, id.len ? "the access key id" : "the secret access key",
			   id.len ? "the secret access key" : "the access key id");
		return sc_err_next(err, "specify both or neither");
	}
	if (has_control(id) || has_control(secret) || has_control(token))
		return sc_err_set(err, SC_E_CONFIG, TRIED,
				  "the credentials from %s contain a control character", origin);
	rc = replace(keys, id, secret, token, err);
	return rc < 0 ? rc : 1;
}

int sc_keys_copy(struct sc_keys *keys, const struct sc_keys *from, struct sc_err *err)
{
	return replace(keys, sc_span_str(from->id), sc_span_str(from->secret),
		       sc_span_str(from->token ? from->token : ""), err);
}

static bool same(const char *a, const char *b)
{
	return a && b ? strcmp(a, b) == 0 : a == b;
}

bool sc_keys_equal(const struct sc_keys *a, const struct sc_keys *b)
{
	return same(a->id, b->id) && same(a->secret, b->secret) && same(a->token, b->token);
}

static void free_secret(char *text)
{
	if (text)
		explicit_bzero(text, strlen(text));
	free(text);
}

void sc_keys_done(struct sc_keys *keys)
{
	free(keys->id);
	free_secret(keys->secret);
	free_secret(keys->token);
	*keys = (struct sc_keys){ 0 };
}
