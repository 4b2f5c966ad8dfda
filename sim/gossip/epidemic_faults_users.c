// What users and operators do to a peer beside reading and writing.
#include "sim/gossip/epidemic_faults_parts.h"

#include <inttypes.h>

enum { CLOCK_STEP_MAX = 1 << 22, OFF_MS_LEAST = 60 * 1000, OFF_HOURS_MAX = 30 };

bool epidemic_fault_leave(struct epidemic_faults *faults, enum epidemic_fault_kind kind)
{
    struct epidemic_peer *peer = epidemic_fault_draw_peer(faults);
    if (!epidemic_peer_leave(peer))
        return false;
    if (peer == epidemic_world_primary_of(faults->world))
        epidemic_fault_move_primary_from(faults, peer);
    epidemic_fault_ends_of(faults, kind, peer, epidemic_fault_draw_time_us(faults));
    return true;
}

void epidemic_fault_on_bundle(void *context, struct epidemic_peer *peer, const struct reply *reply)
{
    struct epidemic_faults *faults = context;
    if (reply->error != ERR_OK || reply->value.length == 0)
        return;
    uint32_t place = faults->bundle_count < EPIDEMIC_BUNDLES_MAX
                         ? faults->bundle_count++
                         : (uint32_t)rng_below(&faults->rng, EPIDEMIC_BUNDLES_MAX);
    buf_clear(&faults->bundles[place]);
    buf_append_slice(&faults->bundles[place], reply->value);
    epidemic_world_trace(faults->world, "peer %" PRIu32 ": bundle %" PRIu32 " has %zu bytes",
                         peer->index, place, reply->value.length);
}

bool epidemic_fault_export(struct epidemic_faults *faults, enum epidemic_fault_kind kind)
{
    (void)kind;
    struct epidemic_peer *peer = epidemic_fault_draw_peer(faults);
    const struct epidemic_peer *other = epidemic_fault_draw_peer(faults);
    if (epidemic_peer_replica(peer) == NULL)
        return false;
    struct request request = {.kind = REQUEST_EXPORT,
                              .keyspace = EPIDEMIC_WORLD_KEYSPACE,
                              .bundle.since = rng_one_in(&faults->rng, 4) ? 0 : other->store_id};
    epidemic_peer_request(peer, &request, EPIDEMIC_WORLD_BUNDLE_HANDLE);
    return true;
}

bool epidemic_fault_import(struct epidemic_faults *faults, enum epidemic_fault_kind kind)
{
    (void)kind;
    struct epidemic_peer *peer = epidemic_fault_draw_peer(faults);
    if (epidemic_peer_replica(peer) == NULL || faults->bundle_count == 0)
        return false;
    uint64_t place = rng_below(&faults->rng, faults->bundle_count);
    struct request request = {.kind = REQUEST_IMPORT,
                              .keyspace = EPIDEMIC_WORLD_KEYSPACE,
                              .value = buf_slice(&faults->bundles[place])};
    epidemic_world_trace(faults->world, "peer %" PRIu32 " imports bundle %" PRIu64, peer->index,
                         place);
    epidemic_peer_request(peer, &request, EPIDEMIC_WORLD_BUNDLE_HANDLE);
    return true;
}

bool epidemic_fault_clock(struct epidemic_faults *faults, enum epidemic_fault_kind kind)
{
    (void)kind;
    struct replica *replica = epidemic_peer_replica(epidemic_fault_draw_peer(faults));
    if (replica == NULL)
        return false;
    uint64_t step = rng_below(&faults->rng, CLOCK_STEP_MAX);
    replica->space.clock = rng_one_in(&faults->rng, 20) ? OPERATION_COUNTER_MAX - step
                           : replica->space.clock < OPERATION_COUNTER_MAX - step
                               ? replica->space.clock + step
                               : OPERATION_COUNTER_MAX;
    return true;
}

// Now, and of everything.
static void sweep(struct epidemic_peer *peer)
{
    struct replica *replica = epidemic_peer_replica(peer);
    if (replica == NULL)
        return;
    replica->next_sweep_us = 0;
    replica_wake_for(peer->core, replica);
    effects_wake(&peer->effects, 0);
    epidemic_peer_after_step(peer);
}

static bool is_under_way(const struct epidemic_faults *faults, enum epidemic_fault_kind kind)
{
    for (const struct list *at = faults->ends.next; at != &faults->ends; at = at->next)
        if (LIST_ITEM(at, struct epidemic_fault_end, link)->kind == kind)
            return true;
    return false;
}

// A minute to some hours ahead, as often behind, or at the beginning of all time; and right again
// before its keyspace believes it. Of the first primary only, so that most are right, and most of
// what was heard of them too.
bool epidemic_fault_time_of_day(struct epidemic_faults *faults, enum epidemic_fault_kind kind)
{
    const struct epidemic_world *world = faults->world;
    struct epidemic_peer *peer = &world->peers[0];
    uint64_t lasts_ms = 1 + rng_below(&faults->rng, world->replica.clock_steady_ms);
    uint64_t off_ms = OFF_MS_LEAST;
    if (is_under_way(faults, kind))
        return false;
    off_ms += rng_below(&faults->rng,
                        rng_one_in(&faults->rng, 2) ? OFF_MS_LEAST : OFF_HOURS_MAX * 3600 * 1000);
    int64_t ahead_ms = rng_one_in(&faults->rng, 8)   ? -(int64_t)EPIDEMIC_WORLD_UTC_MS
                       : rng_one_in(&faults->rng, 3) ? -(int64_t)off_ms
                                                     : (int64_t)off_ms;
    clock_sim_set_wall(peer->clock, ahead_ms);
    // In a first-wins run, all roaming peers get the same error, and keep it.
    if (epidemic_world_is_first_wins(world))
        for (uint32_t i = world->member_count; i < world->peer_count; i++)
            clock_sim_set_wall(world->peers[i].clock, ahead_ms);
    epidemic_world_trace(faults->world, "peer %" PRIu32 ": its wall clock is %" PRId64 " ms off",
                         peer->index, ahead_ms);
    sweep(peer);
    epidemic_fault_ends_of(faults, kind, peer, lasts_ms * 1000);
    return true;
}

void epidemic_fault_end_time_of_day(struct epidemic_faults *faults,
                                    const struct epidemic_fault_end *end)
{
    clock_sim_set_wall(faults->world->peers[end->peers[0]].clock, 0);
}

bool epidemic_fault_audit(struct epidemic_faults *faults, enum epidemic_fault_kind kind)
{
    (void)kind;
    // What the primary finds in order lets the horizon move.
    struct epidemic_peer *peer = rng_one_in(&faults->rng, 2)
                                     ? epidemic_fault_draw_peer(faults)
                                     : epidemic_world_primary_of(faults->world);
    const struct epidemic_peer *other = epidemic_fault_draw_peer(faults);
    if (epidemic_peer_replica(peer) == NULL)
        return false;
    struct clock clock = clock_sim_port(peer->clock);
    bool opened =
        sessions_exchange(peer->core, effects_at(&peer->effects, clock.ops->now_us(clock.self)),
                          faults->world->space, other->store_id, true);
    epidemic_peer_after_step(peer);
    return opened;
}

bool epidemic_fault_sweep(struct epidemic_faults *faults, enum epidemic_fault_kind kind)
{
    (void)kind;
    for (uint32_t i = 0; i < faults->world->peer_count; i++)
        if (!rng_one_in(&faults->rng, 3))
            sweep(&faults->world->peers[i]);
    return true;
}

void epidemic_fault_end_leave(struct epidemic_faults *faults, const struct epidemic_fault_end *end)
{
    struct epidemic_peer *peer = &faults->world->peers[end->peers[0]];
    if (peer->away)
        epidemic_peer_join(peer);
}
