// What this node stores of the strong keyspaces: the newest records, and the counters, indexes and
// notes that are written in the same store batch as the records (local_write.h).
//
// This folder knows nothing of other replicas.
#ifndef BRUSIO_CORE_STRONG_STORAGE_STORAGE_H
#define BRUSIO_CORE_STRONG_STORAGE_STORAGE_H

#include "core/strong/storage/collection_cache.h"
#include "core/strong/storage/expiry.h"
#include "core/strong/storage/integrity.h"
#include "core/strong/storage/lag_note.h"
#include "core/strong/storage/local_node.h"
#include "core/strong/storage/read_snapshot.h"
#include "core/strong/storage/slot_past.h"
#include "core/strong/storage/tail.h"
#include "core/strong/storage/tally.h"
#include "wire/slot_set.h"

// Notes beside the records: the number of their keyspace follows.
#define NOTE_LISTED "prefix:"   // in which slots the node is listed
#define NOTE_SWEPT "swept:"     // the greatest certificate that went
#define NOTE_COUNTS "counts:"   // the number of keys in each slot
#define NOTE_INDEXED "indexed:" // how far the key index has been built
#define NOTE_GAPS "gaps:"       // the scrub has removed entries of the key index
#define NOTE_DIGESTS "digests:" // the digest of each slot
#define NOTE_LOST "lost:"       // a placeholder, and the readable record that it replaced

// No further name is added to `damaged_pairs` once it has this length.
#define DAMAGED_PAIRS_BYTES 4096u

// Slots of a keyspace that this node may have data of.
struct holding {
    uint32_t keyspace;
    struct slot_set slots;
};

// The slots of a keyspace of which this node has every write up to some point (prefix.h).
struct prefix_mark {
    uint32_t keyspace;
    struct slot_set slots;
    uint64_t epoch; // of the newest cluster map under which that was true
};

struct storage {
    const struct local_node *local;
    const struct store *data; // reader
    uint64_t durable_token;   // the last one that the store has reported
    struct tail tail;
    struct collection_cache cache;
    struct read_snapshots snapshots;
    struct expiries expiries;
    struct slot_pasts pasts;
    struct list key_counts;  // key_counts.h
    struct list index_scans; // key_index.h
    bool has_index_gaps;     // key_index.h
    struct buf note;         // memory for encoding the key counters and the digests
    struct background background;
    struct background urgent; // for expiry, eviction and the bases of deltas

    struct list digests; // digests.h
    struct tally check;  // of the requested checks (slot_check.h)
    struct tally scrub;
    struct buf damaged_pairs; // the length-prefixed names that wait for lost_records_replace
    struct integrity integrity;
    bool needs_tick;       // a check, a repair or a waiting request can proceed
    bool needs_comparison; // a digest is newly unconfirmed
    bool needs_scrub;      // a read has met damage outside the records

    struct prefix_mark marks[KEYSPACES_MAX]; // as they were last written (prefix.h)
    unsigned mark_count;
    struct stamp swept_stamp;      // the version of the last delete that was noted for rule 28
    struct slot_set swept_slots;   // the slots for which that version was noted
    struct prefix_job *prefix_job; // the unfinished answer to a PREFIX_WANT, or NULL
    struct lag_note lag_note;
};

// `local` and `data` are borrowed until storage_release, which must be called after an error too.
WARN_UNUSED enum err storage_init(struct storage *storage, const struct local_node *local,
                                  const struct store *data);
void storage_release(struct storage *storage);

// Returns whether the store has no room for what users add. A failed store is not full.
static inline bool storage_is_full(const struct storage *storage)
{
    return storage->data->ops->room(storage->data->self) == STORE_ROOM_LOW;
}

// Returns how many bytes of records the store can still take, including its reserve.
static inline uint64_t storage_headroom(const struct storage *storage)
{
    return store_headroom(storage->data);
}

// Announces that up to STORE_EXPECTED_MAX keys are read next, so that their misses in the CPU cache
// overlap.
void storage_expect_keys(const struct storage *storage, uint32_t keyspace, const struct slice *keys,
                         size_t count);
// Like storage_expect_keys, for store keys.
void storage_expect_records(const struct storage *storage, const struct slice *names, size_t count);

#endif
