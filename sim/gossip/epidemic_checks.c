#include "sim/gossip/epidemic_checks.h"

#include "base/check.h"
#include "sim/gossip/epidemic_bookings.h"

#include <inttypes.h>
#include <stdio.h>

// What another clock shows is known up to half of how long it may take to answer.
enum { ANSWER_MS_MAX = CLOCKS_ANSWER_US_MAX / 2000 };
enum { PEERS_FEW = 64, INVARIANTS_ONE_IN_OF_MANY = 64 };

// --- one peer

// A delete that nobody asked for.
static void judge_removal(struct epidemic_world *world, struct epidemic_peer *peer,
                          const struct space *space, const struct oracle_operation *operation)
{
    uint64_t skew_ms = world->replica.expiry_skew_ms;
    uint64_t until_ms = epidemic_world_utc_ms(world) + ANSWER_MS_MAX - skew_ms;
    const char *wrong =
        epidemic_oracle_judge_removal(&world->oracle, operation, &space->known, until_ms);
    if (wrong == NULL && !epidemic_peer_replica(peer)->primary.is_self)
        wrong = "a peer other than the primary removed an expired version";
    world->removals++;
    if (wrong != NULL)
        epidemic_world_violation(world, "peer %" PRIu32 ", operation %" PRIu32 ": %s", peer->index,
                                 operation->number, wrong);
}

// Of a store that lost something without a word nothing of this can be asked.
static void judge_operation(struct epidemic_world *world, struct epidemic_peer *peer,
                            const struct space *space, const struct oracle_operation *operation)
{
    if (world->oracle.at_risk[operation->key])
        return;
    if (operation->dead && !world->load.asks)
        judge_removal(world, peer, space, operation);
    if (epidemic_oracle_skips_own(&world->oracle, operation))
        epidemic_world_violation(world,
                                 "peer %" PRIu32 ", operation %" PRIu32
                                 ": it does not supersede its origin's earlier writes",
                                 peer->index, operation->number);
}

static void on_written(void *context, uint32_t index, const struct space *space,
                       const struct oracle_operation *operation)
{
    struct epidemic_world *world = context;
    epidemic_load_on_written(&world->load, operation->number);
    epidemic_world_trace(world,
                         "peer %" PRIu32 ": operation %" PRIu32 " is %s of key %" PRIu32
                         ", %016" PRIx64 ".%" PRIu64,
                         index, operation->number, operation->dead ? "a delete" : "a put",
                         operation->key, operation->dot.origin, operation->dot.sequence);
    judge_operation(world, &world->peers[index], space, operation);
}

static void on_wrong(void *context, const char *text)
{
    epidemic_world_violation(context, "%s", text);
}

static bool is_over(const void *context)
{
    const struct epidemic_world *world = context;
    return world->violation != NULL;
}

static struct epidemic_witness *witness_of(void *context, uint32_t index)
{
    struct epidemic_world *world = context;
    return &world->peers[index].witness;
}

void epidemic_checks_init(struct epidemic_world *world)
{
    world->court = (struct epidemic_court){.oracle = &world->oracle,
                                           .peers = world->peer_count,
                                           .witness_of = witness_of,
                                           .sight = &world->sight,
                                           .rng = &world->look_rng,
                                           .on_written = on_written,
                                           .on_wrong = on_wrong,
                                           .is_over = is_over,
                                           .context = world};
}

void epidemic_checks_after_step(struct epidemic_world *world, struct epidemic_peer *peer)
{
    struct replica *replica = epidemic_peer_replica(peer);
    uint64_t one_in = world->peer_count <= PEERS_FEW ? 1 : INVARIANTS_ONE_IN_OF_MANY;
    if (world->violation != NULL || world->skips_step_checks)
        return;
    if (rng_one_in(&world->look_rng, one_in))
        gossip_invariants(peer->core);
    if (replica != NULL && epidemic_world_is_first_wins(world))
        epidemic_bookings_check_step(world, peer);
    else if (replica != NULL)
        epidemic_witness_after_step(&world->court, &peer->witness, peer->index, &replica->space);
}

void epidemic_checks_on_durable(struct epidemic_peer *peer)
{
    const struct replica *replica = epidemic_peer_replica(peer);
    if (replica != NULL)
        epidemic_witness_on_durable(&peer->witness, &replica->space);
}

void epidemic_checks_on_start(struct epidemic_world *world, struct epidemic_peer *peer)
{
    const struct replica *replica = epidemic_peer_replica(peer);
    finality_view_reset(&peer->finality);
    if (replica != NULL && !epidemic_world_is_first_wins(world))
        epidemic_witness_on_start(&world->court, &peer->witness, peer->index, &replica->space);
}

// Whether another peer has it, durably or not yet.
static bool is_known_elsewhere(const struct epidemic_world *world, const struct epidemic_peer *peer,
                               struct dot dot)
{
    for (uint32_t i = 0; i < world->peer_count; i++) {
        const struct replica *replica = epidemic_peer_replica(&world->peers[i]);
        if (i != peer->index && ((replica != NULL && knowledge_has(&replica->space.known, dot)) ||
                                 knowledge_has(&world->peers[i].witness.known_durable, dot)))
            return true;
    }
    return false;
}

void epidemic_checks_on_disk_lost(struct epidemic_world *world, struct epidemic_peer *peer)
{
    world->disks_lost++;
    epidemic_witness_on_loss(&world->court, peer->index);
}

void epidemic_checks_on_left(struct epidemic_world *world, struct epidemic_peer *peer)
{
    bool sure = world->disks_lost == 0 && world->crashes == 0;
    for (uint32_t i = 0; i < world->oracle.count && sure; i++) {
        const struct oracle_operation *operation = world->oracle.list[i];
        if (operation->writer == peer->index && operation->acknowledged &&
            !operation->may_be_lost && !is_known_elsewhere(world, peer, operation->dot))
            epidemic_world_violation(
                world, "peer %" PRIu32 " may leave with the only copy of operation %" PRIu32,
                peer->index, operation->number);
    }
    epidemic_checks_on_disk_lost(world, peer);
}

// --- all peers

static const struct space *space_of(const struct epidemic_world *world, uint32_t index)
{
    const struct replica *replica = epidemic_peer_replica(&world->peers[index]);
    return replica != NULL ? &replica->space : NULL;
}

bool epidemic_checks_converged(const struct epidemic_world *world)
{
    const struct space *first = space_of(world, 0);
    for (uint32_t i = 0; i < world->peer_count; i++) {
        const struct space *space = space_of(world, i);
        if (space == NULL || !knowledge_equal(&space->known, &first->known) ||
            !digest_equal(&space->digests.total, &first->digests.total))
            return false;
    }
    return true;
}

bool epidemic_checks_stable(const struct epidemic_world *world)
{
    for (uint32_t i = 0; i < world->peer_count; i++) {
        const struct space *space = space_of(world, i);
        if (space == NULL || !knowledge_contains(&space->stable, &space->known))
            return false;
    }
    return true;
}

// What the first peer that is not like the others lacks, for whoever looks into a failure.
static void explain(const struct epidemic_world *world, char *text, size_t length)
{
    const struct space *first = space_of(world, 0);
    snprintf(text, length, "all peers agree");
    for (uint32_t i = 0; i < world->peer_count; i++) {
        const struct space *space = space_of(world, i);
        if (space == NULL) {
            snprintf(text, length, "peer %" PRIu32 " is not running", i);
            return;
        }
        if (!knowledge_equal(&space->known, &first->known) ||
            !digest_equal(&space->digests.total, &first->digests.total)) {
            snprintf(text, length,
                     "peer 0 knows %" PRIu64 " and shows %" PRIu64 ", peer %" PRIu32
                     " knows %" PRIu64 " and shows %" PRIu64,
                     knowledge_dots(&first->known), first->digests.total.count, i,
                     knowledge_dots(&space->known), space->digests.total.count);
            return;
        }
    }
}

// --- at rest

static void check_acknowledged(struct epidemic_world *world, const struct knowledge *known)
{
    for (uint32_t i = 0; i < world->oracle.count; i++) {
        const struct oracle_operation *operation = world->oracle.list[i];
        if (operation->acknowledged && !operation->may_be_lost &&
            !knowledge_has(known, operation->dot))
            epidemic_world_violation(
                world, "operation %" PRIu32 " of peer %" PRIu32 " was acknowledged but is lost",
                operation->number, operation->writer);
    }
}

static void check_peer(struct epidemic_world *world, struct epidemic_peer *peer)
{
    struct replica *replica = epidemic_peer_replica(peer);
    bool equal = false;
    if (replica == NULL) {
        epidemic_world_violation(world, "peer %" PRIu32 " has no replica", peer->index);
        return;
    }
    // By now no store is damaged any more: whatever happened, the live versions are those of R9.
    epidemic_witness_look_at_all(&world->court, &peer->witness, peer->index, &replica->space);
    enum err error = space_recount(&replica->space, &peer->effects, &equal);
    if (error != ERR_OK || !equal)
        epidemic_world_violation(world, "peer %" PRIu32 ": its digests differ from recomputed ones",
                                 peer->index);
    epidemic_peer_after_step(peer);
}

void epidemic_checks_end(struct epidemic_world *world)
{
    char text[192];
    if (world->violation != NULL)
        return;
    if (!epidemic_checks_converged(world)) {
        explain(world, text, sizeof text);
        epidemic_world_violation(world, "the peers did not converge: %s", text);
        return;
    }
    for (uint32_t i = 0; i < world->peer_count && world->violation == NULL; i++)
        check_peer(world, &world->peers[i]);
    check_acknowledged(world, &space_of(world, 0)->known);
}
