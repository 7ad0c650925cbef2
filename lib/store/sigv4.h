/*
 * store/sigv4.h: AWS Signature Version 4 for S3 requests.
 *
 * libcurl's signer is not used because its canonical form depends on the version: 8.14.1 signs
 * "%2B" in a query incorrectly, which breaks prefixes and continuation tokens that contain '+'.
 *
 * Owns      nothing.
 * Errors    SC_E_NOMEM.
 * Safety    any thread.
 * Source    Amazon S3 API Reference, "Authenticating Requests (AWS Signature Version 4)".
 */
#ifndef SC_STORE_SIGV4_H
#define SC_STORE_SIGV4_H

#include "store/request.h"

/*
 * Appends the Host, x-amz-date and Authorization headers to OUT, each followed by a NUL. All of
 * the request's headers are signed, and x-amz-content-sha256 must be among them. The URL is signed
 * as written, so it must be canonical: percent-encoded, with its parameters sorted, each with '='.
 */
int sc_sigv4_sign(const struct sc_request *request, int64_t now_us, struct sc_bytes *out);

#endif
