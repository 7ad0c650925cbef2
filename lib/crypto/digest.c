/* crypto/digest.c: SHA-256 and MD5 of what is uploaded, in one pass. */
#include "crypto/digest.h"

#include <openssl/evp.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/file.h"

#define CHUNK (256u << 10)

struct sc_digest {
	EVP_MD_CTX *sha256, *md5; /* md5 is NULL where the system forbids it */
};

static int refused(struct sc_err *err)
{
	return sc_err_set(err, SC_E_INTERNAL, "cannot compute a checksum",
			  "OpenSSL has no SHA-256 here");
}

int sc_digest_new(struct sc_digest **ret_digest, struct sc_err *err)
{
	struct sc_digest *d = sc_calloc(1, sizeof(*d));

	if (!d)
		return sc_err_nomem(err, "cannot compute a checksum");
	d->sha256 = EVP_MD_CTX_new();
	d->md5 = EVP_MD_CTX_new();
	if (!d->sha256 || !d->md5) {
		sc_digest_free(d);
		return sc_err_nomem(err, "cannot compute a checksum");
	}
	if (EVP_DigestInit_ex(d->sha256, EVP_sha256(), NULL) != 1) {
		sc_digest_free(d);
		return refused(err);
	}
	if (EVP_DigestInit_ex(d->md5, EVP_md5(), NULL) != 1) {
		EVP_MD_CTX_free(d->md5);
		d->md5 = NULL;
	}
	*ret_digest = d;
	return 0;
}

int sc_digest_new_sha256(struct sc_digest **ret_digest, struct sc_err *err)
{
	int rc = sc_digest_new(ret_digest, err);

	if (rc == 0) {
		EVP_MD_CTX_free((*ret_digest)->md5);
		(*ret_digest)->md5 = NULL;
	}
	return rc;
}

int sc_digest_put(struct sc_digest *digest, const void *data, size_t len, struct sc_err *err)
{
	if (len == 0)
		return 0;
	if (EVP_DigestUpdate(digest->sha256, data, len) != 1 ||
	    (digest->md5 && EVP_DigestUpdate(digest->md5, data, len) != 1))
		return refused(err);
	return 0;
}

int sc_digest_end(struct sc_digest *digest, struct sc_sums *ret_sums, struct sc_err *err)
{
	struct sc_sums sums = { .has_md5 = digest->md5 != NULL };

	if (EVP_DigestFinal_ex(digest->sha256, sums.sha256, NULL) != 1 ||
	    (digest->md5 && EVP_DigestFinal_ex(digest->md5, sums.md5, NULL) != 1))
		return refused(err);
	*ret_sums = sums;
	return 0;
}

void sc_digest_free(struct sc_digest *digest)
{
	if (!digest)
		return;
	EVP_MD_CTX_free(digest->sha256);
	EVP_MD_CTX_free(digest->md5);
	free(digest);
}

int sc_digest_source(const struct sc_source *source, sc_digest_each *each, void *arg,
		     struct sc_sums *ret_sums, struct sc_err *err)
{
	struct sc_digest *d = NULL;
	char *buffer = source->fd < 0 ? NULL : sc_malloc(CHUNK);
	int rc;

	if (source->fd >= 0 && !buffer)
		return sc_err_nomem(err, "cannot compute a checksum");
	rc = sc_digest_new(&d, err);
	for (uint64_t at = 0; rc == 0 && at < source->len; at += CHUNK) {
		size_t want = source->len - at < CHUNK ? (size_t)(source->len - at) : CHUNK;
		struct sc_span chunk = sc_span(buffer ? buffer : source->data + at, want);

		if (buffer)
			rc = sc_pread_all(source->fd, buffer, want, (off_t)(source->at + at),
					  &chunk.len, "to upload", err);
		if (rc == 0 && chunk.len < want)
			rc = sc_err_set(err, SC_E_DATA, "cannot compute a checksum",
					"the file ends %llu bytes too early",
					(unsigned long long)(source->len - at - chunk.len));
		if (rc == 0)
			rc = sc_digest_put(d, chunk.data, chunk.len, err);
		if (rc == 0 && each)
			rc = each(arg, chunk, at, err);
	}
	if (rc == 0)
		rc = sc_digest_end(d, ret_sums, err);
	sc_digest_free(d);
	free(buffer);
	return rc;
}

int sc_digest_data(const void *data, size_t len, struct sc_sums *ret_sums, struct sc_err *err)
{
	struct sc_source source = { .data = data, .fd = -1, .len = len };

	return sc_digest_source(&source, NULL, NULL, ret_sums, err);
}

int sc_digest_fd(int fd, uint64_t at, uint64_t len, struct sc_sums *ret_sums, struct sc_err *err)
{
	struct sc_source source = { .fd = fd, .at = at, .len = len };

	return sc_digest_source(&source, NULL, NULL, ret_sums, err);
}
