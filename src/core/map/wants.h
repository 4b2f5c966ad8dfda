// What nodes wish of the next map, and how a coordinator gathers it.
//
// Promise: wishes are level-triggered. A node tells what it misses in the newest map, and tells it
// again with every new map and every so often until it has it; a coordinator forgets all wishes
// with each new map. So a lost wish costs time, never correctness, and a repeated one nothing.
#ifndef BRUSIO_CORE_MAP_WANTS_H
#define BRUSIO_CORE_MAP_WANTS_H

#include "core/fitness/health.h"
#include "model/cluster_map.h"
#include "model/request.h"
#include "wire/slot_set.h"

#define WANT_ADMITS_MAX NODES_MAX // all at once, after a loss of power
#define WANT_CHANGES_MAX 16
#define WANT_PROMOTES_MAX 256

// What a member that was started again has: all that was reported durable; perhaps less, after a
// loss of power; or that, and an operator who says that it is to count.
// CLAIM_SYNCED: it has all that it has synced, but it has also acknowledged early (rule 83).
enum claim { CLAIM_WHOLE, CLAIM_SUSPECT, CLAIM_TRUSTED, CLAIM_SYNCED, CLAIM_COUNT };

// Returns whether the member may lack acknowledged writes, and no operator has accepted that.
static inline bool claim_is_suspect(enum claim claim)
{
    return claim == CLAIM_SUSPECT || claim == CLAIM_SYNCED;
}

// Returns whether the member claims to have every write that it has reported as durable.
static inline bool claim_is_intact(enum claim claim)
{
    return claim == CLAIM_WHOLE || claim == CLAIM_SYNCED;
}

struct prefixes;

// A node asks to be a member, or to be known by its new incarnation.
struct want_admit {
    uint64_t store_id;
    uint64_t incarnation;
    enum claim claim;
    bool fresh; // was never a member: one that was and is named no more was removed
    char peer_address[ADDRESS_BYTES_MAX + 1];
    char http_address[ADDRESS_BYTES_MAX + 1];
    uint8_t key[NODE_KEY_BYTES];
    uint32_t level; // the highest that it knows
    // Where its data store ended when the process started.
    struct store_position origin;
};

// A joiner that is in sync in these slots, by the join `join_epoch`.
struct want_promote {
    uint32_t keyspace;
    node_id node;
    uint64_t incarnation;
    uint64_t join_epoch;
    struct slot_set slots;
};

// A primary cannot commit in these slots before the nodes that are not live are dropped from the
// lists. Without such nodes, it asks to restart the learners together with the waiting targets.
struct want_shrink {
    uint32_t keyspace;
    struct slot_set slots;
};

// What becomes of members, by what a coordinator knows itself. Never on the wire.
struct wants_fate {
    node_set down;                           // to be taken for dead
    node_set up;                             // are back
    node_set repair;                         // down for so long that others take their place
    node_set stable;                         // have stayed up for their probation
    enum down_reason reasons[NODES_MAX + 1]; // by node id, for the nodes in `down`
};

struct wants {
    bool bump; // some next map, whatever it says
    struct wants_fate fate;
    node_set stopping; // ask to be taken for dead: they are about to stop
    // by member: who reports that it does not acknowledge
    node_set stuck_by[NODES_MAX + 1];
    // nodes out of hearing: a step that they must release would wait for them in vain
    node_set spared;
    node_set unproven; // members that may not begin to vote yet. Never on the wire
    node_set lapsed;   // members whose leases have expired at the coordinator. Never on the wire
    node_set missing;  // members from which the coordinator hears nothing. Never on the wire
    // Running members that may lag, and cannot confirm a shrink yet (rule 83). Never on the wire
    node_set unconfirmed;
    node_set unresponsive; // members that have just missed a proposer's request. Never on the wire
    // members that have just been asked for their prefixes. Never on the wire
    node_set answering;
    node_set starting;     // restarted members that will ask for admission. Never on the wire
    node_set quorum_users; // members that announce `--durability quorum`
    node_set zoned;        // members that announce their zone
    char zones[NODES_MAX + 1][ZONE_BYTES_MAX + 1]; // by node id, for the nodes in `zoned`
    // members that may not be learners. Never on the wire
    struct space_shortages shortages;
    // members that optimistic keyspaces or their own clients still need. Never on the wire
    node_set retained;
    unsigned admit_count;
    struct want_admit admits[WANT_ADMITS_MAX];
    unsigned change_count;
    struct change changes[WANT_CHANGES_MAX];
    unsigned shrink_count;
    struct want_shrink shrinks[KEYSPACES_MAX];
    unsigned promote_count;
    struct want_promote promotes[WANT_PROMOTES_MAX];
    unsigned part_count; // keyspaces whose slots need not stay together
    uint32_t parts[KEYSPACES_MAX];
    // borrowed; what suspects among `admits` have told, NULL: nothing. Never on the wire
    const struct prefixes *prefixes;
};

// Whether `after` takes the place of `before`: the same store, or a new one at the address of
// another new one, which has lost its disk.
bool want_admit_is_of(const struct want_admit *before, const struct want_admit *after);

void wants_clear(struct wants *wants);
bool wants_empty(const struct wants *wants);

// Each adds to what is there, merging what is equal; past a maximum the wish is left out, to be
// told again.
void wants_add_admit(struct wants *wants, const struct want_admit *admit);
void wants_add_change(struct wants *wants, const struct change *change);
// True when a slot was added.
bool wants_add_shrink(struct wants *wants, uint32_t keyspace, const struct slot_set *slots);
void wants_add_promote(struct wants *wants, const struct want_promote *promote);
void wants_add_part(struct wants *wants, uint32_t keyspace);
void wants_add_stuck(struct wants *wants, node_id reporter, node_set nodes);
// Returns false and adds nothing if `zone` is not a valid name.
bool wants_add_zone(struct wants *wants, node_id node, struct slice zone);

void wants_encode(struct buf *out, const struct wants *wants);
// Adds what the bytes say. Total: ERR_INVALID for bad bytes (then a part may have been added, each
// whole).
WARN_UNUSED enum err wants_decode(struct slice bytes, struct wants *out);

#endif
