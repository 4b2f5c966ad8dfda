#include "adapter/os/page_guard.h"

#include "base/check.h"

#include <pthread.h>
#include <setjmp.h>
#include <signal.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER; // serializes page_guard_install
static struct sigaction former_bus;
static struct sigaction former_segv;

// Where this thread resumes after an unreadable memory-mapped page. NULL outside page_guard_run.
static _Thread_local sigjmp_buf *resume_point;

void page_guard_leave(void)
{
    if (resume_point != NULL)
        siglongjmp(*resume_point, 1);
}

static void on_signal(int number, siginfo_t *info, void *context)
{
    const struct sigaction *former = number == SIGBUS ? &former_bus : &former_segv;
    page_guard_leave();
    if ((former->sa_flags & SA_SIGINFO) != 0)
        former->sa_sigaction(number, info, context);
    else
        CHECK(sigaction(number, former, NULL) == 0 && raise(number) == 0);
}

static void install(int number, struct sigaction *former)
{
    struct sigaction present;
    // SA_NODEFER keeps the signal unblocked after the handler exits through siglongjmp.
    struct sigaction action = {.sa_sigaction = on_signal,
                               .sa_flags = SA_SIGINFO | SA_NODEFER | SA_ONSTACK};
    sigemptyset(&action.sa_mask);
    CHECK(pthread_mutex_lock(&mutex) == 0);
    CHECK(sigaction(number, NULL, &present) == 0);
    if ((present.sa_flags & SA_SIGINFO) == 0 || present.sa_sigaction != on_signal)
        CHECK(sigaction(number, &action, former) == 0);
    CHECK(pthread_mutex_unlock(&mutex) == 0);
}

void page_guard_install(void)
{
    install(SIGBUS, &former_bus);
    install(SIGSEGV, &former_segv);
}

bool page_guard_run(void (*work)(void *context), void *context)
{
    sigjmp_buf here;
    CHECK(resume_point == NULL);
    if (sigsetjmp(here, 0) != 0) {
        resume_point = NULL;
        return false;
    }
    resume_point = &here;
    work(context);
    resume_point = NULL;
    return true;
}
