// Keeps the members informed of each other's numbers of pub/sub subscribers.
//
// A member that has had a subscriber sends its changes in numbered SUBSCRIBERS messages, and at
// least one every second. A receiver that finds a gap answers SUBSCRIBERS_WANT, and the sender then
// repeats all of its counts. The counts of a member that is down or has restarted are dropped.
#ifndef BRUSIO_CORE_NODE_SUBSCRIBER_SYNC_H
#define BRUSIO_CORE_NODE_SUBSCRIBER_SYNC_H

#include "core/command/subscribers.h"
#include "core/map/agreement.h"

// The subscribers of a topic with a longer name are not counted.
#define SUBSCRIBER_SYNC_NAME_BYTES_MAX 1024

struct subscriber_source {
    uint64_t store_id;
    uint64_t incarnation;
    uint64_t number; // of its last message; 0 before the first
    bool has_gap;
};

struct subscriber_sync {
    const struct agreement *agreement; // borrowed
    struct subscribers *subscribers;   // borrowed
    struct buf changes;                // that have not been sent
    uint64_t number;                   // of the last message
    uint64_t sent_us;
    bool is_wanted;     // a member has asked for all counts
    uint64_t repeat_us; // they are not repeated before then
    struct subscriber_source sources[NODES_MAX + 1];
};

void subscriber_sync_init(struct subscriber_sync *sync, const struct agreement *agreement,
                          struct subscribers *subscribers);
void subscriber_sync_release(struct subscriber_sync *sync);

// Records and announces a change on this node.
void subscriber_sync_set(struct subscriber_sync *sync, struct effects *effects,
                         const struct topic_count *topic);

void subscriber_sync_on_message(struct subscriber_sync *sync, struct effects *effects,
                                const struct map_node *from, const struct message *message);
void subscriber_sync_on_map(struct subscriber_sync *sync);
void subscriber_sync_tick(struct subscriber_sync *sync, struct effects *effects);

#endif
