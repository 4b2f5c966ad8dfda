#include "core/txn/key_write.h"

#include "core/txn/key_part.h"
#include "model/value_type.h"

static bool has_value(const struct key *key, struct slice value)
{
    return key->exists && key->type == VALUE_STRING && slice_equal(key->value, value);
}

bool precondition_holds(const struct precondition *precondition, const struct key *key)
{
    switch (precondition->kind) {
    case IF_ABSENT:
        return !key->exists;
    case IF_PRESENT:
        return key->exists;
    case IF_VERSION:
        return key->exists && stamp_compare(key->stamp, precondition->version) == 0;
    case IF_EQUAL:
        return has_value(key, precondition->value);
    case IF_UNEQUAL:
        return !has_value(key, precondition->value);
    case IF_ALWAYS:
        break;
    }
    return true;
}

static void put_in_pages(struct txn *txn, struct key *key, struct slice value, uint64_t expiry_ms)
{
    struct paged_string string = key_new_paged(txn, key);
    txn_reserve(txn, value.length);
    paged_string_write(txn, &string, 0, value);
    key_put_paged(txn, key, &string, expiry_ms);
}

void key_write_string(struct txn *txn, struct key *key, struct slice value, uint64_t expiry_ms,
                      struct operation_id operation)
{
    if (!operation_id_is_zero(operation))
        key_put_once(txn, key, value, expiry_ms, operation);
    else if (value.length > VALUE_BYTES_MAX / 2 && paged_string_is_long(key->text, value.length))
        put_in_pages(txn, key, value, expiry_ms);
    else
        key_put(txn, key, VALUE_STRING, value, expiry_ms);
}
