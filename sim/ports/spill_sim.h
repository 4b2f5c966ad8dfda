// Spill files in memory, on a disk that never fills.
#ifndef BRUSIO_SIM_PORTS_SPILL_SIM_H
#define BRUSIO_SIM_PORTS_SPILL_SIM_H

#include "port/spill.h"

extern const struct spill_ops spill_sim_ops;

#endif
