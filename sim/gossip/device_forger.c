#include "sim/gossip/device_forger.h"

#include "core/causal/origin_range.h"
#include "sim/gossip/guest_probe.h"

enum forgery {
    FORGERY_ORIGIN,
    FORGERY_VERSION,
    FORGERY_FINAL,
    FORGERY_OUTCOME,
    FORGERY_TOMBSTONE,
    FORGERY_CONTEXT,
    FORGERY_PARENT,
    FORGERY_CHECKPOINT,
    FORGERY_CLOCK,
    FORGERY_NONE
};

static const char *const names[] = {"a write under another device's origin",
                                    "a write with another device's version",
                                    "a final value",
                                    "an outcome",
                                    "a tombstone of a seat",
                                    "a write that supersedes a decision",
                                    "a write that can never be decided",
                                    "a dismissal that poses as a hidden decision",
                                    "the last value of the logical clock",
                                    "a write without permission"};

static bool take_dot(void *context, const struct space_version *version)
{
    *(struct dot *)context = version->dot;
    return false;
}

// Changes one aspect of a valid tentative write.
static void falsify_write(enum forgery forgery, struct space *seats, struct operation *write,
                          uint8_t room[KEY_BYTES_MAX])
{
    uint64_t foreign = origin_of_person(origin_person(write->dot.origin) - 1, write->dot.origin);
    switch (forgery) {
    case FORGERY_ORIGIN:
        write->dot.origin = write->version.id = foreign;
        break;
    case FORGERY_VERSION:
        write->version.id = foreign;
        break;
    case FORGERY_FINAL:
        write->role = OPERATION_FINAL;
        break;
    case FORGERY_OUTCOME:
        write->key = outcome_key(RECORD_OUTCOME, (struct write_id){write->key, {1, foreign}}, room);
        write->role = OPERATION_PLAIN;
        break;
    case FORGERY_TOMBSTONE:
        write->role = OPERATION_PLAIN;
        write->dead = true;
        break;
    case FORGERY_CONTEXT:
        write->context.count = 1;
        if (space_read(seats, write->key, SPACE_STABLE, take_dot, write->context.entries) != ERR_OK)
            write->context.entries[0] = (struct dot){foreign, 1};
        break;
    case FORGERY_PARENT:
        write->parent = (struct stamp){1, foreign};
        break;
    case FORGERY_CHECKPOINT:
        write->key =
            outcome_key(RECORD_REJECTED, (struct write_id){write->key, {1, foreign}}, room);
        write->role = OPERATION_PLAIN;
        write->dead = write->awaits_checkpoint = true;
        break;
    case FORGERY_CLOCK:
        write->counter = OPERATION_COUNTER_MAX;
        break;
    case FORGERY_NONE:
        break;
    }
}

static void upload(struct guest_probe *probe, uint32_t person, enum forgery forgery,
                   struct space *seats)
{
    static const uint8_t value[] = {OUTCOME_FINAL, 0};
    struct rng *rng = &probe->world->rng;
    uint8_t key = (uint8_t)rng_below(rng, DEVICE_KEYS);
    uint8_t room[KEY_BYTES_MAX];
    uint64_t origin = origin_of_person(person, rng_u64(rng));
    struct operation write = {.space = seats->id,
                              .dot = {origin, 1},
                              .counter = 1,
                              .key = slice_of(&key, 1),
                              .role = OPERATION_TENTATIVE,
                              .version = {1, origin}};
    struct guest_message reply;
    struct buf bytes;
    falsify_write(forgery, seats, &write, room);
    if (!write.dead)
        operation_set_value(&write, slice_of(value, sizeof value));
    buf_init(&bytes, OPERATION_BYTES_MAX);
    operation_encode(&bytes, &write, write.dead ? OPERATION_DELETE : OPERATION_PUT);
    struct guest_message push = {.kind = GUEST_PUSH,
                                 .push = {.space = seats->id, .operations = buf_slice(&bytes)}};
    (void)guest_probe_ask(probe, &push, &reply);
    const struct guest_message queue = {.kind = GUEST_QUEUE,
                                        .queue = {seats->id, buf_slice(&bytes)}};
    // Any other operation is malformed in a backlog, and would end the connection.
    if (write.role == OPERATION_TENTATIVE)
        (void)guest_probe_ask(probe, &queue, &reply);
    if (knowledge_has(&seats->known, write.dot))
        guest_world_violation(probe->world, "a machine accepted %s", names[forgery]);
    buf_release(&bytes);
}

static void download(struct guest_probe *probe, uint64_t space)
{
    struct guest_message pull = guest_probe_pull_all(space);
    struct guest_message reply;
    if (guest_probe_ask(probe, &pull, &reply) && reply.kind != GUEST_DONE)
        guest_world_violation(probe->world, "a device downloaded what it must not");
}

void device_forger_act(struct guest_world *world, const struct guest_machine *stolen,
                       bool may_write, const struct guest_machine *server)
{
    struct space *seats = device_oracle_space(server, DEVICE_SEATS);
    bool is_member = server->guest_config.self.role == GUEST_ROLE_MEMBER;
    struct guest_probe probe;
    if (seats == NULL)
        return;
    guest_probe_open(&probe, world, &stolen->guest_config.self, server);
    upload(&probe, stolen->guest_config.person,
           may_write && is_member ? (enum forgery)rng_below(&world->rng, FORGERY_NONE)
                                  : FORGERY_NONE,
           seats);
    download(&probe, is_member ? world->private_spaces[rng_below(&world->rng, GUEST_PRIVATE_COUNT)]
                               : seats->id);
    guest_probe_close(&probe);
}
