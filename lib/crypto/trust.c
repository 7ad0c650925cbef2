/* crypto/trust.c: where the system keeps its certificate authorities. */
#include "crypto/trust.h"

#include <unistd.h>

#include "base/bytes.h"

const char *sc_trust_system_file(void)
{
	static const char *const files[] = {
		"/etc/ssl/certs/ca-certificates.crt",                /* Debian, Ubuntu, Arch */
		"/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", /* RHEL, Fedora, Amazon Linux */
		"/etc/pki/tls/certs/ca-bundle.crt",                  /* their older name for it */
		"/etc/ssl/ca-bundle.pem",                            /* SUSE */
		"/etc/ssl/cert.pem",
	};

	for (size_t i = 0; i < SC_COUNT(files); i++) {
		if (access(files[i], R_OK) == 0)
			return files[i];
	}
	return NULL;
}
