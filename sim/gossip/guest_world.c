#include "sim/gossip/guest_world.h"

#include "base/check.h"
#include "base/log.h"
#include "sim/gossip/guest_value.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    LEASE_MS = 4000,
    GUEST_WORLD_STEP_US = 100 * 1000,
    SETUP_STEPS_MAX = 1200,
    RUMOR_MS = 300,
    ANTI_ENTROPY_MS = 2000,
    AUDIT_MS = 8000,
    RETENTION_MS = 4000
};

static const char first_member[] = "member-0:2";

void guest_world_run(struct guest_world *world, uint64_t duration_us)
{
    timeline_run_until(world->timeline, timeline_now_us(world->timeline) + duration_us);
}

void guest_world_violation(struct guest_world *world, const char *format, ...)
{
    if (world->violation[0] != '\0')
        return;
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(world->violation, sizeof world->violation, format, arguments);
    va_end(arguments);
}

// --- isolation

static bool contains(struct slice message, struct slice part)
{
    return memmem(message.bytes, message.length, part.bytes, part.length) != NULL;
}

static void watch_message(void *context, const struct guest_endpoint *to, struct slice message)
{
    struct guest_world *world = context;
    struct buf id;
    if (to->identity.role == GUEST_ROLE_MEMBER ||
        memcmp(to->identity.author, world->persons[1].author, GUEST_AUTHOR_BYTES) == 0)
        return;
    bool leaks = contains(message, slice_of_text(GUEST_WORLD_SECRET));
    buf_init(&id, sizeof(uint64_t));
    for (unsigned i = 0; i < GUEST_PRIVATE_COUNT && world->private_spaces[i] != 0; i++) {
        buf_clear(&id);
        buf_append_u64_be(&id, world->private_spaces[i]);
        leaks |= contains(message, buf_slice(&id));
    }
    buf_release(&id);
    if (leaks)
        guest_world_violation(world, "%s received private data in a message of kind %u", to->host,
                              message.bytes[0]);
}

void guest_world_set_side(struct guest_world *world, struct guest_machine *machine, uint32_t side)
{
    machine->endpoint.side = side;
    guest_links_update(&world->links);
    net_sim_unblock_all(world->net);
    for (uint32_t i = 0; i < world->member_count; i++) {
        for (uint32_t j = 0; j < world->member_count; j++) {
            const struct guest_machine *from = &world->machines[i];
            const struct guest_machine *to = &world->machines[j];
            if (from->host != NULL && to->host != NULL && from->endpoint.side != to->endpoint.side)
                net_sim_block(world->net, host_store_id(from->host), host_store_id(to->host), true);
        }
    }
}

struct space *guest_world_space(const struct guest_machine *machine)
{
    struct replica *replica =
        guest_machine_replica(machine, KEYSPACE_ANNOTATIONS, GUEST_WORLD_CHANNEL);
    return replica != NULL ? &replica->space : NULL;
}

// --- writes

struct slice guest_world_key(const struct guest_world *world, uint32_t person, uint8_t note,
                             uint8_t bytes[GUEST_WORLD_KEY_BYTES])
{
    memset(bytes, 0, GUEST_WORLD_KEY_BYTES);
    memcpy(bytes, world->persons[person].author, GUEST_AUTHOR_BYTES);
    bytes[GUEST_WORLD_KEY_BYTES - 1] = note;
    return slice_of(bytes, GUEST_WORLD_KEY_BYTES);
}

enum err guest_world_write(struct guest_world *world, struct guest_machine *machine,
                           const char *channel, uint32_t person, uint8_t note, struct slice value)
{
    uint8_t key[GUEST_WORLD_KEY_BYTES];
    struct request request = {.kind = value.length > 0 ? REQUEST_PUT : REQUEST_DELETE,
                              .keyspace = guest_machine_family(machine, KEYSPACE_ANNOTATIONS),
                              .channel = slice_of_text(channel),
                              .key = guest_world_key(world, person, note, key),
                              .value = value,
                              .item.author = &world->persons[person].secret};
    return request.keyspace != 0 ? guest_machine_ask(machine, &request, NULL, NULL)
                                 : ERR_UNAVAILABLE;
}

// Writes to a control channel at a random member, and releases `key` and `value`.
static bool write_control(struct guest_world *world, const char *channel, struct buf key,
                          struct buf value)
{
    uint64_t first = rng_below(&world->rng, world->member_count);
    enum err error = ERR_UNAVAILABLE;
    for (uint32_t i = 0; i < world->member_count && error != ERR_OK; i++) {
        struct guest_machine *member = &world->machines[(first + i) % world->member_count];
        struct request request = {.kind = REQUEST_PUT,
                                  .keyspace = guest_machine_family(member, KEYSPACE_CONTROL),
                                  .channel = slice_of_text(channel),
                                  .key = buf_slice(&key),
                                  .value = buf_slice(&value),
                                  .item.author = &world->control};
        if (request.keyspace != 0)
            error = guest_machine_ask(member, &request, NULL, NULL);
    }
    buf_release(&key);
    buf_release(&value);
    return error == ERR_OK;
}

static bool publish(struct guest_world *world, const char *channel, struct control_record *record)
{
    struct signing_key owner = signing_key_of(&world->control);
    struct buf key, value;
    buf_init(&key, CONTROL_KEY_BYTES_MAX);
    buf_init(&value, CONTROL_VALUE_BYTES_MAX);
    record->sequence = ++world->sequence;
    control_key_encode(&key, &owner, record->kind, control_record_subject(record));
    control_record_encode(&value, record);
    return write_control(world, channel, key, value);
}

void guest_world_set_history(struct guest_world *world, const struct history *history)
{
    struct signing_key owner = signing_key_of(&world->control);
    struct buf key, value;
    buf_init(&key, CONTROL_KEY_BYTES_MAX);
    buf_init(&value, VALUE_BYTES_MAX);
    history_key_encode(&key, &owner);
    history_encode(&value, history);
    CHECK(write_control(world, GUEST_WORLD_CHANNEL, key, value));
}

static struct control_record record_of(const struct guest_world *world, enum control_kind kind,
                                       uint32_t person)
{
    return control_record_of(kind, slice_of(world->persons[person].author, GUEST_AUTHOR_BYTES));
}

bool guest_world_grant(struct guest_world *world, const char *channel, uint32_t person,
                       enum channel_role role)
{
    struct control_record record = record_of(world, CONTROL_GRANT, person);
    record.role = role;
    record.number = person;
    return publish(world, channel, &record);
}

bool guest_world_set_device(struct guest_world *world, const char *channel,
                            const struct guest_machine *guest, bool active)
{
    struct control_record record = control_record_of_device(guest->guest_config.self.device);
    record.active = active;
    memcpy(record.author, guest->guest_config.self.author, sizeof record.author);
    return publish(world, channel, &record);
}

bool guest_world_revoke_new_device(struct guest_world *world, const char *channel, uint32_t person)
{
    struct control_record record = control_record_of_device(rng_u64(&world->rng));
    memcpy(record.author, world->persons[person].author, sizeof record.author);
    return publish(world, channel, &record);
}

bool guest_world_set_ban(struct guest_world *world, const char *channel, uint32_t person,
                         bool active)
{
    struct control_record record = record_of(world, CONTROL_BAN, person);
    record.active = active;
    return publish(world, channel, &record);
}

// --- machines

static struct signing_secret draw_secret(struct guest_world *world)
{
    struct signing_secret secret;
    for (unsigned i = 0; i < SIGNING_SECRET_BYTES; i++)
        secret.bytes[i] = (uint8_t)rng_u64(&world->rng);
    return secret;
}

static void create_persons(struct guest_world *world, uint32_t last)
{
    CHECK(last <= GUEST_WORLD_PERSONS_MAX);
    while (world->person_count <= last) {
        struct guest_person *person = &world->persons[world->person_count++];
        person->secret = draw_secret(world);
        struct signing_key key = signing_key_of(&person->secret);
        space_fingerprint(&key, person->author);
    }
}

static struct guest_author find_author(void *context, const uint8_t author[GUEST_AUTHOR_BYTES])
{
    const struct guest_world *world = context;
    for (uint32_t i = 1; i < world->person_count; i++)
        if (memcmp(world->persons[i].author, author, GUEST_AUTHOR_BYTES) == 0)
            return (struct guest_author){.has_secret = true,
                                         .secret = world->persons[i].secret,
                                         .is_trusted = i == GUEST_WORLD_BROWSER_PERSON};
    return (struct guest_author){.has_secret = false};
}

static struct guest_machine *add_machine(struct guest_world *world, const char *kind)
{
    char name[sizeof world->probe.host];
    CHECK(world->machine_count < GUEST_WORLD_MACHINES_MAX);
    snprintf(name, sizeof name, "%s-%u", kind, (uint16_t)world->machine_count);
    struct guest_machine *machine = &world->machines[world->machine_count++];
    guest_machine_init(machine, name, world->net, &world->links, rng_u64(&world->rng));
    machine->node_config = (struct node_config){.peer_address = machine->peer_address,
                                                .http_address = machine->peer_address,
                                                .replication_factor = (uint8_t)world->member_count,
                                                .primaries = PRIMARIES_ONE,
                                                .repair_delay_ms = UINT32_MAX,
                                                .lease_ms = LEASE_MS,
                                                .fresh_secret = draw_secret(world)};
    machine->guest_config = (struct guest_config){.authority = signing_key_of(&world->authority),
                                                  .rules = &guest_value_rules,
                                                  .find_author = find_author,
                                                  .context = world,
                                                  .limits = world->limits};
    return machine;
}

struct guest_machine *guest_world_add_guest(struct guest_world *world, uint32_t person)
{
    struct guest_machine *guest = add_machine(world, "guest");
    struct guest_config *config = &guest->guest_config;
    create_persons(world, person);
    config->self =
        (struct guest_identity){.role = GUEST_ROLE_GUEST, .device = rng_u64(&world->rng)};
    memcpy(config->self.author, world->persons[person].author, GUEST_AUTHOR_BYTES);
    config->person = person;
    config->port = GUEST_ENDPOINT_PORT;
    config->seeds = slice_of_text(first_member);
    guest->node_config.author = &world->persons[person].secret;
    guest_host_configure_node(&guest->node_config, config);
    return guest;
}

static bool members_are_ready(const struct guest_world *world)
{
    for (uint32_t i = 0; i < world->member_count; i++)
        if (world->machines[i].host != NULL && !host_is_serving(world->machines[i].host))
            return false;
    return true;
}

static void add_world_member(struct guest_world *world)
{
    struct guest_machine *member = add_machine(world, "member");
    struct guest_config *config = &member->guest_config;
    config->self.role = GUEST_ROLE_MEMBER;
    config->authority_secret = world->authority;
    config->control_secret = world->control;
    snprintf(config->address, sizeof config->address, "%s:%u", member->endpoint.host,
             GUEST_ENDPOINT_PORT);
}

// The member creates a cluster if it is its own `contact`.
static void start_new_member(struct guest_world *world, struct guest_machine *member,
                             const struct guest_machine *contact)
{
    member->node_config.init = member == contact;
    member->node_config.join_address = member != contact ? contact->peer_address : NULL;
    guest_machine_start(member);
    for (unsigned step = 0; !members_are_ready(world); step++) {
        CHECK(step < SETUP_STEPS_MAX);
        guest_world_run(world, GUEST_WORLD_STEP_US);
    }
}

// --- keyspaces

static void await_creation(struct guest_world *world, const struct change *wish)
{
    struct request request = {.kind = REQUEST_CHANGE, .change = wish};
    for (unsigned step = 0; guest_machine_family(world->machines, wish->optimistic.name) == 0;
         step++) {
        CHECK(step < SETUP_STEPS_MAX);
        (void)guest_machine_ask(world->machines, &request, NULL, NULL);
        guest_world_run(world, GUEST_WORLD_STEP_US);
    }
}

struct keyspace_grant guest_world_add_keyspace(struct guest_world *world, const char *name,
                                               bool is_first_wins)
{
    struct change wish = {.kind = CHANGE_OPTIMISTIC_CREATE,
                          .optimistic = optimistic_keyspace_default()};
    struct optimistic_keyspace *keyspace = &wish.optimistic;
    snprintf(keyspace->name, sizeof keyspace->name, "%s", name);
    keyspace->is_first_wins = is_first_wins;
    keyspace->is_paused =
        is_first_wins && lineage_is_restoring(&host_map(world->machines->host)->lineage);
    keyspace->secret = hash64(slice_of_text(name), 0); // the same after a restore
    keyspace->rumor_ms = keyspace->stability_ms = RUMOR_MS;
    keyspace->anti_entropy_ms = ANTI_ENTROPY_MS;
    keyspace->audit_ms = AUDIT_MS;
    keyspace->retention_ms = RETENTION_MS;
    await_creation(world, &wish);
    return keyspace_grant_of(guest_machine_family(world->machines, name), keyspace->secret);
}

static void create_keyspace(struct guest_world *world, const char *name, bool is_family)
{
    struct change wish = {.kind = CHANGE_OPTIMISTIC_CREATE,
                          .optimistic = optimistic_keyspace_default()};
    struct optimistic_keyspace *keyspace = &wish.optimistic;
    snprintf(keyspace->name, sizeof keyspace->name, "%s", name);
    keyspace->is_family = keyspace->is_signed = is_family;
    keyspace->has_owner = strcmp(name, KEYSPACE_CONTROL) == 0;
    if (keyspace->has_owner)
        keyspace->owner = signing_key_of(&world->control);
    keyspace->secret = rng_u64(&world->rng);
    keyspace->rumor_ms = RUMOR_MS;
    keyspace->anti_entropy_ms = ANTI_ENTROPY_MS;
    if (strcmp(name, KEYSPACE_ANNOTATIONS) == 0) {
        keyspace->audit_ms = AUDIT_MS;
        keyspace->retention_ms = RETENTION_MS;
    }
    await_creation(world, &wish);
}

static uint64_t space_of_family(const struct guest_world *world, const char *family,
                                const char *channel)
{
    const struct replica *replica = guest_machine_replica(world->machines, family, channel);
    CHECK(replica != NULL);
    return replica->space.id;
}

static void plant_secrets(struct guest_world *world)
{
    const char *channel = GUEST_WORLD_PRIVATE_CHANNEL;
    struct slice secret = slice_of_text(GUEST_WORLD_SECRET);
    struct request put = {.kind = REQUEST_PUT,
                          .keyspace =
                              guest_machine_family(world->machines, GUEST_WORLD_PRIVATE_KEYSPACE),
                          .key = secret,
                          .value = secret};
    struct change wish = {.kind = CHANGE_PERMIT_MAKE,
                          .permit = {.name = GUEST_WORLD_SECRET "-token", .role = ROLE_READ}};
    struct request token = {.kind = REQUEST_CHANGE, .change = &wish};
    memcpy(wish.permit.sum.bytes, secret.bytes, secret.length);
    CHECK(guest_machine_ask(world->machines, &token, NULL, NULL) == ERR_OK);
    CHECK(guest_machine_ask(world->machines, &put, NULL, NULL) == ERR_OK);
    CHECK(guest_world_write(world, world->machines, channel, 1, 0, secret) == ERR_OK);
    CHECK(guest_world_grant(world, channel, 1, CHANNEL_ROLE_WRITE));
    guest_world_run(world, 5 * GUEST_WORLD_SECOND_US);
    uint64_t *spaces = world->private_spaces;
    spaces[GUEST_PRIVATE_NOTES] = space_of_family(world, KEYSPACE_ANNOTATIONS, channel);
    spaces[GUEST_PRIVATE_CONTROL] = space_of_family(world, KEYSPACE_CONTROL, channel);
    spaces[GUEST_PRIVATE_KEYSPACE] = space_of_family(world, GUEST_WORLD_PRIVATE_KEYSPACE, "");
    spaces[GUEST_PRIVATE_CATALOG] = space_of_family(world, KEYSPACE_CONTROL, CONTROL_CATALOG);
}

void guest_world_change(struct guest_world *world, const struct change *change)
{
    const struct request request = {.kind = REQUEST_CHANGE, .change = change};
    for (unsigned step = 0; guest_machine_ask(world->machines, &request, NULL, NULL) != ERR_OK;
         step++) {
        CHECK(step < SETUP_STEPS_MAX);
        guest_world_run(world, GUEST_WORLD_STEP_US);
    }
}

static void create_cluster(struct guest_world *world, const struct lineage *lineage)
{
    for (uint32_t i = 0; i < world->member_count; i++)
        start_new_member(world, &world->machines[i], world->machines);
    if (lineage != NULL)
        guest_world_change(world, &(struct change){.kind = CHANGE_LINEAGE, .lineage = *lineage});
    create_keyspace(world, GUEST_WORLD_PRIVATE_KEYSPACE, false);
    create_keyspace(world, KEYSPACE_ANNOTATIONS, true);
    create_keyspace(world, KEYSPACE_CONTROL, true);
    plant_secrets(world);
}

void guest_world_replace_members(struct guest_world *world, const struct lineage *lineage)
{
    for (uint32_t i = 0; i < world->member_count; i++)
        guest_machine_wipe(&world->machines[i]);
    for (uint32_t i = 0; i < world->member_count; i++)
        guest_world_set_side(world, &world->machines[i], 0);
    buf_clear(&world->hoard);
    create_cluster(world, lineage);
}

void guest_world_replace_member(struct guest_world *world, uint32_t index)
{
    struct guest_machine *member = &world->machines[index];
    struct guest_machine *contact = &world->machines[(index + 1) % world->member_count];
    const struct cluster_map *map = host_map(contact->host);
    struct change removal = {.kind = CHANGE_REMOVE};
    const struct request request = {.kind = REQUEST_CHANGE, .change = &removal};
    for (unsigned i = 0; i < map->node_count; i++)
        if (strcmp(map->nodes[i].peer_address, member->peer_address) == 0)
            removal.node = map->nodes[i].id;
    CHECK(removal.node != NODE_NONE);
    member->is_leaving = true;
    for (unsigned step = 0; cluster_map_node(host_map(contact->host), removal.node) != NULL;
         step++) {
        CHECK(step < SETUP_STEPS_MAX);
        (void)guest_machine_ask(contact, &request, NULL, NULL);
        guest_world_run(world, GUEST_WORLD_STEP_US);
    }
    for (unsigned step = 0; member->host != NULL && !host_is_over(member->host); step++) {
        CHECK(step < SETUP_STEPS_MAX);
        guest_world_run(world, GUEST_WORLD_STEP_US);
    }
    member->is_leaving = false;
    guest_machine_wipe(member);
    start_new_member(world, member, contact);
}

void guest_world_init(struct guest_world *world, uint64_t seed, uint32_t members,
                      const struct guest_limits *limits)
{
    const struct net_sim_faults faults = {.delay = {.us_min = 50, .us_max = 5000}};
    memset(world, 0, sizeof *world);
    log_set_level(LOG_ERROR);
    rng_init(&world->rng, seed);
    world->limits = *limits;
    world->member_count = members;
    world->machines = memory_zeroed(GUEST_WORLD_MACHINES_MAX, sizeof *world->machines);
    buf_init(&world->hoard, GUEST_MESSAGE_BYTES_MAX);
    world->timeline = timeline_new();
    world->net = net_sim_new(world->timeline, rng_u64(&world->rng), &faults);
    guest_links_init(&world->links, world->timeline, rng_u64(&world->rng));
    world->links.watch = watch_message;
    world->links.context = world;
    snprintf(world->probe.host, sizeof world->probe.host, "probe");
    guest_links_add(&world->links, &world->probe);
    world->authority = draw_secret(world);
    world->control = draw_secret(world);
    create_persons(world, GUEST_WORLD_PERSONS);
    for (uint32_t i = 0; i < world->member_count; i++)
        add_world_member(world);
    create_cluster(world, NULL);
}

void guest_world_release(struct guest_world *world)
{
    for (uint32_t i = 0; i < world->machine_count; i++)
        guest_machine_release(&world->machines[i]);
    knowledge_release(&world->copies);
    buf_release(&world->hoard);
    guest_links_release(&world->links);
    net_sim_free(world->net);
    timeline_free(world->timeline);
    free(world->machines);
}
