// The cluster event log, which this node derives by comparing successive cluster maps.
//
// Each update records the nodes and keyspaces that differ from the previous cluster map. A change
// that is reverted between two updates is not recorded. The last EVENT_LOG_MAX events are kept, in
// memory only.
#ifndef BRUSIO_FRONT_STATUS_EVENT_LOG_H
#define BRUSIO_FRONT_STATUS_EVENT_LOG_H

#include "core/map/shares.h"

#define EVENT_LOG_MAX 512u
#define CLUSTER_EVENT_TEXT_BYTES 192

enum cluster_event_kind {
    CLUSTER_EVENT_STARTED, // this node started, and its log began
    CLUSTER_EVENT_JOINED,
    CLUSTER_EVENT_LEAVING,
    CLUSTER_EVENT_REMOVED,
    CLUSTER_EVENT_DOWN,
    CLUSTER_EVENT_REPLACED,
    CLUSTER_EVENT_UP,
    CLUSTER_EVENT_FAILED,
    CLUSTER_EVENT_RECOVERED,
    CLUSTER_EVENT_IN_SYNC,
    CLUSTER_EVENT_KEYSPACE_CREATED,
    CLUSTER_EVENT_KEYSPACE_CHANGED,
    CLUSTER_EVENT_KEYSPACE_DELETED,
    CLUSTER_EVENT_LEASE_CHANGED,
    CLUSTER_EVENT_TIME_LIMIT_CHANGED,
    CLUSTER_EVENT_RESTARTED,
    CLUSTER_EVENT_VOTERS_CHANGED,
    CLUSTER_EVENT_ZONE_CHANGED,
    CLUSTER_EVENT_PRIMARY_CHANGED,
    CLUSTER_EVENT_KIND_COUNT
};

struct cluster_event {
    uint64_t number; // consecutive, starting at 1
    uint64_t time_ms;
    bool is_late; // the event may have happened long before `time_ms`, when this node learned of it
    enum cluster_event_kind kind;
    node_id node; // NODE_NONE if the event is not about a node
    char text[CLUSTER_EVENT_TEXT_BYTES];
};

// A node's state in the cluster map of the last update.
struct event_log_node {
    uint64_t store_id; // 0 if no node has this id
    uint64_t incarnation;
    char zone[ZONE_BYTES_MAX + 1];
    enum node_state state;
    bool leaving;
    bool replaced;
    uint64_t since_ms; // when the node entered `state`, or when the log began
};

struct event_log {
    uint64_t epoch; // epoch of the last cluster map seen; 0 before the first update
    struct event_log_node nodes[NODES_MAX + 1];
    struct keyspace keyspaces[KEYSPACES_MAX]; // in the same order as in the cluster map
    node_set primaries[KEYSPACES_MAX]; // of `keyspaces`; the last ones, if a keyspace has none now
    unsigned keyspace_count;
    struct optimistic_keyspace optimistic[OPTIMISTIC_MAX];
    unsigned optimistic_count;
    uint32_t next_keyspace_id;
    uint32_t lease_ms;
    uint32_t time_limit_ms;
    node_set voters;
    bool had_lease; // at any update
    struct shares shares;
    // The number of slot replicas whose data still has to be copied to live nodes, and the peak of
    // that number since it was last 0. Together they give the progress of the copying.
    uint64_t moves_left;
    uint64_t moves_most;
    uint64_t last; // the number of the newest event
    struct cluster_event events[EVENT_LOG_MAX];
};

// Records the differences between `map` and the previous cluster map. Does nothing if the epoch is
// unchanged. `self` is this node's id. Events are late if this node has no lease because it has
// just started or is marked as down.
void event_log_update(struct event_log *event_log, const struct cluster_map *map, node_id self,
                      bool has_lease, uint64_t wall_ms);

// Returns the event with this number, or NULL if the log does not hold it. The pointer is valid
// until the next update.
const struct cluster_event *event_log_get(const struct event_log *event_log, uint64_t number);

// Returns a clause that explains why a node was marked as down, such as "its disk is slow".
const char *down_reason_text(enum down_reason reason);

// Returns the name that the HTTP API uses for `kind`.
const char *cluster_event_kind_name(enum cluster_event_kind kind);

#endif
