// A reading of the cluster time (rule 54).
#ifndef BRUSIO_MODEL_CLUSTER_TIME_H
#define BRUSIO_MODEL_CLUSTER_TIME_H

#include <stdbool.h>
#include <stdint.h>

struct cluster_time {
    uint64_t now_ms;   // UTC; records expire by this time. 0 if it is not known.
    uint64_t doubt_ms; // how much later it may be, while no majority of the clocks agrees
    bool is_pending;   // the node has not read enough clocks yet, so requests must wait
};

#endif
