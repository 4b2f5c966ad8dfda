// Snapshots of the node's newest records, for reads that continue while writes go on (rule 58).
//
// While any snapshot is open, a record's old version is saved before the record is replaced. All
// snapshots share the saved versions.
//
// Invariants
//  1. A snapshot shows a record as it was when the snapshot was opened, or reports it as lost.
//  2. A version is lost if saving it would have waited for the disk and no open snapshot is
//     complete, or if the snapshot was the oldest when the versions outgrew their limit.
//  3. A version is freed when no snapshot that is old enough to see it remains.
#ifndef BRUSIO_CORE_STRONG_STORAGE_READ_SNAPSHOT_H
#define BRUSIO_CORE_STRONG_STORAGE_READ_SNAPSHOT_H

#include "base/ordered.h"
#include "core/strong/storage/tail.h"

#define READ_SNAPSHOT_BYTES_MAX (256u << 20)

struct read_snapshots {
    const struct tail *tail;
    struct list open;         // oldest first
    unsigned complete_count;  // the open snapshots that need every old version
    uint64_t sequence;        // of the snapshot that was opened last
    struct ordered histories; // the saved versions of each store key
    struct list versions;     // all saved versions, oldest first
    size_t bytes;
    size_t bytes_max;
};

// A zeroed struct is a closed snapshot, which shows the newest records.
struct read_snapshot {
    struct list link;
    struct read_snapshots *snapshots; // NULL unless the snapshot is open
    uint64_t sequence;
    bool is_complete;
    bool is_lost; // it was closed to free memory, or has met a lost version
};

struct saved_version {
    uint64_t batch;       // the replication batch of a record that was uncommitted, or 0
    struct record record; // a tombstone if there was none
};

// `tail` is borrowed. There is nothing to release once all snapshots are closed.
void read_snapshots_init(struct read_snapshots *snapshots, const struct tail *tail);

// Must be called before the record `name` is replaced. `entry` is the result of tail_find.
void read_snapshots_save(struct read_snapshots *snapshots, const struct tail_entry *entry,
                         struct slice name);

// A complete snapshot makes writes wait for the disk, if necessary, to save old versions.
void read_snapshot_open(struct read_snapshot *snapshot, struct read_snapshots *snapshots,
                        bool is_complete);
// Does nothing if the snapshot is closed.
void read_snapshot_close(struct read_snapshot *snapshot);

// Returns the version that the snapshot sees, which is valid until the next write. Returns NULL if
// the record has not changed, or after setting `is_lost`.
const struct saved_version *read_snapshot_find(struct read_snapshot *snapshot, struct slice name);

// Visits the snapshot's live records from `*next` up to `end`, but reads at most `count` records.
// Then sets `*next` to the store key at which the scan continues, or its length to 0 at the end.
// The visits are incomplete if this sets `is_lost`.
WARN_UNUSED enum err read_snapshot_scan(struct read_snapshot *snapshot, const struct tail *tail,
                                        struct store_key *next, struct slice end, unsigned count,
                                        txn_visit *visit, void *context,
                                        const struct store_mode *mode);

#endif
