// Predicts the result of a change to the cluster without making it.
//
// The prediction is a pure function of the current cluster map. It assumes that all data moves
// between live nodes complete and that nothing else changes in the meantime.
#ifndef BRUSIO_CORE_MAP_DRY_RUN_H
#define BRUSIO_CORE_MAP_DRY_RUN_H

#include "core/map/next_map.h"

struct dry_run {
    struct cluster_map map; // the predicted cluster map; free it with cluster_map_release
    uint64_t moves;         // slot replicas to create, besides those already in progress
};

// Predicts the cluster map after `change`, or after adding one node if `change` is NULL. `change`
// must pass next_map_check_change, a new node needs a free ID, and `out` must be empty.
void dry_run_compute(const struct cluster_map *map, const struct change *change,
                     struct dry_run *out);

#endif
