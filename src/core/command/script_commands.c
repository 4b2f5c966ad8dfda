// EVAL, EVALSHA and SCRIPT.
//
// A script runs at the primary, inside the transaction of its command, and only its writes are
// replicated. The primary keeps compiled scripts in memory. If a script is not in that cache, the
// primary uses call_attachment to involve the gateway (the node that holds the client's
// connection):
//
//   EVALSHA  The gateway fetches the body with SCRIPT SHOW and attaches it.
//   EVAL     The gateway stores the body with SCRIPT KEEP, so that EVALSHA works on every node.
//
// The gateway sends all SCRIPT commands to the keyspace that holds the bodies (script_store.h).
#include "core/command/context.h"
#include "core/command/script_store.h"

static bool refuse_unknown_script(struct call *call)
{
    writer_error(call->out, "NOSCRIPT No matching script. Please use EVAL.");
    return false;
}

static bool check_size(struct call *call, struct slice body)
{
    if (body.length > SCRIPT_BYTES_MAX)
        writer_error(call->out, "ERR the script is too long: the limit is %u MiB",
                     SCRIPT_BYTES_MAX >> 20);
    return body.length <= SCRIPT_BYTES_MAX;
}

// --- commands that a script issues

// Returns whether `name` is a command about a connection or the whole server. The Redis protocol
// server (front/resp) implements those commands, so scripts cannot call them.
static bool is_front_command(struct slice name)
{
    static const char *const names[] = {
        "acl",     "auth",       "client",       "cluster", "command", "config",
        "discard", "exec",       "flushall",     "hello",   "info",    "multi",
        "quit",    "psubscribe", "punsubscribe", "reset",   "select",  "slowlog",
        "unwatch", "subscribe",  "unsubscribe",  "wait",    "watch",   "script"};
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

static bool execute(void *context, const struct script_command *issued, struct slice *reply)
{
    struct call *call = context;
    struct writer *out = call->out;
    call->arguments = (struct arguments){issued->words, issued->count};
    buf_clear(&out->bytes);
    out->version = issued->is_resp3 ? RESP3 : RESP2;
    const struct command *command = command_resolve(&call->context->table, call->arguments, out);
    if (command == NULL) {
        refuse_unresolved(call, issued->is_dry_run);
    } else if (issued->is_dry_run) {
        bool is_allowed = command_is_allowed(command, call->arguments, call->caller, out);
        writer_rewind(out, 0);
        writer_integer(out, is_allowed);
    } else {
        command_call(call, command);
    }
    if (out->bytes.overflown)
        txn_fail(call->txn, ERR_TOO_LARGE);
    *reply = buf_slice(&out->bytes);
    return call->txn->error == ERR_OK;
}

// --- EVAL and EVALSHA

static bool read_key_count(struct call *call, size_t *out)
{
    int64_t count = 0;
    if (!call_integer(call, 2, &count))
        return false;
    if (count > (int64_t)call_count(call) - 3)
        return call_error(call, "Number of keys can't be greater than number of args");
    *out = (size_t)count;
    return count >= 0 || call_error(call, "Number of keys can't be negative");
}

// A script that starts with a shebang line ("#!lua") declares whether it writes. If it does and
// writing is not allowed, refuse the script before it starts.
static bool check_flags(struct call *call, unsigned flags, bool is_read_only)
{
    if ((flags & SCRIPT_HAS_SHEBANG) == 0 || (flags & SCRIPT_NO_WRITES) != 0)
        return true;
    if (is_read_only)
        return call_error(call, "Can not execute a script with write flag using *_ro command.");
    return !call->txn->setting.is_full || (flags & SCRIPT_ALLOW_OOM) != 0 ||
           call_fail(call, ERR_FULL);
}

static void run(struct call *call, const struct script_id *id, unsigned flags, size_t key_count)
{
    bool is_read_only = (call->command->flags & READS) != 0;
    if (!check_flags(call, flags, is_read_only))
        return;
    struct writer nested_out;
    struct call nested = *call;
    writer_init_nested(&nested_out, call->out);
    // A larger reply would not fit in the script's memory.
    if (nested_out.bytes.max > SCRIPT_MEMORY_BYTES_MAX)
        nested_out.bytes.max = SCRIPT_MEMORY_BYTES_MAX;
    nested.out = &nested_out;
    nested.origin =
        is_read_only || (flags & SCRIPT_NO_WRITES) != 0 ? ORIGIN_READONLY_SCRIPT : ORIGIN_SCRIPT;
    const struct slice *keys = call->arguments.items + 3;
    struct script_call script = {.keys = keys,
                                 .key_count = key_count,
                                 .arguments = keys + key_count,
                                 .argument_count = call_count(call) - 3 - key_count,
                                 .is_resp3 = call->out->version == RESP3,
                                 .seed = rng_u64(call->txn->setting.rng),
                                 .execute = execute,
                                 .context = &nested};
    scripts_run(&call->context->scripts, call, id, &script);
    buf_release(&nested_out.bytes);
}

// Asks the node that holds the client's connection to store the script of an EVAL, so that EVALSHA
// finds it later. Returns false if the transaction must run again after that.
static bool ensure_stored(struct call *call, struct slice body)
{
    // Skip a body that looks like a SHA-1 digest, because it would be taken as a request to fetch
    // that script instead of storing it. Such a body does not compile anyway.
    struct sha1_hex digest;
    struct slice ignored;
    return body.length == 0 || sha1_hex_parse(body, &digest) ||
           call_attachment(call, body, &ignored);
}

static void eval(struct call *call)
{
    struct scripts *scripts = &call->context->scripts;
    struct slice body = call_argument(call, 1);
    struct script_id id;
    size_t key_count = 0;
    unsigned flags = 0;
    if (!read_key_count(call, &key_count) || !check_size(call, body))
        return;
    struct sha1_hex digest = sha1_hex_of(body);
    if (!scripts_admit(scripts, call, &digest, &id))
        return;
    if (scripts_find(scripts, &id, &flags) ||
        (ensure_stored(call, body) && scripts_compile(scripts, call, &id, body, &flags)))
        run(call, &id, flags, key_count);
}

static bool fetch_and_compile(struct call *call, const struct script_id *id, unsigned *flags)
{
    struct slice body;
    if (!call_attachment(call, call_argument(call, 1), &body))
        return false;
    struct sha1_hex digest = sha1_hex_of(body);
    if (!slice_equal(sha1_hex_slice(&digest), sha1_hex_slice(&id->digest)))
        return refuse_unknown_script(call);
    return scripts_compile(&call->context->scripts, call, id, body, flags);
}

static void evalsha(struct call *call)
{
    struct scripts *scripts = &call->context->scripts;
    struct sha1_hex digest;
    struct script_id id;
    size_t key_count = 0;
    unsigned flags = 0;
    if (call_argument(call, 1).length == SHA1_HEX_BYTES && !read_key_count(call, &key_count))
        return;
    if (!sha1_hex_parse(call_argument(call, 1), &digest))
        refuse_unknown_script(call);
    else if (scripts_admit(scripts, call, &digest, &id) &&
             (scripts_find(scripts, &id, &flags) || fetch_and_compile(call, &id, &flags)))
        run(call, &id, flags, key_count);
}

// --- SCRIPT

static void add_script(struct call *call, enum script_pool pool)
{
    struct scripts *scripts = &call->context->scripts;
    struct slice body = call_argument(call, 2);
    struct script_id id;
    struct slice stored;
    unsigned flags = 0;
    if (!check_size(call, body))
        return;
    struct sha1_hex digest = sha1_hex_of(body);
    if (pool == POOL_LOADED || !script_store_get(call->txn, &digest, &stored)) {
        if (!scripts_admit(scripts, call, &digest, &id) ||
            !(scripts_find(scripts, &id, &flags) ||
              scripts_compile(scripts, call, &id, body, &flags)))
            return;
        script_store_put(call->txn, pool, &digest, body);
    }
    writer_bytes(call->out, sha1_hex_slice(&digest));
}

static void script_load(struct call *call)
{
    add_script(call, POOL_LOADED);
}

static void script_keep(struct call *call)
{
    add_script(call, POOL_EVALUATED);
}

static bool find_body(struct call *call, size_t i, struct slice *body)
{
    struct sha1_hex digest;
    return sha1_hex_parse(call_argument(call, i), &digest) &&
           script_store_get(call->txn, &digest, body);
}

static void script_exists(struct call *call)
{
    struct slice body;
    writer_array(call->out, call_count(call) - 2);
    for (size_t i = 2; i < call_count(call); i++)
        writer_integer(call->out, find_body(call, i, &body));
}

static void script_show(struct call *call)
{
    struct slice body;
    if (find_body(call, 2, &body))
        writer_bytes(call->out, body);
    else
        refuse_unknown_script(call);
}

static void script_flush(struct call *call)
{
    if (call_count(call) > 3 ||
        (call_count(call) == 3 && !call_is(call, 2, "sync") && !call_is(call, 2, "async"))) {
        call_error(call, "SCRIPT FLUSH only support SYNC|ASYNC option");
        return;
    }
    script_store_clear(call->txn);
    scripts_forget(&call->context->scripts);
    call_publish(call, slice_of_text(SCRIPTS_FLUSH_CHANNEL), slice_of_text(""));
    call_ok(call);
}

static const struct command script_subcommands[] = {
    {"script|exists", script_exists, -3, SCRIPTED, .syntax = "sha1 [sha1 ...]",
     .summary = "Report whether scripts are stored"},
    {"script|flush", script_flush, -2, SCRIPTED | UNSCOPED, .syntax = "[ASYNC|SYNC]",
     .summary = "Remove all stored scripts"},
    {"script|keep", script_keep, 3, SCRIPTED, .syntax = "script",
     .summary = "Store a script in EVAL's cache, which is separate from that of SCRIPT LOAD"},
    {"script|load", script_load, 3, SCRIPTED, .syntax = "script",
     .summary = "Store a script for EVALSHA on all nodes"},
    {"script|show", script_show, 3, SCRIPTED, .syntax = "sha1",
     .summary = "Return the text of a stored script"},
    {0},
};

const struct command script_commands[] = {
    {"eval", eval, -3, SCRIPTED, .syntax = "script numkeys [key ...] [argument ...]",
     .summary = "Run a Lua script", .more_keys = keys_counted_at_2},
    {"eval_ro", eval, -3, SCRIPTED | READS, .syntax = "script numkeys [key ...] [argument ...]",
     .summary = "Run a Lua script that may not write", .more_keys = keys_counted_at_2},
    {"evalsha", evalsha, -3, SCRIPTED, .syntax = "sha1 numkeys [key ...] [argument ...]",
     .summary = "Run a stored Lua script", .more_keys = keys_counted_at_2},
    {"evalsha_ro", evalsha, -3, SCRIPTED | READS, .syntax = "sha1 numkeys [key ...] [argument ...]",
     .summary = "Run a stored Lua script that may not write", .more_keys = keys_counted_at_2},
    {"script", NULL, -2, SCRIPTED, .syntax = "", .summary = "Manage stored Lua scripts",
     .subcommands = script_subcommands},
    {0},
};
