// Requests on their way: each goes to a node that can answer it, this one or another, again if need
// be, until it has an answer or its time is up.
//
// Invariants
//  1. A request is answered once. A write that may have been taken somewhere is sent again only as
//     one that may: the primary finds its receipt, or applies it for the first time. Reads and
//     listings are sent again freely.
//  2. A change of the map is wished for only while this node holds a lease. What was wished for
//     ends as done, as refused by a newer map, or as unknown.
//  3. A request that came from another gateway is only tried here; a write only in the epoch in
//     which it was sent, so that no earlier try is taken after a later one.
#ifndef BRUSIO_CORE_NODE_ROUTING_ROUTER_H
#define BRUSIO_CORE_NODE_ROUTING_ROUTER_H

#include "core/node/routing/relays.h"
#include "core/strong/strong.h"

// A primary holds the blocked commands of all nodes' clients.
#define RELAYS_MAX (256u << 10)
// A gateway retries a request for this long, or for two leases if that is longer (rule 26).
enum { RELAY_AGE_MAX_US = 5 * 1000 * 1000 };

struct router {
    const struct agreement *agreement;
    struct strong *strong;
    struct rng rng;
    uint64_t now_us;        // of this step
    uint64_t leased_us;     // until when this node held a lease, as far as it was looked at
    uint64_t granted_us;    // the latest end of any lease that this node has held
    uint64_t expired_us;    // when this node was last seen past `granted_us`
    bool hears_voters;      // most of them, lately
    bool awaits_members;    // it is cut off until absent members return; the node sets it
    node_set unreachable;   // members to which nothing is forwarded; the node sets it
    node_set unheard;       // the members from which no message has arrived recently
    uint64_t recovered_us;  // when a member last left `unheard`
    uint64_t held_until_us; // no write of this node's own clients begins before; the node sets it
    bool is_stopping;       // blocking commands neither begin nor resume
    uint64_t stop_us;       // when `is_stopping` was set
    struct relays relays;
    uint64_t look_us;     // no request needs attention before then
    uint64_t last_number; // of this process's writes (rule 26)
    bool changes_dirty;   // a change was added: wishes are to be told
};

void router_init(struct router *router, const struct agreement *agreement, struct strong *strong,
                 uint64_t seed);
void router_release(struct router *router);

// Whether a roaming peer, which has no lease, may ask for it: a new optimistic keyspace.
bool router_takes_of_peers(const struct request *request);

// A read that can be answered at once, without any effect; false: it is for router_request.
// `reply` borrows from the store until it is asked for something else.
bool router_read_now(struct router *router, uint64_t now_us, const struct request *request,
                     struct reply *reply);

// A request of this node's own client.
void router_request(struct router *router, struct effects *effects, uint64_t handle,
                    const struct request *request);

// Handles a member's message whose owner is OWNER_ROUTER.
void router_on_message(struct router *router, struct effects *effects, const struct map_node *from,
                       const struct message *message);

// Ends the wait of a command or read of one of this node's clients.
void router_cancel(struct router *router, struct effects *effects, const struct request *cancel);

// The `answer` of core/strong; `context` is the router.
void router_answer(void *context, struct effects *effects, uint64_t handle,
                   const struct reply *reply);

// A newer map: waiting requests are tried again, changes that it fulfils are answered.
void router_on_map(struct router *router, struct effects *effects);
void router_tick(struct router *router, struct effects *effects);

// This process was stopped for so long that its lease ran out. Its clients may have given up, and
// written elsewhere: nothing that they asked before is executed from now on. A write that may
// have been executed already gets its reply, if the primary has one (rule 55).
void router_on_woken(struct router *router, struct effects *effects);

// The process is about to end. Its blocked commands are recalled from their primaries, and wait
// here until their connections close (rule 55).
void router_stop(struct router *router, struct effects *effects);

// Returns whether a stopping node may exit even if no other node has taken over (rule 55).
bool router_may_exit(const struct router *router, uint64_t now_us);

// Returns whether a client of this node waits for the outcome of a write that may have taken
// effect.
bool router_has_open_writes(const struct router *router);

// For how long this node has held no lease, if that is long enough to call it cut off; else 0.
uint64_t router_cut_off_us(const struct router *router);

// Records the members from which no message has arrived recently. Call it before each tick.
void router_set_unheard(struct router *router, node_set unheard, uint64_t now_us);

// Adds the changes that are wished for.
void router_wants(const struct router *router, struct wants *out);

#endif
