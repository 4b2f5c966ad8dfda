#include "front/resp/admin/database_limit.h"

#include "base/check.h"
#include "base/log.h"

#include <inttypes.h>
#include <stdlib.h>

enum { RETRY_US = 200 * 1000 };

static const struct map_keyspace *selected_keyspace(const struct client *client)
{
    const struct cluster_map *map = host_map(client->resp->host);
    return map != NULL ? cluster_map_keyspace(map, client_keyspace_id(client)) : NULL;
}

struct keyspace_options database_limit_get(const struct client *client)
{
    const struct map_keyspace *selected = selected_keyspace(client);
    return selected != NULL ? selected->keyspace.options : (struct keyspace_options){0};
}

bool database_limit_parse_policy(struct slice name, enum eviction_policy *out)
{
    for (*out = 0; *out < EVICTION_POLICY_COUNT; ++*out)
        if (argument_is(name, eviction_policy_names[*out]))
            return true;
    return false;
}

struct update {
    client_step *succeed;
    enum err error;
};

static void respond_change(struct client *client, unsigned place, const struct reply *reply)
{
    struct update *update = client->task.work;
    (void)place;
    update->error = reply->error;
}

static void finish(struct client *client)
{
    const struct update update = *(struct update *)client->task.work;
    client_end_work(client);
    if (update.error == ERR_OK)
        update.succeed(client);
    else
        client_fail(client, update.error);
}

void database_limit_set(struct client *client, const struct keyspace_options *options,
                        unsigned which, client_step *succeed)
{
    struct change change = {.kind = CHANGE_KEYSPACE_OPTIONS, .sets_options = which};
    if (!client_keyspace(client, &change.keyspace))
        return;
    if (selected_keyspace(client) == NULL) {
        writer_error(&client->out, "ERR CONFIG SET failed: only a strong keyspace can have a size "
                                   "limit or an eviction policy; select another database");
        return;
    }
    keyspace_options_set(&change.options, options, which);
    struct update *update = memory_new(sizeof *update);
    *update = (struct update){.succeed = succeed};
    client->task.work = update;
    client->task.end_work = free;
    client_then(client, finish);
    client_submit(client, 0, &(struct request){.kind = REQUEST_CHANGE, .change = &change},
                  respond_change);
}

// --- the node's settings

void database_limit_init(struct resp *resp)
{
    const struct resp_settings *settings = &resp->settings;
    unsigned changed = keyspace_options_differences(&settings->limits, &settings->applied.options) |
                       ~settings->applied.given;
    resp->limits = (struct database_limits){.options = settings->limits,
                                            .given = settings->given_limits,
                                            .pending = settings->given_limits & changed};
}

// Returns the database's keyspace if that is strong, or NULL.
static const struct map_keyspace *find_built_in(const struct cluster_map *map, uint32_t number)
{
    uint32_t id = 0;
    return database_keyspace(map, number, &id) ? cluster_map_keyspace(map, id) : NULL;
}

// Returns whether any database still has the previous value of a pending option.
static bool request_defaults(struct resp *resp, bool may_request)
{
    bool is_unfinished = false;
    for (uint32_t number = 0; number < resp_built_in_databases(resp); number++) {
        const struct map_keyspace *found = find_built_in(host_map(resp->host), number);
        if (found == NULL)
            continue;
        const struct keyspace_options *current = &found->keyspace.options;
        unsigned chosen = keyspace_options_differences(current, &resp->settings.applied.options);
        unsigned outdated = keyspace_options_differences(current, &resp->limits.options);
        struct change change = {.kind = CHANGE_KEYSPACE_OPTIONS,
                                .keyspace = found->keyspace.id,
                                .sets_options = resp->limits.pending & outdated & ~chosen};
        is_unfinished |= change.sets_options != 0;
        if (change.sets_options == 0 || !may_request)
            continue;
        keyspace_options_set(&change.options, &resp->limits.options, change.sets_options);
        resp_send(resp, &(struct request){.kind = REQUEST_CHANGE, .change = &change});
    }
    return is_unfinished;
}

static void report_kept_choices(const struct resp *resp)
{
    for (uint32_t number = 0; number < resp_built_in_databases(resp); number++) {
        const struct map_keyspace *found = find_built_in(host_map(resp->host), number);
        if (found == NULL)
            continue;
        unsigned kept = resp->limits.pending & keyspace_options_differences(
                                                   &found->keyspace.options, &resp->limits.options);
        if (kept != 0)
            log_line(LOG_WARNING,
                     "database %" PRIu32 " keeps its own value instead of this node's setting of"
                     "%s%s%s; change it with `brusio keyspaces change %s`",
                     number, (kept & SETS_SIZE_LIMIT) != 0 ? " --redis-maxmemory" : "",
                     (kept & SETS_EVICTION) != 0 ? " --redis-maxmemory-policy" : "",
                     (kept & SETS_POPS) != 0 ? " --pops" : "", found->keyspace.name);
    }
}

// A node that joins cannot tell a built-in default from a choice. The founder has the lowest ID.
static bool has_just_joined(const struct resp *resp)
{
    return resp->settings.is_new_node && resp_live_id(resp) != host_map(resp->host)->nodes[0].id;
}

// The cluster version that makes redelivery the default turns it on in every database, so the
// node's own setting must be applied again.
static void follow_redelivery(struct resp *resp)
{
    struct applied_defaults *applied = &resp->settings.applied;
    const struct cluster_map *map = host_map(resp->host);
    if (applied->follows_redelivery || map == NULL || !cluster_map_speaks(map, LEVEL_0_8))
        return;
    applied->follows_redelivery = true;
    applied->options.pops = POPS_REDELIVER;
    resp->limits.pending |= resp->limits.given & SETS_POPS;
}

void database_limit_apply_settings(struct resp *resp)
{
    struct database_limits *limits = &resp->limits;
    struct applied_defaults *applied = &resp->settings.applied;
    follow_redelivery(resp);
    if (limits->pending == 0 || !host_is_serving(resp->host))
        return;
    // The end is noticed with the map that brings it, so that a prompt stop does not miss it.
    bool may_request = resp->run_us >= limits->retry_us;
    if (may_request)
        limits->retry_us = resp->run_us + RETRY_US;
    if (!has_just_joined(resp) && request_defaults(resp, may_request))
        return;
    report_kept_choices(resp);
    applied->given |= limits->pending;
    keyspace_options_set(&applied->options, &limits->options, limits->pending);
    limits->pending = 0;
    if (resp->process.ops != NULL)
        resp->process.ops->keep_defaults(resp->process.self, applied);
}
