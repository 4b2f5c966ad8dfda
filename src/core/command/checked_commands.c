// CHECKED, the command with which the web page changes keys. It checks what the user has seen and
// runs the user's commands in one transaction, without the permission to run scripts.
//
// A call that has run its commands leaves a SYSTEM_DONE record, which is named after a hash of its
// arguments. A repetition finds that record, and changes nothing.
#include "base/hash.h"
#include "core/command/context.h"
#include "core/txn/idempotency.h"
#include "core/txn/key_write.h"
#include "redis_format/resp.h"

enum { CHECKED_FIRST_KEY = 3 };

enum clause_outcome {
    CLAUSE_PASSED,
    CLAUSE_MISMATCH, // a condition does not hold
    CLAUSE_FAILED    // the reply is an error, or the transaction has failed
};

struct checked_call {
    struct call *call;
    size_t next;       // the index of the next argument
    size_t reply_mark; // where the reply begins in the output
    struct stamp version;
};

static struct slice nested_reply(const struct checked_call *checked)
{
    struct slice out = buf_slice(&checked->call->out->bytes);
    return out.length > checked->reply_mark
               ? slice_of(out.bytes + checked->reply_mark, out.length - checked->reply_mark)
               : slice_of(NULL, 0);
}

static enum clause_outcome refuse_clause(const struct checked_call *checked)
{
    call_syntax_error(checked->call);
    return CLAUSE_FAILED;
}

// Runs the arguments "numargs command [argument ...]", unless the command has a `forbidden` flag.
static enum clause_outcome run_nested(struct checked_call *checked, unsigned forbidden)
{
    struct call *call = checked->call;
    int64_t count = 0;
    if (checked->next >= call_count(call))
        return refuse_clause(checked);
    int64_t left = (int64_t)(call_count(call) - checked->next - 1);
    if (!call_integer_in(call, checked->next, 1, left, "syntax error", &count))
        return CLAUSE_FAILED;
    struct call nested = *call;
    nested.origin = ORIGIN_MULTI;
    nested.arguments = (struct arguments){call->arguments.items + checked->next + 1, (size_t)count};
    checked->next += 1 + (size_t)count;
    const struct command *command =
        command_resolve(&call->context->table, nested.arguments, call->out);
    if (command == NULL || !command_passes_rules(command->name, call->caller, call->out))
        return CLAUSE_FAILED;
    if ((command->flags & (forbidden | BLOCKS | SCRIPTED | PUBLISHES | ALL_KEYS)) != 0 ||
        command->keys.first == 0)
        call_error(call, "this command is not allowed in this clause of CHECKED");
    else if (command->level > call->txn->setting.level)
        call_fail(call, ERR_NOT_YET);
    else
        command_call(&nested, command);
    struct slice reply = nested_reply(checked);
    bool has_failed = call->txn->error != ERR_OK || call->out->bytes.overflown ||
                      (reply.length > 0 && reply.bytes[0] == RESP_ERROR);
    return has_failed ? CLAUSE_FAILED : CLAUSE_PASSED;
}

// A key of another type fails both IF and UNLESS.
static enum clause_outcome compare_reply(struct checked_call *checked, bool must_be_equal)
{
    struct slice expected = call_argument(checked->call, checked->next++);
    enum clause_outcome outcome = run_nested(checked, WRITES);
    struct slice reply = nested_reply(checked);
    if (outcome == CLAUSE_FAILED)
        return slice_begins(reply, slice_of_text("-WRONGTYPE")) ? CLAUSE_MISMATCH : CLAUSE_FAILED;
    return slice_equal(reply, expected) == must_be_equal ? CLAUSE_PASSED : CLAUSE_MISMATCH;
}

static enum clause_outcome compare_version(struct checked_call *checked)
{
    struct stamp expected;
    if (stamp_parse(call_argument(checked->call, checked->next++), &expected) != ERR_OK)
        return refuse_clause(checked);
    return stamp_compare(checked->version, expected) == 0 ? CLAUSE_PASSED : CLAUSE_MISMATCH;
}

static enum clause_outcome run_clause(struct checked_call *checked)
{
    struct slice word = call_argument(checked->call, checked->next++);
    if (checked->next == call_count(checked->call))
        return refuse_clause(checked);
    if (argument_is(word, "version"))
        return compare_version(checked);
    if (argument_is(word, "if") || argument_is(word, "unless"))
        return compare_reply(checked, argument_is(word, "if"));
    return argument_is(word, "do") ? run_nested(checked, 0) : refuse_clause(checked);
}

// Returns whether all clauses have passed. Otherwise it undoes them, and replies with the error or
// with the number of the condition that does not hold.
static bool run_clauses(struct checked_call *checked)
{
    struct call *call = checked->call;
    for (int64_t number = 1; checked->next < call_count(call); number++) {
        enum clause_outcome outcome = txn_work(call->txn) ? run_clause(checked) : CLAUSE_FAILED;
        if (outcome != CLAUSE_FAILED)
            writer_rewind(call->out, checked->reply_mark);
        if (outcome == CLAUSE_MISMATCH)
            writer_integer(call->out, number);
        if (outcome != CLAUSE_PASSED) {
            if (call->txn->error == ERR_OK)
                txn_abort(call->txn);
            return false;
        }
    }
    return true;
}

static struct operation_id hash_checked_arguments(struct arguments arguments)
{
    struct operation_id hash = {.high = 1, .low = 2};
    for (size_t i = 1; i < arguments.count; i++) {
        hash.high = hash64(arguments.items[i], hash.high);
        hash.low = hash64(arguments.items[i], hash.low);
    }
    return hash;
}

static void checked_command(struct call *call)
{
    struct txn *txn = call->txn;
    int64_t key_count = 0;
    struct key key;
    struct store_key done;
    struct record record;
    if (call->origin != ORIGIN_CLIENT) {
        call_error(call, "CHECKED is not allowed in a transaction or a script");
        return;
    }
    if (!call_integer_in(call, 2, 1, (int64_t)call_count(call) - CHECKED_FIRST_KEY, "syntax error",
                         &key_count))
        return;
    bool exists = key_stat(txn, call_argument(call, CHECKED_FIRST_KEY), &key);
    if (txn->error != ERR_OK)
        return;
    struct checked_call checked = {.call = call,
                                   .next = CHECKED_FIRST_KEY + (size_t)key_count,
                                   .reply_mark = writer_mark(call->out),
                                   .version = exists ? key.stamp : (struct stamp){0}};
    idempotency_saved_name(&done, store_key_slice(&key.name),
                           hash_checked_arguments(call->arguments), false);
    if (!txn_get(txn, store_key_slice(&done), &record)) {
        if (!run_clauses(&checked))
            return;
        txn_put(txn, store_key_slice(&done),
                &(struct record){.expiry_ms = key_expiry_after(txn, IDEMPOTENCY_REMEMBER_MS)});
    }
    call_ok(call);
}

const struct command checked_commands[] = {
    {"checked", checked_command, -4, WRITES, .more_keys = keys_counted_at_2,
     .syntax = "id numkeys key [key ...] [VERSION version|IF reply numargs command ...|UNLESS "
               "reply numargs command ...|DO numargs command ...] ...",
     .summary = "Check conditions and run commands in one transaction, at most once",
     .level = LEVEL_0_8},
    {0},
};
