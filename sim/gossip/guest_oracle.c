#include "sim/gossip/guest_oracle.h"

#include "base/check.h"
#include "core/causal/origin_range.h"
#include "sim/gossip/guest_forger.h"

static uint32_t bit_of(const struct guest_oracle *oracle, const struct guest_machine *machine)
{
    return 1u << (machine - oracle->world->machines);
}

// --- recording

struct search {
    struct dot dot;
    bool is_found;
};

static bool find_dot(void *context, const struct space_version *version)
{
    struct search *search = context;
    search->is_found = dot_equal(version->dot, search->dot);
    return !search->is_found;
}

static bool is_live(const struct guest_oracle *oracle, struct space *space,
                    const struct guest_oracle_write *write)
{
    uint8_t bytes[GUEST_WORLD_KEY_BYTES];
    struct slice key = guest_world_key(oracle->world, write->person, write->note, bytes);
    struct search search = {.dot = write->dot};
    return space_read(space, key, SPACE_LATEST, find_dot, &search) == ERR_OK && search.is_found;
}

void guest_oracle_write(struct guest_oracle *oracle, struct guest_machine *machine, uint32_t person,
                        uint8_t note, bool is_put)
{
    struct space *space = guest_world_space(machine);
    bool was_live[GUEST_ORACLE_WRITES_MAX];
    if (space == NULL || oracle->count == GUEST_ORACLE_WRITES_MAX)
        return;
    for (uint32_t i = 0; i < oracle->count; i++) {
        const struct guest_oracle_write *write = &oracle->writes[i];
        was_live[i] =
            write->person == person && write->note == note && is_live(oracle, space, write);
    }
    uint32_t number = oracle->count;
    struct slice value = slice_of(&number, is_put ? sizeof number : 0);
    if (guest_world_write(oracle->world, machine, GUEST_WORLD_CHANNEL, person, note, value) !=
            ERR_OK ||
        person == oracle->faulty)
        return;
    for (uint32_t i = 0; i < oracle->count; i++)
        oracle->writes[i].is_superseded |= was_live[i];
    oracle->writes[oracle->count++] =
        (struct guest_oracle_write){.dot = {space->last_origin, space->last_next - 1},
                                    .person = person,
                                    .note = note,
                                    .is_put = is_put,
                                    .kept_by = bit_of(oracle, machine)};
}

void guest_oracle_on_crash(struct guest_oracle *oracle, const struct guest_machine *machine)
{
    for (uint32_t i = 0; i < oracle->count; i++)
        oracle->writes[i].removed_at &= ~bit_of(oracle, machine);
}

bool guest_oracle_is_uploaded(const struct guest_oracle *oracle, const struct guest_machine *guest)
{
    for (uint32_t member = 0; member < oracle->world->member_count; member++) {
        const struct space *space = guest_world_space(&oracle->world->machines[member]);
        for (uint32_t i = 0; i < oracle->count; i++)
            if ((oracle->writes[i].kept_by & bit_of(oracle, guest)) != 0 &&
                (space == NULL || !knowledge_has(&space->stable, oracle->writes[i].dot)))
                return false;
    }
    return true;
}

void guest_oracle_on_restore(struct guest_oracle *oracle, const struct guest_machine *guest)
{
    for (uint32_t i = 0; i < oracle->count; i++)
        oracle->writes[i].kept_by &= ~bit_of(oracle, guest);
}

// --- invariants

static void check_writes(struct guest_oracle *oracle, const struct guest_machine *machine,
                         struct space *space)
{
    bool is_member = machine->guest_config.self.role == GUEST_ROLE_MEMBER;
    uint32_t bit = bit_of(oracle, machine);
    for (uint32_t i = 0; i < oracle->count; i++) {
        struct guest_oracle_write *write = &oracle->writes[i];
        bool must_know = (write->kept_by & bit) != 0;
        if (!write->is_put ||
            !(must_know || (is_member && knowledge_has(&space->known, write->dot))))
            continue;
        bool is_shown = is_live(oracle, space, write);
        if (!is_shown && !write->is_superseded)
            guest_world_violation(oracle->world, "%s lost write %u of person %u",
                                  machine->endpoint.host, i, write->person);
        if (is_shown && is_member && (write->removed_at & bit) != 0)
            guest_world_violation(oracle->world, "write %u of person %u reappeared at %s", i,
                                  write->person, machine->endpoint.host);
        if (!is_shown)
            write->removed_at |= bit;
    }
}

static uint64_t greatest_written(const struct guest_oracle *oracle, uint64_t origin)
{
    uint64_t greatest = knowledge_greatest(&oracle->world->copies, origin);
    for (uint32_t i = 0; i < oracle->count; i++)
        if (oracle->writes[i].dot.origin == origin && oracle->writes[i].dot.sequence > greatest)
            greatest = oracle->writes[i].dot.sequence;
    return greatest;
}

static bool note_found(void *context, const struct space_version *version)
{
    (void)context;
    (void)version;
    return false;
}

static void check_inventions(struct guest_oracle *oracle, const struct guest_machine *member,
                             struct space *space)
{
    uint8_t key[GUEST_WORLD_KEY_BYTES];
    for (uint32_t i = 0; i < space->known.count; i++) {
        uint64_t origin = space->known.origins[i].origin;
        if (origin_person(origin) != oracle->faulty &&
            origin_person(origin) != GUEST_FORGER_ACCOMPLICE &&
            knowledge_greatest(&space->known, origin) > greatest_written(oracle, origin))
            guest_world_violation(oracle->world, "%s knows a dot that was never written",
                                  member->endpoint.host);
    }
    if (space_read(space, guest_world_key(oracle->world, 0, 0, key), SPACE_LATEST, note_found,
                   NULL) == ERR_OK)
        guest_world_violation(oracle->world, "%s has a note by an author without access",
                              member->endpoint.host);
}

void guest_oracle_check(struct guest_oracle *oracle)
{
    for (uint32_t i = 0; i < oracle->world->machine_count; i++) {
        const struct guest_machine *machine = &oracle->world->machines[i];
        struct space *space = guest_world_space(machine);
        if (space == NULL || machine->guest_config.person == oracle->faulty)
            continue;
        gossip_invariants(host_gossip(machine->host));
        if (space->reissued > 0)
            guest_world_violation(oracle->world, "%s abandoned its origin", machine->endpoint.host);
        check_writes(oracle, machine, space);
        if (i < oracle->world->member_count)
            check_inventions(oracle, machine, space);
    }
}

// --- convergence

const char *guest_oracle_pending(const struct guest_oracle *oracle)
{
    const struct space *first = guest_world_space(oracle->world->machines);
    for (uint32_t i = 0; i < oracle->world->machine_count; i++) {
        const struct guest_machine *machine = &oracle->world->machines[i];
        struct space *space = guest_world_space(machine);
        if (machine->guest_config.person == oracle->faulty)
            continue;
        if (space == NULL)
            return "a machine lacks the channel";
        if (!digest_equal(&space->digests.total, &first->digests.total))
            return "the machines have different notes";
        for (uint32_t j = 0; j < oracle->count; j++) {
            const struct guest_oracle_write *write = &oracle->writes[j];
            if (!knowledge_has(&space->known, write->dot))
                return "a version vector has a gap";
            if (write->is_put && is_live(oracle, space, write) == write->is_superseded)
                return "a machine shows the wrong version of a note";
            if (!knowledge_has(&space->horizon, write->dot))
                return "a write has not reached the horizon";
        }
    }
    return NULL;
}
