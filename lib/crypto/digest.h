/*
 * crypto/digest.h: SHA-256 and MD5 of what is uploaded, in one pass.
 *
 * Owns      nothing.
 * Errors    SC_E_IO for the file, SC_E_DATA when it is shorter than said, SC_E_INTERNAL without
 *           SHA-256. Where the system forbids MD5 (FIPS), has_md5 is false, and what would be
 *           compared with it is not.
 * Safety    any thread.
 * Source    RFC 6234, RFC 1321; OpenSSL's EVP.
 */
#ifndef SC_CRYPTO_DIGEST_H
#define SC_CRYPTO_DIGEST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"

struct sc_digest;

struct sc_sums {
	unsigned char sha256[32], md5[16];
	bool has_md5;
};

int sc_digest_new(struct sc_digest **ret_digest, struct sc_err *err);
/* The same without MD5, which takes most of the time. */
int sc_digest_new_sha256(struct sc_digest **ret_digest, struct sc_err *err);
int sc_digest_put(struct sc_digest *digest, const void *data, size_t len, struct sc_err *err);
int sc_digest_end(struct sc_digest *digest, struct sc_sums *ret_sums, struct sc_err *err);
void sc_digest_free(struct sc_digest *digest);

/* What goes up: memory when fd < 0. */
struct sc_source {
	const char *data;
	int fd;
	uint64_t at, len;
};

/* Hashes SOURCE in bounded memory. EACH, unless NULL, also gets every chunk and its position. */
typedef int sc_digest_each(void *arg, struct sc_span chunk, uint64_t at, struct sc_err *err);
int sc_digest_source(const struct sc_source *source, sc_digest_each *each, void *arg,
		     struct sc_sums *ret_sums, struct sc_err *err);
int sc_digest_data(const void *data, size_t len, struct sc_sums *ret_sums, struct sc_err *err);
/* LEN bytes from AT on. */
int sc_digest_fd(int fd, uint64_t at, uint64_t len, struct sc_sums *ret_sums, struct sc_err *err);

#endif
