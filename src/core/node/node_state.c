#include "core/node/node_state.h"

node_set node_unheard(const struct node *node)
{
    const struct agreement *agreement = &node->agreement;
    return agreement_silent(agreement, SILENCE_MISSING, agreement->lease.now_us) &
           ~node->halt.heard.running;
}

const struct cluster_map *node_map(const struct node *node)
{
    return node->agreement.map.epoch > 0 ? &node->agreement.map : NULL;
}

struct cluster_time node_time(const struct node *node, uint64_t now_us)
{
    return cluster_clock_read(&node->clock, now_us);
}

void node_retune(struct node *node, const struct node_config *config)
{
    node->strong.catch_up.sync_bytes_per_s = config->sync_bytes_per_s;
    coordinator_set_repair_delay(&node->coordinator, config->repair_delay_ms);
    gossip_set_rate(&node->peering.gossip, config->gossip_bytes_per_s);
}

bool node_is_foreign(const struct node *node)
{
    return node->agreement.foreign_seen &&
           membership_is_astray(&node->membership, node->agreement.lease.now_us);
}

bool node_is_copy(const struct node *node)
{
    return node->is_copy;
}

bool node_went_back(const struct node *node)
{
    return node->went_back;
}

bool node_is_removed(const struct node *node)
{
    return membership_is_removed(&node->membership) && handover_is_over(&node->peering.gossip);
}

bool node_has_left(const struct node *node)
{
    return membership_has_left(&node->membership) && handover_is_over(&node->peering.gossip) &&
           !router_has_open_writes(&node->router);
}

bool node_may_exit(const struct node *node, uint64_t now_us)
{
    return router_may_exit(&node->router, now_us);
}

bool node_is_serving(const struct node *node)
{
    return node->strong.local.live && node->strong.replication.ready &&
           agreement_serves(&node->agreement);
}

bool node_confirm_map(struct node *node, uint64_t since_us)
{
    const struct agreement *agreement = &node->agreement;
    if (node->membership.roams ||
        lease_is_renewed_since(&agreement->lease, &agreement->map, since_us))
        return true;
    node->membership.leases_asked_us = 0;
    return false;
}

bool node_serves_slot(const struct node *node, uint32_t keyspace, uint16_t slot)
{
    return node->strong.replication.ready && strong_serves(&node->strong, keyspace, slot);
}

void node_hold_writes(struct node *node, uint64_t until_us)
{
    node->router.held_until_us = until_us;
}

void node_report_gateway(struct node *node, struct gateway_report report)
{
    node->health_reporter.status.gateway = report;
}

// Returns whether the replicas that have answered are known to suffice (rule 83).
static bool can_resume(const struct node *node, const struct replica_set *set, node_set answered)
{
    unsigned count = node_set_count(set->in_sync);
    return node->membership.self.claim == CLAIM_SYNCED &&
           (set->in_sync & ~cluster_map_quorum_users(&node->agreement.map)) == 0 &&
           node_set_count(set->in_sync & answered) > count - majority_of(count);
}

node_set node_awaited_replicas(const struct node *node)
{
    const struct cluster_map *map = &node->agreement.map;
    node_id self = agreement_self(&node->agreement);
    node_set answered = node->rollback_check.told | node_bit(self);
    node_set replicas = 0;
    if (!membership_is_suspect(&node->membership))
        return 0;
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        for (unsigned j = 0; j < map->keyspaces[i].set_count; j++) {
            const struct replica_set *set = &map->keyspaces[i].sets[j];
            if (node_set_has(set->in_sync, self) && !can_resume(node, set, answered))
                replicas |= set->in_sync;
        }
    }
    return replicas & ~answered;
}

static uint8_t default_min_in_sync(const struct node *node)
{
    return node->min_in_sync != 0 ? node->min_in_sync : MIN_IN_SYNC_AUTO;
}

struct node_status node_status(const struct node *node)
{
    const struct strong *strong = &node->strong;
    uint64_t cut_off_us = node->peering.guest_person != 0 ? peering_guest_cut_off_us(&node->peering)
                          : rollback_halt_is_active(&node->halt) ? 0
                                                                 : router_cut_off_us(&node->router);
    return (struct node_status){.self = agreement_self(&node->agreement),
                                .store_id = node->agreement.identity.store_id,
                                .incarnation = node->agreement.identity.incarnation,
                                .epoch = node->agreement.map.epoch,
                                .serving = node_is_serving(node),
                                .is_resuming = strong->local.live && strong_is_resuming(strong),
                                .is_catching_up = !node->readiness.has_caught_up,
                                .readiness = &node->readiness,
                                .sync = &node->peering.sync,
                                .awaited = node_awaited_replicas(node),
                                .roams = node->membership.roams,
                                .stranding = &node->succession.stranding,
                                .is_old_copy = node->rollback_check.is_old_copy,
                                .rolled_back = node->halt.heard.rolled_back,
                                .witness = rollback_halt_best_witness(&node->halt),
                                .min_in_sync = default_min_in_sync(node),
                                .lease_held = lease_is_held(&node->agreement.lease),
                                .cut_off_us = cut_off_us,
                                .unheard = node_unheard(node),
                                .in_flight = strong_in_flight(strong),
                                .sync_records = strong->catch_up.sync_records,
                                .sync_bytes = strong->catch_up.sync_bytes};
}

const struct health *node_health(const struct node *node)
{
    return &node->coordinator.health;
}

const struct agreement *node_agreement(const struct node *node)
{
    return &node->agreement;
}

uint64_t node_pauses(const struct node *node)
{
    return node->pauses;
}

const struct gossip *node_epidemic(const struct node *node)
{
    return &node->peering.gossip;
}

void node_follow(struct node *node)
{
    peering_follow(&node->peering);
}

const struct strong *node_strong(const struct node *node)
{
    return &node->strong;
}

void node_follow_strong(struct node *node)
{
    strong_follow(&node->strong);
}

const struct recent *node_posts(const struct node *node)
{
    return &node->posts;
}

struct slice node_inherited_notes(const struct node *node)
{
    return buf_slice(&node->delivery_notes.inherited);
}

const char *node_entrance(const struct node *node, node_id of)
{
    return redis_addresses_find(&node->redis_addresses, &node->agreement, of);
}

void node_follow_posts(struct node *node)
{
    posts_follow(&node->posts, node->strong.local.memory->shares[SHARE_MESSAGES]);
}

void node_forget_posts(struct node *node)
{
    recent_forget_all(&node->posts);
}

void node_measure_memory(const struct node *node)
{
    strong_measure_memory(&node->strong);
    node->strong.local.memory->used[USE_REPLICATION] +=
        parcels_unacknowledged_bytes(&node->parcels).total + node->posts.bytes;
}

struct background *node_background(struct node *node)
{
    return strong_background(&node->strong);
}
