/*
 * copy_reader.c: runs the reader of a copy; see copy.h.
 *
 * It is a child, because linking sc-sub's code would add libwebsockets and libssl to every start of sc-log.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/file.h"
#include "base/sys.h"
#include "base/thread.h"
#include "copy.h"

#define INTO(member) offsetof(struct copy_opts, member)
#define TRIED "cannot start the reader"
#define SUB_OPTIONS "SC_SUB_OPTIONS"

constexpr int64_t RETRY_FOR_MS = 60000; /* without --follow, a copy has to end */
constexpr int OWN_STOP_MS =
	100; /* Ctrl-C and systemd signal the reader too, and a second signal kills */

struct command {
	struct sc_bytes words;    /* each ends with NUL */
	struct sc_bytes unlisted; /* the value of SUB_OPTIONS */
	size_t count;
	bool failed;
};

static void add_word(struct command *command, struct sc_span word)
{
	command->failed |= SC_BYTES_JOIN(&command->words, word, sc_span("", 1)) < 0;
	command->count++;
}

/* Every user can read a command line, but not the environment. */
static void add_secret(struct command *command, struct sc_span word)
{
	command->failed |= sc_bytes_puts(&command->unlisted, " '") < 0;
	for (size_t i = 0; i < word.len; i++)
		command->failed |= SC_BYTES_JOIN(&command->unlisted,
						 word.data[i] == '\''
							 ? SC_SPAN("'\\''")
							 : sc_span(word.data + i, 1)) < 0;
	command->failed |= sc_bytes_putc(&command->unlisted, '\'') < 0;
}

static bool is_of_connection(const struct sc_opt *opt)
{
	return opt->into >= INTO(net) && opt->into < INTO(net) + sizeof(struct sc_net_opts);
}

/* A job may change between a URL and a path, so a local reader is spared the options for a server. */
static bool is_passed_on(const struct copy *c, const struct copy_opts *o, const struct sc_opt *opt)
{
	if (opt->into == INTO(follow) || opt->into == INTO(rows.times) ||
	    opt->into == INTO(evolve) || opt->into == INTO(unnest))
		return false;
	if (c->is_server)
		return true;
	if (opt->into == INTO(net.way.ca) || opt->into == INTO(net.tries) ||
	    opt->into == INTO(net.retry_for_ms))
		return !o->follow; /* sc-catchup has them for an archive */
	return !is_of_connection(opt) && opt->into != INTO(catch_up);
}

static void add_options(const struct copy *c, const struct copy_opts *o, struct command *command)
{
	struct sc_bytes word = { .max = SIZE_MAX / 2 };

	for (const struct sc_opt *opt = copy_options; opt->name; opt++) {
		const bool is_secret = opt->into == INTO(net.headers) ||
				       opt->into == INTO(net.way.proxy);
		int rc = is_passed_on(c, o, opt);

		for (size_t i = 0; rc == 1 && (rc = sc_opt_word(opt, o, i, &word)) == 1; i++)
			(is_secret ? add_secret : add_word)(command, sc_bytes_span(&word));
		command->failed |= rc < 0;
	}
	sc_bytes_done(&word);
}

static void put_command(const struct copy *c, struct copy_opts o, struct command *command)
{
	const char *inherited = getenv(SUB_OPTIONS);

	command->failed |= sc_bytes_puts(&command->unlisted, inherited ? inherited : "") < 0;
	if (c->is_server) {
		add_word(command, SC_SPAN("sc-sub"));
	} else if (o.follow) {
		add_word(command, SC_SPAN("sc-log"));
		add_word(command, SC_SPAN("read"));
		add_word(command, SC_SPAN("--follow"));
	} else {
		add_word(command, SC_SPAN("sc-catchup"));
	}
	if (c->is_server && !o.follow) {
		o.until_end = true;
		o.net.retry_for_ms = o.net.retry_for_ms < 0 ? RETRY_FOR_MS : o.net.retry_for_ms;
	}
	if (o.common.quiet)
		add_word(command, SC_SPAN("--quiet"));
	for (int i = 0; i < o.common.verbose; i++)
		add_word(command, SC_SPAN("--verbose"));
	if (o.common.json)
		add_word(command, SC_SPAN("--json"));
	if (o.rows.times)
		add_word(command, SC_SPAN("--times"));
	add_word(command, SC_SPAN("--for-copy"));
	add_word(command, sc_span_str(sc_copy_roles[o.consumer.for_copy]));
	add_options(c, &o, command);
	add_word(command, SC_SPAN("--"));
	add_word(command, sc_span_str(c->from));
}

/* The reader is the one beside this program, whatever PATH is. */
static void find_program(const char *name, char ret_path[2 * PATH_MAX])
{
	char self[PATH_MAX] = "", directory[PATH_MAX];

	if (readlink("/proc/self/exe", self, sizeof(self) - 1) > 0 &&
	    sc_path_parent(self, directory) == 0)
		snprintf(ret_path, (size_t)2 * PATH_MAX, "%s/%s", directory, name);
	else
		snprintf(ret_path, (size_t)2 * PATH_MAX, "%s", name);
}

/* In the child. */
[[noreturn]] static void execute(const struct command *command, char **argv, int out_fd)
{
	char path[2 * PATH_MAX];

	argv[0] = command->words.data;
	for (size_t i = 1; i < command->count; i++)
		argv[i] = strchr(argv[i - 1], '\0') + 1;
	find_program(argv[0], path);
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	dup2(out_fd, STDOUT_FILENO);
	unsetenv(
		"SC_LOG_OPTIONS"); /* those of the copy have been applied, and the others are not for it */
	setenv(SUB_OPTIONS, command->unlisted.data, 1);
	execvp(path, argv);
	sc_say(SC_ERROR, "cannot run '%s': %s; install it beside sc-log", path, strerror(errno));
	_exit(sc_code_status(SC_E_CONFIG));
}

/* After a stop signal, the reader has to end in order, while this process stores what it has printed. */
static void *pass_stop_on(void *arg)
{
	const struct copy_reader *r = arg;
	struct pollfd fds[] = { { .fd = r->fd }, { .fd = r->stop_fd, .events = POLLIN } };

	while (poll(fds, SC_COUNT(fds), -1) < 0 && errno == EINTR)
		continue;
	if (poll(fds, 1, OWN_STOP_MS) == 0)
		kill(r->pid, SIGTERM);
	return nullptr;
}

static void reap(struct copy_reader *r, int *ret_status)
{
	while (waitpid(r->pid, ret_status, 0) < 0 && errno == EINTR)
		continue;
	sc_close(&r->fd);
}

/* No other thread may be running. */
static int spawn(const struct command *command, char **argv, struct copy_reader *r,
		 struct sc_err *err)
{
	int fds[2], errnum;

	if (pipe2(fds, O_CLOEXEC) < 0)
		return sc_err_sys(err, SC_E_IO, errno, TRIED);
	signal(SIGCHLD, SIG_DFL); /* if it were ignored, a failure would have no status */
	r->fd = fds[0];
	r->pid = fork();
	if (r->pid == 0)
		execute(command, argv, fds[1]);
	errnum = r->pid < 0 ? errno : 0;
	close(fds[1]);
	if (errnum) {
		sc_close(&r->fd);
		return sc_err_sys(err, SC_E_IO, errnum, TRIED);
	}
	if (sc_thread_start(&r->stopper, pass_stop_on, r) == 0)
		return 0;
	kill(r->pid, SIGKILL);
	reap(r, nullptr);
	return sc_err_nomem(err, TRIED);
}

int copy_reader_start(const struct copy *c, const struct copy_opts *o,
		      struct copy_reader *ret_reader, struct sc_err *err)
{
	struct command command = { .words.max = SIZE_MAX / 2, .unlisted.max = SIZE_MAX / 2 };
	char **argv;
	int rc;

	put_command(c, *o, &command);
	argv = (char **)sc_calloc(command.count + 1, sizeof(*argv));
	ret_reader->stop_fd = c->stop_fd;
	ret_reader->shows_progress = !o->common.quiet && !o->common.json && isatty(STDERR_FILENO);
	if (!argv || command.failed || !sc_bytes_str(&command.unlisted))
		rc = sc_err_nomem(err, TRIED);
	else
		rc = spawn(&command, argv, ret_reader, err);
	free((void *)argv);
	sc_bytes_done(&command.unlisted);
	sc_bytes_done(&command.words);
	return rc;
}

int copy_reader_end(struct copy_reader *r, int rc, struct sc_err *err)
{
	const bool has_ended = poll(&(struct pollfd){ .fd = r->fd }, 1, 0) == 1;
	int status = 0;

	if (!has_ended)
		kill(r->pid, SIGKILL);
	pthread_join(r->stopper, nullptr);
	reap(r, &status);
	if (!has_ended && r->shows_progress)
		fputs("\r\033[K", stderr);
	if (has_ended && sc_stop_signal())
		return 128 + sc_stop_signal();
	if (!has_ended || status == 0)
		return rc;
	/* Its failure also explains a complaint about half a line. */
	if (WIFEXITED(status))
		return WEXITSTATUS(status);
	sc_err_set(err, SC_E_IO, COPY_TRIED, "the reader was killed by signal %d",
		   WTERMSIG(status));
	return sc_err_next(err, "run the copy again");
}

/* Gives the start of what the reader prints with the options O. */
static int ask(const struct copy *c, const struct copy_opts *o, char *ret_text, size_t size,
	       struct sc_err *err)
{
	struct copy_reader r = {};
	char piece[1 << 16];
	size_t len = 0;
	ssize_t got;
	int rc = copy_reader_start(c, o, &r, err);

	if (rc < 0)
		return rc;
	while ((got = read(r.fd, piece, sizeof(piece))) > 0) {
		const size_t kept = (size_t)got < size - 1 - len ? (size_t)got : size - 1 - len;

		memcpy(ret_text + len, piece, kept);
		len += kept;
	}
	ret_text[len] = '\0';
	return copy_reader_end(&r, got < 0 ? sc_err_sys(err, SC_E_IO, errno, TRIED) : 0, err);
}

int copy_identify(struct copy *c, struct sc_err *err)
{
	struct copy_opts o = *c->o;
	char text[sizeof(c->id) + 32];
	struct sc_span rest;
	int rc;

	o.consumer.for_copy = SC_COPY_IDENTIFY;
	o.consumer.cursor = nullptr;
	rc = ask(c, &o, text, sizeof(text), err);
	if (rc != 0)
		return rc;
	rest = sc_span_str(text);
	if (!sc_u64_parse(sc_span_split(&rest, ' '), &c->end) || !c->end) {
		sc_err_set(err, SC_E_REFUSED, COPY_TRIED, "the stream has no log");
		return sc_err_next(err,
				   "record its new rows with sc-sub --payload | sc-log append");
	}
	sc_span_copy(c->id, sizeof(c->id), sc_span_split(&rest, '\n'));
	return 0;
}

int copy_locate(const struct copy *c, struct sc_selection rows, struct sc_log_point *ret_row,
		struct sc_err *err)
{
	const struct copy_opts *given = c->o;
	struct copy_opts o = {
		.common = { .quiet = true, .json = given->common.json },
		.rows = rows,
		.consumer.for_copy = SC_COPY_ROWS,
		.net = given->net,
		.archive = given->archive,
		.archive_ca = given->archive_ca,
		.catch_up = given->catch_up,
	};
	char text[64];
	struct sc_span rest;
	int rc;

	o.rows.count = 1;
	rc = ask(c, &o, text, sizeof(text), err);
	rest = sc_span_str(rc == 0 && text[0] ? text + 1 : "");
	*ret_row = (struct sc_log_point){};
	if (sc_u64_parse(sc_span_split(&rest, ','), &ret_row->offset) && rows.times)
		sc_i64_parse(sc_span_split(&rest, ','), &ret_row->time_us);
	return rc;
}
