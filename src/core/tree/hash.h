// The fields of a hash and their expiry times. A hash in which no field has a TTL has one tree.
//
// Any number of fields can expire at the same moment, so they are deleted in two steps.
// hash_hide_expired hides them all in logarithmic time, and hash_purge removes a few hidden fields
// from the trees. Whether a field is hidden depends only on the head, and not on a clock (rule 40).
//
// Invariants
//  1. HASH_EXPIRIES and HASH_SCHEDULE hold the same fields and times, and each of these fields is
//     in HASH_VALUES.
//  2. `field_times` describes HASH_SCHEDULE (core/txn/field_timer.h).
//  3. A hash that has hidden fields also has a visible one.
#ifndef BRUSIO_CORE_TREE_HASH_H
#define BRUSIO_CORE_TREE_HASH_H

#include "core/tree/collection.h"

// Times are Unix times in milliseconds, stored as 8 big-endian bytes.
enum hash_tree {
    HASH_VALUES,   // field -> value
    HASH_EXPIRIES, // field -> time
    HASH_SCHEDULE  // (time, field)
};

// --- These three functions accept a collection of any type.

// Returns the number of elements that are not hidden.
uint64_t hash_visible_count(struct collection *hash);
// Returns whether the element at a cursor into the first tree is hidden.
bool hash_hides(struct collection *hash, const struct tree_cursor *at);

// Returns whether the expiry time of a visible field has passed.
static inline bool hash_has_expired_fields(const struct collection *hash)
{
    uint64_t next_ms = hash->field_times.next_ms;
    return next_ms != 0 && key_time_has_passed(hash->pager.txn, next_ms);
}

// --- In these functions, `field` must not point into the hash if the function changes it.

// Finds a visible field.
bool hash_find(struct collection *hash, struct slice field, struct tree_cursor *out);
// Sets a value. Returns true if the field was absent or hidden.
bool hash_put(struct collection *hash, struct slice field, struct slice value, bool keeps_ttl);
// Returns whether the field was visible.
bool hash_remove(struct collection *hash, struct slice field);

// Returns a field's expiry time, or 0 if it has none.
uint64_t hash_expiry(struct collection *hash, struct slice field);
// Returns whether a field with this expiry time would already have expired.
bool hash_is_past(const struct collection *hash, uint64_t at_ms);
// Sets the expiry time of a visible field. `at_ms` must be later than `field_times.hidden_ms`.
void hash_set_expiry(struct collection *hash, struct slice field, uint64_t at_ms);
// Removes the TTL of a visible field, and returns whether it had one.
bool hash_persist(struct collection *hash, struct slice field);

// Hides the expired fields. If no visible field remains, the caller must delete the key.
void hash_hide_expired(struct collection *hash);
// Removes up to `limit` hidden fields, and fewer if they are large or not cached.
void hash_purge(struct collection *hash, unsigned limit);

// Checks the invariants above. It reads the whole hash.
bool hash_is_consistent(struct collection *hash);

#endif
