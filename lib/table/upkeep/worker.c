/* worker.c: a table update in a child process, which reports through shared memory. */
#include "table/upkeep/worker.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/file.h"
#include "table/upkeep/upkeep_internal.h"

#define PIPE_FD 3

struct sc_upkeep_worker {
	const char *path;
	pid_t pid;
	int fd; /* a pipe that hangs up when the child exits */
	bool finished;
	int rc;
	struct sc_err err;
	struct sc_upkeep_report report;
};

static _Noreturn void work(struct sc_upkeep_worker *w, const struct sc_upkeep_job *job,
			   pid_t parent, int fd)
{
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) < 0 || getppid() != parent || dup2(fd, PIPE_FD) < 0)
		_exit(1);
	fcntl(PIPE_FD, F_SETFD, FD_CLOEXEC);
	closefrom(PIPE_FD + 1); /* an inherited seal.lock would block the next run */
	signal(SIGTERM, SIG_DFL);
	signal(SIGINT, SIG_IGN);
	signal(SIGHUP, SIG_IGN);
	w->rc = sc_upkeep_run(job, &w->report, &w->err);
	w->finished = true;
	_exit(0);
}

int sc_upkeep_worker_new(const struct sc_upkeep_job *job, struct sc_upkeep_worker **ret_worker,
			 struct sc_err *err)
{
	struct sc_upkeep_worker *w = mmap(NULL, sizeof(*w), PROT_READ | PROT_WRITE,
					  MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	pid_t parent = getpid(), pid;
	int fds[2] = { -1, -1 };

	if (w == MAP_FAILED)
		return sc_err_nomem(err, "cannot start the table update");
	pid = pipe2(fds, O_CLOEXEC) < 0 ? -1 : fork();
	if (pid == 0)
		work(w, job, parent, fds[1]);
	if (pid < 0)
		sc_err_sys(err, SC_E_INTERNAL, errno, "cannot start the table update");
	sc_close(&fds[1]);
	w->path = job->path;
	w->pid = pid;
	w->fd = fds[0];
	if (pid < 0) {
		sc_upkeep_worker_free(w);
		return SC_E_INTERNAL;
	}
	*ret_worker = w;
	return 0;
}

static int reap(struct sc_upkeep_worker *w)
{
	int status = 0;

	while (waitpid(w->pid, &status, 0) < 0 && errno == EINTR)
		continue;
	w->pid = 0;
	return status;
}

void sc_upkeep_worker_free(struct sc_upkeep_worker *w)
{
	if (!w)
		return;
	if (w->pid > 0) {
		kill(w->pid, SIGKILL);
		reap(w);
	}
	sc_close(&w->fd);
	munmap(w, sizeof(*w));
}

int sc_upkeep_worker_wait(struct sc_upkeep_worker *w, int wait_ms, struct sc_err *err)
{
	int status;

	if (poll(&(struct pollfd){ .fd = w->fd }, 1, wait_ms) <= 0)
		return 1;
	status = reap(w);
	if (w->finished) {
		if (w->rc < 0)
			*err = w->err;
		return w->rc;
	}
	sc_err_set(err, SC_E_INTERNAL, SC_UPKEEP_TRIED, "the child process ended with %s %d",
		   WIFSIGNALED(status) ? "signal" : "status",
		   WIFSIGNALED(status) ? WTERMSIG(status) : WEXITSTATUS(status));
	sc_err_on(err, "log", w->path);
	return sc_err_next(err, "sealing is not affected; check the free memory, or skip the table "
				"with --no-table");
}

const struct sc_upkeep_report *sc_upkeep_worker_report(const struct sc_upkeep_worker *w)
{
	return &w->report;
}
