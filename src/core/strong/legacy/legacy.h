// The replication protocol of releases before LEVEL_SHARDS, which replicates each key by itself.
//
// A node runs this protocol only during a rolling upgrade, while some member still has an older
// release. A new cluster never runs it. The folder can be deleted as soon as upgrades from those
// releases may require a full restart, because the code that opens their data directories is
// outside of it (intents.h, repeats.h, leftovers.c). docs/internals/legacy.md states the protocol's
// rules.
//
// Each function implements the function of strong.h that has the same suffix, unless it has a
// comment.
#ifndef BRUSIO_CORE_STRONG_LEGACY_LEGACY_H
#define BRUSIO_CORE_STRONG_LEGACY_LEGACY_H

#include "core/strong/strong.h"

WARN_UNUSED enum err legacy_init(struct strong *strong, uint64_t now_us);
void legacy_release(struct strong *strong);

// Handle a new cluster map in two steps. legacy_revise adjusts the uncommitted writes to this
// node's new roles. legacy_begin_epoch then starts primary recovery and catch-up.
void legacy_revise(struct strong *strong, struct effects *effects);
void legacy_begin_epoch(struct strong *strong, struct effects *effects);

// Switches to the current replication protocol. It is called instead of legacy_revise for the first
// cluster map with the cluster version LEVEL_SHARDS. Hands over the uncommitted records, sets
// `is_sharded`, and frees the legacy protocol's state.
void legacy_upgrade(struct strong *strong, struct effects *effects);

void legacy_request(struct strong *strong, struct effects *effects, uint64_t handle,
                    const struct request *request);
void legacy_give_back(struct strong *strong, struct effects *effects);
bool legacy_leaves_read(const struct strong *strong, const struct request *request);
void legacy_on_message(struct strong *strong, struct effects *effects, node_id from,
                       const struct message *message);
void legacy_on_durable(struct strong *strong, struct effects *effects, uint64_t token);
void legacy_tick(struct strong *strong, struct effects *effects);
void legacy_wants(const struct strong *strong, struct wants *out);
void legacy_invariants(const struct strong *strong);

// Returns whether the key has a record that is not known to be committed.
bool legacy_is_in_flight(const struct strong *strong, uint32_t keyspace, struct slice key);

// Returns whether this node can stop cleanly, because neither it nor its replicas regard any of its
// writes as uncommitted. If not, and `may_ask` is true, it asks those nodes again.
bool legacy_is_drained(struct strong *strong, struct effects *effects, bool may_ask);

// Removes a slot's tombstones, or all of its records. Returns false after a read error.
bool legacy_sweep_slot(struct strong *strong, struct effects *effects, uint32_t keyspace,
                       uint16_t slot, bool removes_all);

#endif
