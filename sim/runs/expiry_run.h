// Checks the expiry of hash fields and of keys whose TTLs change (rule 40). Clients create groups
// of fields or single keys, extend and shorten their TTLs, and read them at every node, while nodes
// crash, stop and pause.
//
// Nothing may expire early or late, a group expires as a whole, and what one client has found
// expired is never read again. In the end, all records and index entries must disappear although
// nobody reads them.
#ifndef BRUSIO_SIM_RUNS_EXPIRY_RUN_H
#define BRUSIO_SIM_RUNS_EXPIRY_RUN_H

#include "sim/runs/scripted_run.h"

void expiry_run(uint64_t seed, bool traces, struct scripted_result *out);

#endif
