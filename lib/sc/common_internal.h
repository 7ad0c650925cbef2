/* sc/common_internal.h: errors and waiting, shared by the public functions. ERROR may be NULL. */
#ifndef SC_SC_COMMON_INTERNAL_H
#define SC_SC_COMMON_INTERNAL_H

#include "base/err.h"
#include "sc/error.h"

/* Each fills ERROR and returns its public code. */
int sc_api_fail(struct sc_error *error, const struct sc_err *err);
int sc_api_fail_as(struct sc_error *error, enum sc_error_code code, const struct sc_err *err);
int sc_api_fail_errno(struct sc_error *error, int errnum, const char *tried);
int sc_api_fail_null(struct sc_error *error, const char *function);
/* For a directory that may be created: fails, with ADVICE, if PATH is a URL and does not exist. */
int sc_api_refuse_url(const char *path, const char *advice, struct sc_error *error);

/* On the monotonic clock; INT64_MAX for a negative timeout. */
int64_t sc_api_deadline_us(int timeout_ms);
/* Returns 1 if FD is readable, 0 at the deadline, or a public code. */
int sc_api_wait(int fd, int64_t deadline_us, struct sc_error *error);

#endif
