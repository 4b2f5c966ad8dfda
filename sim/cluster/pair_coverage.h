// Which pairs of choices and faults have met. Two faults meet if they take effect in one round, and
// any other pair if it occurs in one run.
#ifndef BRUSIO_SIM_CLUSTER_PAIR_COVERAGE_H
#define BRUSIO_SIM_CLUSTER_PAIR_COVERAGE_H

#include "sim/cluster/choices.h"
#include "sim/cluster/fault_plan.h"
#include <stdio.h>

// The choices, followed by the kinds of faults.
#define FEATURE_COUNT ((unsigned)CHOICE_COUNT + (unsigned)FAULT_KIND_COUNT)

struct pair_coverage {
    bool has_met[FEATURE_COUNT][FEATURE_COUNT];
};

// `faults` has a FAULT_KIND_BIT for each kind that took effect in one round.
void pair_coverage_add(struct pair_coverage *coverage, const struct choices *choices,
                       uint64_t faults);

// Prints how many legal pairs have met, and with `lists_missing` the others. Returns their number.
unsigned pair_coverage_print(const struct pair_coverage *coverage, bool lists_missing, FILE *out);

#endif
