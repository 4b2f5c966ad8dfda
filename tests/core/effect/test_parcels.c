// Two nodes that send each other large messages, over a network that the test makes: it loses,
// repeats and reorders what it is told to.
#include "base/check.h"
#include "base/random.h"
#include "core/effect/effects.h"
#include "testing.h"

#include <stdlib.h>

enum {
    ONE = 0,
    OTHER = 1,
    MESSAGES = 40,
    BYTES_MAX = 200 << 10,
    QUEUE_MAX = 4096,
    TURN_US = 1000,
    TURNS_MAX = 200 * 1000
};

struct end {
    struct effects effects;
    struct parcels parcels;
    uint64_t arrived[MESSAGES + 1]; // the first number in each message, in order
    unsigned count;
};

struct bench {
    struct end ends[2];
    struct buf wire[QUEUE_MAX]; // encoded messages under way
    unsigned to[QUEUE_MAX];
    unsigned under_way;
    struct rng rng;
    uint64_t lose_one_in; // 0: never
    bool reorders;
    uint64_t now_us;
    uint64_t bytes; // that were sent
};

static uint64_t store_of(unsigned end)
{
    return 1000 + end;
}

static struct bench *bench_new(uint64_t seed)
{
    struct bench *bench = memory_zeroed(1, sizeof *bench);
    rng_init(&bench->rng, seed);
    bench->now_us = 1;
    for (unsigned end = 0; end < 2; end++) {
        effects_init(&bench->ends[end].effects);
        parcels_init(&bench->ends[end].parcels, store_of(end));
        effects_at(&bench->ends[end].effects, bench->now_us);
        bench->ends[end].effects.parcels = &bench->ends[end].parcels;
        bench->ends[end].effects.incarnation = 1;
    }
    return bench;
}

static void bench_free(struct bench *bench)
{
    for (unsigned end = 0; end < 2; end++) {
        parcels_release(&bench->ends[end].parcels);
        effects_release(&bench->ends[end].effects);
    }
    for (unsigned i = 0; i < bench->under_way; i++)
        buf_release(&bench->wire[i]);
    free(bench);
}

static void give(struct bench *bench, unsigned from, uint64_t number, size_t length)
{
    uint8_t *bytes = memory_new(length);
    memset(bytes, (int)number, length);
    struct message message = {.kind = MESSAGE_FORWARD,
                              .forward = {.id = number, .request = slice_of(bytes, length)}};
    effects_send(&bench->ends[from].effects, store_of(1 - from), 1, &message);
    free(bytes);
}

// What a node asked for goes on its way, or is lost.
static void carry(struct bench *bench, unsigned from)
{
    struct effects *effects = &bench->ends[from].effects;
    for (size_t i = 0; i < effects->send_count; i++) {
        struct rope_view message = effects_message(effects, &effects->sends[i]);
        bench->bytes += message.length;
        assert_true(message.length < CONGESTION_PIECE_MAX + 100);
        if (rng_one_in(&bench->rng, bench->lose_one_in))
            continue;
        assert_true(bench->under_way < QUEUE_MAX);
        struct buf *wire = &bench->wire[bench->under_way];
        buf_init(wire, MESSAGE_BYTES_MAX);
        rope_view_append_to(message, wire);
        bench->to[bench->under_way++] = 1 - from;
    }
    effects_clear(effects);
}

static void take_whole(struct end *end, struct slice whole)
{
    struct message message;
    assert_int_equal(message_decode(whole, &message), ERR_OK);
    assert_int_equal(message.kind, MESSAGE_FORWARD);
    for (size_t i = 0; i < message.forward.request.length; i++)
        assert_int_equal(message.forward.request.bytes[i], message.forward.id);
    assert_true(end->count < MESSAGES);
    end->arrived[end->count++] = message.forward.id;
}

static void deliver_one(struct bench *bench)
{
    unsigned at = bench->reorders ? (unsigned)rng_below(&bench->rng, bench->under_way) : 0;
    struct buf wire = bench->wire[at];
    unsigned to = bench->to[at];
    bench->under_way--;
    memmove(&bench->wire[at], &bench->wire[at + 1], (bench->under_way - at) * sizeof wire);
    memmove(&bench->to[at], &bench->to[at + 1], (bench->under_way - at) * sizeof to);
    struct end *end = &bench->ends[to];
    struct message message;
    assert_int_equal(message_decode(buf_slice(&wire), &message), ERR_OK);
    if (message.kind == MESSAGE_PIECES_TAKEN) {
        parcels_on_taken(&end->parcels, &end->effects, store_of(1 - to), &message.pieces_taken);
    } else {
        struct parcel_stream *stream =
            parcels_on_piece(&end->parcels, &end->effects, store_of(1 - to), &message, false);
        for (; stream != NULL && stream->whole; parcel_stream_go_on(stream))
            take_whole(end, parcel_stream_whole(stream));
    }
    buf_release(&wire);
    carry(bench, to);
}

static void pass(struct bench *bench, uint64_t us)
{
    bench->now_us += us;
    for (unsigned end = 0; end < 2; end++) {
        effects_at(&bench->ends[end].effects, bench->now_us);
        parcels_tick(&bench->ends[end].parcels, &bench->ends[end].effects);
        carry(bench, end);
    }
}

// Until nothing is on its way any more.
static void run(struct bench *bench)
{
    for (unsigned turn = 0; turn < TURNS_MAX; turn++) {
        while (bench->under_way > 0)
            deliver_one(bench);
        if (!parcels_has(&bench->ends[ONE].parcels, store_of(OTHER), UINT64_MAX) &&
            !parcels_has(&bench->ends[OTHER].parcels, store_of(ONE), UINT64_MAX))
            return;
        pass(bench, TURN_US);
    }
    fail_msg("something never arrived");
}

static void assert_all_in_order(const struct end *end, unsigned count)
{
    assert_int_equal(end->count, count);
    for (unsigned i = 0; i < count; i++)
        assert_int_equal(end->arrived[i], i + 1);
}

TEST(test_parcels__arrive_once_and_in_order_whatever_is_lost)
{
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct bench *bench = bench_new(seed);
        bench->lose_one_in = seed % 4 == 0 ? 0 : 2 + seed;
        bench->reorders = seed % 2 == 0;
        for (unsigned i = 1; i <= MESSAGES / 2; i++) {
            give(bench, ONE, i, PARCEL_BYTES_MIN + rng_below(&bench->rng, BYTES_MAX));
            give(bench, OTHER, i, PARCEL_BYTES_MIN + rng_below(&bench->rng, BYTES_MAX));
            carry(bench, ONE);
            carry(bench, OTHER);
            for (unsigned j = 0; j < 3 && bench->under_way > 0; j++)
                deliver_one(bench);
        }
        run(bench);
        assert_all_in_order(&bench->ends[ONE], MESSAGES / 2);
        assert_all_in_order(&bench->ends[OTHER], MESSAGES / 2);
        bench_free(bench);
    }
}

// A sender that goes on giving would else stay ahead of what is handed out, for ever.
TEST(test_parcels__are_not_kept_back_once_it_is_their_turn)
{
    struct bench *bench = bench_new(1);
    for (unsigned i = 1; i <= 3; i++)
        give(bench, ONE, i, PARCEL_BYTES_MIN);
    carry(bench, ONE);
    assert_int_equal(bench->under_way, 3);
    struct buf first = bench->wire[0];
    bench->wire[0] = bench->wire[2];
    bench->wire[2] = first;
    for (unsigned i = 0; i < 3; i++)
        deliver_one(bench);
    assert_all_in_order(&bench->ends[OTHER], 3);
    bench_free(bench);
}

TEST(test_parcels__cross_a_sound_line_once)
{
    struct bench *bench = bench_new(1);
    give(bench, ONE, 1, 8 << 20);
    assert_true(rope_length(&bench->ends[ONE].effects.arena) < CONGESTION_WINDOW_FIRST * 2);
    carry(bench, ONE);
    run(bench);
    assert_all_in_order(&bench->ends[OTHER], 1);
    assert_in_range(bench->bytes, 8 << 20, (8 << 20) + (100 << 10));
    bench_free(bench);
}

// Sends a message over a link that delivers one piece or acknowledgment in `piece_us`. Returns the
// size of the first piece.
static size_t send_paced(struct bench *bench, size_t length, uint64_t piece_us)
{
    struct effects *effects = &bench->ends[ONE].effects;
    give(bench, ONE, bench->ends[OTHER].count + 1, length);
    size_t first_bytes = effects->sends[0].length;
    for (carry(bench, ONE); bench->under_way > 0; deliver_one(bench))
        pass(bench, piece_us);
    return first_bytes;
}

TEST(test_parcels__go_whole_only_while_the_link_is_fast)
{
    enum { LENGTH = 1 << 20, FAST_US = 10, SLOW_US = 3 * CONGESTION_PIECE_US };
    struct bench *bench = bench_new(1);
    assert_in_range(send_paced(bench, LENGTH, FAST_US), 1, CONGESTION_PIECE_MIN + 100);
    send_paced(bench, LENGTH, FAST_US);
    send_paced(bench, LENGTH, FAST_US);
    assert_true(send_paced(bench, LENGTH, FAST_US) > LENGTH);
    for (unsigned i = 0; i < 3; i++)
        send_paced(bench, LENGTH, SLOW_US);
    assert_in_range(send_paced(bench, LENGTH, SLOW_US), 1, CONGESTION_PIECE_MIN + 100);
    assert_all_in_order(&bench->ends[OTHER], 8);
    bench_free(bench);
}

TEST(test_parcels__do_not_copy_a_shared_body)
{
    enum { LENGTH = 3 * CONGESTION_PIECE_MIN };
    struct bench *bench = bench_new(1);
    struct effects *effects = &bench->ends[ONE].effects;
    struct shared *value = shared_new(LENGTH);
    struct rope body;
    memset(value->bytes, 1, LENGTH);
    rope_init(&body, 0);
    rope_append(&body, (struct shared_slice){slice_of(value->bytes, LENGTH), value});
    effects_send_body(effects, store_of(OTHER), 1,
                      &(struct message){.kind = MESSAGE_FORWARD, .forward.id = 1},
                      rope_view(&body));
    rope_release(&body);
    assert_in_range(effects->arena.own.length, 1, ROPE_PART_BYTES_MIN);
    carry(bench, ONE);
    run(bench);
    assert_all_in_order(&bench->ends[OTHER], 1);
    assert_int_equal(value->references, 1);
    shared_release(value);
    bench_free(bench);
}

TEST(test_parcels__small_and_urgent_messages_go_as_they_are)
{
    struct bench *bench = bench_new(1);
    struct effects *effects = &bench->ends[ONE].effects;
    static uint8_t bytes[PARCEL_BYTES_MIN];
    struct message small = {.kind = MESSAGE_ANSWER, .answer = {.reply = slice_of(bytes, 100)}};
    struct message map = {.kind = MESSAGE_MAP, .map = {.map = slice_of(bytes, sizeof bytes)}};
    effects_send(effects, store_of(OTHER), 1, &small);
    effects_send(effects, store_of(OTHER), 1, &map);
    effects_send(effects, store_of(ONE), 1, &(struct message){.kind = MESSAGE_PING});
    assert_int_equal(effects->send_count, 3);
    assert_false(parcels_has(&bench->ends[ONE].parcels, store_of(OTHER), UINT64_MAX));
    bench_free(bench);
}

TEST(test_parcels__are_not_overtaken_by_messages_of_sessions)
{
    struct bench *bench = bench_new(1);
    struct effects *effects = &bench->ends[ONE].effects;
    struct message close = {.kind = MESSAGE_SESSION_CLOSE};
    effects_send(effects, store_of(OTHER), 1, &close);
    assert_int_equal(effects->send_count, 1);
    effects_clear(effects);
    give(bench, ONE, 1, 2 * CONGESTION_WINDOW_FIRST);
    size_t pieces = effects->send_count;
    effects_send(effects, store_of(OTHER), 1, &close);
    assert_int_equal(effects->send_count, pieces);
    assert_true(
        parcels_has_kind(&bench->ends[ONE].parcels, store_of(OTHER), MESSAGE_SESSION_CLOSE));
    bench_free(bench);
}

// Who waits for an answer asks what is on its way; a peer that takes nothing loses it all in time.
TEST(test_parcels__are_given_up_when_nobody_takes_them)
{
    struct bench *bench = bench_new(1);
    const struct parcels *parcels = &bench->ends[ONE].parcels;
    bench->lose_one_in = 1;
    give(bench, ONE, 1, 1 << 20);
    uint64_t sequence = bench->ends[ONE].effects.sequence;
    carry(bench, ONE);
    assert_true(parcels_has(parcels, store_of(OTHER), sequence));
    assert_false(parcels_has(parcels, store_of(OTHER), 0));
    assert_true(parcels_has_kind(parcels, store_of(OTHER), MESSAGE_FORWARD));
    assert_false(parcels_has_kind(parcels, store_of(OTHER), MESSAGE_ANSWER));
    for (uint64_t us = 0; us < PARCEL_PATIENCE_US; us += 100 * TURN_US)
        pass(bench, 100 * TURN_US);
    assert_false(parcels_has(parcels, store_of(OTHER), UINT64_MAX));
    assert_in_range(bench->bytes, 1, 4 * CONGESTION_WINDOW_FIRST);
    bench->lose_one_in = 0;
    give(bench, ONE, 1, 1 << 20);
    carry(bench, ONE);
    run(bench);
    assert_all_in_order(&bench->ends[OTHER], 1);
    bench_free(bench);
}

static void give_operations(struct bench *bench)
{
    static const uint8_t operations[2 * CONGESTION_WINDOW_FIRST];
    struct message message = {
        .kind = MESSAGE_RUMOR_OPERATIONS,
        .rumor_operations = {.operations = slice_of(operations, sizeof operations)}};
    effects_send(&bench->ends[ONE].effects, store_of(OTHER), 0, &message);
    carry(bench, ONE);
}

TEST(test_parcels__wait_longer_for_optimistic_messages_only)
{
    struct bench *bench = bench_new(1);
    const struct parcels *parcels = &bench->ends[ONE].parcels;
    bench->lose_one_in = 1;
    give_operations(bench);
    pass(bench, PARCEL_OPTIMISTIC_PATIENCE_US - 1);
    assert_true(parcels_has(parcels, store_of(OTHER), UINT64_MAX));
    pass(bench, 1);
    assert_false(parcels_has(parcels, store_of(OTHER), UINT64_MAX));

    give_operations(bench);
    give(bench, ONE, 1, PARCEL_BYTES_MIN);
    pass(bench, PARCEL_PATIENCE_US);
    assert_false(parcels_has(parcels, store_of(OTHER), UINT64_MAX));
    bench_free(bench);
}

TEST(test_parcels__count_optimistic_messages_separately)
{
    struct bench *bench = bench_new(1);
    const struct parcels *parcels = &bench->ends[ONE].parcels;
    bench->lose_one_in = 1;
    give_operations(bench);
    struct parcel_bytes before = parcels_unacknowledged_bytes(parcels);
    assert_true(before.total >= PARCEL_BYTES_MIN);
    assert_int_equal(before.strong, 0);
    give(bench, ONE, 1, PARCEL_BYTES_MIN);
    struct parcel_bytes after = parcels_unacknowledged_bytes(parcels);
    assert_int_equal(after.strong, after.total - before.total);
    pass(bench, PARCEL_PATIENCE_US);
    assert_int_equal(parcels_unacknowledged_bytes(parcels).strong, 0);
    bench_free(bench);
}

TEST(test_parcels__do_not_wait_longer_for_a_peer_that_has_restarted)
{
    struct bench *bench = bench_new(1);
    give_operations(bench);
    for (unsigned pieces = bench->under_way, i = 0; i <= pieces; i++)
        deliver_one(bench);
    parcels_release(&bench->ends[OTHER].parcels);
    parcels_init(&bench->ends[OTHER].parcels, store_of(OTHER));
    while (bench->under_way > 0)
        deliver_one(bench);
    pass(bench, PARCEL_PATIENCE_US);
    assert_false(parcels_has(&bench->ends[ONE].parcels, store_of(OTHER), UINT64_MAX));
    bench_free(bench);
}

TEST(test_parcels__keep_a_bounded_queue)
{
    struct bench *bench = bench_new(1);
    for (unsigned i = 1; i <= 12; i++)
        give(bench, ONE, i, 8 << 20);
    carry(bench, ONE);
    run(bench);
    assert_all_in_order(&bench->ends[OTHER], PARCEL_QUEUE_BYTES_MAX / (8 << 20) - 1);
    bench_free(bench);
}

TEST(test_parcels__wait_while_something_moves_but_not_for_ever)
{
    enum { AGE_US = 5 * 1000 * 1000 };
    assert_int_equal(parcels_deadline_us(100, AGE_US, 0), 100 + AGE_US);
    assert_int_equal(parcels_deadline_us(100, AGE_US, 7000), 7000 + AGE_US);
    assert_int_equal(parcels_deadline_us(100, AGE_US, UINT32_MAX), 100 + PARCELS_AGE_MAX_US);
    assert_int_equal(parcels_deadline_us(100, 2 * PARCELS_AGE_MAX_US, UINT32_MAX),
                     100 + 2 * PARCELS_AGE_MAX_US);
}
