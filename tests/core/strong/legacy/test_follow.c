// What readers who follow a strong keyspace are told at each of its replicas.

#include "join_bench.h"
#include "testing.h"

// The next commit at a node, which must be there; moves on.
static struct commit next_at(const struct strong_bench *bench, unsigned id, uint64_t *told)
{
    struct commit commit = {0};
    assert_int_equal(commits_after(&bench->nodes[id]->strong.commits, *told, &commit), ERR_OK);
    assert_int_equal(commit.keyspace, BENCH_KEYSPACE);
    *told += 1;
    return commit;
}

static void expect_end(const struct strong_bench *bench, unsigned id, uint64_t told)
{
    struct commit commit;
    assert_int_equal(commits_after(&bench->nodes[id]->strong.commits, told, &commit),
                     ERR_NOT_FOUND);
}

static struct stamp stamp_of(const struct strong_bench *bench, uint64_t handle)
{
    assert_int_equal(bench_error(bench, handle), ERR_OK);
    return bench_answer(bench, handle)->stamp;
}

TEST(test_follow__each_replica_tells_what_replaced_what)
{
    struct strong_bench *bench = join_with_old(LIST);
    struct record old;
    assert_int_equal(bench_stored(bench, A, KEY, &old), ERR_OK);
    struct stamp former = old.stamp;
    strong_follow(&bench->nodes[A]->strong);
    strong_follow(&bench->nodes[C]->strong);
    uint64_t put = bench_put(bench, A, KEY, "new");
    bench_run(bench);
    struct request delete = {
        .kind = REQUEST_DELETE, .key = slice_of_text(KEY), .operation = {.low = 1}};
    bench_request(bench, A, &delete);
    bench_run(bench);
    for (unsigned id = A; id <= C; id++) {
        uint64_t told = 0;
        struct commit commit = next_at(bench, id, &told);
        assert_int_equal(commit.kind, COMMIT_PUT);
        assert_true(slice_equal(commit.key, slice_of_text(KEY)));
        assert_int_equal(stamp_compare(commit.former, former), 0);
        assert_int_equal(stamp_compare(commit.stamp, stamp_of(bench, put)), 0);
        commit = next_at(bench, id, &told);
        assert_int_equal(commit.kind, COMMIT_DELETE);
        assert_int_equal(stamp_compare(commit.former, stamp_of(bench, put)), 0);
        expect_end(bench, id, told);
    }
    bench_free(bench);
}

TEST(test_follow__nothing_is_told_before_it_is_committed)
{
    struct strong_bench *bench = join_with_old(LIST);
    strong_follow(&bench->nodes[A]->strong);
    strong_follow(&bench->nodes[C]->strong);
    bench_put(bench, A, KEY, "new");
    bench_durable(bench, A);
    bench_deliver(bench, A, C);
    bench_durable(bench, C);
    expect_end(bench, A, 0);
    expect_end(bench, C, 0);
    bench_deliver(bench, C, A);
    uint64_t told = 0;
    assert_int_equal(next_at(bench, A, &told).kind, COMMIT_PUT);
    expect_end(bench, C, 0);
    bench_free(bench);
}

TEST(test_follow__a_new_primary_tells_nothing_twice)
{
    struct strong_bench *bench = join_with_old(LIST);
    strong_follow(&bench->nodes[C]->strong);
    bench_put(bench, A, KEY, "new");
    bench_run(bench);
    struct replica_set set = bench_set(LIST, 0, 0, C);
    bench_map(bench, LIST, &set);
    bench_run(bench);
    uint64_t told = 0;
    assert_int_equal(next_at(bench, C, &told).kind, COMMIT_PUT);
    expect_end(bench, C, told);
    bench_free(bench);
}

// What it got by sync was told by no commit.
TEST(test_follow__who_has_all_again_says_that_it_missed_something)
{
    struct strong_bench *bench = join_with_old(LIST);
    struct replica_set without = bench_set(LIST, 0, 0, A);
    struct replica_set with = bench_set(ALL, 0, 0, A);
    strong_follow(&bench->nodes[J]->strong);
    bench_make_whole_map(bench, ALL, &without);
    bench_tell(bench, J);
    expect_end(bench, J, 0);
    assert_false(strong_has_all(&bench->nodes[J]->strong, BENCH_KEYSPACE));
    bench_make_whole_map(bench, ALL, &with);
    bench_tell(bench, J);
    uint64_t told = 0;
    assert_int_equal(next_at(bench, J, &told).kind, COMMIT_MISSED);
    assert_true(strong_has_all(&bench->nodes[J]->strong, BENCH_KEYSPACE));
    bench_free(bench);
}

TEST(test_follow__who_comes_too_late_hears_so)
{
    struct recent commits = {0};
    struct commit commit = {.keyspace = 1, .key = slice_of_text("k")};
    commits_add(&commits, &commit);
    assert_int_equal(commits.last, 0); // nobody follows
    commits_follow(&commits);
    for (unsigned i = 0; i <= COMMITS_MAX; i++)
        commits_add(&commits, &commit);
    assert_int_equal(commits_after(&commits, 0, &commit), ERR_TOO_LARGE);
    assert_int_equal(commits_after(&commits, 1, &commit), ERR_OK);
    assert_true(slice_equal(commit.key, slice_of_text("k")));
    recent_release(&commits);
}

TEST(test_follow__what_expires_was_deleted_by_nobody)
{
    enum { UTC_MS = 1000000, TTL_MS = 100 };
    struct strong_bench *bench = join_with_old(LIST);
    struct request put = {
        .kind = REQUEST_PUT, .key = slice_of_text(KEY), .operation = {.low = 1}, .ttl_ms = TTL_MS};
    bench->nodes[A]->strong.utc_ms = UTC_MS;
    strong_follow(&bench->nodes[C]->strong);
    bench_request(bench, A, &put);
    bench_run(bench);
    bench->nodes[A]->strong.utc_ms = UTC_MS + TTL_MS;
    bench_live(bench, 3, TTL_MS * 1000);
    uint64_t told = 0;
    assert_int_equal(next_at(bench, C, &told).kind, COMMIT_PUT);
    assert_int_equal(next_at(bench, C, &told).kind, COMMIT_EXPIRED);
    bench_free(bench);
}
