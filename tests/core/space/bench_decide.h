// The primary of a first-wins keyspace, without its log.
#ifndef BRUSIO_TESTS_CORE_SPACE_BENCH_DECIDE_H
#define BRUSIO_TESTS_CORE_SPACE_BENCH_DECIDE_H

#include "space_bench.h"

// Starts a new term of a primary, which runs until it has nothing to decide or to forget.
void bench_decide(struct space_bench *bench, unsigned replica);

#endif
