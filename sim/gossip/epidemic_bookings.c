#include "sim/gossip/epidemic_bookings.h"

#include "base/check.h"
#include "core/space/forecast.h"
#include "model/conditional_codec.h"
#include "sim/gossip/epidemic_checks.h"

#include <inttypes.h>

enum { PARTS_MAX = 4, CONDITIONAL_ONE_IN = 3 };

static bool copy_version(void *out, const struct space_version *version)
{
    *(struct stamp *)out = version->stamp;
    return false;
}

// Encodes a transaction with a condition, put or delete for each part. Conditions come first.
static void draw_transaction(struct rng *rng, const struct request *request, uint64_t ttl_ms,
                             struct finality_write *parts, uint32_t count, struct buf *out)
{
    char text[EPIDEMIC_KEY_BYTES];
    for (uint32_t i = 0; i < count; i++) {
        struct finality_write *part = &parts[i];
        bool exists = !stamp_is_zero(part->seen);
        struct conditional_step step = {
            .kind = STEP_DELETE, .key = epidemic_oracle_key(part->key, text), .stamp = part->seen};
        if (i == 0 && rng_one_in(rng, 3)) {
            step.kind = exists ? STEP_IF_VERSION : STEP_IF_ABSENT;
        } else if (request->kind == REQUEST_PUT && !rng_one_in(rng, 3)) {
            step.kind = STEP_PUT;
            step.value = slice_of(request->value.bytes, request->value.length / (count + i));
            step.ttl_ms = rng_one_in(rng, 2) ? ttl_ms : 0;
        }
        part->value_hash = hash64(step.value, 0);
        part->is_delete = step.kind == STEP_DELETE && exists;
        part->is_condition = step.kind != STEP_PUT && !part->is_delete;
        conditional_append(out, &step);
    }
}

// Tells the oracle about the peer's last `count` operations.
static void add_parts(struct epidemic_peer *peer, struct finality_write *parts, uint32_t count)
{
    struct space *space = &epidemic_peer_replica(peer)->space;
    char text[EPIDEMIC_KEY_BYTES];
    for (uint64_t sequence = space->next - count; sequence < space->next; sequence++) {
        struct finality_write *part = parts;
        struct operation operation;
        enum operation_form form;
        enum err error =
            space_find_dot(space, (struct dot){space->origin, sequence}, &operation, &form);
        CHECK(error == ERR_OK);
        while (part < parts + count - 1 &&
               !slice_equal(epidemic_oracle_key(part->key, text), operation.key))
            part++;
        part->version = operation.version;
        part->expiry_ms = operation.expiry_ms;
        epidemic_finality_add(&peer->world->finality, part);
        epidemic_world_trace(
            peer->world, "peer %" PRIu32 " %s key %" PRIu32 ": %016" PRIx64 " after %016" PRIx64,
            peer->index,
            part->is_condition ? "checks"
            : part->is_delete  ? "deletes"
                               : "writes",
            part->key, part->version.id, part->seen.id);
    }
}

void epidemic_bookings_write(struct epidemic_world *world, struct epidemic_peer *peer, uint32_t key,
                             const struct request *request)
{
    struct space *space = &epidemic_peer_replica(peer)->space;
    struct finality_write parts[PARTS_MAX] = {{.key = 0}};
    char text[EPIDEMIC_KEY_BYTES];
    struct buf steps;
    uint64_t handle = ++world->load.handle;
    uint64_t known = knowledge_dots(&space->known);
    uint32_t count = 1;
    while (world->load.has_transactions && count < PARTS_MAX && count < world->keys &&
           rng_one_in(&world->load.rng, 2))
        count++;
    space->utc_ms = epidemic_peer_readers_ms(peer);
    for (uint32_t i = 0; i < count; i++) {
        parts[i] = (struct finality_write){.key = (key + i) % world->keys,
                                           .value_hash = hash64(request->value, 0),
                                           .is_delete = request->kind == REQUEST_DELETE,
                                           .handle = handle};
        enum err error = space_read(space, epidemic_oracle_key(parts[i].key, text), SPACE_LATEST,
                                    copy_version, &parts[i].seen);
        CHECK(error == ERR_OK || error == ERR_NOT_FOUND || space->lacks_view);
    }
    uint64_t ttl_ms = request->item.expiry_ms != 0 ? request->item.expiry_ms - space->utc_ms : 0;
    conditional_begin(&steps, (struct operation_id){0});
    if (count > 1)
        draw_transaction(&world->load.rng, request, ttl_ms, parts, count, &steps);
    struct request booking =
        count > 1 ? conditional_request(request->keyspace, buf_slice(&steps)) : *request;
    booking.outcome_wait = OUTCOME_WAIT_IF_CONNECTED;
    if (count == 1 && handle % CONDITIONAL_ONE_IN == 0) {
        booking.item.condition =
            stamp_is_zero(parts[0].seen) ? CONDITION_ABSENT : CONDITION_PRESENT;
        parts[0].is_dismissed = true; // if its node reports a rejection
    }
    world->load.is_booking = true;
    epidemic_peer_request(peer, &booking, handle);
    world->load.is_booking = false;
    buf_release(&steps);
    if (knowledge_dots(&space->known) != known)
        add_parts(peer, parts, count);
    epidemic_bookings_check_step(world, peer);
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
    for (uint32_t i = 0; i < world->finality.count; i++) {
        struct finality_write *write = &world->finality.writes[i];
        if (write->handle != handle)
            continue;
        write->is_acknowledged = reply->error == ERR_OK;
        if ((reply->is_stable && write->outcome != OUTCOME_FINAL) ||
            (reply->error == ERR_MISMATCH && !outcome_is_rejection(write->outcome)))
            epidemic_world_violation(world, "a reply reports an outcome that was not decided");
    }
}

static void report_violation(const struct epidemic_peer *peer, const char *violation)
{
    if (violation != NULL)
        epidemic_world_violation(peer->world, "peer %" PRIu32 ": %s", peer->index, violation);
}

void epidemic_bookings_check_step(struct epidemic_world *world, struct epidemic_peer *peer)
{
    if (world->load.is_booking)
        return;
    world->finality.utc_ms = epidemic_world_utc_ms(world);
    report_violation(peer, epidemic_finality_check_step(&world->finality, &peer->finality,
                                                        &epidemic_peer_replica(peer)->space));
}

static bool has_decidable_write(struct space *space, uint32_t key)
{
    char text[EPIDEMIC_KEY_BYTES];
    struct forecast forecast = {0};
    bool has_write = forecast_make(space, epidemic_oracle_key(key, text), FORECAST_TO_DECIDE,
                                   &forecast) != ERR_OK ||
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
        if (checkpoint_is_awaited(space))
            report_violation(&world->peers[i], "some decisions are still hidden");
        report_violation(&world->peers[i], epidemic_finality_check_end(&world->finality, space,
                                                                       world->disks_lost > 0));
    }
}
