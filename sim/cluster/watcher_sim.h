// Follows the change feed of a simulated node from its start until it dies.
//
// It reports a violation if the feed delivers an older version of a key after a newer one, or if
// the last version in the feed differs from the node's final version.
#ifndef BRUSIO_SIM_CLUSTER_WATCHER_SIM_H
#define BRUSIO_SIM_CLUSTER_WATCHER_SIM_H

#include "model/stamp.h"

#define WATCHER_KEYS_MAX 32u // the watcher ignores keys beyond this number

struct sim_node;
struct reply;

struct watched_key {
    uint64_t hash;
    struct stamp stamp; // the latest version in the change feed
    bool is_gone;
};

// A zeroed watcher has seen no changes.
struct watcher_sim {
    uint64_t told;
    unsigned count;
    struct watched_key keys[WATCHER_KEYS_MAX];
};

// Reads the new entries of the node's change feed. Must be called after each step of a live node.
void watcher_sim_look(struct sim_node *node);

// Reports a violation if the change feed's last version of `key` differs from the node's stored
// version, which `stamp` and `is_gone` describe. The node must be idle.
void watcher_sim_compare(struct sim_node *node, const char *key, struct stamp stamp, bool is_gone);

#endif
