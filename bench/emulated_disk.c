// Runs a server on an emulated network disk for zones.py and pauses.py. It needs Linux 5.19, but
// no privileges.
//
//   emulated_disk SYNC_US IOPS PROGRAM [ARGUMENT...]
//
// A seccomp filter replaces the server's fsync and fdatasync by a delay, so nothing becomes
// durable. Unlike a preloaded library, that also works for Go programs.
//
// A sync needs one I/O for each run of pages that was written in place, and at least one. The disk
// starts IOPS of them per second, and each takes SYNC_US. Reads and bandwidth are not limited.
//
// SIGUSR1 makes each I/O ten times slower. SIGUSR2 makes the disk stall every 2 seconds. SIGWINCH
// makes it hang. SIGHUP ends each fault.
#include "base/check.h"
#include "measure.h"

#include <linux/filter.h>
#include <linux/seccomp.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define MILLISECOND_NS UINT64_C(1000000)
#define SECOND_NS (1000 * MILLISECOND_NS)

enum {
    FILES_MAX = 4096,
    PAGE_BYTES = 4096,
    QUEUE_DEPTH = 32, // a sync queues this many I/Os at a time, so other syncs get in between
    SLOW_TIMES = 10,
    THREADS = 4 // more than the syncs that a server runs at once
};

struct dirty_file {
    uint64_t runs;
    uint64_t end; // of the last run, if it is known
};

static struct {
    int listener;
    uint64_t sync_ns;
    uint64_t io_interval_ns;
    _Atomic int fault; // the last signal
    _Atomic uint64_t fault_ns;
    pthread_mutex_t mutex;              // guards the remaining fields
    uint64_t free_ns;                   // when the next I/O may start
    struct dirty_file files[FILES_MAX]; // by descriptor
} disk = {.mutex = PTHREAD_MUTEX_INITIALIZER};

static void sleep_until(uint64_t end_ns)
{
    struct timespec end = {(time_t)(end_ns / SECOND_NS), (long)(end_ns % SECOND_NS)};
    clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &end, NULL);
}

static void await_end_of_stall(void)
{
    static const uint64_t stalls_ms[] = {50, 200, 100, 500};
    const uint64_t period_ns = 2 * SECOND_NS;
    uint64_t since_ns = disk.fault_ns;
    uint64_t period = (now_ns() - since_ns) / period_ns;
    sleep_until(since_ns + period * period_ns +
                stalls_ms[period % (sizeof stalls_ms / sizeof *stalls_ms)] * MILLISECOND_NS);
}

// Returns when the last of the I/Os starts.
static uint64_t queue_ios(uint64_t count)
{
    pthread_mutex_lock(&disk.mutex);
    uint64_t now = now_ns();
    uint64_t last_ns =
        (disk.free_ns > now ? disk.free_ns : now) + (count - 1) * disk.io_interval_ns;
    disk.free_ns = last_ns + disk.io_interval_ns;
    pthread_mutex_unlock(&disk.mutex);
    return last_ns;
}

static void sync_file(struct dirty_file *file)
{
    pthread_mutex_lock(&disk.mutex);
    uint64_t count = file->runs > 0 ? file->runs : 1;
    *file = (struct dirty_file){0};
    pthread_mutex_unlock(&disk.mutex);
    for (; count > QUEUE_DEPTH; count -= QUEUE_DEPTH)
        sleep_until(queue_ios(QUEUE_DEPTH));
    sleep_until(queue_ios(count) + disk.sync_ns * (disk.fault == SIGUSR1 ? SLOW_TIMES : 1));
    if (disk.fault == SIGUSR2)
        await_end_of_stall();
    while (disk.fault == SIGWINCH)
        sleep_until(now_ns() + MILLISECOND_NS);
}

// LMDB writes a run of several pages with lseek and writev. A growing WAL is filled with zeros by
// one pwritev for each page, and adjacent pages form one run.
static void note_write(struct dirty_file *file, const struct seccomp_data *call)
{
    if (call->nr == SYS_lseek && call->args[2] != SEEK_SET)
        return;
    bool has_offset = call->nr != SYS_lseek;
    uint64_t length = call->nr == SYS_pwrite64 ? call->args[2] : PAGE_BYTES;
    pthread_mutex_lock(&disk.mutex);
    file->runs += !has_offset || call->args[3] != file->end;
    file->end = has_offset ? call->args[3] + length : 0;
    pthread_mutex_unlock(&disk.mutex);
}

static void *serve_calls(void *unused)
{
    (void)unused;
    for (;;) {
        struct seccomp_notif call = {0};
        if (ioctl(disk.listener, SECCOMP_IOCTL_NOTIF_RECV, &call) != 0)
            continue; // a signal has interrupted the caller
        struct dirty_file *file = &disk.files[call.data.args[0] % FILES_MAX];
        struct seccomp_notif_resp response = {.id = call.id};
        if (call.data.nr == SYS_fsync || call.data.nr == SYS_fdatasync) {
            sync_file(file);
        } else {
            note_write(file, &call.data);
            response.flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE;
        }
        ioctl(disk.listener, SECCOMP_IOCTL_NOTIF_SEND, &response);
    }
    return NULL;
}

// Intercepts syncs, seeks, and writes at the start of a page. Appends to a log run at full speed.
static int install_filter(void)
{
    struct sock_filter rules[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ, SYS_fsync, 6, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ, SYS_fdatasync, 5, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ, SYS_lseek, 4, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ, SYS_pwrite64, 1, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ, SYS_pwritev, 0, 3),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, args[3])),
        BPF_JUMP(BPF_JMP | BPF_JSET, PAGE_BYTES - 1, 1, 0),
        BPF_STMT(BPF_RET, SECCOMP_RET_USER_NOTIF),
        BPF_STMT(BPF_RET, SECCOMP_RET_ALLOW),
    };
    struct sock_fprog program = {sizeof rules / sizeof *rules, rules};
    prctl(PR_SET_NO_NEW_PRIVS, 1UL, 0UL, 0UL, 0UL);
    return (int)syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER,
                        SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV,
                        &program);
}

static void start_server(char **arguments, const sigset_t *blocked)
{
    pid_t child = fork();
    CHECK(child >= 0);
    if (child > 0)
        return;
    prctl(PR_SET_PDEATHSIG, (unsigned long)SIGKILL);
    sigprocmask(SIG_UNBLOCK, blocked, NULL);
    execvp(arguments[0], arguments);
    perror(arguments[0]);
    _exit(EXIT_FAILURE);
}

int main(int argc, char **argv)
{
    uint64_t iops = argc > 3 ? strtoull(argv[2], NULL, 10) : 0;
    if (iops == 0) {
        fprintf(stderr, "usage: emulated_disk SYNC_US IOPS PROGRAM [ARGUMENT...]\n");
        return 2;
    }
    disk.sync_ns = strtoull(argv[1], NULL, 10) * 1000;
    disk.io_interval_ns = SECOND_NS / iops;
    disk.listener = install_filter();
    if (disk.listener < 0) {
        perror("emulated_disk: cannot install a seccomp filter, which needs Linux 5.19");
        return EXIT_FAILURE;
    }
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGUSR1);
    sigaddset(&signals, SIGUSR2);
    sigaddset(&signals, SIGWINCH);
    sigaddset(&signals, SIGHUP);
    sigaddset(&signals, SIGCHLD);
    sigprocmask(SIG_BLOCK, &signals, NULL);
    sigaction(SIGCHLD, &(struct sigaction){.sa_handler = SIG_DFL, .sa_flags = SA_NOCLDSTOP}, NULL);
    start_server(argv + 3, &signals);
    prctl(PR_SET_TIMERSLACK, 1UL);
    for (int i = 0; i < THREADS; i++) {
        pthread_t thread;
        CHECK(pthread_create(&thread, NULL, serve_calls, NULL) == 0);
    }
    for (int received; sigwait(&signals, &received) == 0 && received != SIGCHLD;) {
        disk.fault_ns = now_ns();
        disk.fault = received;
    }
    return EXIT_SUCCESS;
}
