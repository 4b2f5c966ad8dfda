// The tail: the newest record of each name that this node does not know to be committed.
//
// The tail also holds committed records until the store shows them, so a lookup in the tail and
// then in the store always returns the node's newest record.
//
// Invariants
//  1. A name has at most one entry, which is in exactly one list: its shard's `entries`, `unplaced`
//     or `flushing`.
//  2. A shard's entries are ordered by batch number.
//  3. The store holds no tombstones. A delete removes the record at once, and the batch's write
//     intent (intents.h) keeps the tombstone until the delete is committed.
#ifndef BRUSIO_CORE_STRONG_TAIL_H
#define BRUSIO_CORE_STRONG_TAIL_H

#include "core/txn/txn.h"
#include "port/store.h"

struct shard;

struct tail_entry {
    struct table_node node;
    struct list link;
    struct shard *shard; // NULL unless the entry is in a shard's list
    uint64_t batch;
    uint64_t epoch; // in which this process received the record; 0 after a restart
    uint64_t token; // the store shows the record once this token is durable
    bool is_committed;
    bool is_stored_tombstone; // an older release wrote this tombstone to the store
    struct txn_write write;   // `former` is the record before the entry's batch
    struct slice encoded;     // the record as it is stored and transmitted
    uint8_t bytes[];
};

struct tail {
    const struct store *store;
    struct table entries;
    struct list unplaced; // uncommitted entries, while the cluster map gives this node no role
    struct list flushing; // entries that only wait for the store
    size_t uncommitted;   // the number of entries that are not in `flushing`
    size_t bytes;
    struct buf scratch;
};

void tail_init(struct tail *tail, const struct store *store);
void tail_release(struct tail *tail);

// Returns NULL if the name has no entry.
struct tail_entry *tail_find(const struct tail *tail, struct slice name);

// Adds a copy of the write as an unplaced entry, and frees `old`, the name's current entry or NULL.
struct tail_entry *tail_put(struct tail *tail, struct tail_entry *old,
                            const struct txn_write *write);

// Moves an entry to the end of a shard's list, or to `unplaced` if `shard` is NULL.
void tail_place(struct tail *tail, struct tail_entry *entry, struct shard *shard, uint64_t batch);

// Ends an entry's replication. The entry is freed once its token is durable.
void tail_retire(struct tail *tail, struct tail_entry *entry, uint64_t durable_token);
void tail_on_durable(struct tail *tail, uint64_t token);

// Reads the newest record from `entry`, the result of tail_find, or else from the store. Returns
// ERR_NOT_FOUND if the record is absent or dead.
WARN_UNUSED enum err tail_read(const struct tail *tail, const struct tail_entry *entry,
                               struct slice name, struct record *out);
// Like tail_read, but returns only what a write needs to know about the record that it replaces.
struct txn_former tail_former(const struct tail *tail, const struct tail_entry *entry,
                              struct slice name);

// Visits the newest live records with first <= name < end.
WARN_UNUSED enum err tail_scan(const struct tail *tail, struct slice first, struct slice end,
                               txn_visit *visit, void *context);

// The encoding of a write in messages. The result of tail_decode_write points into the input.
void tail_encode_write(struct buf *out, const struct txn_write *write, struct slice record);
bool tail_decode_write(struct cursor *in, struct txn_write *out);

#endif
