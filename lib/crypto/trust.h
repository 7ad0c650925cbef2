/* crypto/trust.h: where the system keeps its certificate authorities. */
#ifndef SC_CRYPTO_TRUST_H
#define SC_CRYPTO_TRUST_H

/*
 * The PEM file of this Linux distribution, or NULL. For when the path compiled into a library does
 * not exist, because the library was built on another distribution.
 */
const char *sc_trust_system_file(void);

#endif
