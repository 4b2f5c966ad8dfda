// The values of simulated notes. An original value is the number of its write, which also serves as
// its time.
#ifndef BRUSIO_SIM_GOSSIP_GUEST_VALUE_H
#define BRUSIO_SIM_GOSSIP_GUEST_VALUE_H

#include "core/guest/recovery/guest_copy.h"

// A restored or copied value, which names its source.
struct guest_value_copy {
    uint64_t number;
    uint64_t space;
    struct dot dot;
};

extern const struct guest_value_rules guest_value_rules;

#endif
