// Schedules the background task that deletes the expired fields of a hash.
//
// The head of a hash in which any field has a TTL ends with a trailer:
//
//   hidden_ms:u64  next_ms:u64  0xff
//
// The head of any other hash ends with the level of its root page, which is never 0xff. keys.c can
// therefore maintain the task whenever a key is written or deleted, without decoding its trees.
//
// Invariants
//  1. A key has a timer, a system record in its own slot, exactly if its head has the trailer. The
//     timer's value is the store key of the head, or the position of a search for it.
//  2. The timer is due at `next_ms` or earlier, and at once if the hash has hidden fields. While
//     an import suspends expiry (import_state.h), an overdue timer runs every FIELD_TIMER_RETRY_MS.
#ifndef BRUSIO_CORE_TXN_FIELD_TIMER_H
#define BRUSIO_CORE_TXN_FIELD_TIMER_H

#include "core/txn/txn.h"

#define FIELD_TIMES_BYTES 17
#define FIELD_TIMER_RETRY_MS 1000

// Both times are 0 if no field has a TTL.
struct field_times {
    // The fields that expire by this time count as deleted, but are still stored. 0 if there are
    // no such fields.
    uint64_t hidden_ms;
    uint64_t next_ms; // the earliest expiry time of the other fields, or 0
};

// Returns the time at which the hash needs its background task, or 0 for never.
static inline uint64_t field_times_due_ms(struct field_times times)
{
    return times.hidden_ms != 0 ? times.hidden_ms : times.next_ms;
}

void field_times_encode(struct buf *out, struct field_times times);
// Decodes the trailer of a key's value of any type.
struct field_times field_times_of(uint8_t type, struct slice value);

// In these functions, `head` is the store key of the hash.
void field_timer_name(struct store_key *out, struct slice head);
// Sets the timer to `due_ms`, or deletes it if that is 0.
void field_timer_set(struct txn *txn, struct slice head, uint64_t due_ms);
// Adjusts the timer before the record `head` is replaced with `successor`.
void field_timer_follow(struct txn *txn, struct slice head, const struct record *successor);

// Copies the head that the timer names to `out`. If the timer was lost, performs one step of a
// search for that head instead, and returns false.
bool field_timer_find_head(struct txn *txn, struct slice timer, struct store_key *out);

#endif
