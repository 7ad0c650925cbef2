/* capture/command.c: --source-cmd, whose output takes the place of a response of JSON Lines. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/file.h"
#include "base/session.h"
#include "capture/capture_internal.h"

#define OPTION "--source-cmd"
#define TRIED "stopped reading"
#define TERM_MS 500 /* from SIGTERM to SIGKILL */
#define POLL_MS 5
#define SCAN_MS 1000 /* between two searches for new process groups */
#define READ_BYTES (64U << 10)
#define PIPE_BYTES (1 << 20) /* the most that any user may request by default */

enum { SHELL_CANNOT_EXECUTE = 126, SHELL_NOT_FOUND = 127 };

/*
 * When one end of a pipe closes, the kernel signals the owner of the other (O_ASYNC in fcntl(2)).
 * We hold both, so our death ends the whole group. PR_SET_PDEATHSIG would reach only the shell.
 * If this fails, the command still ends at its next write.
 */
static void attach_lifeline(struct sc_feed_command *command, pid_t group)
{
	int *ends;

	for (size_t i = 0; i < command->lifeline_count; i++)
		if (fcntl(command->lifelines[i][0], F_GETOWN) == -group)
			return;
	if (command->lifeline_count == SC_COUNT(command->lifelines))
		return;
	ends = command->lifelines[command->lifeline_count];
	if (pipe2(ends, O_CLOEXEC) < 0)
		return;
	command->lifeline_count++;
	for (size_t i = 0; i < 2; i++) {
		(void)fcntl(ends[i], F_SETOWN, -group);
		(void)fcntl(ends[i], F_SETSIG, SIGTERM);
		(void)fcntl(ends[i], F_SETFL, O_ASYNC);
	}
}

static void attach_other_groups(struct sc_feed_command *command)
{
	pid_t groups[SC_COUNT(command->lifelines)];
	const size_t count = sc_session_groups(sc_child_pid(command->child), groups,
					       SC_COUNT(groups));

	for (size_t i = 0; i < count; i++)
		attach_lifeline(command, groups[i]);
}

/* A loop around timeout(1) creates any number of groups. */
static void detach_ended_groups(struct sc_feed_command *command)
{
	for (size_t i = command->lifeline_count; i-- > 0;) {
		int *ends = command->lifelines[i];
		const pid_t owner = fcntl(ends[0], F_GETOWN);

		if (owner && (kill(owner, 0) == 0 || errno != ESRCH))
			continue;
		close(ends[0]);
		close(ends[1]);
		command->lifeline_count--;
		memmove(ends, command->lifelines[command->lifeline_count], 2 * sizeof(*ends));
	}
}

static void on_scan(void *arg)
{
	struct sc_feed_command *command = arg;

	detach_ended_groups(command);
	attach_other_groups(command);
	sc_timer_start(command->timer, SCAN_MS);
}

void sc_feed_command_heard(struct sc_feed_connection *c)
{
	if (!c->command.has_output)
		attach_other_groups(&c->command);
	c->command.has_output = true;
}

static bool has_writer(int fd)
{
	struct pollfd hangup = { .fd = fd };

	return poll(&hangup, 1, 0) == 0;
}

static void read_last_output(int fd, struct sc_bytes *output)
{
	while (output && sc_bytes_reserve(output, READ_BYTES) == 0) {
		const ssize_t count = read(fd, output->data + output->len, READ_BYTES);

		if (count <= 0)
			break;
		output->len += (size_t)count;
	}
}

/*
 * A process that outlived this would repeat the messages of the next run, or consume them. OUTPUT,
 * if it is not NULL, gets what they print meanwhile.
 */
static void end_session(struct sc_feed_connection *c, struct sc_bytes *output)
{
	struct sc_feed_command *command = &c->command;
	const pid_t leader = sc_child_pid(command->child);
	bool is_alive = sc_session_signal(leader, SIGTERM);

	/* The command must not wait for us to read, as it has little time. */
	(void)fcntl(command->output_fd, F_SETPIPE_SZ, PIPE_BYTES);
	sc_close(&command->output_fd);
	for (int waited_ms = 0; is_alive && waited_ms < TERM_MS; waited_ms += POLL_MS) {
		read_last_output(command->input_fd, output);
		(void)poll(NULL, 0, POLL_MS);
		(void)waitpid(leader, NULL, WNOHANG);
		is_alive = sc_session_signal(leader, 0);
	}
	if (is_alive) {
		if (output && has_writer(command->input_fd))
			sc_pipe_warning(c->pipe, "the command did not end within half a second of "
						 "SIGTERM and was killed; "
						 "lines that it had not printed are lost");
		(void)sc_session_signal(leader, SIGKILL);
		(void)waitpid(leader, NULL, 0);
	}
	sc_child_free(command->child);
	command->child = NULL;
	sc_timer_free(command->timer);
	for (size_t i = 0; i < command->lifeline_count; i++) {
		sc_close(&command->lifelines[i][0]);
		sc_close(&command->lifelines[i][1]);
	}
}

void sc_feed_command_stop(struct sc_feed_connection *c, struct sc_bytes *output)
{
	struct sc_feed_command *command = &c->command;

	if (!command->is_started)
		return;
	if (!output) /* a failed write may keep it from acknowledging what nobody stores */
		sc_close(&command->input_fd);
	if (command->child)
		end_session(c, output);
	read_last_output(command->input_fd, output);
	sc_close(&command->input_fd);
	command->is_started = false;
}

static void on_exit_of_command(void *arg, const struct sc_child_end *end)
{
	struct sc_feed_connection *c = arg;
	struct sc_feed_command *command = &c->command;
	const int status = WIFEXITED(end->status) ? WEXITSTATUS(end->status) : -1;

	command->has_succeeded = sc_child_result(end, TRIED, &command->end) == 0;
	if (command->has_succeeded)
		sc_err_set(&command->end, SC_E_UNAVAILABLE, TRIED, "it ended with status 0");
	command->end.code = SC_E_UNAVAILABLE;
	sc_err_on(&command->end, "the command of", OPTION);
	command->cannot_run = status == SHELL_CANNOT_EXECUTE || status == SHELL_NOT_FOUND;
	end_session(c, NULL); /* the client reads on */
}

/* Both the shell and the kernel may send it, and a second signal would discard the last rows. */
static void on_hangup(void *arg, int signo)
{
	struct sc_pipe *pipe = arg;

	if (!pipe->signo)
		sc_pipe_signal(pipe, signo);
}

/* A terminal that closes signals only our process group, so the command would keep running. */
static int watch_hangup(struct sc_pipe *pipe, struct sc_err *err)
{
	struct sigaction action;

	if (sigaction(SIGHUP, NULL, &action) == 0 && action.sa_handler == SIG_IGN) /* nohup */
		return 0;
	return sc_loop_signal(pipe->loop, SIGHUP, on_hangup, pipe, err);
}

int sc_feed_command_start(struct sc_feed_connection *c, struct sc_child_options options,
			  struct sc_err *err)
{
	struct sc_feed_command *command = &c->command;
	int ends[2];
	int rc = watch_hangup(c->pipe, err);

	if (rc < 0)
		return rc;
	if (pipe2(ends, O_CLOEXEC) < 0)
		return sc_err_sys(err, SC_E_IO, errno, "cannot create a pipe for " OPTION);
	(void)sc_set_nonblock(ends[0], true);
	*command = (struct sc_feed_command){ .output_fd = ends[1] };
	options.output_max = 0;
	options.output_fd = &command->output_fd;
	command->input_fd = fcntl(ends[0], F_DUPFD_CLOEXEC, 0);
	if (command->input_fd < 0)
		rc = sc_err_sys(err, SC_E_IO, errno, "cannot create a pipe for " OPTION);
	else
		rc = sc_timer_new(c->pipe->loop, on_scan, command, &command->timer, err);
	if (rc == 0)
		rc = sc_child_start(c->pipe->loop, &options, on_exit_of_command, c, &command->child,
				    err);
	if (rc < 0) {
		sc_timer_free(command->timer);
		sc_close(&command->input_fd);
		close(ends[0]);
		close(ends[1]);
		return rc;
	}
	command->is_started = true;
	attach_lifeline(command, sc_child_pid(command->child));
	sc_timer_start(command->timer, SCAN_MS);
	sc_client_read_pipe(c->client, ends[0], OPTION);
	return 0;
}

void sc_feed_command_ended(struct sc_feed_connection *c, struct sc_client_ended *ended)
{
	struct sc_feed_command *command = &c->command;

	if (!ended->was_open || !command->end.code || c->stream.bad || c->reconnect.code)
		return;
	ended->err = &command->end;
	ended->complete = command->has_succeeded;
	if (command->has_succeeded)
		sc_client_credit(c->client, SC_OUTCOME_BRIEF);
	if (command->has_succeeded && !ended->bytes && !strstr(c->o->source_command, "pipefail"))
		sc_err_next(&command->end, "it printed nothing; " SC_PIPEFAIL_ADVICE);
	if (command->cannot_run && !c->capture->result.messages) {
		command->end.code = SC_E_CONFIG;
		sc_err_next(&command->end, "install the program, or correct its name");
		sc_pipe_give_up(c->pipe, &command->end);
	} else if (ended->wait_ms < 0 && !command->has_succeeded) {
		sc_err_next(&command->end,
			    "check the command, or allow more attempts with --retry");
	}
}
