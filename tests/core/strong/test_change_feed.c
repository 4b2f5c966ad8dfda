// The change feed of each replica, and the pages in which other nodes poll a primary's feed.

#include "scenario.h"
#include "testing.h"

// Returns the feed's entry after `position`, which must have this kind and key.
static struct commit expect_commit(const struct strong_bench *bench, node_id id, uint64_t position,
                                   enum commit_kind kind, const char *key)
{
    struct commit commit;
    assert_true(scenario_commit_after(bench, id, position, &commit));
    assert_int_equal(commit.kind, kind);
    assert_true(slice_equal(commit.key, slice_of_text(key)));
    return commit;
}

static bool feed_ends_at(const struct strong_bench *bench, node_id id, uint64_t position)
{
    struct commit commit;
    return !scenario_commit_after(bench, id, position, &commit);
}

TEST(test_change_feed__each_replica_reports_which_version_replaced_which)
{
    struct strong_bench *bench = shard_bench_new();
    struct stamp old = scenario_put(bench, KEY, "old");
    scenario_follow(bench, P);
    scenario_follow(bench, B);
    struct stamp put = scenario_put(bench, KEY, "new");
    (void)scenario_delete(bench, KEY);
    for (node_id id = P; id <= (node_id)B; id++) {
        struct commit commit = expect_commit(bench, id, 0, COMMIT_PUT, KEY);
        assert_int_equal(commit.former.counter, old.counter);
        assert_int_equal(commit.stamp.counter, put.counter);
        commit = expect_commit(bench, id, 1, COMMIT_DELETE, KEY);
        assert_int_equal(commit.former.counter, put.counter);
        assert_true(feed_ends_at(bench, id, 2));
    }
    bench_free(bench);
}

TEST(test_change_feed__a_write_appears_only_with_its_commit)
{
    struct strong_bench *bench = shard_bench_new();
    scenario_follow(bench, P);
    scenario_follow(bench, B);
    (void)bench_put(bench, P, KEY, "value");
    scenario_deliver(bench, P, B, MESSAGE_BATCH);
    scenario_deliver(bench, P, Q, MESSAGE_BATCH);
    for (node_id id = P; id <= (node_id)Q; id++)
        bench_durable(bench, id);
    scenario_deliver(bench, B, P, MESSAGE_BATCH_ACK);
    assert_true(feed_ends_at(bench, P, 0));
    scenario_deliver(bench, Q, P, MESSAGE_BATCH_ACK);
    (void)expect_commit(bench, P, 0, COMMIT_PUT, KEY);
    assert_true(feed_ends_at(bench, B, 0));
    scenario_deliver(bench, P, B, MESSAGE_BATCH_COMMIT);
    (void)expect_commit(bench, B, 0, COMMIT_PUT, KEY);
    bench_free(bench);
}

// B has seen the commit. Q has not, so the takeover sends the write to B again.
TEST(test_change_feed__a_takeover_reports_a_write_once_on_each_replica)
{
    struct strong_bench *bench = shard_bench_new();
    scenario_follow(bench, B);
    scenario_follow(bench, Q);
    (void)bench_put(bench, P, KEY, "value");
    bench_run_until(bench, P, B, MESSAGE_BATCH_COMMIT);
    scenario_deliver(bench, P, B, MESSAGE_BATCH_COMMIT);
    bench_lose_all(bench);
    group_next_map(bench, WITHOUT(P), WITHOUT(P), Q);
    bench_run(bench);
    for (node_id id = B; id <= (node_id)Q; id++) {
        (void)expect_commit(bench, id, 0, COMMIT_PUT, KEY);
        assert_true(feed_ends_at(bench, id, 1));
    }
    bench_free(bench);
}

TEST(test_change_feed__an_expiry_differs_from_a_delete)
{
    enum { NOW_MS = 1000 * 1000, TTL_MS = 100 };
    struct strong_bench *bench = shard_bench_new();
    scenario_set_clocks(bench, EVERYONE, NOW_MS);
    (void)scenario_result(bench, scenario_put_ttl(bench, P, KEY, "value", TTL_MS));
    scenario_follow(bench, B);
    scenario_set_clocks(bench, EVERYONE, NOW_MS + TTL_MS);
    bench_live(bench, 1, 1000);
    (void)expect_commit(bench, B, 0, COMMIT_EXPIRED, KEY);
    bench_free(bench);
}

TEST(test_change_feed__a_flush_is_one_gap_and_no_deletes)
{
    struct strong_bench *bench = shard_bench_new();
    scenario_set_clocks(bench, EVERYONE, 1000 * 1000);
    (void)scenario_put(bench, KEY, "value");
    scenario_follow(bench, B);
    (void)scenario_result(bench, scenario_flush(bench, P));
    bench_live(bench, 1, 1000);
    assert_false(bench_holds(bench, B, KEY, "value"));
    (void)expect_commit(bench, B, 0, COMMIT_MISSED, "");
    assert_true(feed_ends_at(bench, B, 1));
    bench_free(bench);
}

// The records that a learner fetches are in no batch.
TEST(test_change_feed__a_learner_reports_a_gap_when_it_joins_and_when_it_is_promoted)
{
    struct strong_bench *bench = shard_bench_new();
    scenario_follow(bench, J);
    (void)scenario_put(bench, KEY, "value");
    shard_join_map(bench, EVERYONE, ALL, P, bench->map.epoch + 1);
    bench_run(bench);
    (void)expect_commit(bench, J, 0, COMMIT_MISSED, "");
    assert_true(feed_ends_at(bench, J, 1));
    scenario_map(bench, EVERYONE, bench_set(EVERYONE, 0, 0, P));
    (void)expect_commit(bench, J, 1, COMMIT_MISSED, "");
    bench_free(bench);
}

// --- pages

static struct feed_page poll_page(struct strong_bench *bench, node_id id, uint64_t position,
                                  const char *prefix)
{
    uint64_t handle = scenario_poll_feed(bench, id, position, prefix);
    struct feed_page page;
    assert_int_equal(scenario_result(bench, handle), ERR_OK);
    assert_true(feed_page_decode(buf_slice(&bench_answer(bench, handle)->value), &page));
    return page;
}

static unsigned page_length(struct feed_page page)
{
    struct commit commit;
    uint64_t position;
    unsigned count = 0;
    while (feed_page_next(&page, &commit, &position))
        count++;
    return count;
}

TEST(test_change_feed__a_page_has_the_commits_with_the_prefix)
{
    struct strong_bench *bench = shard_bench_new();
    struct commit commit;
    uint64_t position;
    struct feed_page page = poll_page(bench, P, FEED_NEWEST, KEY);
    (void)scenario_put(bench, OTHER, "value");
    struct stamp put = scenario_put(bench, KEY, "value");
    page = poll_page(bench, P, page.position, KEY);
    assert_int_equal(page.state, FEED_CURRENT);
    assert_int_equal(page_length(page), 1);
    assert_true(feed_page_next(&page, &commit, &position));
    assert_true(slice_equal(commit.key, slice_of_text(KEY)));
    assert_int_equal(commit.stamp.counter, put.counter);
    assert_int_equal(page_length(poll_page(bench, P, position, KEY)), 0);
    assert_int_equal(bench_error(bench, scenario_poll_feed(bench, B, 0, "")), ERR_RETRY);
    bench_free(bench);
}

TEST(test_change_feed__a_page_leaves_out_the_slots_of_other_primaries)
{
    struct strong_bench *bench = scenario_new_spread();
    scenario_map_two_primaries(bench);
    scenario_follow(bench, P);
    (void)scenario_result(bench, bench_put(bench, B, ONE, "value"));
    (void)scenario_put(bench, KEY, "value");
    (void)expect_commit(bench, P, 0, COMMIT_PUT, ONE);
    assert_int_equal(page_length(poll_page(bench, P, 0, "")), 1);
    bench_free(bench);
}

TEST(test_change_feed__a_page_ends_when_it_is_full_or_at_a_gap)
{
    struct strong_bench *bench = shard_bench_new();
    struct feed_page page = poll_page(bench, P, FEED_NEWEST, "");
    scenario_put_many(bench, FEED_PAGE_ENTRIES_MAX + 1, 0);
    (void)scenario_result(bench, scenario_flush(bench, P));
    page = poll_page(bench, P, page.position, "");
    assert_int_equal(page.state, FEED_HAS_MORE);
    assert_int_equal(page_length(page), FEED_PAGE_ENTRIES_MAX);
    page = poll_page(bench, P, page.position, "");
    assert_int_equal(page.state, FEED_HAS_GAP);
    assert_int_equal(page_length(page), 1);
    bench_free(bench);
}

TEST(test_change_feed__the_layout_changes_only_with_a_primarys_process)
{
    struct strong_bench *bench = shard_bench_new();
    uint64_t layout = poll_page(bench, P, FEED_NEWEST, "").layout;
    group_next_map(bench, WITHOUT(Q), WITHOUT(Q), P);
    assert_int_equal(poll_page(bench, P, FEED_NEWEST, "").layout, layout);
    bench_restart(bench, P);
    group_next_map(bench, WITHOUT(Q), WITHOUT(Q), P);
    assert_int_not_equal(poll_page(bench, P, FEED_NEWEST, "").layout, layout);
    bench_free(bench);
}
