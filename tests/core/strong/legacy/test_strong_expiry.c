// Records that expire: by a delete that their primary orders, and never before.

#include "strong_bench.h"
#include "testing.h"

#define KEY BENCH_TAG "k"
#define UTC_MS UINT64_C(1700000000000)

enum { P = 1, B = 2, J = 3, LOOK_US = 20000 };

#define BOTH (node_bit(P) | node_bit(B))

static void set_clock(struct strong_bench *bench, node_id id, uint64_t utc_ms)
{
    bench->nodes[id]->strong.utc_ms = utc_ms;
}

static struct strong_bench *two(void)
{
    struct strong_bench *bench = bench_new(2);
    struct replica_set set = bench_set(BOTH, 0, 0, P);
    set_clock(bench, P, UTC_MS);
    set_clock(bench, B, UTC_MS);
    bench_map(bench, BOTH, &set);
    bench_run(bench);
    return bench;
}

static struct request put(const char *value, uint64_t ttl_ms)
{
    return (struct request){.kind = REQUEST_PUT,
                            .key = slice_of_text(KEY),
                            .value = slice_of_text(value),
                            .ttl_ms = ttl_ms};
}

static enum err ask(struct strong_bench *bench, struct request request)
{
    uint64_t handle = bench_request(bench, P, &request);
    bench_run(bench);
    return bench_error(bench, handle);
}

static size_t entries(const struct strong_bench *bench, node_id id)
{
    return memory_disk_count(&bench->nodes[id]->memory, STORE_EXPIRIES);
}

static uint64_t expiry_at(const struct strong_bench *bench, node_id id)
{
    struct record record;
    assert_int_equal(bench_stored(bench, id, KEY, &record), ERR_OK);
    assert_int_equal(entries(bench, id), record.expiry_ms != 0);
    return record.expiry_ms;
}

TEST(test_strong_expiry__its_primary_ends_it)
{
    struct strong_bench *bench = two();
    assert_int_equal(ask(bench, put("v", 100)), ERR_OK);
    set_clock(bench, P, UTC_MS + 99);
    bench_live(bench, 2, LOOK_US);
    assert_true(bench_gave(bench, bench_read(bench, P, KEY), "v"));
    assert_true(bench_gave(bench, bench_read(bench, B, KEY), "v"));
    assert_int_equal(expiry_at(bench, B), UTC_MS + 100);
    set_clock(bench, P, UTC_MS + 100);
    bench_live(bench, 2, LOOK_US);
    assert_int_equal(bench_error(bench, bench_read(bench, B, KEY)), ERR_NOT_FOUND);
    assert_int_equal(entries(bench, P) + entries(bench, B), 0);
    // The clock is set back: nothing returns.
    set_clock(bench, P, UTC_MS);
    assert_int_equal(bench_error(bench, bench_read(bench, P, KEY)), ERR_NOT_FOUND);
    bench_free(bench);
}

TEST(test_strong_expiry__a_clock_that_is_ahead_ends_nothing)
{
    struct strong_bench *bench = two();
    struct request read = {.kind = REQUEST_READ, .key = slice_of_text(KEY)};
    assert_int_equal(ask(bench, put("v", 100)), ERR_OK);
    set_clock(bench, B, UTC_MS + 5000);
    bench_live(bench, 2, LOOK_US);
    read.keyspace = BENCH_KEYSPACE;
    assert_true(strong_leaves_read(&bench->nodes[B]->strong, &read));
    assert_int_equal(bench_error(bench, bench_read(bench, B, KEY)), ERR_RETRY);
    assert_true(bench_gave(bench, bench_read(bench, P, KEY), "v"));
    read.consistency = CONSISTENCY_LOCAL;
    assert_int_equal(bench_error(bench, bench_request(bench, B, &read)), ERR_NOT_FOUND);
    bench_free(bench);
}

TEST(test_strong_expiry__who_reads_or_writes_first_ends_it)
{
    struct strong_bench *bench = two();
    assert_int_equal(ask(bench, put("v", 100)), ERR_OK);
    set_clock(bench, P, UTC_MS + 100);
    uint64_t read = bench_read(bench, P, KEY);
    assert_int_equal(bench_error(bench, read), ERR_COUNT); // until its end is committed
    bench_run(bench);
    assert_int_equal(bench_error(bench, read), ERR_NOT_FOUND);
    assert_int_equal(ask(bench, put("w", 100)), ERR_OK);
    set_clock(bench, P, UTC_MS + 200);
    struct request request = put("x", 0);
    request.condition = CONDITION_ABSENT;
    assert_int_equal(ask(bench, request), ERR_OK);
    assert_true(bench_gave(bench, bench_read(bench, B, KEY), "x"));
    assert_int_equal(expiry_at(bench, B), 0);
    // A delete of what has expired finds nothing.
    assert_int_equal(ask(bench, put("y", 100)), ERR_OK);
    set_clock(bench, P, UTC_MS + 300);
    assert_int_equal(
        ask(bench, (struct request){.kind = REQUEST_DELETE, .key = slice_of_text(KEY)}),
        ERR_NOT_FOUND);
    assert_int_equal(entries(bench, P) + entries(bench, B), 0);
    bench_free(bench);
}

TEST(test_strong_expiry__edits_keep_it_and_puts_clear_it)
{
    struct strong_bench *bench = two();
    struct request add = put("1", 0);
    add.edit = EDIT_ADD;
    assert_int_equal(ask(bench, put("5", 100)), ERR_OK);
    assert_int_equal(ask(bench, add), ERR_OK);
    assert_int_equal(expiry_at(bench, B), UTC_MS + 100);
    struct request kept = put("7", 0);
    kept.keeps_expiry = true;
    assert_int_equal(ask(bench, kept), ERR_OK);
    assert_int_equal(expiry_at(bench, B), UTC_MS + 100);
    assert_int_equal(ask(bench, put("8", 0)), ERR_OK);
    assert_int_equal(expiry_at(bench, B), 0);
    bench_free(bench);
}

TEST(test_strong_expiry__changes_within_limits)
{
    static const struct {
        unsigned limits;
        uint64_t expiry_ms;
        enum err error;
    } tries[] = {
        {EXPIRY_LIMIT_SOME, 50, ERR_MISMATCH},    {EXPIRY_LIMIT_LATER, 50, ERR_MISMATCH},
        {EXPIRY_LIMIT_EARLIER, 50, ERR_OK},       {EXPIRY_LIMIT_NONE, 60, ERR_MISMATCH},
        {EXPIRY_LIMIT_EARLIER, 60, ERR_MISMATCH}, {EXPIRY_LIMIT_LATER, 60, ERR_OK},
        {EXPIRY_LIMIT_SOME, 0, ERR_OK},           {EXPIRY_LIMIT_NONE, 70, ERR_OK},
    };
    struct strong_bench *bench = two();
    struct request stay = put("", 0);
    stay.edit = EDIT_STAY;
    stay.condition = CONDITION_PRESENT;
    assert_int_equal(ask(bench, stay), ERR_MISMATCH);
    assert_int_equal(ask(bench, put("v", 0)), ERR_OK);
    uint64_t newest = 0;
    for (size_t i = 0; i < sizeof tries / sizeof tries[0]; i++) {
        stay.expiry_limits = (uint8_t)tries[i].limits;
        stay.expiry_ms = tries[i].expiry_ms != 0 ? UTC_MS + tries[i].expiry_ms : 0;
        assert_int_equal(ask(bench, stay), tries[i].error);
        newest = tries[i].error == ERR_OK ? stay.expiry_ms : newest;
        assert_int_equal(expiry_at(bench, B), newest);
        assert_true(bench_gave(bench, bench_read(bench, B, KEY), "v"));
    }
    bench_free(bench);
}

TEST(test_strong_expiry__the_next_primary_ends_it)
{
    struct strong_bench *bench = two();
    assert_int_equal(ask(bench, put("v", 100)), ERR_OK);
    bench_restart(bench, B);
    struct replica_set set = bench_set(BOTH, 0, 0, B);
    bench_map(bench, node_bit(B), &set);
    set_clock(bench, B, UTC_MS + 50);
    bench_run(bench);
    assert_true(bench_gave(bench, bench_read(bench, B, KEY), "v"));
    set = bench_set(node_bit(B), 0, 0, B);
    bench_map(bench, node_bit(B), &set);
    set_clock(bench, B, UTC_MS + 100);
    bench_live(bench, 2, LOOK_US);
    assert_int_equal(bench_error(bench, bench_read(bench, B, KEY)), ERR_NOT_FOUND);
    assert_int_equal(entries(bench, B), 0);
    bench_free(bench);
}

TEST(test_strong_expiry__who_joins_knows_when)
{
    struct strong_bench *bench = bench_new(3);
    struct replica_set set = bench_set(BOTH, 0, 0, P);
    set_clock(bench, P, UTC_MS);
    bench_map(bench, BOTH, &set);
    bench_run(bench);
    assert_int_equal(ask(bench, put("v", 100)), ERR_OK);
    set = bench_set(BOTH, node_bit(J), bench->map.epoch + 1, P);
    bench_map(bench, BOTH | node_bit(J), &set);
    for (int i = 0; i < 200 && !bench_wants_promotion(bench, J); i++)
        bench_live(bench, 1, LOOK_US);
    assert_int_equal(expiry_at(bench, J), UTC_MS + 100);
    // Its slot moves away: the entry goes with the record.
    set = bench_set(BOTH, 0, 0, P);
    bench_map(bench, BOTH | node_bit(J), &set);
    for (int i = 0; i < 1000 && entries(bench, J) > 0; i++)
        bench_live(bench, 1, LOOK_US);
    assert_int_equal(entries(bench, J), 0);
    assert_int_equal(expiry_at(bench, P), UTC_MS + 100);
    bench_free(bench);
}

// A record was replaced that the store did not show yet, and left its entry.
TEST(test_strong_expiry__an_entry_without_a_record_goes)
{
    struct strong_bench *bench = two();
    for (node_id id = P; id <= (node_id)B; id++) {
        struct effects *effects = effects_at(&bench->nodes[id]->effects, bench->now_us);
        expiries_move(&bench->nodes[id]->strong.expiries, effects, BENCH_KEYSPACE,
                      slot_of_key(slice_of_text(KEY)), slice_of_text(KEY), 0, UTC_MS + 50);
        bench_absorb(bench, id);
    }
    assert_int_equal(ask(bench, put("v", 100)), ERR_OK);
    assert_int_equal(entries(bench, P) + entries(bench, B), 4);
    // Both are due at once.
    set_clock(bench, P, UTC_MS + 10000);
    set_clock(bench, B, UTC_MS + 10000);
    bench_live(bench, 3, LOOK_US);
    assert_int_equal(bench_error(bench, bench_read(bench, B, KEY)), ERR_NOT_FOUND);
    assert_int_equal(entries(bench, P) + entries(bench, B), 0);
    bench_free(bench);
}

// The primary plans its next scan of the index a second ahead. A shorter TTL moves that scan
// forward.
TEST(test_strong_expiry__short_ttl_expires_without_a_read)
{
    struct strong_bench *bench = two();
    assert_int_equal(ask(bench, put("long", 60000)), ERR_OK);
    bench_live(bench, 1, LOOK_US);
    assert_int_equal(ask(bench, put("short", 100)), ERR_OK);
    set_clock(bench, P, UTC_MS + 100);
    bench_live(bench, 1, LOOK_US);
    assert_int_equal(bench_kept(bench, B), 0);
    bench_free(bench);
}

TEST(test_strong_expiry__a_stale_entry_is_removed_after_its_slot_has_moved_away)
{
    struct strong_bench *bench = two();
    struct effects *effects = effects_at(&bench->nodes[B]->effects, bench->now_us);
    expiries_move(&bench->nodes[B]->strong.expiries, effects, BENCH_KEYSPACE,
                  slot_of_key(slice_of_text(KEY)), slice_of_text(KEY), 0, UTC_MS + 50);
    bench_absorb(bench, B);
    struct replica_set set = bench_set(node_bit(P), 0, 0, P);
    bench_map(bench, BOTH, &set);
    bench_run(bench);
    assert_int_equal(entries(bench, B), 1);
    set_clock(bench, B, UTC_MS + 10000);
    bench_live(bench, 3, LOOK_US);
    assert_int_equal(entries(bench, B), 0);
    bench_free(bench);
}
