// Writes the files of a new data store from those of a damaged one. carry_over.h decides what the
// new store contains, and damaged_store.h renames and deletes the directories.
#ifndef BRUSIO_PROG_BRUSIOD_NEW_STORE_H
#define BRUSIO_PROG_BRUSIOD_NEW_STORE_H

#include "host/carry_over.h"

// All pointers are borrowed.
struct new_store_config {
    const char *source; // the directory of the damaged store
    const char *target; // an existing directory without a store
    uint64_t store_bytes_max;
    const struct cluster_map *map; // as in struct carry_over_config
    const struct map_node *self;
};

struct new_store_plan {
    uint64_t bytes; // the most disk space that the new store needs
    struct carry_over_result carried;
};

// Reads the damaged store, and returns what new_store_write would do.
struct new_store_plan new_store_measure(const struct new_store_config *config);

// Writes and syncs the new store, logs what is lost, and updates `plan`. Returns ERR_FULL before it
// writes anything if the disk has too little space.
WARN_UNUSED enum err new_store_write(const struct new_store_config *config,
                                     struct new_store_plan *plan, struct errmsg *detail);

#endif
