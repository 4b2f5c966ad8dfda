#include "sim/gossip/device_run.h"

#include "base/check.h"
#include "core/space/space_store.h"
#include "sim/gossip/device_forger.h"
#include "sim/gossip/device_resume.h"
#include "sim/gossip/device_sales.h"
#include "sim/gossip/guest_disaster.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

// The persons of the devices, in the order of their machines. The last has only a channel.
enum { FIRST_WRITER = 2, READER = 5, STOLEN, BYSTANDER };

enum {
    DEVICE_ACTIONS = 150,
    ACTIONS_AFTER_BACKUP = 30,
    BURST_MAX = 40,
    LARGE_VALUE_ONE_IN = 100,
    LARGE_VALUE_BYTES = 150 << 10,
    DEVICE_SIDES = 3,
    KEYSPACES = 2,
    DEVICE_STEP_US = 50 * 1000,
    RECOVERY_STEP_US = 1000, // some stages of a recovery last only for one store write
    DEVICE_SETTLING_S = 900,
    SWEEPING_S = 3900,
    SWEEPING_SEEDS = 15,   // one seed in this many waits that long
    SYNC_US = 1500 * 1000, // by then, a store with `interval` durability has synced a write
    TTL_MS_SHORT = 20 * 1000,
    CLOCK_ERROR_MS = 48 * 3600 * 1000,
    DEVICE_RESTORED_EPOCH = 1 << 16
};

static const char *const keyspaces[KEYSPACES] = {DEVICE_SEATS, DEVICE_CARTS};

struct run {
    struct guest_world world;
    struct device_oracle oracle;
    struct device_resume resume;
    struct keyspace_grant grants[KEYSPACES];
    struct guest_machine *copied; // the device whose disk is in `device_disk`, or NULL
    struct disk_copy device_disk;
    struct disk_copy member_disk;
    struct buf backups[KEYSPACES];
    struct guest_machine *damaged;                 // the only member whose disk fails, or NULL
    bool is_sold[DEVICE_LASTING_KEYS];             // in the backup
    bool was_sold[BYSTANDER][DEVICE_LASTING_KEYS]; // on this device, before the restore
    enum device_recovery_stage stages[BYSTANDER];  // the latest that each device has reached
    struct device_sales sales[STOLEN];             // by person
    bool is_revoked;
    bool is_restored;
    bool trace;
    uint64_t forgeries;
};

static uint64_t draw(struct run *run, uint64_t bound)
{
    return rng_below(&run->world.rng, bound);
}

static struct guest_machine *device_of(struct run *run, uint32_t person)
{
    return &run->world.machines[run->world.member_count + person - FIRST_WRITER];
}

static bool is_writing_device(const struct guest_machine *machine)
{
    return machine->guest_config.person >= FIRST_WRITER && machine->guest_config.person < READER;
}

static void start_over_if_asked(struct run *run, struct guest_machine *device)
{
    if (device->host == NULL || !guest_host_hub(device->guests)->local.must_start_over ||
        !store_sim_is_even(device->data))
        return;
    if (!run->is_restored)
        guest_world_violation(&run->world, "a device starts over without a restore");
    guest_machine_set_aside(device);
    device_oracle_on_crash(&run->oracle, device);
    guest_machine_start(device);
}

// Until it starts over, a device may run on a copy of its disk from before the sales.
static void check_download(struct run *run, const struct guest_machine *device)
{
    if (device->former_data == NULL || device_oracle_is_downloading(device, DEVICE_SEATS))
        return;
    struct space *seats = device_oracle_space(device, DEVICE_SEATS);
    const bool *was_sold = run->was_sold[device->guest_config.person];
    for (uint8_t key = 0; key < DEVICE_LASTING_KEYS && !seats->lacks_view; key++)
        if ((run->is_sold[key] || was_sold[key]) &&
            device_oracle_read(seats, key, SPACE_LATEST) == 0)
            guest_world_violation(&run->world, "a device serves an incomplete copy");
}

// Restarts a device in half of the stages that its recovery reaches.
static void interrupt_recovery(struct run *run, uint32_t person)
{
    struct guest_machine *device = device_of(run, person);
    enum device_recovery_stage stage = device_resume_stage(device);
    if (stage <= run->stages[person])
        return;
    run->stages[person] = stage;
    if (draw(run, 2) == 0)
        return;
    if (run->trace)
        printf("%12" PRIu64 " %s: restart in stage %s\n", timeline_now_us(run->world.timeline),
               device->endpoint.host, device_resume_stage_name(stage));
    guest_machine_crash(device);
    device_oracle_on_crash(&run->oracle, device);
    if (device->former_data != NULL)
        guest_machine_forget_recovery(device);
    guest_machine_start(device);
    guest_world_set_side(&run->world, device, device->endpoint.side);
}

static bool is_any_device_reloading(struct run *run)
{
    for (uint32_t person = FIRST_WRITER; person <= READER; person++) {
        const struct guest_machine *device = device_of(run, person);
        if (device->former_data != NULL && device_oracle_is_downloading(device, DEVICE_SEATS) &&
            device_resume_stage(device) < DEVICE_RECOVERY_UPLOADING)
            return true;
    }
    return false;
}

static void advance_world(struct run *run, uint64_t duration_us)
{
    uint64_t step_us = is_any_device_reloading(run) ? RECOVERY_STEP_US : duration_us;
    for (uint64_t done_us = 0; done_us < duration_us; done_us += step_us) {
        guest_world_run(&run->world, step_us);
        for (uint32_t person = FIRST_WRITER; person <= READER && run->is_restored; person++)
            interrupt_recovery(run, person);
    }
}

// A run has too few restarts for the usual threshold (rule R46).
static void make_baselines_often(struct run *run)
{
    for (uint32_t i = 0; i < run->world.member_count * KEYSPACES; i++) {
        struct replica *replica = guest_machine_replica(&run->world.machines[i / KEYSPACES],
                                                        keyspaces[i % KEYSPACES], "");
        if (replica != NULL)
            replica->setting.baseline_origins = 2;
    }
}

static void pass_time(struct run *run, uint64_t duration_us)
{
    make_baselines_often(run);
    for (uint64_t done_us = 0; done_us < duration_us; done_us += DEVICE_STEP_US) {
        advance_world(run, duration_us < DEVICE_STEP_US ? duration_us : DEVICE_STEP_US);
        device_oracle_check_views(&run->oracle);
        for (uint32_t person = FIRST_WRITER; person <= READER; person++)
            check_download(run, device_of(run, person));
        for (uint32_t person = FIRST_WRITER; person <= BYSTANDER; person++)
            start_over_if_asked(run, device_of(run, person));
    }
    device_oracle_check_outcomes(&run->oracle);
    if (guest_machine_family(device_of(run, BYSTANDER), DEVICE_SEATS) != 0)
        guest_world_violation(&run->world, "a guest has learned of a keyspace");
}

static void roll_back(struct run *run, struct guest_machine *machine, struct disk_copy *copy)
{
    guest_machine_crash(machine);
    device_oracle_on_crash(&run->oracle, machine);
    disk_copy_restore(copy, machine->data, machine->voter);
    guest_machine_start(machine);
}

// --- actions

// A long TTL outlasts the run, but has passed on some of the wrong clocks.
static uint64_t draw_expiry(struct run *run, const struct guest_machine *machine,
                            const struct device_write *write)
{
    if (machine->host == NULL || write->is_delete || write->key < DEVICE_LASTING_KEYS ||
        draw(run, 2) == 0)
        return 0;
    return host_utc_ms(machine->host) + 1 +
           draw(run, draw(run, 3) == 0 ? CLOCK_ERROR_MS / 4 : TTL_MS_SHORT);
}

static void write_device_key(struct run *run, struct guest_machine *machine)
{
    struct device_write write = {.is_seat = draw(run, 3) != 0,
                                 .key = (uint8_t)draw(run, DEVICE_KEYS)};
    uint32_t person = machine->guest_config.person;
    uint8_t pair = draw(run, 2) == 0 ? DEVICE_PAIR_KEY : DEVICE_MOVE_KEY;
    bool transacts = draw(run, 3) == 0;
    if (person == STOLEN && run->is_revoked)
        return;
    for (uint64_t count = 1 + draw(run, draw(run, 10) == 0 ? BURST_MAX : 2); count > 0; count--) {
        write.is_delete = write.key >= DEVICE_LASTING_KEYS && draw(run, 3) == 0;
        write.expiry_ms = draw_expiry(run, machine, &write);
        write.padding_bytes =
            draw(run, LARGE_VALUE_ONE_IN) == 0 ? (uint32_t)draw(run, LARGE_VALUE_BYTES) : 0;
        if (transacts)
            device_oracle_transact(&run->oracle, machine, pair);
        else if (device_oracle_write(&run->oracle, machine, write) == ERR_OK && person == READER)
            guest_world_violation(&run->world, "a read-only device accepted a write");
    }
}

static void write_on_devices(struct run *run)
{
    for (uint32_t person = FIRST_WRITER; person < READER; person++)
        write_device_key(run, device_of(run, person));
}

static void device_forge(struct run *run, struct guest_machine *machine)
{
    uint32_t person = draw(run, 4) == 0 ? READER + (uint32_t)draw(run, 3) : STOLEN;
    if (draw(run, 2) == 0)
        machine = &run->world.machines[draw(run, run->world.member_count)];
    run->forgeries++;
    device_forger_act(&run->world, device_of(run, person), person == STOLEN && !run->is_revoked,
                      machine);
}

static void device_partition(struct run *run, struct guest_machine *machine)
{
    guest_world_set_side(&run->world, machine, (uint32_t)draw(run, DEVICE_SIDES));
}

static void set_losses(struct run *run, uint64_t one_in)
{
    const struct net_sim_faults faults = {.delay = {.us_min = 50, .us_max = 5000},
                                          .lose_one_in = one_in,
                                          .duplicate_one_in = one_in,
                                          .reorder = one_in != 0};
    net_sim_set_faults(run->world.net, &faults);
}

static void lose_messages(struct run *run, struct guest_machine *machine)
{
    (void)machine;
    set_losses(run, 3 + draw(run, 20));
}

static void heal_machines(struct run *run, uint32_t count)
{
    set_losses(run, 0);
    for (uint32_t i = 0; i < count; i++) {
        store_sim_set_room(run->world.machines[i].data, STORE_ROOM_PLENTY);
        guest_machine_start(&run->world.machines[i]);
        guest_world_set_side(&run->world, &run->world.machines[i], 0);
    }
}

static void device_heal(struct run *run, struct guest_machine *machine)
{
    (void)machine;
    heal_machines(run, run->world.machine_count);
}

static void crash(struct run *run, struct guest_machine *machine)
{
    guest_machine_crash(machine);
    device_oracle_on_crash(&run->oracle, machine);
    if (draw(run, 3) != 0)
        guest_machine_start(machine);
    guest_world_set_side(&run->world, machine, machine->endpoint.side);
}

// Cuts the power of `machine` and of most members during an upload. The members' own clients pause
// first, because `interval` durability may lose their last writes. A device's write must survive.
static void lose_power(struct run *run, struct guest_machine *machine)
{
    pass_time(run, SYNC_US);
    write_on_devices(run);
    pass_time(run, draw(run, GUEST_WORLD_SECOND_US));
    for (uint32_t i = 0; i < run->world.machine_count; i++) {
        struct guest_machine *victim = &run->world.machines[i];
        if (victim == machine || (i < run->world.member_count && draw(run, 4) != 0)) {
            guest_machine_lose_power(victim);
            crash(run, victim);
        }
    }
}

static void fill_disk(struct run *run, struct guest_machine *machine)
{
    (void)run;
    store_sim_set_room(machine->data, STORE_ROOM_LOW);
}

static void set_clock(struct run *run, struct guest_machine *machine)
{
    if (machine->guest_config.person != 0)
        clock_sim_set_wall(machine->clock, (int64_t)draw(run, CLOCK_ERROR_MS) - CLOCK_ERROR_MS / 2);
}

static bool has_uploaded_all(const struct guest_machine *device)
{
    for (unsigned i = 0; i < KEYSPACES; i++) {
        const struct space *space = device_oracle_space(device, keyspaces[i]);
        if (space == NULL || space->queue.writes.count > 0 ||
            !knowledge_contains(&space->stable, &space->known))
            return false;
    }
    return true;
}

static void copy_or_roll_back(struct run *run, struct guest_machine *machine)
{
    if (run->copied == NULL && is_writing_device(machine)) {
        run->copied = machine;
        disk_copy_take(&run->device_disk, machine->data, machine->voter);
    } else if (run->copied != NULL && has_uploaded_all(run->copied)) {
        roll_back(run, run->copied, &run->device_disk);
        run->copied = NULL;
    }
}

// Returns the name under which a random key's list of versions is stored.
static struct space_key draw_record(struct run *run, const struct space *space)
{
    uint8_t key = (uint8_t)draw(run, DEVICE_KEYS);
    struct space_key name;
    space_key_versions(&name, space->id, slot_of_key(slice_of(&key, 1)), slice_of(&key, 1));
    return name;
}

// Removes a cart from the reader's disk, which has no writes of its own to lose.
static void damage_disk(struct run *run, struct guest_machine *machine)
{
    struct guest_machine *reader = device_of(run, READER);
    const struct space *carts = device_oracle_space(reader, DEVICE_CARTS);
    (void)machine;
    if (carts == NULL)
        return;
    struct space_key name = draw_record(run, carts);
    guest_machine_crash(reader);
    store_sim_alter(reader->data, STORE_VERSIONS, space_key_slice(&name), NULL);
    crash(run, reader);
}

static bool members_are_equal(const struct guest_world *world)
{
    for (uint32_t i = 0; i < world->member_count * KEYSPACES; i++) {
        const struct guest_machine *member = &world->machines[i / KEYSPACES];
        const struct space *first = device_oracle_space(world->machines, keyspaces[i % KEYSPACES]);
        const struct space *space = device_oracle_space(member, keyspaces[i % KEYSPACES]);
        if (space == NULL || space->damaged || !host_is_serving(member->host) ||
            host_status(member->host).is_catching_up ||
            !knowledge_equal(&space->known, &first->known) ||
            !digest_equal(&space->digests.total, &first->digests.total))
            return false;
    }
    return true;
}

// Heals the members, but not the devices, and waits until none has the only copy of anything.
// Returns false if that is impossible.
static bool await_redundancy(struct run *run)
{
    if (run->world.member_count == 1)
        return false;
    heal_machines(run, run->world.member_count);
    for (unsigned i = 0; i < DEVICE_SETTLING_S; i++) {
        pass_time(run, SYNC_US);
        if (members_are_equal(&run->world))
            return true;
    }
    guest_world_violation(&run->world, "the members do not converge");
    return false;
}

// Makes a key's list of versions fail its checksum.
static void damage_member(struct run *run, struct guest_machine *machine)
{
    struct guest_machine *member = &run->world.machines[draw(run, run->world.member_count)];
    (void)machine;
    if (run->damaged != NULL)
        member = run->damaged;
    if (!await_redundancy(run))
        return;
    struct space_key name =
        draw_record(run, device_oracle_space(member, keyspaces[draw(run, KEYSPACES)]));
    run->damaged = member;
    guest_machine_crash(member);
    store_sim_corrupt(member->data, STORE_VERSIONS, space_key_slice(&name));
    crash(run, member);
}

// The member is either lost, or leaves while the devices upload.
static void replace_member(struct run *run, struct guest_machine *machine)
{
    uint32_t index = (uint32_t)draw(run, run->world.member_count);
    (void)machine;
    if (!await_redundancy(run))
        return;
    if (draw(run, 2) == 0)
        guest_machine_crash(&run->world.machines[index]);
    write_on_devices(run);
    guest_world_replace_member(&run->world, index);
}

static void change_role(struct run *run, struct guest_machine *machine)
{
    const char *channel = run->grants[draw(run, KEYSPACES)].channel;
    if (is_writing_device(machine))
        (void)guest_world_grant(&run->world, channel, machine->guest_config.person,
                                (enum channel_role)draw(run, CHANNEL_ROLE_WRITE + 1));
}

static void device_pause_for_long(struct run *run, struct guest_machine *machine)
{
    (void)machine;
    pass_time(run, draw(run, 20 * GUEST_WORLD_SECOND_US));
}

static const struct device_action {
    const char *name;
    unsigned weight;
    void (*run)(struct run *run, struct guest_machine *machine);
} device_actions[] = {{"write", 42, write_device_key},
                      {"forge", 12, device_forge},
                      {"lose power", 2, lose_power},
                      {"damage a member", 1, damage_member},
                      {"replace a member", 1, replace_member},
                      {"damage a disk", 1, damage_disk},
                      {"partition", 8, device_partition},
                      {"lose messages", 2, lose_messages},
                      {"heal", 7, device_heal},
                      {"crash", 9, crash},
                      {"fill the disk", 2, fill_disk},
                      {"set the clock", 2, set_clock},
                      {"copy or roll back", 5, copy_or_roll_back},
                      {"change the role", 2, change_role},
                      {"pause", 4, device_pause_for_long}};

static void device_act(struct run *run, unsigned count)
{
    struct guest_world *world = &run->world;
    for (unsigned i = 0; i < count && world->violation[0] == '\0'; i++) {
        struct guest_machine *machine = &world->machines[draw(run, world->machine_count)];
        const struct device_action *action = device_actions;
        for (uint64_t left = draw(run, 100); left >= action->weight; action++)
            left -= action->weight;
        if (run->trace)
            printf("%12" PRIu64 " %s: %s\n", timeline_now_us(world->timeline),
                   machine->endpoint.host, action->name);
        action->run(run, machine);
        pass_time(run, draw(run, draw(run, 3) == 0 ? 30000 : 600000));
    }
}

// --- phases

static void grant(struct run *run, const char *channel, uint32_t person)
{
    enum channel_role role = person == READER ? CHANNEL_ROLE_READ : CHANNEL_ROLE_WRITE;
    CHECK(guest_world_grant(&run->world, channel, person, role));
    CHECK(guest_world_set_device(&run->world, channel, device_of(run, person),
                                 person != STOLEN || !run->is_revoked));
}

static void grant_access(struct run *run)
{
    for (uint32_t person = FIRST_WRITER; person <= STOLEN; person++)
        for (unsigned i = 0; i < KEYSPACES; i++)
            grant(run, run->grants[i].channel, person);
    grant(run, GUEST_WORLD_CHANNEL, FIRST_WRITER);
    grant(run, GUEST_WORLD_CHANNEL, BYSTANDER);
}

static void use_interval_durability(struct guest_world *world)
{
    for (uint32_t i = 0; i < world->member_count; i++)
        world->machines[i].durability = DURABILITY_INTERVAL;
    guest_world_replace_members(world, NULL);
}

// The worst line has 32 kbit/s, a round trip of 3 s and 5 % loss. It stays slow for the whole run.
static struct guest_line draw_line(struct run *run)
{
    if (draw(run, 5) != 0)
        return (struct guest_line){.bytes_per_s = 0};
    return (struct guest_line){.bytes_per_s = UINT64_C(4000) << (2 * draw(run, 3)),
                               .round_trip_us = 3 * GUEST_WORLD_SECOND_US >> (2 * draw(run, 3)),
                               .lose_one_in = 20 * draw(run, 3),
                               .break_one_in = 200 * draw(run, 3)};
}

static void create_keyspaces(struct run *run)
{
    for (unsigned i = 0; i < KEYSPACES; i++)
        run->grants[i] = guest_world_add_keyspace(&run->world, keyspaces[i], i == 0);
}

// Ends the faults, and returns whether all checks have passed.
static bool settle(struct run *run)
{
    struct guest_world *world = &run->world;
    const struct guest_machine *end = device_of(run, run->is_revoked ? STOLEN : BYSTANDER);
    const char *pending = "";
    device_heal(run, NULL);
    pass_time(run, 3 * GUEST_WORLD_SECOND_US);
    grant_access(run);
    for (unsigned i = 0;
         i < DEVICE_SETTLING_S / 5 && pending != NULL && world->violation[0] == '\0'; i++) {
        pass_time(run, 5 * GUEST_WORLD_SECOND_US);
        pending = device_oracle_pending(&run->oracle, (uint32_t)(end - world->machines));
    }
    if (pending != NULL)
        guest_world_violation(world, "%s%s", pending, run->is_restored ? " after the restore" : "");
    return world->violation[0] == '\0';
}

// The members remove expired values only after an hour (rule R16). The devices miss that, and write
// on top of those values.
static void outlast_ttls(struct run *run)
{
    struct guest_world *world = &run->world;
    run->oracle.swept_ms = host_utc_ms(world->machines->host);
    for (uint32_t person = FIRST_WRITER; person <= BYSTANDER; person++)
        guest_world_set_side(world, device_of(run, person), 1);
    guest_world_run(world, SWEEPING_S * GUEST_WORLD_SECOND_US);
    for (unsigned i = 0; i < DEVICE_KEYS; i++)
        write_on_devices(run);
    (void)settle(run);
    run->oracle.swept_ms = 0;
}

// Returns whether all checks have passed.
static bool revoke_stolen_device(struct run *run)
{
    struct guest_machine *stolen = device_of(run, STOLEN);
    const struct device_write unsent = {.is_seat = true, .key = DEVICE_KEYS};
    guest_world_set_side(&run->world, stolen, 1);
    CHECK(device_oracle_write(&run->oracle, stolen, unsent) == ERR_OK);
    uint32_t number = run->oracle.forgotten = run->oracle.last;
    run->is_revoked = true;
    grant_access(run);
    pass_time(run, 10 * GUEST_WORLD_SECOND_US);
    guest_machine_crash(stolen);
    if (!settle(run))
        return false;
    for (unsigned i = 0; i < DEVICE_SETTLING_S &&
                         guest_host_hub(stolen->guests)->outbound.state != GUEST_LINK_DENIED;
         i++)
        pass_time(run, GUEST_WORLD_SECOND_US);
    if (device_oracle_read(device_oracle_space(stolen, DEVICE_SEATS), unsent.key, SPACE_LATEST) !=
        number)
        guest_world_violation(&run->world, "a revoked device has lost its unsent write");
    if (device_oracle_read(device_oracle_space(run->world.machines, DEVICE_SEATS), unsent.key,
                           SPACE_LATEST) != 0 ||
        device_oracle_write(&run->oracle, stolen, unsent) != ERR_FORBIDDEN)
        guest_world_violation(&run->world, "a revoked device can still write");
    return run->world.violation[0] == '\0';
}

static void device_back_up(struct run *run)
{
    struct guest_machine *member = run->world.machines;
    const struct overlay *store = &host_gossip(member->host)->overlay;
    while (!store_sim_is_even(member->data) || store->durable < store->token)
        CHECK(timeline_step(member->timeline));
    for (uint8_t key = 0; key < DEVICE_LASTING_KEYS; key++)
        run->is_sold[key] =
            device_oracle_read(device_oracle_space(member, DEVICE_SEATS), key, SPACE_STABLE) != 0;
    if (run->world.member_count == 1)
        disk_copy_take(&run->member_disk, member->data, member->voter);
    for (unsigned i = 0; i < KEYSPACES; i++)
        guest_disaster_export(device_oracle_space(member, keyspaces[i]), keyspaces[i],
                              &run->backups[i]);
}

static void restore_backup(struct run *run)
{
    struct guest_world *world = &run->world;
    struct lineage lineage = {.root = host_map(world->machines->host)->cluster, .restored_ms = 1};
    guest_world_replace_members(world, &lineage);
    guest_world_change(world,
                       &(struct change){.kind = CHANGE_COUNTERS, .epoch = DEVICE_RESTORED_EPOCH});
    create_keyspaces(run);
    for (unsigned i = 0; i < KEYSPACES; i++) {
        struct request request = {.kind = REQUEST_IMPORT,
                                  .keyspace = guest_machine_family(world->machines, keyspaces[i]),
                                  .value = buf_slice(&run->backups[i]),
                                  .bundle.restores = true};
        CHECK(guest_machine_ask(world->machines, &request, NULL, NULL) == ERR_OK);
    }
    guest_world_run(world, 10 * GUEST_WORLD_SECOND_US);
    lineage.epoch = DEVICE_RESTORED_EPOCH;
    guest_world_change(world, &(struct change){.kind = CHANGE_LINEAGE, .lineage = lineage});
}

// The lists are sometimes applied before all have arrived, by a member that crashes at once.
static void resume_seats(struct run *run)
{
    enum { REPLAY_STEPS = 5000 };
    struct guest_world *world = &run->world;
    struct guest_machine *member = &world->machines[draw(run, world->member_count)];
    grant_access(run);
    for (uint32_t lists = 1; lists <= READER - FIRST_WRITER; lists++) {
        guest_world_set_side(world, device_of(run, FIRST_WRITER + lists - 1), 0);
        for (unsigned i = 0; i < DEVICE_SETTLING_S && device_resume_count_devices(member) < lists;
             i++)
            pass_time(run, GUEST_WORLD_SECOND_US);
        if (device_resume_count_devices(member) != lists)
            guest_world_violation(world, "a device has not uploaded its list");
        if (draw(run, 3) != 0)
            continue;
        (void)device_resume_replay(&run->oracle, member, 1);
        pass_time(run, 1 + draw(run, 5000));
        crash(run, member);
        (void)await_redundancy(run);
    }
    if (!device_resume_replay(&run->oracle, member, REPLAY_STEPS))
        guest_world_violation(world, "the lost decisions cannot be restored");
    device_resume_finish(&run->resume, &run->oracle);
}

// The devices lose their connections one after the other, so that their lists disagree.
static void disconnect_writers(struct run *run)
{
    uint32_t first = (uint32_t)draw(run, READER - FIRST_WRITER);
    for (uint32_t i = 0; i < READER - FIRST_WRITER; i++) {
        for (unsigned j = 0; j < DEVICE_KEYS; j++)
            write_device_key(run, run->world.machines);
        pass_time(run, draw(run, 3 * GUEST_WORLD_SECOND_US) + DEVICE_STEP_US);
        guest_world_set_side(
            &run->world, device_of(run, FIRST_WRITER + (first + i) % (READER - FIRST_WRITER)), 1);
    }
}

static void observe_writer(struct run *run, uint32_t person)
{
    struct space *seats = device_oracle_space(device_of(run, person), DEVICE_SEATS);
    device_resume_observe(&run->resume, &run->oracle, device_of(run, person));
    for (uint8_t key = 0; key < DEVICE_LASTING_KEYS; key++)
        run->was_sold[person][key] = device_oracle_read(seats, key, SPACE_STABLE) != 0;
}

// A restart keeps the decisions that a device has by then.
static void watch_sales(struct run *run)
{
    guest_world_run(&run->world, SYNC_US);
    for (uint32_t person = FIRST_WRITER; person <= READER; person++)
        device_sales_watch(&run->sales[person], &run->oracle, device_of(run, person));
}

// Only the writes that no member has received are certain to survive a restore.
static void device_lose_and_restore(struct run *run)
{
    device_back_up(run);
    device_act(run, ACTIONS_AFTER_BACKUP);
    device_heal(run, NULL);
    pass_time(run, draw(run, GUEST_WORLD_SECOND_US) + DEVICE_STEP_US);
    if (run->world.member_count > 1)
        disconnect_writers(run);
    run->oracle.forgotten = run->oracle.last;
    for (uint32_t person = FIRST_WRITER; person < READER; person++) {
        guest_world_set_side(&run->world, device_of(run, person), 1);
        for (unsigned i = 0; i < DEVICE_KEYS; i++)
            write_device_key(run, device_of(run, person));
    }
    run->is_restored = true;
    if (run->world.member_count == 1) {
        roll_back(run, run->world.machines, &run->member_disk);
        watch_sales(run);
    } else {
        restore_backup(run);
        watch_sales(run);
        device_resume_observe(&run->resume, &run->oracle, run->world.machines);
        for (uint32_t person = FIRST_WRITER; person < READER; person++)
            observe_writer(run, person);
        resume_seats(run);
    }
    if (!settle(run))
        return;
    for (uint32_t person = FIRST_WRITER; person <= READER; person++)
        device_sales_check(&run->sales[person]);
}

void device_run(uint64_t seed, bool trace, struct guest_run_result *out)
{
    struct run *run = memory_zeroed(1, sizeof *run);
    struct guest_world *world = run->oracle.world = &run->world;
    struct guest_limits limits = guest_limits_default();
    run->trace = trace;
    limits.repairs_eagerly = seed % 5 == 1; // otherwise, a repair hardly ever meets a write
    guest_world_init(world, seed, seed % 3 == 0 ? 1 : GUEST_WORLD_MEMBERS, &limits);
    if (seed % 2 == 0)
        use_interval_durability(world);
    world->links.delay_us_max = draw(run, 2) == 0 ? 2000 : 100000;
    create_keyspaces(run);
    for (uint32_t person = FIRST_WRITER; person <= BYSTANDER; person++)
        guest_world_add_guest(world, person)->endpoint.line = draw_line(run);
    if (settle(run))
        device_act(run, DEVICE_ACTIONS);
    if (seed % SWEEPING_SEEDS == 0 && settle(run))
        outlast_ttls(run);
    if (settle(run) && revoke_stolen_device(run))
        device_lose_and_restore(run);
    *out = (struct guest_run_result){.writes = run->oracle.last,
                                     .forgeries = run->forgeries,
                                     .events = timeline_steps(world->timeline)};
    memcpy(out->violation, world->violation, sizeof out->violation);
    disk_copy_release(&run->device_disk);
    for (unsigned i = 0; i < KEYSPACES; i++)
        buf_release(&run->backups[i]);
    guest_world_release(world);
    free(run);
}
