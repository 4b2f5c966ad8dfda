#include "cli/backup/follower.h"

#include "base/check.h"
#include "base/integer.h"
#include "cli/util/interrupt.h"

#include <stdlib.h>

enum {
    BATCH_COMMANDS = 512, // keeps a transaction on the primary within a few milliseconds
    PENDING_BYTES_MAX = 1 << 30,
};

// --- the keyspaces

static enum err add_target(struct follower *follower, unsigned number, struct errmsg *detail)
{
    struct follow_target *target = follower->targets[number] = memory_new(sizeof *target);
    if (number >= follower->database_end)
        follower->database_end = number + 1;
    enum err error = follow_target_begin(target, &follower->session->client,
                                         follower->databases->keyspaces[number], detail);
    if (follower->databases->is_replaced[number])
        follow_target_queue_flush(target);
    follower->databases->is_replaced[number] = true; // by any later snapshot
    return error;
}

enum err follower_begin(struct follower *follower, struct errmsg *detail)
{
    enum err error = ERR_OK;
    buf_init(&follower->pending, PENDING_BYTES_MAX);
    for (unsigned number = 0; number < RDB_DATABASES_MAX && error == ERR_OK; number++)
        if (follower->databases->keyspaces[number] != NULL)
            error = add_target(follower, number, detail);
    return error == ERR_OK ? follower_apply(follower, detail) : error;
}

enum err follower_end(struct follower *follower, bool is_complete, struct errmsg *detail)
{
    enum err first = ERR_OK;
    for (unsigned number = 0; number < follower->database_end; number++) {
        struct follow_target *target = follower->targets[number];
        struct errmsg reason = {""};
        if (target == NULL)
            continue;
        enum err error = follow_target_end(target, &follower->session->client,
                                           is_complete && first == ERR_OK, &reason);
        if (first == ERR_OK && error != ERR_OK)
            first = errmsg_set(detail, error, "cannot end the import into '%.64s': %.400s",
                               target->keyspace, reason.text);
        free(target);
    }
    buf_release(&follower->pending);
    return first;
}

enum err follower_apply(struct follower *follower, struct errmsg *detail)
{
    enum err error = ERR_OK;
    for (unsigned number = 0; number < follower->database_end && error == ERR_OK; number++)
        if (follower->targets[number] != NULL)
            error =
                follow_target_apply(follower->targets[number], &follower->session->client, detail);
    return error;
}

// Prepares the keyspace of a database that was empty at the time of the snapshot.
static enum err add_database(struct follower *follower, unsigned number, struct errmsg *detail)
{
    uint64_t since_ms = interrupt_now_ms();
    enum err error;
    do
        error = import_databases_add(follower->databases, follower->session, number, detail);
    while (follow_retries(error, since_ms));
    return error == ERR_OK ? add_target(follower, number, detail) : error;
}

// --- the commands

static bool names_imported(const struct follower *follower, struct slice word)
{
    uint64_t number = 0;
    return integer_read_unsigned(word, &number) &&
           import_databases_include(follower->databases, number);
}

// Returns whether the command moves keys between two databases, and changes one that is imported.
static bool spans_databases(const struct follower *follower, const struct source_command *command)
{
    const struct slice *words = command->words;
    if (source_command_is(command, "swapdb"))
        return names_imported(follower, words[1]) || names_imported(follower, words[2]);
    if (source_command_is(command, "move"))
        return import_databases_include(follower->databases, follower->selected) ||
               names_imported(follower, words[2]);
    uint64_t destination = 0;
    return source_command_copies_across(command, follower->selected, &destination) &&
           import_databases_include(follower->databases, destination);
}

// Applies everything before the command, so that the copy ends exactly there.
static enum err refuse(struct follower *follower, const struct source_command *command,
                       const char *reason, struct errmsg *detail)
{
    enum err error = follower_apply(follower, detail);
    return error != ERR_OK ? error
                           : follow_refuse_command(command->encoded, ERR_INVALID, reason, detail);
}

static enum err take_write(struct follower *follower, const struct source_command *command,
                           struct errmsg *detail)
{
    static const char *const expiries[] = {"del", "unlink", "hdel", NULL};
    uint64_t number = follower->selected;
    if (number >= RDB_DATABASES_MAX)
        return refuse(follower, command, "its database number is above 1023", detail);
    enum err error = follower->targets[number] == NULL
                         ? add_database(follower, (unsigned)number, detail)
                         : ERR_OK;
    if (error != ERR_OK)
        return error;
    struct follow_target *target = follower->targets[number];
    follow_target_queue(target, command->encoded);
    follower->commands++;
    follower->writes += !source_command_is_among(command, expiries);
    return target->queued_count < BATCH_COMMANDS
               ? ERR_OK
               : follow_target_apply(target, &follower->session->client, detail);
}

// The source's FLUSHALL must not empty keyspaces that the import does not use.
static void flush_all(struct follower *follower)
{
    follower->commands++;
    follower->writes++;
    for (unsigned number = 0; number < follower->database_end; number++)
        if (follower->targets[number] != NULL)
            follow_target_queue_flush(follower->targets[number]);
}

static enum err take_function(struct follower *follower, const struct source_command *command,
                              struct errmsg *detail)
{
    struct client *client = &follower->session->client;
    uint64_t since_ms = interrupt_now_ms();
    if (!import_functions_replay(follower->functions, command->encoded))
        return refuse(follower, command, "it is unknown or malformed", detail);
    follower->commands++;
    follower->writes++;
    for (;;) {
        enum err error =
            import_functions_copy(follower->functions, client, follower->report, detail);
        if (!follow_retries(error, since_ms))
            return error;
        (void)client_pass_on(client);
    }
}

enum err follower_take(struct follower *follower, const struct source_command *command,
                       struct errmsg *detail)
{
    if (!source_command_has_data(command))
        return ERR_OK;
    if (source_command_is(command, "select"))
        return integer_read_unsigned(command->words[1], &follower->selected)
                   ? ERR_OK
                   : refuse(follower, command, "it is malformed", detail);
    if (spans_databases(follower, command))
        return refuse(follower, command, "commands cannot span databases", detail);
    if (source_command_is(command, "function"))
        return take_function(follower, command, detail);
    if (source_command_is(command, "flushall"))
        flush_all(follower);
    else if (!import_databases_include(follower->databases, follower->selected) ||
             source_command_is(command, "swapdb"))
        key_report_add(follower->report, KEY_WARNING_OTHER_DATABASE, 0, 1);
    else
        return take_write(follower, command, detail);
    return ERR_OK;
}

enum err follower_step(struct follower *follower, struct errmsg *detail)
{
    enum err error = redis_replica_read(follower->replica, &follower->pending, detail);
    struct slice in = buf_slice(&follower->pending);
    enum resp_state state = RESP_COMPLETE;
    for (struct source_command command;
         error == ERR_OK && (state = source_command_read(&in, &command)) == RESP_COMPLETE;)
        error = follower_take(follower, &command, detail);
    if (error == ERR_OK)
        error = follower_apply(follower, detail);
    if (error != ERR_OK)
        return error;
    if (state == RESP_MALFORMED)
        return errmsg_set(detail, ERR_INVALID,
                          "the replication stream of the Redis server is malformed");
    size_t applied = follower->pending.length - in.length;
    buf_consume(&follower->pending, applied);
    follower->position += applied;
    redis_replica_acknowledge(follower->replica, follower->position);
    return ERR_OK;
}
