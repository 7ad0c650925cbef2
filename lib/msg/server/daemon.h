/*
 * msg/server/daemon.h: the wsmsg broker on a port.
 *
 * Owns      everything it opens, until sc_daemon_run returns.
 * Units     bytes, messages, ms as the names say.
 * Errors    SC_E_CONFIG, SC_E_USAGE (no token, and not only on this machine), SC_E_BUSY (the state
 *           file is another broker's), SC_E_IO, SC_E_UNAVAILABLE (addresses). SC_E_PARTIAL: the
 *           state file cannot be used, or all went well but it could not be written.
 * Safety    runs a loop of its own in the caller's thread; blocks INT, TERM and HUP for the
 *           process.
 * Source    wsmsg 2, 3, 4, 13; man/sc-broker.1.
 */
#ifndef SC_MSG_SERVER_DAEMON_H
#define SC_MSG_SERVER_DAEMON_H

#include "base/err.h"
#include "msg/broker.h"
#include "net/ws/service.h"

struct sc_daemon_options {
	struct sc_service_options service;
	struct sc_broker_options broker;
	const char *root;             /* "/": endpoints are below it */
	const char *admin_token_file; /* NULL: none */
	const char *token;            /* one more, from the environment, or NULL */
	const char *state;            /* the file, NULL: nothing is kept */
	bool state_asked;             /* a person chose the file, or chose to have none */
	int64_t stats_ms;             /* how often `stats` is told; 0 = never */
	int64_t notice_ms;            /* at the end: from the notice to the close */
	void (*stats)(const char *line, size_t len); /* a JSON object and a newline */
};

/* Runs until a signal or the command stop. */
int sc_daemon_run(const struct sc_daemon_options *options, struct sc_err *err);

#endif
