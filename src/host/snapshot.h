// A point-in-time snapshot of a store's records, read page by page while writes continue.
//
// Guarantees
//  1. The pages return each key that existed when the snapshot began exactly once, in order of
//     (keyspace, slot, key), and nothing that was written later. A collection is returned as a
//     series of chunks. Keys that a flush hides are left out. The libraries of Lua functions follow
//     the keys of their keyspace.
//  2. A page can be read again until the next page is requested.
//  3. The snapshot uses bounded memory, and the disk beyond that. It fails with ERR_FULL before the
//     disk is too full for clients' writes.
//
// The snapshot is copy-on-write: before a record that has not been read yet is modified, its old
// version is saved. Starting a snapshot copies nothing and pins no store pages. The first write to
// each key costs one extra read. The caller chooses which slots are included.
#ifndef BRUSIO_HOST_SNAPSHOT_H
#define BRUSIO_HOST_SNAPSHOT_H

#include "base/buf.h"
#include "core/strong/storage/background.h"
#include "model/slot.h"
#include "port/spill.h"

#define SNAPSHOT_PAGE_BYTES ((size_t)1 << 20)
// A snapshot page can exceed SNAPSHOT_PAGE_BYTES by one entry.
#define SNAPSHOT_ANSWER_BYTES_MAX (SNAPSHOT_PAGE_BYTES + (10u << 20))

struct snapshot;

// Returns whether the snapshot includes a slot. Called only when the snapshot is created.
typedef bool snapshot_has(void *context, uint32_t keyspace, uint16_t slot);

struct snapshot_config {
    size_t bytes_max;          // the memory for the old record versions that copy-on-write saves
    struct spill spill;        // takes the versions that exceed `bytes_max`
    unsigned page_entries_max; // as in struct txn; makes the chunks small in tests
};

// Creates a snapshot of `count` keyspaces, given by ID. All queued writes must have been applied to
// the store.
struct snapshot *snapshot_new(const uint32_t *keyspaces, size_t count, snapshot_has *has,
                              void *context, const struct snapshot_config *config);
// Frees the snapshot. `snapshot` may be NULL.
void snapshot_free(struct snapshot *snapshot);

// Returns whether the snapshot includes this slot of the keyspace at `index` in snapshot_new's
// list.
bool snapshot_covers(const struct snapshot *snapshot, size_t index, uint16_t slot);

// Saves the current version of a record, if the snapshot still needs it. `name` is the record's key
// in the store. Call this function before each put or remove.
void snapshot_keep(struct snapshot *snapshot, const struct store *store, struct slice name,
                   bool is_removal);

// Fails the snapshot if the store is about to need the disk space that it occupies.
void snapshot_check_disk(struct snapshot *snapshot, const struct store *store);

struct snapshot_source {
    struct background *background;
    struct progress_hook *progress; // may be NULL
    bool is_checked; // the records have matched their digests; no page is the last before that
    bool may_wait;   // ERR_BUSY is preferred to an empty page
};

// Appends page `number` (1, 2, ...) as snapshot entries, and sets `over` on the last page. Returns
// ERR_INVALID unless `number` is the current or the next page, and ERR_BUSY if it should be asked
// for again later. Returns ERR_FULL or ERR_IO if the old versions could not be kept, and
// ERR_CORRUPT if a record is damaged or lost. After those three, all later reads fail too.
WARN_UNUSED enum err snapshot_read(struct snapshot *snapshot, const struct snapshot_source *source,
                                   uint64_t number, struct buf *out, bool *over);

// Returns the ID of the keyspace at `index` in snapshot_new's list, or false at the end.
bool snapshot_keyspace(const struct snapshot *snapshot, size_t index, uint32_t *out);

// Makes all further reads fail, unless the last page has been read.
void snapshot_fail(struct snapshot *snapshot, enum err error);

// Returns the memory that the snapshot uses now.
size_t snapshot_bytes(const struct snapshot *snapshot);

#endif
