/*
 * net/ws/opts.h: the options of a connection, the same in every program that makes one.
 *
 * Owns      as cli/opt.h: texts point into argv.
 * Units     as cli/opt.h.
 * Errors    none here; sc_client_new tells what cannot be used.
 * Safety    one thread, at start.
 * Source    net/ws/client.h says what each does.
 */
#ifndef SC_NET_WS_OPTS_H
#define SC_NET_WS_OPTS_H

#include <stddef.h>

#include "cli/opt.h"
#include "net/ws/client.h"

/* The way to a server: TLS, and a proxy. */
struct sc_net_way {
	const char *ca, *cert, *key, *server_name, *proxy;
	bool insecure;
	int64_t connect_ms;
};

struct sc_net_opts {
	struct sc_opt_list headers, header_files;
	const char *origin, *subprotocol, *user_agent, *token_file, *user_file;
	struct sc_net_way way;
	bool compress, has_compress, has_idle, retry_refused;
	int64_t upgrade_ms, ping_ms, pong_ms, idle_ms;
	uint64_t message_max, ahead_max;
	int64_t tries, retry_for_ms, retry_wait_ms;
};

/* For an options table; IN is the struct, AT its member of type struct sc_net_way. */
#define SC_NET_WAY_OPTIONS(IN, AT) \
	{ .name = "ca", .kind = SC_OPT_FILE, .arg = "FILE", .into = offsetof(IN, AT.ca), \
	  .help = "trust only the certificate authorities in this PEM file" }, \
	{ .name = "cert", .kind = SC_OPT_FILE, .arg = "FILE", .into = offsetof(IN, AT.cert), \
	  .help = "present the client certificate and chain in this PEM file" }, \
	{ .name = "key", .kind = SC_OPT_FILE, .arg = "FILE", .into = offsetof(IN, AT.key), \
	  .help = "private key for --cert, if it is in a separate PEM file" }, \
	{ .name = "server-name", .kind = SC_OPT_TEXT, .arg = "NAME", .into = offsetof(IN, AT.server_name), \
	  .help = "verify the server's certificate against NAME instead of the URL's host" }, \
	{ .name = "insecure", .letter = 'k', .kind = SC_OPT_FLAG, .into = offsetof(IN, AT.insecure), \
	  .help = "skip TLS certificate verification (prints a warning)" }, \
	{ .name = "proxy", .kind = SC_OPT_TEXT, .arg = "URL", .into = offsetof(IN, AT.proxy), \
	  .help = "connect through this http://, https:// or socks5:// proxy instead of the environment's; empty for " \
		  "none" }, \
	{ .name = "connect-timeout", .kind = SC_OPT_DURATION, .arg = "DUR", .into = offsetof(IN, AT.connect_ms), \
	  .standard = "10s", .special = "none", \
	  .help = "total time limit for DNS, TCP, proxy and TLS setup" }

/* The same; AT is of type struct sc_net_opts. */
#define SC_NET_OPTIONS(IN, AT) SC_NET_OPTIONS_MAX(IN, AT, "16MiB")
/* MAX is the default of --max-message. */
#define SC_NET_OPTIONS_MAX(IN, AT, MAX) \
	{ .name = "header", .letter = 'H', .kind = SC_OPT_LIST, .arg = "NAME: VALUE", \
	  .into = offsetof(IN, AT.headers), .help = "send this header with the request" }, \
	{ .name = "header-file", .kind = SC_OPT_FILES, .arg = "FILE", .into = offsetof(IN, AT.header_files), \
	  .help = "send the header lines in FILE, reread for each connection" }, \
	{ .name = "token-file", .letter = 'T', .kind = SC_OPT_FILE, .arg = "FILE", .into = offsetof(IN, AT.token_file), \
	  .help = "send the bearer token in FILE, reread for each connection" }, \
	{ .name = "user-file", .kind = SC_OPT_FILE, .arg = "FILE", .into = offsetof(IN, AT.user_file), \
	  .help = "log in with the USER:PASSWORD in FILE, reread for each connection" }, \
	{ .name = "origin", .kind = SC_OPT_TEXT, .arg = "ORIGIN", .into = offsetof(IN, AT.origin), \
	  .help = "send this Origin header" }, \
	{ .name = "subprotocol", .kind = SC_OPT_TEXT, .arg = "NAME", .into = offsetof(IN, AT.subprotocol), \
	  .help = "offer this WebSocket subprotocol; separate several with commas" }, \
	{ .name = "user-agent", .kind = SC_OPT_TEXT, .arg = "TEXT", .into = offsetof(IN, AT.user_agent), \
	  .help = "send this User-Agent header" }, \
	SC_NET_WAY_OPTIONS(IN, AT.way), \
	{ .name = "compress", .letter = 'z', .kind = SC_OPT_FLAG, .into = offsetof(IN, AT.compress), .standard = "true", \
	  .seen = offsetof(IN, AT.has_compress), .help = "offer permessage-deflate compression" }, \
	{ .name = "upgrade-timeout", .kind = SC_OPT_DURATION, .arg = "DUR", .into = offsetof(IN, AT.upgrade_ms), \
	  .standard = "10s", .special = "none", .help = "time limit for the handshake response" }, \
	{ .name = "ping", .kind = SC_OPT_DURATION, .arg = "DUR", .into = offsetof(IN, AT.ping_ms), \
	  .standard = "20s", .special = "none", .help = "interval between ping frames" }, \
	{ .name = "pong-timeout", .kind = SC_OPT_DURATION, .arg = "DUR", .into = offsetof(IN, AT.pong_ms), \
	  .standard = "20s", .special = "none", \
	  .help = "disconnect if nothing arrives for this long after a ping" }, \
	{ .name = "idle", .letter = 'i', .kind = SC_OPT_DURATION, .arg = "DUR", .into = offsetof(IN, AT.idle_ms), \
	  .seen = offsetof(IN, AT.has_idle), \
	  .standard = "none", .special = "none", .help = "reconnect when no message arrives for this long" }, \
	{ .name = "max-message", .kind = SC_OPT_SIZE, .arg = "SIZE", .into = offsetof(IN, AT.message_max), \
	  .standard = (MAX), .min = 1, .max = (int64_t)1 << 40, .help = "reject messages larger than this" }, \
	{ .name = "read-ahead", .kind = SC_OPT_SIZE, .arg = "SIZE", .into = offsetof(IN, AT.ahead_max), \
	  .standard = "4MiB", .max = (int64_t)1 << 40, \
	  .help = "buffer this much while the output is blocked, to keep answering pings" }, \
	{ .name = "retry", .kind = SC_OPT_NUMBER, .arg = "N", .into = offsetof(IN, AT.tries), .standard = "-1", \
	  .min = -1, .max = -2, .help = "retry at most N times in a row; -1 is unlimited" }, \
	{ .name = "retry-for", .kind = SC_OPT_DURATION, .arg = "DUR", .into = offsetof(IN, AT.retry_for_ms), \
	  .standard = "none", .special = "none", .help = "give up after this long without a connection" }, \
	{ .name = "retry-wait", .kind = SC_OPT_DURATION, .arg = "DUR", .into = offsetof(IN, AT.retry_wait_ms), \
	  .standard = "30s", .help = "maximum backoff between attempts" }, \
	{ .name = "retry-refused", .kind = SC_OPT_FLAG, .into = offsetof(IN, AT.retry_refused), \
	  .help = "also retry after a refusal such as 401, 403 or 404" }

void sc_net_way_fill(const struct sc_net_way *way, struct sc_client_options *options);
/* Everything but the URL. The result borrows from OPTS. */
void sc_net_opts_fill(const struct sc_net_opts *opts, struct sc_client_options *ret_options);

#endif
