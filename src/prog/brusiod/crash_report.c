#include "prog/brusiod/crash_report.h"

#include "base/check.h"
#include "base/log.h"
#include "core/executor/executor.h"
#include "core/strong/strong_state.h"

#include <signal.h>
#include <stdatomic.h>
#include <unistd.h>

#ifdef __GLIBC__
#include <dlfcn.h>
#include <execinfo.h>
#include <link.h>
#endif

enum { FRAMES_MAX = 48, STACK_BYTES = 128 << 10, REPORT_S_MAX = 2 };

static const char *const crash_signals[NSIG] = {[SIGSEGV] = "SIGSEGV",
                                                [SIGBUS] = "SIGBUS",
                                                [SIGILL] = "SIGILL",
                                                [SIGFPE] = "SIGFPE",
                                                [SIGABRT] = "SIGABRT"};

static struct sigaction former_actions[NSIG];
static const struct host *_Atomic reported_host;
static const struct exit_notifier *_Atomic reported_notifier;
static atomic_flag has_reported = ATOMIC_FLAG_INIT;

#ifdef __GLIBC__ // musl cannot walk the stack
// Logs the address of the call within its file, which is what addr2line expects.
static void log_frame(int index, const void *return_address)
{
    Dl_info symbol;
    void *object = NULL;
    if (dladdr1(return_address, &symbol, &object, RTLD_DL_LINKMAP) == 0)
        return;
    const struct link_map *file = object;
    log_line(LOG_ERROR, "stack frame %d: %s 0x%zx", index, symbol.dli_fname,
             (size_t)((uintptr_t)return_address - 1 - file->l_addr));
}
#endif

static void log_report(int number)
{
    const struct host *host = reported_host;
    log_line(LOG_ERROR, "brusiod %s has crashed with signal %d (%s)", BRUSIO_VERSION, number,
             crash_signals[number]);
    const struct strong *strong = host != NULL ? host_strong(host) : NULL;
    const char *command =
        strong != NULL ? executor_last_command(&strong->execution.executor) : NULL;
    if (command != NULL)
        log_line(LOG_ERROR, "the last command that started in a transaction was %s", command);
#ifdef __GLIBC__
    void *frames[FRAMES_MAX];
    int count = backtrace(frames, FRAMES_MAX);
    for (int i = 0; i < count; i++)
        log_frame(i, frames[i]);
#endif
}

// Only the main thread runs requests.
static void blame_running_write(void)
{
    const struct host *host = gettid() == getpid() ? reported_host : NULL;
    const struct strong *strong = host != NULL ? host_strong(host) : NULL;
    if (strong != NULL && strong->execution.running != NULL)
        exit_notifier_blame(reported_notifier, &strong->execution.running->identity);
}

// The report allocates nothing, but it takes locks of the C library that the crashed code may hold.
// The alarm then ends the process.
static void on_crash(int number, siginfo_t *info, void *context)
{
    const struct sigaction *former = &former_actions[number];
    if (!atomic_flag_test_and_set(&has_reported)) {
        alarm(REPORT_S_MAX);
        blame_running_write();
        log_report(number);
        alarm(0);
    }
    if ((former->sa_flags & SA_SIGINFO) != 0)
        former->sa_sigaction(number, info, context);
    (void)signal(number, SIG_DFL);
    (void)raise(number);
}

void crash_report_install(void)
{
    static uint8_t stack[STACK_BYTES]; // for an overflow of the event loop's or a fiber's stack
    const struct sigaction action = {.sa_sigaction = on_crash, .sa_flags = SA_SIGINFO | SA_ONSTACK};
#ifdef __GLIBC__
    void *frame;
    (void)backtrace(&frame, 1); // the first call loads the unwinder, which allocates memory
#endif
    (void)sigaltstack(&(stack_t){.ss_sp = stack, .ss_size = sizeof stack}, NULL);
    for (int number = 1; number < NSIG; number++)
        if (crash_signals[number] != NULL)
            CHECK(sigaction(number, &action, &former_actions[number]) == 0);
}

void crash_report_set_host(const struct host *host, const struct exit_notifier *notifier)
{
    reported_notifier = notifier;
    reported_host = host;
}
