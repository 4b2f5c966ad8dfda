// A simulated data directory (port/rebuild.h). It tracks which store is in which place, but holds
// no data.
//
// Invariants (checked)
//  1. No store is overwritten, and only one in PLACE_NEW or PLACE_REPLACED is deleted.
//  2. A store with the only copy of some data never reaches PLACE_REPLACED.
#ifndef BRUSIO_SIM_PORTS_DIRECTORY_SIM_H
#define BRUSIO_SIM_PORTS_DIRECTORY_SIM_H

#include "port/rebuild.h"

struct placed_store {
    unsigned id; // counts from 1; 0 if the place is vacant
    bool has_only_copy;
    bool flags[STORE_FLAG_COUNT];
};

struct directory_sim {
    struct placed_store places[PLACE_COUNT];
    unsigned last_id;
    unsigned kept_count;
    uint64_t changes_left; // all further changes fail, as if the process had been killed
};

// Returns a directory with a store in PLACE_CURRENT, and no limit on the changes.
struct directory_sim directory_sim_make(void);

// The result borrows `directory`.
struct rebuild_directory directory_sim_port(struct directory_sim *directory);

#endif
