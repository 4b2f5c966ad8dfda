#include "core/executor/conditional.h"

#include "base/hash.h"
#include "core/txn/key_write.h"
#include "model/value_type.h"

enum { OPERATION_BYTES = 16 };

// --- encoding

void conditional_begin(struct buf *value, struct operation_id operation)
{
    buf_init(value, RUN_BYTES_MAX);
    buf_append_u64_be(value, operation.high);
    buf_append_u64_be(value, operation.low);
}

void conditional_append(struct buf *value, const struct conditional_step *step)
{
    buf_append_u8(value, (uint8_t)step->kind);
    buf_append_counted(value, step->key);
    buf_append_counted(value, step->value);
    stamp_encode(value, step->stamp);
    buf_append_varint(value, step->ttl_ms);
}

// Reads the header of an encoded conditional transaction and stores its idempotency key in
// `operation`. Returns a cursor at the first condition or operation.
static struct cursor read_header(struct slice value, struct slice *operation)
{
    struct cursor in = cursor_of(value);
    *operation = cursor_bytes(&in, OPERATION_BYTES);
    return in;
}

static bool next_step(struct cursor *in, struct conditional_step *out)
{
    if (cursor_left(in) == 0)
        return false;
    out->kind = (enum step_kind)cursor_varint_max(in, STEP_ELSE);
    out->key = cursor_counted(in);
    out->value = cursor_counted(in);
    out->stamp = stamp_decode(in);
    out->ttl_ms = cursor_varint_max(in, REQUEST_EXPIRY_MS_MAX);
    in->failed |= out->key.length > LONG_KEY_BYTES_MAX || out->value.length > VALUE_BYTES_MAX;
    return !in->failed;
}

struct request conditional_request(uint32_t keyspace, struct slice value)
{
    struct request request = {.kind = REQUEST_CONDITIONAL, .keyspace = keyspace, .value = value};
    struct slice operation;
    struct cursor in = read_header(value, &operation);
    struct conditional_step step;
    for (bool is_first = true; next_step(&in, &step); is_first = false) {
        if (is_first)
            request.slot = slot_of_key(step.key);
        request.run.for_primary |= step_writes(step.kind);
    }
    return request;
}

static void append_result(struct buf *out, const struct step_result *result)
{
    buf_append_u8(out, (uint8_t)result->kind);
    buf_append_counted(out, result->key);
    buf_append_u8(out, result->existed);
    buf_append_u8(out, result->type);
    stamp_encode(out, result->stamp);
    buf_append_varint(out, result->expiry_ms);
    buf_append_counted(out, result->value);
}

enum err conditional_outcome(const struct reply *reply)
{
    struct cursor in = cursor_of(reply->value);
    return reply->error == ERR_OK && cursor_varint(&in) != 0 ? ERR_MISMATCH : reply->error;
}

bool step_result_next(struct cursor *in, struct step_result *out)
{
    if (cursor_left(in) == 0)
        return false;
    out->kind = (enum step_kind)cursor_varint_max(in, STEP_DELETE);
    out->key = cursor_counted(in);
    out->existed = cursor_u8(in) != 0;
    out->type = cursor_u8(in);
    out->stamp = stamp_decode(in);
    out->expiry_ms = cursor_varint(in);
    out->value = cursor_counted(in);
    return !in->failed;
}

// --- execution

// Opens the keys of both the "then" and the "else" branch. A transaction whose keys are in hash
// slots that cannot be used together therefore fails regardless of which branch runs.
static void check_steps(struct txn *txn, struct cursor in)
{
    struct conditional_step step;
    struct key key;
    while (txn->error == ERR_OK && next_step(&in, &step))
        if (step.kind != STEP_ELSE && slot_of_key(step.key) != txn->setting.slot)
            (void)key_open_target(txn, step.key, &key);
    if (in.failed)
        txn_fail(txn, ERR_INVALID);
}

static bool holds(struct txn *txn, const struct conditional_step *step)
{
    static const enum precondition_kind kinds[] = {[STEP_IF_ABSENT] = IF_ABSENT,
                                                   [STEP_IF_EXISTS] = IF_PRESENT,
                                                   [STEP_IF_VERSION] = IF_VERSION,
                                                   [STEP_IF_VALUE] = IF_EQUAL};
    const struct precondition precondition = {kinds[step->kind], step->stamp, step->value};
    struct key key;
    (void)(precondition_reads_value(&precondition) ? key_open : key_stat)(txn, step->key, &key);
    return precondition_holds(&precondition, &key);
}

// Evaluates the transaction's conditions. Returns 0 if all of them hold, or else the 1-based number
// of the first that fails.
static uint64_t find_failure(struct txn *txn, struct cursor in)
{
    struct conditional_step step;
    for (uint64_t number = 1; next_step(&in, &step) && step.kind < STEP_GET; number++)
        if (!holds(txn, &step))
            return number;
    return 0;
}

static void run_operation(struct txn *txn, const struct conditional_step *step)
{
    struct key key;
    struct step_result result = {.kind = step->kind, .key = step->key};
    result.existed = (step->kind == STEP_GET ? key_open : key_open_target)(txn, step->key, &key);
    if (step->kind == STEP_DELETE) {
        (void)key_remove(txn, &key);
    } else if (step->kind == STEP_PUT) {
        if (txn->setting.is_full)
            txn_fail(txn, ERR_FULL);
        result.stamp = txn->setting.stamp;
        result.expiry_ms = key_expiry_after(txn, step->ttl_ms);
        key_write_string(txn, &key, step->value, result.expiry_ms, (struct operation_id){0});
    } else if (result.existed) {
        result.type = key.type;
        result.stamp = key.stamp;
        result.expiry_ms = key.expiry_ms;
        result.value = key.type == VALUE_STRING ? key.value : slice_of(NULL, 0);
    }
    append_result(&txn->output, &result);
    if (txn->output.length > CONDITIONAL_REPLY_BYTES_MAX)
        txn_fail(txn, ERR_TOO_LARGE);
}

// Evaluates the conditions and runs the "then" or the "else" branch. Returns whether that branch
// contains a put or a delete.
static bool run_steps(struct txn *txn, struct cursor in)
{
    struct conditional_step step;
    uint64_t failure = find_failure(txn, in);
    bool is_chosen = failure == 0;
    bool writes = false;
    buf_append_varint(&txn->output, failure);
    while (txn->error == ERR_OK && next_step(&in, &step)) {
        if (step.kind == STEP_ELSE) {
            is_chosen = failure != 0;
        } else if (step.kind >= STEP_GET && is_chosen) {
            run_operation(txn, &step);
            writes |= step_writes(step.kind);
        }
    }
    return writes;
}

// --- idempotency. A stored reply is preceded by a hash of its request.

static void store_reply(struct txn *txn, struct slice name, uint64_t hash)
{
    struct buf value;
    buf_init(&value, VALUE_BYTES_MAX);
    buf_append_u64_be(&value, hash);
    buf_append_slice(&value, buf_slice(&txn->output));
    if (value.overflown)
        txn_fail(txn, ERR_TOO_LARGE);
    txn_put(txn, name,
            &(struct record){.value = buf_slice(&value),
                             .expiry_ms = key_expiry_after(txn, CONDITIONAL_REMEMBER_MS)});
    buf_release(&value);
}

static void run_once(struct txn *txn, struct slice operation, struct cursor steps, uint64_t hash)
{
    uint8_t bytes[1 + OPERATION_BYTES] = {SYSTEM_DONE};
    struct store_key name;
    struct record record;
    memcpy(bytes + 1, operation.bytes, OPERATION_BYTES);
    store_key_of(&name, txn->setting.keyspace, RECORD_SYSTEM, txn->setting.slot,
                 slice_of(bytes, sizeof bytes));
    if (txn_get(txn, store_key_slice(&name), &record)) {
        struct cursor stored = cursor_of(record.value);
        if (cursor_u64_be(&stored) != hash)
            txn_fail(txn, ERR_EXISTS);
        buf_append_slice(&txn->output, cursor_bytes(&stored, cursor_left(&stored)));
    } else if (run_steps(txn, steps)) {
        store_reply(txn, store_key_slice(&name), hash);
    }
}

enum err conditional_run(struct txn *txn, const struct request *request)
{
    static const uint8_t no_operation[OPERATION_BYTES] = {0};
    struct slice operation;
    struct cursor steps = read_header(request->value, &operation);
    if (steps.failed)
        return ERR_INVALID;
    check_steps(txn, steps);
    if (slice_equal(operation, slice_of(no_operation, sizeof no_operation)))
        (void)run_steps(txn, steps);
    else
        run_once(txn, operation, steps, hash64(request->value, 0));
    return txn_commit(txn);
}
