// The state of a node. node.c applies events to it, and node_state.c implements the functions of
// node.h that the host calls between steps.
#ifndef BRUSIO_CORE_NODE_NODE_STATE_H
#define BRUSIO_CORE_NODE_NODE_STATE_H

#include "core/node/bootstrap.h"
#include "core/node/health/busy.h"
#include "core/node/cluster_clock.h"
#include "core/node/delivery_notes.h"
#include "core/node/health/health_reporter.h"
#include "core/node/message_order.h"
#include "core/node/node.h"
#include "core/node/peering.h"
#include "core/node/redis_addresses.h"
#include "core/node/rollback/rollback_check.h"
#include "core/node/rollback/rollback_halt.h"
#include "core/node/health/room_monitor.h"
#include "core/node/routing/router.h"
#include "core/node/subscriber_sync.h"
#include "core/node/succession.h"
#include "core/strong/strong_state.h"

struct node {
    struct parcels parcels;
    struct agreement agreement;
    struct coordinator coordinator;
    struct strong strong;
    struct recent posts; // posts.h
    struct redis_addresses redis_addresses;
    struct subscriber_sync subscriber_sync;
    struct delivery_notes delivery_notes;
    struct router router;
    struct membership membership;
    struct health_reporter health_reporter;
    struct bootstrap bootstrap;
    struct rng rng; // of the first map, if this node comes to make one
    struct peering peering;
    struct succession succession;
    struct cluster_clock clock;
    struct message_order order;
    struct busy busy;
    uint64_t epoch_seen;  // the last map that every core heard of
    node_set tail_askers; // the primaries whose takeover in `tail_epoch` waits for this node
    uint64_t tail_epoch;
    uint64_t pauses;
    uint8_t min_in_sync;
    struct rollback_check rollback_check;
    struct rollback_halt halt;
    struct watermarks watermarks;
    struct readiness readiness;
    struct room_monitor room;
    bool is_copy;   // and its original runs where the map names it
    bool went_back; // others have heard this very process say that it had more
};

// Returns the members that have been silent for longer than a running member would be.
node_set node_unheard(const struct node *node);

// Returns the in-sync replicas of this suspect's slots that have not answered its rollback check.
node_set node_awaited_replicas(const struct node *node);

#endif
