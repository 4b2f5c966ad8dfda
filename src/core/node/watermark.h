// Durable watermarks: the newest write and the newest map that each member has reported as durable.
//
// A data directory can be replaced by an older copy of itself, which is consistent and cannot
// detect the rollback. The other members can: every message carries its sender's watermark, and
// each node persists the highest watermark that it has seen from each member.
//
// A watermark was durable when it was reported, so a member that was merely killed is never behind
// it.
//
// Invariants
//  1. Every batch of the data store includes this node's watermark and those it has received. So a
//     node that clears a write intent also remembers which replicas acknowledged the write.
//  2. The node's own watermark advances only while a map names this process. Until then it keeps
//     the value from the store, across any number of restarts.
//
// rollback_check.h uses the watermarks to detect a rollback.
#ifndef BRUSIO_CORE_NODE_WATERMARK_H
#define BRUSIO_CORE_NODE_WATERMARK_H

#include "core/effect/effects.h"
#include "model/cluster_map.h"

struct watermark {
    // The last incarnation that was admitted to the map and wrote data, and its last durable write
    // sequence number.
    uint64_t incarnation;
    uint64_t token;
    uint64_t epoch; // of the newest map that is durable in the voter store
};

struct watermarks {
    struct watermark own;              // as last loaded from or written to the data store
    uint64_t store_ids[NODES_MAX + 1]; // 0 if no message has arrived from this node id
    struct watermark of[NODES_MAX + 1];
    bool changed; // the watermarks have changed since they were last persisted
    uint64_t written_us;
    uint64_t incarnation; // of this process if the map names it, otherwise 0
    uint64_t named_token; // batches after this sequence number carry the new incarnation
};

// Returns whether the watermark `own` is behind `heard`, which means that data was lost.
bool watermark_lacks_data(const struct watermark *own, const struct watermark *heard);

// Loads the watermarks from the data store. Missing or corrupt entries become zero.
void watermarks_init(struct watermarks *watermarks, const struct store *data);

// Call this for each new map, before any write that the map causes. `incarnation` is that of this
// process if the map names it, otherwise 0.
void watermarks_on_map(struct watermarks *watermarks, const struct effects *effects,
                       uint64_t incarnation);

// Advances the watermark in outgoing messages to `token`, which has become durable.
void watermarks_on_durable(const struct watermarks *watermarks, struct effects *effects,
                           uint64_t token);

// Records the watermark in a message from `from`. The sender must be the process that the map
// names.
void watermarks_hear(struct watermarks *watermarks, const struct map_node *from,
                     const struct message *message);

// Returns whether the sending process has previously reported a higher watermark than it does now.
bool watermarks_is_beyond(const struct watermarks *watermarks, const struct map_node *from,
                          const struct message *message);

// Returns the member's highest reported watermark, or zeros if it has reported none.
struct watermark watermarks_of(const struct watermarks *watermarks, const struct map_node *of);

// Adds all watermarks to the open batch of the data store.
void watermarks_write(struct watermarks *watermarks, struct effects *effects);

// Persists changed watermarks if no other write has done so for a second.
void watermarks_tick(struct watermarks *watermarks, struct effects *effects);

#endif
