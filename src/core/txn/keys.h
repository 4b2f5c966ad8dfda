// User keys in a transaction. This layer hides long keys, paged strings, expiry, FLUSHDB and token
// scopes from commands.
//
// A key whose expiry time has passed is deleted when it is opened. On a replica that delete fails
// the transaction with ERR_RETRY, and the primary runs the request instead (rule 40).
#ifndef BRUSIO_CORE_TXN_KEYS_H
#define BRUSIO_CORE_TXN_KEYS_H

#include "core/txn/paged_string.h"
#include "model/value_type.h"

// The state of a key when it was last opened or written through this struct.
struct key {
    struct slice text; // borrowed from the caller
    bool exists;
    uint8_t type;       // 0 is a string
    uint64_t expiry_ms; // UTC; 0 if the key has no TTL
    struct stamp stamp;
    struct slice value; // valid until the key is written or the transaction ends
    bool is_paged;      // the value is a string that is stored as `paged` describes
    struct paged_string paged;
    struct slice head; // the stored value; it differs from `value` only for a paged string
    struct store_key name;
};

// Returns the type that belongs to `key->head`.
static inline uint8_t key_stored_type(const struct key *key)
{
    return key->is_paged ? VALUE_PAGED_STRING : key->type;
}

// Reads a key and returns whether it exists.
bool key_open(struct txn *txn, struct slice text, struct key *key);
// Like key_open_lazily, but the value of a string is valid only until the transaction is next used.
bool key_open_transient(struct txn *txn, struct slice text, struct key *key);
// Like key_open, but does not copy a large string: only `key->value.length` is valid.
bool key_stat(struct txn *txn, struct slice text, struct key *key);
// Like key_stat, for a key that is about to be overwritten or deleted. The other functions fail the
// transaction if the key is lost (VALUE_LOST), because its type, TTL and even existence are
// unknown.
bool key_open_target(struct txn *txn, struct slice text, struct key *key);
// Like key_open, but treats a paged string like key_stat. See key_part.h.
bool key_open_lazily(struct txn *txn, struct slice text, struct key *key);
// Like key_open_lazily, for the store key `name`. The user's key is copied to `text`.
bool key_open_stored(struct txn *txn, struct slice name, struct buf *text, struct key *out);
// Reads the whole value of a key that was opened without it.
void key_load(struct txn *txn, struct key *key);

// Writes an opened key. `value` may point into the key's old value. A long key and its value may
// together have at most VALUE_BYTES_MAX bytes.
void key_put(struct txn *txn, struct key *key, uint8_t type, struct slice value,
             uint64_t expiry_ms);
// Like key_put, for a string of which only a part has changed. The key keeps its TTL.
void key_put_edited(struct txn *txn, struct key *key, struct slice value);
// Like key_put, and remembers the client's idempotency key `operation` in the record.
void key_put_once(struct txn *txn, struct key *key, struct slice value, uint64_t expiry_ms,
                  struct operation_id operation);
// Changes only the expiry time of a key that exists.
void key_set_expiry(struct txn *txn, struct key *key, uint64_t expiry_ms);
// Deletes an opened key and returns whether it existed.
bool key_remove(struct txn *txn, struct key *key);
// Deletes an opened key like key_remove, but does not free the pages of a collection (extent.h).
// The caller takes over those pages. key_put and key_remove free them.
bool key_detach(struct txn *txn, struct key *key);

// Attaches a keyspace event to a key that this transaction has written.
void key_notify(struct txn *txn, const struct key *key, uint8_t event);

// Deletes the record `name` of a user's key, and attaches `event` to the delete.
void key_discard(struct txn *txn, struct slice name, uint8_t event);
// Deletes the record `name` if it has expired or was flushed.
void key_collect(struct txn *txn, struct slice name);

// Returns whether something with this expiry time has expired. Nothing expires while the keyspace
// follows a Redis server (import_state.h).
bool key_time_has_passed(struct txn *txn, uint64_t at_ms);

// Returns whether the record is older than the FLUSHDB with the version `flushed`. A placeholder
// has no version of its own, but its `operation` names the flush that it may follow (rule 61).
static inline bool key_precedes_flush(const struct record *record, struct stamp flushed)
{
    return record->stamp.counter < flushed.counter &&
           (record->type != VALUE_LOST || record->operation.low != flushed.counter);
}

// Returns whether a scanned record is a key that clients can see: not expired and not flushed.
// `flushed` is the result of txn_flushed.
static inline bool key_is_visible(const struct record *record, struct stamp flushed,
                                  uint64_t now_ms)
{
    return !key_precedes_flush(record, flushed) &&
           (record->expiry_ms == 0 || record->expiry_ms > now_ms);
}

// Returns the value that WATCH saves for an absent key: a version that any later write or delete of
// the key will exceed. key_stayed_absent checks it at EXEC (rule 47).
struct stamp key_watermark(struct txn *txn, const struct key *key);
// Returns true only if the absent key has not existed since key_watermark returned `watermark`.
bool key_stayed_absent(struct txn *txn, const struct key *key, struct stamp watermark);

// Blocks the request until another transaction writes the key or the request's `wait_ms` has
// passed. The request then runs again. Allowed only if `setting.may_wait` is true and the request
// writes nothing.
void key_wait(struct txn *txn, const struct key *key);

#endif
