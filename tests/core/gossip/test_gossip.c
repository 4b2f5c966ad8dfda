// One peer: what is asked of it, and when it answers.

#include "gossip_bench.h"
#include "testing.h"

#include <stdio.h>

enum { A, B, KEYS = 200, STEPS = 3000, LARGE = 8 << 20 };

static struct gossip_bench *bench_that_holds(void)
{
    struct gossip_bench *bench = gossip_bench_new(2);
    bench->peers[A].holds = true;
    return bench;
}

// --- writes

TEST(test_gossip__answers_a_write_once_it_is_durable)
{
    struct gossip_bench *bench = bench_that_holds();
    size_t put = gossip_bench_put(bench, A, "k", "v");
    gossip_bench_run(bench, 30 * SECOND);
    assert_int_equal(gossip_bench_error(bench, put), ERR_COUNT);
    assert_string_equal(gossip_bench_read(bench, A, "k"), "v"); // its own reader sees it
    gossip_bench_sync(bench, A);
    assert_int_equal(gossip_bench_error(bench, put), ERR_OK);
    size_t delete = gossip_bench_delete(bench, A, "k");
    assert_int_equal(gossip_bench_error(bench, delete), ERR_COUNT);
    gossip_bench_sync(bench, A);
    assert_int_equal(gossip_bench_error(bench, delete), ERR_OK);
    assert_true(bench->replies[delete].existed);
    assert_string_equal(gossip_bench_read(bench, A, "k"), "-");
    gossip_bench_free(bench);
}

TEST(test_gossip__answers_in_order_what_gets_durable_bit_by_bit)
{
    struct gossip_bench *bench = gossip_bench_new(1);
    size_t puts[KEYS];
    bench->sync_us = 5 * MS;
    for (unsigned i = 0; i < KEYS; i++) {
        char key[16];
        snprintf(key, sizeof key, "k%u", i);
        puts[i] = gossip_bench_put(bench, A, key, "v");
        gossip_bench_run(bench, 1 * MS);
        for (unsigned j = 0; j <= i; j++)
            assert_int_equal(gossip_bench_error(bench, puts[j]),
                             j + 5 <= i + 1 ? ERR_OK : ERR_COUNT);
    }
    gossip_bench_free(bench);
}

TEST(test_gossip__refuses_at_once)
{
    struct gossip_bench *bench = bench_that_holds();
    struct request request = {
        .kind = REQUEST_PUT, .key = slice_of_text("k"), .item.condition = CONDITION_PRESENT};
    size_t mismatch = gossip_bench_ask(bench, A, &request);
    assert_int_equal(gossip_bench_error(bench, mismatch), ERR_MISMATCH);
    assert_int_equal(gossip_bench_error(bench, gossip_bench_delete(bench, A, "k")), ERR_NOT_FOUND);
    request =
        (struct request){.kind = REQUEST_CHANGE, .change = &(struct change){.kind = CHANGE_FAIL}};
    assert_int_equal(gossip_bench_error(bench, gossip_bench_ask(bench, A, &request)), ERR_INVALID);
    request = (struct request){.kind = REQUEST_SUBSCRIBE};
    assert_int_equal(gossip_bench_error(bench, gossip_bench_ask(bench, A, &request)), ERR_INVALID);
    request = (struct request){.kind = REQUEST_READ};
    assert_int_equal(gossip_bench_error(bench, gossip_bench_ask(bench, A, &request)), ERR_INVALID);
    assert_int_equal(
        gossip_bench_error(bench, gossip_bench_put_bytes(bench, A, "k", VALUE_BYTES_MAX + 1)),
        ERR_TOO_LARGE);
    gossip_bench_crash(bench, A, 0);
    gossip_bench_start_bare(bench, A);
    assert_int_equal(gossip_bench_error(bench, gossip_bench_put(bench, A, "k", "v")),
                     ERR_NOT_FOUND);
    gossip_bench_free(bench);
}

TEST(test_gossip__is_busy_while_much_waits_for_the_store)
{
    struct gossip_bench *bench = bench_that_holds();
    char key[16];
    unsigned count = 0;
    size_t put;
    do {
        snprintf(key, sizeof key, "k%u", count++);
        put = gossip_bench_put_bytes(bench, A, key, LARGE);
        assert_in_range(count, 1, OVERLAY_BYTES_MAX / LARGE);
    } while (gossip_bench_error(bench, put) == ERR_COUNT);
    assert_int_equal(gossip_bench_error(bench, put), ERR_BUSY);
    assert_string_equal(gossip_bench_read(bench, A, "absent"), "-");
    const struct request keep = {
        .kind = REQUEST_KEEP, .key = slice_of_text("k"), .value = slice_of_text("v")};
    assert_int_equal(gossip_bench_error(bench, gossip_bench_ask(bench, A, &keep)), ERR_BUSY);
    // And it does not look again and again whether it may go on.
    uint64_t ticks = bench->peers[A].ticks;
    gossip_bench_run(bench, SECOND);
    assert_in_range(bench->peers[A].ticks - ticks, 0, 100);
    gossip_bench_sync(bench, A);
    put = gossip_bench_put(bench, A, "k", "v");
    gossip_bench_sync(bench, A);
    assert_int_equal(gossip_bench_error(bench, put), ERR_OK);
    gossip_bench_free(bench);
}

TEST(test_gossip__takes_deletes_and_no_puts_without_room)
{
    struct gossip_bench *bench = gossip_bench_new(1);
    gossip_bench_put(bench, A, "k", "v");
    gossip_bench_core(bench, A)->room_low = true;
    gossip_bench_run(bench, SECOND);
    assert_int_equal(gossip_bench_error(bench, gossip_bench_put(bench, A, "l", "v")), ERR_FULL);
    size_t delete = gossip_bench_delete(bench, A, "k");
    gossip_bench_core(bench, A)->room_low = false;
    gossip_bench_run(bench, SECOND);
    assert_int_equal(gossip_bench_error(bench, delete), ERR_OK);
    size_t put = gossip_bench_put(bench, A, "l", "v");
    gossip_bench_run(bench, SECOND);
    assert_int_equal(gossip_bench_error(bench, put), ERR_OK);
    gossip_bench_free(bench);
}

// --- crashes

TEST(test_gossip__answers_nothing_that_a_crash_takes)
{
    struct gossip_bench *bench = bench_that_holds();
    size_t first = gossip_bench_put(bench, A, "first", "v");
    gossip_bench_run(bench, SECOND);
    size_t kept = bench->peers[A].batch_count;
    size_t second = gossip_bench_put(bench, A, "second", "v");
    gossip_bench_crash(bench, A, kept);
    gossip_bench_start(bench, A);
    gossip_bench_run(bench, SECOND);
    // The first was on the disk, and nobody had been told so.
    assert_string_equal(gossip_bench_read(bench, A, "first"), "v");
    assert_string_equal(gossip_bench_read(bench, A, "second"), "-");
    assert_int_equal(gossip_bench_error(bench, first), ERR_COUNT);
    assert_int_equal(gossip_bench_error(bench, second), ERR_COUNT);
    gossip_bench_free(bench);
}

// What a key was written with last, and what it surely has.
struct promise {
    unsigned written;
    unsigned answered;
    size_t handle; // of the last write
};

static void expect_promises(struct gossip_bench *bench, const struct promise *promises)
{
    for (unsigned i = 0; i < KEYS; i++) {
        char key[16];
        unsigned value = 0;
        snprintf(key, sizeof key, "k%u", i);
        const char *text = gossip_bench_read(bench, A, key);
        assert_true(text[0] == '-' || sscanf(text, "%u", &value) == 1);
        assert_in_range(value, promises[i].answered, promises[i].written);
    }
}

static void note_answers(const struct gossip_bench *bench, struct promise *promises)
{
    for (unsigned i = 0; i < KEYS; i++)
        if (promises[i].written > 0 && gossip_bench_error(bench, promises[i].handle) == ERR_OK)
            promises[i].answered = promises[i].written;
}

TEST(test_gossip__keeps_what_it_answered_in_any_order_of_crashes)
{
    struct gossip_bench *bench = gossip_bench_new(1);
    struct promise promises[KEYS] = {0};
    struct rng rng;
    rng_init(&rng, 11);
    for (unsigned step = 0; step < STEPS; step++) {
        struct gossip_bench_peer *peer = &bench->peers[A];
        unsigned at = (unsigned)rng_below(&rng, KEYS);
        char key[16];
        char value[16];
        bench->sync_us = rng_below(&rng, 3) * MS;
        switch (rng_below(&rng, 40)) {
        case 0:
            gossip_bench_crash(bench, A, rng_below(&rng, peer->batch_count + 1));
            gossip_bench_start(bench, A);
            expect_promises(bench, promises);
            break;
        case 1:
            gossip_bench_run(bench, rng_below(&rng, 20) * MS);
            break;
        case 2:
            peer->holds = !peer->holds;
            break;
        case 3:
            gossip_bench_sync(bench, A);
            break;
        default:
            snprintf(key, sizeof key, "k%u", at);
            snprintf(value, sizeof value, "%u", ++promises[at].written);
            promises[at].handle = gossip_bench_put(bench, A, key, value);
        }
        note_answers(bench, promises);
    }
    gossip_bench_sync(bench, A);
    note_answers(bench, promises);
    expect_promises(bench, promises);
    gossip_bench_free(bench);
}

TEST(test_gossip__tells_nobody_of_what_is_not_durable)
{
    struct gossip_bench *bench = bench_that_holds();
    bench->setting.anti_entropy_ms = 3600 * 1000;
    gossip_bench_crash(bench, A, 0);
    gossip_bench_start(bench, A);
    gossip_bench_meet_all(bench);
    gossip_bench_run(bench, 5 * SECOND);
    gossip_bench_put(bench, A, "k", "v");
    gossip_bench_run(bench, 5 * SECOND);
    assert_int_equal(bench->peers[A].sent[MESSAGE_RUMOR], 0);
    gossip_bench_sync(bench, A);
    gossip_bench_run(bench, 5 * SECOND);
    assert_true(bench->peers[A].sent[MESSAGE_RUMOR] > 0);
    gossip_bench_free(bench);
}

// --- the feed

static void expect_next(const struct recent *feed, uint64_t after, const char *key)
{
    struct feed_change change;
    assert_int_equal(feed_after(feed, after, &change), ERR_OK);
    assert_int_equal(change.number, after + 1);
    assert_int_equal(change.space, GOSSIP_BENCH_SPACE);
    assert_true(slice_equal(change.key, slice_of_text(key)));
}

TEST(test_gossip__feeds_readers_who_follow)
{
    struct gossip_bench *bench = gossip_bench_new(2);
    struct gossip *reader = gossip_bench_core(bench, B);
    struct feed_change change;
    gossip_bench_meet_all(bench);
    gossip_bench_put(bench, A, "before", "v");
    gossip_bench_run(bench, 5 * SECOND);
    assert_int_equal(reader->feed.last, 0); // nobody followed
    feed_follow(&reader->feed);
    gossip_bench_put(bench, A, "k", "v");
    gossip_bench_run(bench, 5 * SECOND);
    gossip_bench_put(bench, B, "own", "v");
    gossip_bench_delete(bench, A, "k");
    gossip_bench_run(bench, 5 * SECOND);
    expect_next(&reader->feed, 0, "k");
    expect_next(&reader->feed, 1, "own");
    expect_next(&reader->feed, 2, "k");
    assert_int_equal(feed_after(&reader->feed, 3, &change), ERR_NOT_FOUND);
    gossip_bench_free(bench);
}

TEST(test_gossip__tells_a_reader_that_lags)
{
    struct gossip_bench *bench = gossip_bench_new(1);
    struct gossip *core = gossip_bench_core(bench, A);
    struct feed_change change;
    feed_follow(&core->feed);
    for (unsigned i = 0; i <= FEED_CHANGES_MAX; i++) {
        char value[16];
        snprintf(value, sizeof value, "%u", i);
        gossip_bench_put(bench, A, "k", value);
        if (i % 64 == 0)
            gossip_bench_run(bench, 10 * MS);
    }
    assert_int_equal(feed_after(&core->feed, 0, &change), ERR_TOO_LARGE);
    assert_int_equal(feed_after(&core->feed, 1, &change), ERR_OK);
    gossip_bench_free(bench);
}
