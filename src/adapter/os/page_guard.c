#include "adapter/os/page_guard.h"

#include "base/check.h"

#include <pthread.h>
#include <setjmp.h>
#include <signal.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER; // of installing
static struct sigaction former;

// Where this thread goes on when a page cannot be read.
static _Thread_local sigjmp_buf *way_out;

void page_guard_leave(void)
{
    if (way_out != NULL)
        siglongjmp(*way_out, 1);
}

static void on_signal(int number, siginfo_t *info, void *context)
{
    page_guard_leave();
    if ((former.sa_flags & SA_SIGINFO) != 0)
        former.sa_sigaction(number, info, context);
    else // the read is tried again, and ends as it would have without us
        CHECK(sigaction(SIGBUS, &former, NULL) == 0);
}

void page_guard_install(void)
{
    struct sigaction present;
    // Not blocked while it is handled: the handler is left by a jump.
    struct sigaction action = {.sa_sigaction = on_signal, .sa_flags = SA_SIGINFO | SA_NODEFER};
    sigemptyset(&action.sa_mask);
    CHECK(pthread_mutex_lock(&mutex) == 0);
    CHECK(sigaction(SIGBUS, NULL, &present) == 0);
    if ((present.sa_flags & SA_SIGINFO) == 0 || present.sa_sigaction != on_signal)
        CHECK(sigaction(SIGBUS, &action, &former) == 0);
    CHECK(pthread_mutex_unlock(&mutex) == 0);
}

bool page_guard_run(void (*work)(void *context), void *context)
{
    sigjmp_buf here;
    CHECK(way_out == NULL);
    if (sigsetjmp(here, 0) != 0) {
        way_out = NULL;
        return false;
    }
    way_out = &here;
    work(context);
    way_out = NULL;
    return true;
}
