#include "core/command/values.h"

#include "base/integer.h"
#include "core/tree/collection.h"
#include "core/txn/key_part.h"

enum { EMBEDDED_BYTES_MAX = 44 };

// Returns whether the key holds a collection. Fails the transaction if the key has an unknown type,
// which a newer release may have written.
static bool is_collection(struct txn *txn, const struct key *key)
{
    if (key->type >= VALUE_TYPE_COUNT)
        txn_fail(txn, ERR_TYPE);
    return value_type_is_collection(key->type);
}

void values_move(struct txn *txn, struct key *source, struct key *target)
{
    if (is_collection(txn, source) || source->is_paged) {
        collection_rename(txn, source, target);
        return;
    }
    values_copy(txn, source, target);
    (void)key_remove(txn, source);
}

void values_copy(struct txn *txn, const struct key *source, struct key *target)
{
    if (is_collection(txn, source))
        collection_copy(txn, source, target);
    else if (source->is_paged)
        key_copy_paged(txn, source, target);
    else
        key_put(txn, target, VALUE_STRING, source->value, source->expiry_ms);
}

const char *value_encoding(struct txn *txn, const struct key *key)
{
    int64_t number = 0;
    if (is_collection(txn, key))
        return collection_encoding(txn, key);
    if (key->is_paged)
        return "raw";
    if (integer_read(key->value, &number))
        return "int";
    return key->value.length <= EMBEDDED_BYTES_MAX ? "embstr" : "raw";
}

uint64_t value_bytes(struct txn *txn, const struct key *key)
{
    return is_collection(txn, key) ? collection_size(txn, key) : key->value.length;
}
