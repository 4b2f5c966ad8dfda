#include "cli/container/user_records.h"

#include "base/log.h"
#include "cli/container/programs.h"
#include "cli/util/interrupt.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

enum { APPLY_ATTEMPTS = 3600, QUICK_ATTEMPTS = 50, QUICK_PAUSE_MS = 50, SLOW_PAUSE_MS = 1000 };

static enum err read_user_record(struct buf *out, const char *path, struct errmsg *detail)
{
    enum err error = file_read(out, path, detail);
    return error == ERR_NOT_FOUND ? ERR_OK : error;
}

// Turns off each user of `earlier` whose line `users` lacks. A later line for the same name wins.
static void append_former_users(struct buf *out, struct slice earlier, struct slice users)
{
    for (size_t start = 0, end = 0; start < earlier.length; start = ++end) {
        while (end < earlier.length && earlier.bytes[end] != '\n')
            end++;
        struct slice line = slice_of(earlier.bytes + start, end - start);
        if (end == earlier.length || line.length == 0 ||
            (users.length > 0 &&
             memmem(users.bytes, users.length, line.bytes, line.length + 1) != NULL))
            continue;
        buf_append_slice(out, line);
        buf_append_format(out, "%s\n", line.bytes[line.length - 1] == '"' ? " off" : "");
    }
}

enum err user_records_prepare(struct user_records *records, const char *home, struct slice users,
                              bool is_new_node, struct errmsg *detail)
{
    struct buf earlier;
    struct buf pending;
    *records = (struct user_records){.users = users};
    buf_init(&earlier, SIZE_MAX);
    buf_init(&pending, SIZE_MAX);
    enum err error = file_path(records->applied_path, detail, "%s/applied-users", home);
    if (error == ERR_OK)
        error = file_path(records->pending_path, detail, "%s/pending-users", home);
    if (error == ERR_OK && !is_new_node)
        error = read_user_record(&earlier, records->applied_path, detail);
    size_t applied_bytes = earlier.length;
    // An interrupted start may have applied some of its users.
    if (error == ERR_OK && !is_new_node)
        error = read_user_record(&earlier, records->pending_path, detail);
    records->is_pending = error == ERR_OK && (earlier.length > applied_bytes ||
                                              !slice_equal(buf_slice(&earlier), users));
    append_former_users(&pending, buf_slice(&earlier), users);
    buf_append_slice(&pending, users);
    if (records->is_pending)
        error = file_write(records->pending_path, buf_slice(&pending), S_IRUSR | S_IWUSR, detail);
    else if (error == ERR_OK && is_new_node)
        error = file_remove_tree(records->applied_path, detail);
    buf_release(&earlier);
    buf_release(&pending);
    return error;
}

static void record_applied_users(const struct user_records *records)
{
    struct errmsg why = {""};
    if (file_write(records->applied_path, records->users, S_IRUSR | S_IWUSR, &why) != ERR_OK ||
        file_remove_tree(records->pending_path, &why) != ERR_OK)
        log_line(LOG_WARNING, "the next start applies the Redis users again: %s", why.text);
}

bool user_records_apply(const struct user_records *records)
{
    const char *const quiet[] = {"brusio", "import", "--users", "--replace", records->pending_path,
                                 "--json", NULL};
    const char *const verbose[] = {
        "brusio", "import", "--users", "--replace", records->pending_path, NULL};
    const struct program_setup setup = {STDIN_FILENO, open("/dev/null", O_WRONLY | O_CLOEXEC),
                                        environ};
    int status = programs_run(quiet, &setup);
    for (unsigned attempt = 1;
         attempt < APPLY_ATTEMPTS && status != EXIT_CODE_OK && status != EXIT_CODE_CONDITION;
         attempt++) {
        interrupt_sleep(attempt < QUICK_ATTEMPTS ? QUICK_PAUSE_MS : SLOW_PAUSE_MS);
        status = programs_run(quiet, &setup);
    }
    close(setup.output);
    if (status != EXIT_CODE_OK && programs_run(verbose, NULL) != EXIT_CODE_OK) {
        log_line(LOG_ERROR, "cannot apply the changes of the Redis users, for the reasons above; "
                            "the earlier logins remain valid");
        return false;
    }
    log_line(LOG_INFO, "the tokens now match the Redis users");
    record_applied_users(records);
    return true;
}
