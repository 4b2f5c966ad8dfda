// IMPORT, the commands with which `brusio import --follow` copies a running Redis server.
//
// The importer repeats a command whose outcome it does not know, and an old attempt may arrive at
// any later time. Each command therefore names the import and a position, which counts the source's
// commands. It changes keys only if both agree with the keyspace's record (import_state.h).
#include "base/check.h"
#include "core/command/context.h"
#include "core/command/entries.h"
#include "core/command/help.h"
#include "core/command/program.h"
#include "core/txn/import_state.h"
#include "redis_format/resp.h"

#include <stdlib.h>

static bool parse_number(struct call *call, size_t i, uint64_t *out)
{
    int64_t number = 0;
    if (call->origin != ORIGIN_CLIENT)
        return call_error(call, "IMPORT is not allowed in a transaction or a script");
    bool is_valid = call_positive(call, i, &number);
    *out = (uint64_t)number;
    return is_valid;
}

static bool find_import(struct call *call, uint64_t id, struct import_state *state)
{
    return import_state_read(call->txn, state) && state->id == id;
}

// Parses the arguments "id position", and reads the state of that import.
static bool open_import(struct call *call, struct import_state *state, uint64_t *position)
{
    uint64_t id = 0;
    if (!parse_number(call, 2, &id) || !parse_number(call, 3, position))
        return false;
    return find_import(call, id, state) ||
           call_error(call, "the import has ended, because another one has begun, it was silent "
                            "for 10 minutes, or the keyspace has got several primaries");
}

static void import_begin(struct call *call)
{
    struct import_state state;
    uint64_t id = 0;
    if (!parse_number(call, 2, &id))
        return;
    if (call->txn->setting.reach == TXN_ONE_SLOT || call->txn->setting.reach == TXN_PARTING) {
        call_error(call, "the keyspace has several primaries: run 'brusio keyspaces change NAME "
                         "--strategy full --primaries one', and change it back after the import");
        return;
    }
    if (!find_import(call, id, &state))
        import_state_write(call->txn, (struct import_state){.id = id});
    call_ok(call);
}

static void import_end(struct call *call)
{
    struct import_state state;
    uint64_t id = 0;
    if (!parse_number(call, 2, &id))
        return;
    if (find_import(call, id, &state))
        import_state_remove(call->txn);
    call_ok(call);
}

// Loading an entry twice is harmless until a later command has changed its key.
static void import_load(struct call *call)
{
    struct import_state state;
    uint64_t position = 0;
    if (!open_import(call, &state, &position))
        return;
    if (position != state.applied) {
        call_error(call, "the import is at another position");
        return;
    }
    entries_write(call->txn, call_argument(call, 4), false);
    call_ok(call);
}

// --- IMPORT APPLY

// Returns no arguments if the next value is not an array of strings.
static struct arguments read_command(struct slice *in, struct argument_list *list)
{
    struct resp_item array;
    struct resp_item word;
    if (resp_read_item(in, &array) != RESP_COMPLETE || array.count > in->length ||
        array.count > PROGRAM_ARGUMENTS_MAX)
        return (struct arguments){0};
    if (array.count > list->capacity) {
        list->capacity = array.count;
        list->items = memory_resize(list->items, list->capacity * sizeof *list->items);
    }
    for (size_t i = 0; i < array.count; i++) {
        if (resp_read_item(in, &word) != RESP_COMPLETE || word.type != RESP_STRING)
            return (struct arguments){0};
        list->items[i] = word.text;
    }
    return (struct arguments){list->items, array.count};
}

static void run_command(struct call *call)
{
    if (call_count(call) == 0) {
        call_error(call, "the command is malformed or has too many arguments");
        return;
    }
    const struct command *command =
        command_resolve(&call->context->table, call->arguments, call->out);
    if (command != NULL && (command->flags & (SCRIPTED | PUBLISHES)) != 0)
        call_error(call, "an import cannot run scripts or publish messages");
    else if (command != NULL)
        command_call(call, command);
}

// Runs the commands and discards their replies. If one fails, undoes all of them and replies with
// its error. The error would otherwise be lost together with the reply to a first attempt.
static bool run_commands(struct call *call, struct slice commands, uint64_t *count)
{
    struct argument_list list = {0};
    struct call nested = *call;
    const struct buf *out = &call->out->bytes;
    size_t start = writer_mark(call->out);
    bool has_failed = false;
    nested.origin = ORIGIN_IMPORT;
    while (commands.length > 0 && !has_failed && txn_work(call->txn)) {
        nested.arguments = read_command(&commands, &list);
        run_command(&nested);
        ++*count;
        has_failed = out->overflown || (out->length > start && out->bytes[start] == RESP_ERROR);
        if (!has_failed)
            writer_rewind(call->out, start);
    }
    free(list.items);
    if (has_failed && call->txn->error == ERR_OK)
        txn_abort(call->txn);
    return !has_failed;
}

// Commands that were already applied only postpone the removal of the import's record.
static void import_apply(struct call *call)
{
    struct import_state state;
    uint64_t position = 0;
    if (!open_import(call, &state, &position))
        return;
    if (position > state.applied) {
        call_error(call, "earlier commands of the import are missing");
        return;
    }
    if (position == state.applied && !run_commands(call, call_argument(call, 4), &state.applied))
        return;
    import_state_write(call->txn, state);
    call_ok(call);
}

static const struct command import_subcommands[] = {
    {"import|apply", import_apply, 5, WRITES | ALL_KEYS, .syntax = "id position commands",
     .summary = "Run the next commands, exactly once"},
    {"import|begin", import_begin, 3, WRITES | ALL_KEYS, .syntax = "id",
     .summary = "Begin an import, and suspend expiry in the database"},
    {"import|end", import_end, 3, WRITES | ALL_KEYS, .syntax = "id",
     .summary = "End an import, and resume expiry"},
    HELP_SUBCOMMAND("import"),
    {"import|load", import_load, 5, WRITES | GROWS | ALL_KEYS, .syntax = "id position entries",
     .summary = "Write keys of a snapshot"},
    {0},
};

const struct command import_commands[] = {
    {"import", NULL, -2, 0, .syntax = "BEGIN|LOAD|APPLY|END id ...",
     .summary = "Internal commands of 'brusio import --follow'", .subcommands = import_subcommands},
    {0},
};
