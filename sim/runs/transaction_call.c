#include "sim/runs/transaction_call.h"

#include "base/check.h"
#include "base/integer.h"
#include "sim/runs/redis_call.h"

#include <inttypes.h>

static uint64_t txn_call_now_us(const struct transaction_call *call)
{
    return timeline_now_us(call->cluster->timeline);
}

static bool is_guarded(const struct transaction_call *call)
{
    return call->kind == TRANSACTION_CALL_MULTI && call->watch_count > 0;
}

// --- the reply

static enum serial_outcome txn_call_outcome_of(const struct transaction_call *call, enum err error)
{
    switch (error) {
    case ERR_OK:
        return SERIAL_COMMITTED;
    case ERR_NOT_FOUND:
        return call->kind == TRANSACTION_CALL_MULTI ? SERIAL_UNKNOWN : SERIAL_COMMITTED;
    // These errors promise that the request had no effect.
    case ERR_BUSY:
    case ERR_CUT_OFF:
    case ERR_FULL:
    case ERR_ILLEGAL:
    case ERR_MISMATCH:
    case ERR_NETWORK:
    case ERR_NOT_YET:
    case ERR_RETRY:
    case ERR_TIMEOUT:
    case ERR_UNAVAILABLE:
        return SERIAL_ABORTED;
    default:
        return SERIAL_UNKNOWN;
    }
}

static void start_watch(struct transaction_call *call, const struct reply *reply,
                        const struct transaction_observation *observation)
{
    CHECK(call->watch_count < TRANSACTION_WATCHES_MAX);
    call->watches[call->watch_count++] =
        (struct transaction_watch){.key = call->steps[0].key,
                                   .exists = reply->error == ERR_OK,
                                   .stamp = reply->stamp,
                                   .observation = *observation};
}

// Records one read or write (a step) of a committed call in the history. Returns false if the
// step's reply is invalid.
static bool record_step(struct transaction_call *call, const struct transaction_step *step,
                        const struct reply *reply)
{
    struct transaction_observation observation;
    if (step->is_write) {
        transaction_key_record_write(step->key, &step->write, call->history, call->transaction);
        bool found_nothing =
            step->write.kind == TRANSACTION_DELETE && slice_equal(reply->value, slice_of_text("0"));
        return reply->error == ERR_OK &&
               (!found_nothing || step->key->expires ||
                ledger_excuses_reversion(&call->cluster->ledger, step->key->name));
    }
    if (!transaction_key_observe(step->key, reply, &observation))
        return false;
    transaction_observation_record(&observation, call->history, call->transaction);
    if (call->kind == TRANSACTION_CALL_WATCH)
        start_watch(call, reply, &observation);
    return true;
}

static void txn_call_record_commit(struct transaction_call *call, const struct reply *reply)
{
    struct cursor replies = cursor_of(reply->value);
    for (unsigned i = 0; is_guarded(call) && i < call->watch_count; i++)
        transaction_observation_record(&call->watches[i].observation, call->history,
                                       call->transaction);
    for (unsigned i = 0; i < call->step_count; i++) {
        struct reply part = *reply;
        if (call->kind == TRANSACTION_CALL_MULTI)
            part = redis_call_reply(result_next_reply(&replies));
        if (!record_step(call, &call->steps[i], &part))
            cluster_sim_violation(call->cluster, "invalid reply for %s in T%" PRIu32 ": %s",
                                  call->steps[i].key->name, call->transaction,
                                  part.error == ERR_OK ? "malformed value" : err_name(part.error));
    }
}

static void record_writes(struct transaction_call *call)
{
    for (unsigned i = 0; i < call->step_count; i++)
        if (call->steps[i].is_write)
            transaction_key_record_write(call->steps[i].key, &call->steps[i].write, call->history,
                                         call->transaction);
}

static void count_coverage(const struct transaction_call *call, enum err error)
{
    struct coverage *coverage = &call->cluster->coverage;
    if (error == ERR_OK)
        coverage_met(coverage, COVERAGE_TRANSACTION_COMMITTED);
    if (error == ERR_UNKNOWN)
        coverage_met(coverage, COVERAGE_TRANSACTION_UNKNOWN);
    if (error == ERR_MISMATCH)
        coverage_met(coverage, COVERAGE_WATCH_FAILED);
    if (error == ERR_OK && is_guarded(call))
        coverage_met(coverage,
                     call->watches[0].exists ? COVERAGE_WATCH_PRESENT : COVERAGE_WATCH_ABSENT);
}

static void on_txn_call_reply(void *context, const struct reply *reply)
{
    struct transaction_call *call = context;
    enum serial_outcome outcome = txn_call_outcome_of(call, reply->error);
    cluster_sim_trace(call->cluster, "T%" PRIu32 " ends: %s stamp %" PRIx64, call->transaction,
                      err_name(reply->error), reply->stamp.counter);
    if (outcome == SERIAL_COMMITTED)
        txn_call_record_commit(call, reply);
    else
        record_writes(call);
    serial_end(call->history, call->transaction, outcome, txn_call_now_us(call));
    if (call->kind == TRANSACTION_CALL_MULTI) {
        count_coverage(call, reply->error);
        call->watch_count = 0;
    }
    call->on_end(call->context, outcome);
}

static void on_result(void *context, const struct reply *reply)
{
    struct transaction_call *call = context;
    struct result result = {0};
    struct reply plain = {.error = redis_call_result(reply, &result)};
    plain.value = result.body;
    if (plain.error == ERR_OK && call->kind != TRANSACTION_CALL_MULTI)
        plain = redis_call_reply(result.body);
    on_txn_call_reply(call, &plain);
}

// --- the request

static void append_command(struct buf *program, const struct transaction_step *step)
{
    static const char *const names[] = {[TRANSACTION_APPEND] = "append",
                                        [TRANSACTION_CREATE] = "set",
                                        [TRANSACTION_OVERWRITE] = "set",
                                        [TRANSACTION_DELETE] = "del"};
    char ttl[INTEGER_TEXT_BYTES_MAX];
    struct buf value;
    if (!step->is_write) {
        redis_call_add(program, "get %s", step->key->name);
        return;
    }
    buf_init(&value, VALUE_BYTES_MAX);
    transaction_key_write(step->key, &step->write, &value);
    struct slice words[] = {slice_of_text(names[step->write.kind]), slice_of_text(step->key->name),
                            buf_slice(&value), slice_of_text("px"),
                            slice_of(ttl, integer_write((int64_t)step->write.ttl_ms, ttl))};
    bool has_ttl = step->write.kind == TRANSACTION_CREATE && step->write.ttl_ms != 0;
    size_t count = step->write.kind == TRANSACTION_DELETE ? 2 : has_ttl ? 5 : 3;
    program_append_command(program, (struct arguments){words, count});
    buf_release(&value);
}

static void append_multi(struct buf *program, const struct transaction_call *call)
{
    struct buf watches;
    buf_init(&watches, VALUE_BYTES_MAX);
    for (unsigned i = 0; i < call->watch_count; i++)
        watch_append(&watches, &(struct watch){.key = slice_of_text(call->watches[i].key->name),
                                               .exists = call->watches[i].exists,
                                               .stamp = call->watches[i].stamp});
    program_append_multi(program, buf_slice(&watches), call->step_count);
    buf_release(&watches);
}

static void send_commands(struct transaction_call *call, struct sim_node *node)
{
    const struct transaction_key *first =
        is_guarded(call) ? call->watches[0].key : call->steps[0].key;
    struct request request = {.kind = REQUEST_RUN,
                              .slot = slot_of_key(slice_of_text(first->name)),
                              .run.for_primary = is_guarded(call)};
    struct buf program;
    redis_call_begin(&program, slice_of(NULL, 0));
    if (call->kind == TRANSACTION_CALL_MULTI)
        append_multi(&program, call);
    for (unsigned i = 0; i < call->step_count; i++) {
        append_command(&program, &call->steps[i]);
        request.run.for_primary |= call->steps[i].is_write;
    }
    request.value = buf_slice(&program);
    cluster_sim_request(node, &request, on_result, call);
    buf_release(&program);
}

// If the key is absent, the condition makes the read return a watermark, an upper bound on the
// version of the key's last delete. The transaction that the WATCH guards sends the watermark back,
// so that the primary can detect a create and delete in between (rule 47).
static void send_read(struct transaction_call *call, struct sim_node *node)
{
    bool watches = call->kind == TRANSACTION_CALL_WATCH;
    const struct request request = {.kind = REQUEST_READ,
                                    .key = slice_of_text(call->steps[0].key->name),
                                    .item.condition = watches ? CONDITION_ABSENT : CONDITION_NONE};
    cluster_sim_request(node, &request, on_txn_call_reply, call);
}

static void trace_call(const struct transaction_call *call, const struct sim_node *node)
{
    static const char *const calls[] = {[TRANSACTION_CALL_PLAIN] = "plain",
                                        [TRANSACTION_CALL_WATCH] = "watch",
                                        [TRANSACTION_CALL_MULTI] = "multi"};
    static const char *const writes[] = {[TRANSACTION_APPEND] = "append",
                                         [TRANSACTION_CREATE] = "create",
                                         [TRANSACTION_OVERWRITE] = "overwrite",
                                         [TRANSACTION_DELETE] = "delete"};
    struct buf text;
    buf_init(&text, VALUE_BYTES_MAX);
    buf_append_format(&text, "%s", calls[call->kind]);
    for (unsigned i = 0; is_guarded(call) && i < call->watch_count; i++)
        buf_append_format(&text, ", guard %s", call->watches[i].key->name);
    for (unsigned i = 0; i < call->step_count; i++) {
        const struct transaction_step *step = &call->steps[i];
        buf_append_format(&text, ", %s %s", step->is_write ? writes[step->write.kind] : "read",
                          step->key->name);
        if (step->is_write)
            buf_append_format(&text, " %" PRIu32 " (%" PRIu32 " bytes, ttl %" PRIu64 ")",
                              step->write.element, step->write.padding_bytes, step->write.ttl_ms);
    }
    cluster_sim_trace(call->cluster, "T%" PRIu32 " at node %u: %.*s", call->transaction,
                      node->index + 1, (int)text.length, (const char *)text.bytes);
    buf_release(&text);
}

void transaction_call_send(struct transaction_call *call, struct sim_node *node)
{
    bool is_multi = call->kind == TRANSACTION_CALL_MULTI;
    CHECK(call->step_count >= 1 && call->step_count <= (is_multi ? TRANSACTION_STEPS_MAX : 1));
    call->transaction = serial_begin(call->history, txn_call_now_us(call));
    trace_call(call, node);
    if (is_multi || call->steps[0].is_write)
        send_commands(call, node);
    else
        send_read(call, node);
}
