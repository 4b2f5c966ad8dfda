// The cluster's nodes as one of them describes them.
//
// Promise: what a server leaves out is zero, empty or absent, what it adds is ignored; only a list
// without valid node ids is an error.
#ifndef BRUSIO_CLI_CLIENT_NODE_LIST_H
#define BRUSIO_CLI_CLIENT_NODE_LIST_H

#include "cli/client/client.h"

enum {
    NODE_LIST_MAX = 1024,
    NODE_WORD_BYTES = 16,
    NODE_ADDRESS_BYTES = 256,
    NODE_WARNING_BYTES = 1024,
    NODE_TIME_BYTES = 32,
    NODE_NAME_BYTES = 64
};

struct node_entry {
    uint64_t id;
    bool alive;
    char state[NODE_WORD_BYTES];           // "up", "down", "failed"
    char address[NODE_ADDRESS_BYTES];      // host:port of its HTTP server
    char peer_address[NODE_ADDRESS_BYTES]; // host:port for other nodes
    bool leaving;                          // it is being removed
    bool replaced;                         // others took its place
    bool voter;
    bool has_slots;
    uint64_t slots_in_sync;
    uint64_t slots_joining;
    uint64_t slots_target;         // that it should hold
    uint64_t slots_awaited;        // of these, not in sync yet
    uint64_t slots_primary;        // whose writes it orders
    bool not_heard;                // for a while, by the node that answered
    char zone[NODE_NAME_BYTES];    // "" if it has none
    char version[NODE_NAME_BYTES]; // of its program; "" if unknown
    char damage[160];     // a description of the damage in its store; empty if there is none
    char catching_up[96]; // what it still lacks although it is up; empty if nothing
    uint64_t missing_space_bytes;
    bool has_slow_disk;
    bool is_disk_outlier;
    double disk_latency_s;
    double fsync_s;
    double ack_s;          // 0 if the node has not acknowledged a write recently
    uint64_t slow_links;   // like `broken_links`
    uint64_t broken_links; // bit i - 1 is set if it cannot exchange messages with node i
};

struct node_list {
    uint64_t epoch;
    uint64_t answered_by; // 0 when not told
    // The node that answered reaches no majority of the voters, and shows what it knew before.
    bool cut_off;
    bool roaming;  // it is not a member; `cut_off` is set too, because its view may be stale
    bool is_guest; // it is a guest peer, which does not know the state of the members
    bool guest_connected;
    char cut_off_since[NODE_TIME_BYTES]; // "" when not told
    bool is_halted;                      // after a missed rollback
    char warning[NODE_WARNING_BYTES];    // "" if there is none
    json_t *problems;                    // owned
    size_t count;
    struct node_entry *entries; // owned
};

void node_list_init(struct node_list *list);
void node_list_release(struct node_list *list);

// The answer of a node that is not cut off, if any endpoint has one; given to the caller.
WARN_UNUSED enum err node_list_ask(struct client *client, json_t **answer, struct errmsg *detail);

// Replaces what `list` held.
WARN_UNUSED enum err node_list_fetch(struct node_list *list, struct client *client,
                                     struct errmsg *detail);

// From the JSON of the answer.
WARN_UNUSED enum err node_list_decode(struct node_list *list, const json_t *answer,
                                      struct errmsg *detail);

// NULL when there is none.
const struct node_entry *node_list_find(const struct node_list *list, uint64_t id);
const struct node_entry *node_list_find_peer(const struct node_list *list,
                                             const char *peer_address);

bool node_entry_up(const struct node_entry *entry);

// Every node is up, and none has slots that are still being brought in sync.
bool node_list_all_up(const struct node_list *list);
bool node_list_settled(const struct node_list *list);

// Slots that nodes which are up have yet to be brought in sync with. Those of dead nodes do not
// count: they wait for the node, or for others to take its place.
uint64_t node_list_moves_left(const struct node_list *list);

// The operator's drill, and its end. ERR_ILLEGAL for a node that is down.
WARN_UNUSED enum err node_fail(struct client *client, uint64_t id, struct errmsg *detail);
WARN_UNUSED enum err node_recover(struct client *client, uint64_t id, struct errmsg *detail);

// Asks that a node be removed, which then goes on by itself. ERR_NOT_FOUND, ERR_ILLEGAL when nobody
// would be left.
WARN_UNUSED enum err node_remove(struct client *client, uint64_t id, struct errmsg *detail);

// Which nodes hold a key of a strong keyspace. `answer`, given to the caller, has "nodes", an
// array of ids.
WARN_UNUSED enum err nodes_for_key(struct client *client, const char *keyspace, struct slice key,
                                   json_t **answer, struct errmsg *detail);

// Returns whether any member that is not leaving is catching up.
bool node_list_is_catching_up(const struct node_list *list);

#endif
