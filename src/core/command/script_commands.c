// EVAL, EVALSHA and SCRIPT.
//
// A script runs inside the transaction of its command, and only its writes are replicated. It runs
// at the primary, or at any replica if it may not write. Each node keeps compiled scripts in
// memory. If a script is not in that cache, the node uses call_attachment to involve the gateway
// (the node that holds the client's connection):
//
//   EVALSHA  The gateway fetches the body with SCRIPT SHOW and attaches it.
//   EVAL     The gateway stores the body with SCRIPT KEEP, so that EVALSHA works on every node.
//
// The gateway sends all SCRIPT commands to the keyspace that holds the bodies (script_store.h).
#include "core/command/context.h"
#include "core/command/function_lookup.h"
#include "core/command/script_call.h"
#include "core/command/script_store.h"

static bool refuse_unknown_script(struct call *call)
{
    writer_error(call->out, "NOSCRIPT No matching script. Please use EVAL.");
    return false;
}

// --- EVAL and EVALSHA

// Asks the node that holds the client's connection to store the script of an EVAL, so that EVALSHA
// finds it later. Returns false if the transaction must run again after that.
static bool ensure_stored(struct call *call, struct slice body)
{
    // Skip a body that looks like a SHA-1 digest or a function query, because it would be taken as
    // a request to fetch something instead of storing it. Such a body does not compile anyway.
    struct sha1_hex digest;
    struct slice ignored;
    return body.length == 0 || sha1_hex_parse(body, &digest) || function_lookup_is_query(body) ||
           call_attachment(call, body, &ignored);
}

static void eval(struct call *call)
{
    struct scripts *scripts = &call->context->scripts;
    struct slice body = call_argument(call, 1);
    struct script_id id;
    size_t key_count = 0;
    unsigned flags = 0;
    if (!script_call_key_count(call, NULL, &key_count) || !scripts_check_size(call, body))
        return;
    struct sha1_hex digest = sha1_hex_of(body);
    if (!scripts_admit(scripts, call, &digest, &id))
        return;
    if (scripts_find(scripts, &id, &flags) ||
        (ensure_stored(call, body) && scripts_compile(scripts, call, &id, body, &flags)))
        script_call_run(call, &id, flags, key_count);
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
    if (call_argument(call, 1).length == SHA1_HEX_BYTES &&
        !script_call_key_count(call, NULL, &key_count))
        return;
    if (!sha1_hex_parse(call_argument(call, 1), &digest))
        refuse_unknown_script(call);
    else if (scripts_admit(scripts, call, &digest, &id) &&
             (scripts_find(scripts, &id, &flags) || fetch_and_compile(call, &id, &flags)))
        script_call_run(call, &id, flags, key_count);
}

// --- SCRIPT

static void add_script(struct call *call, enum script_pool pool)
{
    struct scripts *scripts = &call->context->scripts;
    struct slice body = call_argument(call, 2);
    struct script_id id;
    struct slice stored;
    unsigned flags = 0;
    if (!scripts_check_size(call, body))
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
    call_publish(call, false, slice_of_text(SCRIPTS_FLUSH_CHANNEL), slice_of_text(""));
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
