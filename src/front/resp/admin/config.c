// CONFIG, with the settings that Redis clients and tools ask for.
#include "base/address.h"
#include "base/byte_size.h"
#include "base/check.h"
#include "base/glob.h"
#include "base/integer.h"
#include "base/text.h"
#include "core/command/help.h"
#include "front/resp/admin/database_limit.h"
#include "front/resp/connection/client_limit.h"
#include "front/resp/keys/new_database.h"
#include "front/resp/pubsub/topics.h"
#include "front/resp/pubsub/tracking.h"
#include "front/resp/stats/slowlog.h"
#include "front/resp/stats/stats.h"

#include <inttypes.h>
#include <stdio.h>
#include <strings.h>

enum { SETTING_BYTES_MAX = 8 << 10, CONFIG_QUOTED_BYTES_MAX = 128 };

enum setting {
    APPENDONLY,
    BIND,
    BUSY_REPLY_THRESHOLD,
    CLUSTER_ENABLED,
    DATABASES,
    DBFILENAME,
    SNAPSHOT_DIRECTORY,
    LUA_TIME_LIMIT,
    MAXCLIENTS,
    MAXMEMORY,
    MAXMEMORY_POLICY,
    NOTIFY_KEYSPACE_EVENTS,
    TCP_PORT,
    PROTECTED_MODE,
    PROTO_MAX_BULK_LEN,
    SAVE,
    SLOWLOG_THRESHOLD,
    SLOWLOG_LENGTH,
    TIMEOUT,
    TRACKED_KEYS,
    UNIXSOCKET,
    UNIXSOCKETPERM,
    SETTINGS
};

static const char *const names[SETTINGS] = {
    [APPENDONLY] = "appendonly",
    [BIND] = "bind",
    [BUSY_REPLY_THRESHOLD] = "busy-reply-threshold",
    [CLUSTER_ENABLED] = "cluster-enabled",
    [DATABASES] = "databases",
    [DBFILENAME] = "dbfilename",
    [SNAPSHOT_DIRECTORY] = "dir",
    [LUA_TIME_LIMIT] = "lua-time-limit",
    [MAXCLIENTS] = "maxclients",
    [MAXMEMORY] = "maxmemory",
    [MAXMEMORY_POLICY] = "maxmemory-policy",
    [NOTIFY_KEYSPACE_EVENTS] = "notify-keyspace-events",
    [TCP_PORT] = "port",
    [PROTECTED_MODE] = "protected-mode",
    [PROTO_MAX_BULK_LEN] = "proto-max-bulk-len",
    [SAVE] = "save",
    [SLOWLOG_THRESHOLD] = "slowlog-log-slower-than",
    [SLOWLOG_LENGTH] = "slowlog-max-len",
    [TIMEOUT] = "timeout",
    [TRACKED_KEYS] = "tracking-table-max-keys",
    [UNIXSOCKET] = "unixsocket",
    [UNIXSOCKETPERM] = "unixsocketperm",
};

// --- the current values

static bool has_setting(const struct client *client, enum setting setting)
{
    return client->resp->settings.snapshot_file != NULL ||
           (setting != DBFILENAME && setting != SNAPSHOT_DIRECTORY);
}

// Appends the hosts of the comma-separated `addresses`, which may be NULL.
static void append_bound_hosts(struct buf *out, const char *addresses)
{
    for (const char *at = addresses; at != NULL;) {
        char address[ADDRESS_BYTES_MAX + 1];
        size_t length = strcspn(at, ",");
        snprintf(address, sizeof address, "%.*s", (int)length, at);
        struct slice host = address_host(address);
        if (at != addresses)
            buf_append_u8(out, ' ');
        buf_append_slice(out, host.length > 0 ? host : slice_of_text("*"));
        at = at[length] == ',' ? at + length + 1 : NULL;
    }
}

static void append_directory_of(struct buf *out, const char *absolute_path)
{
    size_t length = (size_t)(strrchr(absolute_path, '/') - absolute_path);
    buf_append(out, absolute_path, length > 0 ? length : 1);
}

// Subscribers of notification channels get these events whatever the setting. Spring tries to
// enable those that are not reported, and does not start if its token may not.
static const char *reported_notices(const struct client *client)
{
    const char *notices = client->resp->topics->notices;
    if (role_includes(client->access.permit.role, ROLE_ADMIN))
        return notices;
    return strchr(notices, 'n') != NULL ? "AKEn" : "AKE";
}

// Returns NULL if the value is not a fixed text.
static const char *setting_text(const struct client *client, enum setting setting)
{
    const struct resp_settings *settings = &client->resp->settings;
    switch (setting) {
    case APPENDONLY:
        return "yes";
    case CLUSTER_ENABLED:
        return client_finds_nodes(client) ? "yes" : "no";
    case DBFILENAME:
        return strrchr(settings->snapshot_file, '/') + 1;
    case MAXMEMORY_POLICY:
        return eviction_policy_names[database_limit_get(client).eviction];
    case NOTIFY_KEYSPACE_EVENTS:
        return reported_notices(client);
    case PROTECTED_MODE:
        return settings->is_protected ? "yes" : "no";
    case UNIXSOCKET:
        return settings->socket_path != NULL ? settings->socket_path : "";
    default:
        return NULL;
    }
}

static int64_t setting_number(const struct client *client, enum setting setting)
{
    const struct resp *resp = client->resp;
    const struct cluster_map *map = host_map(resp->host);
    switch (setting) {
    case BUSY_REPLY_THRESHOLD:
    case LUA_TIME_LIMIT:
        return map == NULL ? TIME_LIMIT_MS_DEFAULT : cluster_map_time_limit_ms(map);
    case DATABASES:
        if (resp->settings.databases > 0)
            return resp->settings.databases;
        return map == NULL ? DATABASES_BUILT_IN : database_count(map);
    case MAXCLIENTS:
        return resp->clients_max;
    case MAXMEMORY:
        return (int64_t)database_limit_get(client).size_limit_bytes;
    case TCP_PORT:
        return resp->ports[client->port].port;
    case PROTO_MAX_BULK_LEN:
        return (int64_t)client->reader.bytes_max;
    case SLOWLOG_THRESHOLD:
        return resp->slowlog->threshold_us;
    case SLOWLOG_LENGTH:
        return resp->slowlog->length_max;
    case TIMEOUT:
        return resp->settings.idle_timeout_s;
    default:
        CHECK(setting == TRACKED_KEYS);
        return resp->tracker->keys_max;
    }
}

// The caller releases the result.
static struct buf format_setting(const struct client *client, enum setting setting)
{
    const char *text = setting_text(client, setting);
    struct buf value;
    buf_init(&value, SETTING_BYTES_MAX);
    if (text != NULL)
        buf_append_slice(&value, slice_of_text(text));
    else if (setting == BIND)
        append_bound_hosts(&value, client->resp->listen_addresses);
    else if (setting == SAVE)
        save_points_append(&value, &client->resp->settings.save_points);
    else if (setting == SNAPSHOT_DIRECTORY)
        append_directory_of(&value, client->resp->settings.snapshot_file);
    else if (setting == UNIXSOCKETPERM)
        buf_append_format(&value, "%o", client->resp->settings.socket_mode);
    else
        buf_append_format(&value, "%" PRId64, setting_number(client, setting));
    return value;
}

// --- CONFIG GET

// Sets the names under which the matching settings are reported. Like Redis, the reply repeats the
// spelling of a name that is not a pattern.
static void find_matches(struct slice pattern, struct slice asked[SETTINGS])
{
    struct buf lower;
    buf_init(&lower, pattern.length);
    for (size_t i = 0; i < pattern.length; i++)
        buf_append_u8(&lower, text_lower(pattern.bytes[i]));
    for (int i = 0; i < SETTINGS; i++)
        if (asked[i].length == 0 && glob_matches(buf_slice(&lower), slice_of_text(names[i])))
            asked[i] = argument_is(pattern, names[i]) ? pattern : slice_of_text(names[i]);
    buf_release(&lower);
}

static void config_get(struct client *client)
{
    struct slice asked[SETTINGS] = {0};
    size_t mark = writer_mark(&client->out);
    size_t count = 0;
    for (size_t i = 2; i < client_argument_count(client); i++)
        find_matches(client_argument(client, i), asked);
    for (enum setting setting = 0; setting < SETTINGS; setting++) {
        if (asked[setting].length == 0 || !has_setting(client, setting))
            continue;
        struct buf value = format_setting(client, setting);
        writer_bytes(&client->out, asked[setting]);
        writer_bytes(&client->out, buf_slice(&value));
        buf_release(&value);
        count++;
    }
    writer_map_at(&client->out, mark, count);
}

// --- CONFIG SET, which changes all of its settings or none

struct changes {
    bool is_given[SETTINGS];
    int64_t slowlog_threshold_us;
    int64_t slowlog_length;
    int64_t clients_max;
    int64_t idle_timeout_s;
    int64_t tracked_keys;
    struct slice notices;
    struct save_points save_points;
    struct keyspace_options options; // of the selected database
};

#define SET_FAILED "ERR CONFIG SET failed (possibly related to argument '%s') - "

static bool read_number(struct client *client, enum setting setting, struct slice value,
                        int64_t least, int64_t most, int64_t *out)
{
    if (integer_read(value, out) && *out >= least && *out <= most)
        return true;
    writer_error(&client->out,
                 SET_FAILED "argument must be between %" PRId64 " and %" PRId64 " inclusive",
                 names[setting], least, most);
    return false;
}

static bool read_size_limit(struct client *client, struct slice value, uint64_t *out)
{
    if (!byte_size_parse(value, out))
        writer_error(&client->out, SET_FAILED "argument must be a memory value", names[MAXMEMORY]);
    else if (*out > SIZE_LIMIT_BYTES_MAX)
        writer_error(&client->out,
                     SET_FAILED "argument must be between 0 and %" PRIu64 " inclusive",
                     names[MAXMEMORY], SIZE_LIMIT_BYTES_MAX);
    else
        return true;
    return false;
}

static bool read_policy(struct client *client, struct slice value, enum eviction_policy *out)
{
    if (database_limit_parse_policy(value, out))
        return true;
    writer_error(&client->out,
                 SET_FAILED "argument(s) must be one of the following: volatile-lru, volatile-lfu, "
                            "volatile-random, volatile-ttl, allkeys-lru, allkeys-lfu, "
                            "allkeys-random, noeviction",
                 names[MAXMEMORY_POLICY]);
    return false;
}

static bool read_save_points(struct client *client, struct slice value, struct save_points *out)
{
    if (!save_points_parse(value, out))
        writer_error(&client->out, SET_FAILED "Invalid save parameters", names[SAVE]);
    else if (out->count > 0 && client->resp->settings.snapshot_file == NULL)
        writer_error(&client->out,
                     SET_FAILED "the value is always '' without the setting redis-snapshot-file",
                     names[SAVE]);
    else
        return true;
    return false;
}

static bool check_unchanged(struct client *client, enum setting setting, struct slice value)
{
    struct buf current = format_setting(client, setting);
    const char *text = current.length > 0 ? (const char *)current.bytes : "";
    bool is_same =
        value.length == current.length &&
        (value.length == 0 || strncasecmp((const char *)value.bytes, text, value.length) == 0);
    if (!is_same)
        writer_error(&client->out,
                     SET_FAILED "the value is always '%.*s'; only maxclients, maxmemory, "
                                "maxmemory-policy, notify-keyspace-events, save, "
                                "slowlog-log-slower-than, slowlog-max-len, timeout and "
                                "tracking-table-max-keys can be changed",
                     names[setting], (int)current.length, text);
    buf_release(&current);
    return is_same;
}

static bool read_value(struct client *client, enum setting setting, struct slice value,
                       struct changes *changes)
{
    if (setting == MAXMEMORY)
        return read_size_limit(client, value, &changes->options.size_limit_bytes);
    if (setting == MAXMEMORY_POLICY)
        return read_policy(client, value, &changes->options.eviction);
    if (setting == SLOWLOG_THRESHOLD)
        return read_number(client, setting, value, -1, INT64_MAX, &changes->slowlog_threshold_us);
    if (setting == SLOWLOG_LENGTH)
        return read_number(client, setting, value, 0, SLOWLOG_LENGTH_MAX, &changes->slowlog_length);
    if (setting == MAXCLIENTS)
        return read_number(client, setting, value, 1, client_limit_ceiling(client->resp),
                           &changes->clients_max);
    if (setting == SAVE)
        return read_save_points(client, value, &changes->save_points);
    if (setting == TIMEOUT)
        return read_number(client, setting, value, 0, INT32_MAX, &changes->idle_timeout_s);
    if (setting == TRACKED_KEYS)
        return read_number(client, setting, value, 0, INT64_MAX, &changes->tracked_keys);
    if (setting == NOTIFY_KEYSPACE_EVENTS) {
        changes->notices = value;
        if (topics_are_notices(value))
            return true;
        writer_error(&client->out,
                     SET_FAILED "Invalid event class character. Use 'Ag$lshzxeKEtmdn'.",
                     names[setting]);
        return false;
    }
    return check_unchanged(client, setting, value);
}

static bool read_pair(struct client *client, size_t i, struct changes *changes)
{
    struct slice name = client_argument(client, i);
    enum setting setting = 0;
    while (setting < SETTINGS && !argument_is(name, names[setting]))
        setting++;
    if (setting == SETTINGS || !has_setting(client, setting)) {
        writer_error(
            &client->out, "ERR Unknown option or number of arguments for CONFIG SET - '%.*s'",
            (int)(name.length < CONFIG_QUOTED_BYTES_MAX ? name.length : CONFIG_QUOTED_BYTES_MAX),
            (const char *)name.bytes);
        return false;
    }
    if (changes->is_given[setting]) {
        writer_error(&client->out, SET_FAILED "duplicate parameter", names[setting]);
        return false;
    }
    changes->is_given[setting] = true;
    return read_value(client, setting, client_argument(client, i + 1), changes);
}

// Replies with an error and returns false if an argument is invalid.
static bool read_changes(struct client *client, struct changes *out)
{
    const struct slowlog *slowlog = client->resp->slowlog;
    *out = (struct changes){.slowlog_threshold_us = slowlog->threshold_us,
                            .slowlog_length = slowlog->length_max,
                            .clients_max = client->resp->clients_max,
                            .options = database_limit_get(client)};
    if (client_argument_count(client) % 2 != 0) {
        writer_error(&client->out, "ERR syntax error");
        return false;
    }
    for (size_t i = 2; i < client_argument_count(client); i += 2)
        if (!read_pair(client, i, out))
            return false;
    return true;
}

static void set_node_settings(struct client *client)
{
    struct slowlog *slowlog = client->resp->slowlog;
    struct changes changes;
    if (!read_changes(client, &changes))
        return;
    slowlog->threshold_us = changes.slowlog_threshold_us;
    slowlog->length_max = changes.slowlog_length;
    client->resp->clients_max = (unsigned)changes.clients_max;
    if (changes.is_given[SAVE])
        client->resp->settings.save_points = changes.save_points;
    if (changes.is_given[TIMEOUT])
        client->resp->settings.idle_timeout_s = changes.idle_timeout_s;
    if (changes.is_given[TRACKED_KEYS])
        tracker_set_keys_max(client->resp->tracker, changes.tracked_keys);
    if (changes.is_given[NOTIFY_KEYSPACE_EVENTS])
        topics_set_notices(client->resp, changes.notices);
    writer_status(&client->out, "OK");
}

// The database's settings go first, because only their change can fail.
static void config_set(struct client *client)
{
    const struct keyspace_options current = database_limit_get(client);
    struct changes changes;
    if (!read_changes(client, &changes))
        return;
    unsigned given = (changes.is_given[MAXMEMORY] ? SETS_SIZE_LIMIT : 0u) |
                     (changes.is_given[MAXMEMORY_POLICY] ? SETS_EVICTION : 0u);
    if (keyspace_options_differences(&current, &changes.options) == 0)
        set_node_settings(client);
    else if (client->database != 0 && client_keyspace_id(client) == KEYSPACE_NOT_CREATED)
        new_database_create(client, config_set, client_end_work);
    else
        database_limit_set(client, &changes.options, given, set_node_settings);
}

static void config_resetstat(struct client *client)
{
    stats_reset(client->resp);
    writer_status(&client->out, "OK");
}

static const struct command config_subcommands[] = {
    {"config|get", NULL, -3, 0, .serve = config_get, .syntax = "pattern [pattern ...]",
     .summary = "Return the settings that match the patterns"},
    HELP_SUBCOMMAND("config"),
    {"config|resetstat", NULL, 2, ADMINISTERS, .serve = config_resetstat, .syntax = "",
     .summary = "Reset the command statistics and the counts of hits, misses and expired keys"},
    {"config|set", NULL, -4, ADMINISTERS, .serve = config_set,
     .syntax = "name value [name value ...]",
     .summary = "Configure eviction, notifications, the slow log, tracking or client limits"},
    {0},
};

const struct command config_commands[] = {
    {"config", NULL, -2, 0, .syntax = "GET pattern|SET name value [name value ...]|RESETSTAT",
     .summary = "Read or change this node's settings", .subcommands = config_subcommands},
    {0},
};
