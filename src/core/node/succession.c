#include "core/node/succession.h"

#include "base/check.h"
#include "core/map/next_map.h"

#include <stdlib.h>
#include <string.h>

enum {
    SILENCE_US = 3 * 1000 * 1000,
    PROBE_AGE_US_MAX = 30 * 1000 * 1000 // an older probe proves nothing about the members
};

static bool is_continued(const struct cluster_map *next, const struct optimistic_keyspace *keyspace)
{
    const struct optimistic_keyspace *restored = cluster_map_optimistic(next, keyspace->id);
    return restored != NULL && restored->secret == keyspace->secret;
}

static bool was_deleted(const struct cluster_map *next, uint32_t id)
{
    return id < next->lineage.next_keyspace_id && cluster_map_optimistic(next, id) == NULL &&
           cluster_map_keyspace(next, id) == NULL;
}

static bool has_operations(const struct gossip *gossip, uint32_t keyspace)
{
    for (const struct list *at = gossip->replicas.next; at != &gossip->replicas; at = at->next) {
        const struct replica *replica = LIST_ITEM(at, const struct replica, link);
        if (replica->keyspace == keyspace && !knowledge_is_empty(&replica->space.known))
            return true;
    }
    return false;
}

// Adds the keyspaces that are newer than the backup to `wants`, in the order of their IDs. Returns
// one whose data would be lost because it cannot be created again, or NULL. The control keyspace is
// useless without its key, which only a backup has.
static const struct optimistic_keyspace *want_keyspaces(const struct succession *succession,
                                                        const struct cluster_map *next,
                                                        struct wants *wants)
{
    const struct cluster_map *own = &succession->membership->agreement->map;
    for (unsigned i = 0; i < own->optimistic_count; i++) {
        const struct optimistic_keyspace *keyspace = &own->optimistic[i];
        struct change change = {.kind = CHANGE_OPTIMISTIC_CREATE, .optimistic = *keyspace};
        if (keyspace->has_owner || is_continued(next, keyspace) || was_deleted(next, keyspace->id))
            continue;
        if (next_map_check_change(next, &change) == ERR_OK)
            wants_add_change(wants, &change);
        else if (has_operations(&succession->peering->gossip, keyspace->id))
            return keyspace;
    }
    return NULL;
}

static void send_wants(struct succession *succession, struct effects *effects,
                       const struct cluster_map *next, const struct wants *wants)
{
    const struct map_node *voter =
        cluster_map_node(next, coordinator_rank(next, succession->attempt++));
    uint64_t own_epoch = effects->epoch;
    struct buf bytes;
    buf_init(&bytes, MESSAGE_BYTES_MAX);
    wants_encode(&bytes, wants);
    struct message message = {.kind = MESSAGE_WANTS, .wants = {.wants = buf_slice(&bytes)}};
    effects_route(effects, voter->store_id, voter->peer_address);
    effects->epoch = next->epoch;
    effects_send(effects, voter->store_id, 0, &message);
    effects->epoch = own_epoch;
    buf_release(&bytes);
}

// Asks the restored cluster for what it lacks of the peer's map. Returns whether it lacks nothing.
static bool prepare(struct succession *succession, struct effects *effects,
                    const struct cluster_map *next)
{
    uint64_t epoch = succession->membership->agreement->map.epoch;
    struct wants *wants = memory_zeroed(1, sizeof *wants);
    const struct optimistic_keyspace *obstacle = want_keyspaces(succession, next, wants);
    succession->stranding = (struct stranding){.is_stranded = obstacle != NULL};
    if (obstacle != NULL)
        memcpy(succession->stranding.keyspace, obstacle->name, sizeof obstacle->name);
    // Stability records are ordered by epoch, and one backup may have been restored twice.
    if (next->epoch <= epoch)
        wants_add_change(wants, &(struct change){.kind = CHANGE_COUNTERS, .epoch = epoch + 1});
    bool is_complete = wants_empty(wants);
    if (!is_complete)
        send_wants(succession, effects, next, wants);
    free(wants);
    return is_complete && obstacle == NULL;
}

static bool are_members_silent(struct succession *succession, struct effects *effects)
{
    const struct agreement *agreement = succession->membership->agreement;
    if (succession->probed_us == 0 || effects->now_us > succession->probed_us + PROBE_AGE_US_MAX)
        succession->probed_us = effects->now_us;
    agreement_send_all(agreement, effects, cluster_map_members(&agreement->map),
                       &(struct message){.kind = MESSAGE_MAP_WANT});
    return effects->now_us >= succession->probed_us + SILENCE_US;
}

// Returns false while replicas that `next` does not continue are being removed. Their IDs may
// belong to other keyspaces there.
static bool drop_discontinued(struct succession *succession, const struct cluster_map *next)
{
    const struct cluster_map *own = &succession->membership->agreement->map;
    struct gossip *gossip = &succession->peering->gossip;
    bool is_done = true;
    for (struct list *at = gossip->replicas.next; at != &gossip->replicas; at = at->next) {
        const struct replica *replica = LIST_ITEM(at, struct replica, link);
        const struct optimistic_keyspace *keyspace = cluster_map_optimistic(own, replica->keyspace);
        if (keyspace != NULL && is_continued(next, keyspace))
            continue;
        gossip_drop(gossip, replica->space.id);
        is_done = false;
    }
    return is_done;
}

static void examine(struct succession *succession, struct effects *effects,
                    struct cluster_map *next)
{
    struct agreement *agreement = succession->membership->agreement;
    const struct cluster_map *own = &agreement->map;
    bool is_related = cluster_id_equal(cluster_map_root(next), cluster_map_root(own));
    if ((is_related && next->lineage.restored_ms <= own->lineage.restored_ms) ||
        !are_members_silent(succession, effects))
        return;
    succession->stranding = (struct stranding){.is_stranded = !is_related};
    if (!is_related || lineage_is_restoring(&next->lineage) ||
        !prepare(succession, effects, next) || !drop_discontinued(succession, next))
        return;
    succession->probed_us = 0;
    peering_forget_cluster(succession->peering);
    agreement_switch_cluster(agreement, effects, next);
    // The periodic hello goes to a random peer, and the old members are still among those.
    const struct map_node *member = cluster_map_node(own, coordinator_rank(own, 0));
    peering_on_map(succession->peering, effects);
    peering_on_beacon(succession->peering, effects, member->store_id,
                      slice_of_text(member->peer_address));
}

// A roaming peer still carries the map of a destroyed cluster. A node that is to form the successor
// must neither adopt that map, nor take it for proof that it has contacted the wrong cluster.
bool succession_on_map(struct succession *succession, struct effects *effects, uint64_t peer,
                       struct slice bytes)
{
    struct agreement *agreement = succession->membership->agreement;
    const struct cluster_map *own = &agreement->map;
    bool roams = succession->membership->roams;
    if (roams ? own->epoch == 0 : cluster_map_node_of_store(own, peer) != NULL)
        return true;
    struct cluster_map *next = memory_zeroed(1, sizeof *next);
    enum err error = cluster_map_decode(bytes, next);
    bool is_foreign = error == ERR_OK && !cluster_id_equal(next->cluster, own->cluster);
    agreement->map.has_unreadable_successor |= roams && error == ERR_VERSION;
    bool is_relevant = roams || !is_foreign || cluster_map_node_of_store(next, peer) != NULL ||
                       cluster_map_node_of_store(next, agreement->identity.store_id) != NULL;
    if (roams && is_foreign)
        examine(succession, effects, next);
    cluster_map_release(next);
    free(next);
    return is_relevant;
}

bool succession_admits(struct succession *succession, struct effects *effects, uint64_t peer,
                       const struct message *message)
{
    struct membership *membership = succession->membership;
    const struct cluster_map *map = &membership->agreement->map;
    enum message_owner owner = message_owner(message->kind);
    bool is_gossip = owner == OWNER_GOSSIP || owner == OWNER_SESSION;
    if (!is_gossip && !membership->roams)
        return true;
    if (cluster_map_node_of_store(map, peer) != NULL) {
        succession->probed_us = 0;
        succession->stranding.is_stranded = false;
        return true;
    }
    // A new peer has no epoch yet.
    if (!is_gossip || message->epoch == 0 ||
        (!lineage_is_restoring(&map->lineage) && message->epoch >= map->lineage.epoch))
        return true;
    // A member does not advertise its map, because its cluster may be a rehearsal.
    if (membership->roams)
        membership_help(membership, effects, peer);
    return false;
}

void succession_tick(struct succession *succession, uint64_t now_us)
{
    struct membership *membership = succession->membership;
    const struct cluster_map *map = &membership->agreement->map;
    bool is_alone = membership->roams && succession->peering->guest_person == 0 && map->epoch > 0 &&
                    now_us >= membership->begun_us + SILENCE_US;
    for (unsigned i = 0; is_alone && succession->probed_us == 0 && i < map->node_count; i++) {
        const struct peer *member =
            peers_find(&succession->peering->gossip.peers, map->nodes[i].store_id);
        is_alone = member == NULL || !peer_is_heard(member, now_us);
    }
    membership->seeks_successor = is_alone;
}
