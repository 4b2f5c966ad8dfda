// Scrubs a healed cluster, and checks that every record with an intact copy is repaired. Meanwhile,
// a client writes more often than once per round trip. A repair that fetches its records again
// after each write would therefore never end.
#ifndef BRUSIO_SIM_RUNS_REPAIR_CHECK_H
#define BRUSIO_SIM_RUNS_REPAIR_CHECK_H

#include "sim/faults/faults.h"

void repair_check_run(const struct faults *faults);

#endif
