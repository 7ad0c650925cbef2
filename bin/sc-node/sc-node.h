/* sc-node.h: the options of sc-node, and what its subcommands share. See man/sc-node.1. */
#ifndef SC_NODE_PROGRAM_H
#define SC_NODE_PROGRAM_H

#include "cli/program.h"
#include "msg/client/hub.h"
#include "net/ws/opts.h"

struct node_opts {
	struct sc_common common;
	struct sc_hub_options hub;
	const char *url, *token_file;
	struct sc_net_way way;
	/* what is sent */
	int64_t window;
	const char *reference, *uid;
	/* what is received */
	struct sc_hub_listener listener;
	struct sc_opt_list also;
	bool ack_given;
	const char *on_fail;
	int ready_fd;
	/* request and reply */
	int64_t replies;
	bool full, raw;
};

/* Each returns 0, a negative sc_code with ERR set, or an exit status above 0. */
int run_pub(const void *given, char *const *operands, struct sc_err *err);
int run_sub(const void *given, char *const *operands, struct sc_err *err);
int run_node(const void *given, char *const *operands, struct sc_err *err);
int run_request(const void *given, char *const *operands, struct sc_err *err);
int run_reply(const void *given, char *const *operands, struct sc_err *err);
int run_ctl(const void *given, char *const *operands, struct sc_err *err);

/* A copy of the parsed options, with the connection and the diagnostic hooks of `hub` filled in. */
struct node_opts complete_options(const struct node_opts *given);
/* Reports what a run that returned RC has lost, and returns the subcommand's result. */
int report_result(int rc, const struct sc_hub_result *result, const struct sc_err *err);

#endif
