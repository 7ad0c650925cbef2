/*
 * slatedb/renewal.h: gives open databases the current output of the profile's credential_process.
 *
 * SlateDB's keys cannot be replaced, but it can fetch them by AWS's container credentials protocol.
 * One thread serves that on the loopback address until the process ends. A request must carry a
 * random token that exists only in this process's memory.
 */
#ifndef SC_SLATEDB_RENEWAL_H
#define SC_SLATEDB_RENEWAL_H

#include "base/err.h"

#define SC_SLATE_RENEWAL_HOST "127.0.0.1"
#define SC_SLATE_COMMAND_MS 30000 /* time limit of credential_process */

struct sc_slate_renewal {
	char url[32], token_file[32];
};

/* Starts the service unless it is running. Any thread. */
int sc_slate_renewal_start(struct sc_slate_renewal *ret_renewal, struct sc_err *err);

#endif
