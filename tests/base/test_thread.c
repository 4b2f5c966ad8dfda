#include "base/thread.h"
#include "testing.h"

#include <signal.h>

static void *read_mask(void *mask)
{
    pthread_sigmask(SIG_BLOCK, NULL, mask);
    return NULL;
}

TEST(test_thread__receives_only_its_own_faults)
{
    pthread_t thread;
    sigset_t mask;
    assert_int_equal(thread_start(read_mask, &mask, &thread), 0);
    assert_int_equal(pthread_join(thread, NULL), 0);
    assert_true(sigismember(&mask, SIGTERM));
    assert_false(sigismember(&mask, SIGBUS));
    (void)read_mask(&mask);
    assert_false(sigismember(&mask, SIGTERM));
}
