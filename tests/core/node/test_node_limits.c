// What a node reaches only after a long time (docs/internals/format-limits.md).

#include "core/node/node_state.h"
#include "core/node/subscription.h"
#include "node_bench.h"
#include "testing.h"

#include <stdio.h>

enum { MEMBER = 1, PEER = 2, LEFT_CHANNELS = 9000 };

static void expect_ok(struct node_bench *bench, uint64_t handle)
{
    assert_int_equal(node_bench_await(bench, handle), ERR_OK);
}

static uint32_t create_family(struct node_bench *bench)
{
    struct change change = {.kind = CHANGE_OPTIMISTIC_CREATE,
                            .optimistic = optimistic_keyspace_default()};
    const struct request request = {.kind = REQUEST_CHANGE, .change = &change};
    memcpy(change.optimistic.name, "rooms", sizeof "rooms");
    change.optimistic.is_family = true;
    expect_ok(bench, node_bench_ask(bench, MEMBER, &request));
    return node_map(bench->nodes[MEMBER].node)->optimistic[0].id;
}

// Writes the record that remains of each channel that a peer has left.
static void record_left_channels(struct bench_node *peer, uint32_t family)
{
    for (unsigned i = 0; i < LEFT_CHANNELS; i++) {
        char name[16];
        snprintf(name, sizeof name, "left-%05u", i);
        const struct subscription left = {
            .keyspace = family, .channel = slice_of_text(name), .state = SUBSCRIPTION_HELD};
        subscription_note(&peer->node->peering.gossip.overlay, &peer->effects, &left);
    }
}

TEST(test_node_limits__a_peer_that_has_left_many_channels_keeps_the_others)
{
    struct node_bench *bench = node_bench_new(1);
    struct request request = {.kind = REQUEST_PUT,
                              .keyspace = create_family(bench),
                              .channel = slice_of_text("today"),
                              .key = slice_of_text("key"),
                              .value = slice_of_text("offline")};
    node_bench_roam(bench, PEER, true);
    node_bench_run(bench, 5 * BENCH_SECOND);
    node_bench_isolate(bench, PEER, true);
    record_left_channels(&bench->nodes[PEER], request.keyspace);
    expect_ok(bench, node_bench_ask(bench, PEER, &request));
    node_bench_kill(bench, PEER);
    node_bench_start(bench, PEER);
    request.kind = REQUEST_READ;
    request.value = slice_of(NULL, 0);
    uint64_t read = node_bench_ask(bench, PEER, &request);
    expect_ok(bench, read);
    assert_true(node_bench_gave(bench, read, "offline"));
    node_bench_free(bench);
}

TEST(test_node_limits__writes_continue_in_a_new_epoch_when_versions_run_out)
{
    struct node_bench *bench = node_bench_new(3);
    struct node *primary = bench->nodes[node_bench_primary(bench, MEMBER, "key")].node;
    uint64_t epoch = node_map(primary)->epoch;
    primary->strong.replication.sequence = UINT32_MAX;
    expect_ok(bench, node_bench_put(bench, MEMBER, "key", "first"));
    assert_int_equal(node_map(primary)->epoch, epoch);
    primary->strong.replication.sequence = STAMP_SEQUENCE_MAX - 1;
    expect_ok(bench, node_bench_put(bench, MEMBER, "key", "second"));
    assert_int_equal(node_map(primary)->epoch, epoch + 1);
    for (unsigned number = 1; number <= 3; number++) {
        uint64_t read = node_bench_read(bench, number, "key", CONSISTENCY_STRONG);
        expect_ok(bench, read);
        assert_true(node_bench_gave(bench, read, "second"));
    }
    node_bench_free(bench);
}
