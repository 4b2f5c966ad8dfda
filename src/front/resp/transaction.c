#include "front/resp/transaction.h"

#include "base/check.h"
#include "front/resp/handlers.h"
#include "model/group.h"

#include <stdlib.h>

enum {
    QUEUED_BYTES_MAX = 32 << 20,
    WATCHED_BYTES_MAX = 1 << 20,
    JOINT_COMMANDS_MAX = 64,
    JOINT_BYTES_MAX = 256 << 10,
};

enum phase { QUEUEING, GATHERING, ANSWERING };

struct transaction {
    enum phase phase;
    bool is_broken;
    bool is_joint;       // a batch of pipelined writes, not a MULTI block
    size_t first_length; // in such a batch, the first command's size in bytes
    size_t count;        // number of queued commands
    struct buf queued;   // the queued commands, as the client sent them
    struct buf parts;    // EXEC's atomic request: WATCH checks, then the commands' operations
    size_t part_count;   // number of results that belong to the current command
    struct buf counts;   // `part_count` of each queued command, as 32-bit integers
    struct buf replies;
    struct cursor told; // the results in `replies` that no command has consumed yet
};

static struct transaction *transaction_new(void)
{
    struct transaction *transaction = memory_zeroed(1, sizeof *transaction);
    buf_init(&transaction->queued, QUEUED_BYTES_MAX);
    buf_init(&transaction->parts, QUEUED_BYTES_MAX);
    buf_init(&transaction->counts, QUEUED_BYTES_MAX);
    buf_init(&transaction->replies, BUNDLE_BYTES_MAX);
    return transaction;
}

static void unwatch(struct client *client)
{
    buf_release(&client->watched);
    client->failed_watches = 0;
}

void transaction_end(struct client *client)
{
    struct transaction *transaction = client->transaction;
    unwatch(client);
    client->transaction = NULL;
    if (transaction == NULL)
        return;
    buf_release(&transaction->queued);
    buf_release(&transaction->parts);
    buf_release(&transaction->counts);
    buf_release(&transaction->replies);
    free(transaction);
}

size_t transaction_count(const struct client *client)
{
    return client->transaction->count;
}

size_t transaction_held(const struct client *client)
{
    const struct transaction *transaction = client->transaction;
    size_t held = client->watched.capacity;
    if (transaction != NULL)
        held += transaction->queued.capacity + transaction->parts.capacity +
                transaction->counts.capacity + transaction->replies.capacity;
    return held;
}

void transaction_break(struct client *client)
{
    client->transaction->is_broken = true;
}

void transaction_queue(struct client *client, const struct command *command)
{
    struct transaction *transaction = client->transaction;
    if ((command->flags & COMMAND_ALONE) != 0) {
        writer_error(&client->out, "ERR '%s' is not supported within a transaction", command->name);
        transaction_break(client);
        return;
    }
    buf_append(&transaction->queued, client->in.bytes + client->taken, client->reader.length);
    transaction->count++;
    if (transaction->queued.overflown) {
        writer_error(&client->out, "ERR the transaction exceeds the limit of %d bytes",
                     QUEUED_BYTES_MAX);
        transaction_break(client);
    } else {
        writer_status(&client->out, "QUEUED");
    }
}

// --- intercepting the requests of queued commands

static void gather(struct transaction *transaction, const struct request *request)
{
    struct group_part part = {.kind = GROUP_REQUEST, .request = *request};
    struct cursor parts = cursor_of(request->value);
    if (request->kind != REQUEST_GROUP) {
        group_part_append(&transaction->parts, &part);
        transaction->part_count++;
        return;
    }
    buf_append_slice(&transaction->parts, request->value);
    while (group_part_next(&parts, &part))
        transaction->part_count += group_part_is_told(&part);
}

// Consumes the next `count` results of the transaction and returns them, still encoded.
static struct slice take_replies(struct transaction *transaction, size_t count)
{
    struct cursor from = transaction->told;
    struct reply reply;
    for (; count > 0 && group_reply_next(&transaction->told, &reply); count--)
        ;
    return cursor_bytes(&from, cursor_left(&from) - cursor_left(&transaction->told));
}

static struct reply next_reply(struct transaction *transaction, const struct request *request)
{
    struct reply reply = {.error = ERR_UNKNOWN};
    struct cursor parts = cursor_of(request->value);
    struct group_part part;
    size_t count = 0;
    if (transaction->part_count == 0)
        return reply;
    if (request->kind != REQUEST_GROUP) {
        if (group_reply_next(&transaction->told, &reply))
            transaction->part_count--;
        return reply;
    }
    while (group_part_next(&parts, &part))
        count += group_part_is_told(&part);
    transaction->part_count -= count;
    return (struct reply){.value = take_replies(transaction, count)};
}

bool transaction_takes(struct client *client, unsigned place, const struct request *request,
                       client_respond *respond)
{
    struct transaction *transaction = client->transaction;
    struct reply reply = {.error = ERR_NOT_FOUND};
    // PUBLISH is not part of the atomic request that EXEC submits. EXEC sends it to the node's host
    // later, while writing the commands' replies. The host answers it immediately.
    if (transaction == NULL || transaction->phase == QUEUEING || request->kind == REQUEST_POST)
        return false;
    if (transaction->phase == GATHERING)
        gather(transaction, request);
    else
        reply = next_reply(transaction, request);
    respond(client, place, &reply);
    return true;
}

// --- EXEC

// Runs the queued command in `reader`, and any steps that it schedules with client_then.
// `is_gathering` is true in EXEC's first pass, which only collects the commands' requests. That
// pass skips commands without keys.
static void carry_out(struct client *client, const struct command_reader *reader, bool is_gathering)
{
    const struct command_reader own = client->reader;
    client->reader = *reader;
    const struct command *command = commands_find(client);
    CHECK(command != NULL);
    if (!is_gathering || command->first_key > 0)
        command->handle(client);
    while (client->step != NULL) {
        client_step *step = client->step;
        client->step = NULL;
        step(client);
    }
    client_end_work(client);
    client->reader = own;
}

// Runs every queued command. The phase GATHERING collects the commands' requests and discards their
// output. The phase ANSWERING passes the transaction's results to the commands, which write their
// replies.
static void carry_out_all(struct client *client, enum phase phase)
{
    struct transaction *transaction = client->transaction;
    struct cursor counts = cursor_of(buf_slice(&transaction->counts));
    struct slice left = buf_slice(&transaction->queued);
    struct command_reader reader;
    transaction->phase = phase;
    client->out.is_mute = phase == GATHERING;
    command_reader_init(&reader);
    while (left.length > 0) {
        size_t written = client->out.bytes.length;
        enum command_state state = command_reader_read(&reader, left, false);
        CHECK(state == COMMAND_WHOLE);
        transaction->part_count = phase == GATHERING ? 0 : cursor_u32_be(&counts);
        carry_out(client, &reader, phase == GATHERING);
        if (phase == GATHERING) {
            client->out.bytes.length = written;
            buf_append_u32_be(&transaction->counts, (uint32_t)transaction->part_count);
        } else {
            // Skip the results that the command did not consume because it stopped at an error.
            take_replies(transaction, transaction->part_count);
        }
        left = slice_of(left.bytes + reader.length, left.length - reader.length);
        command_reader_next(&reader);
    }
    client->out.is_mute = false;
    command_reader_release(&reader);
}

static void answer(struct client *client)
{
    struct transaction *transaction = client->transaction;
    transaction->told = cursor_of(buf_slice(&transaction->replies));
    if (!transaction->is_joint)
        writer_array(&client->out, transaction->count);
    carry_out_all(client, ANSWERING);
    transaction_end(client);
}

static void carry_out_alone(struct client *client)
{
    commands_find(client)->handle(client);
}

// Handles a failed batch of pipelined writes. If the error is temporary or the outcome is unknown,
// every command gets that error. Otherwise a single command may be the cause, so the commands are
// executed again one by one.
static void part_ways(struct client *client, enum err error)
{
    const struct transaction *transaction = client->transaction;
    size_t count = transaction->count;
    bool keeps_all = error == ERR_UNKNOWN || error == ERR_RETRY || error == ERR_BUSY ||
                     error == ERR_UNAVAILABLE || error == ERR_CUT_OFF || error == ERR_TIMEOUT;
    for (size_t i = 0; keeps_all && i < count; i++)
        client_fail(client, error);
    if (!keeps_all) {
        client->reader.length = transaction->first_length;
        client->singles = (unsigned)count - 1;
        client_then(client, carry_out_alone);
    }
    transaction_end(client);
}

static void respond_group(struct client *client, unsigned place, const struct reply *reply)
{
    (void)place;
    if (reply->error != ERR_OK && client->transaction->is_joint) {
        part_ways(client, reply->error);
        return;
    }
    if (reply->error == ERR_OK) {
        buf_append_slice(&client->transaction->replies, reply->value);
        client_then(client, answer);
        return;
    }
    if (reply->error == ERR_MISMATCH)
        writer_null_array(&client->out); // a watched key has changed
    else
        client_fail(client, reply->error);
    transaction_end(client);
}

static void ask_group(struct client *client)
{
    struct transaction *transaction = client->transaction;
    carry_out_all(client, GATHERING);
    transaction->phase = QUEUEING;
    struct request request = {.kind = REQUEST_GROUP};
    struct group_part first = {0};
    struct cursor parts = cursor_of(buf_slice(&transaction->parts));
    if (!group_part_next(&parts, &first)) { // no queued command accesses a key
        answer(client);
        return;
    }
    request.keyspace = first.request.keyspace;
    request.key = first.request.key;
    request.value = buf_slice(&transaction->parts);
    if (transaction->parts.overflown || request.value.length > VALUE_BYTES_MAX) {
        writer_error(&client->out, "ERR the transaction exceeds the limit of %u bytes",
                     VALUE_BYTES_MAX);
        transaction_end(client);
        return;
    }
    if (client_may_group(client))
        client_ask(client, 0, &request, respond_group);
    else
        transaction_end(client);
}

void handle_exec(struct client *client)
{
    struct transaction *transaction = client->transaction;
    if (transaction == NULL) {
        writer_error(&client->out, "ERR EXEC without MULTI");
        return;
    }
    if (transaction->is_broken || client->failed_watches > 0) {
        writer_error(&client->out, "EXECABORT Transaction discarded because of previous errors.");
        transaction_end(client);
        return;
    }
    buf_append_slice(&transaction->parts, buf_slice(&client->watched));
    ask_group(client);
}

void handle_multi(struct client *client)
{
    if (client_queues(client)) {
        writer_error(&client->out, "ERR MULTI calls can not be nested");
        return;
    }
    client->transaction = transaction_new();
    writer_status(&client->out, "OK");
}

void handle_discard(struct client *client)
{
    if (client_queues(client))
        writer_status(&client->out, "OK");
    else
        writer_error(&client->out, "ERR DISCARD without MULTI");
    if (client_queues(client))
        transaction_end(client);
}

// --- batching pipelined writes

// Returns how many of the pipelined writes after the current command can run in one atomic request
// with it, and adds their size in bytes to `*length`.
static size_t count_joining(struct client *client, size_t *length)
{
    const struct command_reader own = client->reader;
    struct command_reader reader;
    size_t count = 0;
    bool joins = true;
    command_reader_init(&reader);
    while (joins && count + 1 < JOINT_COMMANDS_MAX && *length < JOINT_BYTES_MAX) {
        size_t begin = client->taken + *length;
        struct slice left = slice_of(client->in.bytes + begin, client->in.length - begin);
        if (left.length == 0 || command_reader_read(&reader, left, false) != COMMAND_WHOLE)
            break;
        client->reader = reader;
        joins = commands_may_join(client);
        client->reader = own;
        *length += joins ? reader.length : 0;
        count += joins;
        command_reader_next(&reader);
    }
    command_reader_release(&reader);
    return count;
}

static bool may_join(const struct client *client)
{
    const struct host *host = client->resp->host;
    struct database database;
    return client->watched.length == 0 && client->failed_watches == 0 &&
           client->in.length > client->taken + client->reader.length && commands_may_join(client) &&
           cluster_map_speaks(host_map(host), LEVEL_GROUPS) &&
           database_find(host, client->database, &database) && database.has_one_primary;
}

bool transaction_joins(struct client *client)
{
    size_t length = client->reader.length;
    bool is_single = client->singles > 0;
    client->singles -= is_single;
    if (client_queues(client) || is_single || host_map(client->resp->host) == NULL ||
        !may_join(client))
        return false;
    size_t joining = count_joining(client, &length);
    if (joining == 0)
        return false;
    struct transaction *transaction = client->transaction = transaction_new();
    transaction->is_joint = true;
    transaction->count = joining + 1;
    transaction->first_length = client->reader.length;
    buf_append(&transaction->queued, client->in.bytes + client->taken, length);
    client->reader.length = length;
    client->resp->command_count += joining;
    ask_group(client);
    return true;
}

// --- WATCH

// The progress of a WATCH command, which reads its keys in batches. `next` is the next argument to
// read, and `base` is the first argument of the current batch.
struct watching {
    size_t next;
    size_t base;
    enum err error;
};

static void respond_watch(struct client *client, unsigned place, const struct reply *reply)
{
    struct watching *watching = client->work;
    struct group_part guard = {.kind = GROUP_GUARD, .request = {.kind = REQUEST_READ}};
    bool is_there = reply->error == ERR_OK || reply->error == ERR_TYPE;
    if (!is_there && reply->error != ERR_NOT_FOUND) {
        watching->error = reply->error;
        return;
    }
    (void)client_key(client, watching->base + place, &guard.request);
    guard.request.condition = is_there ? CONDITION_STAMP : CONDITION_ABSENT;
    guard.request.expected = reply->stamp;
    group_part_append(&client->watched, &guard);
}

static void watch_some(struct client *client)
{
    struct watching *watching = client->work;
    struct request request = {.kind = REQUEST_READ, .condition = CONDITION_ABSENT};
    size_t count = client_argument_count(client);
    if (client->watched.overflown)
        watching->error = ERR_TOO_LARGE;
    if (watching->error != ERR_OK || watching->next == count) {
        client->failed_watches -= watching->error == ERR_OK;
        if (watching->error == ERR_OK)
            writer_status(&client->out, "OK");
        else
            client_fail(client, watching->error);
        return;
    }
    watching->base = watching->next;
    client_then(client, watch_some);
    for (unsigned i = 0; i < CLIENT_ASKED_MAX && watching->next < count; i++) {
        if (!client_key(client, watching->next++, &request))
            return;
        client_ask(client, i, &request, respond_watch);
    }
}

void handle_watch_keys(struct client *client)
{
    struct request request = {0};
    if (client_queues(client)) {
        writer_error(&client->out, "ERR WATCH inside MULTI is not allowed");
        return;
    }
    client->failed_watches++; // watch_some undoes this increment once every key has been read
    for (size_t i = 1; i < client_argument_count(client); i++)
        if (!client_key(client, i, &request))
            return;
    struct watching *watching = memory_zeroed(1, sizeof *watching);
    watching->next = 1;
    client->work = watching;
    client->end_work = free;
    client->watched.max = WATCHED_BYTES_MAX;
    watch_some(client);
}

void handle_unwatch(struct client *client)
{
    unwatch(client);
    writer_status(&client->out, "OK");
}
