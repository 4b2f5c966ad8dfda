// Reports the progress of a long range of seeds on standard error, so that standard output stays
// deterministic.
#ifndef BRUSIO_SIM_MAIN_SIM_PROGRESS_H
#define BRUSIO_SIM_MAIN_SIM_PROGRESS_H

#include <stdint.h>

// Counts one finished seed of the range from `first` to `last`, and prints a line now and then.
void sim_progress_count(uint64_t first, uint64_t last);

#endif
