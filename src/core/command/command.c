#include "core/command/command.h"

#include "base/check.h"
#include "base/integer.h"
#include "base/text.h"
#include "core/command/context.h"
#include "redis_format/acl_commands.h"

enum {
    NAME_BYTES_MAX = 32,
    COMMAND_QUOTED_BYTES_MAX = 128 // how much of an unknown command an error message quotes
};

// --- keys

static struct key_range keys_counted_at(struct arguments arguments, int at)
{
    int64_t count = 0;
    if (!integer_read(arguments.items[at], &count) || count <= 0 ||
        count >= (int64_t)arguments.count - at)
        return (struct key_range){0};
    return (struct key_range){at + 1, at + (int)count, 1};
}

struct key_range keys_counted_at_1(struct arguments arguments)
{
    return keys_counted_at(arguments, 1);
}

struct key_range keys_counted_at_2(struct arguments arguments)
{
    return keys_counted_at(arguments, 2);
}

struct key_iterator command_keys(const struct command *command, struct arguments arguments)
{
    return (struct key_iterator){arguments, command->keys, command->more_keys};
}

static bool has_key(const struct key_iterator *keys)
{
    int count = (int)keys->arguments.count;
    int last = keys->range.last < 0 ? count + keys->range.last : keys->range.last;
    return keys->range.first > 0 && keys->range.first <= last && keys->range.first < count;
}

bool key_iterator_next(struct key_iterator *keys, struct slice *key)
{
    if (!has_key(keys) && keys->more_keys != NULL) {
        keys->range = keys->more_keys(keys->arguments);
        keys->more_keys = NULL;
    }
    if (!has_key(keys))
        return false;
    *key = keys->arguments.items[keys->range.first];
    keys->range.first += keys->range.step;
    return true;
}

// --- lookup

// Returns the index of the hash table entry that holds the command `name`, or of the free entry
// where it belongs.
static size_t find_slot(const struct command_table *table, struct slice name)
{
    size_t slot = 0;
    for (size_t i = 0; i < name.length && i < NAME_BYTES_MAX; i++)
        slot = slot * 31 + text_lower(name.bytes[i]);
    slot %= COMMAND_TABLE_SLOTS;
    while (table->slots[slot] != NULL && !argument_is(name, table->slots[slot]->name))
        slot = (slot + 1) % COMMAND_TABLE_SLOTS;
    return slot;
}

void command_table_add(struct command_table *table, const struct command *command)
{
    size_t slot = find_slot(table, slice_of_text(command->name));
    CHECK(table->count < COMMAND_TABLE_SLOTS / 2);
    if (table->slots[slot] != NULL)
        return;
    table->slots[slot] = command;
    table->count++;
}

const struct command *command_table_find(const struct command_table *table, struct slice name)
{
    return table->slots[find_slot(table, name)];
}

bool command_has_arity(const struct command *command, size_t count)
{
    return command->arity > 0 ? count == (size_t)command->arity : count >= (size_t)-command->arity;
}

static int quoted_argument_length(struct slice text, size_t used)
{
    return (int)(text.length < COMMAND_QUOTED_BYTES_MAX - used ? text.length
                                                               : COMMAND_QUOTED_BYTES_MAX - used);
}

static void refuse_unknown_name(struct arguments arguments, struct writer *out)
{
    struct buf start;
    buf_init(&start, 4 * COMMAND_QUOTED_BYTES_MAX);
    for (size_t i = 1; i < arguments.count && start.length < COMMAND_QUOTED_BYTES_MAX; i++)
        buf_append_format(&start, "'%.*s' ",
                          quoted_argument_length(arguments.items[i], start.length),
                          (const char *)arguments.items[i].bytes);
    writer_error(out, "ERR unknown command '%.*s', with args beginning with: %.*s",
                 quoted_argument_length(arguments.items[0], 0),
                 (const char *)arguments.items[0].bytes, (int)start.length,
                 start.length > 0 ? (const char *)start.bytes : "");
    buf_release(&start);
}

static const struct command *find_subcommand(const struct command *parent, struct slice name,
                                             struct writer *out)
{
    char upper[NAME_BYTES_MAX + 1] = {0};
    size_t length = strlen(parent->name);
    for (const struct command *command = parent->subcommands; command->name != NULL; command++)
        if (argument_is(name, command->name + length + 1))
            return command;
    for (size_t i = 0; i < length && i < NAME_BYTES_MAX; i++)
        upper[i] = (char)command_upper(parent->name[i]);
    writer_error(out, "ERR unknown subcommand '%.*s'. Try %s HELP.",
                 quoted_argument_length(name, 0), (const char *)name.bytes, upper);
    return NULL;
}

const struct command *command_resolve(const struct command_table *table, struct arguments arguments,
                                      struct writer *out)
{
    const struct command *command = command_table_find(table, arguments.items[0]);
    if (command == NULL)
        refuse_unknown_name(arguments, out);
    else if (command->subcommands != NULL && arguments.count > 1)
        command = find_subcommand(command, arguments.items[1], out);
    if (command == NULL || command_has_arity(command, arguments.count))
        return command;
    writer_error(out, "ERR wrong number of arguments for '%s' command", command->name);
    return NULL;
}

// --- calls

static bool is_in_scope(const struct command *command, struct arguments arguments,
                        struct slice prefix)
{
    struct key_iterator keys = command_keys(command, arguments);
    struct slice key;
    while (key_iterator_next(&keys, &key))
        if (!slice_begins(key, prefix))
            return false;
    return (command->flags & (ALL_KEYS | UNSCOPED)) == 0;
}

bool command_is_flush(const struct command *command)
{
    return strcmp(command->name, "flushdb") == 0 || strcmp(command->name, "flushall") == 0;
}

bool command_is_allowed(const struct command *command, struct arguments arguments,
                        const struct caller *caller, struct writer *out)
{
    enum role needed = command_role(command);
    if (!role_includes(caller->role, needed)) {
        writer_error(out,
                     "NOPERM User %.*s has no permissions to run the '%s' command: it needs a "
                     "token with the role %s, and this one has the role %s",
                     (int)caller->name.length, (const char *)caller->name.bytes, command->name,
                     role_name(needed), role_name(caller->role));
        return false;
    }
    if (caller->denies_flush && command_is_flush(command)) {
        writer_error(out,
                     "NOPERM User %.*s has no permissions to run the '%s' command: its token was "
                     "created with --no-flush",
                     (int)caller->name.length, (const char *)caller->name.bytes, command->name);
        return false;
    }
    if (caller->prefix.length == 0 || is_in_scope(command, arguments, caller->prefix))
        return true;
    writer_failure(out, caller, ERR_FORBIDDEN);
    return false;
}

bool command_passes_rules(const char *name, const struct caller *caller, struct writer *out)
{
    if (caller->denied == NULL || !acl_commands_deny(caller->denied, name))
        return true;
    writer_error(out, "NOPERM User %.*s has no permissions to run the '%s' command",
                 (int)caller->name.length, (const char *)caller->name.bytes, name);
    return false;
}

static bool is_allowed_in_script(struct call *call, const struct command *command)
{
    if (!command_passes_rules(command->name, call->caller, call->out))
        return false;
    if ((command->flags & SCRIPTED) != 0)
        return call_error(call, "This Redis command is not allowed from script");
    if (command->level > call->txn->setting.level)
        return call_fail(call, ERR_NOT_YET);
    if (call->origin == ORIGIN_READONLY_SCRIPT && (command->flags & (WRITES | PUBLISHES)) != 0)
        return call_error(call, "Write commands are not allowed from read-only scripts.");
    // When storage is nearly full, refuse commands that need more space. As in Redis, a script that
    // has already written may continue, so that job queue scripts can still remove jobs.
    if ((command->flags & GROWS) != 0 && call->txn->setting.is_full &&
        list_empty(&call->txn->written))
        return call_fail(call, ERR_FULL);
    return true;
}

static void run_counting_lookups(struct call *call)
{
    struct lookups before = call->txn->lookups;
    call->txn->only_inspects = (call->command->flags & INSPECTS) != 0;
    call->txn->missed_keys = call->effects->missed_keys;
    call->command->run(call);
    call->txn->missed_keys = NULL;
    call->txn->only_inspects = false;
    call->effects->lookups.hits += call->txn->lookups.hits - before.hits;
    call->effects->lookups.misses += call->txn->lookups.misses - before.misses;
}

void command_call(struct call *call, const struct command *command)
{
    bool in_script = call->origin >= ORIGIN_SCRIPT;
    call->command = command;
    if (!in_script)
        call->context->last_command = command->name;
    if (!command_is_allowed(command, call->arguments, call->caller, call->out) ||
        (in_script && !is_allowed_in_script(call, command)))
        return;
    if (!in_script && (command->flags & GROWS) != 0 && call->txn->setting.is_full)
        txn_fail(call->txn, ERR_FULL);
    else if ((command->flags & (READS | SCRIPTED)) == READS)
        run_counting_lookups(call);
    else
        command->run(call);
    (void)txn_evict(call->txn, call->mark);
}
