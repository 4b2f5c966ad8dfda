// Leaving a keyspace: what was written here must be elsewhere first, then nothing of it stays.

#include "gossip_bench.h"
#include "testing.h"

#include <stdio.h>

enum { A, B, KEYS = 2000 };

#define NEVER_MS (UINT64_C(24) * 3600 * 1000)

// To `peer`, `member` is one.
static void meet_member(struct gossip_bench *bench, unsigned peer, unsigned member)
{
    hello_meet(gossip_bench_core(bench, peer), &bench->peers[peer].effects, GOSSIP_BENCH_ID(member),
               slice_of_text("here:1"), true);
    gossip_bench_carry(bench, peer);
}

// A roaming peer and a member that know each other and exchange nothing by themselves.
static struct gossip_bench *bench_new(void)
{
    struct gossip_bench *bench = gossip_bench_new_down(2);
    bench->setting.anti_entropy_ms = NEVER_MS;
    bench->setting.rumor_ms = NEVER_MS;
    gossip_bench_start(bench, A);
    gossip_bench_start(bench, B);
    gossip_bench_meet_all(bench);
    meet_member(bench, A, B);
    gossip_bench_run(bench, 60 * SECOND);
    return bench;
}

static enum err leave(struct gossip_bench *bench, unsigned peer)
{
    enum err error = gossip_leave(gossip_bench_core(bench, peer), GOSSIP_BENCH_SPACE);
    effects_wake(&bench->peers[peer].effects, bench->now_us);
    gossip_bench_carry(bench, peer);
    return error;
}

static void exchange(struct gossip_bench *bench, unsigned peer, unsigned other)
{
    size_t handle = gossip_bench_exchange(bench, peer, other);
    assert_int_equal(gossip_bench_error(bench, handle), ERR_OK);
    gossip_bench_run(bench, SECOND);
}

static void count_left(void *context, uint32_t keyspace, struct slice channel)
{
    unsigned *left = context;
    assert_int_equal(keyspace, GOSSIP_BENCH_KEYSPACE);
    assert_int_equal(channel.length, 0);
    ++*left;
}

static void watch(struct gossip_bench *bench, unsigned peer, unsigned *left)
{
    gossip_bench_core(bench, peer)->on_left = count_left;
    gossip_bench_core(bench, peer)->context = left;
}

// Of the space: all but its clock, its next number and the name of its origin.
static size_t pairs_left(const struct gossip_bench *bench, unsigned peer)
{
    const struct memory_disk *disk = &bench->peers[peer].disk;
    return memory_disk_count(disk, STORE_OPERATIONS) + memory_disk_count(disk, STORE_VERSIONS) +
           memory_disk_count(disk, STORE_SPACES) + memory_disk_count(disk, STORE_META);
}

static void put_many(struct gossip_bench *bench, unsigned peer, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        char key[16];
        snprintf(key, sizeof key, "k%u", i);
        gossip_bench_put(bench, peer, key, "v");
    }
    gossip_bench_run(bench, SECOND);
}

// --- what was written here

TEST(test_gossip_leave__waits_until_somebody_has_it)
{
    struct gossip_bench *bench = bench_new();
    gossip_bench_put(bench, A, "k", "v");
    gossip_bench_run(bench, SECOND);
    assert_int_equal(leave(bench, A), ERR_RETRY);
    gossip_bench_isolate(bench, B, true);
    exchange(bench, A, B);
    assert_int_equal(leave(bench, A), ERR_RETRY);
    gossip_bench_isolate(bench, B, false);
    gossip_bench_run(bench, 60 * SECOND); // the session that went nowhere is over
    exchange(bench, A, B);
    assert_string_equal(gossip_bench_read(bench, B, "k"), "v");
    // What is written now is not there.
    gossip_bench_put(bench, A, "k", "w");
    assert_int_equal(leave(bench, A), ERR_RETRY);
    gossip_bench_run(bench, SECOND);
    assert_int_equal(leave(bench, A), ERR_RETRY);
    exchange(bench, B, A);
    assert_int_equal(leave(bench, A), ERR_OK);
    assert_int_equal(leave(bench, A), ERR_NOT_FOUND);
    gossip_bench_free(bench);
}

TEST(test_gossip_leave__needs_nobody_who_is_found_to_have_it_alike)
{
    struct gossip_bench *bench = bench_new();
    gossip_bench_put(bench, A, "k", "v");
    gossip_bench_run(bench, SECOND);
    exchange(bench, B, A);
    gossip_bench_crash(bench, A, 0);
    gossip_bench_start(bench, A);
    meet_member(bench, A, B);
    assert_int_equal(leave(bench, A), ERR_RETRY); // this run knows of nobody
    exchange(bench, A, B);
    assert_true(gossip_bench_core(bench, A)->counts.verdicts[SESSION_EQUAL] > 0);
    assert_int_equal(leave(bench, A), ERR_OK);
    gossip_bench_free(bench);
}

TEST(test_gossip_leave__takes_nothing_for_safe_that_is_in_memory_only)
{
    struct gossip_bench *bench = bench_new();
    bench->peers[B].holds = true;
    gossip_bench_put(bench, A, "k", "v");
    gossip_bench_run(bench, SECOND);
    exchange(bench, A, B);
    assert_string_equal(gossip_bench_read(bench, B, "k"), "v");
    assert_int_equal(leave(bench, A), ERR_RETRY);
    gossip_bench_run(bench, 5 * SECOND);
    assert_int_equal(leave(bench, A), ERR_RETRY);
    gossip_bench_sync(bench, B);
    gossip_bench_run(bench, SECOND);
    assert_int_equal(leave(bench, A), ERR_OK);
    gossip_bench_free(bench);
}

TEST(test_gossip_leave__waits_for_writes_under_a_new_origin)
{
    struct gossip_bench *bench = bench_new();
    bench->peers[B].holds = true;
    gossip_bench_put(bench, A, "k", "v");
    gossip_bench_run(bench, SECOND);
    exchange(bench, A, B);
    // The next write has the same sequence number as the one that the open session has offered.
    gossip_bench_space(bench, A)->origin = 0;
    gossip_bench_put(bench, A, "l", "w");
    bench->peers[B].holds = false;
    gossip_bench_sync(bench, B);
    gossip_bench_run(bench, SECOND);
    assert_string_equal(gossip_bench_read(bench, B, "l"), "-");
    assert_int_equal(leave(bench, A), ERR_RETRY);
    exchange(bench, A, B);
    assert_int_equal(leave(bench, A), ERR_OK);
    gossip_bench_free(bench);
}

TEST(test_gossip_leave__goes_at_once_when_there_is_nothing)
{
    struct gossip_bench *bench = gossip_bench_new(1);
    unsigned left = 0;
    watch(bench, A, &left);
    assert_int_equal(leave(bench, A), ERR_OK);
    gossip_bench_run(bench, 10 * SECOND);
    assert_int_equal(left, 1);
    gossip_bench_free(bench);
}

// Two roaming peers that have given each other what they wrote could both go, and it with them.
TEST(test_gossip_leave__no_roaming_peer_is_relied_on)
{
    struct gossip_bench *bench = bench_new();
    gossip_bench_put(bench, B, "k", "v");
    gossip_bench_run(bench, SECOND);
    exchange(bench, A, B);
    assert_string_equal(gossip_bench_read(bench, A, "k"), "v");
    assert_int_equal(leave(bench, B), ERR_RETRY); // to B, A is no member
    meet_member(bench, B, A);
    exchange(bench, B, A);
    assert_int_equal(leave(bench, B), ERR_OK);
    gossip_bench_free(bench);
}

// --- going

TEST(test_gossip_leave__removes_all_bit_by_bit)
{
    struct gossip_bench *bench = bench_new();
    unsigned left = 0;
    put_many(bench, B, KEYS);
    exchange(bench, A, B);
    gossip_bench_run(bench, 10 * SECOND);
    gossip_bench_primary(bench, B);
    gossip_bench_run(bench, 5 * SECOND); // A has a stability record
    assert_true(gossip_bench_replica(bench, A)->stability.length > 0);
    assert_true(pairs_left(bench, A) > 2 * KEYS);
    watch(bench, A, &left);
    assert_int_equal(leave(bench, A), ERR_OK);
    gossip_bench_run(bench, 40 * MS);
    // Half of it is gone, and nothing is asked or told of the rest.
    size_t pairs = pairs_left(bench, A);
    assert_in_range(pairs, 2, 2 * KEYS);
    assert_int_equal(left, 0);
    size_t read = gossip_bench_put(bench, A, "k", "v");
    assert_int_equal(gossip_bench_error(bench, read), ERR_NOT_FOUND);
    assert_int_equal(gossip_join(gossip_bench_core(bench, A), GOSSIP_BENCH_SPACE,
                                 GOSSIP_BENCH_KEYSPACE, slice_of(NULL, 0), &bench->setting,
                                 bench->now_us),
                     ERR_BUSY);
    uint64_t ticks = bench->peers[A].ticks;
    gossip_bench_run(bench, 5 * SECOND);
    assert_int_equal(left, 1);
    assert_in_range(bench->peers[A].ticks - ticks, 1, 30);
    assert_int_equal(pairs_left(bench, A), 1);
    assert_int_equal(gossip_bench_core(bench, A)->replica_count, 0);
    gossip_bench_free(bench);
}

static void begin_to_leave(struct gossip_bench *bench, unsigned *left)
{
    watch(bench, A, left);
    gossip_leave_on(gossip_bench_core(bench, A), GOSSIP_BENCH_SPACE);
}

TEST(test_gossip_leave__goes_on_after_a_crash_anywhere)
{
    struct gossip_bench *bench = bench_new();
    struct memory_disk whole;
    memory_disk_init(&whole);
    put_many(bench, A, KEYS);
    gossip_bench_crash(bench, A, 0);
    memory_disk_copy(&whole, &bench->peers[A].disk);
    for (size_t kept = 0, batches = 1; kept <= batches; kept++) {
        unsigned left = 0;
        memory_disk_copy(&bench->peers[A].disk, &whole);
        gossip_bench_start(bench, A);
        bench->peers[A].holds = true;
        begin_to_leave(bench, &left);
        gossip_bench_run(bench, SECOND);
        batches = bench->peers[A].batch_count;
        assert_in_range(batches, 4, 20);
        gossip_bench_crash(bench, A, kept);
        bench->peers[A].holds = false;
        // Its owner has noted that it is leaving.
        gossip_bench_start(bench, A);
        begin_to_leave(bench, &left);
        left = 0;
        gossip_bench_run(bench, 5 * SECOND);
        assert_int_equal(left, 1);
        assert_in_range(pairs_left(bench, A), 0, 1);
        gossip_bench_crash(bench, A, 0);
    }
    memory_disk_release(&whole);
    gossip_bench_free(bench);
}

// --- coming back

TEST(test_gossip_leave__who_comes_back_gets_everything_again)
{
    struct gossip_bench *bench = bench_new();
    gossip_bench_primary(bench, B);
    gossip_bench_put(bench, A, "k", "v");
    gossip_bench_run(bench, SECOND);
    exchange(bench, A, B);
    gossip_bench_run(bench, 5 * SECOND);
    assert_string_equal(gossip_bench_read_stable(bench, A, "k"), "v");
    uint64_t origin = gossip_bench_space(bench, A)->origin;
    assert_int_equal(leave(bench, A), ERR_OK);
    gossip_bench_run(bench, 5 * SECOND);
    gossip_bench_join(bench, A, GOSSIP_BENCH_SPACE);
    assert_string_equal(gossip_bench_read(bench, A, "k"), "-");
    exchange(bench, A, B);
    assert_string_equal(gossip_bench_read(bench, A, "k"), "v");
    // It does not believe that it has heard what was stable.
    assert_string_equal(gossip_bench_read_stable(bench, A, "k"), "v");
    gossip_bench_put(bench, A, "l", "v");
    assert_int_not_equal(gossip_bench_space(bench, A)->origin, origin);
    gossip_bench_free(bench);
}
