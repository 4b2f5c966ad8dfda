// SYNC, REPLCONF and PSYNC, as far as tools such as `redis-cli --rdb` need them.
//
// SYNC sends one RDB file, which the process writes to disk first (resp_process.h), and then closes
// the connection. No writes follow it, so a client that acts like a replica gets an error.
#include "base/check.h"
#include "front/resp/connection/client.h"

#include <inttypes.h>
#include <stdlib.h>

#define NO_REPLICAS                                                                                \
    "ERR Brusio does not serve Redis replicas: add a node with `brusio nodes add`, or copy the "   \
    "keys with `brusio export redis://HOST` or `redis-cli --rdb`"

enum {
    SYNC_CHUNK_BYTES = 512 << 10,
    SYNC_KEEPALIVE_US = 1000 * 1000,
    SYNC_STALL_US = 60 * 1000 * 1000 // the default of repl-timeout in Redis
};

struct sync_transfer {
    const struct resp_process_ops *ops;
    struct resp_export *export;
    uint64_t keepalive_us; // when the next empty line is due
    uint64_t bytes_left;
};

static void end_transfer(void *work)
{
    struct sync_transfer *transfer = work;
    transfer->ops->end_export(transfer->export);
    free(transfer);
}

static void send_chunk(struct client *client)
{
    struct sync_transfer *transfer = client->task.work;
    struct buf *out = &client->out.bytes;
    if (client_output_bytes(client) >= SYNC_CHUNK_BYTES) {
        if (client->resp->run_us > client->stream.moved_us + SYNC_STALL_US)
            client_evict(client, "it does not read the reply to SYNC");
        client_then(client, send_chunk);
        client_delay(client);
        return;
    }
    size_t length =
        transfer->bytes_left < SYNC_CHUNK_BYTES ? transfer->bytes_left : SYNC_CHUNK_BYTES;
    uint8_t *room = buf_extend(out, length);
    if (room == NULL || !transfer->ops->read_export(transfer->export, room, length)) {
        out->length -= room != NULL ? length : 0;
        client_evict(client, "the file for its SYNC cannot be read");
        return;
    }
    client->stream.fresh = out->length; // the statistics must not take a chunk for an error reply
    transfer->bytes_left -= length;
    if (transfer->bytes_left > 0)
        client_then(client, send_chunk);
    else
        client_close(client, CLOSE_AFTER_COMMAND);
}

// As in Redis, empty lines keep the client waiting. They also reveal that it has left.
static void await_export(struct client *client)
{
    struct sync_transfer *transfer = client->task.work;
    struct errmsg why = {""};
    enum err error = transfer->ops->poll_export(transfer->export, &transfer->bytes_left, &why);
    if (error == ERR_OK) {
        buf_append_format(&client->out.bytes, "$%" PRIu64 "\r\n", transfer->bytes_left);
        client_then(client, send_chunk);
        return;
    }
    if (error != ERR_BUSY) {
        writer_error(&client->out, "ERR cannot export the keys: %s", why.text);
        return;
    }
    if (client->resp->run_us >= transfer->keepalive_us) {
        transfer->keepalive_us = client->resp->run_us + SYNC_KEEPALIVE_US;
        buf_append_u8(&client->out.bytes, '\n');
    }
    client_then(client, await_export);
    client_delay(client);
}

static void handle_sync(struct client *client)
{
    const struct resp_process *process = &client->resp->process;
    struct sync_transfer transfer = {.ops = process->ops,
                                     .keepalive_us = client->resp->run_us + SYNC_KEEPALIVE_US};
    struct errmsg why = {""};
    if (client->sync_wish == SYNC_REPLICATION || process->ops == NULL) {
        writer_error(&client->out, NO_REPLICAS);
        return;
    }
    if (process->ops->start_export(process->self, client->sync_wish == SYNC_FUNCTIONS,
                                   &transfer.export, &why) != ERR_OK) {
        writer_error(&client->out, "ERR cannot export the keys: %s", why.text);
        return;
    }
    client->task.work = memory_copy(&transfer, sizeof transfer);
    client->task.end_work = end_transfer;
    await_export(client);
}

// A replica tries SYNC after this error.
static void refuse_replica(struct client *client)
{
    client->sync_wish = SYNC_REPLICATION;
    writer_error(&client->out, NO_REPLICAS);
}

static void handle_replconf(struct client *client)
{
    size_t count = client_argument_count(client);
    if (count % 2 == 0) {
        writer_error(&client->out, "ERR syntax error");
        return;
    }
    for (size_t i = 1; i < count; i += 2) {
        bool is_filter = client_argument_is(client, i, "rdb-filter-only");
        bool is_harmless =
            client_argument_is(client, i, "capa") || client_argument_is(client, i, "version") ||
            (client_argument_is(client, i, "rdb-only") && client_argument_is(client, i + 1, "1"));
        if (is_filter && client_argument_is(client, i + 1, "functions")) {
            client->sync_wish =
                client->sync_wish == SYNC_SNAPSHOT ? SYNC_FUNCTIONS : client->sync_wish;
            // such as listening-port, or the empty filter of `redis-cli --replica`
        } else if (!is_harmless) {
            refuse_replica(client);
            return;
        }
    }
    writer_status(&client->out, "OK");
}

const struct command sync_commands[] = {
    {"psync", NULL, -3, ADMINISTERS | UNSCOPED | NO_MULTI, .serve = refuse_replica,
     .syntax = "replicationid offset", .summary = "Fail, because Redis replicas are not supported"},
    {"replconf", NULL, -1, ADMINISTERS | UNSCOPED, .serve = handle_replconf,
     .syntax = "[option value ...]", .summary = "Choose what SYNC sends"},
    {"sync", NULL, 1, ADMINISTERS | UNSCOPED | NO_MULTI, .serve = handle_sync, .syntax = "",
     .summary = "Send an RDB file of all databases, and close the connection"},
    {0},
};
