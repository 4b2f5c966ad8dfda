#include "core/first_wins/transactions.h"

#include "core/gossip/write_replies.h"
#include "core/space/transaction.h"
#include "model/conditional_codec.h"
#include "model/value_type.h"

struct run {
    struct space *space;
    enum space_view view;
    uint64_t begin_ms; // TTLs count from this time
    bool has_conditions;
    uint64_t failure; // 0, or 1 + the index of the first condition that failed
    struct transaction_part parts[FIRST_WINS_TRANSACTION_KEYS_MAX];
    uint32_t part_count;
    struct buf value;   // of the last read
    struct buf results; // in which the version of the transaction's own puts is still zero
};

struct lookup {
    struct buf *value;
    struct step_result *result;
};

static struct transaction_part *find_part(struct run *run, struct slice key)
{
    for (uint32_t i = 0; i < run->part_count; i++)
        if (slice_equal(run->parts[i].key, key))
            return &run->parts[i];
    return NULL;
}

static enum err set_part(struct run *run, const struct transaction_part *part)
{
    struct transaction_part *earlier = find_part(run, part->key);
    if (earlier == NULL && run->part_count == FIRST_WINS_TRANSACTION_KEYS_MAX)
        return ERR_TOO_LARGE;
    *(earlier != NULL ? earlier : &run->parts[run->part_count++]) = *part;
    return ERR_OK;
}

static bool copy_winner(void *context, const struct space_version *version)
{
    struct lookup *lookup = context;
    buf_clear(lookup->value);
    buf_append_slice(lookup->value, version->value);
    lookup->result->existed = true;
    lookup->result->stamp = version->stamp;
    lookup->result->expiry_ms = version->expiry_ms;
    lookup->result->value = buf_slice(lookup->value);
    return false;
}

// Reads the step's key as the earlier steps have left it.
static enum err read_key(struct run *run, const struct conditional_step *step,
                         struct step_result *out)
{
    const struct transaction_part *part = find_part(run, step->key);
    *out = (struct step_result){.kind = step->kind, .key = step->key, .type = VALUE_STRING};
    if (part != NULL) {
        out->existed = part->kind == PART_PUT;
        out->expiry_ms = part->expiry_ms;
        out->value = part->value;
        return ERR_OK;
    }
    enum err error = space_read(run->space, step->key, run->view, copy_winner,
                                &(struct lookup){&run->value, out});
    return error == ERR_NOT_FOUND ? ERR_OK : error;
}

static bool holds(const struct conditional_step *condition, const struct step_result *key)
{
    if (!key->existed)
        return condition->kind == STEP_IF_ABSENT;
    if (condition->kind == STEP_IF_VERSION)
        return stamp_compare(key->stamp, condition->stamp) == 0;
    if (condition->kind == STEP_IF_VALUE)
        return slice_equal(key->value, condition->value);
    return condition->kind == STEP_IF_EXISTS;
}

static enum err run_step(struct run *run, const struct conditional_step *step, uint64_t number)
{
    struct step_result result;
    enum err error = read_key(run, step, &result);
    if (error != ERR_OK)
        return error;
    if (step->kind < STEP_GET) {
        run->has_conditions = true;
        run->failure = holds(step, &result) ? run->failure : number;
        return ERR_OK;
    }
    if (step_writes(step->kind)) {
        struct transaction_part part = {.kind = PART_DELETE, .key = step->key};
        if (step->kind == STEP_PUT)
            part = (struct transaction_part){PART_PUT, step->key, step->value,
                                             step->ttl_ms != 0 ? run->begin_ms + step->ttl_ms : 0};
        error = set_part(run, &part);
        result = (struct step_result){.kind = step->kind,
                                      .key = step->key,
                                      .existed = result.existed,
                                      .expiry_ms = part.expiry_ms};
    }
    step_result_append(&run->results, &result);
    return run->results.overflown ? ERR_TOO_LARGE : error;
}

static enum err run_steps(struct run *run, struct cursor in)
{
    struct conditional_step step;
    enum err error = ERR_OK;
    bool is_in_else = false;
    for (uint64_t number = 1; error == ERR_OK && conditional_next_step(&in, &step); number++) {
        if (step.kind == STEP_ELSE)
            is_in_else = true;
        else if (!outcome_key_is_writable(step.key) ||
                 (step_writes(step.kind) && run->view == SPACE_STABLE))
            error = ERR_INVALID;
        else if (is_in_else == (run->failure != 0))
            error = run_step(run, &step, number);
    }
    return in.failed ? ERR_INVALID : error;
}

// Adds the keys of the conditions that chose the branch: all of them, or the one that failed.
static enum err add_conditions(struct run *run, struct cursor in)
{
    struct conditional_step step;
    enum err error = ERR_OK;
    for (uint64_t number = 1; error == ERR_OK && conditional_next_step(&in, &step); number++)
        if (step.kind < STEP_GET && (run->failure == 0 || run->failure == number) &&
            find_part(run, step.key) == NULL)
            error =
                set_part(run, &(struct transaction_part){.kind = PART_CONDITION, .key = step.key});
    return error;
}

static void encode_reply(const struct run *run, struct stamp version, struct buf *out)
{
    struct cursor in = cursor_of(buf_slice(&run->results));
    struct step_result result;
    buf_clear(out);
    buf_append_varint(out, run->failure);
    while (step_result_next(&in, &result)) {
        if (stamp_is_zero(result.stamp) && (result.kind == STEP_PUT || result.existed))
            result.stamp = version;
        step_result_append(out, &result);
    }
}

static enum err write_parts(const struct gossip *gossip, struct effects *effects, struct run *run,
                            struct space_written *out)
{
    struct space_written written;
    // A stored write must not fail for lack of room for its reply.
    encode_reply(run, (struct stamp){UINT64_MAX, UINT64_MAX}, &run->value);
    if (run->value.length > GOSSIP_LATE_BYTES_MAX - gossip->reply_bytes)
        return ERR_BUSY;
    enum err error = transaction_write(run->space, effects, run->parts, run->part_count, &written);
    if (error == ERR_OK)
        *out = written;
    return error == ERR_NOT_FOUND ? ERR_OK : error;
}

void transactions_answer(struct gossip *gossip, struct effects *effects, struct replica *replica,
                         uint64_t handle, const struct request *request)
{
    struct run run = {.space = &replica->space,
                      .view = request->only_stable ? SPACE_STABLE : SPACE_LATEST,
                      .begin_ms = clocks_begin_ms(&gossip->clocks, gossip->now_us)};
    struct space_written written = {0};
    struct slice idempotency_key;
    struct cursor steps = conditional_steps(request->value, &idempotency_key);
    buf_init(&run.value, SIZE_MAX / 2);
    buf_init(&run.results, CONDITIONAL_REPLY_BYTES_MAX);
    // A damaged replica may have lost a part of a transaction (rule R17).
    struct reply reply = {.error = run.space->damaged ? ERR_UNAVAILABLE : run_steps(&run, steps)};
    if (reply.error == ERR_OK && run.part_count > 0)
        reply.error = add_conditions(&run, steps);
    if (reply.error == ERR_OK && run.part_count > 0)
        reply.error = write_parts(gossip, effects, &run, &written);
    reply.stamp = written.stamp;
    if (reply.error == ERR_OK) {
        encode_reply(&run, reply.stamp, &run.value);
        reply.value = buf_slice(&run.value);
    }
    if (stamp_is_zero(reply.stamp)) {
        effects_reply(effects, handle, &reply);
    } else {
        enum outcome_wait wait = run.has_conditions ? request->outcome_wait : OUTCOME_WAIT_NEVER;
        write_replies_add(gossip, effects, replica,
                          &(struct stored_write){handle, &reply, &written, run.parts[0].key, wait});
    }
    buf_release(&run.value);
    buf_release(&run.results);
}
