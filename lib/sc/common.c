/* Errors and waiting, shared by the public functions. */
#include <errno.h>
#include <poll.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "sc/common_internal.h"

static enum sc_error_code public_code(const struct sc_err *err)
{
	switch (err->errnum) {
	case EACCES:
	case EPERM:
		return SC_ERROR_PERMISSION;
	case ENOMEM:
		return SC_ERROR_MEMORY;
	case EINTR:
		return SC_ERROR_INTERRUPTED;
	default:
		break;
	}
	switch (err->code) {
	case SC_E_USAGE:
		return SC_ERROR_INVALID;
	case SC_E_DATA:
		return SC_ERROR_CORRUPT;
	case SC_E_NOLOG:
	case SC_E_ENDPOINT:
		return SC_ERROR_NOT_FOUND;
	case SC_E_NOMEM:
		return SC_ERROR_MEMORY;
	case SC_E_BUSY:
		return SC_ERROR_BUSY;
	case SC_E_NOAUTH:
		return SC_ERROR_PERMISSION;
	case SC_E_REFUSED:
		return SC_ERROR_OFFSET;
	case SC_E_UNAVAILABLE:
	case SC_E_TIMEOUT:
		return SC_ERROR_IO;
	default:
		return err->code == SC_E_IO || err->errnum ? SC_ERROR_IO : SC_ERROR_OTHER;
	}
}

int sc_api_fail_as(struct sc_error *error, enum sc_error_code code, const struct sc_err *err)
{
	if (error) {
		error->code = code;
		error->errnum = err->errnum;
		sc_err_line(err, error->message, sizeof(error->message));
	}
	return code;
}

int sc_api_fail(struct sc_error *error, const struct sc_err *err)
{
	return sc_api_fail_as(error, public_code(err), err);
}

int sc_api_fail_errno(struct sc_error *error, int errnum, const char *tried)
{
	struct sc_err err;

	sc_err_sys(&err, SC_E_IO, errnum, tried);
	return sc_api_fail(error, &err);
}

int sc_api_fail_null(struct sc_error *error, const char *function)
{
	struct sc_err err;

	sc_err_set(&err, SC_E_USAGE, function, "a required argument is NULL or empty");
	sc_err_next(&err, "see libsc(3)");
	return sc_api_fail(error, &err);
}

int sc_api_refuse_url(const char *path, const char *advice, struct sc_error *error)
{
	struct sc_err err;

	if (!sc_path_is_url(path) || access(path, F_OK) == 0)
		return 0;
	/* What follows the scheme may be secret. */
	sc_err_set(&err, SC_E_USAGE, "cannot create a directory", "its path is a URL (%.*s:)",
		   (int)strcspn(path, ":"), path);
	sc_err_next(&err, "%s", advice);
	return sc_api_fail(error, &err);
}

int64_t sc_api_deadline_us(int timeout_ms)
{
	return timeout_ms < 0 ? INT64_MAX : sc_mono_us() + (int64_t)timeout_ms * 1000;
}

int sc_api_wait(int fd, int64_t deadline_us, struct sc_error *error)
{
	struct pollfd wanted = { .fd = fd, .events = POLLIN };
	int64_t left_us = deadline_us - sc_mono_us();
	int rc;

	if (left_us <= 0)
		return 0;
	rc = poll(&wanted, 1, deadline_us == INT64_MAX ? -1 : (int)((left_us + 999) / 1000));
	return rc < 0 ? sc_api_fail_errno(error, errno, "cannot wait for data") : rc;
}
