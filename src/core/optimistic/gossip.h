// Optimistic (eventually consistent) replication on one peer. This module manages the replicas, the
// peer list, rumors, anti-entropy sessions and stability records. A stability record lists the
// operations that the keyspace's primary has confirmed.
//
// Guarantees
//  1. A write is acknowledged only when it is durable locally. Any wait for another node has a time
//     limit (write_replies.h).
//  2. Peers that communicate occasionally, directly or through others, converge to the same
//     contents (docs/internals/optimistic).
//  3. Outgoing traffic is limited to GOSSIP_SESSIONS_MAX sessions and the configured bytes per
//     second. The copies for which clients wait count against that rate, but are not delayed.
//
// Invariants
//  1. Every session belongs to a replica in the replica list.
//  2. Every request gets exactly one reply.
//  3. No replica has a timer that is due before `wake_us`.
//
// This module is pure: it takes time, messages, store completions and requests, and produces
// effects. It does not read the cluster map. The caller tells it the members, the keyspaces and
// their primaries.
#ifndef BRUSIO_CORE_OPTIMISTIC_GOSSIP_H
#define BRUSIO_CORE_OPTIMISTIC_GOSSIP_H

#include "core/gossip/answers.h"
#include "core/gossip/deferred.h"
#include "core/gossip/hello.h"
#include "core/gossip/nearby.h"
#include "core/gossip/publishing.h"
#include "core/gossip/replica.h"
#include "core/gossip/sessions.h"
#include "core/optimistic/handover.h"

// The configuration's address string and the store must outlive `gossip`.
void gossip_init(struct gossip *gossip, const struct gossip_config *config,
                 const struct store *store);
void gossip_release(struct gossip *gossip);

// Starts replicating a keyspace or channel. Returns ERR_EXISTS if it is already replicated,
// ERR_BUSY while an earlier replica of it is being removed, ERR_FULL beyond GOSSIP_REPLICAS_MAX,
// ERR_INVALID if the channel name is too long, and ERR_CORRUPT, ERR_IO or ERR_VERSION for store
// errors.
WARN_UNUSED enum err gossip_join(struct gossip *gossip, uint64_t id, uint32_t keyspace,
                                 struct slice channel, const struct replica_setting *setting,
                                 uint64_t now_us);
// Stops replicating and removes the local data in batches (rule R17), then calls on_left. Returns
// ERR_NOT_FOUND for an unknown replica. Returns ERR_RETRY until a cluster member is known to have
// all local writes. For that, this process must complete an anti-entropy session with a member
// after the last write. A copy on a non-member peer is not enough, because that peer could
// unsubscribe too.
WARN_UNUSED enum err gossip_leave(struct gossip *gossip, uint64_t id);
// Like gossip_leave, but does not check that a member has all local writes. Used to resume a
// removal after a restart.
void gossip_leave_on(struct gossip *gossip, uint64_t id);

// Removes the replica of a deleted keyspace unconditionally, including its logical clock.
void gossip_drop(struct gossip *gossip, uint64_t id);

// Supplies the machine's UTC time, which this module then advances with the monotonic clock.
// Nothing expires before the first call. Reads use the time to hide expired versions. The
// keyspace's primary uses it, together with other peers' clocks, to decide when to delete them
// (rule R16). The time does not affect which operations are applied, stored or sent.
void gossip_tell_utc(struct gossip *gossip, uint64_t now_us, uint64_t utc_ms);

// Limits outgoing traffic to `bytes_per_s`. 0 means no limit.
void gossip_set_rate(struct gossip *gossip, uint64_t bytes_per_s);

// --- events

void gossip_tick(struct gossip *gossip, struct effects *effects);
// Prepares for shutdown; handover_is_over reports when this process may exit. `for_good` means that
// the node was removed from the cluster and its disk may be discarded. The node then refuses new
// writes and sessions, and waits without a timeout until a member has all of its data.
void gossip_part(struct gossip *gossip, struct effects *effects, bool for_good);
// Returns whether the message kind belongs to optimistic (eventually consistent) replication.
// gossip_on_message ignores all other kinds.
bool gossip_takes(enum message_kind kind);
void gossip_on_message(struct gossip *gossip, struct effects *effects, uint64_t peer,
                       const struct message *message);
void gossip_on_durable(struct gossip *gossip, struct effects *effects, uint64_t token);

// Handles a read, put, delete, list, scan, export, import or exchange on a replica. The reply is
// added to `effects`, immediately or once its data is durable. If a key has more than
// VERSIONS_LIVE_MAX concurrent versions, a read returns only the VERSIONS_LIVE_MAX with the highest
// version numbers.
//
// In addition to the errors of request_check and space.h, the reply can be ERR_NOT_FOUND (no such
// replica, or the `since` peer is unknown), ERR_BUSY (too many pending writes), ERR_UNAVAILABLE
// (no peer to exchange with) or ERR_CUT_OFF (OUTCOME_WAIT_ALWAYS, and no outcome is expected).
void gossip_request(struct gossip *gossip, struct effects *effects, uint64_t handle, uint64_t id,
                    const struct request *request);

// Returns the number of operations still being spread as rumors, in all keyspaces.
size_t gossip_rumors(const struct gossip *gossip);

void gossip_invariants(const struct gossip *gossip);

#endif
