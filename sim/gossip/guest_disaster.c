#include "sim/gossip/guest_disaster.h"

#include "base/check.h"
#include "core/gossip/bundle_export.h"
#include "sim/gossip/guest_value.h"

#include <stdio.h>

enum { DISASTER_STEP_US = 100 * 1000, RESTORED_EPOCH = 1 << 16 };

// --- the backup

struct shown {
    uint64_t numbers[VERSIONS_LIVE_MAX]; // the winner first
    unsigned count;
};

static bool add_shown(void *context, const struct space_version *version)
{
    struct shown *shown = context;
    shown->numbers[shown->count++] =
        guest_value_rules.modified_ms(slice_of(NULL, 0), version->value);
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

// Returns the form of a stored operation that supersedes the write, or OPERATION_FORM_COUNT. A
// machine can have one without ever having received that write.
static enum operation_form find_replacement(const struct guest_disaster *disaster,
                                            struct space *space,
                                            const struct guest_oracle_write *write)
{
    uint8_t bytes[GUEST_WORLD_KEY_BYTES];
    struct slice key = guest_world_key(disaster->oracle->world, write->person, write->note, bytes);
    struct operation replacement;
    enum operation_form form;
    return space_find_coverer(space, key, write->dot, &replacement, &form) == ERR_OK
               ? form
               : OPERATION_FORM_COUNT;
}

void guest_disaster_release(struct guest_disaster *disaster)
{
    history_release(&disaster->history);
    buf_release(&disaster->notes);
    buf_release(&disaster->control);
    disk_copy_release(&disaster->snapshot);
}

void guest_disaster_export(struct space *space, const char *family, struct buf *out)
{
    struct bundle_header header = {.space = space->id};
    struct bundle_export export;
    snprintf(header.keyspace, sizeof header.keyspace, "%s", family);
    buf_init(out, BUNDLE_BYTES_MAX);
    CHECK(bundle_export_begin(&export, space, &header, out) == ERR_OK);
    CHECK(bundle_export_next(&export, out->max, slice_of(NULL, 0), out) == ERR_OK && export.over);
    bundle_export_release(&export);
}

void guest_disaster_back_up(struct guest_disaster *disaster, const struct guest_machine *member)
{
    struct space *space = guest_world_space(member);
    struct replica *control = guest_machine_replica(member, KEYSPACE_CONTROL, GUEST_WORLD_CHANNEL);
    bool is_snapshot = disaster->kind == GUEST_DISASTER_SNAPSHOT;
    if (space == NULL || control == NULL || member->guest_config.self.role != GUEST_ROLE_MEMBER)
        return;
    const struct gossip *gossip = host_gossip(member->host);
    while (!store_sim_is_even(member->data) || gossip->overlay.durable < gossip->overlay.token)
        CHECK(timeline_step(member->timeline));
    guest_disaster_release(disaster);
    CHECK(history_capture(gossip, host_map(member->host), control, &disaster->history) == ERR_OK);
    guest_disaster_export(space, KEYSPACE_ANNOTATIONS, &disaster->notes);
    guest_disaster_export(&control->space, KEYSPACE_CONTROL, &disaster->control);
    bool is_exact = is_snapshot || disaster->kind == GUEST_DISASTER_REPLICAS;
    if (is_snapshot)
        disk_copy_take(&disaster->snapshot, member->data, member->voter);
    for (uint32_t i = 0; i < disaster->oracle->count; i++) {
        const struct guest_oracle_write *write = &disaster->oracle->writes[i];
        struct shown shown = read_note(disaster, space, write);
        bool is_saved = shows(&shown, i) && (is_exact || shown.numbers[0] == i);
        disaster->writes[i] = (struct guest_disaster_write){
            .is_in_backup = is_saved,
            .is_restored = is_exact,
            .is_obsolete = !is_saved && disaster->kind != GUEST_DISASTER_OLD_BACKUP &&
                           knowledge_has(&space->known, write->dot),
            .may_be_removed = find_replacement(disaster, space, write) != OPERATION_FORM_COUNT};
    }
}

// --- the devices

static bool can_recover(const struct guest_disaster *disaster, const struct guest_machine *guest,
                        uint32_t author)
{
    uint32_t person = guest->guest_config.person;
    return disaster->kind == GUEST_DISASTER_OLD_BACKUP ? person == author
                                                       : person != disaster->oracle->faulty;
}

static bool has_ban(const struct guest_world *world, const struct guest_machine *machine)
{
    return control_is_active(guest_machine_replica(machine, KEYSPACE_CONTROL, GUEST_WORLD_CHANNEL),
                             CONTROL_BAN, slice_of(world->persons[0].author, GUEST_AUTHOR_BYTES));
}

static void record_holdings(struct guest_disaster *disaster, const struct guest_machine *guest)
{
    struct space *space = guest_world_space(guest);
    disaster->is_ban_held |=
        can_recover(disaster, guest, 0) && has_ban(disaster->oracle->world, guest);
    for (uint32_t i = 0; i < disaster->oracle->count && space != NULL; i++) {
        const struct guest_oracle_write *write = &disaster->oracle->writes[i];
        struct shown shown = read_note(disaster, space, write);
        disaster->writes[i].is_held |=
            shows(&shown, i) && can_recover(disaster, guest, write->person);
        disaster->writes[i].may_be_removed |=
            find_replacement(disaster, space, write) != OPERATION_FORM_COUNT ||
            (write->is_superseded && !shows(&shown, i) && knowledge_has(&space->known, write->dot));
    }
}

// A proof is a signed replacement, or the word of the author's own device.
static void record_proofs(struct guest_disaster *disaster, const struct guest_machine *guest)
{
    struct space *space = guest_world_space(guest);
    for (uint32_t i = 0; i < disaster->oracle->count && space != NULL; i++) {
        const struct guest_oracle_write *write = &disaster->oracle->writes[i];
        struct shown shown = read_note(disaster, space, write);
        enum operation_form form = find_replacement(disaster, space, write);
        bool has_word = write->person == guest->guest_config.person && write->is_superseded &&
                        knowledge_has(&space->known, write->dot);
        // A guest may already have downloaded the write's copy, which takes the original's place.
        if (shows(&shown, i))
            continue;
        disaster->writes[i].is_obsolete |=
            can_recover(disaster, guest, write->person) &&
            (form == OPERATION_PUT || form == OPERATION_DELETE || has_word);
    }
}

// --- the restore

static void disaster_roll_back(struct guest_disaster *disaster, struct guest_machine *member)
{
    disk_copy_restore(&disaster->snapshot, member->data, member->voter);
    buf_clear(&disaster->oracle->world->hoard);
    guest_machine_start(member);
    while (!host_is_serving(member->host))
        CHECK(timeline_step(member->timeline));
}

static void import_replica(struct guest_machine *member, const char *family,
                           const struct buf *bundle)
{
    struct request request = {.kind = REQUEST_IMPORT,
                              .keyspace = guest_machine_family(member, family),
                              .channel = slice_of_text(GUEST_WORLD_CHANNEL),
                              .value = buf_slice(bundle),
                              .bundle.restores = true};
    CHECK(guest_machine_ask(member, &request, NULL, NULL) == ERR_OK);
}

// The number of a write serves as its time.
static void restore_replicas(struct guest_disaster *disaster)
{
    struct guest_world *world = disaster->oracle->world;
    struct lineage lineage = {.root = disaster->history.cluster,
                              .restored_ms = disaster->oracle->count + 1};
    guest_world_replace_members(world, &lineage);
    guest_world_change(world, &(struct change){.kind = CHANGE_COUNTERS, .epoch = RESTORED_EPOCH});
    import_replica(world->machines, KEYSPACE_CONTROL, &disaster->control);
    import_replica(world->machines, KEYSPACE_ANNOTATIONS, &disaster->notes);
    for (uint32_t i = 1; i < world->member_count; i++)
        while (guest_world_space(&world->machines[i]) == NULL ||
               !knowledge_equal(&guest_world_space(&world->machines[i])->known,
                                &guest_world_space(world->machines)->known))
            guest_world_run(world, DISASTER_STEP_US);
    lineage.epoch = RESTORED_EPOCH;
    guest_world_change(world, &(struct change){.kind = CHANGE_LINEAGE, .lineage = lineage});
}

void guest_disaster_strike(struct guest_disaster *disaster)
{
    struct guest_world *world = disaster->oracle->world;
    (void)guest_world_set_ban(world, GUEST_WORLD_CHANNEL, 0, true);
    guest_world_run(world, rng_below(&world->rng, GUEST_WORLD_SECOND_US));
    for (uint32_t i = 0; i < world->machine_count; i++)
        (i < world->member_count ? guest_machine_crash : guest_machine_start)(&world->machines[i]);
    guest_world_run(world, DISASTER_STEP_US);
    for (uint32_t i = world->member_count; i < world->machine_count; i++)
        record_holdings(disaster, &world->machines[i]);
    if (disaster->kind == GUEST_DISASTER_SNAPSHOT)
        disaster_roll_back(disaster, world->machines);
    else if (disaster->kind == GUEST_DISASTER_REPLICAS)
        restore_replicas(disaster);
    else
        guest_world_replace_members(world, NULL);
    if (disaster->kind == GUEST_DISASTER_BACKUP)
        guest_world_set_history(world, &disaster->history);
}

bool guest_disaster_restore_next(struct guest_disaster *disaster)
{
    struct guest_world *world = disaster->oracle->world;
    uint32_t i = 0;
    while (i < disaster->oracle->count &&
           (!disaster->writes[i].is_in_backup || disaster->writes[i].is_restored))
        i++;
    if (i == disaster->oracle->count) {
        disaster->history.is_restoring = false;
        if (disaster->kind == GUEST_DISASTER_BACKUP)
            guest_world_set_history(world, &disaster->history);
        return false;
    }
    const struct guest_oracle_write *write = &disaster->oracle->writes[i];
    struct guest_value_copy value = {i, disaster->history.notes, write->dot};
    struct space *space = guest_world_space(world->machines);
    struct shown shown = space != NULL ? read_note(disaster, space, write) : (struct shown){0};
    bool is_news = true;
    // Like an import, the restore keeps only the later side of a conflict. Guests can get ahead of
    // it only if the backup has no history.
    for (unsigned j = 0; j < shown.count; j++)
        is_news &= shown.numbers[j] < i;
    for (unsigned j = 0; j < shown.count && disaster->kind == GUEST_DISASTER_OLD_BACKUP; j++)
        disaster->writes[is_news ? shown.numbers[j] : i].may_be_removed |= shown.numbers[j] != i;
    disaster->writes[i].is_restored =
        !is_news || guest_world_write(world, world->machines, GUEST_WORLD_CHANNEL, write->person,
                                      write->note, slice_of(&value, sizeof value)) == ERR_OK;
    return true;
}

void guest_disaster_run(struct guest_disaster *disaster, uint64_t duration_us)
{
    struct guest_world *world = disaster->oracle->world;
    for (uint64_t done_us = 0; done_us < duration_us; done_us += DISASTER_STEP_US) {
        guest_world_run(world, DISASTER_STEP_US);
        for (uint32_t i = world->member_count; i < world->machine_count; i++) {
            struct guest_machine *guest = &world->machines[i];
            if (guest->host == NULL || !guest_host_hub(guest->guests)->local.must_start_over ||
                !store_sim_is_even(guest->data))
                continue;
            if (guest->guest_config.formers == NULL)
                record_proofs(disaster, guest);
            guest_machine_set_aside(guest);
            guest_machine_start(guest);
        }
    }
}

// --- the outcome

static bool must_show(const struct guest_disaster_write *fate)
{
    return (fate->is_in_backup || fate->is_held) && !fate->is_obsolete && !fate->may_be_removed;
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
        if (machine->guest_config.person != oracle->faulty &&
            host_gossip(machine->host)->differs_from_cluster)
            return "a guest reports a difference after the restore";
    }
    if (disaster->is_ban_held && !has_ban(oracle->world, oracle->world->machines))
        return "the restore lost a ban";
    for (uint32_t i = 0; i < oracle->count; i++) {
        struct shown shown = read_note(disaster, first, &oracle->writes[i]);
        if (shows(&shown, i) && disaster->writes[i].is_obsolete)
            return "the restore revived a version that had been replaced or deleted";
        if (!shows(&shown, i) && must_show(&disaster->writes[i]))
            return "the restore lost a note";
    }
    return NULL;
}
