// Durable watermarks: the newest write and the newest cluster map that each member has reported as
// durable.
//
// A data directory can be replaced by an older copy of itself, which is consistent and cannot
// detect the rollback. The other members can detect it: every message carries its sender's
// watermark, and each node persists the highest watermark that it has seen from each member.
//
// A member reports only data that is already durable, so after an ordinary crash its store is never
// behind a watermark that it reported.
//
// Invariants
//  1. Every write batch of the data store includes this node's watermark and those it has received.
//     The batch that records a write as committed therefore also stores the watermarks from the
//     replicas' acknowledgements of that write.
//  2. The node's own watermark advances only while the cluster map lists this process as the
//     member. Until then the watermark keeps the value from the store, across any number of
//     restarts.
//  3. A node that has learned of a rollback of its own store persists the watermark that proved it,
//     until its own watermark has passed that one.
//
// rollback_check.h uses the watermarks to detect a rollback.
#ifndef BRUSIO_CORE_NODE_ROLLBACK_WATERMARK_H
#define BRUSIO_CORE_NODE_ROLLBACK_WATERMARK_H

#include "core/effect/effects.h"
#include "model/cluster_map.h"

struct watermark {
    // `incarnation` identifies the member's last process that was admitted to the cluster and wrote
    // data. `token` is the sequence number of that process's last durable write.
    uint64_t incarnation;
    uint64_t token;
    uint64_t epoch; // epoch of the newest cluster map that is durable on the node's disk
};

struct watermarks {
    struct watermark own;              // this node's watermark, as last loaded or written
    struct watermark missing;          // what this node had reported before a rollback, or zeros
    uint64_t store_ids[NODES_MAX + 1]; // 0 if no message has arrived from this node id
    struct watermark of[NODES_MAX + 1];
    bool changed; // the watermarks have changed since they were last persisted
    uint64_t written_us;
    uint64_t incarnation; // this process's incarnation once it is admitted, otherwise 0
    uint64_t named_token; // write batches after this sequence number carry `incarnation`
};

static inline struct store_position watermark_position(const struct watermark *watermark)
{
    return (struct store_position){.incarnation = watermark->incarnation,
                                   .token = watermark->token};
}

// Returns whether this node has lost data, that is, whether `own` is behind `heard`. `own` is this
// node's durable position, and `heard` is the position that another member remembers for it.
bool watermark_lacks_data(const struct watermark *own, const struct watermark *heard);

// Loads the watermarks (each member's last durable position) from the data store. Missing or
// corrupt entries become zero.
void watermarks_init(struct watermarks *watermarks, const struct store *data);

// Call this for each new cluster map, before any write that the map causes. `incarnation` is this
// process's incarnation if the map has admitted the process, otherwise 0.
void watermarks_on_map(struct watermarks *watermarks, const struct effects *effects,
                       uint64_t incarnation);

// Call this when the writes up to sequence number `token` have become durable. Outgoing messages
// then report `token` as this node's watermark.
void watermarks_on_durable(const struct watermarks *watermarks, struct effects *effects,
                           uint64_t token);

// Persists `heard`, a watermark that this node once reported and that its store no longer reaches.
void watermarks_save_missing(struct watermarks *watermarks, struct effects *effects,
                             const struct watermark *heard);

// Records the durable position (watermark) that member `from` reports in a message. The sender must
// be the member's current process, as listed in the cluster map.
void watermarks_hear(struct watermarks *watermarks, const struct map_node *from,
                     const struct message *message);

// Returns whether the sender's durable position has gone backwards: `message` reports an older
// write than the same process reported before.
bool watermarks_is_beyond(const struct watermarks *watermarks, const struct map_node *from,
                          const struct message *message);

// Returns the member's highest reported durable position (watermark), or zeros if it has reported
// none.
struct watermark watermarks_of(const struct watermarks *watermarks, const struct map_node *of);

// Adds all watermarks to the open write batch of the data store.
void watermarks_write(struct watermarks *watermarks, struct effects *effects);

// Persists changed watermarks if no other write has done so for a second.
void watermarks_tick(struct watermarks *watermarks, struct effects *effects);

#endif
