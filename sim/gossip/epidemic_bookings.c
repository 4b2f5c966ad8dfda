#include "sim/gossip/epidemic_bookings.h"

#include "base/check.h"
#include "core/space/forecast.h"
#include "core/space/space_change.h"
#include "sim/gossip/epidemic_checks.h"

#include <inttypes.h>

static bool copy_version(void *out, const struct space_version *version)
{
    *(struct stamp *)out = version->stamp;
    return false;
}

void epidemic_bookings_write(struct epidemic_world *world, struct epidemic_peer *peer, uint32_t key,
                             const struct request *request)
{
    struct space *space = &epidemic_peer_replica(peer)->space;
    struct finality_write write = {.key = key,
                                   .value_hash = hash64(request->value, 0),
                                   .is_delete = request->kind == REQUEST_DELETE,
                                   .handle = ++world->load.handle};
    struct operation operation;
    enum operation_form form;
    uint64_t known = knowledge_dots(&space->known);
    space->utc_ms = epidemic_peer_readers_ms(peer);
    enum err error = space_read(space, request->key, SPACE_LATEST, copy_version, &write.seen);
    CHECK(error == ERR_OK || error == ERR_NOT_FOUND);
    epidemic_peer_request(peer, request, write.handle);
    if (knowledge_dots(&space->known) == known)
        return;
    error = space_find_dot(space, (struct dot){space->origin, space->next - 1}, &operation, &form);
    CHECK(error == ERR_OK);
    write.version = operation.version;
    write.expiry_ms = operation.expiry_ms;
    epidemic_finality_add(&world->finality, &write);
    epidemic_world_trace(
        world, "peer %" PRIu32 " %s key %" PRIu32 ": %016" PRIx64 " after %016" PRIx64, peer->index,
        write.is_delete ? "deletes" : "writes", key, write.version.id, write.seen.id);
}

void epidemic_bookings_dismiss(struct epidemic_world *world, struct epidemic_peer *peer)
{
    char text[EPIDEMIC_KEY_BYTES];
    if (world->finality.count == 0)
        return;
    struct finality_write *write =
        &world->finality.writes[rng_below(&world->load.rng, world->finality.count)];
    struct request request = {.kind = REQUEST_DELETE,
                              .keyspace = EPIDEMIC_WORLD_KEYSPACE,
                              .key = epidemic_oracle_key(write->key, text),
                              .item = {.expected = write->version, .dismisses = true}};
    write->is_dismissed |= outcome_is_rejection(write->outcome);
    epidemic_peer_request(peer, &request, ++world->load.handle);
}

void epidemic_bookings_on_reply(struct epidemic_world *world, uint64_t handle,
                                const struct reply *reply)
{
    for (uint32_t i = 0; i < world->finality.count; i++)
        if (world->finality.writes[i].handle == handle)
            world->finality.writes[i].is_acknowledged = reply->error == ERR_OK;
}

static void report_violation(const struct epidemic_peer *peer, const char *violation)
{
    if (violation != NULL)
        epidemic_world_violation(peer->world, "peer %" PRIu32 ": %s", peer->index, violation);
}

void epidemic_bookings_check_step(struct epidemic_world *world, struct epidemic_peer *peer)
{
    world->finality.utc_ms = epidemic_world_utc_ms(world);
    report_violation(peer, epidemic_finality_check_step(&world->finality, &peer->finality,
                                                        &epidemic_peer_replica(peer)->space));
}

static bool has_decidable_write(struct space *space, uint32_t key)
{
    char text[EPIDEMIC_KEY_BYTES];
    struct forecast forecast = {0};
    bool has_write = space_hand_load(space, epidemic_oracle_key(key, text)) != ERR_OK ||
                     forecast_make(space, FORECAST_TO_DECIDE, &forecast) != ERR_OK ||
                     forecast.count > 0;
    forecast_release(&forecast);
    return has_write;
}

// A write stays tentative if the only copy of one that it depends on was destroyed.
bool epidemic_bookings_are_settled(const struct epidemic_world *world)
{
    const struct cluster_map *map = &world->maps[world->map_count - 1];
    if (!epidemic_checks_converged(world))
        return false;
    struct replica *primary = epidemic_peer_replica(&world->peers[map->optimistic[0].primary - 1]);
    for (uint32_t key = 0; key < world->keys; key++)
        if (has_decidable_write(&primary->space, key))
            return false;
    return primary->decisions->proposer.phase == DECISION_READY &&
           (world->disks_lost > 0 || epidemic_checks_stable(world));
}

void epidemic_bookings_check_end(struct epidemic_world *world)
{
    if (!epidemic_bookings_are_settled(world))
        epidemic_world_violation(world, "%s",
                                 epidemic_checks_converged(world)
                                     ? "the writes did not become decided and stable"
                                     : "the peers did not converge");
    for (uint32_t i = 0; i < world->peer_count && world->violation == NULL; i++) {
        struct space *space = &epidemic_peer_replica(&world->peers[i])->space;
        report_violation(&world->peers[i], epidemic_finality_check_end(&world->finality, space,
                                                                       world->disks_lost > 0));
    }
}
