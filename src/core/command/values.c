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
    if (key_is_worth_paging(txn, source))
        key_copy_paged(txn, source, target);
    else
        values_copy(txn, source, target);
    (void)key_remove(txn, source);
}

void values_copy(struct txn *txn, const struct key *source, struct key *target)
{
    if (is_collection(txn, source))
        collection_copy(txn, source, target);
    else
        key_copy_string(txn, source, target);
}

const char *value_encoding(struct txn *txn, const struct key *key)
{
    int64_t number = 0;
    if (is_collection(txn, key))
        return collection_encoding(txn, key);
    if (key->is_paged || key->value.length > EMBEDDED_BYTES_MAX)
        return "raw";
    return integer_read(key->value, &number) ? "int" : "embstr";
}

uint64_t value_bytes(struct txn *txn, const struct key *key)
{
    return is_collection(txn, key) ? collection_size(txn, key) : key->value.length;
}
