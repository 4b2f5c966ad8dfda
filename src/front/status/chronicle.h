// What happened to the cluster, as this node saw it by its maps, with times.
//
// Promise: every difference between two maps that were looked at is told in one event for each node
// or keyspace; the last CHRONICLE_MAX are kept, in memory alone. What came and went between two
// looks is not seen.
#ifndef BRUSIO_FRONT_STATUS_CHRONICLE_H
#define BRUSIO_FRONT_STATUS_CHRONICLE_H

#include "core/map/shares.h"

#define CHRONICLE_MAX 512u
#define CHRONICLE_TEXT_BYTES 192

enum chronicle_kind {
    CHRONICLE_STARTED, // this node, with this chronicle
    CHRONICLE_JOINED,
    CHRONICLE_LEAVING,
    CHRONICLE_REMOVED,
    CHRONICLE_DOWN,
    CHRONICLE_REPLACED,
    CHRONICLE_UP,
    CHRONICLE_FAILED,
    CHRONICLE_RECOVERED,
    CHRONICLE_IN_SYNC,
    CHRONICLE_KEYSPACE_MADE,
    CHRONICLE_KEYSPACE_CHANGED,
    CHRONICLE_KEYSPACE_DELETED,
    CHRONICLE_LEASE_CHANGED,
    CHRONICLE_KIND_COUNT
};

struct chronicle_event {
    uint64_t number; // from 1
    uint64_t time_ms;
    enum chronicle_kind kind;
    node_id node; // NODE_NONE: it is of no node
    char text[CHRONICLE_TEXT_BYTES];
};

// A node of the map that was looked at last.
struct chronicle_node {
    uint64_t store_id; // 0: there is none
    enum node_state state;
    bool leaving;
    bool replaced;
    uint64_t since_ms; // it is so; when this process began to look, at the earliest
};

struct chronicle {
    uint64_t epoch; // 0: none was looked at
    struct chronicle_node nodes[NODES_MAX + 1];
    struct keyspace keyspaces[KEYSPACES_MAX]; // by index
    unsigned keyspace_count;
    struct optimistic_keyspace optimistic[OPTIMISTIC_MAX];
    unsigned optimistic_count;
    uint32_t next_keyspace_id;
    uint32_t lease_ms;
    struct shares shares;
    // Slots that nodes which are up wait for, and the most that these were since there were none.
    uint64_t moves_left;
    uint64_t moves_most;
    uint64_t last; // the number of the newest event
    struct chronicle_event events[CHRONICLE_MAX];
};

// Looks at the map, which `self` does; does nothing if it is the one that was looked at last.
void chronicle_look(struct chronicle *chronicle, const struct cluster_map *map, node_id self,
                    uint64_t wall_ms);

// The event of this number; NULL when it is not kept. Borrowed until the next look.
const struct chronicle_event *chronicle_event(const struct chronicle *chronicle, uint64_t number);

// A short stable name.
const char *chronicle_kind_name(enum chronicle_kind kind);

#endif
