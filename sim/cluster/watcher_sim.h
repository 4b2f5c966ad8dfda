// One who follows what a simulated node commits, from when it starts until it dies.
//
// Promise: it is a violation when a key's older version is told after a newer one, or when in the
// end the version that was told last is not the one that the node has.
#ifndef BRUSIO_SIM_CLUSTER_WATCHER_SIM_H
#define BRUSIO_SIM_CLUSTER_WATCHER_SIM_H

#include "model/stamp.h"

#define WATCHER_KEYS_MAX 32u // those past it are not looked at

struct sim_node;
struct reply;

struct watched_key {
    uint64_t hash;
    struct stamp stamp; // of the version that was told last
    bool is_gone;
};

// Zeroed: nothing was told.
struct watcher_sim {
    uint64_t told;
    unsigned count;
    struct watched_key keys[WATCHER_KEYS_MAX];
};

// To be called after each step of a node that lives.
void watcher_sim_look(struct sim_node *node);

// What the node, at rest, has of a key.
void watcher_sim_compare(struct sim_node *node, const char *key, struct stamp stamp, bool is_gone);

#endif
