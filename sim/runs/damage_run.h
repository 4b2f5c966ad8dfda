// Silently drops, reverts and corrupts stored records while clients write and nodes restart.
//
// The run fails in these cases (rules 60 to 64):
//  1. A read returns a wrong value, although the record fails its checksum or the node has marked
//     the slot as damaged.
//  2. After a scrub, any node lacks an acknowledged write of which an intact copy existed.
//  3. A key without an intact copy reads as anything but an error, or cannot be deleted.
#ifndef BRUSIO_SIM_RUNS_DAMAGE_RUN_H
#define BRUSIO_SIM_RUNS_DAMAGE_RUN_H

#include "sim/runs/scripted_run.h"

void damage_run(uint64_t seed, bool traces, struct scripted_result *out);

#endif
