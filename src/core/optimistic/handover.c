#include "core/optimistic/handover.h"

#include "core/first_wins/decisions.h"
#include "core/gossip/hello.h"
#include "core/gossip/sessions.h"

enum {
    HANDOVER_US = 700 * 1000,
    // Interval between attempts to hand over data before shutdown; each attempt prefers another
    // peer.
    AGAIN_US = 150 * 1000,
    // A removed node waits this much longer for the decision logs to release it (rule R31).
    VOTE_US = 20 * 1000 * 1000,
};

void handover_begin(struct gossip *gossip, bool for_good)
{
    // A removed node gets here with each new map, which must not prolong its wait.
    if (gossip->parts_for_good)
        return;
    gossip->parts_for_good = for_good;
    gossip->handover_until_us = gossip->now_us + HANDOVER_US;
}

static bool is_owed(const struct replica *replica)
{
    return !replica->leaving && replica->space.issued != 0 &&
           !replica_gift_is_whole(replica, &replica->given);
}

static bool has_to_give(const struct gossip *gossip, const struct replica *replica)
{
    if (!gossip->parts_for_good)
        return is_owed(replica);
    return !replica->leaving && !replica->is_handed_over &&
           !knowledge_is_empty(&replica->space.known);
}

// Chooses a reachable peer that replicates the keyspace. Prefers cluster members, because they
// never unsubscribe, and then the peer that was contacted least recently.
static struct peer *find_near(const struct gossip *gossip, uint64_t space)
{
    struct peer *best = NULL;
    for (uint32_t i = 0; i < gossip->peers.count; i++) {
        struct peer *peer = gossip->peers.list[i];
        if (!peer->greeted || !peer_is_heard(peer, gossip->now_us) || !peer_keeps(peer, space) ||
            (gossip->parts_for_good && !peer->is_member))
            continue;
        if (best == NULL || (peer->is_member && !best->is_member) ||
            (peer->is_member == best->is_member && peer->tried_us < best->tried_us))
            best = peer;
    }
    return best;
}

// The periodic hello goes to a random peer, and most peers of a removed node may be gone.
static void greet_next_member(struct gossip *gossip, struct effects *effects)
{
    struct peer *next = NULL;
    for (uint32_t i = 0; i < gossip->peers.count; i++) {
        struct peer *peer = gossip->peers.list[i];
        if (peer->is_member && (next == NULL || peer->tried_us < next->tried_us))
            next = peer;
    }
    if (next == NULL)
        return;
    peer_try(next, gossip->now_us);
    hello_ask(gossip, effects, next->store_id);
}

// Returns false if no reachable peer is known to take the replica's data.
static bool give(struct gossip *gossip, struct effects *effects, struct replica *replica)
{
    const struct peer *peer = find_near(gossip, replica->space.id);
    if (peer == NULL)
        return false;
    // If the anti-entropy session cannot be opened now, the next tick tries again.
    enum err error = sessions_open(gossip, effects, replica, peer->store_id, false);
    (void)error;
    return true;
}

// Stops accepting new data if this node was removed from the cluster and has no bundle import or
// export running. Open anti-entropy sessions are dropped, so that no peer concludes that its writes
// are safe on this node.
static void close_down(struct gossip *gossip)
{
    if (gossip->is_closed || !gossip->parts_for_good || gossip->carried_count > 0)
        return;
    gossip->is_closed = true;
    for (struct list *at = gossip->replicas.next; at != &gossip->replicas; at = at->next)
        sessions_leave(gossip, &LIST_ITEM(at, struct replica, link)->space);
}

void handover_tick(struct gossip *gossip, struct effects *effects)
{
    close_down(gossip);
    if (handover_is_over(gossip))
        return;
    if (gossip->now_us >= gossip->next_handover_us) {
        gossip->next_handover_us = gossip->now_us + AGAIN_US;
        bool lacks_peer = false;
        for (struct list *at = gossip->replicas.next; at != &gossip->replicas; at = at->next) {
            struct replica *replica = LIST_ITEM(at, struct replica, link);
            lacks_peer |= has_to_give(gossip, replica) && !give(gossip, effects, replica);
        }
        if (lacks_peer && gossip->parts_for_good)
            greet_next_member(gossip, effects);
    }
    effects_wake(effects, gossip->next_handover_us);
}

bool handover_is_over(const struct gossip *gossip)
{
    if (gossip->now_us >= gossip->handover_until_us && !gossip->parts_for_good)
        return true;
    for (struct list *at = gossip->replicas.next; at != &gossip->replicas; at = at->next) {
        const struct replica *replica = LIST_ITEM(at, struct replica, link);
        if (decisions_need_former_voter(gossip, replica) &&
            gossip->now_us < gossip->handover_until_us + VOTE_US)
            return false;
        if (has_to_give(gossip, replica) &&
            (gossip->parts_for_good || find_near(gossip, replica->space.id) != NULL))
            return false;
    }
    return true;
}
