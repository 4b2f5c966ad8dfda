// A draft is an optimistic transaction on the registry of people. It holds the entries that a
// change has read and written.
//
// A change (changes.h) is a plain function that reads and writes a draft, and never waits. A key
// that the draft has not fetched yet reads as absent and is marked as wanted. The driver
// (registry.h) then discards the result, fetches the wanted keys and runs the change again. Once a
// run wants no further key, its writes are committed on the condition that every key it read still
// has the same version. Changes are therefore serializable.
#ifndef BRUSIO_PEOPLE_DRAFT_H
#define BRUSIO_PEOPLE_DRAFT_H

#include "people/entry.h"

#define DRAFT_ITEMS_MAX 256u

enum draft_read { DRAFT_UNREAD, DRAFT_WANTED, DRAFT_ABSENT, DRAFT_PRESENT };
enum draft_write { DRAFT_UNWRITTEN, DRAFT_PUT, DRAFT_DELETE };

struct draft_item {
    struct entry_key key;
    enum draft_read read;
    struct stamp stamp; // the version of `stored`
    struct buf stored;
    enum draft_write write;
    struct buf written;
    uint64_t expiry_ms; // when the written value expires, in UTC; 0 for never
};

struct gossip;

struct draft {
    const struct gossip *gossip; // borrowed; this member's control channels, or NULL
    uint64_t now_ms;             // the UTC time that the change uses as the current time
    unsigned count;
    struct draft_item items[DRAFT_ITEMS_MAX];
};

// Removes all items and frees their memory. A zeroed draft is empty.
void draft_clear(struct draft *draft);

// Discards the transaction's writes and keeps the values that it has fetched, so that it can run
// again.
void draft_restart(struct draft *draft, uint64_t now_ms);

// --- functions for the code that runs inside the transaction (changes.h)

// Reads a key within the transaction, which sees its own writes. Returns false if the key is absent
// or has not been fetched from the store yet. `*value` is valid until the key is written.
bool draft_get(struct draft *draft, const struct entry_key *key, struct slice *value);

// Starts a put and returns the empty buffer to which the caller appends the value.
struct buf *draft_put(struct draft *draft, const struct entry_key *key, uint64_t expiry_ms);
void draft_delete(struct draft *draft, const struct entry_key *key);

// --- functions for the code that fetches keys and commits the transaction (registry.c)

// Returns a key that the transaction has tried to read and that must be fetched from the store, or
// NULL if there is none.
struct draft_item *draft_next_wanted(struct draft *draft);
// Stores the result of a fetch. `reply->error` must be ERR_OK or ERR_NOT_FOUND.
void draft_supply(struct draft_item *item, const struct reply *reply);

bool draft_has_writes(const struct draft *draft);

// Sets `*value` to the key's value as the transaction would leave it. Returns false if the key
// would be absent.
bool draft_item_value(const struct draft_item *item, struct slice *value);

// Returns the conditional transaction that commits the draft. The request points into
// `steps`, which this function initializes and the caller must release.
struct request draft_commit_request(const struct draft *draft, uint32_t keyspace,
                                    struct buf *steps);

#endif
