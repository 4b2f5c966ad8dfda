// How news spreads among peers that are all there.

#include "core/effect/parcels.h"
#include "gossip_bench.h"
#include "testing.h"

#include <stdio.h>

enum { A, B, C, PEERS = 16, WRITES = 600, DOT_BYTES_MIN = 9 };

#define NEVER_MS (UINT64_C(24) * 3600 * 1000)

// Time passes among peers that all hear of each other, as if they had sessions.
static void run(struct gossip_bench *bench, unsigned seconds)
{
    for (unsigned passed = 0; passed < seconds; passed++) {
        for (unsigned i = 0; i < bench->count; i++) {
            const struct peers *peers = &gossip_bench_core(bench, i)->peers;
            for (uint32_t j = 0; j < peers->count; j++)
                peers->list[j]->heard_us = bench->now_us;
        }
        gossip_bench_run(bench, SECOND);
    }
}

// Peers that have greeted each other, and have no sessions.
static struct gossip_bench *bench_new(unsigned count, uint64_t bytes_per_s)
{
    struct gossip_bench *bench = gossip_bench_new_down(count);
    bench->setting.anti_entropy_ms = NEVER_MS;
    bench->setting.rumor_k = RUMOR_K_DEFAULT;
    bench->setting.rumor_ms = REPLICA_RUMOR_MS;
    bench->bytes_per_s = bytes_per_s;
    for (unsigned i = 0; i < count; i++)
        gossip_bench_start(bench, i);
    gossip_bench_meet_all(bench);
    gossip_bench_run(bench, 1200 * SECOND);
    run(bench, 1);
    for (unsigned i = 0; i < count; i++)
        gossip_bench_core(bench, i)->counts = (struct gossip_counts){0};
    return bench;
}

static uint64_t payloads(struct gossip_bench *bench)
{
    uint64_t sum = 0;
    for (unsigned i = 0; i < bench->count; i++)
        sum += gossip_bench_core(bench, i)->counts.payloads;
    return sum;
}

static uint64_t opened(struct gossip_bench *bench)
{
    uint64_t sum = 0;
    for (unsigned i = 0; i < bench->count; i++)
        sum += gossip_bench_core(bench, i)->counts.sessions_opened;
    return sum;
}

static struct dot dot_of(struct gossip_bench *bench, unsigned peer)
{
    const struct space *space = gossip_bench_space(bench, peer);
    return (struct dot){.origin = space->origin, .sequence = space->next - 1};
}

static void append_dot(struct buf *out, struct dot dot)
{
    buf_append_u64_be(out, dot.origin);
    buf_append_varint(out, dot.sequence);
}

// --- spreading

TEST(test_rumors__reach_everybody_with_one_payload_each)
{
    struct gossip_bench *bench = bench_new(PEERS, 0);
    size_t put = gossip_bench_put(bench, A, "k", "v");
    run(bench, 30);
    assert_int_equal(gossip_bench_error(bench, put), ERR_OK);
    assert_true(gossip_bench_all_equal(bench));
    assert_string_equal(gossip_bench_read(bench, PEERS - 1, "k"), "v");
    assert_int_equal(payloads(bench), PEERS - 1);
    assert_int_equal(opened(bench), 0);
    // And then it is told of no more.
    uint64_t rumors = gossip_bench_sent(bench, MESSAGE_RUMOR);
    run(bench, 60);
    assert_int_equal(gossip_bench_sent(bench, MESSAGE_RUMOR), rumors);
    gossip_bench_free(bench);
}

TEST(test_rumors__carry_a_storm_of_writes_once)
{
    struct gossip_bench *bench = bench_new(PEERS, 0);
    for (unsigned i = 0; i < WRITES; i++) {
        char key[16];
        snprintf(key, sizeof key, "k%u", i);
        gossip_bench_put(bench, i % PEERS, key, "v");
        gossip_bench_run(bench, 1 * MS);
    }
    run(bench, 60);
    // Some miss some (about one in 150 by Demers et al.), which anti-entropy brings.
    uint64_t known = 0;
    for (unsigned i = 0; i < PEERS; i++)
        for (unsigned j = 0; j < PEERS; j++)
            known += intervals_sequences(
                knowledge_of(&gossip_bench_space(bench, i)->known, dot_of(bench, j).origin));
    assert_in_range(known, WRITES * PEERS * 98 / 100, WRITES * PEERS);
    assert_in_range(payloads(bench), known - WRITES, (known - WRITES) * 102 / 100);
    gossip_bench_free(bench);
}

TEST(test_rumors__spread_well_on_a_network_that_loses_and_shuffles)
{
    struct gossip_bench *bench = bench_new(PEERS, 0);
    bench->jitter_us = 400 * MS;
    bench->lost_one_in = 10;
    for (unsigned i = 0; i < PEERS; i++) {
        char key[16];
        snprintf(key, sizeof key, "k%u", i);
        gossip_bench_put(bench, i, key, "v");
    }
    run(bench, 60);
    // Anti-entropy would bring what is missing.
    uint64_t known = 0;
    for (unsigned i = 0; i < PEERS; i++)
        for (unsigned j = 0; j < PEERS; j++)
            known += knowledge_has(&gossip_bench_space(bench, i)->known, dot_of(bench, j));
    assert_in_range(known, PEERS * PEERS * 90 / 100, PEERS * PEERS);
    assert_in_range(payloads(bench), 1, PEERS * PEERS * 2);
    gossip_bench_free(bench);
}

TEST(test_rumors__bring_no_value_that_was_replaced_meanwhile)
{
    struct gossip_bench *bench = bench_new(2, 0);
    gossip_bench_isolate(bench, A, true);
    gossip_bench_put(bench, A, "k", "old");
    run(bench, 1);
    gossip_bench_put(bench, A, "k", "new");
    run(bench, 1);
    gossip_bench_isolate(bench, A, false);
    run(bench, 10);
    assert_string_equal(gossip_bench_read(bench, B, "k"), "new");
    assert_int_equal(payloads(bench), 1);
    gossip_bench_free(bench);
}

// --- asking

struct heard {
    size_t wanted; // bytes of the last answer
    size_t known;
    uint64_t answers;
};

static bool hear_answer(struct gossip_bench *bench, unsigned from, unsigned to,
                        const struct message *message)
{
    struct heard *heard = bench->context;
    (void)from;
    (void)to;
    if (message->kind != MESSAGE_RUMOR_ANSWER)
        return true;
    heard->wanted = message->rumor_answer.wanted.length;
    heard->known = message->rumor_answer.known.length;
    heard->answers++;
    return false;
}

static void tell(struct gossip_bench *bench, unsigned from, unsigned to, struct slice dots)
{
    const struct message message = {.kind = MESSAGE_RUMOR,
                                    .rumor = {.space = GOSSIP_BENCH_SPACE, .dots = dots}};
    gossip_bench_deliver(bench, from, to, &message);
}

TEST(test_rumors__ask_for_nothing_twice_within_a_time)
{
    struct gossip_bench *bench = bench_new(3, 0);
    struct heard heard = {0};
    struct buf dots;
    size_t bytes;
    buf_init(&dots, 1 << 16);
    for (unsigned i = 1; i <= GOSSIP_RUMORS_PER_CONTACT; i++)
        append_dot(&dots, (struct dot){.origin = 55, .sequence = i});
    bytes = dots.length;
    bench->context = &heard;
    bench->lets_pass = hear_answer;
    tell(bench, B, A, buf_slice(&dots));
    assert_int_equal(heard.wanted, bytes);
    assert_int_equal(heard.known, 0);
    run(bench, 2);
    // Where two dots share a place, one of them may be asked for again.
    tell(bench, C, A, buf_slice(&dots));
    assert_in_range(heard.wanted, 0, bytes / 10);
    assert_int_equal(heard.known, 0); // nor is that said to be known which may not come
    run(bench, 2);
    tell(bench, C, A, buf_slice(&dots));
    assert_in_range(heard.wanted, bytes * 9 / 10, bytes); // nobody brought them
    buf_release(&dots);
    gossip_bench_free(bench);
}

TEST(test_rumors__are_as_if_lost_without_room)
{
    struct gossip_bench *bench = bench_new(2, 0);
    struct heard heard = {0};
    struct buf dots;
    buf_init(&dots, 64);
    append_dot(&dots, (struct dot){.origin = 55, .sequence = 1});
    bench->context = &heard;
    bench->lets_pass = hear_answer;
    gossip_bench_core(bench, A)->room_low = true;
    tell(bench, B, A, buf_slice(&dots));
    assert_int_equal(heard.answers, 1);
    assert_int_equal(heard.wanted + heard.known, 0);
    gossip_bench_core(bench, A)->room_low = false;
    tell(bench, B, A, buf_slice(&dots));
    assert_int_equal(heard.wanted, dots.length);
    // Past so many gaps of one origin, too.
    struct knowledge *known = &gossip_bench_space(bench, A)->known;
    for (unsigned i = 0; i < SPACE_INTERVALS_MAX; i++)
        assert_int_equal(knowledge_add(known, (struct dot){.origin = 56, .sequence = 10 + 2 * i}),
                         ERR_OK);
    buf_clear(&dots);
    append_dot(&dots, (struct dot){.origin = 56, .sequence = 1});
    tell(bench, B, A, buf_slice(&dots));
    assert_int_equal(heard.wanted + heard.known, 0);
    buf_clear(&dots);
    append_dot(&dots, (struct dot){.origin = 56, .sequence = 9}); // next to what is known
    tell(bench, B, A, buf_slice(&dots));
    assert_int_equal(heard.wanted, dots.length);
    buf_release(&dots);
    gossip_bench_free(bench);
}

TEST(test_rumors__take_at_most_so_many_names_at_once)
{
    struct gossip_bench *bench = bench_new(2, 0);
    struct heard heard = {0};
    struct buf dots;
    buf_init(&dots, 1 << 20);
    for (unsigned i = 1; i <= 120; i++)
        append_dot(&dots, (struct dot){.origin = i, .sequence = 1});
    for (unsigned i = 1; i <= 1000; i++)
        append_dot(&dots, (struct dot){.origin = 1000 + i, .sequence = 1});
    bench->context = &heard;
    bench->lets_pass = hear_answer;
    tell(bench, B, A, buf_slice(&dots));
    assert_in_range(heard.wanted + heard.known, 1, GOSSIP_RUMORS_PER_CONTACT * DOT_BYTES_MIN);
    // A torn one is read as far as it goes.
    run(bench, 10);
    tell(bench, B, A, slice_of(dots.bytes, 5 * DOT_BYTES_MIN + 3));
    assert_int_equal(heard.wanted + heard.known, 5 * DOT_BYTES_MIN);
    buf_release(&dots);
    gossip_bench_free(bench);
}

// --- giving

static void ask_for(struct gossip_bench *bench, unsigned from, unsigned to, struct slice dots)
{
    const struct message message = {.kind = MESSAGE_RUMOR_ANSWER,
                                    .rumor_answer = {.space = GOSSIP_BENCH_SPACE, .wanted = dots}};
    gossip_bench_deliver(bench, from, to, &message);
}

TEST(test_rumors__give_only_what_is_hot)
{
    struct gossip_bench *bench = bench_new(2, 0);
    struct buf dots;
    buf_init(&dots, 64);
    gossip_bench_put(bench, A, "k", "v");
    run(bench, 20);
    append_dot(&dots, dot_of(bench, A));
    uint64_t before = payloads(bench);
    ask_for(bench, B, A, buf_slice(&dots));
    assert_int_equal(payloads(bench), before);
    buf_release(&dots);
    gossip_bench_free(bench);
}

TEST(test_rumors__give_no_more_than_may_be_sent)
{
    enum { LARGE = 1 << 20, COUNT = 20 };
    struct gossip_bench *bench = bench_new(2, 2 * LARGE);
    for (unsigned i = 0; i < COUNT; i++) {
        char key[16];
        snprintf(key, sizeof key, "k%u", i);
        gossip_bench_put_bytes(bench, A, key, LARGE);
    }
    uint64_t before = bench->peers[A].sent_bytes;
    run(bench, 5);
    assert_in_range(bench->peers[A].sent_bytes - before, 2 * LARGE, 13 * LARGE);
    // What could not be sent stays hot until it can.
    run(bench, 60);
    assert_true(gossip_bench_all_equal(bench));
    assert_in_range(payloads(bench), COUNT, COUNT + 2);
    gossip_bench_free(bench);
}

// Writes a value at A, lets B request it, and returns whether A sends it.
static bool sends_value(struct gossip_bench *bench, size_t bytes)
{
    const struct gossip_counts *counts = &gossip_bench_core(bench, A)->counts;
    uint64_t before = counts->payload_bytes;
    struct buf dots;
    gossip_bench_put_bytes(bench, A, "k", bytes);
    gossip_bench_sync(bench, A);
    buf_init(&dots, 1 << 16);
    append_dot(&dots, dot_of(bench, A));
    ask_for(bench, B, A, buf_slice(&dots));
    buf_release(&dots);
    return counts->payload_bytes > before;
}

// Returns whether A queues a value behind a large one, when a transfer from B has been advancing
// for `transfer_us`.
static bool sends_behind_a_large_value(size_t bytes, uint64_t transfer_us)
{
    struct gossip_bench *bench = bench_new(2, 0);
    struct parcels parcels;
    struct effects effects;
    gossip_bench_isolate(bench, A, true);
    parcels_init(&parcels, GOSSIP_BENCH_ID(A));
    effects_init(&effects);
    for (uint64_t i = 0; i < 2; i++) {
        const struct message piece = {
            .kind = MESSAGE_PIECE,
            .piece = {.stream = 1, .position = i, .bytes = slice_of_text("x")}};
        effects_at(&effects, bench->now_us - (1 - i) * transfer_us);
        assert_null(parcels_on_piece(&parcels, &effects, GOSSIP_BENCH_ID(B), &piece, false));
    }
    bench->peers[A].effects.parcels = &parcels;
    assert_true(sends_value(bench, PARCEL_BYTES_MIN));
    bool is_sent = sends_value(bench, bytes);
    gossip_bench_free(bench);
    effects_release(&effects);
    parcels_release(&parcels);
    return is_sent;
}

TEST(test_rumors__add_no_large_value_to_the_queue_of_a_slow_link)
{
    assert_false(sends_behind_a_large_value(PARCEL_BYTES_MIN, 5 * SECOND));
    assert_true(sends_behind_a_large_value(PARCEL_BYTES_MIN, 1 * SECOND));
    assert_true(sends_behind_a_large_value(PARCEL_BYTES_MIN / 2, 5 * SECOND));
}

static struct operation operation_of(uint64_t sequence, const char *key)
{
    struct operation operation = {.space = GOSSIP_BENCH_SPACE,
                                  .dot = {.origin = 55, .sequence = sequence},
                                  .counter = sequence,
                                  .key = slice_of_text(key)};
    operation_set_value(&operation, slice_of_text("v"));
    return operation;
}

TEST(test_rumors__hear_no_further_who_sends_what_is_bad)
{
    struct gossip_bench *bench = bench_new(2, 0);
    struct operation good = operation_of(1, "good");
    struct operation bad = operation_of(2, "bad");
    struct operation after = operation_of(3, "after");
    struct buf bytes;
    bad.value = slice_of_text("w");
    buf_init(&bytes, 1 << 16);
    operation_encode(&bytes, &good, OPERATION_PUT);
    operation_encode(&bytes, &bad, OPERATION_PUT);
    operation_encode(&bytes, &after, OPERATION_PUT);
    const struct message message = {
        .kind = MESSAGE_RUMOR_OPERATIONS,
        .rumor_operations = {.space = GOSSIP_BENCH_SPACE, .operations = buf_slice(&bytes)}};
    gossip_bench_deliver(bench, B, A, &message);
    assert_string_equal(gossip_bench_read(bench, A, "good"), "v");
    assert_string_equal(gossip_bench_read(bench, A, "bad"), "-");
    assert_string_equal(gossip_bench_read(bench, A, "after"), "-");
    assert_int_equal(gossip_bench_space(bench, A)->bad, 1);
    assert_int_equal(rumor_count(&gossip_bench_replica(bench, A)->rumor), 1);
    buf_release(&bytes);
    gossip_bench_free(bench);
}
