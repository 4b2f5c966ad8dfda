// A node withdraws from its Redis clients when it cannot serve them and other nodes probably can.
// Client libraries do not try another node after an error, but they do after a closed connection.
//
// Guarantees
//  1. A node withdraws only after it has been unable to serve for 0.3 lease periods, and only if
//     the cluster has marked it as down or the voters that it cannot reach could form a quorum. A
//     failover of another node therefore never causes a withdrawal. A node that is about to
//     rejoin, such as after a pause, waits for 3 lease periods.
//  2. A withdrawn node cancels its clients' pending commands, closes their connections, and refuses
//     new connections. It returns as soon as it serves again.
//  3. A node that stores an optimistic database keeps accepting connections, and keeps those that
//     have selected such a database. It closes any other connection when a command on it fails.
//  4. A stopping node withdraws as soon as it has handed over and its writes have their replies.
#ifndef BRUSIO_FRONT_RESP_DISPATCH_WITHDRAWAL_H
#define BRUSIO_FRONT_RESP_DISPATCH_WITHDRAWAL_H

#include "model/node_set.h"

#include <stdbool.h>
#include <stdint.h>

struct client;
struct resp;

struct withdrawal {
    uint64_t pauses;    // the count of process pauses when `resp->stalled_us` was last checked
    uint64_t needed_us; // when other nodes last seemed able to serve sooner
    bool refuses_connections;
    node_set awaited_learners; // of the slots that have too few live replicas
    uint64_t fetched_bytes;    // the sum that those learners have last reported
};

// Withdraws or returns, according to the node's state. Call it periodically.
void withdrawal_update(struct resp *resp);
// Returns true if the client's next command must not start, because the node expects to serve again
// soon. The client is then delayed, or dismissed if it has given up.
bool withdrawal_holds_command(struct client *client);
// Updates `resp->degraded_us`. Call it for each new cluster map.
void withdrawal_on_map(struct resp *resp);

#endif
