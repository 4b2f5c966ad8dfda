// Reduces the traffic of replicas that do not change.
//
// After several anti-entropy sessions in a row have found no difference, a replica is idle and
// skips most of its sessions. Instead, the node sends one probe per anti-entropy interval for all
// of its idle replicas together. A probe is an empty rumor, which every release answers. Both sides
// of a probe open sessions for the replicas that have changed since their previous probe.
//
// Guarantees
//  1. Rumors are never delayed, and any change of a replica restores its configured interval.
//  2. A write that the rumors did not deliver is fetched at the next probe of a node that has it.
//  3. An idle replica still opens a session every IDLE_INTERVALS_MAX intervals, and runs its audits
//     on time. Convergence therefore does not depend on probes (rule R5).
//  4. A replica whose interval is longer than the default keeps exactly that interval: it neither
//     backs off nor opens sessions because of a probe.
#ifndef BRUSIO_CORE_GOSSIP_IDLE_H
#define BRUSIO_CORE_GOSSIP_IDLE_H

#include "core/gossip/replica.h"

#define IDLE_INTERVALS_MAX 256u

// Returns whether the replica may skip anti-entropy sessions while it is idle. A replica whose
// configured interval is longer than the default never does (guarantee 4 above).
bool idle_applies_to(const struct replica *replica);

// Returns whether the replica skips the anti-entropy session that is due, because the replica is
// idle. In that case, sends a probe (a cheap check for changes on a peer) if one is due. Call it
// once per anti-entropy interval.
bool idle_skips_session(struct gossip *gossip, struct effects *effects, struct replica *replica);

// Updates a replica's idle state with the outcome of an anti-entropy session that has ended or was
// dropped.
void idle_on_session(struct gossip *gossip, const struct session *session);

// Returns whether to skip the periodic hello (peer discovery) message to `peer`. Most of these
// messages are skipped while all replicas are idle.
bool idle_skips_hello(struct gossip *gossip, const struct peer *peer);

// Returns the sequence number of the replica's latest change. One counter numbers the changes of
// all replicas on this node, so a higher number means a more recent change.
uint64_t idle_last_change(struct gossip *gossip, struct replica *replica);

#endif
