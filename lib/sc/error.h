/* <sc/error.h>: how the functions of libsc report failure. See libsc(3). */
#ifndef SC_SC_ERROR_H
#define SC_SC_ERROR_H

/* A function that fails returns one of these. Later versions may add negative values. */
enum sc_error_code {
	SC_ERROR_OTHER = -1,       /* see the message */
	SC_ERROR_INVALID = -2,     /* an argument, row or schema was rejected; nothing was stored */
	SC_ERROR_NOT_FOUND = -3,   /* no such log or stream */
	SC_ERROR_EXISTS = -4,      /* the name is taken */
	SC_ERROR_OFFSET = -5,      /* the offset was trimmed, or is beyond the end */
	SC_ERROR_CLOSED = -6,      /* the stream is closed, or the log is retired */
	SC_ERROR_FENCED = -7,      /* the producer has used a higher epoch */
	SC_ERROR_SEQUENCE = -8,    /* the producer skipped a sequence number */
	SC_ERROR_BUSY = -9,        /* in use; retry later */
	SC_ERROR_PERMISSION = -10, /* file permissions deny access */
	SC_ERROR_IO = -11,         /* a system call failed; a write may or may not be stored */
	SC_ERROR_CORRUPT = -12,    /* stored data is damaged or missing */
	SC_ERROR_MEMORY = -13,     /* out of memory */
	SC_ERROR_INTERRUPTED = -14 /* a signal handler ran during a wait; call again */
};

/* The caller's memory, written only on failure. Every function accepts NULL instead. */
struct sc_error {
	int code;           /* the value that the function returned */
	int errnum;         /* the errno of a failed system call, or 0 */
	char message[1024]; /* one line for people, without a newline; its wording may change */
};

#endif
