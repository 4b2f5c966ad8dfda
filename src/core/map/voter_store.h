// What a node keeps in its voter store, which is always synced: who it is, the newest decided map,
// and what it promised and accepted for the next one.
//
// Promise: decoders are total; ERR_VERSION for a newer format, ERR_CORRUPT for bytes that no
// version wrote (every value carries a checksum).
#ifndef BRUSIO_CORE_MAP_VOTER_STORE_H
#define BRUSIO_CORE_MAP_VOTER_STORE_H

#include "core/effect/effects.h"
#include "core/map/voter_state.h"

// Returns whether the map is within CLUSTER_MAP_BYTES_MAX, which voter_store_put_map requires.
bool voter_store_can_hold(const struct cluster_map *map);

void voter_store_put_identity(struct effects *effects, const struct identity *identity);
void voter_store_put_map(struct effects *effects, const struct cluster_map *map);
void voter_store_put_acceptor(struct effects *effects, const struct acceptor_state *state);
void voter_store_put_copy_ages(struct effects *effects, const struct buf *record);

// Each reads one value; ERR_NOT_FOUND when it was never written.
WARN_UNUSED enum err voter_store_identity(const struct store *store, struct identity *out);
// Into `out`, which must be empty.
WARN_UNUSED enum err voter_store_map(const struct store *store, struct cluster_map *out);
// `out->accepted_map` borrows from the store, as store_ops.get says.
WARN_UNUSED enum err voter_store_acceptor(const struct store *store, struct acceptor_state *out);

// Appends the record of copy_ages.h to `out`, or nothing if it is missing or unreadable.
void voter_store_copy_ages(const struct store *store, struct buf *out);

#endif
