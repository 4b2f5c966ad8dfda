// The source of a snapshot whose store is in memory and has been checked.
#ifndef BRUSIO_TESTS_HOST_SNAPSHOT_SOURCE_H
#define BRUSIO_TESTS_HOST_SNAPSHOT_SOURCE_H

#include "host/snapshot.h"

#define SOURCE_OF(data)                                                                            \
    (&(struct snapshot_source){.background = &(struct background){.store = (data)},                \
                               .is_checked = true})

#endif
