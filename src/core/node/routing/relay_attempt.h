// Chooses where a request runs next: on this node, on another member, or after a wait. It also ends
// a request that cannot run.
#ifndef BRUSIO_CORE_NODE_ROUTING_RELAY_ATTEMPT_H
#define BRUSIO_CORE_NODE_ROUTING_RELAY_ATTEMPT_H

#include "core/node/routing/relay_way.h"

enum { STOP_GRACE_US = 1000 * 1000 }; // a stopping node begins writes for this long

void router_look_again(struct router *router, struct effects *effects, uint64_t at_us);

// To be called at the start of each step.
void router_look_at_time(struct router *router, uint64_t now_us);

void relay_answer_origin(struct effects *effects, uint64_t origin_peer, uint64_t origin_id,
                         uint64_t to_incarnation, const struct reply *reply);

void relay_finish(struct router *router, struct effects *effects, struct relay *relay,
                  const struct reply *reply);

void relay_finish_error(struct router *router, struct effects *effects, struct relay *relay,
                        enum err error);

void relay_wait_and_retry(struct router *router, struct effects *effects, struct relay *relay);

bool relay_is_for_primary(const struct request *request);

// Returns whether this node has released its epoch and expects the next map, which other nodes may
// already have.
bool router_awaits_map(const struct router *router);

// Returns whether this is a read that a replica could not serve, and another node is the primary.
bool relay_needs_other_primary(const struct router *router, const struct relay *relay);

// Returns whether an attempt of this write may have taken effect.
bool relay_may_be_applied(const struct relay *relay);

// What a write is told when it was tried before, and this try came to nothing.
enum err relay_write_error(const struct relay *relay, enum err error);

// The end of a drill needs no lease, only the voters: after a loss of power all others may wait for
// the very node that is failed, and then nobody has a lease.
bool relay_needs_no_lease(const struct router *router, const struct relay *relay);

// Nothing is wished for by a node that is cut off: the wish would come true when nobody expects it.
void relay_try_change(struct router *router, struct effects *effects, struct relay *relay);

// Makes every further attempt of this node's write a lookup.
bool relay_allow_only_lookups(struct relay *relay);

void relay_try(struct router *router, struct effects *effects, struct relay *relay);

#endif
