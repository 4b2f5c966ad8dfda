// The active memtable, divided into shards by key range. The shards are flushed to the base store
// (LMDB) in round-robin order. Each flush therefore writes a key range that has accumulated changes
// for a full round. For the same memory, each LMDB page written carries more changed keys than if
// the whole memtable were flushed at once.
//
// Guarantees
//  1. A change stays in its shard's table until hot_shards_take removes that table.
//  2. Shards split and merge as the key distribution changes, so that their sizes stay similar.
//
// Invariants
//  1. The shards are sorted and cover all keys. Each one ends where the next begins.
//  2. `bytes` and `load` are the sums over all shards.
//  3. Once the pending flush completes, the base store has all of a shard's changes up to WAL
//     sequence number `stored`.
#ifndef BRUSIO_STORE_MEMTABLE_HOT_SHARDS_H
#define BRUSIO_STORE_MEMTABLE_HOT_SHARDS_H

#include "store/memtable/hot_table.h"
#include "base/buf.h"

#define HOT_SHARDS_MAX 32u
#define HOT_SHARDS_USUAL 16u // typical number of shards under uniformly random writes

struct hot_shard {
    struct hot_table table;
    uint64_t stored;
    enum store_table first_table; // with `first_key`: the start of the shard's key range
    uint16_t first_length;
    uint8_t first_key[STORE_KEY_BYTES_MAX];
};

struct hot_shards {
    struct hot_shard shards[HOT_SHARDS_MAX];
    unsigned count;
    unsigned next; // index of the shard to flush next
    size_t bytes;
    struct store_load load;
};

// Starts with one empty shard. `seed` is the hash seed for hot_table_init. LMDB has all WAL records
// up to sequence number `stored`.
void hot_shards_init(struct hot_shards *shards, uint64_t seed, uint64_t stored);
void hot_shards_release(struct hot_shards *shards);

// These functions call hot_table_apply, hot_table_forget and hot_table_order on a shard from
// hot_shards_find, and update the totals `shards->bytes` and `shards->load`.
void hot_shards_apply(struct hot_shards *shards, struct hot_shard *shard, const struct store_op *op,
                      uint64_t hash);
void hot_shards_forget(struct hot_shards *shards, struct hot_shard *shard, enum store_table table,
                       struct slice key, uint64_t hash);
void hot_shards_order(struct hot_shards *shards, struct hot_shard *shard);

// Returns the shard whose key range contains `key`.
struct hot_shard *hot_shards_find(struct hot_shards *shards, enum store_table table,
                                  struct slice key);

// Returns the exclusive end of the shard's key range within the store table `table`, or an empty
// slice if the range extends to the end of that table.
struct slice hot_shards_end(const struct hot_shards *shards, const struct hot_shard *shard,
                            enum store_table table);

// Moves the memtable of the next non-empty shard into `out`, which must be empty. `out` stays empty
// if all shards are empty. `last` is the sequence number of the latest WAL record.
//
// `usual_bytes` is the target size of a shard. A much larger shard is split, and a much smaller one
// is merged with its neighbour. Pass 0 while flushing everything, to keep the shard boundaries
// unchanged.
void hot_shards_take(struct hot_shards *shards, uint64_t last, size_t usual_bytes,
                     struct hot_table *out);

// Takes a shard that is large enough to be split, like hot_shards_take but out of turn. Returns
// false if there is none, or if `usual_bytes` is 0. Keys that arrive in ascending order fill one
// shard however often it is split. They gain nothing by waiting, so the others get their memory.
bool hot_shards_take_oversized(struct hot_shards *shards, uint64_t last, size_t usual_bytes,
                               struct hot_table *out);

// Returns true if there is only one shard and it has enough keys to choose split points. Splitting
// early avoids one large flush across the whole key range, which would write many LMDB pages with
// few changed keys on each.
bool hot_shards_should_split(const struct hot_shards *shards, size_t usual_bytes);

// Serializes the shards for the WAL checkpoint. Each entry holds a shard's start key and its last
// flushed WAL sequence number. Clears `out` if the result does not fit.
void hot_shards_append(const struct hot_shards *shards, struct buf *out);

// Recreates empty shards from the output of hot_shards_append. All shards are flushed up to WAL
// sequence number `stored`. Falls back to a single shard if the input is empty or invalid, or if a
// shard's sequence number in it is below `stored`.
void hot_shards_resume(struct hot_shards *shards, struct slice bytes, uint64_t stored);

// Returns a WAL sequence number. Once the pending flush completes, LMDB has all changes up to that
// number.
uint64_t hot_shards_stored(const struct hot_shards *shards);

// Returns the number of shards that may have unflushed changes up to sequence number `last`.
unsigned hot_shards_left(const struct hot_shards *shards, uint64_t last);

#endif
