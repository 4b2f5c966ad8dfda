// How peers come to know each other, and find each other again.

#include "gossip_bench.h"
#include "testing.h"

#include <stdio.h>

enum { A, B, C, D, COUNT, CHANNELS = 5 };

static struct peer *known(struct gossip_bench *bench, unsigned peer, unsigned other)
{
    return peers_find(&gossip_bench_core(bench, peer)->peers, GOSSIP_BENCH_ID(other));
}

static bool hears(struct gossip_bench *bench, unsigned peer, unsigned other)
{
    const struct peer *of = known(bench, peer, other);
    return of != NULL && of->greeted && peer_is_heard(of, bench->now_us);
}

static void say_hello(struct gossip_bench *bench, unsigned from, unsigned to, struct slice spaces,
                      struct slice peers)
{
    const struct message message = {
        .kind = MESSAGE_PEER_HELLO,
        .peer_hello = {
            .answer = true, .address = slice_of_text("here:2"), .spaces = spaces, .peers = peers}};
    gossip_bench_deliver(bench, from, to, &message);
}

// --- what others keep

TEST(test_hello__tells_of_channels_that_others_keep)
{
    struct gossip_bench *bench = gossip_bench_new_quiet(2);
    struct buf spaces;
    uint32_t keyspace = 0;
    struct slice channel = slice_of(NULL, 0);
    buf_init(&spaces, 64);
    buf_append_u64_be(&spaces, GOSSIP_BENCH_SPACE + 1);
    buf_append_varint(&spaces, 7);
    buf_append_counted(&spaces, slice_of_text("theirs"));
    for (int i = 0; i < 2; i++)
        say_hello(bench, B, A, buf_slice(&spaces), slice_of(NULL, 0));
    struct cursor in = cursor_of(buf_slice(&gossip_bench_core(bench, A)->nearby));
    assert_true(nearby_next(&in, &keyspace, &channel));
    assert_int_equal(keyspace, 7);
    assert_true(slice_equal(channel, slice_of_text("theirs")));
    assert_false(nearby_next(&in, &keyspace, &channel));
    buf_release(&spaces);
    gossip_bench_free(bench);
}

// --- greeting

TEST(test_hello__who_is_alone_is_silent)
{
    struct gossip_bench *bench = gossip_bench_new_quiet(1);
    gossip_bench_run(bench, 600 * SECOND);
    assert_int_equal(bench->peers[A].sent_bytes, 0);
    gossip_bench_free(bench);
}

TEST(test_hello__greet_whom_they_are_told_of)
{
    struct gossip_bench *bench = gossip_bench_new_quiet(2);
    gossip_bench_meet(bench, A, B);
    gossip_bench_run(bench, 2 * SECOND);
    assert_true(hears(bench, A, B) && hears(bench, B, A));
    assert_true(peer_keeps(known(bench, A, B), GOSSIP_BENCH_SPACE));
    assert_true(peer_keeps(known(bench, B, A), GOSSIP_BENCH_SPACE));
    assert_string_equal(known(bench, B, A)->address, "here:1");
    // One answer to each greeting, and none to an answer.
    gossip_bench_run(bench, 200 * SECOND);
    assert_in_range(gossip_bench_sent(bench, MESSAGE_PEER_HELLO), 2 * 2 * 200 / 25,
                    2 * 2 * 200 / 15 + 4);
    gossip_bench_free(bench);
}

TEST(test_hello__both_sides_read_the_other_clock_at_first_contact)
{
    struct gossip_bench *bench = gossip_bench_new_quiet(2);
    for (unsigned peer = A; peer <= B; peer++)
        clocks_tell(&gossip_bench_core(bench, peer)->clocks, bench->now_us, UINT64_C(1) << 40);
    gossip_bench_meet(bench, A, B);
    for (uint64_t end_us = bench->now_us + 2 * SECOND; !hears(bench, A, B);) {
        assert_true(bench->now_us < end_us);
        gossip_bench_run(bench, SECOND / 100);
    }
    gossip_bench_run(bench, SECOND / 100);
    for (unsigned peer = A; peer <= B; peer++)
        assert_int_equal(
            clocks_compare(&gossip_bench_core(bench, peer)->clocks, bench->now_us).others, 1);
    gossip_bench_free(bench);
}

TEST(test_hello__a_machine_with_a_new_store_has_one_clock)
{
    struct gossip_bench *bench = gossip_bench_new_quiet(3);
    struct clocks *clocks = &gossip_bench_core(bench, A)->clocks;
    const uint64_t utc_ms = UINT64_C(1) << 40;
    const struct message hello = {
        .kind = MESSAGE_PEER_HELLO,
        .peer_hello = {.answer = true, .utc_ms = utc_ms, .address = slice_of_text("here:2")}};
    int64_t ahead_ms;
    gossip_bench_run(bench, SECOND);
    clocks_tell(clocks, bench->now_us, utc_ms);
    for (unsigned store = B; store <= C; store++) {
        gossip_bench_meet(bench, A, store);
        known(bench, A, store)->asked_us = bench->now_us;
        gossip_bench_deliver(bench, store, A, &hello);
        assert_true(clocks_ahead_of_own(clocks, bench->now_us, GOSSIP_BENCH_ID(store), &ahead_ms));
        assert_int_equal(clocks_compare(clocks, bench->now_us).others, 1);
    }
    gossip_bench_free(bench);
}

TEST(test_hello__exchange_at_once_when_they_meet)
{
    struct gossip_bench *bench = gossip_bench_new_quiet(2);
    gossip_bench_put(bench, A, "a", "1");
    gossip_bench_put(bench, B, "b", "2");
    gossip_bench_run(bench, 30 * SECOND);
    gossip_bench_meet(bench, B, A);
    gossip_bench_run(bench, 2 * SECOND);
    assert_string_equal(gossip_bench_read(bench, A, "b"), "2");
    assert_string_equal(gossip_bench_read(bench, B, "a"), "1");
    assert_int_equal(gossip_bench_core(bench, A)->counts.sessions_opened, 0);
    assert_int_equal(gossip_bench_core(bench, B)->counts.sessions_opened, 1);
    gossip_bench_free(bench);
}

TEST(test_hello__tell_each_other_of_others)
{
    struct gossip_bench *bench = gossip_bench_new_quiet(COUNT);
    gossip_bench_meet(bench, A, B);
    gossip_bench_meet(bench, B, C);
    gossip_bench_meet(bench, C, D);
    gossip_bench_run(bench, 300 * SECOND);
    for (unsigned i = 0; i < COUNT; i++)
        for (unsigned j = 0; j < COUNT; j++)
            assert_true(i == j || known(bench, i, j) != NULL);
    assert_null(known(bench, A, A));
    gossip_bench_free(bench);
}

TEST(test_hello__nobody_is_kept_alive_by_what_others_say)
{
    struct gossip_bench *bench = gossip_bench_new_quiet(3);
    gossip_bench_meet_all(bench);
    gossip_bench_run(bench, 60 * SECOND);
    gossip_bench_crash(bench, C, 0);
    gossip_bench_run(bench, 200 * SECOND);
    assert_false(hears(bench, A, C) || hears(bench, B, C));
    assert_true(hears(bench, A, B));
    gossip_bench_free(bench);
}

TEST(test_hello__find_each_other_again_after_silence)
{
    struct gossip_bench *bench = gossip_bench_new_quiet(3);
    gossip_bench_meet_all(bench);
    gossip_bench_run(bench, 100 * SECOND);
    gossip_bench_isolate(bench, C, true);
    gossip_bench_run(bench, 3600 * SECOND);
    assert_false(hears(bench, A, C) || hears(bench, C, A) || hears(bench, C, B));
    gossip_bench_put(bench, A, "a", "1");
    gossip_bench_put(bench, C, "c", "2");
    gossip_bench_run(bench, SECOND);
    gossip_bench_isolate(bench, C, false);
    // With nothing but greetings: what each has goes to the other at once.
    gossip_bench_run(bench, 60 * SECOND);
    assert_true(hears(bench, C, A) || hears(bench, C, B));
    assert_true(gossip_bench_core(bench, A)->counts.sessions_opened +
                    gossip_bench_core(bench, B)->counts.sessions_opened +
                    gossip_bench_core(bench, C)->counts.sessions_opened >
                3);
    gossip_bench_run(bench, 120 * SECOND);
    assert_string_equal(gossip_bench_read(bench, C, "a"), "1");
    assert_string_equal(gossip_bench_read(bench, A, "c"), "2");
    gossip_bench_free(bench);
}

TEST(test_hello__find_who_was_started_again_and_knows_nobody)
{
    struct gossip_bench *bench = gossip_bench_new_quiet(2);
    gossip_bench_meet_all(bench);
    gossip_bench_run(bench, 10 * SECOND);
    gossip_bench_crash(bench, B, 0);
    gossip_bench_start(bench, B); // and knows nobody now
    gossip_bench_run(bench, 60 * SECOND);
    assert_true(hears(bench, B, A));
    gossip_bench_free(bench);
}

// --- what a hello says

TEST(test_hello__learn_nothing_from_what_is_torn)
{
    struct gossip_bench *bench = gossip_bench_new_quiet(2);
    struct buf spaces;
    buf_init(&spaces, 1 << 20);
    buf_append_u64_be(&spaces, 5);
    buf_append_varint(&spaces, GOSSIP_BENCH_KEYSPACE);
    buf_append_counted(&spaces, slice_of_text("linux"));
    for (size_t length = 1; length < spaces.length; length++) {
        say_hello(bench, B, A, slice_of(spaces.bytes, length), slice_of(NULL, 0));
        assert_false(known(bench, A, B)->greeted);
    }
    say_hello(bench, B, A, buf_slice(&spaces), slice_of_text("torn"));
    assert_true(known(bench, A, B)->greeted && peer_keeps(known(bench, A, B), 5));
    // Past the bound it says nothing at all.
    for (unsigned i = 0; i < PEER_SPACES_MAX; i++) {
        buf_append_u64_be(&spaces, 6 + i);
        buf_append_varint(&spaces, 0);
        buf_append_counted(&spaces, slice_of(NULL, 0));
    }
    say_hello(bench, B, A, buf_slice(&spaces), slice_of(NULL, 0));
    assert_false(peer_keeps(known(bench, A, B), 6));
    buf_release(&spaces);
    gossip_bench_free(bench);
}

struct channels {
    uint64_t ids[CHANNELS];
    unsigned count;
};

static void note_channel(void *context, uint64_t id, uint32_t keyspace, struct slice channel)
{
    struct channels *channels = context;
    assert_int_equal(keyspace, GOSSIP_BENCH_KEYSPACE);
    assert_int_equal(channel.length, KEYSPACE_NAME_BYTES_MAX);
    for (unsigned i = 0; i < channels->count; i++)
        if (channels->ids[i] == id)
            return;
    assert_in_range(channels->count, 0, CHANNELS - 1);
    channels->ids[channels->count++] = id;
}

static void join_channel(struct gossip_bench *bench, unsigned peer, uint64_t id)
{
    char name[KEYSPACE_NAME_BYTES_MAX + 1];
    snprintf(name, sizeof name, "%064u", (unsigned)id);
    assert_int_equal(gossip_join(gossip_bench_core(bench, peer), id, GOSSIP_BENCH_KEYSPACE,
                                 slice_of_text(name), &bench->setting, bench->now_us),
                     ERR_OK);
}

TEST(test_hello__hear_of_channels_that_they_do_not_keep)
{
    struct gossip_bench *bench = gossip_bench_new_quiet(2);
    struct channels channels = {0};
    for (unsigned i = 0; i < CHANNELS; i++)
        join_channel(bench, B, 100 + i);
    join_channel(bench, A, 102);
    gossip_bench_core(bench, A)->on_channel = note_channel;
    gossip_bench_core(bench, A)->context = &channels;
    gossip_bench_meet(bench, B, A);
    gossip_bench_run(bench, 2 * SECOND);
    assert_int_equal(channels.count, CHANNELS - 1); // but for the one that it keeps
    assert_true(peer_keeps(known(bench, A, B), 104));
    gossip_bench_free(bench);
}

// --- routes

// What the latest steps of a peer that were not carried yet did to routes; only one of each kind.
struct routing {
    unsigned set_count, unset_count;
    uint64_t set, unset;
};

static struct routing take_routing(struct gossip_bench *bench, unsigned peer)
{
    struct effects *effects = &bench->peers[peer].effects;
    struct routing routing = {0};
    for (size_t i = 0; i < effects->route_count; i++) {
        const struct effect_route *route = &effects->routes[i];
        bool unset = effects_bytes(effects, route->address).length == 0;
        *(unset ? &routing.unset_count : &routing.set_count) += 1;
        *(unset ? &routing.unset : &routing.set) = route->peer;
    }
    gossip_bench_carry(bench, peer);
    assert_int_equal(effects->route_count, 0);
    return routing;
}

static void meet(struct gossip_bench *bench, unsigned peer, uint64_t store_id, bool is_member)
{
    hello_meet(gossip_bench_core(bench, peer), &bench->peers[peer].effects, store_id,
               slice_of_text("there:1"), is_member);
}

TEST(test_hello__are_routed_as_long_as_they_are_known)
{
    struct gossip_bench *bench = gossip_bench_new_quiet(1);
    struct peers *peers = &gossip_bench_core(bench, A)->peers;
    uint64_t next = 1;
    for (; peers->count < peers->peers_max; next++) {
        meet(bench, A, next, false);
        struct routing routing = take_routing(bench, A);
        assert_true(routing.set_count == 1 && routing.set == next && routing.unset_count == 0);
    }
    for (unsigned more = 0; more < 10; more++, next++) {
        meet(bench, A, next, false);
        struct routing routing = take_routing(bench, A);
        assert_true(routing.set_count == 1 && routing.set == next && routing.unset_count == 1);
        assert_true(routing.unset != next && routing.unset != 0);
        assert_null(peers_find(peers, routing.unset));
        assert_non_null(peers_find(peers, next));
    }
    gossip_bench_free(bench);
}

TEST(test_hello__keeps_an_introduced_peer_that_has_not_answered)
{
    struct gossip_bench *bench = gossip_bench_new_quiet(2);
    struct peers *peers = &gossip_bench_core(bench, A)->peers;
    const uint64_t introduced = 1;
    struct buf told;
    buf_init(&told, PEERS_TOLD_BYTES_MAX);
    meet(bench, A, introduced, false);
    for (uint64_t id = 2; id < 2 * (uint64_t)peers->peers_max; id++) {
        buf_clear(&told);
        buf_append_u64_be(&told, id);
        buf_append_counted(&told, slice_of_text("there:1"));
        say_hello(bench, B, A, slice_of(NULL, 0), buf_slice(&told));
        assert_non_null(peers_find(peers, id));
    }
    assert_non_null(peers_find(peers, introduced));
    assert_null(peers_find(peers, 2));
    buf_release(&told);
    gossip_bench_free(bench);
}

// The map routes members, however many there are.
TEST(test_hello__leave_the_routes_of_members)
{
    struct gossip_bench *bench = gossip_bench_new_quiet(1);
    struct peers *peers = &gossip_bench_core(bench, A)->peers;
    uint64_t next = 1;
    for (; next <= 2 * (uint64_t)peers->peers_max; next++) {
        meet(bench, A, next, true);
        assert_int_equal(take_routing(bench, A).unset_count, 0);
    }
    meet(bench, A, next, false);
    struct routing routing = take_routing(bench, A);
    assert_true(routing.set_count == 0 && routing.unset_count == 0);
    gossip_bench_free(bench);
}

TEST(test_hello__say_all_that_they_keep)
{
    struct gossip_bench *bench = gossip_bench_new_quiet(2);
    struct gossip *core = gossip_bench_core(bench, B);
    char name[KEYSPACE_NAME_BYTES_MAX + 1];
    for (unsigned i = 1; i < GOSSIP_REPLICAS_MAX; i++) {
        snprintf(name, sizeof name, "%064u", i);
        assert_int_equal(
            gossip_join(core, i, UINT32_MAX, slice_of_text(name), &bench->setting, bench->now_us),
            ERR_OK);
    }
    assert_int_equal(
        gossip_join(core, 5000, UINT32_MAX, slice_of_text("x"), &bench->setting, bench->now_us),
        ERR_FULL);
    gossip_bench_meet(bench, A, B);
    gossip_bench_run(bench, 2 * SECOND);
    assert_non_null(known(bench, A, B));
    assert_int_equal(known(bench, A, B)->space_count, GOSSIP_REPLICAS_MAX);
    gossip_bench_free(bench);
}
