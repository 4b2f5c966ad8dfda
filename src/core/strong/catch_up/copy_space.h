// Decides whether this node has the space for the slots that it has to copy (rule 77).
//
// The node asks their primaries for the sizes in every epoch, and again and again while it lacks
// any slot, because the sizes and its free space change.
//
// Invariants
//  1. A learner fetches nothing, and requests no promotion, before all its primaries have answered
//     in the current epoch, or while its copies do not fit.
//  2. A shortage lasts for a minimum time, which doubles each time that it comes back.
//
// The coordinator drops the learners that report a shortage (core/map/next_slots.h).
#ifndef BRUSIO_CORE_STRONG_CATCH_UP_COPY_SPACE_H
#define BRUSIO_CORE_STRONG_CATCH_UP_COPY_SPACE_H

#include "core/fitness/health.h"
#include "core/fitness/policy.h"
#include "core/strong/storage/storage.h"

struct copy_sizes {
    uint64_t home_bytes;     // of the slots that are permanently assigned to the node
    uint64_t stand_in_bytes; // of those that it stores while another node is down
};

struct copy_space {
    // These fields describe the current epoch.
    node_set primaries; // of the slots that this node lacks
    node_set answered;
    node_set full;
    bool lacks_home, lacks_stand_in;   // slots of this kind have to be copied
    bool learns_home, learns_stand_in; // this node is a learner of such slots
    uint64_t ask_us;
    uint64_t retry_us;                      // the last wait for missing answers, which doubles
    struct copy_sizes sizes[NODES_MAX + 1]; // by primary

    bool was_full; // this node has reported a full disk, and no ample space since (rule 80)
    struct space_report shortage;
    struct backoff home_hold;
    struct backoff total_hold;
};

void copy_space_on_map(struct copy_space *space, const struct storage *storage);
void copy_space_continue(struct copy_space *space, const struct storage *storage,
                         struct effects *effects);

// Handles COPY_SIZE_WANT and COPY_SIZE.
void copy_space_on_message(struct copy_space *space, const struct storage *storage,
                           struct effects *effects, node_id from, const struct message *message);

// Returns whether this node may continue its catch-up.
bool copy_space_suffices(const struct copy_space *space, const struct storage *storage);

// Returns false if this node, as an in-sync replica, would make a primary refuse writes.
bool copy_space_permits_promotion(const struct copy_space *space, const struct storage *storage);

// Returns whether this node has the space to continue without a full replica (rule 80).
bool copy_space_is_ample(const struct storage *storage);

// Call this with each classification of this node's free space.
void copy_space_on_room(struct copy_space *space, enum room room);

#endif
