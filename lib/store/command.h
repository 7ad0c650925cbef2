/*
 * store/command.h: running a credential_process command, bounded in time and output.
 *
 * Owns      the child, which has been reaped when the call returns.
 * Errors    SC_E_CONFIG: it cannot be started, or prints too much; SC_E_NOAUTH: it fails;
 *           SC_E_TIMEOUT. The command line and the output may hold secrets and are never quoted.
 * Safety    any thread; blocks.
 * Source    posix_spawn(3).
 */
#ifndef SC_STORE_COMMAND_H
#define SC_STORE_COMMAND_H

#include "store/store.h"

#define SC_COMMAND_TRIED "cannot get credentials for"

/*
 * Splits COMMAND into words (cli/words.h) and runs it with /dev/null as standard input and error.
 * Its standard output is appended to OUTPUT. Its process group is killed when OUTPUT is full, when
 * SETTINGS ask to stop, or after 60 s or their retry_for_ms, whichever is shorter.
 */
int sc_command_run(const char *command, const struct sc_store_settings *settings,
		   struct sc_bytes *output, struct sc_err *err);

#endif
