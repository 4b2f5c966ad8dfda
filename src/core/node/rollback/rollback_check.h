// The rollback check. Before a restarted member asks to be admitted, it asks the other members for
// its own watermark (watermark.h). The watermark is the newest write and cluster map that the
// member ever reported as durable.
//
// The member's directory may be an older copy, such as a virtual machine snapshot or a backup. Such
// a copy is consistent, but has forgotten writes that it acknowledged and votes that it cast.
//
// If any reply shows that data is missing, the process reports that it may lack recent writes, as
// after a power failure. It also abstains from voting in every epoch in which it may have voted
// before. It need not abstain if all other voters have replied, because a cluster map that none of
// them knows was never decided.
//
// After an ordinary crash the check takes one round trip, or up to a second if a member that is up
// does not reply.
//
// Invariants
//  1. During the check the process does not vote, ask to be admitted or request leases. If a
//     cluster map admits a new incarnation of this node during the check, that incarnation
//     therefore belongs to another process started from the same copy.
//  2. The check ends only when a majority of the voters, including this node, has replied. The
//     process keeps asking the remaining members until a cluster map admits it.
//  3. A reply that shows missing data is stored. It still counts if the node restarts before its
//     admission, when the member that sent it may be unreachable.
//
// The check cannot detect the loss of writes or votes that only unreachable members know about.
// rollback_halt.h handles that case when those members return.
#ifndef BRUSIO_CORE_NODE_ROLLBACK_ROLLBACK_CHECK_H
#define BRUSIO_CORE_NODE_ROLLBACK_ROLLBACK_CHECK_H

#include "core/map/agreement.h"
#include "core/map/wants.h"
#include "core/node/rollback/watermark.h"

struct rollback_check {
    struct watermarks *watermarks; // borrowed
    bool asks;                     // the rollback check is in progress
    bool ended;           // this process has been admitted, or no rollback check was needed
    bool trusts;          // an operator has declared the store trustworthy (--trust-store)
    enum claim claim;     // what this node reports about its data when it asks to be admitted
    struct watermark own; // this node's last durable write and epoch at startup
    node_set told;
    uint64_t epoch;       // the newest cluster map epoch in any member's reply
    uint64_t heard_epoch; // the newest epoch that this node ever reported as durable
    uint64_t enough_us;   // when a majority of the voters had replied; 0 until then
    bool has_moved;
    bool is_old_copy;
};

// `watermarks` must be as loaded from the data store. The rollback check runs only if the cluster
// map on disk lists this node as a member.
void rollback_check_init(struct rollback_check *check, enum claim claim, bool trusts,
                         struct agreement *agreement, struct watermarks *watermarks);

// Advances the rollback check. The JOIN message serves as the query: each member answers it with
// the sender's last reported durable position (watermark). `has_moved` is true if the cluster map
// lists this node at another address.
void rollback_check_tick(struct rollback_check *check, struct agreement *agreement,
                         struct effects *effects, bool has_moved);

// Sends member `from` its own watermark: the highest durable position that `from` has ever reported
// to this node. This is the reply to a JOIN, or to a PING that reports a lower position.
void rollback_check_answer(const struct watermarks *watermarks, const struct agreement *agreement,
                           struct effects *effects, const struct map_node *from);

// Handles a PAST message, which is member `from`'s reply to the rollback check.
void rollback_check_on_past(struct rollback_check *check, struct agreement *agreement,
                            struct effects *effects, node_id from, const struct message *message);

// Makes the node a suspect (rule 28), unless an operator trusts its store.
void rollback_check_doubt_data(struct rollback_check *check, enum claim claim);

#endif
