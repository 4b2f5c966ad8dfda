#include "cli/session/session.h"

#include "base/check.h"
#include "cli/util/advice.h"
#include "cli/client/cluster_file.h"
#include "cli/session/node_settings.h"

#include <stdarg.h>
#include <stdlib.h>
#include <unistd.h>

enum { MESSAGE_BYTES_MAX = 1024 };

static enum exit_code exit_code_of(enum err e)
{
    switch (e) {
    case ERR_OK:
        return EXIT_CODE_OK;
    case ERR_MISMATCH:
        return EXIT_CODE_CONDITION;
    case ERR_UNAVAILABLE:
    case ERR_CUT_OFF:
    case ERR_HALTED:
    case ERR_RETRY:
    case ERR_UNDECIDED:
    case ERR_UNKNOWN:
    case ERR_TIMEOUT:
    case ERR_BUSY:
    case ERR_NETWORK:
        return EXIT_CODE_UNAVAILABLE;
    default:
        return EXIT_CODE_FAILED;
    }
}

// Whether the nodes of a local cluster are all that was asked, and none of them runs.
static bool is_stopped(const char *directory, bool *is_guest)
{
    struct cluster_file *file = memory_zeroed(1, sizeof *file);
    bool stopped = cluster_file_load(file, directory, NULL) == ERR_OK;
    for (size_t i = 0; stopped && i < file->node_count; i++)
        stopped = !process_running(&file->nodes[i].process);
    *is_guest = file->is_guest;
    free(file);
    return stopped;
}

enum exit_code session_fail(const struct session *session, enum err e, const struct errmsg *detail)
{
    const char *directory = session_directory(session);
    struct errmsg advice;
    const char *hint = strstr(detail->text, " (");
    bool is_guest = false;
    if (e == ERR_NETWORK && directory != NULL && is_stopped(directory, &is_guest)) {
        advice_set(
            &advice, e, directory, is_guest ? "join" : "cluster start",
            is_guest ? "%.*s; the guest peer in %.150s is not running; to start it, run"
                     : "%.*s; no node of the cluster in %.150s is running; to start the nodes, run",
            (int)(hint != NULL ? (size_t)(hint - detail->text) : strlen(detail->text)),
            detail->text, directory);
        detail = &advice;
    }
    output_error(&session->output, err_name(e),
                 detail->text[0] != '\0' ? detail->text : err_sentence(e));
    return exit_code_of(e);
}

enum exit_code session_usage(const struct session *session, const char *format, ...)
{
    char message[MESSAGE_BYTES_MAX];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(message, sizeof message, format, arguments);
    va_end(arguments);
    output_error(&session->output, "usage", message);
    return EXIT_CODE_USAGE;
}

bool session_asks(const struct session *session)
{
    return session->output.terminal && !session->output.json && isatty(STDIN_FILENO) == 1;
}

bool session_confirm(const struct session *session, const char *format, ...)
{
    char line[16] = "";
    va_list arguments;
    if (options_have(&session->options, OPTION_YES) || !session_asks(session))
        return true;
    va_start(arguments, format);
    vprintf(format, arguments);
    va_end(arguments);
    printf(" [y/N] ");
    fflush(stdout);
    if (fgets(line, sizeof line, stdin) == NULL)
        return false;
    line[strcspn(line, "\n")] = '\0';
    return strcmp(line, "y") == 0 || strcmp(line, "Y") == 0 || strcmp(line, "yes") == 0;
}

enum exit_code session_finish(const struct session *session)
{
    struct errmsg detail = {0};
    enum err e = output_flush(&detail);
    return e == ERR_OK ? EXIT_CODE_OK : session_fail(session, e, &detail);
}

const char *session_keyspace(const struct session *session)
{
    const char *name = session->options.text[OPTION_KEYSPACE];
    return name != NULL ? name : "default";
}

static const char *environment(const char *name)
{
    const char *value = getenv(name);
    return value != NULL && value[0] != '\0' ? value : NULL;
}

const char *session_directory(const struct session *session)
{
    if (session->options.endpoint_count > 0)
        return NULL;
    if (options_have(&session->options, OPTION_DIR))
        return session->options.text[OPTION_DIR];
    return environment("BRUSIO_ENDPOINT") == NULL ? environment("BRUSIO_DIR") : NULL;
}

// Endpoints separated by commas.
static enum err add_list(struct target *target, const char *list, struct errmsg *detail)
{
    char *copy = memory_copy(list, strlen(list) + 1);
    enum err e = ERR_OK;
    char *rest = copy;
    for (char *item = strsep(&rest, ","); item != NULL && e == ERR_OK; item = strsep(&rest, ","))
        e = target_add(target, item, detail);
    free(copy);
    return e;
}

// The nodes of a local cluster: first those whose processes run.
static enum err add_directory(struct target *target, const char *directory, struct errmsg *detail)
{
    struct cluster_file *file = memory_zeroed(1, sizeof *file);
    enum err e = cluster_file_load(file, directory, detail);
    for (size_t turn = 0; e == ERR_OK && turn < 2 * file->node_count; turn++) {
        size_t i = turn % file->node_count;
        bool runs = process_state(&file->nodes[i].process) == PROCESS_RUNS;
        char endpoint[ENDPOINT_BYTES_MAX];
        if (runs != (turn < file->node_count))
            continue;
        snprintf(endpoint, sizeof endpoint, "http://127.0.0.1:%u", file->nodes[i].http_port);
        e = target_add(target, endpoint, detail);
    }
    free(file);
    return e;
}

// Sets `local_token` only for this machine's own node, so that no other one is sent its token.
static enum err find_endpoints(const struct session *session, struct target *target,
                               char local_token[FILE_PATH_BYTES_MAX], struct errmsg *detail)
{
    const struct options *options = &session->options;
    enum err e = ERR_OK;
    for (size_t i = 0; e == ERR_OK && i < options->endpoint_count; i++)
        e = target_add(target, options->endpoints[i], detail);
    if (e != ERR_OK || target->endpoint_count > 0)
        return e;
    if (options_have(options, OPTION_DIR))
        return add_directory(target, options->text[OPTION_DIR], detail);
    if (environment("BRUSIO_ENDPOINT") != NULL)
        return add_list(target, environment("BRUSIO_ENDPOINT"), detail);
    if (environment("BRUSIO_DIR") != NULL)
        return add_directory(target, environment("BRUSIO_DIR"), detail);
    return node_settings_find_local(target, local_token, detail);
}

static enum err use_token_file(struct target *target, const char *path, struct errmsg *detail)
{
    char token[SECRET_BYTES_MAX];
    enum err e = file_read_secret(token, path, detail);
    return e == ERR_OK ? target_set_token(target, token, detail) : e;
}

static enum err use_directory_token(struct target *target, const char *directory,
                                    struct errmsg *detail)
{
    char path[FILE_PATH_BYTES_MAX];
    enum err e = file_path(path, detail, "%s/token", directory);
    return e == ERR_OK ? use_token_file(target, path, detail) : e;
}

static enum err find_token(const struct session *session, struct target *target,
                           const char *local_token, struct errmsg *detail)
{
    const struct options *options = &session->options;
    if (options_have(options, OPTION_TOKEN))
        return target_set_token(target, options->text[OPTION_TOKEN], detail);
    if (options_have(options, OPTION_TOKEN_FILE))
        return use_token_file(target, options->text[OPTION_TOKEN_FILE], detail);
    if (options_have(options, OPTION_DIR))
        return use_directory_token(target, options->text[OPTION_DIR], detail);
    if (environment("BRUSIO_TOKEN") != NULL)
        return target_set_token(target, environment("BRUSIO_TOKEN"), detail);
    if (environment("BRUSIO_DIR") != NULL)
        return use_directory_token(target, environment("BRUSIO_DIR"), detail);
    return local_token[0] != '\0' ? use_token_file(target, local_token, detail) : ERR_OK;
}

enum exit_code session_connect(struct session *session)
{
    struct target *target = memory_zeroed(1, sizeof *target);
    struct errmsg detail = {0};
    char local_token[FILE_PATH_BYTES_MAX] = "";
    enum err e = find_endpoints(session, target, local_token, &detail);
    if (e == ERR_OK)
        e = find_token(session, target, local_token, &detail);
    long timeout_ms = options_have(&session->options, OPTION_TIMEOUT)
                          ? (long)session->options.number[OPTION_TIMEOUT] * 1000
                          : REQUEST_TIMEOUT_MS;
    if (e == ERR_OK)
        e = client_init(&session->client, target, timeout_ms, &detail);
    free(target);
    return e == ERR_OK ? EXIT_CODE_OK : session_fail(session, e, &detail);
}

void session_release(struct session *session)
{
    client_release(&session->client);
}
