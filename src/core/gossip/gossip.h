// Optimistic replication at one peer: all its keyspaces, whom it knows, rumors, sessions,
// stability.
//
// Promise
//  1. A write is answered once it is durable here, and never waits for anybody else.
//  2. As long as peers meet now and then, directly or through others, all come to know the same,
//     and then show the same (docs/internals/optimistic.md).
//  3. What goes out is bounded: GOSSIP_SESSIONS_MAX sessions, and the bytes per second that the
//     configuration names.
//
// Invariants
//  1. Each replica's space, and each session's, is one of the list.
//  2. A reply is given for each request exactly once.
//  3. No replica's clock is earlier than `wake_us`.
//
// Pure: time, messages, completions and requests come in; effects go out. It does not know the
// cluster map: its owner says who is a member, which keyspaces there are and who their primary is.
#ifndef BRUSIO_CORE_GOSSIP_GOSSIP_H
#define BRUSIO_CORE_GOSSIP_GOSSIP_H

#include "core/gossip/answers.h"
#include "core/gossip/hello.h"
#include "core/gossip/late.h"
#include "core/gossip/nearby.h"
#include "core/gossip/parting.h"
#include "core/gossip/publishing.h"
#include "core/gossip/replica.h"
#include "core/gossip/sessions.h"

// Borrows the configuration's text and the store.
void gossip_init(struct gossip *gossip, const struct gossip_config *config,
                 const struct store *store);
void gossip_release(struct gossip *gossip);

// Takes part in a keyspace (or channel of one) from now on. ERR_EXISTS; ERR_BUSY while it is being
// left; ERR_FULL past GOSSIP_REPLICAS_MAX; ERR_INVALID for a channel's name that is too long;
// ERR_CORRUPT, ERR_IO, ERR_VERSION of the store.
WARN_UNUSED enum err gossip_join(struct gossip *gossip, uint64_t id, uint32_t keyspace,
                                 struct slice channel, const struct replica_setting *setting,
                                 uint64_t now_us);
// Takes part no more, and removes what the store has of it, bit by bit (rule R17); on_left tells
// when that is done. ERR_NOT_FOUND; ERR_RETRY while no member is known to have all that was
// written here: a session with one that began after the last write must have come to its end, in
// this run. (Other peers may leave as well.)
WARN_UNUSED enum err gossip_leave(struct gossip *gossip, uint64_t id);
// The same without asking: what an earlier run began.
void gossip_leave_on(struct gossip *gossip, uint64_t id);

// The same of a keyspace that was deleted, whoever has what: nothing stays, not even a clock.
void gossip_drop(struct gossip *gossip, uint64_t id);

// What the clock of this machine shows, UTC, of which the core has none; it counts on from there.
// As long as nobody says it, nothing expires. What readers see is judged by it, unless most peers'
// clocks disagree, and together with theirs when the primary removes what has expired (rule R16):
// never what is applied, kept or sent.
void gossip_tell_utc(struct gossip *gossip, uint64_t now_us, uint64_t utc_ms);

// At most so many bytes go out each second from now on; 0: no bound.
void gossip_set_rate(struct gossip *gossip, uint64_t bytes_per_s);

// --- events

void gossip_tick(struct gossip *gossip, struct effects *effects);
// The peer is to stop soon: parting_is_over tells when it may. For good: it was removed from the
// cluster, and its disk may be gone after that. Then a member has to have all that is here, however
// long it takes, and users and peers add nothing any more.
void gossip_part(struct gossip *gossip, struct effects *effects, bool for_good);
// Whether the message is one of these keyspaces: for all others it does nothing.
bool gossip_takes(enum message_kind kind);
void gossip_on_message(struct gossip *gossip, struct effects *effects, uint64_t peer,
                       const struct message *message);
void gossip_on_durable(struct gossip *gossip, struct effects *effects, uint64_t token);

// A read, put, delete, list, scan, export, import or exchange of a replica, answered through
// `effects`, now or once all that it speaks of is durable. Beside the errors of request_check and
// of the space: ERR_NOT_FOUND: not kept here, or the peer of `since` is not known; ERR_BUSY: too
// much waits already; ERR_UNAVAILABLE: nobody to exchange with. Of versions of one key, the
// greatest VERSIONS_LIVE_MAX are shown.
void gossip_request(struct gossip *gossip, struct effects *effects, uint64_t handle, uint64_t id,
                    const struct request *request);

// Operations that others are still told of, over all keyspaces.
size_t gossip_rumors(const struct gossip *gossip);

void gossip_invariants(const struct gossip *gossip);

#endif
