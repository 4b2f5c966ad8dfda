// Setup, timing and statistics for the cluster benchmarks.
#ifndef BRUSIO_BENCH_MEASURE_H
#define BRUSIO_BENCH_MEASURE_H

#include "base/err.h"

#include <stddef.h>
#include <stdint.h>

uint64_t now_ns(void);

// Creates the directory if needed. Installs signal handlers that only interrupt a wait for replies,
// so that the benchmark can stop its nodes before it exits. Fails with ERR_IO.
WARN_UNUSED enum err bench_begin(const char *directory, struct errmsg *detail);

// Sorts `numbers` and returns the median. `count` must be odd.
double median(double *numbers, size_t count);

#endif
