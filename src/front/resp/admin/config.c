#include "front/resp/admin/config.h"

#include "base/address.h"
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
#include "front/resp/stats/stats.h"
#include "settings/setting_table.h"

#include <inttypes.h>
#include <stdio.h>
#include <strings.h>

enum { SETTING_BYTES_MAX = 8 << 10, CONFIG_QUOTED_BYTES_MAX = 128 };

// What a CONFIG SET is about to apply. It starts with the current values.
struct changes {
    struct resp_settings settings;
    int64_t clients_max;
    int64_t tracked_keys;
    struct slice notices;
    struct keyspace_options options; // of the selected database
    unsigned given_options;          // the bits of those that the command names
};

struct parameter;

struct assignment {
    struct client *client;
    const struct parameter *parameter;
    struct slice value;
    struct changes *changes;
};

// A parameter has either a name and `get`, or a row of settings.def.
struct parameter {
    const char *name;
    void (*get)(const struct client *client, struct buf *out);
    // Replies with an error before it returns false. NULL if the value cannot be changed.
    bool (*set)(const struct assignment *assignment);
    bool needs_snapshot_file;
    const struct option_spec *spec;
    size_t offset; // in struct resp_settings
};

static const char *parameter_name(const struct parameter *parameter)
{
    return parameter->spec != NULL ? parameter->spec->redis_name : parameter->name;
}

// --- the current values

static void get_append_only(const struct client *client, struct buf *out)
{
    (void)client;
    buf_append_format(out, "yes");
}

static void get_bound_hosts(const struct client *client, struct buf *out)
{
    const char *addresses = client->resp->listen_addresses;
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

static void get_time_limit(const struct client *client, struct buf *out)
{
    const struct cluster_map *map = host_map(client->resp->host);
    uint64_t limit_ms = map == NULL ? TIME_LIMIT_MS_DEFAULT : cluster_map_time_limit_ms(map);
    buf_append_format(out, "%" PRIu64, limit_ms);
}

static void get_cluster_mode(const struct client *client, struct buf *out)
{
    buf_append_format(out, client_finds_nodes(client) ? "yes" : "no");
}

static void get_databases(const struct client *client, struct buf *out)
{
    const struct cluster_map *map = host_map(client->resp->host);
    uint32_t count = client->resp->settings.databases;
    if (count == 0)
        count = map == NULL ? DATABASES_DEFAULT : database_count(map);
    buf_append_format(out, "%" PRIu32, count);
}

static void get_snapshot_name(const struct client *client, struct buf *out)
{
    buf_append_format(out, "%s", strrchr(client->resp->settings.snapshot_file, '/') + 1);
}

static void get_snapshot_directory(const struct client *client, struct buf *out)
{
    const char *path = client->resp->settings.snapshot_file;
    size_t length = (size_t)(strrchr(path, '/') - path);
    buf_append(out, path, length > 0 ? length : 1);
}

static void get_clients_max(const struct client *client, struct buf *out)
{
    buf_append_format(out, "%u", client->resp->clients_max);
}

static void get_size_limit(const struct client *client, struct buf *out)
{
    buf_append_format(out, "%" PRIu64, database_limit_get(client).size_limit_bytes);
}

static void get_policy(const struct client *client, struct buf *out)
{
    buf_append_format(out, "%s", eviction_policy_names[database_limit_get(client).eviction]);
}

// Subscribers of notification channels get all classes but these two, whatever the setting.
static bool is_in_effect(const struct client *client, uint8_t letter)
{
    return (letter != 'm' && letter != 'n') ||
           strchr(client->resp->topics->notices, letter) != NULL;
}

// Spring tries to enable the events that are not reported.
static void get_notices(const struct client *client, struct buf *out)
{
    if (role_includes(client->access.permit.role, ROLE_ADMIN))
        buf_append_format(out, "%s", client->resp->topics->notices);
    else
        buf_append_format(out, "AKE%s%s", is_in_effect(client, 'm') ? "m" : "",
                          is_in_effect(client, 'n') ? "n" : "");
}

static void get_port(const struct client *client, struct buf *out)
{
    buf_append_format(out, "%u", client->resp->ports[client->port].port);
}

static void get_protection(const struct client *client, struct buf *out)
{
    buf_append_format(out, client->resp->settings.is_protected ? "yes" : "no");
}

static void get_bulk_limit(const struct client *client, struct buf *out)
{
    buf_append_format(out, "%zu", client->reader.bytes_max);
}

static void get_save_points(const struct client *client, struct buf *out)
{
    save_points_append(out, &client->resp->settings.save_points);
}

static void get_tracked_keys(const struct client *client, struct buf *out)
{
    buf_append_format(out, "%" PRId64, client->resp->tracker->keys_max);
}

static void get_socket(const struct client *client, struct buf *out)
{
    const char *path = client->resp->settings.socket_path;
    buf_append_format(out, "%s", path != NULL ? path : "");
}

static void get_socket_mode(const struct client *client, struct buf *out)
{
    buf_append_format(out, "%o", client->resp->settings.socket_mode);
}

// --- new values

#define SET_FAILED "ERR CONFIG SET failed (possibly related to argument '%s') - "

static bool refuse_value(const struct assignment *assignment, const char *reason)
{
    writer_error(&assignment->client->out, SET_FAILED "%s", parameter_name(assignment->parameter),
                 reason);
    return false;
}

static bool refuse_range(const struct assignment *assignment, int64_t least, int64_t most)
{
    writer_error(&assignment->client->out,
                 SET_FAILED "argument must be between %" PRId64 " and %" PRId64 " inclusive",
                 parameter_name(assignment->parameter), least, most);
    return false;
}

static bool read_number(const struct assignment *assignment, int64_t least, int64_t most,
                        int64_t *out)
{
    if (integer_read(assignment->value, out) && *out >= least && *out <= most)
        return true;
    return refuse_range(assignment, least, most);
}

static bool set_number(const struct assignment *assignment)
{
    const struct option_spec *spec = assignment->parameter->spec;
    void *member = (char *)&assignment->changes->settings + assignment->parameter->offset;
    return read_number(assignment, spec->accepts_minus_one ? -1 : (int64_t)spec->least,
                       (int64_t)spec->most, member);
}

static bool set_clients_max(const struct assignment *assignment)
{
    return read_number(assignment, 1, client_limit_ceiling(assignment->client->resp),
                       &assignment->changes->clients_max);
}

static bool set_tracked_keys(const struct assignment *assignment)
{
    return read_number(assignment, 0, INT64_MAX, &assignment->changes->tracked_keys);
}

static bool set_size_limit(const struct assignment *assignment)
{
    uint64_t *bytes = &assignment->changes->options.size_limit_bytes;
    assignment->changes->given_options |= SETS_SIZE_LIMIT;
    if (!byte_size_parse(assignment->value, bytes))
        return refuse_value(assignment, "argument must be a memory value");
    return *bytes <= SIZE_LIMIT_BYTES_MAX || refuse_range(assignment, 0, SIZE_LIMIT_BYTES_MAX);
}

static bool set_policy(const struct assignment *assignment)
{
    assignment->changes->given_options |= SETS_EVICTION;
    if (database_limit_parse_policy(assignment->value, &assignment->changes->options.eviction))
        return true;
    return refuse_value(assignment, "argument(s) must be one of the following: volatile-lru, "
                                    "volatile-lfu, volatile-random, volatile-ttl, allkeys-lru, "
                                    "allkeys-lfu, allkeys-random, noeviction");
}

static bool set_notices(const struct assignment *assignment)
{
    assignment->changes->notices = assignment->value;
    if (topics_are_notices(assignment->value))
        return true;
    return refuse_value(assignment, "Invalid event class character. Use 'Ag$lshzxeKEtmdn'.");
}

static bool set_save_points(const struct assignment *assignment)
{
    struct resp_settings *settings = &assignment->changes->settings;
    if (!save_points_parse(assignment->value, &settings->save_points))
        return refuse_value(assignment, "Invalid save parameters");
    if (settings->save_points.count > 0 && settings->snapshot_file == NULL)
        return refuse_value(assignment,
                            "the value is always '' without the setting redis-snapshot-file");
    return true;
}

// --- the table

static const struct parameter parameters[] = {
    {"appendonly", .get = get_append_only},
    {"bind", .get = get_bound_hosts},
    {"busy-reply-threshold", .get = get_time_limit},
    {"cluster-enabled", .get = get_cluster_mode},
    {"databases", .get = get_databases},
    {"dbfilename", .get = get_snapshot_name, .needs_snapshot_file = true},
    {"dir", .get = get_snapshot_directory, .needs_snapshot_file = true},
    {"lua-time-limit", .get = get_time_limit},
    {"maxclients", .get = get_clients_max, .set = set_clients_max},
    {"maxmemory", .get = get_size_limit, .set = set_size_limit},
    {"maxmemory-policy", .get = get_policy, .set = set_policy},
    {"notify-keyspace-events", .get = get_notices, .set = set_notices},
    {"port", .get = get_port},
    {"protected-mode", .get = get_protection},
    {"proto-max-bulk-len", .get = get_bulk_limit},
    {"save", .get = get_save_points, .set = set_save_points},
#define SETTING(...)
#define REDIS_NUMBER(id, member, ...)                                                              \
    {.spec = &setting_specs[SETTING_##id],                                                         \
     .offset = offsetof(struct resp_settings, member),                                             \
     .set = set_number},
#include "settings/settings.def"
    {"tracking-table-max-keys", .get = get_tracked_keys, .set = set_tracked_keys},
    {"unixsocket", .get = get_socket},
    {"unixsocketperm", .get = get_socket_mode},
};

enum { PARAMETER_COUNT = sizeof parameters / sizeof *parameters };

static bool has_parameter(const struct client *client, const struct parameter *parameter)
{
    return !parameter->needs_snapshot_file || client->resp->settings.snapshot_file != NULL;
}

// The caller releases the result.
static struct buf format_parameter(const struct client *client, const struct parameter *parameter)
{
    const void *member = (const char *)&client->resp->settings + parameter->offset;
    struct buf value;
    buf_init(&value, SETTING_BYTES_MAX);
    if (parameter->spec != NULL)
        buf_append_format(&value, "%" PRId64, *(const int64_t *)member);
    else
        parameter->get(client, &value);
    return value;
}

// --- CONFIG GET

// Sets the names under which the matching parameters are reported. Like Redis, the reply repeats
// the spelling of a name that is not a pattern.
static void find_matches(struct slice pattern, struct slice asked[PARAMETER_COUNT])
{
    struct buf lower;
    buf_init(&lower, pattern.length);
    for (size_t i = 0; i < pattern.length; i++)
        buf_append_u8(&lower, text_lower(pattern.bytes[i]));
    for (size_t i = 0; i < PARAMETER_COUNT; i++) {
        const char *name = parameter_name(&parameters[i]);
        if (asked[i].length == 0 && glob_matches(buf_slice(&lower), slice_of_text(name)))
            asked[i] = argument_is(pattern, name) ? pattern : slice_of_text(name);
    }
    buf_release(&lower);
}

static void config_get(struct client *client)
{
    struct slice asked[PARAMETER_COUNT] = {0};
    size_t mark = writer_mark(&client->out);
    size_t count = 0;
    for (size_t i = 2; i < client_argument_count(client); i++)
        find_matches(client_argument(client, i), asked);
    for (size_t i = 0; i < PARAMETER_COUNT; i++) {
        if (asked[i].length == 0 || !has_parameter(client, &parameters[i]))
            continue;
        struct buf value = format_parameter(client, &parameters[i]);
        writer_bytes(&client->out, asked[i]);
        writer_bytes(&client->out, buf_slice(&value));
        buf_release(&value);
        count++;
    }
    writer_map_at(&client->out, mark, count);
}

// --- CONFIG SET, which changes all of its parameters or none

static bool check_unchanged(const struct assignment *assignment)
{
    struct buf current = format_parameter(assignment->client, assignment->parameter);
    struct slice value = assignment->value;
    const char *text = current.length > 0 ? (const char *)current.bytes : "";
    bool is_same =
        value.length == current.length &&
        (value.length == 0 || strncasecmp((const char *)value.bytes, text, value.length) == 0);
    if (!is_same) {
        struct buf reason;
        buf_init(&reason, SIZE_MAX);
        buf_append_format(&reason, "the value is always '%.*s'; only these can be changed:",
                          (int)current.length, text);
        for (size_t i = 0; i < PARAMETER_COUNT; i++)
            if (parameters[i].set != NULL)
                buf_append_format(&reason, " %s", parameter_name(&parameters[i]));
        buf_append_u8(&reason, 0);
        refuse_value(assignment, (const char *)reason.bytes);
        buf_release(&reason);
    }
    buf_release(&current);
    return is_same;
}

static bool read_pair(struct client *client, size_t at, bool is_given[PARAMETER_COUNT],
                      struct changes *changes)
{
    struct slice name = client_argument(client, at);
    size_t i = 0;
    while (i < PARAMETER_COUNT && !argument_is(name, parameter_name(&parameters[i])))
        i++;
    if (i == PARAMETER_COUNT || !has_parameter(client, &parameters[i])) {
        writer_error(
            &client->out, "ERR Unknown option or number of arguments for CONFIG SET - '%.*s'",
            (int)(name.length < CONFIG_QUOTED_BYTES_MAX ? name.length : CONFIG_QUOTED_BYTES_MAX),
            (const char *)name.bytes);
        return false;
    }
    const struct assignment assignment = {client, &parameters[i], client_argument(client, at + 1),
                                          changes};
    if (is_given[i])
        return refuse_value(&assignment, "duplicate parameter");
    is_given[i] = true;
    return (parameters[i].set != NULL ? parameters[i].set : check_unchanged)(&assignment);
}

// Replies with an error and returns false if an argument is invalid.
static bool read_changes(struct client *client, struct changes *out)
{
    const struct resp *resp = client->resp;
    bool is_given[PARAMETER_COUNT] = {0};
    *out = (struct changes){.settings = resp->settings,
                            .clients_max = resp->clients_max,
                            .tracked_keys = resp->tracker->keys_max,
                            .notices = slice_of_text(resp->topics->notices),
                            .options = database_limit_get(client)};
    if (client_argument_count(client) % 2 != 0) {
        writer_error(&client->out, "ERR syntax error");
        return false;
    }
    for (size_t i = 2; i < client_argument_count(client); i += 2)
        if (!read_pair(client, i, is_given, out))
            return false;
    return true;
}

static void set_node_settings(struct client *client)
{
    struct changes changes;
    if (!read_changes(client, &changes))
        return;
    client->resp->settings = changes.settings;
    client->resp->clients_max = (unsigned)changes.clients_max;
    tracker_set_keys_max(client->resp->tracker, changes.tracked_keys);
    topics_set_notices(client->resp, changes.notices);
    writer_status(&client->out, "OK");
}

bool config_asks_for_current_events(const struct client *client)
{
    if (client_argument_count(client) != 4 ||
        !client_argument_is(client, 2, "notify-keyspace-events"))
        return false;
    struct slice letters = client_argument(client, 3);
    for (size_t i = 0; i < letters.length; i++)
        if (!is_in_effect(client, letters.bytes[i]))
            return false;
    return true;
}

// The database's settings go first, because only their change can fail.
static void config_set(struct client *client)
{
    const struct keyspace_options current = database_limit_get(client);
    struct changes changes;
    if (!read_changes(client, &changes))
        return;
    if (!role_includes(client->access.permit.role, ROLE_ADMIN))
        writer_status(&client->out, "OK"); // see config_asks_for_current_events
    else if (keyspace_options_differences(&current, &changes.options) == 0)
        set_node_settings(client);
    else if (client->database != 0 && client_keyspace_id(client) == KEYSPACE_NOT_CREATED)
        new_database_create(client, config_set, client_end_work);
    else
        database_limit_set(client, &changes.options, changes.given_options, set_node_settings);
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
