#include "core/txn/idempotency.h"

#include "base/hash.h"

// Size of a saved entry: a hash of the user's key, then the write's result.
enum { SAVED_BYTES = 8 + DONE_OPERATION_BYTES };

static void saved_name(struct store_key *out, struct slice key_name, struct operation_id operation)
{
    const uint8_t name[] = {SYSTEM_DONE, (uint8_t)(operation.low % IDEMPOTENCY_PLACES)};
    store_key_of(out, store_key_keyspace(key_name), RECORD_SYSTEM, store_key_slot(key_name),
                 slice_of(name, sizeof name));
}

struct slice idempotency_list(struct txn *txn, struct slice name, struct done_operations *out)
{
    struct record record;
    struct slice key;
    out->length = 0;
    if (!txn_stat(txn, name, &record))
        return slice_of(NULL, 0);
    out->length = record.done.length;
    if (record.done.length > 0)
        memcpy(out->bytes, record.done.bytes, record.done.length);
    if (record.repeatable && txn_get(txn, name, &record)) {
        struct record unpacked = record;
        (void)store_key_unpack(name, &record, &key, &unpacked.value);
        struct done_operation newest = done_operation_of(&unpacked);
        done_operations_add(out, &newest);
    }
    return slice_of(out->bytes, out->length);
}

void idempotency_save(struct txn *txn, struct slice name, struct slice key,
                      const struct done_operation *done)
{
    struct store_key saved;
    struct buf value;
    saved_name(&saved, name, done->id);
    buf_init(&value, SAVED_BYTES);
    buf_append_u64_be(&value, hash64(key, 0));
    done_operation_encode(&value, done);
    txn_put(txn, store_key_slice(&saved), &(struct record){.value = buf_slice(&value)});
    buf_release(&value);
}

void idempotency_save_record(struct txn *txn, struct slice name, struct slice key)
{
    struct done_operations all;
    struct cursor in = cursor_of(idempotency_list(txn, name, &all));
    while (cursor_left(&in) > 0) {
        struct done_operation done = done_operation_decode(&in);
        idempotency_save(txn, name, key, &done);
    }
}

bool idempotency_find(struct txn *txn, const struct key *key, struct operation_id operation,
                      bool deletes, struct done_operation *out)
{
    struct done_operations all;
    struct store_key saved;
    struct record record;
    struct slice name = store_key_slice(&key->name);
    if (done_operation_find(idempotency_list(txn, name, &all), operation, deletes, out))
        return true;
    saved_name(&saved, name, operation);
    if (!txn_get(txn, store_key_slice(&saved), &record) || record.value.length != SAVED_BYTES)
        return false;
    struct cursor in = cursor_of(record.value);
    return cursor_u64_be(&in) == hash64(key->text, 0) &&
           done_operation_find(cursor_bytes(&in, DONE_OPERATION_BYTES), operation, deletes, out);
}
