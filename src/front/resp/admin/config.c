// CONFIG, with the settings that Redis clients and tools ask for.
#include "base/byte_size.h"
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

enum { VALUE_BYTES = 32, CONFIG_QUOTED_BYTES_MAX = 128 };

enum setting {
    APPENDONLY,
    CLUSTER_ENABLED,
    DATABASES,
    MAXCLIENTS,
    MAXMEMORY,
    MAXMEMORY_POLICY,
    NOTIFY_KEYSPACE_EVENTS,
    PROTO_MAX_BULK_LEN,
    SAVE,
    SLOWLOG_THRESHOLD,
    SLOWLOG_LENGTH,
    TIMEOUT,
    TRACKED_KEYS,
    SETTINGS
};

static const char *const names[SETTINGS] = {
    [APPENDONLY] = "appendonly",
    [CLUSTER_ENABLED] = "cluster-enabled",
    [DATABASES] = "databases",
    [MAXCLIENTS] = "maxclients",
    [MAXMEMORY] = "maxmemory",
    [MAXMEMORY_POLICY] = "maxmemory-policy",
    [NOTIFY_KEYSPACE_EVENTS] = "notify-keyspace-events",
    [PROTO_MAX_BULK_LEN] = "proto-max-bulk-len",
    [SAVE] = "save",
    [SLOWLOG_THRESHOLD] = "slowlog-log-slower-than",
    [SLOWLOG_LENGTH] = "slowlog-max-len",
    [TIMEOUT] = "timeout",
    [TRACKED_KEYS] = "tracking-table-max-keys",
};

struct values {
    char of[SETTINGS][VALUE_BYTES];
};

static struct values current_values(const struct client *client)
{
    const struct resp *resp = client->resp;
    const struct cluster_map *map = host_map(resp->host);
    struct values values = {.of = {[APPENDONLY] = "yes", [TIMEOUT] = "0"}};
    const struct keyspace_options options = database_limit_get(client);
    snprintf(values.of[MAXMEMORY], VALUE_BYTES, "%" PRIu64, options.size_limit_bytes);
    snprintf(values.of[MAXMEMORY_POLICY], VALUE_BYTES, "%s",
             eviction_policy_names[options.eviction]);
    snprintf(values.of[CLUSTER_ENABLED], VALUE_BYTES, "%s",
             client_finds_nodes(client) ? "yes" : "no");
    snprintf(values.of[DATABASES], VALUE_BYTES, "%u",
             map == NULL ? DATABASES_BUILT_IN : database_count(map));
    snprintf(values.of[MAXCLIENTS], VALUE_BYTES, "%u", resp->clients_max);
    // Subscribers of notification channels get these events whatever the setting. Spring tries to
    // enable those that are not reported, and does not start if its token may not.
    const char *delivered = strchr(resp->topics->notices, 'n') != NULL ? "AKEn" : "AKE";
    snprintf(values.of[NOTIFY_KEYSPACE_EVENTS], VALUE_BYTES, "%s",
             role_includes(client->access.permit.role, ROLE_ADMIN) ? resp->topics->notices
                                                                   : delivered);
    snprintf(values.of[PROTO_MAX_BULK_LEN], VALUE_BYTES, "%zu", client->reader.bytes_max);
    snprintf(values.of[SLOWLOG_THRESHOLD], VALUE_BYTES, "%" PRId64, resp->slowlog->threshold_us);
    snprintf(values.of[SLOWLOG_LENGTH], VALUE_BYTES, "%" PRId64, resp->slowlog->length_max);
    snprintf(values.of[TRACKED_KEYS], VALUE_BYTES, "%" PRId64, resp->tracker->keys_max);
    return values;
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
    struct values values = current_values(client);
    struct slice asked[SETTINGS] = {0};
    size_t mark = writer_mark(&client->out);
    size_t count = 0;
    for (size_t i = 2; i < client_argument_count(client); i++)
        find_matches(client_argument(client, i), asked);
    for (int i = 0; i < SETTINGS; i++) {
        if (asked[i].length == 0)
            continue;
        writer_bytes(&client->out, asked[i]);
        writer_text(&client->out, values.of[i]);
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
    int64_t tracked_keys;
    struct slice notices;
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

static bool read_value(struct client *client, enum setting setting, struct slice value,
                       struct changes *changes)
{
    struct values current = current_values(client);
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
    if (argument_is(value, current.of[setting]))
        return true;
    writer_error(&client->out,
                 SET_FAILED "the value is always '%s'; only maxclients, maxmemory, "
                            "maxmemory-policy, notify-keyspace-events, slowlog-log-slower-than, "
                            "slowlog-max-len and tracking-table-max-keys can be changed",
                 names[setting], current.of[setting]);
    return false;
}

static bool read_pair(struct client *client, size_t i, struct changes *changes)
{
    struct slice name = client_argument(client, i);
    enum setting setting = 0;
    while (setting < SETTINGS && !argument_is(name, names[setting]))
        setting++;
    if (setting == SETTINGS) {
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
     .summary = "Configure eviction, notifications, the slow log, tracking or the client limit"},
    {0},
};

const struct command config_commands[] = {
    {"config", NULL, -2, 0, .syntax = "GET pattern|SET name value [name value ...]|RESETSTAT",
     .summary = "Read or change this node's settings", .subcommands = config_subcommands},
    {0},
};
