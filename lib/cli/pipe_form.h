/*
 * cli/pipe_form.h: how one program of sc lets the next know whether its lines are rows or messages.
 *
 * Owns      the forms of this process's output and standard input.
 * Units     none.
 * Errors    none. A pipe that cannot be marked has an unknown form.
 * Safety    any thread.
 * Source    pipe(7); man/sc.7, "INPUT".
 *
 * The text [17,{"a":1}] can be either. So the form is noted in two mode bits of an unnamed pipe.
 * It describes the pipe's first line. Other programs may write to the same pipe, so it is set only
 * while the pipe is empty, and is looked up while the first line is still in it.
 *
 * conmon, which starts the containers of Podman and CRI-O, gives their pipes the mode 0777. A mark
 * therefore clears S_IXOTH, and a mode with that bit is no mark. Only a pipe's owner can mark it.
 */
#ifndef SC_CLI_PIPE_FORM_H
#define SC_CLI_PIPE_FORM_H

#include <sys/stat.h>

enum sc_pipe_form {
	SC_PIPE_FORM_UNKNOWN,
	SC_PIPE_FORM_ROWS = S_ISVTX, /* [offset,msg] or [name,offset,msg], and perhaps outages */
	SC_PIPE_FORM_MESSAGES = S_IXUSR,
};

/* Of the lines that this process writes, to standard output or to a command. */
void sc_pipe_form_declare(enum sc_pipe_form form);
/* Before the first of them is written to FD. */
void sc_pipe_form_mark(int fd);
/* Before each write to any FD. It marks standard output, the first time. */
void sc_pipe_form_before_write(int fd);

/* Before each read of any FD, which must be readable. It looks at standard input, the first time. */
void sc_pipe_form_before_read(int fd);
enum sc_pipe_form sc_pipe_form_of_input(void);

#endif
