// The rollback check. Before a restarted member asks to be admitted, it asks the other members for
// the highest watermark that they have seen from it (watermark.h).
//
// Its directory may be an older copy, such as a virtual machine snapshot or a backup. Such a copy
// is consistent, but has forgotten writes that it acknowledged and votes that it cast.
//
// If any reply shows that data is missing, the process reports itself as a suspect, as after a
// power failure. It also abstains in every epoch in which it may have voted, unless all other
// voters have replied: a map that none of them knows was never decided. A process that was only
// killed waits for one round trip, or up to a second if a member that is up does not reply.
//
// Invariants
//  1. During the check the process does not vote, ask to be admitted or request leases. So an
//     incarnation that a map names meanwhile belongs to another process started from the same copy.
//  2. The check ends only when a majority of the voters, including this node, has replied. The
//     process keeps asking the remaining members until a map names it.
//
// The check cannot detect the loss of writes or votes that only unreachable members know about.
#ifndef BRUSIO_CORE_NODE_ROLLBACK_CHECK_H
#define BRUSIO_CORE_NODE_ROLLBACK_CHECK_H

#include "core/map/agreement.h"
#include "core/node/node.h"
#include "core/node/watermark.h"

struct rollback_check {
    bool asks;            // the check is in progress
    bool ended;           // a map names this process, or no check was needed
    bool trusts;          // an operator has declared the store trustworthy (--trust-store)
    enum claim claim;     // what this node reports about its data when it asks to be admitted
    struct watermark own; // this node's watermark at startup
    node_set told;
    uint64_t epoch;       // the newest epoch in any reply
    uint64_t heard_epoch; // the newest epoch that any member has seen this store report
    uint64_t enough_us;   // when a majority of the voters had replied; 0 until then
    bool has_moved;
    bool is_old_copy;
};

// `own` is the watermark from the data store. The check runs only if this store is a member in the
// map on disk.
void rollback_check_init(struct rollback_check *check, const struct node_config *config,
                         struct agreement *agreement, const struct watermark *own);

// Advances the check. JOIN messages carry the question. `has_moved` is true if the map has this
// node at another address.
void rollback_check_tick(struct rollback_check *check, struct agreement *agreement,
                         struct effects *effects, bool has_moved);

// Answers a JOIN from member `from` with the watermark recorded for that member.
void rollback_check_answer(const struct watermarks *watermarks, struct effects *effects,
                           const struct map_node *from);

// Handles a PAST message, which is member `from`'s reply to the check.
void rollback_check_on_past(struct rollback_check *check, struct agreement *agreement,
                            struct effects *effects, node_id from, const struct message *message);

#endif
