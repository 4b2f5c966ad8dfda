#include "cli/util/descendants.h"

#include "base/buf.h"
#include "base/number.h"

#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <unistd.h>

enum {
    PROCESSES_MAX = 1 << 22,          // the kernel's PID_MAX_LIMIT
    DESCENDANTS_STAT_BYTES_MAX = 256, // enough for /proc/PID/stat up to the session field
};

struct task {
    pid_t pid;
    pid_t parent;
    pid_t session;
};

void descendants_adopt_orphans(void)
{
    prctl(PR_SET_CHILD_SUBREAPER, 1);
}

// Parses "pid (name) state parent group session ..." from /proc/PID/stat. Returns false if the
// process is gone.
static bool read_task(pid_t pid, struct task *out)
{
    char text[DESCENDANTS_STAT_BYTES_MAX];
    snprintf(text, sizeof text, "/proc/%d/stat", (int)pid);
    int descriptor = open(text, O_RDONLY | O_CLOEXEC);
    if (descriptor < 0)
        return false;
    ssize_t length = read(descriptor, text, sizeof text - 1);
    close(descriptor);
    text[length > 0 ? length : 0] = '\0';
    char *next = strrchr(text, ')'); // the name can contain parentheses too
    if (next == NULL || strlen(next) < strlen(") S "))
        return false;
    out->pid = pid;
    out->parent = (pid_t)strtol(next + strlen(") S "), &next, 10);
    (void)strtol(next, &next, 10);
    out->session = (pid_t)strtol(next, NULL, 10);
    return true;
}

static void read_tasks(struct buf *out)
{
    DIR *directory = opendir("/proc");
    if (directory == NULL)
        return;
    for (const struct dirent *entry; (entry = readdir(directory)) != NULL;) {
        uint64_t pid;
        struct task task;
        if (number_parse(entry->d_name, 1, PROCESSES_MAX, &pid) && read_task((pid_t)pid, &task))
            buf_append(out, &task, sizeof task);
    }
    closedir(directory);
}

// Moves the children of `parent` from tasks[found..count) to the front of that range. Returns the
// index after the last child.
static size_t gather_children(struct task *tasks, size_t found, size_t count, pid_t parent)
{
    for (size_t i = found; i < count; i++) {
        if (tasks[i].parent != parent)
            continue;
        struct task child = tasks[i];
        tasks[i] = tasks[found];
        tasks[found++] = child;
    }
    return found;
}

size_t descendants_signal(enum descendants_scope scope, int signal)
{
    struct buf table;
    buf_init(&table, PROCESSES_MAX * sizeof(struct task));
    read_tasks(&table);
    struct task *tasks = (void *)table.bytes;
    size_t count = table.length / sizeof *tasks;
    pid_t session = getsid(0);
    size_t signaled = 0;
    // The search for descendant processes is breadth-first, so a shell gets the signal before its
    // child does, and cannot react to the child's exit by starting the next command.
    size_t found = gather_children(tasks, 0, count, getpid());
    for (size_t i = 0; i < found; i++) {
        found = gather_children(tasks, found, count, tasks[i].pid);
        if (scope == DESCENDANTS_IN_SESSION && tasks[i].session != session)
            continue;
        kill(tasks[i].pid, signal);
        signaled++;
    }
    buf_release(&table);
    return signaled;
}
