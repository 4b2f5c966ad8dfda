// Helpers for tests of batch replication. The bench has four nodes and a single-primary keyspace on
// P, B and Q. The node J starts as a mere gateway, and can become a learner.
#ifndef BRUSIO_TESTS_CORE_STRONG_SHARD_BENCH_H
#define BRUSIO_TESTS_CORE_STRONG_SHARD_BENCH_H

#include "group_bench.h"

enum { J = 4, PROBE_US = 60 * 1000 };

#define EVERYONE (ALL | node_bit(J))

struct strong_bench *shard_bench_new(void);

// Creates the next map with J as a learner, and delivers it to the live nodes.
void shard_join_map(struct strong_bench *bench, node_set live, node_set in_sync, node_id primary,
                    uint64_t join_epoch);

// Returns a copy of a write with the next request number of the gateway J.
struct request shard_numbered(struct strong_bench *bench, struct request request);
// Returns the bench's blocking pop of `key` (strong_bench.c).
struct request shard_pop(struct strong_bench *bench, const char *key, uint32_t wait_ms);

// Reads a key on a node, runs the bench, and returns whether the key has the value. NULL means
// absent.
bool shard_reads(struct strong_bench *bench, node_id id, const char *key, const char *value);

// Makes a node's writes durable, and delivers what it then sends to `to`.
void shard_acknowledge(struct strong_bench *bench, node_id id, node_id to);

#endif
