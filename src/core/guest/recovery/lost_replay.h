// Stores the merged lists of lost decisions in a paused or damaged keyspace, as new operations that
// have the writes' original versions. The next decision log adopts them (rules R32 and R45).
//
// Invariants
//  1. It writes only while this member holds a lease, and its map says that the keyspace is paused.
//     Alternatively, it is the only member, and its damage prevents all decisions (rule R51).
//  2. A keyspace with checkpoints shows all of a replay at once (rule R42).
//  3. A replay that was interrupted can be repeated.
#ifndef BRUSIO_CORE_GUEST_RECOVERY_LOST_REPLAY_H
#define BRUSIO_CORE_GUEST_RECOVERY_LOST_REPLAY_H

#include "core/guest/recovery/lost_merge.h"
#include "core/node/peering.h"
#include "core/space/decision_builder.h"

// The caller zeroes the struct, sets `space` and `discards`, and opens `merge`.
struct lost_replay {
    uint64_t space;
    bool discards; // rejects the devices' own lost writes, and restores nothing
    struct lost_merge merge;
    // ERR_OK once all members that are up have the result. Until then, the next step is due at once
    // after ERR_RETRY, and soon after ERR_BUSY. ERR_ILLEGAL means that the lists no longer apply.
    enum err status;
    struct decision_origins origins;
    uint64_t token; // of the barrier after the last write, or 0
    struct knowledge written;
    node_set confirmed;
};

void lost_replay_release(struct lost_replay *replay);

// Does a bounded amount of work, and sets `status`. Its context is a struct lost_replay.
node_call lost_replay_step;

#endif
