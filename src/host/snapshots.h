// The table of a node's open snapshots, at most SNAPSHOTS_MAX.
//
// A snapshot can be found by its id until it is closed or has been idle for SNAPSHOT_IDLE_MS. Ids
// are not reused, even by other processes.
#ifndef BRUSIO_HOST_SNAPSHOTS_H
#define BRUSIO_HOST_SNAPSHOTS_H

#include "host/snapshot.h"

#define SNAPSHOTS_MAX 4
#define SNAPSHOT_IDLE_MS 60000
#define SNAPSHOT_DISK_CHECK_MS 20

struct snapshots {
    struct kept_snapshot {
        struct snapshot *snapshot; // owned; NULL if the entry is free
        uint64_t id;
        uint64_t asked_us;
    } items[SNAPSHOTS_MAX];
    uint64_t begun;
    uint64_t next_disk_check_us;
    uint64_t damage_count; // as last passed to snapshots_on_damage
};

// Takes ownership of the snapshot and assigns its id. If the table is full, frees the snapshot and
// returns ERR_BUSY. The id is a hash of a counter and `salt`, so `salt` must be unique to this
// process.
WARN_UNUSED enum err snapshots_add(struct snapshots *snapshots, struct snapshot *snapshot,
                                   uint64_t salt, uint64_t now_us, uint64_t *id);

// Returns the snapshot with this id, or NULL if the id is unknown. The pointer is valid until the
// next call of a snapshots_* function, which may close idle snapshots.
struct snapshot *snapshots_find(struct snapshots *snapshots, uint64_t id, uint64_t now_us);

void snapshots_end(struct snapshots *snapshots, uint64_t id);
void snapshots_end_all(struct snapshots *snapshots);

// Returns the memory of all open snapshots.
size_t snapshots_bytes(const struct snapshots *snapshots);

// Calls snapshot_keep on every open snapshot. Call it before each put or remove of a record.
void snapshots_keep(struct snapshots *snapshots, const struct store *store, struct slice name,
                    bool is_removal);

// Closes idle snapshots, and calls snapshot_check_disk on the others once per
// SNAPSHOT_DISK_CHECK_MS. Call it in every iteration of the event loop.
void snapshots_reclaim(struct snapshots *snapshots, const struct store *store, uint64_t now_us);

// Fails the open snapshots if the number of damaged slots that were ever found has grown, because
// they may have read such a slot.
void snapshots_on_damage(struct snapshots *snapshots, uint64_t damage_count);

#endif
