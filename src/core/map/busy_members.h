// Which members have recently been busy with long work (rule 56). Timeouts wait for a busy member.
// Being busy grants nothing: a member that cannot renew its lease still loses it.
#ifndef BRUSIO_CORE_MAP_BUSY_MEMBERS_H
#define BRUSIO_CORE_MAP_BUSY_MEMBERS_H

#include "model/cluster_map.h"

// The `cause` of a BUSY message.
enum busy_cause {
    BUSY_LONG_TURN,  // the sender reads no messages
    BUSY_BACKLOG,    // its requests wait for their turn or for the disk
    BUSY_WRITE_STALL // its writes wait for a flush
};

struct busy_members {
    // When each member, including this node, was last known to be in a long turn of its event loop.
    uint64_t turn_us[NODES_MAX + 1];
    uint64_t any_turn_us; // the latest of those times
    // When each member was last known to delay acknowledgments, by a long turn or a write stall.
    uint64_t stall_us[NODES_MAX + 1];
    // When each member was last known to delay requests, for any cause.
    uint64_t delay_us[NODES_MAX + 1];
    uint64_t any_delay_us;
    node_set hung_disks; // being busy does not explain the late acknowledgments of these members
};

// Returns the interval between two BUSY messages. A turn that lasts this long is a long turn.
static inline uint64_t busy_interval_us(const struct cluster_map *map)
{
    enum { INTERVAL_US = 100 * 1000 };
    return map->lease_ms < LEASE_MS_DEFAULT ? cluster_map_paced_us(map, INTERVAL_US) : INTERVAL_US;
}

// Returns for how long one turn sends BUSY. It leaves time to commit a transaction that has used
// the whole time limit, and lets the cluster replace a node that loops forever.
static inline uint64_t busy_turn_max_us(const struct cluster_map *map)
{
    enum { TIME_LIMITS = 3, EXTRA_MS = 20 * 1000 };
    return (TIME_LIMITS * (uint64_t)cluster_map_time_limit_ms(map) + EXTRA_MS) * 1000;
}

// Returns the start of a timeout that began at `since_us`, but waits for a member that was last
// busy at `busy_us`. It waits for at most `wait_max_us`.
static inline uint64_t busy_excuse_us(uint64_t since_us, uint64_t busy_us, uint64_t wait_max_us)
{
    uint64_t last_us = since_us + wait_max_us;
    if (busy_us <= since_us)
        return since_us;
    return busy_us < last_us ? busy_us : last_us;
}

#endif
