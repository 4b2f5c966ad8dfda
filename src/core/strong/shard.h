// A shard: the slots of a keyspace that share a replica set in the current epoch. The shard's
// primary replicates its writes as a sequence of numbered batches.
//
// Invariants
//  1. Batches are numbered from 1 in each epoch. Batch 1 is the tail that the primary collected in
//     its takeover, and every record from an older epoch counts as part of it (rule 18).
//  2. A replica applies batches in order and without gaps, each message in one step (rule 16).
//  3. A batch is committed when every in-sync replica and every learner has acknowledged it or a
//     later batch in this epoch (rule 17).
//  4. Each in-sync replica's store therefore holds the state after some transaction of one history,
//     and nothing is ever rolled back.
//
// Shards are created on first use, and a new cluster map discards all of them.
#ifndef BRUSIO_CORE_STRONG_SHARD_H
#define BRUSIO_CORE_STRONG_SHARD_H

#include "core/strong/receipts.h"

struct strong;

// A batch that this node has written to its store, and does not know to be committed.
struct shard_batch {
    struct list link;
    uint64_t number;
    bool is_complete; // false for a part of batch 1, which this node must not acknowledge
    uint64_t token;
    uint64_t since_us;
    struct stored_note intent;
    struct buf commits; // the batch's entries for the change feed (commits.h)
};

// What the primary knows about another replica.
struct follower {
    uint64_t sent;         // the last batch that was sent to it
    uint64_t applied;      // the last batch that it has reported as received
    uint64_t acknowledged; // the last batch that is durable there
    uint64_t committed;    // the last commit that it has confirmed
    uint64_t round;        // counts retransmissions, so that one gap causes only one of them
    uint64_t sequence;     // of the last BATCH message, which may still be in transit
    uint64_t moved_us;     // when a large batch was last seen in transit
};

struct shard {
    struct list link;        // in shards->all
    struct list active_link; // in shards->active, while the shard has unfinished work
    uint32_t keyspace;
    uint16_t slot; // one of its slots, which names the shard in messages
    const struct map_keyspace *placement;
    const struct replica_set *set;
    bool is_primary;
    node_set followers;   // the other live in-sync replicas and learners
    bool has_down_member; // an in-sync replica or a learner is not live (rule 42)
    bool has_min_in_sync;

    uint64_t applied;   // the last batch in the store; the primary's open batch is the next one
    uint64_t durable;   // the last batch that is durable here
    uint64_t committed; // the last batch known to be committed
    uint64_t announced; // the last commit that the primary has told the followers
    uint64_t spanned;   // the last batch with a transaction that used several slots (rule 43)
    uint64_t touched_us;
    bool may_part;

    struct list entries;  // struct tail_entry
    size_t bytes;         // of `entries`
    struct list receipts; // struct receipt
    struct list batches;  // struct shard_batch
    struct list held;     // replies that wait for a commit (waiting.h)
    struct buf intent;    // the write intent of the batch that is being written
    struct buf commits;   // the change feed entries of that batch

    struct stamp flushed; // the keyspace's last flush (core/txn/flush.h)
    uint64_t flush_batch; // the batch that set `flushed`

    struct follower *progress; // by node id; only on the primary
};

struct shards {
    // by the keyspace's and the replica set's index in the map
    struct shard **by_set[KEYSPACES_MAX];
    struct list all;
    struct list active;
    bool has_turn_work; // a shard may have a batch to seal or a commit to announce
};

void shards_init(struct shards *shards);
// Frees all shards. Their entries and receipts become unplaced, and their write intents stale. No
// reply may be held any longer.
void shards_discard(struct strong *strong);

// Assigns the unplaced entries and receipts to the shards of a new cluster map, and drops those of
// slots that this node no longer replicates (rule 21).
void shards_place(struct strong *strong, struct effects *effects);

// Both return NULL if the keyspace does not exist. shard_find also returns NULL if the shard has
// not been used in this epoch.
struct shard *shard_of(struct strong *strong, uint32_t keyspace, unsigned slot);
const struct shard *shard_find(const struct strong *strong, uint32_t keyspace, unsigned slot);

// Returns whether the record `name` belongs to the shard.
bool shard_has(const struct shard *shard, struct slice name);

// Returns the number of the newest batch that has an entry in the tail, or 0.
uint64_t shard_newest_batch(const struct shard *shard);

void shard_activate(struct strong *strong, struct shard *shard);

// Adds a write to the tail as part of batch `number`. `old` is the name's current entry or NULL.
struct tail_entry *shard_add(struct strong *strong, struct shard *shard, struct tail_entry *old,
                             const struct txn_write *write, uint64_t number);
// Queues an entry for the store, as part of the batch that shard_finish_batch will end.
void shard_store(struct strong *strong, struct effects *effects, struct shard *shard,
                 struct tail_entry *entry);
// Writes the batch's write intent, and the receipts from `first_receipt` on.
void shard_finish_batch(struct strong *strong, struct effects *effects, struct shard *shard,
                        uint64_t number, bool is_complete, struct list *first_receipt);

// Advances `durable` to the store's progress, and returns whether it changed.
bool shard_update_durable(const struct strong *strong, struct shard *shard);
// Marks the batches up to `number` as committed, and sends the replies that waited for them.
void shard_commit(struct strong *strong, struct effects *effects, struct shard *shard,
                  uint64_t number);

// Asks for a cluster map that removes the down members from the shard's replica set (rule 17).
void shard_want_shrink(struct strong *strong, const struct shard *shard, unsigned slot);

#endif
