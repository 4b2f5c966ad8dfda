#include "core/txn/requests.h"

#include "core/txn/idempotency.h"
#include "core/txn/key_part.h"
#include "core/txn/key_write.h"

static struct reply reply_to_read(struct txn *txn, const struct request *request,
                                  const struct key *key)
{
    bool watches = request->item.condition == CONDITION_ABSENT;
    if (!key->exists)
        return (struct reply){.error = ERR_NOT_FOUND,
                              .stamp = watches ? key_watermark(txn, key) : (struct stamp){0}};
    struct reply reply = {.stamp = key->stamp, .expiry_ms = key->expiry_ms};
    if (key->type != VALUE_STRING)
        reply.error = ERR_TYPE;
    else if (watches && key->value.length > VALUE_BYTES_MAX)
        return reply; // WATCH needs only the version
    else if (key->value.length > STRING_READ_BYTES_MAX)
        reply.error = ERR_TOO_LARGE;
    else
        reply.value = key_read_part(txn, key, 0, key->value.length);
    return reply;
}

static struct reply read_key(struct txn *txn, const struct request *request)
{
    struct key key;
    (void)key_open_lazily(txn, request->key, &key);
    return reply_to_read(txn, request, &key);
}

struct reply requests_read_transient(struct txn *txn, const struct request *request)
{
    struct key key;
    bool exists = key_open_transient(txn, request->key, &key);
    // A record that the transaction has copied, such as the head of a paged string, ends with it.
    if (exists && key.type == VALUE_STRING && txn->cached_bytes > 0) {
        txn_fail(txn, ERR_BUSY);
        return (struct reply){.error = ERR_BUSY};
    }
    return reply_to_read(txn, request, &key);
}

static bool condition_holds(const struct item_request *item, const struct key *key)
{
    const struct precondition precondition = {.kind = (enum precondition_kind)item->condition,
                                              .version = item->expected};
    return precondition_holds(&precondition, key);
}

// Returns whether a write with the same idempotency key has already been applied. If so, sets
// `reply` to the original reply, or to ERR_EXISTS if that write had a different value.
static bool is_repeated(struct txn *txn, const struct request *request, const struct key *key,
                        struct reply *reply)
{
    struct done_operation done;
    bool deletes = request->kind == REQUEST_DELETE;
    if (operation_id_is_zero(request->item.operation) ||
        !idempotency_find(txn, key, request->item.operation, deletes, &done))
        return false;
    bool is_reused = !deletes && done.sum != done_operation_sum(request->value);
    *reply = (struct reply){
        .error = is_reused ? ERR_EXISTS : ERR_OK, .existed = done.replaced, .stamp = done.stamp};
    if (stamp_compare(done.stamp, key->stamp) == 0)
        reply->expiry_ms = key->expiry_ms;
    return true;
}

// A key's record lists the idempotent writes that it has seen. Until a damaged record is repaired,
// a retry therefore looks like a new write.
static bool may_be_repeated(const struct txn *txn, const struct request *request,
                            const struct key *key)
{
    const struct txn_setting *setting = &txn->setting;
    return key->exists && key->type == VALUE_LOST &&
           !operation_id_is_zero(request->item.operation) && setting->awaits_copy != NULL &&
           setting->awaits_copy(setting->source, store_key_slice(&key->name));
}

static void delete_key(struct txn *txn, const struct request *request, struct key *key)
{
    const struct done_operation done = {.id = request->item.operation,
                                        .stamp = txn->setting.stamp,
                                        .deleted = true,
                                        .replaced = true};
    (void)key_remove(txn, key);
    if (!operation_id_is_zero(done.id))
        idempotency_save(txn, store_key_slice(&key->name), key->text, &done);
}

static struct reply write_key(struct txn *txn, const struct request *request)
{
    const struct item_request *item = &request->item;
    uint64_t expiry_ms = item->ttl_ms != 0 ? key_expiry_after(txn, item->ttl_ms) : item->expiry_ms;
    struct key key;
    bool is_conditional = (enum precondition_kind)item->condition != IF_ALWAYS;
    (void)(is_conditional ? key_stat : key_open_target)(txn, request->key, &key);
    struct reply reply = {.existed = key.exists, .stamp = key.stamp};
    if (is_repeated(txn, request, &key, &reply))
        return reply;
    if (may_be_repeated(txn, request, &key))
        txn_fail(txn, ERR_CORRUPT);
    else if (!condition_holds(item, &key))
        reply.error = ERR_MISMATCH;
    else if (request->kind == REQUEST_PUT && txn->setting.is_full)
        txn_fail(txn, ERR_FULL);
    else if (request->kind == REQUEST_PUT)
        key_write_string(txn, &key, request->value, expiry_ms, item->operation);
    else if (!key.exists)
        reply.error = ERR_NOT_FOUND;
    else
        delete_key(txn, request, &key);
    if (reply.error == ERR_OK) {
        reply.stamp = txn->setting.stamp;
        reply.expiry_ms = key.expiry_ms;
    }
    return reply;
}

void requests_run(struct txn *txn, const struct request *request, struct reply *reply)
{
    *reply = request->kind == REQUEST_READ ? read_key(txn, request) : write_key(txn, request);
    buf_append_slice(&txn->output, reply->value);
    reply->value = buf_slice(&txn->output);
    enum err error = txn_commit(txn);
    if (error != ERR_OK)
        *reply = (struct reply){.error = error};
}
