#include "core/command/script_call.h"

#include "core/command/context.h"

// --- commands that a script issues

// Returns whether `name` is a command about a connection or the whole server. The Redis protocol
// server (front/resp) implements those commands, so scripts cannot call them.
static bool is_front_command(struct slice name)
{
    static const char *const names[] = {
        "acl",         "auth",         "client",       "cluster",  "command", "config",
        "discard",     "exec",         "flushall",     "hello",    "multi",   "quit",
        "psubscribe",  "punsubscribe", "reset",        "monitor",  "role",    "latency",
        "module",      "ssubscribe",   "sunsubscribe", "slowlog",  "unwatch", "subscribe",
        "unsubscribe", "watch",        "script",       "function", "waitaof"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (argument_is(name, names[i]))
            return true;
    return false;
}

// Replaces the error of command_resolve with the one that Redis gives to scripts.
static void refuse_unresolved(struct call *call, bool is_dry_run)
{
    bool is_unknown = slice_begins(buf_slice(&call->out->bytes), slice_of_text("-ERR unknown"));
    writer_rewind(call->out, 0);
    if (is_dry_run)
        call_error(call, is_unknown ? "Invalid command passed to redis.acl_check_cmd()"
                                    : "Wrong number of args for redis.acl_check_cmd()");
    else if (is_unknown && is_front_command(call_argument(call, 0)))
        call_error(call, "This Redis command is not allowed from script");
    else
        call_error(call, is_unknown ? "Unknown Redis command called from script"
                                    : "Wrong number of args calling Redis command from script");
}

// Only the gateway has the statistics of the node to which the client is connected.
static void answer_info(struct call *call)
{
    struct scripts *scripts = &call->context->scripts;
    struct buf query;
    struct slice text;
    buf_init(&query, sizeof scripts->query);
    buf_append_slice(&query, slice_of_text(SCRIPT_INFO_QUERY));
    for (size_t i = 1; i < call_count(call); i++)
        buf_append_counted(&query, call_argument(call, i));
    memcpy(scripts->query, query.bytes, query.length);
    if (query.overflown)
        call_error(call, "the section names of INFO are too long for a script: use INFO ALL");
    else if (call_attachment(call, slice_of(scripts->query, query.length), &text))
        writer_report(call->out, text);
    buf_release(&query);
}

// The call through which a script issues its commands.
struct nested_call {
    struct call call;
    struct arguments declared_keys;
};

// Only the first few keys are compared, because it is harmless to report a declared key.
static bool is_declared(const struct nested_call *nested, struct slice key)
{
    enum { COMPARED_MAX = 16 };
    for (size_t i = 0; i < nested->declared_keys.count && i < COMPARED_MAX; i++)
        if (slice_equal(nested->declared_keys.items[i], key))
            return true;
    return false;
}

static void report_reads(const struct nested_call *nested, const struct command *command)
{
    const struct call *call = &nested->call;
    struct key_iterator keys = command_keys(command, call->arguments);
    struct slice key;
    while ((command->flags & (READS | WRITES)) == READS && key_iterator_next(&keys, &key))
        if (!is_declared(nested, key) && slice_begins(key, call->caller->prefix))
            buf_append_counted(&call->effects->read_keys, key);
    if (call->effects->read_keys.overflown)
        txn_fail(call->txn, ERR_TOO_LARGE);
}

static bool execute(void *context, const struct script_command *issued, struct slice *reply)
{
    struct nested_call *nested = context;
    struct call *call = &nested->call;
    struct writer *out = call->out;
    call->arguments = (struct arguments){issued->words, issued->count};
    buf_clear(&out->bytes);
    out->version = issued->is_resp3 ? RESP3 : RESP2;
    const struct command *command = command_resolve(&call->context->table, call->arguments, out);
    if (call_is(call, 0, "info")) {
        writer_rewind(out, 0);
        bool is_allowed = command_passes_rules("info", call->caller, out);
        if (issued->is_dry_run) {
            writer_rewind(out, 0);
            writer_integer(out, is_allowed);
        } else if (is_allowed && call->txn->error == ERR_OK) {
            answer_info(call);
        }
    } else if (command == NULL) {
        refuse_unresolved(call, issued->is_dry_run);
    } else if (issued->is_dry_run) {
        bool is_allowed = command_is_allowed(command, call->arguments, call->caller, out) &&
                          command_passes_rules(command->name, call->caller, out);
        writer_rewind(out, 0);
        writer_integer(out, is_allowed);
    } else {
        if (call->effects->reports_reads)
            report_reads(nested, command);
        command_call(call, command);
    }
    if (out->bytes.overflown)
        txn_fail(call->txn, ERR_TOO_LARGE);
    *reply = buf_slice(&out->bytes);
    return call->txn->error == ERR_OK;
}

// --- running

bool script_call_key_count(struct call *call, const char *not_integer, size_t *out)
{
    int64_t count = 0;
    if (!call_integer_in(call, 2, INT64_MIN, INT64_MAX, not_integer, &count))
        return false;
    if (count > (int64_t)call_count(call) - 3)
        return call_error(call, "Number of keys can't be greater than number of args");
    *out = (size_t)count;
    return count >= 0 || call_error(call, "Number of keys can't be negative");
}

// A function, or a script that starts with a shebang line ("#!lua"), declares whether it writes. If
// it does and writing is not allowed, refuse the script before it starts.
static bool check_flags(struct call *call, unsigned flags, bool is_read_only)
{
    if ((flags & SCRIPT_DECLARES_FLAGS) == 0 || (flags & SCRIPT_NO_WRITES) != 0)
        return true;
    if (is_read_only)
        return call_error(call, "Can not execute a script with write flag using *_ro command.");
    return !call->txn->setting.is_full || (flags & SCRIPT_ALLOW_OOM) != 0 ||
           call_fail(call, ERR_FULL);
}

void script_call_run(struct call *call, const struct script_id *id, unsigned flags,
                     size_t key_count)
{
    bool is_read_only = (call->command->flags & READS) != 0;
    if (!check_flags(call, flags, is_read_only))
        return;
    struct writer nested_out;
    struct call nested = *call;
    writer_init_nested(&nested_out, call->out);
    // A larger reply would not fit in the script's memory.
    if (nested_out.bytes.max > scripts_memory_max(call->txn))
        nested_out.bytes.max = scripts_memory_max(call->txn);
    nested.out = &nested_out;
    nested.mark = txn_mark(call->txn);
    nested.origin =
        is_read_only || (flags & SCRIPT_NO_WRITES) != 0 ? ORIGIN_READONLY_SCRIPT : ORIGIN_SCRIPT;
    const struct slice *keys = call->arguments.items + 3;
    struct script_call script = {.function = call_argument(call, 1),
                                 .keys = keys,
                                 .key_count = key_count,
                                 .arguments = keys + key_count,
                                 .argument_count = call_count(call) - 3 - key_count,
                                 .is_resp3 = call->out->version == RESP3,
                                 .seed = rng_u64(call->txn->setting.rng),
                                 .execute = execute,
                                 .context = &(struct nested_call){nested, {keys, key_count}}};
    // With allow-oom, the script's commands may add data too, as far as the store has headroom.
    bool is_full = call->txn->setting.is_full;
    call->txn->setting.is_full = is_full && (flags & SCRIPT_ALLOW_OOM) == 0;
    scripts_run(&call->context->scripts, call, id, &script);
    call->txn->setting.is_full = is_full;
    buf_release(&nested_out.bytes);
}
