// Checks that a cluster keeps serving during one lasting fault (rules 49 to 51, and 73).
//
// The seed selects the cluster and the fault: one broken link, several broken links, one slow disk,
// slow links to one node, or the loss of a zone. A client writes through every node.
// The run passes if
//  1. writes pause only at the start of the fault, for a bounded time;
//  2. from then on the set of live nodes does not change, every live node with a lease completes
//     writes quickly, and every other running node completes or refuses them quickly;
//  3. all nodes return after the fault, and the history of a concurrent workload is linearizable.
#ifndef BRUSIO_SIM_RUNS_LIVENESS_RUN_H
#define BRUSIO_SIM_RUNS_LIVENESS_RUN_H

#include <stdbool.h>
#include <stdint.h>

struct liveness_result {
    const char *fault;   // a static string that names the kind of fault
    uint64_t pause_us;   // from the start of the fault to the end of the last slow or failed write
    char violation[256]; // empty if the run passed
};

void liveness_run(uint64_t seed, bool traces, struct liveness_result *out);

#endif
