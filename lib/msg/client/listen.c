/* msg/client/listen.c: messages printed or given to a command, and acknowledged. */

#include <errno.h>
#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "msg/client/hub_internal.h"

static void publish_failed(struct sc_hub *h, const struct sc_hub_topic *topic)
{
	struct sc_msg msg = {
		.channel = sc_span_str(topic->channel),
		.subject = sc_span_str(topic->subject),
		.reference = h->held.uid,
		.data = h->held.data,
	};

	sc_hub_send(h, &msg, 0);
}

static bool has_syntax_error(const char *command)
{
	char *argv[] = { "sh", "-n", "-c", (char *)command, NULL };
	int null = open("/dev/null", O_RDWR | O_CLOEXEC), status = 0;
	const struct sc_child_options options = { .argv = argv };
	const struct sc_child_fds ends = { null, null, null };
	pid_t pid;

	if (null < 0)
		return false;
	if (sc_child_spawn(&options, &ends, &pid) == 0)
		(void)TEMP_FAILURE_RETRY(waitpid(pid, &status, 0));
	close(null);
	return WIFEXITED(status) && WEXITSTATUS(status) != 0;
}

/* A shell gives 126 or 127 for a program that it cannot run. Its 2 for bad syntax may also be a program's own. */
static bool could_not_run(const char *command, const struct sc_child_end *end)
{
	int code = WEXITSTATUS(end->status);

	if (end->errnum || !WIFEXITED(end->status))
		return false;
	return code == 126 || code == 127 || (code == 2 && has_syntax_error(command));
}

static void on_child_end(void *arg, const struct sc_child_end *end)
{
	struct sc_hub *h = arg;
	const struct sc_hub_listener *l = h->arg;
	bool ran = !could_not_run(l->exec, end);
	/* A working script may pass on such a status for one job, which must not end the worker. */
	bool stops = !ran && !h->exec_ran;
	bool lost = stops && !l->on_fail.channel;
	struct sc_err err;

	if (sc_child_result(end, stops ? "cannot run" : "cannot finish", &err) < 0) {
		if (stops)
			sc_err_next(&err, "%scorrect --exec and start again",
				    lost ? "its message is lost; " : "");
		else if (!l->on_fail.channel && !h->result->discarded)
			sc_err_next(&err,
				    "its message is lost; to keep such messages, add --on-fail");
		sc_hub_command_failed(h, l->exec, &err);
		if (l->on_fail.channel)
			publish_failed(h, &l->on_fail);
		else
			h->result->discarded++;
	}
	sc_child_free(h->child);
	h->child = NULL;
	h->exec_ran = ran;
	h->finishing |= stops;
	sc_hub_finish(h, !lost);
}

static void execute(struct sc_hub *h, const struct sc_msg *msg)
{
	const struct sc_hub_listener *l = h->arg;
	char *argv[] = { "sh", "-c", (char *)l->exec, NULL };
	struct sc_child_options options = { .argv = argv };
	struct sc_err err;

	if (sc_hub_execute(h, msg, h->o->format, options, on_child_end, &err) < 0)
		sc_pipe_give_up(&h->pipe, &err); /* it has not had the message: no ack */
}

static void on_message(struct sc_hub *h, const struct sc_msg *msg)
{
	int rc;

	h->wanted--;
	if (h->o->ack == SC_HUB_ACK_EXEC) {
		execute(h, msg);
		return;
	}
	rc = sc_hub_print(h, msg, h->o->format);
	if (rc < 0)
		return;
	if (h->o->ack == SC_HUB_ACK_AUTO) {
		h->printing = rc == 0;
		if (rc == 1)
			sc_hub_finish(h, true);
	} else if (h->o->ack == SC_HUB_ACK_NONE && ++h->result->finished == h->o->count) {
		sc_hub_drain(h);
	}
}

static int on_ack_line(struct sc_hub *h, struct sc_span uid, struct sc_err *err)
{
	if (h->o->ack != SC_HUB_ACK_MANUAL)
		return sc_err_set(err, SC_E_DATA, "cannot acknowledge",
				  "ack lines require --ack manual");
	if (!sc_span_equal(uid, sc_node_link_holds(h->link)))
		return sc_err_set(err, SC_E_DATA, "cannot acknowledge",
				  "no unacknowledged message has that uid");
	sc_hub_finish(h, true);
	return 0;
}

static int on_late(struct sc_hub *h, struct sc_err *err)
{
	const struct sc_hub_listener *l = h->arg;

	if (!h->o->count && !l->exit_on_eof)
		return 0;
	sc_err_set(err, SC_E_TIMEOUT, "cannot finish", "%lld messages arrived within %lld ms",
		   (long long)h->result->finished, (long long)h->o->timeout_ms);
	return sc_err_field_int(err, "count", h->result->finished);
}

int sc_hub_listen(const struct sc_hub_options *options, const struct sc_hub_listener *listener,
		  struct sc_hub_result *result, struct sc_err *err)
{
	struct sc_hub_role role = {
		.message = on_message,
		.ack_line = on_ack_line,
		.late = on_late,
		.reads = listener->publishes || options->ack == SC_HUB_ACK_MANUAL,
		.publishes = listener->publishes,
		/* of sub --ack manual: nothing can be acknowledged any more */
		.ends_at_eof = !listener->publishes || listener->exit_on_eof,
		.warns_unrouted = true,
		.prints = true,
		.prints_leftovers = options->ack == SC_HUB_ACK_AUTO,
		.stays = true,
	};

	return sc_hub_run(options, &role, (void *)listener, result, err);
}
