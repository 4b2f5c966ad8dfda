// Helpers for tests of transactions: three replicas of a single-primary keyspace.
#ifndef BRUSIO_TESTS_CORE_STRONG_GROUP_BENCH_H
#define BRUSIO_TESTS_CORE_STRONG_GROUP_BENCH_H

#include "strong_bench.h"

enum { P = 1, B = 2, Q = 3 };

#define ALL (node_bit(P) | node_bit(B) | node_bit(Q))

// Creates the next map and delivers it to the live nodes.
void group_next_map(struct strong_bench *bench, node_set live, node_set in_sync, node_id primary);

// Sends P a transaction that sets ONE and TWO to `value`.
uint64_t group_put_both(struct strong_bench *bench, const char *value);

#endif
