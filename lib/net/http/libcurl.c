/* net/http/libcurl.c: libcurl, loaded when the first request needs it. */
#include "net/http/libcurl.h"

#include <pthread.h>
#include <stdio.h>
#include <unistd.h>

#include "base/bytes.h"
#include "crypto/trust.h"
#include "dl/dl.h"

static struct sc_libcurl lib;
static pthread_once_t once = PTHREAD_ONCE_INIT;
static int failed; /* sc_code */
static char why[256];

static void keep(int code, const char *words)
{
	failed = code;
	snprintf(why, sizeof(why), "%s", words ? words : "unknown error");
}

static bool lacks_default_ca(const curl_version_info_data *built)
{
	return built->age >= CURLVERSION_SEVENTH && built->cainfo &&
	       access(built->cainfo, F_OK) < 0;
}

static void load(void)
{
#define SYMBOL(name) { "curl_" #name, &lib.name },
	static const struct sc_dl_symbol symbols[] = { SC_LIBCURL_EACH(SYMBOL) };
	const char *missing = sc_dl_load("libcurl.so.4", symbols, SC_COUNT(symbols));
	CURLcode begun;

	if (missing) {
		keep(SC_E_CONFIG, missing);
		return;
	}
	begun = lib.global_init(CURL_GLOBAL_DEFAULT);
	if (begun != CURLE_OK)
		keep(SC_E_INTERNAL, lib.easy_strerror(begun));
	if (lacks_default_ca(lib.version_info(CURLVERSION_NOW)))
		lib.ca_file = sc_trust_system_file();
}

int sc_libcurl_load(const struct sc_libcurl **ret_libcurl, struct sc_err *err)
{
	pthread_once(&once, load);
	if (failed) {
		sc_err_set(err, failed, "cannot use", "libcurl failed to initialize: %s", why);
		return sc_err_next(err, "install Debian's libcurl4");
	}
	*ret_libcurl = &lib;
	return 0;
}

bool sc_libcurl_append(struct curl_slist **list, const char *const *lines)
{
	for (; *lines; lines++) {
		struct curl_slist *longer = lib.slist_append(*list, *lines);

		if (!longer)
			return false;
		*list = longer;
	}
	return true;
}
