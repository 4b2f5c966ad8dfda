#include "core/txn/requests.h"

#include "base/rule.h"
#include "core/txn/idempotency.h"
#include "model/group.h"

// The largest reply to a REQUEST_GROUP.
enum { GROUP_REPLY_BYTES_MAX = 14 << 20 };

// Executes single reads and writes. A reply's value points into `told` or into the transaction, and
// is valid until the next read or write.
struct step {
    struct txn *txn;
    struct buf told;
};

static struct reply read_key(struct txn *txn, const struct request *request)
{
    struct key key;
    if (!key_open(txn, request->key, &key)) {
        bool watches = request->condition == CONDITION_ABSENT;
        return (struct reply){.error = ERR_NOT_FOUND,
                              .stamp = watches ? key_watermark(txn, &key) : (struct stamp){0}};
    }
    return (struct reply){.error = key.type == 0 ? ERR_OK : ERR_TYPE,
                          .stamp = key.stamp,
                          .value = key.type == 0 ? key.value : slice_of(NULL, 0),
                          .expiry_ms = key.expiry_ms};
}

static bool condition_holds(const struct request *request, const struct key *key)
{
    switch (request->condition) {
    case CONDITION_ABSENT:
        return !key->exists;
    case CONDITION_PRESENT:
        return key->exists;
    case CONDITION_STAMP:
        return key->exists && stamp_compare(key->stamp, request->expected) == 0;
    case CONDITION_VALUE:
        return key->exists && slice_equal(key->value, request->comparand);
    case CONDITION_OTHER:
        return !key->exists || !slice_equal(key->value, request->comparand);
    case CONDITION_NONE:
    case CONDITION_COUNT:
        break;
    }
    return true;
}

// Returns the key's expiry time after the request. An edit of the value keeps the expiry time.
static uint64_t expiry_after(const struct txn *txn, const struct request *request,
                             const struct key *key)
{
    if (request->kind == REQUEST_DELETE)
        return 0;
    if (request->keeps_expiry || (request->edit != EDIT_NONE && request->edit != EDIT_STAY))
        return key->expiry_ms;
    return request->ttl_ms != 0 ? txn->setting.now_ms + request->ttl_ms : request->expiry_ms;
}

static bool expiry_limits_hold(const struct txn *txn, const struct request *request,
                               const struct key *key)
{
    // Subtracting one makes "no expiry", which is 0, later than every time.
    uint64_t current = key->expiry_ms - 1;
    uint64_t next = expiry_after(txn, request, key) - 1;
    unsigned limits = request->expiry_limits;
    return ((limits & EXPIRY_LIMIT_NONE) == 0 || key->expiry_ms == 0) &&
           ((limits & EXPIRY_LIMIT_SOME) == 0 || key->expiry_ms != 0) &&
           ((limits & EXPIRY_LIMIT_LATER) == 0 || next > current) &&
           ((limits & EXPIRY_LIMIT_EARLIER) == 0 || next < current);
}

// Returns whether a write with the same idempotency key has already been applied. If so, sets
// `reply` to the original reply, or to ERR_EXISTS if that write had a different value.
static bool is_repeated(struct txn *txn, const struct request *request, const struct key *key,
                        struct reply *reply)
{
    struct done_operation done;
    bool deletes = request->kind == REQUEST_DELETE;
    if (!request->repeatable || !idempotency_find(txn, key, request->operation, deletes, &done))
        return false;
    bool is_reused = !deletes && done.sum != done_operation_sum(request->value);
    *reply = (struct reply){
        .error = is_reused ? ERR_EXISTS : ERR_OK, .existed = done.replaced, .stamp = done.stamp};
    if (stamp_compare(done.stamp, key->stamp) == 0)
        reply->expiry_ms = key->expiry_ms;
    return true;
}

static void tell_edit(struct step *step, const struct request *request, struct slice value)
{
    char text[INTEGER_TEXT_BYTES_MAX];
    if (request->edit != EDIT_NONE && !request->tells_former)
        buf_append_slice(&step->told, edit_told(request->edit, value, text));
}

static enum err put_value(struct step *step, const struct request *request, struct key *key)
{
    struct txn *txn = step->txn;
    struct buf made;
    struct slice value = request->value;
    enum err error = txn->setting.is_full ? ERR_FULL : ERR_OK;
    buf_init(&made, VALUE_BYTES_MAX);
    if (error == ERR_OK && request->edit != EDIT_NONE) {
        error = edit_make(request->edit, request->edit_at, key->value, request->value, &made);
        value = buf_slice(&made);
    }
    uint64_t expiry_ms = expiry_after(txn, request, key);
    if (error == ERR_OK && request->repeatable)
        key_put_once(txn, key, value, expiry_ms, request->operation);
    else if (error == ERR_OK)
        key_put(txn, key, 0, value, expiry_ms);
    if (error == ERR_OK)
        tell_edit(step, request, value);
    else
        buf_clear(&step->told);
    buf_release(&made);
    return error;
}

static void delete_key(struct txn *txn, const struct request *request, struct key *key)
{
    const struct done_operation done = {
        .id = request->operation, .stamp = txn->setting.stamp, .deleted = true, .replaced = true};
    (void)key_remove(txn, key);
    if (request->repeatable)
        idempotency_save(txn, store_key_slice(&key->name), key->text, &done);
}

static struct reply write_key(struct step *step, const struct request *request)
{
    struct txn *txn = step->txn;
    struct key key;
    bool looks = request_looks_at_value(request);
    (void)(looks ? key_open : key_stat)(txn, request->key, &key);
    struct reply reply = {.existed = key.exists, .stamp = key.stamp};
    if (is_repeated(txn, request, &key, &reply))
        return reply;
    buf_clear(&step->told);
    if (request->tells_former && key.type == 0)
        buf_append_slice(&step->told, key.value);
    if (looks && key.type != 0)
        reply.error = ERR_TYPE;
    else if (!condition_holds(request, &key) || !expiry_limits_hold(txn, request, &key))
        reply.error = ERR_MISMATCH;
    else if (request->kind == REQUEST_PUT)
        reply.error = put_value(step, request, &key);
    else if (!key.exists)
        reply.error = ERR_NOT_FOUND;
    else
        delete_key(txn, request, &key);
    reply.value = buf_slice(&step->told);
    if (reply.error == ERR_OK) {
        reply.stamp = txn->setting.stamp;
        reply.expiry_ms = key.expiry_ms;
    }
    return reply;
}

// --- several reads and writes in one transaction

// Evaluates a GROUP_GUARD or GROUP_TEST part: the key must be absent, or have the expected version.
static bool test_holds(struct txn *txn, const struct request *test)
{
    struct key key;
    bool exists = key_stat(txn, test->key, &key);
    if (test->condition == CONDITION_ABSENT)
        return !exists &&
               (stamp_is_zero(test->expected) || key_stayed_absent(txn, &key, test->expected));
    return test->condition == CONDITION_STAMP && exists &&
           stamp_compare(key.stamp, test->expected) == 0;
}

static struct reply copy_key(struct step *step, const struct group_part *part)
{
    struct key source;
    struct key target;
    struct request put = part->request;
    (void)key_stat(step->txn, put.key, &target);
    if (!key_open(step->txn, part->source, &source))
        return (struct reply){.error = ERR_NOT_FOUND};
    if (source.type != 0)
        return (struct reply){.error = ERR_TYPE};
    if (put.condition == CONDITION_ABSENT && target.exists)
        return (struct reply){.error = ERR_MISMATCH};
    put.value = source.value;
    put.expiry_ms = source.expiry_ms;
    struct reply reply = write_key(step, &put);
    if (reply.error == ERR_OK && part->kind == GROUP_MOVE && !slice_equal(part->source, put.key))
        (void)key_remove(step->txn, &source);
    return reply;
}

static struct reply run_part(struct step *step, const struct group_part *part, bool tests_hold)
{
    if (part->kind == GROUP_TESTED && !tests_hold)
        return (struct reply){.error = ERR_MISMATCH};
    if (part->kind == GROUP_COPY || part->kind == GROUP_MOVE)
        return copy_key(step, part);
    if (part->request.kind == REQUEST_READ)
        return read_key(step->txn, &part->request);
    return write_key(step, &part->request);
}

static enum err check_guards(struct txn *txn, const struct request *request)
{
    struct cursor parts = cursor_of(request->value);
    struct group_part part;
    bool holds = true;
    while (group_part_next(&parts, &part)) {
        parts.failed |= part.request.keyspace != request->keyspace;
        holds = holds && (part.kind != GROUP_GUARD || test_holds(txn, &part.request));
    }
    return parts.failed || request->value.length == 0 ? ERR_INVALID : holds ? ERR_OK : ERR_MISMATCH;
}

// Runs the reads and writes (the "parts") of a transaction in order. An error in one part normally
// becomes that part's reply. An error that this function returns aborts the whole transaction.
static enum err run_group(struct step *step, const struct request *request)
{
    struct txn *txn = step->txn;
    struct cursor parts = cursor_of(request->value);
    struct group_part part;
    bool tests_hold = true;
    bool is_testing = false;
    enum err error = check_guards(txn, request);
    while (error == ERR_OK && group_part_next(&parts, &part)) {
        if (part.kind == GROUP_TEST)
            tests_hold = (tests_hold || !is_testing) && test_holds(txn, &part.request);
        is_testing = part.kind == GROUP_TEST;
        if (!group_part_is_told(&part))
            continue;
        struct reply reply = run_part(step, &part, tests_hold);
        group_reply_append(&txn->output, &reply);
        if (reply.error == ERR_FULL)
            error = ERR_FULL;
        else if (txn->output.length > GROUP_REPLY_BYTES_MAX)
            error = ERR_TOO_LARGE;
    }
    return error;
}

// --- retries of writes that were first sent before the upgrade to cluster version LEVEL_SHARDS

// Returns whether the key has not been written since `epoch` began. This proves that a write first
// sent in that epoch was not applied. The legacy protocol saved no replies that could show this.
static bool is_untouched(struct txn *txn, struct slice text, uint64_t epoch)
{
    struct key key;
    struct stamp start = stamp_make(epoch, 0, 0);
    return key_stat(txn, text, &key) ? key.stamp.counter < start.counter
                                     : key_stayed_absent(txn, &key, start);
}

static bool is_group_untouched(struct txn *txn, const struct request *request)
{
    struct cursor parts = cursor_of(request->value);
    struct group_part part;
    while (group_part_next(&parts, &part))
        if (part.request.kind != REQUEST_READ &&
            !is_untouched(txn, part.request.key, request->first_epoch))
            return false;
    return true;
}

// Handles the retry of a write that was first sent under the legacy protocol. Returns false if the
// write can safely run. Otherwise sets `reply` to the original result, or to ERR_UNKNOWN if it is
// unclear whether the first attempt was applied.
static bool may_be_applied(struct step *step, const struct request *request, struct reply *reply)
{
    struct txn *txn = step->txn;
    struct key key;
    struct record record;
    if (request->first_epoch == 0 || request->number != 0 || !RULE(DONE_ONCE))
        return false;
    *reply = (struct reply){.error = ERR_UNKNOWN};
    if (request->kind == REQUEST_GROUP)
        return !is_group_untouched(txn, request);
    (void)key_open(txn, request->key, &key);
    if (is_repeated(txn, request, &key, reply))
        return true;
    if (!txn_get(txn, store_key_slice(&key.name), &record) || request->tells_former ||
        !operation_id_equal(record.operation, request->operation))
        return !is_untouched(txn, request->key, request->first_epoch);
    tell_edit(step, request, key.value);
    *reply = (struct reply){.existed = record.replaced,
                            .stamp = key.stamp,
                            .expiry_ms = key.expiry_ms,
                            .value = buf_slice(&step->told)};
    return true;
}

static struct reply run_request(struct step *step, const struct request *request)
{
    struct txn *txn = step->txn;
    struct reply reply;
    if (request->kind == REQUEST_READ)
        return read_key(txn, request);
    if (may_be_applied(step, request, &reply))
        return reply;
    if (request->kind != REQUEST_GROUP)
        return write_key(step, request);
    txn_fail(txn, run_group(step, request));
    return (struct reply){.stamp = txn->setting.stamp};
}

void requests_run(struct txn *txn, const struct request *request, struct reply *reply)
{
    struct step step = {.txn = txn};
    buf_init(&step.told, VALUE_BYTES_MAX);
    *reply = run_request(&step, request);
    buf_append_slice(&txn->output, reply->value);
    reply->value = buf_slice(&txn->output);
    buf_release(&step.told);
    enum err error = txn_commit(txn);
    if (error != ERR_OK)
        *reply = (struct reply){.error = error};
}
