/* cli/pacing.c: see cli/pacing.h. */
#include "cli/pacing.h"

#include <fcntl.h>
#include <stdatomic.h>
#include <unistd.h>

/* Unlike the pipe's mode, its size can be changed by a process of another user. */
#define ACCEPTED_BYTES ((int)(2 * SC_PACING_PIECE))

static atomic_bool has_promised;

bool sc_pacing_accept(int fd)
{
	if (fcntl(fd, F_GETPIPE_SZ) != getpagesize())
		return false;
	(void)fcntl(fd, F_SETPIPE_SZ, ACCEPTED_BYTES);
	has_promised = true;
	return true;
}

bool sc_pacing_is_empty_line(struct sc_span input)
{
	return sc_span_equal(input, SC_SPAN("\n"));
}

bool sc_pacing_has_promised(void)
{
	return has_promised;
}

bool sc_pacing_is_accepted(int fd)
{
	return fcntl(fd, F_GETPIPE_SZ) == ACCEPTED_BYTES;
}
