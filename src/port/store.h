// An ordered map of bytes with atomic batches: what a node keeps on disk.
//
// Promise
//  1. A batch is applied whole or not at all, and batches in the order in which they were given.
//  2. When `durable` is reported for batch n, batches 1 to n survive whatever the store's
//     durability names: `commit`, the loss of power; `interval`, the death of the process (and of
//     power, after the next sync).
//  3. get and scan see every batch that was reported, and may see later ones.
//  4. After a failed batch nothing more is applied: the store stays failed until it is opened
//     again.
//  5. A value is returned as it was put, or as ERR_CORRUPT, unless the read has a `limit`.
//  6. A batch that adds no more than `headroom` does not fail with ERR_FULL, unless another program
//     has just filled the file system.
//  7. A damaged pair reads as ERR_CORRUPT until its key is put or removed, and the store goes on.
//     After damage that put and remove cannot repair, the read returns ERR_CORRUPT too, but the
//     store has failed: `room` returns STORE_ROOM_NONE.
//
// All functions are called from one thread, the event loop's. The store never calls back from
// inside one of these functions; completions are handed to the `store_done` of its maker from that
// same thread, later.
#ifndef BRUSIO_PORT_STORE_H
#define BRUSIO_PORT_STORE_H

#include "base/err.h"
#include "base/shared.h"

// Tables are separate ordered maps in one store; a batch may touch several.
enum store_table {
    STORE_RECORDS, // what users stored
    STORE_MARKS,   // which of these are in flight
    STORE_META,    // what the node must remember of itself
    // Of optimistic keyspaces:
    STORE_OPERATIONS, // headers and values, by origin and number
    STORE_VERSIONS,   // which operations are stored of a key
    STORE_SPACES,     // knowledge, digests, clocks
    STORE_LABELS,     // by what else than their names keys are found
    // Of strong ones again:
    STORE_EXPIRIES,  // which records expire, by when they do
    STORE_KEY_INDEX, // the keys in sorted order
    STORE_TABLE_COUNT
};

#define STORE_KEY_BYTES_MAX 500
#define STORE_VALUE_BYTES_MAX ((8u << 20) + 4096)
#define STORE_ROOM_STALE_MS 1000
#define STORE_CONGESTION_POLL_US 2000
#define STORE_EXPECTED_MAX 16u

enum durability { DURABILITY_COMMIT, DURABILITY_INTERVAL };

// What is left of the store's own size limit and of the file system, whichever is less, after
// everything that was put so far has found its place.
enum store_room {
    STORE_ROOM_PLENTY, // anything is taken
    // Only the reserve is left. Refuse what users add (ERR_FULL); deletes, marks, meta, and writes
    // that were admitted elsewhere go on.
    STORE_ROOM_LOW,
    // The store has failed, even if no batch was there to report it. Serve no more.
    STORE_ROOM_NONE
};

// How far writes have outpaced the disk. Beyond the last stage, the store delays its reports.
enum store_congestion { CONGESTION_NONE, CONGESTION_MILD, CONGESTION_SEVERE };

// What has to get free before there is plenty again: in the store, by deletes or a larger limit, or
// on its disk.
struct store_lack {
    enum { STORE_LACK_NOTHING, STORE_LACK_LIMIT, STORE_LACK_DISK } of;
    uint64_t bytes;
};

// Called for each pair of a scan, in byte order of keys; borrowed bytes, valid during the call
// only. Returning false ends the scan.
typedef bool store_visit(void *context, struct slice key, struct slice value);

// Called with the scan's context for each damaged pair. `key` is borrowed, and is the name under
// which put and remove replace the pair. If the pair's key is damaged, the name may be one that was
// never written, and may lie outside the range. Returning false ends the scan, with ERR_OK.
typedef bool store_visit_damaged(void *context, struct slice key);

// Called with the scan's context for each removed key that the scan has to step over, in order with
// the visited pairs. `key` is borrowed. Returning false ends the scan.
typedef bool store_visit_skipped(void *context, struct slice key);

// Reports batches: every batch up to and including number `batch` has ended with `error` (ERR_OK,
// ERR_FULL, ERR_IO, ERR_CORRUPT). Numbers are those that `commit` gave.
typedef void store_done(void *context, uint64_t batch, enum err error);

// Returns how many bytes at the start of this key's value the reader needs. It may be called on any
// thread.
typedef size_t store_value_limit(struct slice key);

// How one get or scan reads. A store may ignore a member that it has no use for.
struct store_mode {
    // Large values need not be read to their end. A value then has its true length, but only its
    // first `limit` bytes are defined, and damage to it may go unnoticed. May be NULL.
    store_value_limit *limit;
    // A scan reports damaged pairs here instead of returning ERR_CORRUPT. May be NULL.
    store_visit_damaged *damaged;
    // A scan reports removed keys here, so that the caller can bound its work. May be NULL.
    store_visit_skipped *skipped;
    // The read returns ERR_BUSY instead of waiting for the disk. A scan has then visited all pairs
    // up to its last one.
    bool avoids_disk;
};

// Reads whole values, fails at a damaged pair, and waits for the disk.
#define STORE_PLAIN (&(const struct store_mode){0})

// The pairs that a get or a scan is about to read.
struct store_span {
    enum store_table table;
    struct slice first;       // the key of a get, or the start of a scan
    struct slice end;         // as for scan
    uint32_t count;           // how many pairs a scan visits at most; 0 for a get
    store_value_limit *limit; // as in struct store_mode; may be NULL
    bool is_optional; // no client waits for its fetch, which yields the disk to those that do
};

// Reports that the `fetch` with this tag has ended.
typedef void store_fetched(void *context, uint64_t tag);

struct store_ops {
    // Adds to the open batch. Bytes are copied. Key 1 to STORE_KEY_BYTES_MAX bytes. Deleting an
    // absent key is fine.
    void (*put)(void *store, enum store_table table, struct slice key, struct slice value);
    // Like put, but may keep a reference to the value instead of a copy. NULL: put is used.
    void (*put_shared)(void *store, enum store_table table, struct slice key,
                       struct shared_slice value);
    // Like put_shared, with a delta (base/delta.h) from the key's previous value, which the store
    // may log instead. NULL: put_shared is used.
    void (*put_delta)(void *store, enum store_table table, struct slice key,
                      struct shared_slice value, struct slice delta);
    void (*remove)(void *store, enum store_table table, struct slice key);

    // Closes the open batch and hands it over; returns its number (1, 2, ...), which `store_done`
    // will name. An empty batch gets a number too.
    uint64_t (*commit)(void *store);

    // Makes the open batch a sync barrier: the store reports it only when it and all earlier
    // batches survive a power loss, whatever the durability. NULL: that holds for every batch.
    void (*barrier)(void *store);

    // Returns whether all committed batches are in the WAL and visible to reads, and only their
    // sync delays their report. NULL: the store has no WAL.
    bool (*has_logged)(void *store);

    // ERR_NOT_FOUND when absent, ERR_CORRUPT when its bytes are damaged. `out` is borrowed: valid
    // until control returns to the event loop, or the next call of get, scan or commit, whichever
    // is first.
    enum err (*get)(void *store, enum store_table table, struct slice key, struct slice *out,
                    const struct store_mode *mode);

    // Says that these keys, at most STORE_EXPECTED_MAX, are read next: a store may ask for the
    // memory of all before it is needed. NULL: it has no use for that.
    void (*expect)(void *store, enum store_table table, const struct slice *keys, size_t count);

    // Visits the pairs with first <= key < end (an empty `end` means to the table's end).
    // Nothing else of this store may be called from inside `visit`. ERR_CORRUPT at a damaged pair,
    // which is not visited.
    enum err (*scan)(void *store, enum store_table table, struct slice first, struct slice end,
                     store_visit *visit, void *context, const struct store_mode *mode);

    // Returns false if reading the span would probably wait for the disk. The answer is an
    // estimate, and never affects what a read returns. A NULL span stands for everything.
    // NULL: the store is in memory.
    bool (*is_cached)(void *store, const struct store_span *span);

    // Brings the span into memory in the background, and then reports `tag` to the `store_fetched`
    // of the store's maker. Errors are left for the read to find. Optional spans are reported in
    // their order, and a long one only in part. NULL if `is_cached` is.
    void (*fetch)(void *store, const struct store_span *span, uint64_t tag);

    // For admission: cheap enough to be asked for each write, for it makes no system call. What
    // others do to the file system shows within about STORE_ROOM_STALE_MS.
    enum store_room (*room)(void *store);

    // Bulk work should wait during a congestion. NULL: there is never one.
    enum store_congestion (*congestion)(void *store);

    // Optional. Whether damage is the reason for STORE_ROOM_NONE.
    bool (*is_corrupt)(void *self);

    // Returns how many bytes of keys and values may still be added, including the use of the
    // reserve. At 0, the store still has space for deletes. NULL: the store has no such limit.
    uint64_t (*headroom)(void *store);

    // Returns how many bytes of the disk or of the size limit may be used before `room` is low.
    // UINT64_MAX or NULL: the store has no such limit.
    uint64_t (*spare)(void *store);

    // Why `room` says less than plenty, for people. NULL: the store cannot tell.
    struct store_lack (*lack)(void *store);
};

struct store {
    const struct store_ops *ops;
    void *self;
};

static inline void store_put_shared(const struct store *store, enum store_table table,
                                    struct slice key, struct shared_slice value)
{
    if (store->ops->put_shared != NULL)
        store->ops->put_shared(store->self, table, key, value);
    else
        store->ops->put(store->self, table, key, value.slice);
}

// `delta` may be empty.
static inline void store_put_delta(const struct store *store, enum store_table table,
                                   struct slice key, struct shared_slice value, struct slice delta)
{
    if (delta.length > 0 && store->ops->put_delta != NULL)
        store->ops->put_delta(store->self, table, key, value, delta);
    else
        store_put_shared(store, table, key, value);
}

static inline void store_barrier(const struct store *store)
{
    if (store->ops->barrier != NULL)
        store->ops->barrier(store->self);
}

static inline enum store_congestion store_congestion(const struct store *store)
{
    return store->ops->congestion != NULL ? store->ops->congestion(store->self) : CONGESTION_NONE;
}

static inline bool store_is_congested(const struct store *store)
{
    return store_congestion(store) != CONGESTION_NONE;
}

static inline uint64_t store_headroom(const struct store *store)
{
    return store->ops->headroom != NULL ? store->ops->headroom(store->self) : UINT64_MAX;
}

static inline uint64_t store_spare(const struct store *store)
{
    return store->ops->spare != NULL ? store->ops->spare(store->self) : UINT64_MAX;
}

static inline bool store_is_cached(const struct store *store, const struct store_span *span)
{
    return store->ops->is_cached == NULL || store->ops->is_cached(store->self, span);
}

static inline bool store_may_miss(const struct store *store)
{
    return !store_is_cached(store, NULL);
}

#endif
