// Helpers for tests in which a node's disk changes records silently.
#ifndef BRUSIO_TESTS_CORE_STRONG_DAMAGE_BENCH_H
#define BRUSIO_TESTS_CORE_STRONG_DAMAGE_BENCH_H

#include "scenario.h"

// Returns a shard bench whose replicas have KEY with the value "1", and OTHER with "2".
struct strong_bench *damage_bench_new(void);

void damage_corrupt(struct strong_bench *bench, node_id id, const char *key);
void damage_drop(struct strong_bench *bench, node_id id, const char *key);

// Gives the key the value "old", in a version below that of every write.
void damage_revert(struct strong_bench *bench, node_id id, const char *key);

// Removes the pairs of STORE_META whose keys start with `prefix`.
void damage_drop_notes(struct strong_bench *bench, node_id id, const char *prefix);

// Restarts a node without its digests, as after an upgrade. It gets no map.
void damage_forget_digests(struct strong_bench *bench, node_id id);

// Runs the bench for as long as checks, repairs and catch-ups need.
void damage_settle(struct strong_bench *bench);

void damage_start_scrub(struct strong_bench *bench, node_id id);

const struct integrity *damage_of(const struct strong_bench *bench, node_id id);

// Delivers a map in which P, B and Q should have all slots.
void damage_map(struct strong_bench *bench, node_set live, node_set in_sync, node_set learners,
                node_id primary);

#endif
