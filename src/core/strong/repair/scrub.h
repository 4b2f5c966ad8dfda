// The scrub, which reads the whole data store in the background to find damage (rule 63).
//
// A scrub checks the records of every slot, then the indexes, then the checksums of all other
// tables. It ends when the replicas have been compared and the possible repairs are finished.
//
// One begins soon after the node starts, once a day, and whenever another member goes down or
// begins to catch up, because this node's copy then matters more.
#ifndef BRUSIO_CORE_STRONG_REPAIR_SCRUB_H
#define BRUSIO_CORE_STRONG_REPAIR_SCRUB_H

#include "core/strong/catch_up/catch_up.h"
#include "core/strong/repair/index_check.h"
#include "core/strong/repair/table_check.h"

enum scrub_phase { SCRUB_IDLE, SCRUB_RECORDS, SCRUB_INDEXES, SCRUB_TABLES, SCRUB_REPAIRS };

struct scrub {
    struct catch_up *catch_up;
    enum scrub_phase phase;
    bool is_urgent;         // it runs at full speed
    bool awaits_optimistic; // the node must check its optimistic keyspaces, and then clear this
    uint64_t began_us;
    uint64_t next_us; // when the next scrub is due; 0 before the first cluster map
    node_set absent;  // the members that are down or catching up

    uint32_t keyspace;
    unsigned first_window; // is random, so that frequent restarts do not leave slots unchecked
    unsigned windows;      // the finished windows of the keyspace
    unsigned units;        // the finished part of the scrub, for its progress
    struct index_check indexes;
    struct table_check tables;
    uint64_t paced_us; // the work so far uses up the time until then
};

// `catch_up` is borrowed until scrub_release.
void scrub_init(struct scrub *scrub, struct catch_up *catch_up);
void scrub_release(struct scrub *scrub);
void scrub_on_map(struct scrub *scrub, struct effects *effects);

// Begins a scrub at full speed, in place of the one that is running.
void scrub_start(struct scrub *scrub, struct effects *effects);
void scrub_continue(struct scrub *scrub, struct effects *effects);

#endif
