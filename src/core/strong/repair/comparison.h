// Compares the digests of a shard's in-sync replicas (rule 63).
//
// The primary sends its digests to one follower at a time, behind its newest batch. Equal digests
// confirm each other. Each further round covers the slots that differed in the one before:
//  1. COMPARE_GROUPS compares sums of groups of slots.
//  2. COMPARE_SLOTS compares single slots. Both nodes check those that differ, and a node whose
//     digest is unconfirmed repairs them.
//  3. COMPARE_AGAIN follows those checks and repairs. If a slot still differs, neither digest can
//     be trusted, and both nodes repair it.
#ifndef BRUSIO_CORE_STRONG_REPAIR_COMPARISON_H
#define BRUSIO_CORE_STRONG_REPAIR_COMPARISON_H

#include "core/strong/catch_up/sync_peer.h"

enum comparison_round { COMPARE_GROUPS, COMPARE_SLOTS, COMPARE_AGAIN };

struct comparison {
    struct catch_up *catch_up;
    bool is_running;
    struct sync_peer peer; // the follower, and the slots of the current round
    enum comparison_round round;
    bool is_sent;
    struct slot_set slots;
    node_set to_ask;
    node_set compared;  // the followers that have finished all rounds for `slots`
    uint64_t search_us; // when to look for unconfirmed digests again
};

// `catch_up` is borrowed.
void comparison_init(struct comparison *comparison, struct catch_up *catch_up);
void comparison_on_map(struct comparison *comparison);
void comparison_on_message(struct comparison *comparison, struct effects *effects, node_id from,
                           const struct message *message);
void comparison_continue(struct comparison *comparison, struct effects *effects);

#endif
