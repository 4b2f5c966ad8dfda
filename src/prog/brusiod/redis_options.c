#include "prog/brusiod/redis_options.h"

#include "base/integer.h"
#include "front/entry/unix_listener.h"
#include "front/resp/pubsub/topics.h"
#include "prog/brusiod/daemon_addresses.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { SOCKET_MODE_MAX = 0777 };

bool redis_options_take_socket(struct resp_settings *settings, const char *text)
{
    settings->socket_path = text;
    return (text[0] != '\0' && strlen(text) <= UNIX_LISTENER_PATH_BYTES_MAX) ||
           option_refuse("--redis-socket takes a path of 1 to 107 bytes", text);
}

bool redis_options_take_socket_mode(struct resp_settings *settings, const char *text)
{
    bool is_octal = text[0] != '\0' && text[strspn(text, "01234567")] == '\0';
    unsigned long mode = strtoul(text, NULL, 8);
    settings->socket_mode = (unsigned)mode;
    return (is_octal && mode <= SOCKET_MODE_MAX) ||
           option_refuse("--redis-socket-mode takes octal permissions up to 777, such as 770",
                         text);
}

bool redis_options_take_disabled(struct resp_settings *settings, const char *text)
{
    struct errmsg detail;
    return disabled_commands_add(&settings->disabled, text, &detail) == ERR_OK ||
           option_refuse("--redis-disabled-commands", detail.text);
}

bool redis_options_take_events(struct resp_settings *settings, const char *text)
{
    settings->keyspace_events = text;
    return topics_are_notices(slice_of_text(text)) ||
           option_refuse("--redis-keyspace-events takes the letters of Redis's "
                         "notify-keyspace-events, such as Ex",
                         text);
}

bool redis_options_take_slowlog_threshold(struct resp_settings *settings, const char *text)
{
    settings->has_slowlog_threshold = true;
    return (integer_read(slice_of_text(text), &settings->slowlog_threshold_us) &&
            settings->slowlog_threshold_us >= -1) ||
           option_refuse("--redis-slowlog-log-slower-than takes a number of microseconds, or -1",
                         text);
}

bool redis_options_take_save(struct resp_settings *settings, const char *text)
{
    return save_points_parse(slice_of_text(strcmp(text, "off") == 0 ? "" : text),
                             &settings->save_points) ||
           option_refuse("--redis-save takes pairs of seconds and changes, such as \"3600 1 300 "
                         "100\", or off",
                         text);
}

bool redis_options_take_snapshot_file(struct resp_settings *settings, const char *text,
                                      char path[PATH_MAX])
{
    bool is_relative = text[0] != '/';
    path[0] = '\0';
    if (is_relative && getcwd(path, PATH_MAX) == NULL)
        return option_refuse("--redis-snapshot-file needs an absolute path here", text);
    size_t length = strcmp(path, "/") == 0 ? 0 : strlen(path);
    length +=
        (size_t)snprintf(path + length, PATH_MAX - length, "%s%s", is_relative ? "/" : "", text);
    settings->snapshot_file = path;
    return (length < PATH_MAX && path[length - 1] != '/') ||
           option_refuse("--redis-snapshot-file takes the path of a file", text);
}

bool redis_options_agree(const struct resp_settings *settings, bool is_alone)
{
    if (settings->save_points.count > 0 && settings->snapshot_file == NULL)
        return option_refuse("missing option", "--redis-save requires --redis-snapshot-file");
    if (settings->snapshot_file != NULL && !is_alone)
        return option_refuse("conflicting options",
                             "--redis-snapshot-file is for a single node; copy a cluster with "
                             "`brusio backup` or `brusio export`");
    if (settings->needs_no_password && settings->password != NULL)
        return option_refuse("conflicting options",
                             "--redis-no-password would make the Redis password useless; remove "
                             "one of them");
    return true;
}

struct resp_server_config redis_options_configure(const struct daemon_options *options)
{
    return (struct resp_server_config){
        .listen_address = options->redis_listen,
        .cluster_address = options->redis_cluster_listen,
        .advertised_address = options->sentinel_advertised,
        .sentinel_address = options->sentinel_listen,
        .sentinel_advertised_address =
            options->sentinel_listen != NULL ? options->sentinel_port_reached : NULL,
        .is_sentinel_public = options->sentinel_public,
        .reports_replica = options->reports_replica,
        .sentinel_name = options->sentinel_name,
        .clients_max = options->redis_clients_max,
        .settings = options->redis,
        .token = options->token};
}
