// Server commands: CONFIG, WAIT and related ones.
#include "base/integer.h"
#include "core/command/glob.h"
#include "core/command/help.h"
#include "front/resp/client.h"

#include <inttypes.h>
#include <stdio.h>

enum { NUMBER_BYTES = 24 };

// --- CONFIG

struct setting {
    const char *name;
    const char *value;
};

static bool is_asked(const struct client *client, const struct setting *setting)
{
    for (size_t i = 2; i < client_argument_count(client); i++)
        if (glob_matches(client_argument(client, i), slice_of_text(setting->name)))
            return true;
    return false;
}

static void config_get(struct client *client)
{
    char clients_max[NUMBER_BYTES];
    char databases[NUMBER_BYTES];
    char argument_bytes_max[NUMBER_BYTES];
    char slow_us[NUMBER_BYTES];
    char slowlog_length[NUMBER_BYTES];
    const struct cluster_map *map = host_map(client->resp->host);
    snprintf(slow_us, sizeof slow_us, "%" PRId64, client->resp->slowlog.threshold_us);
    snprintf(slowlog_length, sizeof slowlog_length, "%" PRId64, client->resp->slowlog.length_max);
    snprintf(databases, sizeof databases, "%u",
             map == NULL ? DATABASES_BUILT_IN : database_count(map));
    snprintf(clients_max, sizeof clients_max, "%u", client->resp->clients_max);
    snprintf(argument_bytes_max, sizeof argument_bytes_max, "%d", COMMAND_ARGUMENT_BYTES_MAX);
    const struct setting settings[] = {
        {"appendonly", "yes"},
        {"cluster-enabled", client->finds_nodes ? "yes" : "no"},
        {"databases", databases},
        {"maxclients", clients_max},
        {"maxmemory", "0"},
        {"maxmemory-policy", "noeviction"},
        {"notify-keyspace-events", client->resp->topics.notices},
        {"proto-max-bulk-len", argument_bytes_max},
        {"save", ""},
        {"slowlog-log-slower-than", slow_us},
        {"slowlog-max-len", slowlog_length},
        {"timeout", "0"},
    };
    enum { SETTINGS = sizeof settings / sizeof settings[0] };
    size_t count = 0;
    for (int i = 0; i < SETTINGS; i++)
        count += is_asked(client, &settings[i]);
    writer_map(&client->out, count);
    for (int i = 0; i < SETTINGS; i++) {
        if (!is_asked(client, &settings[i]))
            continue;
        writer_text(&client->out, settings[i].name);
        writer_text(&client->out, settings[i].value);
    }
}

static void set_number(struct client *client, const char *name, int64_t least, int64_t most,
                       int64_t *setting)
{
    int64_t value = 0;
    if (!integer_read(client_argument(client, 3), &value) || value < least || value > most) {
        writer_error(&client->out,
                     "ERR CONFIG SET failed (possibly related to argument '%s') - argument must be "
                     "between %" PRId64 " and %" PRId64 " inclusive",
                     name, least, most);
        return;
    }
    *setting = value;
    writer_status(&client->out, "OK");
}

static void config_set(struct client *client)
{
    struct slice value = client_argument(client, 3);
    struct slowlog *slowlog = &client->resp->slowlog;
    if (!client_allow(client, "config|set", ROLE_ADMIN))
        return;
    if (client_argument_is(client, 2, "slowlog-log-slower-than"))
        set_number(client, "slowlog-log-slower-than", -1, INT64_MAX, &slowlog->threshold_us);
    else if (client_argument_is(client, 2, "slowlog-max-len"))
        set_number(client, "slowlog-max-len", 0, SLOWLOG_LENGTH_MAX, &slowlog->length_max);
    else if (!client_argument_is(client, 2, "notify-keyspace-events"))
        writer_error(&client->out,
                     "ERR only notify-keyspace-events, slowlog-log-slower-than and "
                     "slowlog-max-len can be set: other settings are brusiod options");
    else if (topics_set_notices(client->resp, value))
        writer_status(&client->out, "OK");
    else
        writer_error(&client->out, "ERR CONFIG SET failed (possibly related to argument "
                                   "'notify-keyspace-events') - Invalid event class character. Use "
                                   "'Ag$lshzxeKEtmdn'.");
}

static void config_resetstat(struct client *client)
{
    if (!client_allow(client, "config|resetstat", ROLE_ADMIN))
        return;
    stats_reset(client->resp);
    writer_status(&client->out, "OK");
}

// --- features that brusio lacks, which report empty results

static void answer_none(struct client *client)
{
    writer_array(&client->out, 0);
}

static void answer_zero(struct client *client)
{
    writer_integer(&client->out, 0);
}

// --- WAIT

// Replication is synchronous, so WAIT never blocks. It replies with the number of other live
// replicas that are guaranteed to have every acknowledged write.
static void handle_wait(struct client *client)
{
    uint32_t id = 0;
    int64_t wanted = 0;
    int64_t timeout_ms = 0;
    if (!integer_read(client_argument(client, 1), &wanted)) {
        client_fail(client, ERR_NOT_INTEGER);
        return;
    }
    if (!integer_read(client_argument(client, 2), &timeout_ms) || timeout_ms < 0) {
        writer_error(&client->out, timeout_ms < 0
                                       ? "ERR timeout is negative"
                                       : "ERR timeout is not an integer or out of range");
        return;
    }
    if (!client_keyspace(client, &id))
        return;
    const struct cluster_map *map = host_map(client->resp->host);
    const struct map_keyspace *keyspace = cluster_map_keyspace(map, id);
    unsigned least = keyspace == NULL ? 0 : NODES_MAX; // optimistic writes wait for no replica
    for (unsigned i = 0; keyspace != NULL && i < keyspace->set_count; i++) {
        unsigned count = node_set_count(keyspace->sets[i].in_sync & cluster_map_live(map));
        least = count < least ? count : least;
    }
    writer_integer(&client->out, least > 0 ? least - 1 : 0);
}

static const struct command config_subcommands[] = {
    {"config|get", NULL, -3, 0, .serve = config_get, .syntax = "pattern [pattern ...]",
     .summary = "Return the settings that match the patterns"},
    HELP_SUBCOMMAND("config"),
    {"config|resetstat", NULL, 2, 0, .serve = config_resetstat, .syntax = "",
     .summary = "Reset the command statistics and the counts of hits, misses and expired keys"},
    {"config|set", NULL, 4, 0, .serve = config_set, .syntax = "name value",
     .summary = "Configure keyspace notifications or the slow log"},
    {0},
};

static const struct command latency_subcommands[] = {
    HELP_SUBCOMMAND("latency"),
    {"latency|history", NULL, 3, 0, .serve = answer_none, .syntax = "event",
     .summary = "Return an empty list"},
    {"latency|latest", NULL, 2, 0, .serve = answer_none, .syntax = "",
     .summary = "Return an empty list"},
    {"latency|reset", NULL, -2, 0, .serve = answer_zero, .syntax = "[event ...]",
     .summary = "Return 0"},
    {0},
};

static const struct command module_subcommands[] = {
    HELP_SUBCOMMAND("module"),
    {"module|list", NULL, 2, 0, .serve = answer_none, .syntax = "",
     .summary = "Return an empty list"},
    {0},
};

const struct command node_commands[] = {
    {"config", NULL, -2, 0, .syntax = "GET pattern|SET name value|RESETSTAT",
     .summary = "Read or change this node's settings", .subcommands = config_subcommands},
    {"latency", NULL, -2, 0, .syntax = "LATEST|HISTORY event|RESET",
     .summary = "Accepted for compatibility; no latency events are recorded",
     .subcommands = latency_subcommands},
    {"module", NULL, -2, 0, .syntax = "LIST",
     .summary = "Accepted for compatibility; modules are not supported",
     .subcommands = module_subcommands},
    {"wait", NULL, 3, 0, .serve = handle_wait, .syntax = "count timeout",
     .summary = "Return the number of other replicas that store every acknowledged write"},
    {0},
};
