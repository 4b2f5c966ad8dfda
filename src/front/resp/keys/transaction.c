#include "front/resp/keys/transaction.h"

#include "base/check.h"
#include "base/integer.h"
#include "core/command/function_commands.h"
#include "front/resp/keys/batch.h"
#include "front/resp/keys/remote.h"
#include "front/resp/keys/watches.h"
#include "front/resp/pubsub/pubsub.h"
#include "front/resp/stats/stats.h"
#include "port/script.h"

#include <stdlib.h>

// CHECKING: the commands have run, and the watched keys of other databases are being checked.
enum phase { QUEUEING, SUBMITTING, CHECKING, REPLYING };

struct transaction {
    enum phase phase;
    bool is_broken;
    bool changes_functions; // a queued command does, after the commands on keys have run
    size_t count;           // the total number of queued commands
    struct buf commands;    // the queued commands that access keys, encoded
    struct buf resolved;    // the same commands, already looked up
    size_t command_count;
    unsigned flags; // the combined flags of the commands in `commands`
    // The queued commands that run outside the transaction, such as INFO. Each is encoded after the
    // number of key commands that precede it, so that the replies can be written in order.
    struct buf locals;

    // The progress of writing the replies.
    struct buf replies;
    struct cursor unwritten;
    size_t written;
    struct cursor unserved;
    struct argument_list arguments;
};

void transaction_end(struct client *client)
{
    struct transaction *transaction = client->transaction;
    watches_clear(client);
    client->transaction = NULL;
    if (transaction == NULL)
        return;
    buf_release(&transaction->commands);
    buf_release(&transaction->resolved);
    buf_release(&transaction->locals);
    buf_release(&transaction->replies);
    free(transaction->arguments.items);
    free(transaction);
}

size_t transaction_count(const struct client *client)
{
    return client->transaction->count;
}

size_t transaction_queue_held(const struct client *client)
{
    const struct transaction *transaction = client->transaction;
    return transaction != NULL ? transaction->commands.capacity + transaction->locals.capacity : 0;
}

size_t transaction_replies_held(const struct client *client)
{
    return client->transaction != NULL ? client->transaction->replies.length : 0;
}

size_t transaction_held(const struct client *client)
{
    return client->watches->keys.capacity + transaction_queue_held(client) +
           transaction_replies_held(client);
}

// --- queueing

void transaction_break(struct client *client)
{
    client->transaction->is_broken = true;
}

static bool queue_on_keys(struct client *client, const struct command *command)
{
    struct transaction *transaction = client->transaction;
    uint32_t keyspace = 0;
    if (!client_keyspace(client, &keyspace))
        return false;
    program_append_command(&transaction->commands, client->arguments);
    // The executor has its own FLUSHDB and commands that list keys, and must look them up itself.
    program_append_resolved(&transaction->resolved, command->serve == NULL ? command : NULL);
    transaction->command_count++;
    transaction->flags |= command_run_flags(command);
    return true;
}

static bool selects_other_database(const struct client *client)
{
    int64_t number = 0;
    return client_argument_is(client, 0, "select") &&
           integer_read(client_argument(client, 1), &number) && number != client->database;
}

static bool calls_function(const struct client *client)
{
    return client_argument_is(client, 0, "fcall") || client_argument_is(client, 0, "fcall_ro");
}

static bool queue(struct client *client, const struct command *command)
{
    struct transaction *transaction = client->transaction;
    if ((command->flags & NO_MULTI) != 0) {
        writer_error(&client->out, "ERR '%s' is not supported within a transaction", command->name);
        return false;
    }
    if (selects_other_database(client)) {
        writer_error(&client->out,
                     "ERR 'select' of another database is not supported within a transaction");
        return false;
    }
    if (transaction->changes_functions && calls_function(client)) {
        writer_error(&client->out, "ERR a transaction cannot call a function after it has changed "
                                   "a library: change the library before MULTI");
        return false;
    }
    transaction->changes_functions |= (command->flags & FUNCTION_CHANGES) == FUNCTION_CHANGES &&
                                      client_argument_is(client, 0, "function");
    // Commands that access no data are queued separately and run after the commit. FLUSHDB, DBSIZE
    // and KEYS are queued with the key commands, so that they are atomic with them.
    if (command_is_local(command) && (command->flags & (READS | WRITES)) == 0) {
        buf_append_varint(&transaction->locals, transaction->command_count);
        program_append_command(&transaction->locals, client->arguments);
    } else if (!queue_on_keys(client, command)) {
        return false;
    }
    transaction->count++;
    if (!transaction->commands.overflown && !transaction->locals.overflown)
        return true;
    writer_error(&client->out,
                 "ERR the transaction exceeds the limit of %zu bytes; split it, or send the "
                 "pipeline without MULTI",
                 transaction->commands.max);
    return false;
}

void transaction_queue(struct client *client, const struct command *command)
{
    if (queue(client, command))
        writer_status(&client->out, "QUEUED");
    else
        transaction_break(client);
}

// --- EXEC

static void start_replying(struct client *client)
{
    struct transaction *transaction = client->transaction;
    transaction->phase = REPLYING;
    transaction->unwritten = cursor_of(buf_slice(&transaction->replies));
    transaction->unserved = cursor_of(buf_slice(&transaction->locals));
    writer_array(&client->out, transaction->count);
}

// Writes the replies of EXEC in order, up to the next queued command that runs outside the
// transaction (such as INFO), and starts that command.
static void continue_replying(struct client *client)
{
    struct transaction *transaction = client->transaction;
    struct resp *resp = client->resp;
    bool has_local = cursor_left(&transaction->unserved) > 0;
    size_t before = has_local ? cursor_varint(&transaction->unserved) : transaction->command_count;
    client_end_work(client);
    for (; transaction->written < before; transaction->written++)
        writer_reply(&client->out, result_next_reply(&transaction->unwritten));
    if (!has_local) {
        transaction_end(client);
        return;
    }
    client->arguments = program_read_command(&transaction->unserved, &transaction->arguments);
    client_serve(client, command_resolve(&resp->commands.table, client->arguments, &client->out));
}

// Handles the result of a request made for EXEC. If it failed or a watched key has changed, writes
// the corresponding reply and ends the transaction.
static void finish_check(struct client *client, const struct result *result)
{
    if (result->kind == RESULT_REPLIES)
        return;
    if (result->kind == RESULT_FAILED)
        client_fail(client, result->body.bytes[0]);
    else if (result->kind == RESULT_STOPPED)
        writer_reply(&client->out, result->body);
    else
        writer_null_array(&client->out); // a watched key has changed
    transaction_end(client);
}

static void finish_commands(struct client *client, const struct result *result)
{
    if (result->kind != RESULT_REPLIES) {
        finish_check(client, result);
        return;
    }
    buf_append_slice(&client->transaction->replies, result->body);
    if (client->watches->keys.length > 0)
        client->transaction->phase = CHECKING;
    else
        start_replying(client);
}

// Submits a request that checks the keys that the client watches in `keyspace`. If `with_commands`
// is true, the request also runs the queued commands.
static void submit(struct client *client, uint32_t keyspace, bool with_commands)
{
    const struct transaction *transaction = client->transaction;
    enum keyspace_mode mode = keyspace_mode(host_map(client->resp->host), keyspace);
    struct buf watches;
    if (mode == MODE_OPTIMISTIC) {
        remote_refuse_transaction(client, keyspace);
        transaction_end(client);
        return;
    }
    buf_init(&watches, RUN_BYTES_MAX);
    watches_take(client, keyspace, &watches);
    batch_begin(client, keyspace, BATCH_ANY_SLOT);
    if (with_commands)
        batch_add_multi(client, buf_slice(&watches), buf_slice(&transaction->commands),
                        buf_slice(&transaction->resolved), transaction->command_count,
                        transaction->flags, finish_commands);
    else
        batch_add_multi(client, buf_slice(&watches), slice_of(NULL, 0), slice_of(NULL, 0), 0, 0,
                        finish_check);
    buf_release(&watches);
}

bool transaction_find_script(struct client *client, const struct sha1_hex *digest,
                             struct slice *body)
{
    struct transaction *transaction = client->transaction;
    if (transaction == NULL || transaction->phase != SUBMITTING)
        return false;
    for (struct cursor in = cursor_of(buf_slice(&transaction->locals)); cursor_left(&in) > 0;) {
        (void)cursor_varint(&in);
        struct arguments words = program_read_command(&in, &transaction->arguments);
        if (words.count != 3 || !argument_is(words.items[0], "script") ||
            !argument_is(words.items[1], "load") || words.items[2].length > SCRIPT_BYTES_MAX)
            continue;
        struct sha1_hex loaded = sha1_hex_of(words.items[2]);
        *body = words.items[2];
        if (slice_equal(sha1_hex_slice(&loaded), sha1_hex_slice(digest)))
            return true;
    }
    return false;
}

bool transaction_is_executing(const struct client *client)
{
    return client->transaction != NULL && client->transaction->phase != QUEUEING;
}

// A commit covers one keyspace, so a key in another one could change between its check and the
// commit.
static void submit_commands(struct client *client, uint32_t keyspace)
{
    if ((client->transaction->flags & (WRITES | SCRIPTED)) == 0 ||
        watches_are_all_in(client, keyspace)) {
        submit(client, keyspace, true);
        return;
    }
    writer_error(&client->out,
                 "EXECABORT Transaction discarded because it writes to one database and watches a "
                 "key in another: keep the watched keys in the transaction's database");
    transaction_end(client);
}

void transaction_continue(struct client *client)
{
    const struct transaction *transaction = client->transaction;
    bool has_watches = client->watches->keys.length > 0;
    bool has_commands = transaction->phase == SUBMITTING && transaction->command_count > 0;
    uint32_t keyspace = 0;
    if (transaction->phase == REPLYING)
        continue_replying(client);
    else if (!has_commands && !has_watches)
        start_replying(client);
    else if (!has_commands)
        submit(client, watches_first_keyspace(client), false);
    else if (client_keyspace(client, &keyspace))
        submit_commands(client, keyspace);
    else
        transaction_end(client);
}

void transaction_write_ready(struct client *client)
{
    const struct transaction *transaction = client->transaction;
    if (transaction != NULL && transaction->phase == REPLYING && transaction->locals.length == 0)
        continue_replying(client);
}

// Moves the queued PUBLISH commands among the commands on keys, so that they commit together.
static void include_messages(struct client *client)
{
    struct transaction *transaction = client->transaction;
    struct transaction old = *transaction;
    struct cursor commands = cursor_of(buf_slice(&old.commands));
    struct cursor resolved = cursor_of(buf_slice(&old.resolved));
    size_t copied = 0;
    buf_init(&transaction->commands, old.commands.max + old.locals.max);
    buf_init(&transaction->resolved, old.resolved.max + old.locals.max);
    buf_init(&transaction->locals, 2 * old.locals.max);
    for (struct cursor in = cursor_of(buf_slice(&old.locals)); cursor_left(&in) > 0;) {
        for (size_t before = cursor_varint(&in); copied < before; copied++) {
            program_append_command(&transaction->commands,
                                   program_read_command(&commands, &transaction->arguments));
            program_append_resolved(&transaction->resolved, program_read_resolved(&resolved));
        }
        struct arguments arguments = program_read_command(&in, &transaction->arguments);
        if (pubsub_is_valid_message(client, arguments)) {
            program_append_command(&transaction->commands, arguments);
            program_append_resolved(&transaction->resolved, NULL);
            transaction->command_count++;
        } else {
            buf_append_varint(&transaction->locals,
                              copied + transaction->command_count - old.command_count);
            program_append_command(&transaction->locals, arguments);
        }
    }
    buf_append_slice(&transaction->commands, cursor_bytes(&commands, cursor_left(&commands)));
    buf_append_slice(&transaction->resolved, cursor_bytes(&resolved, cursor_left(&resolved)));
    buf_release(&old.commands);
    buf_release(&old.resolved);
    buf_release(&old.locals);
}

static void handle_exec(struct client *client)
{
    if (!client_queues(client)) {
        writer_error(&client->out, "ERR EXEC without MULTI");
    } else if (client->transaction->is_broken || client->watches->failed > 0) {
        writer_error(&client->out, "EXECABORT Transaction discarded because of previous errors.");
        transaction_end(client);
    } else {
        if (client->transaction->locals.length > 0 &&
            (client->transaction->flags & (WRITES | SCRIPTED)) != 0)
            include_messages(client);
        client->transaction->phase = SUBMITTING;
        client->meter->flags = client->transaction->flags;
    }
}

static void handle_multi(struct client *client)
{
    if (client_queues(client)) {
        writer_error(&client->out, "ERR MULTI calls can not be nested");
        return;
    }
    struct transaction *transaction = memory_zeroed(1, sizeof *transaction);
    size_t bytes_max = client->reader.bytes_max;
    buf_init(&transaction->commands, bytes_max);
    // A command takes at least 5 bytes in `commands`, and a pointer in `resolved`.
    buf_init(&transaction->resolved, 2 * bytes_max);
    buf_init(&transaction->locals, bytes_max);
    buf_init(&transaction->replies, RUN_REPLY_BYTES_MAX);
    client->transaction = transaction;
    writer_status(&client->out, "OK");
}

static void handle_discard(struct client *client)
{
    if (!client_queues(client)) {
        writer_error(&client->out, "ERR DISCARD without MULTI");
        return;
    }
    transaction_end(client);
    writer_status(&client->out, "OK");
}

const struct command transaction_commands[] = {
    {"discard", NULL, 1, IMMEDIATE, .serve = handle_discard, .syntax = "",
     .summary = "Discard the transaction"},
    {"exec", NULL, 1, IMMEDIATE, .serve = handle_exec, .syntax = "",
     .summary = "Execute the transaction"},
    {"multi", NULL, 1, IMMEDIATE, .serve = handle_multi, .syntax = "",
     .summary = "Begin a transaction"},
    {0},
};
