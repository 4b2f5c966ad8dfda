#include "front/resp/keys/new_database.h"

#include "base/check.h"
#include "front/resp/keys/transaction.h"

#include <inttypes.h>
#include <stdlib.h>

enum { REQUESTS_MAX = 4 };

bool new_database_is_needed(const struct client *client, const struct command *command)
{
    if (client->database == 0 || client_keyspace_id(client) != KEYSPACE_NOT_CREATED)
        return false;
    bool runs_in_keyspace = command->serve == NULL || client_queues(client);
    return (runs_in_keyspace && (command->flags & (WRITES | BLOCKS | SCRIPTED)) != 0) ||
           strcmp(command->name, "watch") == 0;
}

struct creation {
    client_step *succeed;
    client_step *fail;
    unsigned requests;
    enum err error;
};

static void respond_change(struct client *client, unsigned place, const struct reply *reply)
{
    struct creation *creation = client->task.work;
    (void)place;
    creation->error = reply->error;
}

// Returns the next cluster map change that is needed to create database `number`. Members and
// command lines below LEVEL_0_8 take an ID below DATABASES_DEFAULT for a database number, so the ID
// counter is raised first.
static struct change next_change(const struct resp *resp, uint32_t number)
{
    const struct cluster_map *map = host_map(resp->host);
    if (map->next_keyspace_id < DATABASES_DEFAULT)
        return (struct change){.kind = CHANGE_COUNTERS, .next_keyspace_id = DATABASES_DEFAULT};
    const struct keyspace *model = &cluster_map_keyspace(map, 0)->keyspace;
    struct change change = {.kind = CHANGE_KEYSPACE_CREATE,
                            .strategy = model->strategy,
                            .replication_factor = model->replication_factor,
                            .min_in_sync = keyspace_minimum_setting(model),
                            .sets_primaries = true,
                            .primaries = PRIMARIES_ONE};
    // The size limit and the eviction policy are not inherited: the new database may be a queue.
    change.sets_options =
        (keyspace_options_differences(&model->options, &change.options) | SETS_POPS) &
        ~(unsigned)(SETS_SIZE_LIMIT | SETS_EVICTION);
    keyspace_options_set(&change.options, &model->options, change.sets_options);
    keyspace_options_set(&change.options, &resp->limits.options, resp->limits.given);
    change.sets_options |= resp->limits.given;
    database_keyspace_name(number, change.name);
    if (number >= DATABASES_DEFAULT || cluster_map_speaks(map, LEVEL_0_8))
        change.database = (struct database_number){.is_set = true, .value = number};
    return change;
}

static void refuse(struct client *client, enum err error)
{
    const char *reason = error == ERR_EXISTS
                             ? "a keyspace with another number has that name; renumber it with "
                               "'brusio keyspaces change --database'"
                         : error == ERR_NOT_YET   ? err_sentence(error)
                         : error == ERR_TOO_LARGE ? "the cluster has too many keyspaces"
                                                  : NULL;
    // Treat this as a failed write, so that the writes pipelined behind it fail too.
    client->task.is_writing = true;
    if (reason == NULL)
        client_fail(client, error == ERR_UNKNOWN ? ERR_RETRY : error);
    else
        writer_error(&client->out,
                     "ERR cannot create the keyspace 'db%" PRIu32 "' for this database: %s",
                     client->database, reason);
}

static void continue_creation(struct client *client)
{
    struct creation *creation = client->task.work;
    bool exists = client_keyspace_id(client) != KEYSPACE_NOT_CREATED;
    if (creation->error == ERR_OK && creation->requests++ == REQUESTS_MAX)
        creation->error = ERR_TIMEOUT;
    if (!exists && creation->error == ERR_OK) {
        struct change change = next_change(client->resp, client->database);
        struct request request = {.kind = REQUEST_CHANGE, .change = &change};
        client_then(client, continue_creation);
        client_submit_unscoped(client, &request, respond_change);
        return;
    }
    client_step *next = exists ? creation->succeed : creation->fail;
    if (!exists)
        refuse(client, creation->error);
    client_end_work(client);
    next(client);
}

void new_database_create(struct client *client, client_step *succeed, client_step *fail)
{
    const struct permit *permit = &client->access.permit;
    if (!role_includes(permit->role, ROLE_WRITE) || permit->keyspace_count > 0) {
        writer_error(&client->out,
                     "NOPERM User %s cannot create the keyspace of database %" PRIu32
                     ": that needs a token that may write to all keyspaces",
                     access_name(&client->access), client->database);
        fail(client);
        return;
    }
    struct creation *creation = memory_new(sizeof *creation);
    *creation = (struct creation){.succeed = succeed, .fail = fail};
    client->task.work = creation;
    client->task.end_work = free;
    continue_creation(client);
}
