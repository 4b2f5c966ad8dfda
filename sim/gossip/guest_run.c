#include "sim/gossip/guest_run.h"

#include "base/check.h"
#include "sim/gossip/guest_disaster.h"
#include "sim/gossip/guest_forger.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    ACTIONS = 200,
    ACTIONS_BEFORE_RESTORE = 40,
    RETURNS = 12, // after the restore, before all partitions end
    NOTES = 4,
    WRITERS = 3, // persons 1 to 3 write notes; person 1 has two guest devices
    GUEST_READER = 4,
    FAULTY = 5,
    SIDES = 3,
    QUOTA_OPERATIONS = 60,
    GUEST_SETTLING_S = 900
};

struct guest_trial {
    struct guest_world world;
    struct guest_oracle oracle;
    struct guest_disaster disaster;
    struct guest_machine *forger;
    struct guest_machine *copied; // the guest whose disk is in `copy`, or NULL
    struct disk_copy copy;
    bool trace;
    uint64_t forgeries;
};

static uint64_t guest_draw(struct guest_trial *run, uint64_t bound)
{
    return rng_below(&run->world.rng, bound);
}

static bool is_guest(const struct guest_machine *machine)
{
    return machine->guest_config.person != 0;
}

// --- actions

static void write_note(struct guest_trial *run, struct guest_machine *machine)
{
    uint32_t person =
        is_guest(machine) ? machine->guest_config.person : 1 + (uint32_t)guest_draw(run, WRITERS);
    if (!is_guest(machine) && guest_draw(run, WRITERS + 1) == 0)
        person = GUEST_WORLD_BROWSER_PERSON;
    for (uint64_t count = 1 + guest_draw(run, 3); count > 0; count--)
        guest_oracle_write(&run->oracle, machine, person, (uint8_t)guest_draw(run, NOTES),
                           guest_draw(run, 4) != 0);
}

static void guest_forge(struct guest_trial *run, struct guest_machine *machine)
{
    run->forgeries++;
    guest_forger_act(&run->world, run->forger, machine);
}

static void partition(struct guest_trial *run, struct guest_machine *machine)
{
    guest_world_set_side(&run->world, machine, (uint32_t)guest_draw(run, SIDES));
}

static void cut_off_guests(struct guest_trial *run, struct guest_machine *machine)
{
    (void)machine;
    for (uint32_t i = 0; i < run->world.machine_count; i++)
        guest_world_set_side(&run->world, &run->world.machines[i], i >= run->world.member_count);
}

static void heal(struct guest_trial *run, struct guest_machine *machine)
{
    (void)machine;
    for (uint32_t i = 0; i < run->world.machine_count; i++) {
        guest_machine_start(&run->world.machines[i]);
        guest_world_set_side(&run->world, &run->world.machines[i], 0);
    }
}

static void guest_crash(struct guest_trial *run, struct guest_machine *machine)
{
    guest_machine_crash(machine);
    guest_oracle_on_crash(&run->oracle, machine);
    if (guest_draw(run, 2) == 0)
        guest_machine_start(machine);
    guest_world_set_side(&run->world, machine, machine->endpoint.side);
}

// Saves a copy of a guest's disk if no copy exists. Otherwise rolls that guest back to the copy,
// but only after all members have its writes, so that the rollback loses none of them.
static void copy_or_restore(struct guest_trial *run, struct guest_machine *machine)
{
    struct guest_machine *copied = run->copied;
    if (copied == NULL && guest_machine_family(machine, KEYSPACE_CONTROL) != 0 &&
        is_guest(machine)) {
        run->copied = machine;
        disk_copy_take(&run->copy, machine->data, machine->voter);
    } else if (copied != NULL && guest_oracle_is_uploaded(&run->oracle, copied)) {
        guest_machine_crash(copied);
        disk_copy_restore(&run->copy, copied->data, copied->voter);
        guest_oracle_on_restore(&run->oracle, copied);
        guest_machine_start(copied);
        run->copied = NULL;
    }
}

static void toggle_ban(struct guest_trial *run, struct guest_machine *machine)
{
    uint32_t person = is_guest(machine) ? machine->guest_config.person : FAULTY;
    (void)guest_world_set_ban(&run->world, GUEST_WORLD_CHANNEL, person, guest_draw(run, 3) == 0);
}

static void back_up(struct guest_trial *run, struct guest_machine *machine)
{
    guest_disaster_back_up(&run->disaster, machine);
}

static void pause_for_long(struct guest_trial *run, struct guest_machine *machine)
{
    (void)machine;
    guest_world_run(&run->world, guest_draw(run, 20 * GUEST_WORLD_SECOND_US));
}

static const struct action {
    const char *name;
    unsigned weight;
    void (*run)(struct guest_trial *run, struct guest_machine *machine);
} guest_actions[] = {{"write", 30, write_note},
                     {"forge", 31, guest_forge},
                     {"back up", 3, back_up},
                     {"partition", 9, partition},
                     {"cut off the guests", 3, cut_off_guests},
                     {"heal", 6, heal},
                     {"crash", 6, guest_crash},
                     {"copy or restore", 4, copy_or_restore},
                     {"ban or unban", 4, toggle_ban},
                     {"pause", 4, pause_for_long}};

static void guest_act(struct guest_trial *run)
{
    struct guest_world *world = &run->world;
    struct guest_machine *machine = &world->machines[guest_draw(run, world->machine_count)];
    const struct action *action = guest_actions;
    for (uint64_t left = guest_draw(run, 100); left >= action->weight; action++)
        left -= action->weight;
    if (run->trace)
        printf("%12" PRIu64 " %s: %s\n", timeline_now_us(world->timeline), machine->endpoint.host,
               action->name);
    action->run(run, machine);
    // Some pauses are short, so that the next action overlaps a transfer that this one started.
    guest_world_run(world, guest_draw(run, guest_draw(run, 3) == 0 ? 30000 : 600000));
    guest_oracle_check(&run->oracle);
}

// --- phases

// Publishes the access records. Those that deny access come first, so that no machine ever sees
// the grant of the faulty guest's friends without them.
static void guest_grant_access(struct guest_trial *run)
{
    struct guest_world *world = &run->world;
    CHECK(guest_world_set_ban(world, GUEST_WORLD_CHANNEL, GUEST_FORGER_BANNED, true));
    CHECK(guest_world_revoke_new_device(world, GUEST_WORLD_CHANNEL, GUEST_FORGER_REVOKED));
    guest_world_run(world, 5 * GUEST_WORLD_SECOND_US);
    for (uint32_t person = 1; person <= GUEST_WORLD_PERSONS; person++)
        CHECK(guest_world_grant(world, GUEST_WORLD_CHANNEL, person,
                                person == GUEST_READER ? CHANNEL_ROLE_READ : CHANNEL_ROLE_WRITE));
    for (uint32_t i = run->world.member_count; i < world->machine_count; i++) {
        const struct guest_machine *guest = &world->machines[i];
        CHECK(guest_world_set_device(world, GUEST_WORLD_CHANNEL, guest, true));
        if (guest->guest_config.person == 1)
            CHECK(guest_world_set_device(world, GUEST_WORLD_PRIVATE_CHANNEL, guest, true));
    }
}

static const struct scenario {
    uint32_t members;
    enum guest_disaster_kind disaster;
} scenarios[] = {{1, GUEST_DISASTER_SNAPSHOT}, {GUEST_WORLD_MEMBERS, GUEST_DISASTER_BACKUP},
                 {1, GUEST_DISASTER_SNAPSHOT}, {GUEST_WORLD_MEMBERS, GUEST_DISASTER_OLD_BACKUP},
                 {1, GUEST_DISASTER_BACKUP},   {GUEST_WORLD_MEMBERS, GUEST_DISASTER_REPLICAS}};

static void set_up(struct guest_trial *run, uint64_t seed)
{
    struct guest_world *world = &run->world;
    struct guest_limits limits = guest_limits_default();
    limits.operations = QUOTA_OPERATIONS;
    const struct scenario *scenario = &scenarios[seed % (sizeof scenarios / sizeof *scenarios)];
    guest_world_init(world, seed, scenario->members, &limits);
    run->disaster.kind = scenario->disaster;
    world->links.delay_us_max = guest_draw(run, 2) == 0 ? 2000 : 100000;
    run->oracle.world = world;
    run->oracle.faulty = FAULTY;
    run->disaster.oracle = &run->oracle;
    for (uint32_t person = 1; person <= FAULTY; person++)
        run->forger = guest_world_add_guest(world, person);
    (void)guest_world_add_guest(world, 1);
    guest_grant_access(run);
    heal(run, NULL);
    guest_world_run(world, 3 * GUEST_WORLD_SECOND_US);
    while (guest_world_space(world->machines) == NULL)
        guest_world_run(world, GUEST_WORLD_SECOND_US);
    back_up(run, world->machines);
}

// Gives the faulty guest and its accomplice a role, and lifts the other persons' bans.
static void set_faulty_role(struct guest_trial *run, enum channel_role role)
{
    struct guest_world *world = &run->world;
    CHECK(guest_world_grant(world, GUEST_WORLD_CHANNEL, FAULTY, role));
    CHECK(guest_world_grant(world, GUEST_WORLD_CHANNEL, GUEST_FORGER_ACCOMPLICE, role));
    for (uint32_t person = 1; person <= FAULTY; person++)
        CHECK(guest_world_set_ban(world, GUEST_WORLD_CHANNEL, person, false));
}

static void guest_settle(struct guest_trial *run)
{
    struct guest_world *world = &run->world;
    const char *pending = "";
    heal(run, NULL);
    guest_world_run(world, GUEST_WORLD_SECOND_US);
    set_faulty_role(run, CHANNEL_ROLE_NONE);
    for (unsigned i = 0; i < GUEST_SETTLING_S / 5 && pending != NULL && world->violation[0] == '\0';
         i++) {
        if (i < NOTES)
            guest_forge(run, &world->machines[guest_draw(run, world->machine_count)]);
        guest_world_run(world, 5 * GUEST_WORLD_SECOND_US);
        guest_oracle_check(&run->oracle);
        pending = guest_oracle_pending(&run->oracle);
    }
    if (pending != NULL)
        guest_world_violation(world, "the machines did not converge: %s", pending);
}

static void let_one_return(struct guest_trial *run)
{
    struct guest_world *world = &run->world;
    guest_world_set_side(world, &world->machines[guest_draw(run, world->machine_count)], 0);
    guest_disaster_run(&run->disaster, guest_draw(run, 3 * GUEST_WORLD_SECOND_US));
    guest_forge(run, &world->machines[guest_draw(run, world->machine_count)]);
    guest_forge(run, &world->machines[guest_draw(run, world->member_count)]);
}

// Loses the cluster in the middle of further faults, and restores the last backup while the guests
// return one by one.
static void lose_and_restore(struct guest_trial *run)
{
    struct guest_world *world = &run->world;
    const char *pending = "";
    set_faulty_role(run, CHANNEL_ROLE_WRITE);
    for (unsigned i = 0; i < ACTIONS_BEFORE_RESTORE && world->violation[0] == '\0'; i++)
        guest_act(run);
    guest_disaster_strike(&run->disaster);
    guest_grant_access(run);
    while (guest_disaster_restore_next(&run->disaster))
        if (run->disaster.kind == GUEST_DISASTER_OLD_BACKUP || guest_draw(run, 4) == 0)
            let_one_return(run);
    for (unsigned i = 0; i < RETURNS; i++)
        let_one_return(run);
    heal(run, NULL);
    set_faulty_role(run, CHANNEL_ROLE_NONE);
    for (unsigned i = 0; i < GUEST_SETTLING_S / 5 && pending != NULL; i++) {
        guest_disaster_run(&run->disaster, 5 * GUEST_WORLD_SECOND_US);
        pending = guest_disaster_pending(&run->disaster);
    }
    if (pending != NULL)
        guest_world_violation(world, "%s", pending);
}

void guest_run(uint64_t seed, bool trace, struct guest_run_result *out)
{
    struct guest_trial *run = memory_zeroed(1, sizeof *run);
    run->trace = trace;
    set_up(run, seed);
    for (unsigned i = 0; i < ACTIONS && run->world.violation[0] == '\0'; i++)
        guest_act(run);
    guest_settle(run);
    if (run->world.violation[0] == '\0')
        lose_and_restore(run);
    *out = (struct guest_run_result){.writes = run->oracle.count,
                                     .forgeries = run->forgeries,
                                     .events = timeline_steps(run->world.timeline)};
    memcpy(out->violation, run->world.violation, sizeof out->violation);
    disk_copy_release(&run->copy);
    guest_disaster_release(&run->disaster);
    guest_world_release(&run->world);
    free(run);
}
