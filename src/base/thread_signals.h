// The signal mask of helper threads.
#ifndef BRUSIO_BASE_THREAD_SIGNALS_H
#define BRUSIO_BASE_THREAD_SIGNALS_H

#include <signal.h>

// Returns the signals that a helper thread leaves to the event loop. They exclude the faults of the
// thread itself, because a blocked fault kills the process without running its handler.
static inline void thread_signals_to_block(sigset_t *out)
{
    sigfillset(out);
    sigdelset(out, SIGSEGV);
    sigdelset(out, SIGBUS);
    sigdelset(out, SIGILL);
    sigdelset(out, SIGFPE);
}

#endif
