// A file system snapshot of a node's two stores. A zeroed struct is empty.
#ifndef BRUSIO_SIM_PORTS_DISK_COPY_H
#define BRUSIO_SIM_PORTS_DISK_COPY_H

#include "sim/ports/store_sim.h"

struct disk_copy {
    struct pairs data[STORE_TABLE_COUNT];
    struct pairs voter[STORE_TABLE_COUNT];
};

// `copy` must be empty. The stores may be open.
void disk_copy_take(struct disk_copy *copy, const struct store_sim *data,
                    const struct store_sim *voter);

// Replaces the contents of two closed stores, and leaves `copy` empty.
void disk_copy_restore(struct disk_copy *copy, struct store_sim *data, struct store_sim *voter);

// Leaves `copy` empty.
void disk_copy_release(struct disk_copy *copy);

#endif
