#include "cli/container/entrypoint.h"

#include "base/address.h"
#include "base/byte_size.h"
#include "base/check.h"
#include "base/log.h"
#include "cli/container/admission.h"
#include "cli/container/first_import.h"
#include "cli/container/listeners.h"
#include "cli/container/programs.h"
#include "cli/container/redis_images.h"
#include "cli/container/supervisor.h"
#include "cli/session/node_settings.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define PEER_ADDRESS_ALONE "127.0.0.1:5100"
#define SAVE_POINTS_OF_REDIS "3600 1 300 100 60 10000"

enum { ADDED_WORDS_MAX = REDIS_OPTIONS_MAX + 32, LOG_FILE_MODE = 0666 };

struct entrypoint {
    bool has_redis_tag;
    const char *redis_candidates;
    cluster_probe *lacks_cluster;
    char redis_directory[FILE_PATH_BYTES_MAX];
    struct volumes volumes;
    struct redis_config config; // empty unless the command is one of Redis
    struct redis_service service;
    struct redis_record record;
    struct user_records users;
    char **daemon; // owned with its words: the command line of brusiod, which ends with NULL
    size_t daemon_count;
    bool has_own_options; // the command has options of brusiod
    bool is_alone;        // the settings name no other node
    bool is_supervised;
    bool is_for_valkey; // the command names that server
};

static void add_word(struct entrypoint *entry, const char *word)
{
    entry->daemon[entry->daemon_count++] = memory_copy(word, strlen(word) + 1);
}

static void add_setting(struct entrypoint *entry, const char *name, const char *value)
{
    add_word(entry, name);
    add_word(entry, value);
}

static void remove_word(struct entrypoint *entry, const char *word)
{
    size_t kept = 0;
    for (size_t i = 0; i < entry->daemon_count; i++) {
        char *found = entry->daemon[i];
        entry->daemon[i] = NULL;
        if (strcmp(found, word) == 0)
            free(found);
        else
            entry->daemon[kept++] = found;
    }
    entry->daemon_count = kept;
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
    bool is_redis = count > 0 && (is_server(command[0]) || is_config_file(command[0]) ||
                                  strcmp(command[0], "-") == 0);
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
    struct redis_config *config = &entry->config;
    enum err error = entry->has_redis_tag ? redis_images_add_defaults(config, detail) : ERR_OK;
    if (error == ERR_OK)
        error = redis_config_add_arguments(config, count, (const char *const *)words, detail);
    if (error == ERR_OK)
        error = redis_images_add_flags(config, entry->has_redis_tag, detail);
    return error == ERR_OK ? redis_config_finish(config, detail) : error;
}

// Without `dir`, Redis uses its working directory, or the one that its image configures.
static void find_redis_directory(struct entrypoint *entry)
{
    char found[FILE_PATH_BYTES_MAX];
    if (entry->config.directory[0] != '\0') {
        snprintf(found, sizeof found, "%s", entry->config.directory);
    } else {
        char candidates[FILE_PATH_BYTES_MAX];
        snprintf(candidates, sizeof candidates, "%s%s", entry->redis_candidates,
                 entry->has_redis_tag ? ":." : "");
        volumes_find_redis(candidates, found);
    }
    if (realpath(found, entry->redis_directory) == NULL)
        memcpy(entry->redis_directory, found, sizeof found);
}

static void log_each_line(struct slice lines)
{
    for (const uint8_t *end; lines.length > 0 && (end = memchr(lines.bytes, '\n', lines.length));) {
        size_t length = (size_t)(end - lines.bytes);
        log_line(LOG_WARNING, "%.*s", (int)length, (const char *)lines.bytes);
        lines = slice_of(end + 1, lines.length - length - 1);
    }
}

static enum err translate(struct entrypoint *entry, struct errmsg *detail)
{
    struct redis_service *service = &entry->service;
    find_redis_directory(entry);
    redis_service_translate(&entry->config, entry->redis_directory, service);
    if (service->refusals.length > 0) {
        fwrite(service->refusals.bytes, 1, service->refusals.length, stderr);
        return errmsg_set(detail, ERR_INVALID, "change or remove the Redis settings above");
    }
    // Bitnami's images turn the append-only file on in a configuration file of their own.
    if (redis_config_find(&entry->config, "appendonly") == NULL)
        service->files.is_append_only = strstr(entry->redis_directory, "/bitnami/") != NULL;
    if (service->ignored.length > 0)
        log_line(LOG_INFO, "Brusio does not need these Redis settings: %.*s",
                 (int)service->ignored.length, (const char *)service->ignored.bytes);
    log_each_line(buf_slice(&service->warnings));
    for (size_t i = 0; i < service->option_count; i++)
        add_word(entry, service->options[i]);
    if (service->addresses[0] != '\0') {
        struct buf addresses;
        buf_init(&addresses, SIZE_MAX);
        listeners_select(service->addresses, &addresses);
        add_setting(entry, "--redis", (const char *)addresses.bytes);
        buf_release(&addresses);
    }
    return ERR_OK;
}

// --- the settings of the node

static bool is_alone(const struct settings *settings)
{
    static const enum setting_id of_clusters[] = {SETTING_LISTEN, SETTING_ADVERTISE_PEER,
                                                  SETTING_JOIN,   SETTING_PEER,
                                                  SETTING_GUEST,  SETTING_BEACON};
    for (size_t i = 0; i < sizeof of_clusters / sizeof *of_clusters; i++)
        if (settings_mention(settings, of_clusters[i]))
            return false;
    return true;
}

// The tag changes nothing for a member of a larger cluster.
static bool is_under_tag(const struct entrypoint *entry)
{
    return entry->has_redis_tag && entry->is_alone;
}

// Returns the addresses of the Redis port, or NULL. Options of brusiod for a cluster describe the
// whole node, so they get no such port unasked.
static const char *find_redis_port(const struct entrypoint *entry, const struct settings *settings)
{
    bool is_member =
        !settings_mention(settings, SETTING_PEER) && !settings_mention(settings, SETTING_GUEST);
    if (settings_mention(settings, SETTING_REDIS))
        return settings_value(settings, SETTING_REDIS);
    return is_member && !entry->service.has_no_port && (entry->is_alone || !entry->has_own_options)
               ? ":6379"
               : NULL;
}

// Under the tag, /etc/brusio/brusiod.conf is a link to this file, so that the command line finds
// the node.
static enum err publish_http_address(const struct entrypoint *entry,
                                     const struct settings *settings, const char *address,
                                     struct errmsg *detail)
{
    const char *certificate = settings_value(settings, SETTING_HTTPS_CERTIFICATE);
    char path[FILE_PATH_BYTES_MAX];
    struct buf text;
    CHECK(setenv("BRUSIOD_HTTP", address, true) == 0);
    buf_init(&text, SIZE_MAX);
    buf_append_format(&text, "http = %s\n", address);
    if (certificate != NULL)
        buf_append_format(&text, "https-certificate = %s\n", certificate);
    enum err error = file_path(path, detail, "%s/address.conf", entry->volumes.own);
    if (error == ERR_OK)
        error = file_write(path, buf_slice(&text), S_IRUSR | S_IWUSR, detail);
    buf_release(&text);
    return error;
}

// With --join, a node ignores --init if it has a cluster. A node that keeps a snapshot file cannot
// have --join, so it gets --init only while it needs it.
static void add_own_cluster(struct entrypoint *entry, const struct settings *settings,
                            const char *peer)
{
    add_setting(entry, "--listen", peer);
    if (!entry->is_supervised) {
        add_setting(entry, "--join", peer);
        if (!settings_mention(settings, SETTING_INIT))
            add_word(entry, "--init");
        return;
    }
    remove_word(entry, "--init");
    CHECK(setenv("BRUSIOD_INIT", entry->lacks_cluster(entry->volumes.node) ? "yes" : "no", true) ==
          0);
}

// Redis has no further ports, so under the tag the node's must be neither reachable nor in the way
// of a program that shares the network. A new peer address delays the start by a change of the
// cluster map, so the last one is preferred.
static enum err choose_private_ports(const struct entrypoint *entry,
                                     char http[LOOPBACK_ADDRESS_BYTES],
                                     char peer[LOOPBACK_ADDRESS_BYTES], struct errmsg *detail)
{
    char path[FILE_PATH_BYTES_MAX];
    char last[SECRET_BYTES_MAX];
    enum err error = file_path(path, detail, "%s/peer-address", entry->volumes.home);
    if (error != ERR_OK)
        return error;
    uint16_t last_port = file_read_secret(last, path, NULL) == ERR_OK ? address_port(last) : 0;
    error = listeners_find_free_pair(last_port, http, peer, detail);
    return error == ERR_OK && address_port(peer) != last_port
               ? file_write(path, slice_of_text(peer), S_IRUSR | S_IWUSR, detail)
               : error;
}

static enum err add_addresses(struct entrypoint *entry, const struct settings *settings,
                              struct errmsg *detail)
{
    const char *redis = find_redis_port(entry, settings);
    const char *chosen_http = settings_value(settings, SETTING_HTTP);
    char http[LOOPBACK_ADDRESS_BYTES] = ":5000";
    char peer[LOOPBACK_ADDRESS_BYTES] = PEER_ADDRESS_ALONE;
    enum err error = is_under_tag(entry) ? choose_private_ports(entry, http, peer, detail) : ERR_OK;
    if (error == ERR_OK && entry->has_redis_tag)
        error =
            publish_http_address(entry, settings, chosen_http != NULL ? chosen_http : http, detail);
    if (redis != NULL && !settings_mention(settings, SETTING_REDIS))
        add_setting(entry, "--redis", redis);
    if (entry->is_alone)
        add_own_cluster(entry, settings, peer);
    return error;
}

static void add_durability(struct entrypoint *entry, const struct settings *settings)
{
    if (!is_under_tag(entry) || !entry->service.accepts_lost_second ||
        settings_mention(settings, SETTING_DURABILITY))
        return;
    add_setting(entry, "--durability", "interval");
    log_line(LOG_INFO, "the Redis settings select the durability 'interval': keys survive a "
                       "restart, but a power loss can lose the writes of the last second");
}

// With `appendonly yes`, the snapshots stand in for that file, so the tag always writes them.
static void add_save_points(struct entrypoint *entry)
{
    struct redis_service *service = &entry->service;
    bool needs_defaults =
        is_under_tag(entry) && (!service->sets_save_points || service->files.is_append_only);
    if (service->save_points.length == 0)
        buf_append_format(&service->save_points, needs_defaults ? SAVE_POINTS_OF_REDIS : "off");
    buf_append_u8(&service->save_points, 0);
    add_setting(entry, "--redis-save", (const char *)service->save_points.bytes);
}

static enum err add_snapshots(struct entrypoint *entry, const struct settings *settings,
                              struct errmsg *detail)
{
    char path[FILE_PATH_BYTES_MAX];
    enum err error =
        file_path(path, detail, "%s/%s", entry->redis_directory, entry->service.files.snapshot);
    if (error != ERR_OK || settings_mention(settings, SETTING_REDIS_SNAPSHOT_FILE))
        return error;
    if (access(entry->redis_directory, W_OK) != 0) {
        log_line(LOG_WARNING, "cannot write %s, so SAVE is disabled: %s", path, strerror(errno));
        return ERR_OK;
    }
    add_setting(entry, "--redis-snapshot-file", path);
    if (!settings_mention(settings, SETTING_REDIS_SNAPSHOT_FORMAT))
        add_setting(entry, "--redis-snapshot-format",
                    entry->record.server[0] != '\0' ? entry->record.server
                    : entry->is_for_valkey          ? "valkey"
                                                    : "redis");
    if (!settings_mention(settings, SETTING_REDIS_SAVE))
        add_save_points(entry);
    return ERR_OK;
}

static enum err add_password(struct entrypoint *entry, struct errmsg *detail)
{
    char path[FILE_PATH_BYTES_MAX];
    enum err error = file_path(path, detail, "%s/redis-password", entry->volumes.home);
    if (error != ERR_OK || entry->service.password == NULL)
        return error == ERR_OK ? file_remove_tree(path, detail) : error;
    add_setting(entry, "--redis-password-file", path);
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

static enum err add_admission(struct entrypoint *entry, const struct settings *settings,
                              struct errmsg *detail)
{
    enum admission admission;
    enum err error = admission_decide(&entry->service, settings, &entry->volumes,
                                      is_under_tag(entry), &admission, detail);
    if (error == ERR_OK && admission != ADMIT_AS_SET)
        add_word(entry, "--redis-no-password");
    if (error == ERR_OK && admission == ADMIT_LOCAL)
        add_word(entry, "--redis-protected-mode");
    if (error == ERR_OK && admission == ADMIT_PRIVATE &&
        !settings_mention(settings, SETTING_REDIS_PRIVATE_ONLY))
        add_word(entry, "--redis-private-only");
    if (is_under_tag(entry) && !settings_mention(settings, SETTING_REDIS_OPEN_SHUTDOWN))
        add_word(entry, "--redis-open-shutdown");
    return error == ERR_OK ? add_password(entry, detail) : error;
}

static enum err redirect_log(const struct entrypoint *entry, struct errmsg *detail)
{
    const char *name = entry->service.log_file;
    char path[FILE_PATH_BYTES_MAX];
    enum err error = name[0] == '/'
                         ? file_path(path, detail, "%s", name)
                         : file_path(path, detail, "%s/%s", entry->redis_directory, name);
    if (error != ERR_OK)
        return error;
    int file = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, LOG_FILE_MODE);
    if (file < 0)
        return errmsg_set(detail, ERR_IO, "cannot open the log file %.300s: %s", path,
                          strerror(errno));
    log_line(LOG_INFO, "the log continues in %s", path);
    CHECK(dup2(file, STDERR_FILENO) == STDERR_FILENO);
    close(file);
    return ERR_OK;
}

// --- the files of the node

static enum err check_stray_files(const struct entrypoint *entry, struct errmsg *detail)
{
    char directory[FILE_PATH_BYTES_MAX];
    struct errmsg advice;
    if (!entry->is_alone || redis_config_find(&entry->config, "dir") != NULL ||
        !volumes_find_stray_files(&entry->volumes, directory))
        return ERR_OK;
    enum err error = errmsg_set(&advice, ERR_INVALID,
                                "the volume at %.100s has files of Redis, but the node does not "
                                "use it. To import them, pass '--dir %.100s'. To start without "
                                "them, pass '--dir %.100s'",
                                directory, directory, entry->redis_directory);
    if (is_under_tag(entry))
        return errmsg_set(detail, error, "%s", advice.text);
    log_line(LOG_WARNING, "%s", advice.text);
    return ERR_OK;
}

static void describe_node(const struct entrypoint *entry, const struct settings *settings,
                          struct first_import *import)
{
    const char *limit = settings_value(settings, SETTING_REDIS_MAXMEMORY);
    import->loading.addresses = find_redis_port(entry, settings);
    import->loading.socket = settings_value(settings, SETTING_REDIS_SOCKET);
    if (limit == NULL || !byte_size_parse(slice_of_text(limit), &import->limit_bytes))
        import->limit_bytes = 0;
}

// Either root or the node's user may be unable to read the files of Redis, so both try.
static enum err prepare_volumes(struct entrypoint *entry, struct first_import *import,
                                struct errmsg *detail)
{
    struct volumes *volumes = &entry->volumes;
    enum err error = first_import_open(import, volumes->redis, volumes->files, detail);
    bool is_denied = import->open_errno == EACCES;
    if (error == ERR_OK)
        error = volumes_prepare(volumes, detail);
    if (error != ERR_OK || !is_denied)
        return error;
    first_import_release(import);
    return first_import_open(import, volumes->redis, volumes->files, detail);
}

static enum err prepare_users(struct entrypoint *entry, struct first_import *import,
                              struct errmsg *detail)
{
    struct slice users = buf_slice(&entry->service.users);
    if (!entry->is_supervised && users.length > 0)
        return errmsg_set(detail, ERR_INVALID,
                          "only a single node takes over the users of Redis by itself; remove "
                          "them, and run 'brusio import --users FILE' once the cluster has formed");
    if (!entry->is_supervised)
        return ERR_OK;
    enum err error = user_records_prepare(&entry->users, entry->volumes.home, users,
                                          !volumes_is_used(entry->volumes.node), detail);
    import->users_path = entry->users.is_pending ? entry->users.pending_path : NULL;
    return error;
}

// The records come before the import, which creates the node.
static enum err prepare_files(struct entrypoint *entry, const struct settings *settings,
                              struct errmsg *detail)
{
    struct volumes *volumes = &entry->volumes;
    struct first_import import;
    enum err error = prepare_volumes(entry, &import, detail);
    entry->is_supervised = entry->is_alone && volumes->replaces_redis;
    if (error == ERR_OK)
        error = check_stray_files(entry, detail);
    if (error == ERR_OK && entry->is_supervised)
        error = redis_record_open(&entry->record, volumes->files, volumes, detail);
    if (error == ERR_OK)
        error = add_admission(entry, settings, detail);
    if (error == ERR_OK)
        error = prepare_users(entry, &import, detail);
    describe_node(entry, settings, &import);
    if (error == ERR_OK)
        error = first_import_run(&import, volumes, entry->is_alone, detail);
    first_import_release(&import);
    return error;
}

static enum err prepare_with_settings(struct entrypoint *entry, const struct settings *settings,
                                      struct errmsg *detail)
{
    struct volumes *volumes = &entry->volumes;
    const char *data = settings_value(settings, SETTING_DATA);
    entry->is_alone = is_alone(settings);
    volumes->replaces_redis |= is_under_tag(entry);
    enum err error = data != NULL ? file_path(volumes->node, detail, "%s", data)
                                  : file_path(volumes->node, detail, "%s/node", volumes->own);
    if (error == ERR_OK)
        error = prepare_files(entry, settings, detail);
    if (error == ERR_OK)
        error = reset_dropped_limits(entry, detail);
    if (error == ERR_OK && entry->is_supervised)
        error = add_snapshots(entry, settings, detail);
    if (error == ERR_OK)
        error = add_addresses(entry, settings, detail);
    if (error != ERR_OK)
        return error;
    add_setting(entry, "--data", volumes->node);
    add_durability(entry, settings);
    return entry->service.log_file != NULL ? redirect_log(entry, detail) : ERR_OK;
}

// Relative paths are in the image's volume for brusiod.
static enum err prepare_node(struct entrypoint *entry, struct errmsg *detail)
{
    (void)!chdir(entry->volumes.own); // volumes_prepare reports a directory that cannot be used
    struct settings *settings = node_settings_read((int)entry->daemon_count, entry->daemon);
    if (settings == NULL)
        return errmsg_set(detail, ERR_INVALID, "correct the settings above");
    enum err error = prepare_with_settings(entry, settings, detail);
    node_settings_free(settings);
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
    entry->is_for_valkey = first == 1 && strstr(command[0], "valkey-server") != NULL;
    entry->has_own_options = entry->daemon_count > 1;
    entry->volumes.replaces_redis = is_redis && count > 0;
    enum err error =
        is_redis || entry->has_redis_tag
            ? read_redis_command(entry, is_redis ? count - first : 0, command + first, detail)
            : ERR_OK;
    if (error == ERR_OK)
        error = translate(entry, detail);
    return error == ERR_OK ? prepare_node(entry, detail) : error;
}

// The first process of a container gets only the signals that it handles.
static void exit_on_signal(int number)
{
    _exit(STATUS_OF_SIGNAL + number);
}

static int run_node(struct entrypoint *entry, size_t count, char *const *command)
{
    struct errmsg detail = {""};
    enum err error = prepare(entry, count, command, &detail);
    if (error != ERR_OK) {
        log_line(LOG_ERROR, "cannot start: %s", detail.text);
        return error == ERR_INVALID ? EXIT_CODE_USAGE : EXIT_CODE_FAILED;
    }
    if (!entry->is_supervised && entry->service.time_limit != NULL)
        log_line(LOG_WARNING,
                 "'lua-time-limit' applies only to a single node; run 'brusio time-limit %s'",
                 entry->service.time_limit);
    if (!entry->is_supervised)
        return (int)programs_replace_process(entry->daemon);
    // The command may have a password, which `ps` would show for as long as this process runs.
    for (size_t i = 0; i < count; i++)
        explicit_bzero(command[i], strlen(command[i]));
    return supervisor_run(entry->daemon, &entry->record, entry->service.time_limit, &entry->users,
                          entry->volumes.home);
}

int entrypoint_run(size_t count, char **arguments, cluster_probe *lacks_cluster)
{
    CHECK(count >= 2);
    const char *tag = getenv("BRUSIO_REPLACES_REDIS");
    struct entrypoint entry = {.has_redis_tag = tag != NULL && strcmp(tag, "yes") == 0,
                               .redis_candidates = arguments[1],
                               .lacks_cluster = lacks_cluster};
    char **command = arguments + 2;
    count -= 2;
    if (count > 0 && command[0][0] != '-' && strcmp(command[0], "brusiod") != 0 &&
        !is_for_redis(count, command))
        return (int)programs_replace_process(command);
    umask(S_IRWXG | S_IRWXO);
    signal(SIGTERM, exit_on_signal);
    signal(SIGINT, exit_on_signal);
    entry.volumes = (struct volumes){.own = arguments[0],
                                     .redis = entry.redis_directory,
                                     .files = &entry.service.files,
                                     .user = entry.has_redis_tag ? "redis" : "brusio"};
    entry.daemon = memory_zeroed(count + ADDED_WORDS_MAX, sizeof *entry.daemon);
    int status = run_node(&entry, count, command);
    for (size_t i = 0; i < entry.daemon_count; i++)
        free(entry.daemon[i]);
    free(entry.daemon);
    redis_record_release(&entry.record);
    redis_service_release(&entry.service);
    redis_config_release(&entry.config);
    return status;
}
