// The conditions on a key and the write of a string that all client interfaces share: SET, an HTTP
// PUT and the steps of a conditional transaction.
#ifndef BRUSIO_CORE_TXN_KEY_WRITE_H
#define BRUSIO_CORE_TXN_KEY_WRITE_H

#include "core/txn/keys.h"

enum precondition_kind {
    IF_ALWAYS = CONDITION_NONE,
    IF_ABSENT = CONDITION_ABSENT,
    IF_PRESENT = CONDITION_PRESENT,
    IF_VERSION = CONDITION_STAMP,
    IF_EQUAL,  // the key is a string with the given value
    IF_UNEQUAL // the opposite
};

struct precondition {
    enum precondition_kind kind;
    struct stamp version;
    struct slice value; // borrowed
};

// Returns whether the key must be opened with key_open instead of key_stat.
static inline bool precondition_reads_value(const struct precondition *precondition)
{
    return precondition->kind == IF_EQUAL || precondition->kind == IF_UNEQUAL;
}

bool precondition_holds(const struct precondition *precondition, const struct key *key);

// Replaces an opened key of any type with a string. `operation` is the client's idempotency key,
// or zero. The caller decides whether the write is allowed while a replica is low on space.
void key_write_string(struct txn *txn, struct key *key, struct slice value, uint64_t expiry_ms,
                      struct operation_id operation);

// Returns the expiry time of a key that the transaction writes with this TTL; 0 stands for none.
static inline uint64_t key_expiry_after(const struct txn *txn, uint64_t ttl_ms)
{
    return ttl_ms == 0 ? 0 : txn->setting.now_ms + txn->setting.doubt_ms + ttl_ms;
}

#endif
