// Commands that use no single key.
#include "core/command/command.h"
#include "core/txn/flush.h"

static void ping(struct call *call)
{
    if (call_count(call) > 2)
        call_arity_error(call);
    else if (call_count(call) == 2)
        writer_bytes(call->out, call_argument(call, 1));
    else
        writer_status(call->out, "PONG");
}

static void echo(struct call *call)
{
    writer_bytes(call->out, call_argument(call, 1));
}

static void current_time(struct call *call)
{
    uint64_t now_ms = call->txn->setting.now_ms;
    writer_array(call->out, 2);
    writer_integer_text(call->out, (int64_t)(now_ms / 1000));
    writer_integer_text(call->out, (int64_t)(now_ms % 1000 * 1000));
}

// A transaction covers one keyspace, so it can only select its own database again.
static void select_in_script(struct call *call)
{
    int64_t number = 0;
    if (!call_integer(call, 1, &number))
        return;
    if (number == call->caller->database)
        call_ok(call);
    else
        call_error(call, "a script cannot select another database");
}

// Implements WAIT inside a script. No replica receives the script's writes before it has ended.
static void wait_in_script(struct call *call)
{
    int64_t replicas = 0;
    int64_t timeout_ms = 0;
    if (call_integer(call, 1, &replicas) && call_integer(call, 2, &timeout_ms))
        writer_integer(call->out, 0);
}

static void flushdb(struct call *call)
{
    if (call_count(call) > 2 ||
        (call_count(call) == 2 && !call_is(call, 1, "sync") && !call_is(call, 1, "async"))) {
        call_syntax_error(call);
        return;
    }
    flush_keyspace(call->txn);
    call_ok(call);
}

const struct command server_commands[] = {
    {"echo", echo, 2, DISCOVERY | PORTABLE, .syntax = "text", .summary = "Return the given text"},
    {"flushdb", flushdb, -1, WRITES | ALL_KEYS, .syntax = "[ASYNC|SYNC]",
     .summary = "Delete all keys of the selected database"},
    {"ping", ping, -1, DISCOVERY | PORTABLE | SUBSCRIBER, .syntax = "[text]",
     .summary = "Return PONG or the given text"},
    {"select", select_in_script, 2, 0, .syntax = "number",
     .summary = "Select the current database again"},
    {"time", current_time, 1, PORTABLE, .syntax = "", .summary = "Return the node's time"},
    {"wait", wait_in_script, 3, 0, .syntax = "count timeout", .summary = "Return 0 at once"},
    {0},
};
