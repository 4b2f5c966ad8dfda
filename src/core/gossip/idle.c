#include "core/gossip/idle.h"

#include "core/gossip/pace.h"

enum {
    // A replica becomes idle, and starts to skip anti-entropy sessions, after this many sessions
    // have found no difference. Until then, its sessions deliver its last change to peers that
    // missed the change's announcement (rumor).
    EQUAL_SESSIONS_MIN = 6,
    BACKOFF_FACTOR = 4,
    HELLO_ONE_IN = 8,
};

static bool is_idle(const struct replica *replica)
{
    return replica->idle.equal_sessions >= EQUAL_SESSIONS_MIN;
}

bool idle_applies_to(const struct replica *replica)
{
    return replica->setting.anti_entropy_ms <= REPLICA_ANTI_ENTROPY_MS;
}

static void end_backoff(struct replica *replica)
{
    replica->idle.equal_sessions = 0;
    replica->idle.skipped = 0;
}

uint64_t idle_last_change(struct gossip *gossip, struct replica *replica)
{
    struct replica_idle *idle = &replica->idle;
    if (idle->change == 0 || idle->revision != replica->space.revision || replica->space.damaged) {
        idle->revision = replica->space.revision;
        idle->change = ++gossip->changes;
        end_backoff(replica);
    }
    return idle->change;
}

static uint32_t intervals_between_sessions(const struct replica *replica)
{
    uint32_t intervals = 1;
    for (uint32_t i = EQUAL_SESSIONS_MIN;
         i <= replica->idle.equal_sessions && intervals < IDLE_INTERVALS_MAX; i++)
        intervals *= BACKOFF_FACTOR;
    return intervals;
}

// Chooses the peer for the next probe, which is a cheap check for changes. Prefers cluster members,
// because they store every replica. Unreachable members are probed too, so that the end of a
// partition is noticed.
static struct peer *choose_for_probe(struct gossip *gossip, const struct replica *replica)
{
    struct peer *chosen = NULL;
    uint64_t members = 0;
    bool is_any_reachable = false;
    for (uint32_t i = 0; i < gossip->peers.count; i++) {
        struct peer *peer = gossip->peers.list[i];
        if (!peer->is_member)
            continue;
        is_any_reachable |= peer_is_heard(peer, gossip->now_us);
        if (rng_below(&gossip->rng, ++members) == 0)
            chosen = peer;
    }
    return is_any_reachable ? chosen
                            : peers_choose(&gossip->peers, replica->space.id, gossip->now_us);
}

static void probe(struct gossip *gossip, struct effects *effects, const struct replica *replica)
{
    // Send at most one probe (a cheap check for changes) per anti-entropy interval. The calling
    // timer has jitter and can fire after three quarters of the interval, so that is the minimum
    // pause.
    uint64_t pause_us = replica->setting.anti_entropy_ms * 1000 / 4 * 3;
    struct peer *peer =
        gossip->now_us >= gossip->probed_us + pause_us ? choose_for_probe(gossip, replica) : NULL;
    if (peer == NULL)
        return;
    gossip->probed_us = gossip->now_us;
    peer_try(peer, gossip->now_us);
    struct message message = {.kind = MESSAGE_RUMOR, .rumor = {.space = replica->space.id}};
    pace_send(gossip, effects, peer->store_id, &message);
}

bool idle_skips_session(struct gossip *gossip, struct effects *effects, struct replica *replica)
{
    (void)idle_last_change(gossip, replica);
    if (!idle_applies_to(replica) ||
        ++replica->idle.skipped >= intervals_between_sessions(replica)) {
        replica->idle.skipped = 0;
        return false;
    }
    probe(gossip, effects, replica);
    return true;
}

void idle_on_session(struct gossip *gossip, const struct session *session)
{
    struct replica *replica = replica_find(gossip, session->space->id);
    struct peer *peer = peers_find(&gossip->peers, session->peer);
    if (replica == NULL)
        return;
    if (session->verdict == SESSION_EQUAL) {
        replica->idle.equal_sessions += session->opener;
    } else if (session->verdict != SESSION_APPLIED || session->out_verdict != SESSION_APPLIED) {
        // The session failed, so the peer may still lack this replica's last change. Mark the
        // change as not offered, so that the next probe (idle.h) opens another session.
        if (peer != NULL && replica->idle.change > 0 && peer->offered >= replica->idle.change)
            peer->offered = replica->idle.change - 1;
        // Return to the normal session interval only if the peer answered. An unreachable peer must
        // not keep this replica from becoming idle.
        if (session->known_seen)
            end_backoff(replica);
    }
}

bool idle_skips_hello(struct gossip *gossip, const struct peer *peer)
{
    // Never skip the first hello (peer discovery) message to a peer. Also skip none while the local
    // clock disagrees with other peers, because these messages carry the clock readings.
    if (!peer->greeted || clocks_compare(&gossip->clocks, gossip->now_us).ahead_ms != 0)
        return false;
    for (struct list *at = gossip->replicas.next; at != &gossip->replicas; at = at->next)
        if (!is_idle(LIST_ITEM(at, struct replica, link)))
            return false;
    return gossip->replica_count > 0 && ++gossip->idle_hellos % HELLO_ONE_IN != 0;
}
