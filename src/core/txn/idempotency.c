#include "core/txn/idempotency.h"

#include "base/hash.h"
#include "base/level.h"
#include "core/txn/key_write.h"

// Size of a saved entry: a hash of the user's key, then the write's result.
enum { SAVED_BYTES = 8 + DONE_OPERATION_BYTES };
// Size of its name: the tag, the idempotency key, a hash of the store key, and the kind of write.
enum { SAVED_NAME_BYTES = 1 + 16 + 8 + 1 };

void idempotency_saved_name(struct store_key *out, struct slice name, struct operation_id operation,
                            bool deletes)
{
    struct buf text;
    buf_init(&text, SAVED_NAME_BYTES);
    buf_append_u8(&text, SYSTEM_DONE);
    buf_append_u64_be(&text, operation.high);
    buf_append_u64_be(&text, operation.low);
    buf_append_u64_be(&text, hash64(store_key_name(name), 0));
    buf_append_u8(&text, deletes);
    store_key_of(out, store_key_keyspace(name), RECORD_SYSTEM, store_key_slot(name),
                 buf_slice(&text));
    buf_release(&text);
}

static void shared_place_name(struct store_key *out, struct slice name,
                              struct operation_id operation)
{
    const uint8_t text[] = {SYSTEM_DONE, (uint8_t)(operation.low % IDEMPOTENCY_PLACES)};
    store_key_of(out, store_key_keyspace(name), RECORD_SYSTEM, store_key_slot(name),
                 slice_of(text, sizeof text));
}

void idempotency_save(struct txn *txn, struct slice name, struct slice key,
                      const struct done_operation *done)
{
    struct store_key saved;
    struct record record = {0};
    struct buf value;
    if (txn->setting.level >= LEVEL_0_8) {
        idempotency_saved_name(&saved, name, done->id, done->deleted);
        record.expiry_ms = key_expiry_after(txn, IDEMPOTENCY_REMEMBER_MS);
    } else {
        shared_place_name(&saved, name, done->id);
    }
    buf_init(&value, SAVED_BYTES);
    buf_append_u64_be(&value, hash64(key, 0));
    done_operation_encode(&value, done);
    record.value = buf_slice(&value);
    txn_put(txn, store_key_slice(&saved), &record);
    buf_release(&value);
}

// Copies the results that the record `name` lists, which precede that of its own write.
static struct slice read_earlier_results(struct txn *txn, struct slice name,
                                         struct done_operations *out)
{
    struct record record;
    out->length = txn_stat(txn, name, &record) ? record.done.length : 0;
    if (out->length > 0)
        memcpy(out->bytes, record.done.bytes, out->length);
    return slice_of(out->bytes, out->length);
}

// Returns whether the write that made the record `name` had an idempotency key.
static bool read_own_result(struct txn *txn, struct slice name, struct done_operation *out)
{
    struct record record;
    struct slice key;
    if (!txn_stat(txn, name, &record) || !record.repeatable || !txn_get(txn, name, &record))
        return false;
    struct record unpacked = record;
    (void)store_key_unpack(name, &record, &key, &unpacked.value);
    *out = done_operation_of(&unpacked);
    return true;
}

struct slice idempotency_carry_over(struct txn *txn, struct slice name, struct slice key,
                                    struct done_operations *out)
{
    struct done_operation own;
    struct slice earlier = read_earlier_results(txn, name, out);
    if (!read_own_result(txn, name, &own))
        return earlier;
    if (earlier.length == sizeof out->bytes && txn->setting.level >= LEVEL_0_8) {
        struct cursor in = cursor_of(earlier);
        struct done_operation oldest = done_operation_decode(&in);
        idempotency_save(txn, name, key, &oldest);
    }
    done_operations_add(out, &own);
    return slice_of(out->bytes, out->length);
}

void idempotency_save_record(struct txn *txn, struct slice name, struct slice key)
{
    struct done_operations all;
    struct cursor in = cursor_of(idempotency_carry_over(txn, name, key, &all));
    while (cursor_left(&in) > 0) {
        struct done_operation done = done_operation_decode(&in);
        idempotency_save(txn, name, key, &done);
    }
}

// Returns the encoded result that the record `saved` holds for the key, or an empty list.
static struct slice read_saved_result(struct txn *txn, const struct store_key *saved,
                                      const struct key *key)
{
    struct record record;
    if (!txn_get(txn, store_key_slice(saved), &record) || record.value.length != SAVED_BYTES)
        return slice_of(NULL, 0);
    struct cursor in = cursor_of(record.value);
    bool is_of_key = cursor_u64_be(&in) == hash64(key->text, 0);
    return is_of_key ? cursor_bytes(&in, DONE_OPERATION_BYTES) : slice_of(NULL, 0);
}

bool idempotency_find(struct txn *txn, const struct key *key, struct operation_id operation,
                      bool deletes, struct done_operation *out)
{
    struct done_operations earlier;
    struct store_key saved;
    struct slice name = store_key_slice(&key->name);
    if (!deletes && read_own_result(txn, name, out) && operation_id_equal(out->id, operation))
        return true;
    if (done_operation_find(read_earlier_results(txn, name, &earlier), operation, deletes, out))
        return true;
    idempotency_saved_name(&saved, name, operation, deletes);
    if (done_operation_find(read_saved_result(txn, &saved, key), operation, deletes, out))
        return true;
    shared_place_name(&saved, name, operation);
    return done_operation_find(read_saved_result(txn, &saved, key), operation, deletes, out);
}
