#include "sim/gossip/epidemic_fleet.h"

#include "core/space/changes.h"
#include "core/space/outcome.h"
#include "sim/gossip/epidemic_world.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    MEMBERS = EPIDEMIC_WORLD_MEMBERS_MAX,
    SYNC_MS = 500,
    SYNC_ATTEMPTS = 100,
    FAULT_DAYS = 20,
    SNAPSHOT_DAY = 1, // of these
    RESTORE_DAY = 11,
    ABRIDGED_ROUNDS_MAX = 60,
    SETTLING_DAYS = 3 * FLEET_WEEK_DAYS // garbage collection catches up before the last day
};

struct fleet {
    struct epidemic_world world;
    struct fleet_costs sums;
    struct buf cursor;
    uint32_t rounds;                // how often each van has started
    struct store_sim *snapshots[2]; // both of the first van
};

static bool is_van(uint64_t store_id)
{
    return (uint32_t)store_id > MEMBERS;
}

static void count_message(void *context, enum net_sim_fate fate, uint64_t from, uint64_t to,
                          struct slice bytes)
{
    struct fleet_costs *sums = context;
    if (fate == NET_SIM_DELIVERED)
        *(is_van(from) || is_van(to) ? &sums->sync_bytes : &sums->write_bytes) += bytes.length;
}

static void pass_fleet_time(struct epidemic_world *world, uint64_t ms)
{
    timeline_run_until(world->timeline, epidemic_world_now_us(world) + ms * 1000);
}

static struct space *space_of_peer(const struct epidemic_peer *peer)
{
    return &epidemic_peer_replica(peer)->space;
}

static void start_member(struct epidemic_world *world, uint32_t index)
{
    epidemic_peer_start(&world->peers[index]);
    for (uint32_t i = 0; i < MEMBERS; i++)
        if (i != index)
            epidemic_peer_meet(&world->peers[index], &world->peers[i], true);
    epidemic_peer_after_step(&world->peers[index]);
}

// Writes once for each day, under a new origin each time. Returns the last dot.
static struct dot write_offline(struct epidemic_peer *van, uint32_t days)
{
    char key[EPIDEMIC_KEY_BYTES];
    const struct request put = {.kind = REQUEST_PUT,
                                .keyspace = EPIDEMIC_WORLD_KEYSPACE,
                                .key = epidemic_oracle_key(van->index - MEMBERS, key),
                                .value = slice_of(&van->starts, sizeof van->starts)};
    van->offline = 1;
    epidemic_peer_start(van);
    epidemic_peer_request(van, &put, EPIDEMIC_WORLD_BUNDLE_HANDLE);
    for (uint32_t day = 1; day < days; day++) {
        space_of_peer(van)->origin = 0; // as after a start
        epidemic_peer_request(van, &put, EPIDEMIC_WORLD_BUNDLE_HANDLE);
    }
    van->offline = 0;
    return (struct dot){space_of_peer(van)->origin, space_of_peer(van)->next - 1};
}

static void run_van(struct epidemic_world *world, struct epidemic_peer *van, uint32_t days)
{
    const struct epidemic_peer *primary = epidemic_world_primary_of(world);
    const struct request exchange = {.kind = REQUEST_EXCHANGE,
                                     .keyspace = EPIDEMIC_WORLD_KEYSPACE,
                                     .bundle.since = primary->store_id};
    struct dot dot = write_offline(van, days);
    if (knowledge_has(&space_of_peer(primary)->known, dot))
        epidemic_world_violation(world, "peer %" PRIu32 " has reused a dot", van->index);
    epidemic_peer_meet(van, primary, true);
    for (unsigned i = 0; i < SYNC_ATTEMPTS; i++) {
        epidemic_peer_request(van, &exchange, EPIDEMIC_WORLD_BUNDLE_HANDLE);
        pass_fleet_time(world, SYNC_MS / 2);
        if (i > 0 && knowledge_has(&space_of_peer(van)->stable, dot) &&
            digest_equal(&space_of_peer(van)->digests.total,
                         &space_of_peer(primary)->digests.total))
            return;
    }
    epidemic_world_violation(world, "peer %" PRIu32 " did not finish its sync", van->index);
}

static bool skip_change(void *context, const struct operation *operation, enum operation_form form,
                        uint64_t id_head)
{
    (void)context;
    (void)operation;
    (void)form;
    (void)id_head;
    return true;
}

static void follow_changes(struct fleet *fleet, struct space *space)
{
    struct change_cursor cursor = {0};
    if (fleet->cursor.length > 0)
        CHECK(change_cursor_parse(buf_slice(&fleet->cursor), &cursor) == ERR_OK);
    for (unsigned i = 0; i < SYNC_ATTEMPTS && changes_cursor_is_ahead(space, &cursor); i++)
        pass_fleet_time(&fleet->world, SYNC_MS);
    if (changes_cursor_is_ahead(space, &cursor) || changes_may_miss_deletion(space, &cursor)) {
        epidemic_world_violation(&fleet->world, "a member cannot continue the cursor");
        changes_restart(space, &cursor);
    }
    changes_forget_confirmed(space, &cursor);
    CHECK(changes_walk(space, &space->known, &cursor.seen, skip_change, NULL) == ERR_OK);
    CHECK(!changes_finish(space, &cursor));
    buf_clear(&fleet->cursor);
    change_cursor_format(&cursor, &fleet->cursor);
    fleet->sums.cursor_bytes += fleet->cursor.length;
    change_cursor_release(&cursor);
}

static void inject_faults(struct fleet *fleet)
{
    struct epidemic_world *world = &fleet->world;
    for (unsigned i = 0; i < 2; i++) {
        epidemic_peer_change_disk(&world->peers[MEMBERS + i], fleet->snapshots[i], i == 0);
        fleet->snapshots[i] = NULL;
    }
    uint32_t member = (uint32_t)rng_below(&world->rng, MEMBERS);
    epidemic_peer_crash(&world->peers[member]);
    start_member(world, member);
}

// Each van starts once, and makes the writes of `days` days.
static void run_fleet_round(struct fleet *fleet, uint32_t days)
{
    struct epidemic_world *world = &fleet->world;
    uint32_t fault_day = fleet->rounds++ % FAULT_DAYS;
    if (fault_day == RESTORE_DAY)
        inject_faults(fleet);
    for (uint32_t i = MEMBERS; i < world->peer_count; i++) {
        run_van(world, &world->peers[i], days);
        for (unsigned j = 0; j < 2 && i == MEMBERS && fault_day == SNAPSHOT_DAY; j++)
            fleet->snapshots[j] = epidemic_peer_copy_disk(&world->peers[i]);
        epidemic_peer_crash(&world->peers[i]);
        follow_changes(fleet, space_of_peer(&world->peers[i % MEMBERS]));
    }
}

// Spreads the days evenly over the rounds.
static void run_days(struct fleet *fleet, uint32_t days, uint32_t rounds)
{
    for (uint32_t i = 0; i < rounds && fleet->world.violation == NULL; i++)
        run_fleet_round(fleet, days * (i + 1) / rounds - days * i / rounds);
}

static void run_unmeasured_days(struct fleet *fleet, uint32_t days)
{
    uint32_t settling = days < SETTLING_DAYS ? days : SETTLING_DAYS;
    uint32_t abridged = days - settling;
    run_days(fleet, abridged, abridged < ABRIDGED_ROUNDS_MAX ? abridged : ABRIDGED_ROUNDS_MAX);
    run_days(fleet, settling, settling);
}

static struct fleet_costs measure_days(struct fleet *fleet, uint32_t days)
{
    uint64_t syncs = (uint64_t)days * (fleet->world.peer_count - MEMBERS);
    CHECK(syncs > 0);
    fleet->sums = (struct fleet_costs){0};
    run_days(fleet, days, days);
    return (struct fleet_costs){fleet->sums.sync_bytes / syncs, fleet->sums.write_bytes / syncs,
                                fleet->sums.cursor_bytes / syncs};
}

static void init_world(struct epidemic_world *world, const struct fleet_setting *fleet)
{
    struct epidemic_world_setting setting = {.seed = fleet->seed,
                                             .peers = MEMBERS + fleet->vans,
                                             .keys = fleet->vans,
                                             .peers_max = PEERS_MAX,
                                             .replica = replica_setting_default(),
                                             .net.delay = {.us_min = 500, .us_max = 2000},
                                             .sync = {.us_min = 100, .us_max = 1000}};
    setting.replica.rumor_ms = SYNC_MS / 5;
    setting.replica.stability_ms = SYNC_MS / 5;
    setting.replica.anti_entropy_ms = UINT64_C(4) * SYNC_MS;
    setting.replica.audit_ms = (uint64_t)fleet->vans * SYNC_MS;
    setting.replica.retention_ms = FLEET_WEEK_DAYS * setting.replica.audit_ms;
    if (!fleet->has_baselines)
        setting.replica.baseline_origins = 0;
    if (fleet->is_first_wins)
        outcome_configure(&setting.replica.space);
    epidemic_world_init(world, &setting);
    world->skips_step_checks = true;
    for (uint32_t i = MEMBERS; i < world->peer_count; i++)
        world->peers[i].unreachable = world->peers[i].is_nameless = true;
    for (uint32_t i = 0; i < MEMBERS; i++)
        start_member(world, i);
}

void epidemic_fleet_run(const struct fleet_setting *setting, struct fleet_result *out)
{
    struct fleet fleet = {.sums = {0}};
    buf_init(&fleet.cursor, SIZE_MAX / 2);
    init_world(&fleet.world, setting);
    net_sim_set_watch(fleet.world.net, count_message, &fleet.sums);
    out->first_week = measure_days(&fleet, FLEET_WEEK_DAYS);
    run_unmeasured_days(&fleet, setting->days - FLEET_WEEK_DAYS - 1);
    out->last_day = measure_days(&fleet, 1);
    out->origins = knowledge_origins(&space_of_peer(&fleet.world.peers[0])->known);
    snprintf(out->violation, sizeof out->violation, "%s", fleet.world.violation_text);
    for (unsigned i = 0; i < 2; i++)
        if (fleet.snapshots[i] != NULL)
            store_sim_free(fleet.snapshots[i]);
    epidemic_world_release(&fleet.world);
    buf_release(&fleet.cursor);
}
