#include "prog/brusiod/redis_process.h"

#include "adapter/tls/certificate.h"
#include "base/address.h"
#include "base/check.h"
#include "prog/brusiod/defaults_note.h"
#include "prog/brusiod/outdated_snapshot.h"
#include "redis_format/rdb_target.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

enum { EXPORTER_VARIABLES = 4, EXPORTER_MESSAGE_BYTES = 400 };

// --- starting the exporter

// Prefers the program beside this one, which is of the same release, to that on the PATH.
static void find_exporter(char path[PATH_MAX])
{
    ssize_t length = readlink("/proc/self/exe", path, PATH_MAX - sizeof "brusio");
    char *slash = length > 0 ? memrchr(path, '/', (size_t)length) : NULL;
    if (slash != NULL)
        memcpy(slash + 1, "brusio", sizeof "brusio");
    if (slash == NULL || access(path, X_OK) != 0)
        memcpy(path, "brusio", sizeof "brusio");
}

static void append_own_endpoint(struct buf *out, const struct redis_process *process)
{
    const struct daemon_options *options = process->options;
    struct slice host = address_host(options->http_listen);
    if (host.length == 0 || slice_equal(host, slice_of_text("0.0.0.0")))
        host = slice_of_text("127.0.0.1");
    else if (slice_equal(host, slice_of_text("::")))
        host = slice_of_text("::1");
    bool is_ipv6 = memchr(host.bytes, ':', host.length) != NULL;
    buf_append_format(out, "%s://%s%.*s%s:%u",
                      options->https_certificate != NULL ? "https" : "http", is_ipv6 ? "[" : "",
                      (int)host.length, (const char *)host.bytes, is_ipv6 ? "]" : "",
                      process->http_port);
}

// Appends at most EXPORTER_VARIABLES terminated strings. The certificate need not be valid for the
// address that the node listens on, so the exporter recognizes the node by its public key.
static void append_exporter_variables(struct buf *out, const struct redis_process *process)
{
    buf_append_format(out, "TMPDIR=%s", process->options->data_directory);
    buf_append_u8(out, '\0');
    buf_append_format(out, "BRUSIO_TOKEN=%s", process->token);
    buf_append_u8(out, '\0');
    buf_append_format(out, "BRUSIO_ENDPOINT=");
    append_own_endpoint(out, process);
    buf_append_u8(out, '\0');
    if (process->options->https_certificate == NULL)
        return;
    buf_append_format(out, "BRUSIO_PINNED_KEY=");
    certificate_append_pin(out);
    buf_append_u8(out, '\0');
}

// The caller frees the array, which borrows from `own`.
static char **exporter_environment(const struct buf *own)
{
    size_t count = 0;
    while (environ[count] != NULL)
        count++;
    char **variables = memory_zeroed(count + EXPORTER_VARIABLES + 1, sizeof *variables);
    char **next = variables;
    for (size_t at = 0; at < own->length; at += strlen(*next++) + 1)
        *next = (char *)own->bytes + at;
    for (size_t i = 0; i < count; i++)
        if (strncmp(environ[i], "BRUSIO", strlen("BRUSIO")) != 0 &&
            strncmp(environ[i], "TMPDIR=", strlen("TMPDIR=")) != 0)
            *next++ = environ[i];
    return variables;
}

// Unlike fork, posix_spawn does not copy the page tables of the caches. Returns 0 or an errno.
static int spawn_exporter(struct exporter *exporter, char *const *arguments, char **environment)
{
    posix_spawn_file_actions_t actions;
    CHECK(posix_spawn_file_actions_init(&actions) == 0);
    CHECK(posix_spawn_file_actions_adddup2(&actions, exporter->errors, STDERR_FILENO) == 0);
    CHECK(posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0) == 0);
    CHECK(posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, "/dev/null", O_WRONLY, 0) == 0);
    int error = posix_spawnp(&exporter->pid, arguments[0], &actions, NULL, arguments, environment);
    posix_spawn_file_actions_destroy(&actions);
    return error;
}

static void forget_exporter(struct exporter *exporter)
{
    close(exporter->errors);
    exporter->pid = 0;
}

static enum err start_exporter(const struct redis_process *process, struct exporter *exporter,
                               const char *path, bool omits_keys, struct errmsg *detail)
{
    const char *server = process->options->redis_snapshot_format;
    char program[PATH_MAX];
    char command[] = "export";
    char format[sizeof "--rdb=+" + RDB_TARGET_TEXT_BYTES];
    char file[PATH_MAX];
    char complete[] = "--complete";
    char functions[] = "--functions-only";
    char *const arguments[] = {program, command, format, file, omits_keys ? functions : complete,
                               NULL};
    struct buf variables;
    exporter->errors = memfd_create("brusio-export", MFD_CLOEXEC);
    if (exporter->errors < 0)
        return errmsg_set(detail, ERR_IO, "cannot start brusio export: %s", strerror(errno));
    find_exporter(program);
    // A file that the server refuses is better than an outdated one that it loads.
    snprintf(format, sizeof format, "--rdb=%s+", server != NULL ? server : "redis");
    snprintf(file, sizeof file, "%s", path);
    buf_init(&variables, SIZE_MAX);
    append_exporter_variables(&variables, process);
    char **environment = exporter_environment(&variables);
    int error = spawn_exporter(exporter, arguments, environment);
    free(environment);
    buf_release(&variables);
    if (error == 0)
        return ERR_OK;
    forget_exporter(exporter);
    return errmsg_set(detail, ERR_IO, "cannot run %.300s: %s; install it beside brusiod", program,
                      strerror(error));
}

// --- its result

static enum err describe_exporter_failure(const struct exporter *exporter, int status,
                                          struct errmsg *detail)
{
    char message[EXPORTER_MESSAGE_BYTES];
    ssize_t length = pread(exporter->errors, message, sizeof message, 0);
    while (length > 0 && message[length - 1] == '\n')
        length--;
    for (ssize_t i = 0; i < length; i++)
        if ((unsigned char)message[i] < ' ')
            message[i] = ' ';
    if (WIFSIGNALED(status))
        return errmsg_set(detail, ERR_IO, "brusio export was killed by signal %d",
                          WTERMSIG(status));
    if (length <= 0)
        return errmsg_set(detail, ERR_IO, "brusio export exited with %d", WEXITSTATUS(status));
    return errmsg_set(detail, ERR_IO, "%.*s", (int)length, message);
}

static enum err poll_exporter(struct exporter *exporter, struct errmsg *detail)
{
    int status = 0;
    enum err error = ERR_OK;
    pid_t ended = waitpid(exporter->pid, &status, WNOHANG);
    if (ended == 0)
        return ERR_BUSY;
    if (ended < 0)
        error = errmsg_set(detail, ERR_IO, "cannot wait for brusio export: %s", strerror(errno));
    else if (status != 0)
        error = describe_exporter_failure(exporter, status, detail);
    forget_exporter(exporter);
    return error;
}

// The exporter's temporary file has no name on most file systems, so SIGKILL leaves nothing.
static void cancel_exporter(struct exporter *exporter)
{
    if (exporter->pid == 0)
        return;
    (void)kill(exporter->pid, SIGKILL);
    (void)waitpid(exporter->pid, NULL, 0);
    forget_exporter(exporter);
}

// --- saves

static enum err start_snapshot_save(void *self, struct errmsg *detail)
{
    struct redis_process *process = self;
    return start_exporter(process, &process->save, process->options->redis.snapshot_file, false,
                          detail);
}

static enum err poll_snapshot_save(void *self, struct errmsg *detail)
{
    struct redis_process *process = self;
    enum err error = poll_exporter(&process->save, detail);
    if (error == ERR_OK)
        outdated_snapshot_remove(process->options->redis.snapshot_file);
    return error;
}

void redis_process_release(struct redis_process *process)
{
    cancel_exporter(&process->save);
}

// --- exports for SYNC

struct resp_export {
    struct exporter exporter;
    bool *is_number_used;
    char path[PATH_MAX]; // removed as soon as the file is open
    FILE *file;          // NULL until it is complete
};

static void end_sync_export(struct resp_export *export)
{
    cancel_exporter(&export->exporter);
    (void)unlink(export->path);
    if (export->file != NULL)
        fclose(export->file);
    *export->is_number_used = false;
    free(export);
}

static enum err start_sync_export(void *self, bool omits_keys, struct resp_export **out,
                                  struct errmsg *detail)
{
    struct redis_process *process = self;
    unsigned number = 0;
    while (number < REDIS_EXPORTS_MAX && process->is_exporting[number])
        number++;
    if (number == REDIS_EXPORTS_MAX)
        return errmsg_set(detail, ERR_BUSY, "%d other clients are running SYNC; try again later",
                          REDIS_EXPORTS_MAX);
    struct resp_export *export = memory_zeroed(1, sizeof *export);
    process->is_exporting[number] = true;
    export->is_number_used = &process->is_exporting[number];
    snprintf(export->path, sizeof export->path, "%s/sync-%u.rdb", process->options->data_directory,
             number);
    enum err error = start_exporter(process, &export->exporter, export->path, omits_keys, detail);
    if (error == ERR_OK)
        *out = export;
    else
        end_sync_export(export);
    return error;
}

static enum err poll_sync_export(struct resp_export *export, uint64_t *bytes, struct errmsg *detail)
{
    struct stat status;
    enum err error = poll_exporter(&export->exporter, detail);
    if (error != ERR_OK)
        return error;
    export->file = fopen(export->path, "re");
    if (export->file == NULL || fstat(fileno(export->file), &status) != 0)
        return errmsg_set(detail, ERR_IO, "cannot read %.300s: %s", export->path, strerror(errno));
    (void)unlink(export->path);
    *bytes = (uint64_t)status.st_size;
    return ERR_OK;
}

static bool read_sync_export(struct resp_export *export, uint8_t *out, size_t length)
{
    return fread(out, 1, length, export->file) == length;
}

// --- the other operations

static uint64_t snapshot_file_time_s(void *self)
{
    const struct redis_process *process = self;
    struct stat file;
    return stat(process->options->redis.snapshot_file, &file) == 0 ? (uint64_t)file.st_mtime : 0;
}

static void retire_snapshot_file(void *self)
{
    const struct redis_process *process = self;
    outdated_snapshot_retire(process->options->redis.snapshot_file);
}

static bool is_snapshot_file_retired(void *self)
{
    const struct redis_process *process = self;
    return outdated_snapshot_is_retired(process->options->redis.snapshot_file);
}

static void keep_applied_defaults(void *self, const struct applied_defaults *applied)
{
    const struct redis_process *process = self;
    defaults_note_write(process->options->data_directory, applied);
}

static void send_own_sigterm(void *self)
{
    (void)self;
    (void)kill(getpid(), SIGTERM);
}

struct resp_process redis_process_port(struct redis_process *process)
{
    static const struct resp_process_ops ops = {.start_save = start_snapshot_save,
                                                .poll_save = poll_snapshot_save,
                                                .start_export = start_sync_export,
                                                .poll_export = poll_sync_export,
                                                .read_export = read_sync_export,
                                                .end_export = end_sync_export,
                                                .snapshot_time_s = snapshot_file_time_s,
                                                .retire_snapshot = retire_snapshot_file,
                                                .is_snapshot_retired = is_snapshot_file_retired,
                                                .keep_defaults = keep_applied_defaults,
                                                .request_stop = send_own_sigterm};
    return (struct resp_process){&ops, process};
}
