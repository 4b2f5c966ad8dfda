// Deleted keyspaces: nothing of them stays anywhere, whoever was away.

#include "broken_rule.h"
#include "node_bench.h"
#include "testing.h"

#include <stdio.h>

enum { NODES = 3, AWAY = 3, ROAMING = 4, KEYS = 40 };

#define CLEARS_US (20 * BENCH_SECOND)
#define MEETS_US (40 * BENCH_SECOND)

// The bench has room for a few answers: each makes room for the next.
static enum err await(struct node_bench *bench, unsigned number, const struct request *request)
{
    uint64_t handle = node_bench_ask(bench, number, request);
    enum err error = node_bench_await(bench, handle);
    assert_int_not_equal(error, ERR_COUNT);
    assert_int_equal(handle, bench->handle_count);
    buf_release(&bench->replies[--bench->handle_count].value);
    return error;
}

static enum err change(struct node_bench *bench, const struct change *change)
{
    const struct request request = {.kind = REQUEST_CHANGE, .change = change};
    return await(bench, 1, &request);
}

static uint32_t make_strong(struct node_bench *bench, const char *name)
{
    struct change making = {
        .kind = CHANGE_KEYSPACE_CREATE, .replication_factor = 1, .min_in_sync = 1};
    memcpy(making.name, name, strlen(name));
    assert_int_equal(change(bench, &making), ERR_OK);
    return cluster_map_keyspace_named(node_map(bench->nodes[1].node), slice_of_text(name))
        ->keyspace.id;
}

static uint32_t make_optimistic(struct node_bench *bench, const char *name, bool is_family)
{
    struct change making = {.kind = CHANGE_OPTIMISTIC_CREATE,
                            .optimistic = optimistic_keyspace_default()};
    memcpy(making.optimistic.name, name, strlen(name));
    making.optimistic.is_family = is_family;
    assert_int_equal(change(bench, &making), ERR_OK);
    return cluster_map_optimistic_named(node_map(bench->nodes[1].node), slice_of_text(name))->id;
}

static enum err delete_keyspace(struct node_bench *bench, uint32_t id)
{
    return change(bench, &(struct change){.kind = CHANGE_KEYSPACE_DELETE, .keyspace = id});
}

static enum err ask(struct node_bench *bench, unsigned number, struct request request,
                    uint32_t keyspace, const char *key)
{
    request.keyspace = keyspace;
    request.key = slice_of_text(key);
    return await(bench, number, &request);
}

static void fill(struct node_bench *bench, uint32_t keyspace, const char *channel)
{
    char key[16];
    for (unsigned i = 0; i < KEYS; i++) {
        struct request put = {.kind = REQUEST_PUT,
                              .value = slice_of_text("value"),
                              .channel = slice_of_text(channel)};
        snprintf(key, sizeof key, "key-%u", i);
        if (i % 2 == 0 && channel[0] == '\0')
            put.item.ttl_ms = 3600 * 1000;
        assert_int_equal(ask(bench, 1 + i % 2, put, keyspace, key), ERR_OK);
    }
}

static size_t pairs(const struct node_bench *bench, unsigned number)
{
    static const enum store_table tables[] = {STORE_RECORDS,    STORE_MARKS,    STORE_EXPIRIES,
                                              STORE_OPERATIONS, STORE_VERSIONS, STORE_SPACES,
                                              STORE_LABELS,     STORE_KEY_INDEX};
    size_t count = 0;
    for (unsigned i = 0; i < sizeof tables / sizeof tables[0]; i++)
        count += memory_disk_count(&bench->nodes[number].disks[EFFECT_DATA], tables[i]);
    return count;
}

static size_t notes(const struct node_bench *bench, unsigned number)
{
    return memory_disk_count(&bench->nodes[number].disks[EFFECT_DATA], STORE_META);
}

// Whether some node, one that was away when a keyspace went among them, has data of it in the end.
static bool keeps_what_went(void)
{
    struct node_bench *bench = node_bench_new(NODES);
    uint32_t id = make_strong(bench, "passing");
    fill(bench, id, "");
    node_bench_run(bench, BENCH_SECOND);
    assert_true(pairs(bench, AWAY) >= KEYS);
    node_bench_kill(bench, AWAY);
    node_bench_run(bench, CLEARS_US);
    assert_int_equal(delete_keyspace(bench, id), ERR_OK);
    node_bench_run(bench, CLEARS_US);
    bool keeps = pairs(bench, 1) + pairs(bench, 2) > 0;
    assert_true(pairs(bench, AWAY) >= KEYS);
    node_bench_start(bench, AWAY);
    node_bench_run(bench, CLEARS_US);
    assert_int_equal(node_bench_state(bench, 1, AWAY), NODE_UP);
    keeps |= pairs(bench, AWAY) > 0;
    node_bench_free(bench);
    return keeps;
}

TEST(test_deletions__who_was_away_clears_when_it_is_back)
{
    assert_false(keeps_what_went());
}

TEST_WITH(test_deletions__it_would_not_without_the_rule, NULL, broken_rule_mend)
{
    broken_rule_goes_wrong(RULE_CLEAR_DELETED, keeps_what_went);
}

TEST(test_deletions__a_new_keyspace_of_the_name_is_empty)
{
    struct node_bench *bench = node_bench_new(NODES);
    uint32_t id = make_strong(bench, "passing");
    node_bench_run(bench, BENCH_SECOND);
    size_t before = notes(bench, 2);
    fill(bench, id, "");
    assert_int_equal(delete_keyspace(bench, id), ERR_OK);
    uint32_t again = make_strong(bench, "passing");
    assert_int_not_equal(again, id);
    for (unsigned number = 1; number <= NODES; number++)
        assert_int_equal(ask(bench, number, (struct request){.kind = REQUEST_READ}, again, "key-0"),
                         ERR_NOT_FOUND);
    assert_int_equal(ask(bench, 2, (struct request){.kind = REQUEST_READ}, id, "key-0"),
                     ERR_NOT_FOUND);
    node_bench_run(bench, CLEARS_US);
    assert_int_equal(notes(bench, 2), before);
    fill(bench, again, "");
    node_bench_free(bench);
}

// However many come and go: nothing is counted for ever.
TEST(test_deletions__keyspaces_come_and_go)
{
    struct node_bench *bench = node_bench_new(1);
    size_t before = notes(bench, 1);
    for (unsigned i = 0; i < KEYSPACES_MAX + 10; i++) {
        uint32_t id = make_strong(bench, "passing");
        struct request put = {
            .kind = REQUEST_PUT, .value = slice_of_text("v"), .item.ttl_ms = 3600000};
        assert_int_equal(ask(bench, 1, put, id, "key"), ERR_OK);
        assert_int_equal(delete_keyspace(bench, id), ERR_OK);
    }
    node_bench_run(bench, CLEARS_US);
    assert_int_equal(pairs(bench, 1), 0);
    assert_int_equal(notes(bench, 1), before);
    node_bench_free(bench);
}

static void expect_optimistic_clears(bool is_family)
{
    struct node_bench *bench = node_bench_new(NODES);
    uint32_t id = make_optimistic(bench, "notes", is_family);
    node_bench_roam(bench, ROAMING, true);
    node_bench_run(bench, MEETS_US);
    fill(bench, id, is_family ? "home" : "");
    node_bench_run(bench, MEETS_US);
    assert_true(pairs(bench, AWAY) >= KEYS);
    node_bench_kill(bench, AWAY);
    node_bench_run(bench, CLEARS_US);
    assert_int_equal(delete_keyspace(bench, id), ERR_OK);
    node_bench_run(bench, MEETS_US);
    node_bench_start(bench, AWAY);
    node_bench_run(bench, MEETS_US);
    for (unsigned number = 1; number <= ROAMING; number++)
        assert_int_equal(pairs(bench, number), 0);
    make_optimistic(bench, "notes", is_family);
    node_bench_free(bench);
}

TEST(test_deletions__of_optimistic_keyspaces_too)
{
    expect_optimistic_clears(false);
}

TEST(test_deletions__of_families_with_their_channels)
{
    expect_optimistic_clears(true);
}
