#include "sim/gossip/guest_disaster.h"

#include "base/check.h"
#include "core/guest/guest_recovery.h"

enum { STEP_US = 100 * 1000 };

// --- values. An original value is the number of its write, which also serves as its time.

struct restored_value {
    uint64_t number;
    uint64_t space;
    struct dot dot;
};

static bool find_source(struct slice value, uint64_t *space, struct dot *dot)
{
    struct restored_value restored;
    if (value.length != sizeof restored)
        return false;
    memcpy(&restored, value.bytes, sizeof restored);
    *space = restored.space;
    *dot = restored.dot;
    return true;
}

static uint64_t number_of(struct slice key, struct slice value)
{
    struct restored_value restored;
    uint32_t original = 0;
    (void)key;
    if (value.length == sizeof restored)
        return ((struct restored_value *)memcpy(&restored, value.bytes, sizeof restored))->number;
    memcpy(&original, value.bytes, value.length < sizeof original ? value.length : sizeof original);
    return original;
}

static void append_recovered(struct buf *out, const struct operation *former)
{
    struct restored_value value = {number_of(former->key, former->value), former->space,
                                   former->dot};
    buf_append(out, &value, sizeof value);
}

static const struct guest_recovery_rules rules = {
    .find_source = find_source, .append_recovered = append_recovered, .modified_ms = number_of};

// --- the backup

struct shown {
    uint64_t numbers[VERSIONS_LIVE_MAX]; // the winner first
    unsigned count;
};

static bool add_shown(void *context, const struct space_version *version)
{
    struct shown *shown = context;
    shown->numbers[shown->count++] = number_of(slice_of(NULL, 0), version->value);
    return shown->count < VERSIONS_LIVE_MAX;
}

// Returns the current versions of the note to which `write` belongs.
static struct shown read_note(const struct guest_disaster *disaster, struct space *space,
                              const struct guest_oracle_write *write)
{
    uint8_t bytes[GUEST_WORLD_KEY_BYTES];
    struct shown shown = {.count = 0};
    struct slice key = guest_world_key(disaster->oracle->world, write->person, write->note, bytes);
    enum err error = space_read(space, key, SPACE_LATEST, add_shown, &shown);
    CHECK(error == ERR_OK || error == ERR_NOT_FOUND);
    return shown;
}

static bool shows(const struct shown *shown, uint64_t number)
{
    for (unsigned i = 0; i < shown->count; i++)
        if (shown->numbers[i] == number)
            return true;
    return false;
}

void guest_disaster_back_up(struct guest_disaster *disaster, const struct guest_machine *member)
{
    struct space *space = guest_world_space(member);
    if (space == NULL || member->guest_config.self.role != GUEST_ROLE_MEMBER)
        return;
    disaster->former_space = space->id;
    for (uint32_t i = 0; i < disaster->oracle->count; i++) {
        struct shown shown = read_note(disaster, space, &disaster->oracle->writes[i]);
        disaster->writes[i].is_in_backup = shown.count > 0 && shown.numbers[0] == i;
    }
}

// --- the restore

void guest_disaster_strike(struct guest_disaster *disaster)
{
    guest_world_replace_members(disaster->oracle->world);
}

bool guest_disaster_restore_next(struct guest_disaster *disaster)
{
    struct guest_world *world = disaster->oracle->world;
    uint32_t i = 0;
    while (i < disaster->oracle->count &&
           (!disaster->writes[i].is_in_backup || disaster->writes[i].is_restored))
        i++;
    if (i == disaster->oracle->count)
        return false;
    const struct guest_oracle_write *write = &disaster->oracle->writes[i];
    struct restored_value value = {i, disaster->former_space, write->dot};
    struct space *space = guest_world_space(world->machines);
    struct shown shown = space != NULL ? read_note(disaster, space, write) : (struct shown){0};
    bool is_news = true;
    // Like an import, the restore does not replace a later version.
    for (unsigned j = 0; j < shown.count; j++)
        is_news &= shown.numbers[j] < i;
    disaster->writes[i].is_restored =
        !is_news || guest_world_write(world, world->machines, GUEST_WORLD_CHANNEL, write->person,
                                      write->note, slice_of(&value, sizeof value)) == ERR_OK;
    return true;
}

// A device can have the operation that replaced a write without ever having received that write.
static bool has_replacement(const struct guest_disaster *disaster, struct space *space,
                            const struct guest_oracle_write *write)
{
    uint8_t bytes[GUEST_WORLD_KEY_BYTES];
    struct slice key = guest_world_key(disaster->oracle->world, write->person, write->note, bytes);
    struct operation replacement;
    enum operation_form form;
    return space_find_coverer(space, key, write->dot, &replacement, &form) == ERR_OK &&
           form != OPERATION_BARE;
}

static void record_device(struct guest_disaster *disaster, const struct guest_machine *guest)
{
    struct space *space = guest_world_space(guest);
    for (uint32_t i = 0; i < disaster->oracle->count && space != NULL; i++) {
        const struct guest_oracle_write *write = &disaster->oracle->writes[i];
        struct guest_disaster_write *fate = &disaster->writes[i];
        if (write->person != guest->guest_config.person)
            continue;
        fate->is_obsolete |= has_replacement(disaster, space, write);
        if (!knowledge_has(&space->known, write->dot))
            continue;
        struct shown shown = read_note(disaster, space, write);
        fate->is_held |= shows(&shown, i);
        fate->is_obsolete |= !shows(&shown, i) && write->is_superseded;
        fate->is_missed |= shown.count == 0;
    }
}

void guest_disaster_run(struct guest_disaster *disaster, uint64_t duration_us)
{
    struct guest_world *world = disaster->oracle->world;
    for (uint64_t done_us = 0; done_us < duration_us; done_us += STEP_US) {
        guest_world_run(world, STEP_US);
        for (uint32_t i = world->member_count; i < world->machine_count; i++) {
            struct guest_machine *guest = &world->machines[i];
            if (guest->host == NULL || !guest_host_hub(guest->guests)->local.cluster_was_replaced ||
                !store_sim_is_even(guest->data))
                continue;
            if (guest->guest_config.formers == NULL)
                record_device(disaster, guest);
            guest_machine_set_aside(guest, &rules);
            guest_machine_start(guest);
        }
    }
}

// --- the outcome

static unsigned count_devices(const struct guest_world *world, uint32_t person)
{
    unsigned count = 0;
    for (uint32_t i = 0; i < world->machine_count; i++)
        count += world->machines[i].guest_config.person == person;
    return count;
}

static bool survives(const struct guest_disaster_write *fate)
{
    return (fate->is_in_backup || fate->is_held) && !fate->is_obsolete;
}

static bool must_show(const struct guest_disaster *disaster, uint32_t number)
{
    const struct guest_oracle *oracle = disaster->oracle;
    const struct guest_oracle_write *write = &oracle->writes[number];
    bool has_several = count_devices(oracle->world, write->person) > 1;
    for (uint32_t i = 0; i < oracle->count; i++)
        if (oracle->writes[i].person == write->person && oracle->writes[i].note == write->note &&
            ((i > number && survives(&disaster->writes[i])) ||
             (has_several && disaster->writes[i].is_missed)))
            return false;
    return survives(&disaster->writes[number]);
}

const char *guest_disaster_pending(const struct guest_disaster *disaster)
{
    const struct guest_oracle *oracle = disaster->oracle;
    struct space *first = guest_world_space(oracle->world->machines);
    for (uint32_t i = 0; i < oracle->world->machine_count; i++) {
        const struct guest_machine *machine = &oracle->world->machines[i];
        const struct space *space = guest_world_space(machine);
        if (machine->guest_config.person != oracle->faulty &&
            (space == NULL || space->id != first->id ||
             !digest_equal(&space->digests.total, &first->digests.total)))
            return "the machines have different notes after the restore";
    }
    for (uint32_t i = 0; i < oracle->count; i++) {
        struct shown shown = read_note(disaster, first, &oracle->writes[i]);
        if (shows(&shown, i) && disaster->writes[i].is_obsolete)
            return "the restore revived a version that its author's device had replaced";
        if (!shows(&shown, i) && must_show(disaster, i))
            return "the restore lost a note";
    }
    return NULL;
}
