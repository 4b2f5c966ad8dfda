// Checks what a peer of an optimistic keyspace claims about operations (rule R15).
#ifndef BRUSIO_SIM_CHECK_STABILITY_CHECK_H
#define BRUSIO_SIM_CHECK_STABILITY_CHECK_H

#include "core/space/space.h"
#include "sim/check/epidemic_oracle.h"
#include "sim/ports/store_sim.h"

// Returns whether the version vector on the disk has the operation.
bool stability_check_is_stored(const struct store_sim *disk, uint64_t space, struct dot dot);

// Must be called when a peer starts. A primary that crashed just after it stored a stability record
// can send that record before it has updated its own stable set. It must have stored the operations
// that the record confirms. Returns a description of the violation, or NULL.
const char *stability_check_start(struct epidemic_oracle *oracle, const struct space *space,
                                  const struct store_sim *disk, struct slice stored_record);

// Must be called after each change of a replica. The first peer that calls an operation stable must
// have stored it. The horizon, under which tombstones are removed, may have only operations that
// are older than the retention period. Returns a description of the violation, or NULL.
const char *stability_check_step(struct epidemic_oracle *oracle, const struct space *space,
                                 const struct store_sim *disk, uint64_t retention_ms,
                                 uint64_t now_us);

#endif
