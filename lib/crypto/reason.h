/* crypto/reason.h: OpenSSL's errors as text. */
#ifndef SC_CRYPTO_REASON_H
#define SC_CRYPTO_REASON_H

/* Why the last OpenSSL call in this thread failed, as a static string. Clears the error queue. */
const char *sc_crypto_reason(void);

#endif
