// The background work that removes data: expired keys (housekeeping.h), keys beyond a size limit
// (eviction.h), slots that have moved away (sweep.h) and deleted keyspaces (clear.h). All of it
// runs in bounded steps.
#ifndef BRUSIO_CORE_STRONG_CLEANUP_CLEANUP_H
#define BRUSIO_CORE_STRONG_CLEANUP_CLEANUP_H

#include "core/strong/cleanup/successor_check.h"
#include "core/strong/execution/execution.h"

// Slots whose leftovers must be looked at: certificates, or data of slots that moved away.
struct sweep {
    uint32_t keyspace;
    struct slot_set slots;
    struct slot_set asked; // those that this round of successor checks has covered
};

struct cleanup {
    const struct local_node *local;
    struct storage *storage;
    struct replication *replication;
    struct execution *execution;
    struct housekeeping *housekeeping;
    struct list evictors; // eviction.h

    struct holding holdings[KEYSPACES_MAX]; // the slots of which this node may have data
    unsigned holding_count;
    struct sweep sweeps[KEYSPACES_MAX];
    unsigned sweep_count;
    uint64_t sweep_token; // all writes before the newest map are durable from this token on
    bool is_sweeping;     // `sweep_scan` is in the slots `swept`
    struct sweep swept;
    struct record_scan sweep_scan;
    uint64_t swept_us; // for background_yields
    struct successor_check successor_check;
    uint64_t ask_again_us; // when the next round of successor checks begins

    bool clears;          // there may be data of deleted keyspaces
    uint64_t clear_token; // the last removal of such data is durable from this token on
    bool is_clearing;     // `clear_scan` is in this keyspace and this place (clear.c)
    uint32_t cleared_keyspace;
    unsigned cleared_place;
    struct table_scan clear_scan;
    uint64_t cleared_us; // for background_yields
};

// The arguments are borrowed until cleanup_release, which must be called after an error too.
void cleanup_init(struct cleanup *cleanup, struct execution *execution, struct catch_up *catch_up);
void cleanup_release(struct cleanup *cleanup);

#endif
