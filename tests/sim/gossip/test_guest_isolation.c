// Sends every message to the guest port of a member and of a guest. The world also checks each
// reply for private data.
#include "guest_bench.h"
#include "testing.h"

#include "core/guest/guest_dots.h"

enum { OWNER = 1, FRIEND = 2, STRANGER = 3, CLOSED = GUEST_MESSAGE_KIND_COUNT };

struct scene {
    struct guest_world *world;
    struct guest_machine *servers[2]; // a member, and a guest that has the private channel
    struct guest_machine *friend;     // has only the shared channel
};

static struct scene scene;

static int open_scene(void **state)
{
    guest_bench_open(state);
    struct guest_world *world = scene.world = *state;
    scene.servers[0] = world->machines;
    scene.servers[1] = guest_bench_invite(world, OWNER, CHANNEL_ROLE_WRITE);
    assert_true(guest_world_set_device(world, GUEST_WORLD_PRIVATE_CHANNEL, scene.servers[1], true));
    scene.friend = guest_bench_invite(world, FRIEND, CHANNEL_ROLE_WRITE);
    guest_bench_write(world, world->machines, OWNER, 0, "shared");
    guest_bench_run(world, 5);
    assert_non_null(
        guest_machine_replica(scene.servers[1], KEYSPACE_ANNOTATIONS, GUEST_WORLD_PRIVATE_CHANNEL));
    return 0;
}

TESTS_SHARE(open_scene, guest_bench_close)

// The replies of a member and of a guest to each kind of message for a granted channel.
static const struct row {
    unsigned granted[2];
    bool names_space;
} rows[GUEST_MESSAGE_KIND_COUNT] = {
    [GUEST_HELLO] = {{GUEST_WELCOME, GUEST_WELCOME}, false},
    [GUEST_INTRODUCE] = {{GUEST_DONE, GUEST_DONE}, true},
    [GUEST_PULL] = {{GUEST_BATCH, GUEST_BATCH}, true},
    [GUEST_PUSH] = {{GUEST_DONE, GUEST_DONE}, true},
    [GUEST_COMPARE] = {{GUEST_DIGESTS, GUEST_DONE}, true},
    [GUEST_LIST] = {{GUEST_ITEMS, GUEST_DONE}, true},
    [GUEST_FETCH] = {{GUEST_VERSIONS, GUEST_DONE}, true},
    [GUEST_INQUIRE] = {{GUEST_DONE, GUEST_DONE}, true},
    [GUEST_OFFER] = {{GUEST_DONE, GUEST_DONE}, true},
    [GUEST_LOST] = {{GUEST_DONE, GUEST_DONE}, true},
    [GUEST_QUEUE] = {{GUEST_DONE, GUEST_DONE}, true},
    [GUEST_DAMAGE] = {{GUEST_DONE, GUEST_DONE}, true},
    [GUEST_PART] = {{GUEST_HELD, GUEST_DONE}, true},
    [GUEST_RENAME] = {{CLOSED, CLOSED}, false}, // a member's daemon answers it; see test_guests.py
    [GUEST_MODERATE] = {{CLOSED, CLOSED}, false}, // likewise
    [GUEST_WELCOME] = {{CLOSED, CLOSED}, false},
    [GUEST_DONE] = {{CLOSED, CLOSED}, false},
    [GUEST_BATCH] = {{CLOSED, CLOSED}, false},
    [GUEST_DIGESTS] = {{CLOSED, CLOSED}, false},
    [GUEST_ITEMS] = {{CLOSED, CLOSED}, false},
    [GUEST_VERSIONS] = {{CLOSED, CLOSED}, false},
    [GUEST_HELD] = {{CLOSED, CLOSED}, false},
    [GUEST_CHANGED] = {{CLOSED, CLOSED}, false},
};

// `operations` is what a PUSH or an INTRODUCE carries.
static struct guest_message message_of(unsigned kind, uint64_t space, struct slice operations)
{
    static const uint8_t digests[DIGEST_GROUP_SLOTS * sizeof(uint64_t)];
    struct guest_message message;
    memset(&message, 0, sizeof message);
    message.kind = (enum guest_message_kind)kind;
    if (kind == GUEST_HELLO)
        message.hello.version = GUEST_PROTOCOL_VERSION;
    else if (kind == GUEST_INTRODUCE)
        message.introduce = (struct guest_message_introduce){space, operations};
    else if (kind == GUEST_PULL)
        message = guest_probe_pull_all(space);
    else if (kind == GUEST_PUSH)
        message.push = (struct guest_message_push){.space = space, .operations = operations};
    else if (kind == GUEST_OFFER)
        message.offer =
            (struct guest_message_offer){.space = space, .former = space, .operations = operations};
    else if (kind == GUEST_PART)
        message.part = (struct guest_message_part){space, 1, operations.length, 0, operations};
    else if (kind == GUEST_LOST)
        message.lost = (struct guest_message_lost){space, 1, operations.length, 0, operations, 0};
    else if (kind == GUEST_QUEUE)
        message.queue = (struct guest_message_queue){space, operations};
    else if (kind == GUEST_DAMAGE)
        message.damage.space = space;
    else if (kind == GUEST_COMPARE)
        message.compare.space = space;
    else if (kind == GUEST_LIST)
        message.list = (struct guest_message_list){.space = space,
                                                   .digests = slice_of(digests, sizeof digests)};
    else if (kind == GUEST_FETCH)
        message.fetch.space = space;
    else if (kind == GUEST_INQUIRE)
        message.inquire = (struct guest_message_inquire){slice_of_text(GUEST_WORLD_PRIVATE_CHANNEL),
                                                         space, operations};
    return message;
}

struct answer {
    unsigned kind;
    uint64_t outcome;   // of DONE
    size_t channels;    // bytes, of WELCOME
    size_t other_bytes; // of WELCOME: the view and the contacts
};

// Sends one message on a new connection. A PUSH carries a valid note of the friend.
static struct answer ask(const struct guest_identity *identity, const struct guest_machine *server,
                         unsigned kind, uint64_t space)
{
    uint8_t key[GUEST_WORLD_KEY_BYTES];
    struct answer answer = {.kind = CLOSED};
    struct guest_message reply;
    struct guest_probe probe;
    struct buf operations;
    struct operation note = {.space = space,
                             .dot = {origin_of_person(FRIEND, rng_u64(&scene.world->rng)), 1},
                             .key = guest_world_key(scene.world, FRIEND, 9, key)};
    buf_init(&operations, GUEST_BATCH_BYTES);
    guest_probe_append_operation(&operations, note, slice_of_text("probe"),
                                 &scene.world->persons[FRIEND].secret);
    struct guest_message request = message_of(kind, space, buf_slice(&operations));
    guest_probe_open(&probe, scene.world, identity, server);
    if (guest_probe_ask(&probe, &request, &reply))
        answer.kind = reply.kind;
    if (answer.kind == GUEST_DONE)
        answer.outcome = reply.done.outcome;
    if (answer.kind == GUEST_WELCOME) {
        answer.channels = reply.welcome.channels.length;
        answer.other_bytes = reply.welcome.view.length + reply.welcome.contacts.length;
    }
    guest_probe_close(&probe);
    buf_release(&operations);
    const struct replica *replica = replica_find(host_gossip(server->host), space);
    bool is_stored = replica != NULL && knowledge_has(&replica->space.known, note.dot);
    assert_int_equal(is_stored, (kind == GUEST_PUSH || kind == GUEST_OFFER) &&
                                    answer.kind == GUEST_DONE && answer.outcome == GUEST_ACCEPTED);
    return answer;
}

static const struct guest_identity *friend(void)
{
    return &scene.friend->guest_config.self;
}

static uint64_t shared_space(void)
{
    return guest_world_space(scene.servers[0])->id;
}

static void assert_denied(const struct guest_identity *identity, uint64_t space)
{
    for (unsigned kind = 0; kind < GUEST_MESSAGE_KIND_COUNT; kind++) {
        for (unsigned i = 0; i < 2 && rows[kind].names_space; i++) {
            struct answer answer = ask(identity, scene.servers[i], kind, space);
            assert_int_equal(answer.kind, GUEST_DONE);
            assert_int_equal(answer.outcome,
                             kind == GUEST_INTRODUCE ? GUEST_ACCEPTED : GUEST_DENIED);
        }
    }
}

static void assert_has_nothing(const struct guest_identity *identity)
{
    assert_denied(identity, shared_space());
    for (unsigned i = 0; i < 2; i++) {
        struct answer answer = ask(identity, scene.servers[i], GUEST_HELLO, 0);
        assert_int_equal(answer.kind, GUEST_WELCOME);
        assert_int_equal(answer.channels + answer.other_bytes, 0);
    }
}

TEST(test_guest_isolation__every_message_has_its_reply_for_a_granted_channel)
{
    for (unsigned kind = 0; kind < GUEST_MESSAGE_KIND_COUNT; kind++)
        for (unsigned i = 0; i < 2; i++)
            assert_int_equal(ask(friend(), scene.servers[i], kind, shared_space()).kind,
                             rows[kind].granted[i]);
    assert_int_equal(ask(friend(), scene.servers[0], GUEST_PUSH, shared_space()).outcome,
                     GUEST_ACCEPTED);
}

TEST(test_guest_isolation__a_guest_with_an_earlier_protocol_is_refused)
{
    const struct guest_message hello = {.kind = GUEST_HELLO,
                                        .hello.version = GUEST_PROTOCOL_VERSION - 1};
    for (unsigned i = 0; i < 2; i++) {
        struct guest_message reply;
        struct guest_probe probe;
        guest_probe_open(&probe, scene.world, friend(), scene.servers[i]);
        assert_false(guest_probe_ask(&probe, &hello, &reply));
        guest_probe_close(&probe);
    }
}

TEST(test_guest_isolation__other_spaces_get_the_same_reply_as_spaces_that_do_not_exist)
{
    assert_denied(friend(), 12345);
    for (unsigned i = 0; i < GUEST_PRIVATE_COUNT; i++)
        assert_denied(friend(), scene.world->private_spaces[i]);
}

TEST(test_guest_isolation__no_peer_message_is_answered_or_reaches_the_node)
{
    for (unsigned kind = 0; kind < MESSAGE_KIND_COUNT; kind++) {
        struct message message;
        struct guest_message reply;
        struct guest_probe probe;
        struct buf bytes;
        memset(&message, 0, sizeof message);
        message.kind = (enum message_kind)kind; // a node would answer epoch 0 with its whole map
        buf_init(&bytes, MESSAGE_BYTES_MAX);
        message_encode(&bytes, &message);
        for (unsigned i = 0; i < 2; i++) {
            guest_probe_open(&probe, scene.world, friend(), scene.servers[i]);
            // A few of them are also well-formed guest requests, for a channel that does not exist.
            assert_true(!guest_probe_send(&probe, buf_slice(&bytes), &reply) ||
                        (reply.kind == GUEST_DONE && reply.done.outcome == GUEST_DENIED));
            guest_probe_close(&probe);
        }
        buf_release(&bytes);
    }
    assert_null(peers_find(&host_gossip(scene.servers[0]->host)->peers, friend()->device));
}

TEST(test_guest_isolation__a_guest_has_only_the_view_and_its_own_channel)
{
    const struct cluster_map *map = host_map(scene.friend->host);
    const struct list *replicas = &host_gossip(scene.friend->host)->replicas;
    assert_int_equal(map->keyspace_count + map->permit_count, 0);
    assert_int_equal(map->optimistic_count, 2);
    assert_int_equal(map->node_count, GUEST_WORLD_MEMBERS);
    for (unsigned i = 0; i < map->node_count; i++) {
        assert_string_equal(map->nodes[i].http_address, "");
        assert_string_equal(map->nodes[i].peer_address,
                            scene.world->machines[i].guest_config.address);
    }
    for (struct list *at = replicas->next; at != replicas; at = at->next) {
        const struct replica *replica = LIST_ITEM(at, struct replica, link);
        assert_true(strcmp(replica->channel, GUEST_WORLD_CHANNEL) == 0 ||
                    knowledge_is_empty(&replica->space.known));
    }
    assert_int_equal(guest_world_write(scene.world, scene.friend, GUEST_WORLD_PRIVATE_CHANNEL,
                                       FRIEND, 0, slice_of_text("x")),
                     ERR_FORBIDDEN);
}

TEST(test_guest_isolation__a_certificate_must_name_a_known_device_and_its_person)
{
    struct guest_identity unknown = *friend();
    struct guest_identity borrowed = *friend();
    unknown.device++;
    memcpy(borrowed.author, scene.world->persons[STRANGER].author, GUEST_AUTHOR_BYTES);
    assert_has_nothing(&unknown);
    assert_has_nothing(&borrowed);
}

TEST(test_guest_isolation__clients_that_are_not_guests_are_disconnected)
{
    const struct guest_identity others[] = {{.role = GUEST_ROLE_ANONYMOUS},
                                            {.role = GUEST_ROLE_MEMBER}};
    for (unsigned i = 0; i < 4; i++)
        assert_int_equal(ask(&others[i / 2], scene.servers[i % 2], GUEST_PULL, shared_space()).kind,
                         CLOSED);
}

TEST(test_guest_isolation__a_reader_cannot_upload)
{
    assert_true(guest_world_grant(scene.world, GUEST_WORLD_CHANNEL, FRIEND, CHANNEL_ROLE_READ));
    guest_bench_run(scene.world, 5);
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(ask(friend(), scene.servers[i], GUEST_PULL, shared_space()).kind,
                         GUEST_BATCH);
        assert_int_equal(ask(friend(), scene.servers[i], GUEST_PUSH, shared_space()).outcome,
                         GUEST_REFUSED);
    }
    assert_true(guest_world_grant(scene.world, GUEST_WORLD_CHANNEL, FRIEND, CHANNEL_ROLE_WRITE));
}

TEST(test_guest_isolation__a_ban_ends_access_until_it_is_lifted)
{
    struct slice text = slice_of_text("x");
    assert_true(guest_world_set_ban(scene.world, GUEST_WORLD_CHANNEL, FRIEND, true));
    guest_bench_run(scene.world, 5);
    assert_has_nothing(friend());
    assert_int_equal(
        guest_world_write(scene.world, scene.friend, GUEST_WORLD_CHANNEL, FRIEND, 0, text),
        ERR_FORBIDDEN);
    assert_true(guest_world_set_ban(scene.world, GUEST_WORLD_CHANNEL, FRIEND, false));
    guest_bench_run(scene.world, 10);
    guest_bench_write(scene.world, scene.friend, FRIEND, 0, "back");
}

TEST(test_guest_isolation__a_revocation_takes_effect_on_an_open_connection)
{
    struct guest_message pull = guest_probe_pull_all(shared_space());
    struct guest_message reply;
    struct guest_probe probe;
    guest_probe_open(&probe, scene.world, friend(), scene.servers[0]);
    assert_true(guest_probe_ask(&probe, &pull, &reply) && reply.kind == GUEST_BATCH);
    assert_true(guest_world_set_device(scene.world, GUEST_WORLD_CHANNEL, scene.friend, false));
    guest_bench_run(scene.world, 3);
    assert_true(guest_probe_ask(&probe, &pull, &reply) && reply.kind == GUEST_DONE);
    assert_int_equal(reply.done.outcome, GUEST_DENIED);
    guest_bench_run(scene.world, 6);
    assert_false(probe.is_open);
    guest_probe_close(&probe);
    assert_has_nothing(friend());
}
