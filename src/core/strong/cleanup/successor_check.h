// Asks a primary whether this node may delete its copies of slots that have moved away (rule 74).
//
// The primary agrees once its own copy has passed a check, has no lost record, and is synced.
#ifndef BRUSIO_CORE_STRONG_CLEANUP_SUCCESSOR_CHECK_H
#define BRUSIO_CORE_STRONG_CLEANUP_SUCCESSOR_CHECK_H

#include "core/strong/catch_up/sync_peer.h"

struct successor_check {
    struct sync_peer peer;
    bool is_asking;
    struct slot_set allowed; // by the last answer, which holds until the map changes
};

// `catch_up` is borrowed.
void successor_check_init(struct successor_check *check, struct catch_up *catch_up);
void successor_check_on_map(struct successor_check *check);

// Reduces `slots` to a part of one shard, and asks its primary. Returns false if no slot has one.
bool successor_check_begin(struct successor_check *check, struct effects *effects,
                           uint32_t keyspace, struct slot_set *slots);

// Repeats an unanswered request. Returns whether there is one.
bool successor_check_continue(struct successor_check *check, struct effects *effects);

void successor_check_on_message(struct successor_check *check, struct effects *effects,
                                node_id from, const struct message *message);

bool successor_check_allows(const struct successor_check *check, uint32_t keyspace, unsigned slot);

#endif
