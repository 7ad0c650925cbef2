/*
 * net/loop/child.h: a child process on the loop: bytes for its input, its output gathered, its end told.
 *
 * Owns      copies of all that it is given; the process itself goes on when the handle is freed.
 * Units     bytes.
 * Errors    SC_E_INTERNAL with errno when it cannot be started, the command named; SC_E_NOMEM.
 * Safety    the loop's thread. The handle may be freed in `ended`.
 * Source    posix_spawn(3), pidfd_open(2), pipe(7).
 *
 * Signals are for the child as a shell's child expects them, not as the loop has them. Its input
 * ends after the bytes given; that it does not read them is no failure. What a process of its own
 * that it leaves behind writes later is not waited for.
 */
#ifndef SC_NET_LOOP_CHILD_H
#define SC_NET_LOOP_CHILD_H

#include <stdbool.h>
#include <sys/types.h>

#include "base/bytes.h"
#include "base/err.h"
#include "net/loop/loop.h"

struct sc_child;

struct sc_child_options {
	char *const *argv;       /* looked up in PATH; NULL-terminated */
	const char *const *env;  /* "NAME=VALUE" over what we have, "NAME" takes it away; NULL-terminated, or NULL */
	bool detached;           /* in its own session, with no signal ignored */
	struct sc_span preface, input; /* written in this order, once the loop runs again */
	bool watches_input;      /* find out whether it reads all of that */
	bool marks_input;        /* it is this program's output, so it gets its form (cli/pipe_form.h) */
	size_t output_max;       /* gather its standard output up to this; 0: it is ours */
	const int *output_fd;    /* without output_max, its standard output; or NULL */
	size_t errors_max;       /* the same of its standard error */
};

struct sc_child_end {
	int status;                    /* as of waitpid(2) */
	int errnum;                    /* not 0: how it ended cannot be learned (SIGCHLD is ignored) */
	struct sc_span output, errors; /* what was gathered */
	size_t input_left;             /* bytes, with watches_input */
	bool output_cut, errors_cut;   /* there was more */
};

int sc_child_start(struct sc_loop *loop, const struct sc_child_options *options,
		   void (*ended)(void *arg, const struct sc_child_end *end), void *arg,
		   struct sc_child **ret_child, struct sc_err *err);
void sc_child_free(struct sc_child *child); /* nothing is told any more */
/* 0 if it exited with status 0, SC_E_PARTIAL if not, SC_E_INTERNAL if that is unknown. */
int sc_child_result(const struct sc_child_end *end, const char *tried, struct sc_err *err);
pid_t sc_child_pid(const struct sc_child *child);

/* Only starts a process, for a caller without a loop. Uses argv, env and detached; returns an errno. */
struct sc_child_fds {
	int in, out, err; /* out and err may be -1 to inherit ours */
};
int sc_child_spawn(const struct sc_child_options *o, const struct sc_child_fds *ends, pid_t *ret_pid);

#endif
