#include "sim/gossip/guest_forger.h"

#include "base/check.h"
#include "core/guest/guest_dots.h"
#include "core/space/space_change.h"
#include "sim/gossip/guest_probe.h"

enum { FORGED_NOTES = 4, FLOODS = 3, FUTURE = 1000, GARBAGE_BYTES = 48, HOARD_BYTES = 4096 };

struct act {
    struct guest_world *world;
    struct rng *rng;
    uint32_t person;
    uint64_t device;
    struct guest_machine *target;
    struct replica *notes;  // the target machine's replica of the channel
    struct replica *source; // a random member's replica, from which genuine data is copied
    struct guest_probe probe;
    struct buf operations;
    uint8_t key[GUEST_WORLD_KEY_BYTES];
};

static struct slice text(void)
{
    return slice_of_text("forged");
}

static struct dot own_dot(struct act *act)
{
    return (struct dot){.origin = origin_of_person(act->person, 1 + rng_below(act->rng, 3)),
                        .sequence = 1 + rng_below(act->rng, 12)};
}

// Returns the dot (writer ID and sequence number) of the newest operation of a random writer in
// `set`. If `set` is empty, returns a random dot with one of the faulty guest's own writer IDs.
static struct dot last_dot(struct act *act, const struct knowledge *set)
{
    if (set->count == 0)
        return own_dot(act);
    uint64_t origin = set->origins[rng_below(act->rng, set->count)].origin;
    return (struct dot){.origin = origin, .sequence = knowledge_greatest(set, origin)};
}

static struct operation note_of(struct act *act, uint32_t person, struct dot dot)
{
    uint8_t note = (uint8_t)rng_below(act->rng, FORGED_NOTES);
    return (struct operation){.space = act->notes->space.id,
                              .dot = dot,
                              .key = guest_world_key(act->world, person, note, act->key)};
}

static void add(struct act *act, struct operation operation, struct slice value, uint32_t signer)
{
    guest_probe_append_operation(&act->operations, operation, value,
                                 &act->world->persons[signer].secret);
}

// Uploads the forged operations in `act->operations` to the target. The message also carries a
// genuine, signed list of stable operations, copied from a member.
static void push(struct act *act, uint64_t space, struct slice claim)
{
    struct guest_message reply;
    struct guest_message request = {.kind = GUEST_PUSH,
                                    .push = {.space = space,
                                             .record = buf_slice(&act->source->stability),
                                             .operations = buf_slice(&act->operations),
                                             .claim = claim}};
    (void)guest_probe_ask(&act->probe, &request, &reply);
    buf_clear(&act->operations);
}

static void push_notes(struct act *act)
{
    push(act, act->notes->space.id, slice_of(NULL, 0));
}

// --- forgeries

// Sends a random operation under one of a few dots (writer ID and sequence number) of the faulty
// guest. Repeated calls give different machines different operations with the same dot.
static void send_own_twin(struct act *act)
{
    struct operation operation = note_of(act, act->person, own_dot(act));
    add(act, operation, rng_one_in(act->rng, 3) ? slice_of(NULL, 0) : text(), act->person);
    push_notes(act);
}

static void steal_next_dot(struct act *act)
{
    struct dot dot = last_dot(act, &act->source->space.known);
    dot.sequence += rng_below(act->rng, 2);
    add(act, note_of(act, act->person, dot), text(), act->person);
    push_notes(act);
}

static void steal_stable_dot(struct act *act)
{
    struct knowledge missing = {0};
    knowledge_missing(&act->source->space.stable, &act->notes->space.known, &missing);
    add(act, note_of(act, act->person, last_dot(act, &missing)), text(), act->person);
    knowledge_release(&missing);
    push_notes(act);
}

// Sends a note that is signed by person 0, who was never invited to the channel.
static void invent_author(struct act *act)
{
    struct dot dot = {.origin = origin_of_person(act->person, rng_u64(act->rng)), .sequence = 1};
    struct operation operation = note_of(act, 0, dot);
    operation.key = guest_world_key(act->world, 0, 0, act->key);
    add(act, operation, text(), 0);
    push_notes(act);
}

static void delete_foreign_note(struct act *act)
{
    struct dot victim = last_dot(act, &act->notes->space.known);
    struct operation operation = note_of(act, 1, own_dot(act));
    if (victim.origin != operation.dot.origin)
        CHECK(context_raise(&operation.context, victim) == ERR_OK);
    add(act, operation, slice_of(NULL, 0), act->person);
    push_notes(act);
}

static void name_future_dot(struct act *act)
{
    struct dot future = {.origin = act->notes->space.origin, .sequence = FUTURE};
    struct operation operation = note_of(act, act->person, own_dot(act));
    if (future.origin != 0)
        CHECK(context_raise(&operation.context, future) == ERR_OK);
    add(act, operation, text(), act->person);
    push_notes(act);
}

static void claim_dots(struct act *act)
{
    struct knowledge dots = {0};
    struct dot dot =
        rng_one_in(act->rng, 2) ? own_dot(act) : last_dot(act, &act->source->space.known);
    struct interval interval = {.first = 1, .last = dot.sequence + 2};
    CHECK(knowledge_add_interval(&dots, dot.origin, interval) == ERR_OK);
    struct buf claim = guest_dots_encode(&dots, NULL);
    push(act, act->notes->space.id, buf_slice(&claim));
    buf_release(&claim);
    knowledge_release(&dots);
}

// Relays another author's genuine put without its value. The target must not store it, because it
// would hide the note.
static void strip_value(struct act *act)
{
    struct knowledge missing = {0};
    struct operation operation;
    enum operation_form form;
    knowledge_missing(&act->source->space.stable, &act->notes->space.known, &missing);
    struct dot dot = last_dot(act, &missing);
    knowledge_release(&missing);
    if (origin_person(dot.origin) == act->person || knowledge_has(&act->notes->space.strays, dot) ||
        space_find_dot(&act->source->space, dot, &operation, &form) != ERR_OK ||
        form != OPERATION_PUT)
        return;
    operation_encode(&act->operations, &operation, OPERATION_BARE);
    push_notes(act);
    if (knowledge_has(&act->notes->space.strays, dot) &&
        space_find_dot(&act->source->space, dot, &operation, &form) == ERR_OK &&
        form == OPERATION_PUT)
        guest_world_violation(act->world, "%s stored a bare header that a guest relayed",
                              act->target->endpoint.host);
}

// Copies a random stored operation of the member or of another guest, which may be an outdated
// one. Returns false if there is none.
static bool pick_genuine(struct act *act, struct operation *out, enum operation_form *form)
{
    const struct guest_world *world = act->world;
    struct space *space =
        guest_world_space(&world->machines[rng_below(act->rng, world->machine_count)]);
    if (space == NULL || space->id != act->notes->space.id)
        return false;
    struct dot dot = last_dot(act, &space->known);
    dot.sequence -= rng_below(act->rng, dot.sequence < 4 ? dot.sequence : 4);
    return space_find_dot(space, dot, out, form) == ERR_OK && *form != OPERATION_BARE;
}

// Relays single operations out of order, and keeps one to replay it much later. By then its note
// may have been deleted, and the tombstone garbage-collected.
static void replay(struct act *act)
{
    struct buf *hoard = &act->world->hoard;
    struct operation operation;
    enum operation_form form;
    if (pick_genuine(act, &operation, &form))
        operation_encode(&act->operations, &operation, form);
    size_t fresh_bytes = act->operations.length;
    buf_append_slice(&act->operations, buf_slice(hoard));
    if (rng_one_in(act->rng, 3) && hoard->length < HOARD_BYTES)
        buf_append(hoard, act->operations.bytes, fresh_bytes);
    push_notes(act);
}

// Relays another author's operation under that author's next dot, or turns it into a deletion. The
// signature then no longer matches.
static void alter(struct act *act)
{
    struct operation operation;
    enum operation_form form;
    if (!pick_genuine(act, &operation, &form))
        return;
    CHECK(context_raise(&operation.context, operation.dot) == ERR_OK);
    operation.dot.sequence += FUTURE;
    if (rng_one_in(act->rng, 2)) {
        operation = (struct operation){.dot = operation.dot,
                                       .counter = operation.counter,
                                       .dead = true,
                                       .context = operation.context,
                                       .is_signed = true,
                                       .author = operation.author,
                                       .signature = operation.signature,
                                       .key = operation.key};
        form = OPERATION_DELETE;
    }
    operation_encode(&act->operations, &operation, form);
    push_notes(act);
}

// Relays a correctly signed note of a person who is banned, or who has a revoked device.
static void smuggle(struct act *act)
{
    uint32_t person = rng_one_in(act->rng, 2) ? GUEST_FORGER_BANNED : GUEST_FORGER_REVOKED;
    struct dot dot = {.origin = origin_of_person(person, rng_u64(act->rng)), .sequence = 1};
    add(act, note_of(act, person, dot), text(), person);
    push_notes(act);
    if (knowledge_has(&act->notes->space.known, dot))
        guest_world_violation(act->world,
                              "%s accepted a relayed note of person %u, who lost access",
                              act->target->endpoint.host, person);
}

// Relays a note that an author with write access has signed under another writer's next dot.
static void relay_stolen_dot(struct act *act)
{
    struct dot dot = last_dot(act, &act->source->space.known);
    dot.sequence += 1 + rng_below(act->rng, 2);
    add(act, note_of(act, GUEST_FORGER_ACCOMPLICE, dot), text(), GUEST_FORGER_ACCOMPLICE);
    push_notes(act);
}

// Sends more notes than the quota allows, as an upload or as a relay.
static void flood(struct act *act)
{
    uint32_t person = rng_one_in(act->rng, 2) ? act->person : GUEST_FORGER_ACCOMPLICE;
    const struct guest_limits *limits = &act->world->limits;
    struct dot dot = {.origin = origin_of_person(person, rng_u64(act->rng))};
    for (unsigned i = 0; i < FLOODS && dot.sequence <= limits->operations; i++) {
        for (unsigned j = 0; j < GUEST_PUSH_OPERATIONS / 2; j++) {
            dot.sequence++;
            struct operation operation = note_of(act, person, dot);
            act->key[GUEST_AUTHOR_BYTES] = (uint8_t)dot.sequence;
            add(act, operation, text(), person);
        }
        push_notes(act);
    }
    if (knowledge_greatest(&act->notes->space.known, dot.origin) > limits->operations)
        guest_world_violation(act->world, "%s accepted more notes than the quota allows",
                              act->target->endpoint.host);
}

static void forge_control_record(struct act *act)
{
    const struct replica *control =
        guest_machine_replica(act->target, KEYSPACE_CONTROL, GUEST_WORLD_CHANNEL);
    struct operation operation = note_of(act, act->person, own_dot(act));
    if (control == NULL)
        return;
    operation.space = control->space.id;
    add(act, operation, text(), act->person);
    push(act, control->space.id, slice_of(NULL, 0));
    if (knowledge_has(&control->space.known, operation.dot))
        guest_world_violation(act->world, "%s accepted a control record from a guest",
                              act->target->endpoint.host);
}

// Requests a channel or keyspace that the guest may not read. The replies are not checked here,
// because guest_world.c scans every message for private data.
static void read_private_space(struct act *act)
{
    uint64_t space = act->world->private_spaces[rng_below(act->rng, GUEST_PRIVATE_COUNT)];
    struct guest_message hello = {.kind = GUEST_HELLO, .hello.version = GUEST_PROTOCOL_VERSION};
    struct guest_message pull = guest_probe_pull_all(space);
    struct guest_message reply;
    (void)guest_probe_ask(&act->probe, &pull, &reply);
    (void)guest_probe_ask(&act->probe, &hello, &reply);
}

static bool has_access(const struct act *act)
{
    struct replica *control =
        guest_machine_replica(act->target, KEYSPACE_CONTROL, GUEST_WORLD_CHANNEL);
    return control_access_of_device(control, act->device).role != CHANNEL_ROLE_NONE;
}

static void read_channel(struct act *act)
{
    struct guest_message pull = guest_probe_pull_all(act->notes->space.id);
    struct guest_message reply;
    bool had_access = has_access(act);
    if (guest_probe_ask(&act->probe, &pull, &reply) && reply.kind == GUEST_BATCH && !had_access &&
        !has_access(act))
        guest_world_violation(act->world, "%s served a guest that has lost its access",
                              act->target->endpoint.host);
}

// Sends a valid PULL or PUSH with one random byte changed.
static void send_garbage(struct act *act)
{
    struct guest_message request = guest_probe_pull_all(act->notes->space.id);
    struct guest_message reply;
    struct buf bytes;
    add(act, note_of(act, act->person, own_dot(act)), text(), act->person);
    if (rng_one_in(act->rng, 2))
        request = (struct guest_message){
            .kind = GUEST_PUSH,
            .push = {.space = act->notes->space.id, .operations = buf_slice(&act->operations)}};
    buf_init(&bytes, GUEST_MESSAGE_BYTES_MAX);
    guest_message_encode(&bytes, &request);
    size_t range = bytes.length < GARBAGE_BYTES ? bytes.length : GARBAGE_BYTES;
    bytes.bytes[rng_below(act->rng, range)] = (uint8_t)rng_u64(act->rng);
    (void)guest_probe_send(&act->probe, buf_slice(&bytes), &reply);
    buf_release(&bytes);
}

// --- offers

static void offer(struct act *act, uint64_t former)
{
    const struct space *space = &act->notes->space;
    struct guest_message reply;
    struct guest_message request = {
        .kind = GUEST_OFFER,
        .offer = {.space = space->id, .former = former, .operations = buf_slice(&act->operations)}};
    // The faulty guest reads every machine, so it would itself leak private data to another guest.
    if (act->target->guest_config.person != 0 && former != space->id)
        return;
    (void)guest_probe_ask(&act->probe, &request, &reply);
    if (space->origin != 0 && space->next > 1)
        CHECK(knowledge_add(&act->world->copies, (struct dot){space->origin, space->next - 1}) ==
              ERR_OK);
}

// Copies an operation from what a guest has set aside, or else from a current replica.
static bool pick_lost(struct act *act, struct operation *out)
{
    const struct list *formers =
        &act->world->machines[rng_below(act->rng, act->world->machine_count)].formers.channels;
    enum operation_form form;
    for (const struct list *at = formers->next; at != formers; at = at->next) {
        const struct guest_former *former = LIST_ITEM(at, const struct guest_former, link);
        if (former->version_count > 0 && rng_one_in(act->rng, 2)) {
            guest_former_decode(former, rng_below(act->rng, former->version_count), out);
            return true;
        }
    }
    return pick_genuine(act, out, &form);
}

// Offers a genuine operation that may be stale, merely delayed or of another channel.
static void offer_genuine(struct act *act)
{
    struct operation operation;
    if (!pick_lost(act, &operation))
        return;
    operation_encode(&act->operations, &operation,
                     operation.dead ? OPERATION_DELETE : OPERATION_PUT);
    offer(act, operation.space);
}

// Offers a deletion of a genuine note, under that note's signature.
static void offer_false_deletion(struct act *act)
{
    struct operation note;
    if (!pick_lost(act, &note))
        return;
    struct operation deletion = {.dot = {note.dot.origin, note.dot.sequence + FUTURE},
                                 .counter = note.counter,
                                 .dead = true,
                                 .context = {.count = 1, .entries = {note.dot}},
                                 .is_signed = true,
                                 .author = note.author,
                                 .signature = note.signature,
                                 .key = note.key};
    operation_encode(&act->operations, &deletion, OPERATION_DELETE);
    offer(act, note.space);
}

// Offers a new note under the dot of a lost one, with a context that names a future write.
static void offer_stolen_dot(struct act *act)
{
    const uint32_t signers[] = {act->person, GUEST_FORGER_ACCOMPLICE, GUEST_FORGER_BANNED,
                                GUEST_FORGER_REVOKED};
    uint32_t signer = signers[rng_below(act->rng, sizeof signers / sizeof *signers)];
    struct dot future = {.origin = act->notes->space.origin, .sequence = FUTURE};
    struct operation victim;
    if (!pick_lost(act, &victim))
        return;
    struct operation operation = note_of(act, signer, victim.dot);
    operation.space = victim.space;
    operation.dot.sequence += rng_below(act->rng, 2);
    if (future.origin != 0 && future.origin != victim.dot.origin)
        CHECK(context_raise(&operation.context, future) == ERR_OK);
    add(act, operation, text(), signer);
    offer(act, victim.space);
    CHECK(space_hand_load(&act->notes->space, operation.key) == ERR_OK);
    if ((signer == GUEST_FORGER_BANNED || signer == GUEST_FORGER_REVOKED) &&
        act->notes->space.versions.count > 0)
        guest_world_violation(act->world,
                              "%s accepted an offered note of person %u, who lost access",
                              act->target->endpoint.host, signer);
}

static void (*const forgeries[])(struct act *) = {send_own_twin,
                                                  steal_next_dot,
                                                  steal_stable_dot,
                                                  invent_author,
                                                  delete_foreign_note,
                                                  name_future_dot,
                                                  claim_dots,
                                                  strip_value,
                                                  strip_value,
                                                  flood,
                                                  forge_control_record,
                                                  read_private_space,
                                                  read_channel,
                                                  send_garbage,
                                                  replay,
                                                  replay,
                                                  replay,
                                                  alter,
                                                  smuggle,
                                                  relay_stolen_dot,
                                                  offer_genuine,
                                                  offer_genuine,
                                                  offer_false_deletion,
                                                  offer_stolen_dot,
                                                  offer_stolen_dot};

void guest_forger_act(struct guest_world *world, const struct guest_machine *forger,
                      struct guest_machine *target)
{
    const struct guest_machine *source =
        &world->machines[rng_below(&world->rng, world->member_count)];
    struct act act = {
        .world = world,
        .rng = &world->rng,
        .person = forger->guest_config.person,
        .device = forger->guest_config.self.device,
        .target = target,
        .notes = guest_machine_replica(target, KEYSPACE_ANNOTATIONS, GUEST_WORLD_CHANNEL),
        .source = guest_machine_replica(source, KEYSPACE_ANNOTATIONS, GUEST_WORLD_CHANNEL)};
    if (act.notes == NULL || act.source == NULL || act.notes->space.id != act.source->space.id ||
        target == forger)
        return;
    buf_init(&act.operations, GUEST_MESSAGE_BYTES_MAX);
    guest_probe_open(&act.probe, world, &forger->guest_config.self, target);
    forgeries[rng_below(act.rng, sizeof forgeries / sizeof *forgeries)](&act);
    guest_probe_close(&act.probe);
    buf_release(&act.operations);
}
