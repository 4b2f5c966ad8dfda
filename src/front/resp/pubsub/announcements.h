// What the Redis servers of a cluster tell each other, every second and after each new cluster map:
// the address that Sentinel clients use, and when the receiver last failed to acknowledge a
// published message.
//
// A node cannot notice that a message never reached it, but the publisher's node does. That node
// repeats the report until it exits, so the report arrives as soon as the two are connected again.
// The receiver then disconnects the subscribers that may have missed the message.
//
// An announcement is a query (broker.h) that gets no answer. After its kind come the sender's
// incarnation, the time of the missed message on the sender's clock (or 0), the age of that message
// in microseconds, the length-prefixed addresses of the Redis and Sentinel ports, the flag
// `reports_replica`, and Sentinel's master with its epoch.
#ifndef BRUSIO_FRONT_RESP_PUBSUB_ANNOUNCEMENTS_H
#define BRUSIO_FRONT_RESP_PUBSUB_ANNOUNCEMENTS_H

#include "base/buf.h"
#include "model/cluster_map.h"

struct resp;

// The master that Sentinel names (topology/sentinel.h): the primary of database 0 in `epoch`.
struct master_choice {
    node_id node;
    uint64_t epoch; // 0 if there is no choice yet
};

struct announcement {
    uint64_t store_id; // of the sender; not encoded
    uint64_t incarnation;
    uint64_t missed_us;
    uint64_t missed_age_us;
    char address[ADDRESS_BYTES_MAX + 1]; // empty if the member has no standalone Redis port
    char sentinel_address[ADDRESS_BYTES_MAX + 1]; // empty if it has no Sentinel port
    // its standalone port reports the role of a replica, unless it is the master
    bool reports_replica;
    struct master_choice master; // the newest choice that the sender knows
};

// The encoding leaves out the query's kind. announcement_decode returns false if it is malformed.
void announcement_encode(struct buf *out, const struct announcement *announcement);
bool announcement_decode(struct cursor *in, struct announcement *out);

struct announcements {
    struct announcement own; // only the addresses, `reports_replica` and `master` are set
    uint64_t epoch;          // of the cluster map at the last announcement
    uint64_t due_us;
    // By node id: when the member last failed to acknowledge a message of this node, or 0.
    uint64_t missed_us[NODES_MAX + 1];
    struct announcement heard[NODES_MAX + 1]; // the latest, by node id
};

// Sends this node's announcements if they are due.
void announcements_send(struct resp *resp);

// Handles the announcement of member `from`. `in` is positioned after the kind.
void announcements_receive(struct resp *resp, node_id from, struct cursor *in);

// Records that the members in `nodes` may have missed a message that was published just now.
void announcements_note_missed(struct resp *resp, node_set nodes);

// Returns the member's latest announcement, which is empty if there is none. It is borrowed until
// the next one arrives.
const struct announcement *announcements_of(const struct resp *resp, node_id node);

#endif
