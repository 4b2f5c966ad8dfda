#include "cli/container/entrypoint.h"

#include "base/check.h"
#include "base/log.h"
#include "cli/container/first_import.h"
#include "cli/session/node_settings.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define PEER_ADDRESS_ALONE "127.0.0.1:5100"

enum { ADDED_OPTIONS_MAX = REDIS_OPTIONS_MAX + 8, STATUS_OF_SIGNAL = 128 };

struct entrypoint {
    struct volumes volumes;
    struct redis_config config; // empty unless the command is one of Redis
    struct redis_service service;
    char **daemon; // owned with its words: the command line of brusiod, which ends with NULL
    size_t daemon_count;
    bool has_own_options; // the command has options of brusiod
};

static void add_word(struct entrypoint *entry, const char *word)
{
    entry->daemon[entry->daemon_count++] = memory_copy(word, strlen(word) + 1);
}

static void add_entrypoint_option(struct entrypoint *entry, const char *name, const char *value)
{
    add_word(entry, name);
    add_word(entry, value);
}

// --- the container's command

static bool is_server(const char *program)
{
    const char *slash = strrchr(program, '/');
    const char *name = slash != NULL ? slash + 1 : program;
    return strcmp(name, "redis-server") == 0 || strcmp(name, "valkey-server") == 0;
}

static bool is_config_file(const char *word)
{
    const char *extension = strrchr(word, '.');
    return extension != NULL && strcmp(extension, ".conf") == 0 && word[0] != '-';
}

static bool is_for_redis(size_t count, char *const *command)
{
    bool is_redis = count > 0 && (is_server(command[0]) || is_config_file(command[0]));
    for (size_t i = 0; i < count && command[0][0] == '-'; i++)
        is_redis |= redis_service_owns_option(command[i]);
    return is_redis;
}

// Returns the option of brusiod that answers such a request, or NULL.
static const char *find_question(size_t count, char *const *command)
{
    static const char *const questions[][2] = {{"--version", "--version"},
                                               {"-v", "--version"},
                                               {"--help", "--help"},
                                               {"-h", "--help"},
                                               {"--manual", "--manual"}};
    for (size_t i = 0; count == 1 && i < sizeof questions / sizeof *questions; i++)
        if (strcmp(command[0], questions[i][0]) == 0)
            return questions[i][1];
    return NULL;
}

static enum err read_redis_command(struct entrypoint *entry, size_t count, char *const *words,
                                   struct errmsg *detail)
{
    const char *flags = getenv("VALKEY_EXTRA_FLAGS"); // the image of Valkey appends these
    enum err error =
        redis_config_add_arguments(&entry->config, count, (const char *const *)words, detail);
    return error == ERR_OK && flags != NULL ? redis_config_add_flags(&entry->config, flags, detail)
                                            : error;
}

static enum err translate(struct entrypoint *entry, struct errmsg *detail)
{
    struct redis_service *service = &entry->service;
    redis_service_translate(&entry->config, service);
    if (service->refusals.length > 0) {
        fwrite(service->refusals.bytes, 1, service->refusals.length, stderr);
        return errmsg_set(detail, ERR_INVALID, "change or remove the Redis settings above");
    }
    if (service->needless.length > 0)
        log_line(LOG_INFO,
                 "Brusio stores every write, and does not need these Redis settings: %.*s",
                 (int)service->needless.length, (const char *)service->needless.bytes);
    for (size_t i = 0; i < service->option_count; i++)
        add_word(entry, service->options[i]);
    return ERR_OK;
}

// --- the settings of the node

static bool is_alone(const struct settings *settings)
{
    static const enum node_setting of_clusters[] = {NODE_LISTEN, NODE_ADVERTISE_PEER, NODE_JOIN,
                                                    NODE_PEER,   NODE_GUEST,          NODE_BEACON};
    for (size_t i = 0; i < sizeof of_clusters / sizeof *of_clusters; i++)
        if (settings_mention(settings, of_clusters[i]))
            return false;
    return true;
}

// Options of brusiod for a cluster describe the whole node, so they get no Redis port unasked.
static void add_defaults(struct entrypoint *entry, const struct settings *settings)
{
    bool is_member =
        !settings_mention(settings, NODE_PEER) && !settings_mention(settings, NODE_GUEST);
    if (!settings_mention(settings, NODE_REDIS) && is_member &&
        (is_alone(settings) || !entry->has_own_options))
        add_entrypoint_option(entry, "--redis", ":6379");
    if (!is_alone(settings))
        return;
    add_entrypoint_option(entry, "--listen", PEER_ADDRESS_ALONE);
    add_entrypoint_option(entry, "--join", PEER_ADDRESS_ALONE);
    if (!settings_mention(settings, NODE_INIT))
        add_word(entry, "--init");
}

static enum err add_password(struct entrypoint *entry, struct errmsg *detail)
{
    char path[FILE_PATH_BYTES_MAX];
    enum err error = file_path(path, detail, "%s/redis-password", entry->volumes.home);
    if (error != ERR_OK || entry->service.password == NULL)
        return error == ERR_OK ? file_remove_tree(path, detail) : error;
    add_entrypoint_option(entry, "--redis-password-file", path);
    return file_write(path, slice_of_text(entry->service.password), S_IRUSR | S_IWUSR, detail);
}

// The cluster stores its size limits, whereas Redis forgets one that is no longer configured. Once
// a Redis command has set a limit, the variables therefore reset what later commands leave out.
static enum err reset_dropped_limits(const struct entrypoint *entry, struct errmsg *detail)
{
    char path[FILE_PATH_BYTES_MAX];
    enum err error = file_path(path, detail, "%s/redis-maxmemory-was-set", entry->volumes.home);
    if (error == ERR_OK && entry->service.sets_limit)
        error = file_write(path, slice_of_text(""), S_IRUSR | S_IWUSR, detail);
    if (error == ERR_OK && access(path, F_OK) == 0) {
        CHECK(setenv("BRUSIOD_REDIS_MAXMEMORY", "0", false) == 0);
        CHECK(setenv("BRUSIOD_REDIS_MAXMEMORY_POLICY", "noeviction", false) == 0);
    }
    return error;
}

static enum err prepare_files(struct entrypoint *entry, const struct settings *settings,
                              struct errmsg *detail)
{
    struct volumes *volumes = &entry->volumes;
    struct first_import import;
    const char *data = settings_value(settings, NODE_DATA);
    enum err error = first_import_open(&import, volumes->redis, &entry->service.files, detail);
    if (error == ERR_OK)
        error = data != NULL ? file_path(volumes->node, detail, "%s", data)
                             : file_path(volumes->node, detail, "%s/node", volumes->own);
    if (error == ERR_OK)
        error = volumes_prepare(volumes, detail);
    if (error == ERR_OK)
        error = first_import_run(&import, volumes, is_alone(settings), detail);
    first_import_release(&import);
    if (error == ERR_OK)
        error = add_password(entry, detail);
    if (error == ERR_OK)
        error = reset_dropped_limits(entry, detail);
    add_entrypoint_option(entry, "--data", volumes->node);
    return error;
}

// Relative paths are in the working directory for Redis, and in the image's volume for brusiod.
static enum err prepare_node(struct entrypoint *entry, struct errmsg *detail)
{
    const char *named = entry->service.files.directory;
    char *redis_directory = named != NULL ? realpath(named, NULL) : NULL;
    if (named != NULL)
        entry->volumes.redis = redis_directory != NULL ? redis_directory : named;
    (void)!chdir(entry->volumes.own); // volumes_prepare reports a directory that cannot be used
    struct settings *settings = node_settings_read((int)entry->daemon_count, entry->daemon);
    enum err error = settings != NULL
                         ? prepare_files(entry, settings, detail)
                         : errmsg_set(detail, ERR_INVALID, "correct the settings above");
    if (settings != NULL) {
        add_defaults(entry, settings);
        node_settings_free(settings);
    }
    free(redis_directory);
    return error;
}

static enum err prepare(struct entrypoint *entry, size_t count, char *const *command,
                        struct errmsg *detail)
{
    bool is_redis = count == 0 || is_for_redis(count, command);
    size_t first = count > 0 && (is_server(command[0]) || strcmp(command[0], "brusiod") == 0);
    const char *question = find_question(count - first, command + first);
    add_word(entry, "brusiod");
    if (question != NULL) {
        add_word(entry, question);
        return ERR_OK;
    }
    for (size_t i = first; i < count && !is_redis; i++)
        add_word(entry, command[i]);
    entry->has_own_options = entry->daemon_count > 1;
    enum err error =
        is_redis ? read_redis_command(entry, count - first, command + first, detail) : ERR_OK;
    if (error == ERR_OK)
        error = translate(entry, detail);
    return error == ERR_OK ? prepare_node(entry, detail) : error;
}

// The first process of a container gets only the signals that it handles.
static void exit_on_signal(int number)
{
    _exit(STATUS_OF_SIGNAL + number);
}

static enum exit_code replace_process(char *const *arguments)
{
    execvp(arguments[0], arguments);
    log_line(LOG_ERROR, "cannot run %s: %s", arguments[0], strerror(errno));
    return EXIT_CODE_FAILED;
}

enum exit_code entrypoint_run(size_t count, char **arguments)
{
    CHECK(count >= 2);
    struct entrypoint entry = {.volumes = {.own = arguments[0], .redis = arguments[1]}};
    struct errmsg detail = {""};
    char **command = arguments + 2;
    count -= 2;
    if (count > 0 && command[0][0] != '-' && strcmp(command[0], "brusiod") != 0 &&
        !is_for_redis(count, command))
        return replace_process(command);
    umask(S_IRWXG | S_IRWXO);
    signal(SIGTERM, exit_on_signal);
    signal(SIGINT, exit_on_signal);
    entry.daemon = memory_zeroed(count + (size_t)2 * ADDED_OPTIONS_MAX, sizeof *entry.daemon);
    enum err error = prepare(&entry, count, command, &detail);
    enum exit_code code = error == ERR_INVALID ? EXIT_CODE_USAGE : EXIT_CODE_FAILED;
    if (error == ERR_OK)
        code = replace_process(entry.daemon);
    else
        log_line(LOG_ERROR, "cannot start: %s", detail.text);
    for (size_t i = 0; i < entry.daemon_count; i++)
        free(entry.daemon[i]);
    free(entry.daemon);
    redis_service_release(&entry.service);
    redis_config_release(&entry.config);
    return code;
}
