/*
 * msg/client/hub_internal.h: the state of a run, and the roles that drive it.
 *
 * A role (pub.c, listen.c, reply.c, request.c) passes its callbacks to hub.c, which sets up the run
 * and dispatches its events. Both act through hub_action.c. hub_input.c consumes input lines.
 *
 * The hub uses struct sc_pipe without its client and signal handler: the node link owns the
 * connection, and a signal waits for a running command without a time limit.
 */
#ifndef SC_MSG_CLIENT_HUB_INTERNAL_H
#define SC_MSG_CLIENT_HUB_INTERNAL_H

#include "json/form.h"
#include "msg/client/hub.h"
#include "net/loop/child.h"
#include "pipe/pipe.h"

struct sc_hub;

/* Each callback except `message` may be NULL. */
struct sc_hub_role {
	int (*subscribe)(struct sc_hub *h, struct sc_err *err); /* in addition to the topics */
	void (*ready)(
		struct sc_hub *h); /* the first time: connected, and subscribed to everything */
	void (*message)(struct sc_hub *h, const struct sc_msg *msg);
	void (*settled)(struct sc_hub *h,
			bool refused); /* the broker responded to a sent message */
	void (*stats)(struct sc_hub *h, const struct sc_msg *msg);
	int (*ack_line)(struct sc_hub *h, struct sc_span uid, struct sc_err *err);
	/* timeout_ms has passed: 0 if that is a normal end */
	int (*late)(struct sc_hub *h, struct sc_err *err);
	void (*abandoned)(struct sc_hub *h);       /* the run ends while its command is running */
	bool (*ignores)(const struct sc_msg *msg); /* dropping such a message loses nothing */
	bool reads;                                /* standard input */
	bool publishes;                            /* the lines of that input */
	bool warns_unrouted; /* of the first sent message that reaches no endpoint */
	bool ends_at_eof;
	bool prints;           /* on standard output: who reads that may end it */
	bool prints_leftovers; /* messages that remain when the connection has ended */
	bool stays;            /* it waits for messages: count and idle_ms apply */
};

struct sc_hub {
	struct sc_pipe pipe; /* first; sc_pipe_end and sc_pipe_give_up end the run */
	const struct sc_hub_options *o;
	const struct sc_hub_role *role;
	void *arg; /* the role's own */
	struct sc_hub_result *result;
	struct sc_node_link *link;
	const struct sc_node *node;
	struct sc_timer *limit, *quiet, *read_timer;
	struct sc_bytes text;   /* the line being printed */
	struct sc_bytes parsed; /* the message of an input line */
	struct sc_child *child; /* the running command, or NULL */
	bool exec_ran;          /* the shell could run --exec for the previous message */
	struct sc_msg held;     /* its message, in held_store */
	struct sc_bytes held_store;
	int64_t wanted;      /* messages that the role still asks for */
	struct sc_form form; /* of standard input */
	bool ready, reading, reader_left;
	bool printing;  /* the current message is finished once its line is written */
	bool next_due;  /* the next message, once there is room for what it may publish */
	bool finishing; /* over when the last answer has come */
	bool ack_due;   /* of the last message: with the close, so that no other one comes */
};

/* hub.c */
int sc_hub_run(const struct sc_hub_options *options, const struct sc_hub_role *role, void *arg,
	       struct sc_hub_result *result, struct sc_err *err);

/* hub_input.c */
int sc_hub_input_open(struct sc_hub *h, struct sc_err *err);
void sc_hub_read(struct sc_hub *h, bool on); /* from the next turn of the loop on */
void sc_hub_name_line(struct sc_err *err, uint64_t number);

/* hub_action.c. A function without an ERR result ends the run if it fails. */
void sc_hub_partial(struct sc_hub *h, const struct sc_err *err); /* reported; the run continues */
void sc_hub_send(struct sc_hub *h, const struct sc_msg *msg, uint64_t line);
int sc_hub_format(struct sc_hub *h, const struct sc_msg *msg, enum sc_msg_form form,
		  struct sc_err *err);
/* 1 if the line is written, 0 if it waits for the reader. */
int sc_hub_print(struct sc_hub *h, const struct sc_msg *msg, enum sc_msg_form form);
void sc_hub_output_failed(void *hub, const struct sc_err *err);
/* Starts `child` with MSG in its input and environment. ENDED gets the hub and frees the child. */
int sc_hub_execute(struct sc_hub *h, const struct sc_msg *msg, enum sc_msg_form form,
		   struct sc_child_options options,
		   void (*ended)(void *hub, const struct sc_child_end *end), struct sc_err *err);
void sc_hub_command_failed(struct sc_hub *h, const char *command, struct sc_err *cause);
/* For roles that want no messages, at an endpoint that gets some. */
void sc_hub_lose(struct sc_hub *h, const struct sc_msg *msg);
void sc_hub_ack(struct sc_hub *h);
void sc_hub_next(struct sc_hub *h);             /* requests the next message, or ends the run */
void sc_hub_finish(struct sc_hub *h, bool ack); /* counts the current message, then sc_hub_next */
void sc_hub_drain(struct sc_hub *h); /* ends the run once no command or sent message is pending */

#endif
