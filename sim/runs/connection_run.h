// Checks the invariants of a Redis connection (front/resp/connection/client.h) and of client-side
// caching while nodes crash, stop, pause and are cut off.
//
//  1. The commands of a pipeline take effect in order, and each gets its own reply.
//  2. No write succeeds behind a failed one, or if it arrived during a pause that outlasted the
//     lease.
//  3. Every pipeline ends, and the data agrees with its replies.
//  4. When the writes have ended, no client's cache is stale.
//  5. A node that was cut off accepts connections only once it serves.
//  6. A handover of the primary fails no command.
#ifndef BRUSIO_SIM_RUNS_CONNECTION_RUN_H
#define BRUSIO_SIM_RUNS_CONNECTION_RUN_H

#include "sim/runs/scripted_run.h"

void connection_run(uint64_t seed, bool traces, struct scripted_result *out);

#endif
