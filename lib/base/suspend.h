/*
 * base/suspend.h: delay Ctrl-Z while the process holds a lock that other processes wait for.
 *
 * Owns      SIGTSTP and SIGCONT, after sc_suspend_setup. Without it, as in libsc, nothing is delayed.
 * Units     none.
 * Errors    none; errno is preserved.
 * Safety    any thread. Calls nest, and a pair may span threads.
 * Source    signal(7). A signal mask would not do: any thread that accepts SIGTSTP stops them all.
 */
#ifndef SC_BASE_SUSPEND_H
#define SC_BASE_SUSPEND_H

/* From here on, a suspension interrupts poll and sleeps with EINTR. */
void sc_suspend_setup(void);
/* Call before waiting for the lock. */
void sc_suspend_defer(void);
/* Call after releasing it. The last call suspends the process, if that was requested meanwhile. */
void sc_suspend_allow(void);

#endif
