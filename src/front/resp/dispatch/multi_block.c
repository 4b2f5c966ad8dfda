#include "front/resp/dispatch/multi_block.h"

#include "base/check.h"
#include "front/resp/connection/client_socket.h"
#include "front/resp/dispatch/dispatch.h"
#include "front/resp/dispatch/permission.h"
#include "front/resp/keys/batch.h"
#include "front/resp/keys/watches.h"
#include "front/resp/pubsub/pubsub.h"
#include "front/resp/pubsub/tracking.h"
#include "front/resp/stats/stats.h"

struct block {
    uint32_t keyspace;
    enum batch_kind kind;
    bool has_slot;
    uint16_t slot;
    size_t count;   // of the commands between MULTI and EXEC
    unsigned flags; // of those commands
};

static bool may_begin(const struct client *client)
{
    const struct tracking *tracking = client->tracking;
    return client_argument_count(client) == 1 && client_argument_is(client, 0, "multi") &&
           !client_queues(client) && client->port != PORT_SENTINEL && client->query == NULL &&
           client->reply_mode == REPLY_ON && client->watches->keys.length == 0 &&
           client->watches->failed == 0 &&
           (tracking == NULL || (!tracking->is_marked && !tracking->marks_next));
}

// Finds where the block would run. Returns false if that keyspace cannot run transactions.
static bool place(const struct client *client, struct block *out)
{
    const struct cluster_map *map = host_map(client->resp->host);
    const struct batch *batch = client->batch;
    *out = (struct block){.keyspace = client_keyspace_id(client), .slot = batch_last_slot(batch)};
    if (map == NULL || out->keyspace == KEYSPACE_NOT_CREATED)
        return false;
    out->kind = batch_kind_of(map, out->keyspace);
    return keyspace_mode(map, out->keyspace) != MODE_OPTIMISTIC;
}

static const struct command *resolve(struct client *client)
{
    struct resp *resp = client->resp;
    const struct command *command =
        command_resolve(&resp->commands.table, client->arguments, &resp->discarded);
    writer_rewind(&resp->discarded, 0);
    return command;
}

static bool fits_slot(struct block *block, const struct command *command,
                      struct arguments arguments)
{
    struct key_iterator keys = command_keys(command, arguments);
    struct slice key;
    while (block->kind != BATCH_ANY_SLOT && key_iterator_next(&keys, &key)) {
        if (block->has_slot && slot_of_key(key) != block->slot)
            return false;
        block->has_slot = true;
        block->slot = slot_of_key(key);
    }
    return true;
}

// Parses the commands up to EXEC without consuming them, and returns whether they are suitable.
static bool look_ahead(struct client *client, struct block *block)
{
    bool needs_keyspace = false;
    for (size_t offset = 0; block->count < UINT16_MAX; block->count++) {
        offset += client->reader.length;
        command_reader_next(&client->reader);
        const struct command *command =
            client_read_pipelined(client, offset) ? resolve(client) : NULL;
        if (command == NULL || permission_check(client, command) != PERMITTED)
            return false;
        if (command->serve != NULL && !pubsub_is_valid_message(client, client->arguments))
            return needs_keyspace && client_argument_is(client, 0, "exec");
        if (!fits_slot(block, command, client->arguments))
            return false;
        block->flags |= command_run_flags(command);
        needs_keyspace |= !command_is_local(command);
    }
    return false;
}

// Only a transaction that may write commits its messages (transaction.h).
static bool fits_batch(const struct client *client, const struct block *block)
{
    if ((block->flags & PUBLISHES) == 0)
        return batch_accepts_slot(client, block->slot);
    return (block->flags & (WRITES | SCRIPTED)) != 0 &&
           batch_accepts_message(client->batch, block->slot);
}

static void parse_again(struct client *client)
{
    command_reader_next(&client->reader);
    CHECK(client_read_command(client, 0) == COMMAND_WHOLE);
}

static void take_command(struct client *client, bool is_queued)
{
    parse_again(client);
    const struct command *command = resolve(client);
    dispatch_record(client, command);
    if (is_queued)
        batch_add_queued(client, command);
    client_consume_command(client);
}

bool multi_block_add(struct client *client)
{
    struct batch *batch = client->batch;
    struct block block;
    if (!may_begin(client) || resolve(client) == NULL || !place(client, &block))
        return false;
    if (!look_ahead(client, &block) || !fits_batch(client, &block)) {
        parse_again(client);
        return false;
    }
    if (batch->count == 0)
        batch_begin(client, block.keyspace, block.kind);
    batch_add_block(client, (uint16_t)block.count, block.slot);
    for (size_t i = 0; i <= block.count + 1; i++)
        take_command(client, i > 0 && i <= block.count);
    client->meter->flags = block.flags;
    batch_end_block(client);
    return true;
}
