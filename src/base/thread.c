#include "base/thread.h"

#include "base/check.h"

#include <signal.h>

int thread_start(void *(*run)(void *), void *argument, pthread_t *out)
{
    pthread_t detached;
    sigset_t blocked;
    sigset_t former;
    sigfillset(&blocked);
    // A blocked fault would kill the process without running its handler.
    sigdelset(&blocked, SIGSEGV);
    sigdelset(&blocked, SIGBUS);
    sigdelset(&blocked, SIGILL);
    sigdelset(&blocked, SIGFPE);
    CHECK(pthread_sigmask(SIG_SETMASK, &blocked, &former) == 0);
    int result = pthread_create(out != NULL ? out : &detached, NULL, run, argument);
    CHECK(pthread_sigmask(SIG_SETMASK, &former, NULL) == 0);
    if (result == 0 && out == NULL)
        CHECK(pthread_detach(detached) == 0);
    return result;
}
