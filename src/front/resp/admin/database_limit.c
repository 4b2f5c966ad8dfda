#include "front/resp/admin/database_limit.h"

#include "base/check.h"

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
    client_ask(client, 0, &(struct request){.kind = REQUEST_CHANGE, .change = &change},
               respond_change);
}

void database_limit_apply_settings(struct resp *resp)
{
    struct database_limits *limits = &resp->limits;
    if (limits->given == 0 || limits->are_applied || resp->run_us < limits->retry_us ||
        !host_is_serving(resp->host))
        return;
    const struct cluster_map *map = host_map(resp->host);
    unsigned given = limits->given;
    struct change change = {.kind = CHANGE_KEYSPACE_OPTIONS, .sets_options = given};
    keyspace_options_set(&change.options, &limits->options, given);
    limits->retry_us = resp->run_us + RETRY_US;
    limits->are_applied = true;
    for (uint32_t number = 0; number < DATABASES_BUILT_IN; number++) {
        const struct map_keyspace *held = database_keyspace(map, number, &change.keyspace)
                                              ? cluster_map_keyspace(map, change.keyspace)
                                              : NULL;
        if (held == NULL ||
            (keyspace_options_differences(&held->keyspace.options, &limits->options) & given) == 0)
            continue;
        limits->are_applied = false;
        resp_send(resp, &(struct request){.kind = REQUEST_CHANGE, .change = &change});
    }
}
