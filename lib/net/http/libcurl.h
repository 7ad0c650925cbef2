/*
 * net/http/libcurl.h: libcurl, loaded when the first request needs it.
 *
 * libcurl brings some thirty libraries of its own into a process: more than half of the time in which a program of ours
 * starts. Most runs of sc-log and sc-sub never speak to an archive, so it is not linked but loaded.
 *
 * Owns      the loaded library stays until the process ends.
 * Errors    SC_E_CONFIG: it is not there or lacks a function; SC_E_INTERNAL: it does not start.
 * Safety    any thread.
 * Source    libcurl's documentation: https://curl.se/libcurl/c/
 */
#ifndef SC_NET_HTTP_LIBCURL_H
#define SC_NET_HTTP_LIBCURL_H

#include <curl/curl.h>
#include <stdbool.h>

#include "base/err.h"

/* What is called of it, under its own names. */
#define SC_LIBCURL_EACH(X) \
	X(easy_cleanup)    \
	X(easy_getinfo)    \
	X(easy_init)       \
	X(easy_perform)    \
	X(easy_reset)      \
	X(easy_setopt)     \
	X(easy_strerror)   \
	X(getdate)         \
	X(global_init)     \
	X(multi_add_handle) \
	X(multi_assign)    \
	X(multi_cleanup)   \
	X(multi_info_read) \
	X(multi_init)      \
	X(multi_perform)   \
	X(multi_poll)      \
	X(multi_remove_handle) \
	X(multi_setopt)    \
	X(multi_socket_action) \
	X(multi_wakeup)    \
	X(slist_append)    \
	X(slist_free_all)  \
	X(version_info)

/* The macros of curl.h that check types would hide the members. */
#undef curl_easy_getinfo
#undef curl_easy_setopt
#undef curl_multi_setopt

struct sc_libcurl {
#define SC_LIBCURL_MEMBER(name) __typeof__(&curl_##name) name;
	SC_LIBCURL_EACH(SC_LIBCURL_MEMBER)
#undef SC_LIBCURL_MEMBER
	const char *ca_file; /* the system's authorities, if libcurl's own default is missing */
};

int sc_libcurl_load(const struct sc_libcurl **ret_libcurl, struct sc_err *err);
/* Appends copies of LINES (NULL-terminated). false: out of memory; *LIST must still be freed. */
bool sc_libcurl_append(struct curl_slist **list, const char *const *lines);

/* Sets an option unless an earlier one failed. Uses the caller's variables lib, curl and rc. */
#define SC_CURL_SET(option, value) (rc = rc == CURLE_OK ? lib->easy_setopt(curl, option, value) : rc)

#endif
