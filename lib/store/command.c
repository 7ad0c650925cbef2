/* store/command.c: running a credential_process command, bounded in time and output. */
#include "store/command.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/session.h"
#include "cli/words.h"
#include "net/loop/child.h"
#include "store/request.h"

#define TRIED SC_COMMAND_TRIED
#define RUN_MAX_MS 60000
#define POLL_MS 10

/* Reads what the pipe holds now. */
static int drain(int fd, struct sc_bytes *output, struct sc_err *err)
{
	char chunk[4096];
	ssize_t got;
	int rc = 0;

	while (rc == 0 && (got = read(fd, chunk, sizeof(chunk))) > 0)
		rc = sc_bytes_put(output, chunk, (size_t)got);
	explicit_bzero(chunk, sizeof(chunk));
	if (output->full)
		return sc_err_set(err, SC_E_CONFIG, TRIED,
				  "credential_process printed more than %zu bytes", output->max);
	return rc < 0 ? sc_err_nomem(err, TRIED) : 0;
}

static int check_status(int status, struct sc_err *err)
{
	if (WIFSIGNALED(status))
		return sc_err_set(err, SC_E_NOAUTH, TRIED,
				  "credential_process was killed by signal %d", WTERMSIG(status));
	if (WEXITSTATUS(status) != 0)
		return sc_err_set(err, SC_E_NOAUTH, TRIED,
				  "credential_process exited with status %d", WEXITSTATUS(status));
	return 0;
}

/* Waits for the exit and not for end of file: an agent that the child started may hold the pipe. */
static int collect(pid_t pid, int fd, const struct sc_store_settings *settings,
		   struct sc_bytes *output, struct sc_err *err)
{
	int64_t limit_ms = settings->retry_for_ms < RUN_MAX_MS ? settings->retry_for_ms
							       : RUN_MAX_MS;
	int64_t deadline_us = sc_mono_us() + limit_ms * 1000;
	int rc = 0;

	while (rc == 0) {
		int status = 0; /* stays 0 if SIGCHLD is ignored, so that the output decides */
		bool exited = waitpid(pid, &status, WNOHANG) != 0;

		rc = drain(fd, output, err);
		if (exited)
			return rc < 0 ? rc : check_status(status, err);
		if (rc == 0 && sc_mono_us() >= deadline_us)
			rc = sc_err_set(err, SC_E_TIMEOUT, TRIED,
					"credential_process did not finish in %g s",
					(double)limit_ms / 1000);
		if (rc == 0 && !sc_request_wait(settings, POLL_MS))
			rc = sc_err_set(err, SC_E_TIMEOUT, TRIED, "stopped on request");
	}
	(void)sc_session_signal(pid, SIGKILL);
	TEMP_FAILURE_RETRY(waitpid(pid, NULL, 0));
	return rc;
}

static int run(char *const *argv, const struct sc_store_settings *settings, struct sc_bytes *output,
	       struct sc_err *err)
{
	struct sc_child_options options = { .argv = argv, .detached = true };
	int null = open("/dev/null", O_RDWR | O_CLOEXEC);
	int ends[2] = { -1, -1 };
	pid_t pid = 0;
	int errnum;
	int rc;

	if (null < 0 || pipe2(ends, O_CLOEXEC) < 0 || sc_set_nonblock(ends[0], true) < 0)
		errnum = errno;
	else
		errnum = sc_child_spawn(
			&options, &(struct sc_child_fds){ .in = null, .out = ends[1], .err = null },
			&pid);
	sc_close(&null);
	sc_close(&ends[1]);
	if (errnum)
		rc = sc_err_set(err, SC_E_CONFIG, TRIED, "credential_process cannot be started: %s",
				strerror(errnum));
	else
		rc = collect(pid, ends[0], settings, output, err);
	sc_close(&ends[0]);
	return rc;
}

int sc_command_run(const char *command, const struct sc_store_settings *settings,
		   struct sc_bytes *output, struct sc_err *err)
{
	char **argv = NULL;
	size_t count = 0;
	int rc = sc_words_split(sc_span_str(command), &argv, &count, err);

	if (rc == SC_E_USAGE || (rc == 0 && count == 0))
		rc = sc_err_set(err, SC_E_CONFIG, TRIED,
				"credential_process is empty or has an unclosed quote");
	else if (rc == 0)
		rc = run(argv, settings, output, err);
	sc_words_free(argv);
	return rc;
}
